/*
 * A callback throws an exception through the library, which must release its locks and stop flushing denormal numbers
 * to zero.
 */
#undef NDEBUG
#include <p2popt.h>

#include <cassert>
#include <cstring>
#include <stdexcept>
#include <thread>

static p2p_status
problem_of(void *, size_t, p2p_problem **out)
{
    const p2p_layer layer = { "x", 3, 1, 0, 0 };
    p2p_problem_definition table = {};

    table.size = sizeof table;
    table.layers = &layer;
    table.layer_count = 1;
    table.smoothness = 1;
    table.gradient = [](void *, p2p_view, const size_t *, size_t, p2p_vec) -> p2p_status {
        throw std::range_error("no sensor");
    };
    return p2p_problem_new_custom(out, &table, nullptr, P2P_F64);
}

template <typename Call>
static bool
throws_cleanly(Call call)
{
    volatile double tiny = 1e-310, one = 1;

    try {
        call();
    } catch (const std::range_error &) {
        return tiny * one != 0;
    }
    return false;
}

int
main()
{
    p2p_node_config config = {};
    p2p_node *node;

    config.size = sizeof config;
    assert(p2p_swarm_new(&config.swarm) == P2P_OK);
    assert(p2p_swarm_set(config.swarm, "security", "none") == P2P_OK);
    assert(p2p_swarm_add(config.swarm, "ipc://throwing-0", nullptr) == P2P_OK);
    assert(throws_cleanly([&] { p2p_swarm_run(&config, "sim", problem_of, nullptr); }));

    assert(problem_of(nullptr, 0, &config.problem) == P2P_OK && p2p_node_new(&node, &config) == P2P_OK);
    assert(throws_cleanly([&] { p2p_node_run(node); }));
    std::thread([&] {
        assert(p2p_node_run(node) == P2P_EUSER && std::strstr(p2p_last_error(), "exception"));
    }).join();
    p2p_node_destroy(&node);
    p2p_problem_destroy(&config.problem);
    p2p_swarm_destroy(&config.swarm);
}
