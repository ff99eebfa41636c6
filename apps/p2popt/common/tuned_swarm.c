/* The --tuned option of `run` and `init`, which loads the settings found by p2popt tune --json. */
#include "common/tuned_swarm.h"

#include "common/swarm_arguments.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

enum { NODES_MAX = 100000 };

static void
note_difference(const char *path, const char *setting, const char *tested, const char *given)
{
    if (strcmp(tested, given) != 0)
        fprintf(stderr, "p2popt: notice: %s was tested with --%s %s, not %s\n", path, setting, tested, given);
}

/* Every goal but a tolerance gives a fixed number of rounds. The files of 0.6.0 show this only by their measure. */
static bool
has_fixed_rounds(const json_t *result)
{
    const char *measure = json_string_value(json_object_get(result, "measure"));

    return measure != NULL && strcmp(measure, "bound") != 0;
}

/* The rounds of the best trial are for its own goal, so they must not cut a run with a tolerance short. */
static p2p_status
take_setting(const char *path, p2p_swarm *swarm, const json_t *result, const char *setting)
{
    const char *value = json_string_value(json_object_get(json_object_get(result, "swarm"), setting));
    const bool adds_tolerance =
        swarm_arguments_given("tolerance") && strcmp(p2p_swarm_get(swarm, "tolerance"), "0") != 0;

    if (value == NULL)
        return p2p_fail(P2P_EPARSE, "%s: setting %s: expected a string", path, setting);
    if (swarm_arguments_given(setting)) {
        note_difference(path, setting, value, p2p_swarm_get(swarm, setting));
        return P2P_OK;
    }
    if (strcmp(setting, "rounds") == 0 && has_fixed_rounds(result) && adds_tolerance)
        return P2P_OK;
    if (p2p_swarm_set(swarm, setting, value) == P2P_OK)
        return P2P_OK;
    return p2p_fail(P2P_EPARSE, "%s: %s", path, p2p_last_error());
}

static p2p_status
take_result(const char *path, const json_t *result, p2p_swarm *swarm, size_t *nodes)
{
    const json_int_t tested = json_integer_value(json_object_get(result, "nodes"));
    json_t *settings = json_object_get(result, "swarm");

    if (json_is_null(settings))
        return p2p_fail(P2P_EINVAL, "%s: no trial reached the goal: expected a result with a best trial", path);
    if (json_object_get(settings, "method") == NULL || tested < 1 || tested > NODES_MAX)
        return p2p_fail(P2P_EPARSE, "%s contains no swarm settings: expected the output of p2popt tune --json", path);
    if (*nodes == 0)
        *nodes = (size_t)tested;
    if (*nodes != (size_t)tested)
        fprintf(stderr, "p2popt: notice: %s was tested with --nodes %zu, not %zu\n", path, (size_t)tested, *nodes);
    for (void *at = json_object_iter(settings); at != NULL; at = json_object_iter_next(settings, at))
        P2P_TRY(take_setting(path, swarm, result, json_object_iter_key(at)));
    return P2P_OK;
}

static p2p_status
take_file(const char *path, p2p_swarm *swarm, size_t *nodes)
{
    json_error_t error;
    json_t *result = json_load_file(path, 0, &error);
    const json_t *links = json_object_get(result, "links");
    p2p_status st;

    if (result == NULL && error.line > 0)
        st = p2p_fail(P2P_EPARSE, "%s:%d: %s", path, error.line, error.text);
    else if (result == NULL)
        st = p2p_fail(P2P_EIO, "%s", error.text);
    else if (json_array_size(links) > 1)
        st = p2p_fail(P2P_EINVAL, "%s: results for %zu links: expected one", path, json_array_size(links));
    else
        st = take_result(path, result, swarm, nodes);
    json_decref(result);
    return st;
}

void
tuned_swarm_take(const command *self, const char *path, p2p_swarm *swarm, size_t *nodes, method_choice *choice)
{
    p2p_status st;

    if (path == NULL)
        return;
    if (choice->method != NULL || choice->links_given || swarm_arguments_given("compressor"))
        exit(command_usage_error(
            self, "--tuned %s sets the method: give --method, --compressor and --links to p2popt tune", path));
    st = take_file(path, swarm, nodes);
    if (st != P2P_OK)
        exit(command_failure(self, st));
    choice->method = "tuned";
}
