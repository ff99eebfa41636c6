/*
 * Four simulated nodes train a classifier on the sample data. The program compares the result with the optimum,
 * and writes model.json. It then reads this file, as another program would, and predicts.
 */
#include <p2popt.h>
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
report(void *monitor, const p2p_report *r)
{
    check(p2p_monitor_report(monitor, r));
}

static void
train(p2p_objective *f, double x[DIM])
{
    const p2p_monitor_config watch = { .size = sizeof watch, .nodes = NODES, .dim = DIM, .objective = f };
    p2p_node_config config = { .size = sizeof config, .on_report = report };
    p2p_monitor *monitor;

    check(p2p_monitor_new(&monitor, &watch));
    check(p2p_swarm_new(&config.swarm));
    check(p2p_swarm_set(config.swarm, "problem", problem));
    check(p2p_swarm_set(config.swarm, "data", rows));
    check(p2p_swarm_set(config.swarm, "method", "cold"));
    for (size_t i = 0; i < NODES; i++)
        check(p2p_swarm_add(config.swarm, NULL, NULL));
    config.user = monitor;
    check(p2p_swarm_run(&config, "sim", NULL, NULL, NULL));
    p2p_monitor_result(monitor, x, NULL);
    printf("f - f* = %.1e\n", p2p_monitor_last(monitor)->gap);
    p2p_monitor_destroy(&monitor);
    p2p_swarm_destroy(&config.swarm);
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
    p2p_data *data;
    p2p_objective *f;
    p2p_model *model;

    check(p2p_data_read(&data, rows, NULL));
    check(p2p_objective_new(&f, problem, data, NULL, NODES, 1));
    check(p2p_objective_solve(f, NULL, x, NULL));
    check(p2p_objective_set_solution(f, x));
    train(f, x);
    check(p2p_model_new(&model, p2p_objective_problems(f, NULL)[0], x, NULL));
    check(p2p_model_write(model, "model.json"));
    p2p_model_destroy(&model);
    p2p_objective_destroy(&f);
    p2p_data_destroy(&data);
    predict();
    return EXIT_SUCCESS;
}
