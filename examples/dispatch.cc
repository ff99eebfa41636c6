/*
 * Distributed economic dispatch in C++. Five areas of a power grid agree on hourly prices for one day, without
 * sending their costs or demands.
 *
 * At price p, a plant delivers the power g at which its marginal cost b + a g equals p, within its limits. An area's
 * gradient is its supply minus its demand, so when the gradients sum to 0, supply meets demand at minimum cost.
 *
 * The demand forecast changes in each period. Each area keeps one node open throughout, so every solve is
 * warm-started with the previous prices and dual vectors, and reuses the connections.
 */
#include <p2popt.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

#include <unistd.h>

constexpr size_t hours = 24, rounds_per_period = 500;
constexpr double forecast[] = { 0.9, 1.05, 0.98, 1 }; /* demand multiplier for each period */

struct area {
    double a, b, most; /* marginal cost b + a g in EUR/MWh, at most `most` MW */
    double base, peak; /* demand at night, and its maximum increase during the day */

    double delivers(double price) const
    {
        return std::clamp((price - b) / a, 0.0, most);
    }
    double needs(size_t hour) const
    {
        return base + peak * std::pow(std::sin(3.14159265 * double(hour) / 26), 2);
    }
};

static const std::vector<area> areas = {
    { 0.10, 5, 400, 120, 60 }, { 0.25, 20, 300, 80, 150 }, { 0.20, 12, 250, 150, 40 },
    { 0.50, 30, 500, 60, 90 }, { 0.15, 8, 200, 90, 120 },
};

static void
check(p2p_status status)
{
    if (status != P2P_OK)
        throw std::runtime_error(p2p_last_error());
}

/* The period follows from the round number, so that all areas switch forecasts in the same round. */
static void
control(p2p_node *node, const area &self, const std::vector<double> &prices, std::vector<double> &surplus)
{
    p2p_event event = {};

    event.size = sizeof event;
    while (check(p2p_node_next(node, INFINITY, &event)), event.kind == P2P_EVENT_GRADIENT)
        for (size_t h = 0; h < hours; h++)
            surplus[h] = self.delivers(prices[h]) - forecast[event.round / rounds_per_period] * self.needs(h);
}

/* Runs one area. In a real deployment, it would read the swarm configuration and its key from files. */
static void
run_area(p2p_swarm *swarm, const p2p_identity &identity, size_t rank, std::vector<double> &prices)
{
    std::vector<double> surplus(hours);
    p2p_loop_config own = {};
    p2p_node_config config = {};
    p2p_node *node = nullptr;

    own.size = sizeof own;
    own.x = { prices.data(), hours, P2P_F64 };
    own.g = { surplus.data(), hours, P2P_F64 };
    own.smoothness = 1 / areas[rank].a;
    config.size = sizeof config;
    config.swarm = swarm;
    config.rank = rank;
    config.identity = &identity;
    config.loop = &own;
    try {
        check(p2p_node_new(&node, &config));
        control(node, areas[rank], prices, surplus);
    } catch (const std::exception &error) {
        std::fprintf(stderr, "area %zu: %s\n", rank, error.what());
    }
    p2p_node_destroy(&node);
}

int
main()
{
    const std::string socket = "ipc:///tmp/dispatch-" + std::to_string(getpid()) + "-";
    std::vector<p2p_identity> identities(areas.size());
    std::vector<std::vector<double>> prices(areas.size(), std::vector<double>(hours));
    std::vector<std::thread> nodes;
    p2p_swarm *swarm = nullptr;
    const p2p_topology *graph;

    check(p2p_swarm_new(&swarm));
    check(p2p_swarm_set(swarm, "rounds", std::to_string(std::size(forecast) * rounds_per_period).c_str()));
    check(p2p_swarm_set(swarm, "tolerance", "0")); // the demand changes, so convergence must not end the run
    for (size_t i = 0; i < areas.size(); i++) {
        p2p_peer peer;

        check(p2p_identity_new(&identities[i]));
        check(p2p_identity_peer(&identities[i], nullptr, (socket + std::to_string(i)).c_str(), &peer));
        check(p2p_swarm_add_peer(swarm, &peer));
    }
    check(p2p_swarm_topology(swarm, &graph));
    for (size_t i = 0; i < areas.size(); i++)
        nodes.emplace_back(run_area, swarm, std::cref(identities[i]), i, std::ref(prices[i]));
    for (std::thread &node : nodes)
        node.join();
    p2p_swarm_destroy(&swarm);

    double worst = 0;
    for (size_t h = 0; h < hours; h++) {
        double balance = 0;

        for (size_t i = 0; i < areas.size(); i++)
            balance += areas[i].delivers(prices[i][h]) - areas[i].needs(h);
        worst = std::max(worst, std::fabs(balance));
    }
    std::printf("midnight %.2f EUR/MWh, one o'clock %.2f; supply meets demand within %.6f MW\n", prices[0][0],
                prices[0][13], worst);
    return worst < 1e-3 ? 0 : 1;
}
