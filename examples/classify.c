/*
 * Trains a classifier on sample data with four simulated nodes and saves it as model.json. The file is then loaded
 * again, as another application would load it, to make predictions.
 */
#include <p2popt/tables.h>
#include <stdio.h>
#include <stdlib.h>

enum { NODES = 4, DIM = 13 };
static const char problem[] = "logistic:lambda=1e-2", rows[] = "sample:heart";

static void
check(p2p_status st)
{
    if (st != P2P_OK) {
        fprintf(stderr, "classify: %s\n", p2p_last_error());
        exit(EXIT_FAILURE);
    }
}

static void
report(void *x, const p2p_report *r)
{
    if (r->end == P2P_END_NONE || r->rank != 0)
        return;
    p2p_vec_convert((p2p_vec){ x, DIM, P2P_F64 }, r->x);
    puts(r->verdict->message);
}

static void
train(double x[DIM])
{
    p2p_node_config config = { .size = sizeof config, .on_report = report, .user = x };

    check(p2p_swarm_new(&config.swarm));
    check(p2p_swarm_set(config.swarm, "problem", problem));
    check(p2p_swarm_set(config.swarm, "data", rows));
    for (size_t i = 0; i < NODES; i++)
        check(p2p_swarm_add(config.swarm, NULL, NULL));
    check(p2p_swarm_run(&config, "sim", NULL, NULL));
    p2p_swarm_destroy(&config.swarm);
}

/* Saves x as a model. The problem defines how it predicts, and the data set supplies the columns. */
static void
save(const double x[DIM])
{
    p2p_data *data;
    p2p_problem *f;
    p2p_model *model;

    check(p2p_data_read(&data, rows, NULL));
    check(p2p_problem_new_builtin(&f, problem, data, P2P_F64, 0, 1, 0));
    check(p2p_model_new(&model, f, x));
    check(p2p_model_write(model, "model.json"));
    printf("%zu rows, %zu features, %zu classes\n", p2p_data_rows(data), p2p_data_features(data),
           p2p_model_describe(model)->schema->class_count);
    p2p_model_destroy(&model);
    p2p_problem_destroy(&f);
    p2p_data_destroy(&data);
}

static void
predict(void)
{
    p2p_model *model;
    p2p_data *data;
    p2p_prediction *p;

    check(p2p_model_read(&model, "model.json"));
    check(p2p_model_read_rows(model, rows, &data));
    check(p2p_model_predict(model, data, &p));
    printf("accuracy %.3f, first row: class %zu, probability %.3f\n", p->accuracy, p->classes[0],
           p->probabilities[p->classes[0]]);
    p2p_prediction_destroy(&p);
    p2p_data_destroy(&data);
    p2p_model_destroy(&model);
}

int
main(void)
{
    double x[DIM] = { 0 };

    train(x);
    save(x);
    predict();
    return EXIT_SUCCESS;
}
