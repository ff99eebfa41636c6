"""Reference implementations of gossip methods. Usage: gossip.py FOLDER [SEED]

The methods are in matrix form, and yield the iterates X after each round. G holds gradients, E reference vectors,
D dual variables and T gradient trackers. Unlike the library, they store nothing per edge.
p2popt-methods-gossip(7) cites the papers.
"""
import common
import numpy as np
from common import FLOAT_BITS, Consensus, Logistic, Quadratic


class Network:
    """A graph and a compressor. bits_encoded counts each message once, and bits_sent once per receiver."""

    def __init__(self, W, compress, seed):
        self.W, self.compress, self.seed = W, compress, seed
        self.out_degrees = np.count_nonzero(W - np.diag(np.diag(W)), axis=0)
        self.round = 0  # advanced by common.snapshots
        self.traffic = dict(bits_encoded=0, bits_sent=0)

    def count(self, bits, receivers):
        """Each node i sends a message of bits[i] bits to receivers[i] nodes. A scalar applies to all nodes."""
        bits = np.broadcast_to(bits, len(self.W))
        self.traffic["bits_encoded"] += bits.sum()
        self.traffic["bits_sent"] += (bits * receivers).sum()

    def send(self, V, slot=0, only=None):
        """Send compressed rows to the neighbours, and return them decoded. The mask `only` costs one bit per node."""
        decoded, bits = common.compress_rows(self.compress, V, self.seed, self.round, slot)
        if only is not None:
            decoded, bits = decoded * only[:, None], bits * only + 1
        self.count(bits, self.out_degrees)
        return decoded

    def mix(self, V):
        """Send uncompressed rows to the neighbours, and return the weighted means."""
        self.count(FLOAT_BITS * V.shape[1], self.out_degrees)
        return self.W @ V

    def laplacian(self, V):
        """Row i is sum_j w_ij (v_i - v_j). The neighbours must already know V."""
        return V - self.W @ V


# ---- primal-dual methods with compression


def dyna_cold(net, gradients, X, step, gossip, scale, decay, dual=None):
    """COLD with a quantiser whose range shrinks geometrically."""
    dual = gossip if dual is None else dual
    E, D = np.zeros_like(X), np.zeros_like(X)
    while True:
        Y = X - step * (gradients(X) + D)
        E = E + scale * net.send((Y - E) / scale)
        S = net.laplacian(E)
        D = D + dual / step * S
        X = Y - gossip * S
        scale *= decay
        yield X


def cold(net, gradients, X, step, gossip, dual=None):
    return dyna_cold(net, gradients, X, step, gossip, scale=1, decay=1, dual=dual)


def lead(net, gradients, X, step, gossip, alpha):
    """The references start at X, which takes an uncompressed exchange, and move by alpha times each message."""
    E, WE, D = X, net.mix(X), np.zeros_like(X)
    X = X - step * gradients(X)
    while True:
        yield X
        G = gradients(X)
        Q = net.send(X - step * (G + D) - E)
        Y, WY = E + Q, WE + net.W @ Q
        E, WE = (1 - alpha) * E + alpha * Y, (1 - alpha) * WE + alpha * WY
        D = D + gossip / (2 * step) * (Y - WY)
        X = X - step * (G + D)


# ---- methods without compression


def dgd(net, gradients, X, step, order, local=1, decay=0.0):
    """The order is "cta" (combine, then adapt) or "atc" (adapt, then combine), which takes `local` steps."""
    while True:
        current_step = step / (1 + decay * net.round)
        if order == "cta":
            X = net.mix(X) - current_step * gradients(X)
        else:
            for _ in range(local):
                X = X - current_step * gradients(X)
            X = net.mix(X)
        yield X


def nids(net, gradients, X, step, lazy=0.5, mixed=False):
    """NIDS, or D2 if lazy = 1. With `mixed`, the nodes also communicate in the first round."""

    def mix_lazily(V):
        return (1 - lazy) * V + lazy * net.mix(V)

    G = gradients(X)
    X_old, X = X, mix_lazily(X - step * G) if mixed else X - step * G
    while True:
        yield X
        G_old, G = G, gradients(X)
        X_old, X = X, mix_lazily(2 * X - X_old - step * (G - G_old))


def extra(net, gradients, X, step):
    """EXTRA with the mixing matrices W and (I + W) / 2."""
    G, WX = gradients(X), net.mix(X)
    X_old, X = X, WX - step * G
    while True:
        yield X
        G_old, G = G, gradients(X)
        WX_old, WX = WX, net.mix(X)
        X_old, X = X, X + WX - (X_old + WX_old) / 2 - step * (G - G_old)


def gt(net, gradients, X, step, order):
    """Gradient tracking, which mixes before the step with the order "diging", and after it with "atc"."""

    def update(V, change):
        return net.mix(V) + change if order == "diging" else net.mix(V + change)

    T = G = gradients(X)
    while True:
        X = update(X, -step * T)
        G_old, G = G, gradients(X)
        T = update(T, G - G_old)
        yield X


def one_peer(net, gradients, X, step):
    """DGD on the one-peer exponential graph, where node i sends to i + 1, i + 2, i + 4, ... in turn."""
    while True:
        hop = 2 ** (net.round % common.index_bits(len(X)))
        Y = X - step * gradients(X)
        net.count(FLOAT_BITS * X.shape[1], receivers=1)
        X = (Y + np.roll(Y, hop, axis=0)) / 2
        yield X


def sgp(net, gradients, X, step):
    """Gradient push, for a column-stochastic W."""
    numerators, weights = X, np.ones((len(X), 1))
    while True:
        numerators = net.mix(numerators - step * gradients(X))
        weights = net.mix(weights)
        X = numerators / weights
        yield X


# ---- primal methods with compression


def dyna_gossip(net, gradients, X, gossip, scale, decay):
    """Average consensus by CHOCO-Gossip, with the shrinking range of Dyna-COLD."""
    E = np.zeros_like(X)
    while True:
        E = E + scale * net.send((X - E) / scale)
        X = X - gossip * net.laplacian(E)
        scale *= decay
        yield X


def choco_gossip(net, gradients, X, gossip):
    return dyna_gossip(net, gradients, X, gossip, scale=1, decay=1)


def choco(net, gradients, X, step, gossip, local=1, decay=0.0):
    """CHOCO-SGD: local gradient steps, followed by one round of CHOCO-Gossip."""
    E = np.zeros_like(X)
    while True:
        for _ in range(local):
            X = X - step / (1 + decay * net.round) * gradients(X)
        E = E + net.send(X - E)
        X = X - gossip * net.laplacian(E)
        yield X


def deepsqueeze(net, gradients, X, step, gossip):
    """Compresses the model itself, with error feedback."""
    error = np.zeros_like(X)
    while True:
        Y = X - step * gradients(X)
        Q = net.send(Y + error)
        error = Y + error - Q
        X = Y - gossip * net.laplacian(Q)
        yield X


def squarm(net, gradients, X, step, gossip, local, momentum, threshold):
    """CHOCO-SGD with Nesterov momentum, in which a node sends only large innovations."""
    E, velocity = np.zeros_like(X), np.zeros_like(X)
    while True:
        for _ in range(local):
            G = gradients(X)
            velocity = momentum * velocity + G
            X = X - step * (G + momentum * velocity)
        E = E + net.send(X - E, only=((X - E) ** 2).sum(1) > threshold * step**2)
        X = X - gossip * net.laplacian(E)
        yield X


# ---- gradient tracking with compression. X and T each have their own reference


def cgt(net, gradients, X, step, gossip, alpha_x=1.0, alpha_y=1.0):
    """C-GT mixes the values decoded in this round."""
    T = G = gradients(X)
    E_x, E_t = np.zeros_like(X), np.zeros_like(X)
    while True:
        X_decoded = E_x + net.send(X - E_x)
        T_decoded = E_t + net.send(T - E_t, slot=1)
        E_x = E_x + alpha_x * (X_decoded - E_x)
        E_t = E_t + alpha_y * (T_decoded - E_t)
        X = X - gossip * net.laplacian(X_decoded) - step * T
        G_old, G = G, gradients(X)
        T = T - gossip * net.laplacian(T_decoded) + G - G_old
        yield X


def beer(net, gradients, X, step, gossip):
    """BEER mixes the references of the previous round."""
    T = G = gradients(X)
    E_x, E_t = np.zeros_like(X), np.zeros_like(X)
    while True:
        X = X - gossip * net.laplacian(E_x) - step * T
        E_x = E_x + net.send(X - E_x)
        G_old, G = G, gradients(X)
        T = T - gossip * net.laplacian(E_t) + G - G_old
        E_t = E_t + net.send(T - E_t, slot=1)
        yield X


# ---- golden cases


def settings(seed):
    """Yield the method, graph, dimension, problem, compressor and parameters of each case."""
    if seed == common.RECORDED_SEED:
        graph_a, graph_b, graph_c = ("ring", 6), ("torus", 6), ("exponential", 8)
        large, small, topk, coarse_topk = 10, 8, "topk:k=2", "topk:k=1"
    else:
        graph_a, graph_b, graph_c = ("path", 5), ("star", 6), ("ring", 7)
        large, small, topk, coarse_topk = 13, 9, "topk:k=3", "topk:k=2"
    for task in (graph_a, large, Quadratic), (graph_b, small, Logistic):
        yield dgd, *task, "identity", dict(step=0.3, order="cta")
        yield nids, *task, "identity", dict(step=0.9)
        yield extra, *task, "identity", dict(step=0.5)
        yield gt, *task, "identity", dict(step=0.3, order="atc")
        yield cold, *task, "identity", dict(step=1.0, gossip=0.5)
        yield cold, *task, topk, dict(step=0.5, gossip=0.2, dual=0.04)
        yield cold, *task, "sign-l1", dict(step=0.5, gossip=0.3, dual=0.012)
        yield cold, *task, "qinf:bits=2", dict(step=1.0, gossip=0.4)
        yield dyna_cold, *task, "binary", dict(step=1.0, gossip=0.2, dual=0.1, scale=2.0, decay=0.97)
        yield dyna_cold, *task, "uniform:bits=2", dict(step=1.0, gossip=0.3, scale=2.0, decay=0.95)
        yield lead, *task, "qinf:bits=2", dict(step=1.0, gossip=0.8, alpha=0.5)
        yield lead, *task, topk, dict(step=0.5, gossip=0.05, alpha=0.5)
        yield choco, *task, topk, dict(step=0.1, gossip=0.2)
        yield choco, *task, "sign-l1", dict(step=0.1, gossip=0.2, local=2, decay=0.01)
        yield deepsqueeze, *task, topk, dict(step=0.1, gossip=0.1)
        yield squarm, *task, topk, dict(step=0.05, gossip=0.2, local=2, momentum=0.5, threshold=3.0)
        yield cgt, *task, topk, dict(step=0.1, gossip=0.2, alpha_x=0.8, alpha_y=0.8)
        yield cgt, *task, "qinf:bits=2", dict(step=0.1, gossip=0.3)
        yield beer, *task, topk, dict(step=0.1, gossip=0.2)
        yield beer, *task, "sign-l1", dict(step=0.05, gossip=0.2)
    yield dgd, graph_c, large, Quadratic, "identity", dict(step=0.2, order="atc", local=3)
    yield dgd, graph_c, large, Logistic, "identity", dict(step=0.5, order="cta", decay=0.05)
    yield nids, graph_c, large, Quadratic, "identity", dict(step=0.5, lazy=1.0, mixed=True)
    yield gt, graph_c, large, Quadratic, "identity", dict(step=0.1, order="diging")
    yield choco_gossip, graph_a, large, Consensus, topk, dict(gossip=0.3)
    yield choco_gossip, graph_c, large, Consensus, "qinf:bits=2", dict(gossip=0.5)
    yield dyna_gossip, graph_a, large, Consensus, "binary", dict(gossip=0.3, scale=2.0, decay=0.95)
    yield dyna_gossip, graph_c, small, Consensus, "uniform:bits=2", dict(gossip=0.5, scale=2.0, decay=0.9)
    yield cold, graph_c, small, Consensus, coarse_topk, dict(step=1.0, gossip=0.2, dual=0.04)
    yield one_peer, graph_c, large, Quadratic, "identity", dict(step=0.2)
    yield one_peer, graph_c, small, Consensus, "identity", dict(step=0.0)
    yield sgp, ("directed", graph_c[1]), large, Quadratic, "identity", dict(step=0.2)
    yield sgp, ("directed", graph_c[1]), small, Consensus, "identity", dict(step=0.0)


def gossip_case(method, graph, d, problem, spec, parameters, seed):
    """Run a method, whose step size is given in units of 1 / L, and return the golden case."""
    topology, n = graph
    if "step" in parameters:
        parameters = dict(parameters, step=parameters["step"] / problem.L)
    net = Network(common.mixing_matrix(topology, n), common.compressor(spec), seed)
    X = common.initial_points(n, d, seed)
    return dict(
        method=common.library_name(method),
        topology=topology,
        n=n,
        d=d,
        edges=common.EDGES[topology](n),
        W=net.W,
        problem=problem.record,
        compressor=spec,
        seed=seed,
        parameters=parameters,
        x0=X,
        rounds=common.snapshots(X, method(net, problem.gradients, X, **parameters), net),
    )


def cases(seed):
    for index, (method, (topology, n), d, make_problem, spec, parameters) in enumerate(settings(seed)):
        problem = make_problem(n, d, seed + index)
        name = f"{index:02}-{method.__name__}-{topology}{n}-{problem.record['type']}-{spec.partition(':')[0]}"
        yield name, gossip_case(method, (topology, n), d, problem, spec, parameters, seed + index)


if __name__ == "__main__":
    common.main(cases)
