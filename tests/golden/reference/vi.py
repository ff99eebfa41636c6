"""Reference implementations of methods for variational inequalities. Usage: vi.py FOLDER [SEED]

Each method takes the operator F, and yields its iterate after each round.
p2popt-methods-vi(7) cites the papers.
"""
import itertools
from functools import partial

import common
import numpy as np
from byzantine import ipm, trimmed_mean
from common import FLOAT_BITS, Random, Stream, library_name, snapshots
from gossip import cold, dyna_cold, gossip_case, gt
from numpy.linalg import norm


class Game:
    """The operators F_i(z) = M_i z - r_i of a quadratic game. A spread below 1 makes the M_i similar."""

    def __init__(self, n, d, seed, spread=1.0):
        half, matrices = d // 2, []
        for i in range(n):
            P, Q = (np.diag(Random(seed, i, draw, Stream.DATA).uniform(half, 1, 1.9)) for draw in (0, 1))
            B = Random(seed, i, 2, Stream.DATA).uniform(half**2, -10, 10).reshape(half, half) / np.sqrt(half)
            matrices.append(np.block([[P, B], [-B.T, Q]]))
        self.M = spread * np.stack(matrices) + (1 - spread) * np.mean(matrices, axis=0)
        self.r = np.stack([Random(seed, i, 3, Stream.DATA).uniform(d, -1, 1) for i in range(n)])
        self.L = max(norm(M, 2) for M in self.M)
        self.record = dict(type="affine", M=self.M, r=self.r)

    def gradients(self, Z):
        """Row i is F_i at row i of Z, or at Z itself if that is a vector."""
        return (self.M @ Z[..., None])[..., 0] - self.r


# ---- proximal operators. Projections ignore the step size


def free(z, step):
    return z


def box(z, step, lo, hi):
    return np.clip(z, lo, hi)


def ball(z, step, radius):
    return z * radius / max(norm(z), radius)


def simplex(z, step, total):
    descending = np.sort(z)[::-1]
    thresholds = (np.cumsum(descending) - total) / np.arange(1, z.size + 1)
    return np.maximum(z - thresholds[descending > thresholds][-1], 0)


def l1_ball(z, step, radius):
    return z if norm(z, 1) <= radius else np.sign(z) * simplex(abs(z), step, radius)


def l1(z, step, lambda_):
    return np.sign(z) * np.maximum(abs(z) - step * lambda_, 0)


# ---- centralised methods, where F is the mean of the nodes' operators


def extragradient_step(F, z, step, prox=free):
    half = prox(z - step * F(z), step)
    return prox(z - step * F(half), step)


def extragradient(F, z, step, prox=free):
    while True:
        z = extragradient_step(F, z, step, prox)
        yield z


def popov(F, z, step, prox):
    """Extragradient whose half step reuses the operator value of the previous round."""
    g = F(z)
    while True:
        g = F(prox(z - step * g, step))
        z = prox(z - step * g, step)
        yield z


def optimistic(F, start):
    """Return a function whose k-th call gives 2 F(z_k) - F(z_{k-1}), where `start` precedes the first point."""
    current = F(start)

    def extrapolate(z):
        nonlocal current
        previous, current = current, F(z)
        return 2 * current - previous

    return extrapolate


def frb(F, z, step, prox):
    """The forward-reflected-backward method."""
    reflected = optimistic(F, z)
    while True:
        z = prox(z - step * reflected(z), step)
        yield z


# ---- gossip methods, in the matrix form of gossip.py


def d_eg(net, F, Z, step, mixes):
    """Extragradient with `mixes` exchanges after each half step."""

    def mix(V):
        for _ in range(mixes):
            V = net.mix(V)
        return V

    while True:
        half = mix(Z - step * F(Z))
        Z = mix(Z - step * F(half))
        yield Z


def local_eg(net, F, Z, step, local):
    while True:
        for _ in range(local):
            Z = extragradient_step(F, Z, step)
        Z = net.mix(Z)
        yield Z


def gt_ogda(net, F, Z, step):
    return gt(net, optimistic(F, Z), Z, step, order="atc")


def cold_vi(net, F, Z, **parameters):
    return cold(net, optimistic(F, Z), Z, **parameters)


def dyna_cold_vi(net, F, Z, **parameters):
    return dyna_cold(net, optimistic(F, Z), Z, **parameters)


# ---- methods with a server. F(z) has one row per node, and the snapshot w moves to z with probability p


class Server:
    """Node 0, with compressed uplinks and uncompressed downlinks. The traffic is summed over all n nodes."""

    def __init__(self, n, compress, seed):
        self.n, self.compress, self.seed = n, compress, seed
        self.round = 0  # advanced by common.snapshots
        self.traffic = dict(bits_up=0, bits_down=0)

    def gather(self, V):
        decoded, bits = common.compress_rows(self.compress, V, self.seed, self.round)
        self.traffic["bits_up"] += bits.sum()
        return decoded

    def broadcast(self, v):
        self.traffic["bits_down"] += self.n * FLOAT_BITS * v.size
        return v

    def exact_mean(self, V):
        self.traffic["bits_up"] += FLOAT_BITS * V.size
        return self.broadcast(V.mean(0))

    def coin(self, p):
        return Random(self.seed, 0, self.round, Stream.METHOD).uniform(1)[0] < p


def perm_k(v, random, n):
    """The permutation compressor: node i sends block i of a shared permutation of the entries, times n."""
    order = random._replace(node=0, stream=Stream.SHARED).permutation(v.size)
    kept = order[random.node * v.size // n : (random.node + 1) * v.size // n]
    decoded = np.zeros_like(v)
    decoded[kept] = n * v[kept]
    return decoded, FLOAT_BITS * kept.size


def masha1(server, F, z, step, p):
    """Variance-reduced extragradient, for unbiased compressors."""
    w, mean_at_w = z, server.exact_mean(F(z))
    while True:
        half = (1 - p) * z + p * w - step * mean_at_w
        z = half - step * server.broadcast(server.gather(F(half) - F(w)).mean(0))
        if server.coin(p):
            w, mean_at_w = z, server.exact_mean(F(z))
        yield z


def masha2(server, F, z, step, p):
    """The same with error feedback, for contractive compressors."""
    w, mean_at_w, error = z, server.exact_mean(F(z)), 0
    while True:
        half = (1 - p) * z + p * w - step * mean_at_w
        messages = step * (F(half) - F(w)) + error
        decoded = server.gather(messages)
        error = messages - decoded
        z = half - server.broadcast(decoded.mean(0))
        if server.coin(p):
            w, mean_at_w = z, server.exact_mean(F(z))
        yield z


def three_pillars(server, F, z, step, p, local, eta):
    """The server takes a proximal step with its own operator, which the nodes correct by compressed differences."""
    w, mean_at_w = z, server.exact_mean(F(z))
    while True:
        u, centre, shift = z, z + p * (w - z), mean_at_w - F(w)[0]
        for _ in range(local):
            u = extragradient_step(lambda v: F(v)[0] + shift + (v - centre) / step, u, eta)
        differences = F(server.broadcast(u)) - server.broadcast(F(u)[0])
        z = u + step * server.gather(F(w) - F(w)[0] - differences).mean(0)
        if server.coin(p):
            w, mean_at_w = z, server.exact_mean(F(z))
        yield z


# ---- robust methods. F(z) has one row per honest node, and `aggregate` adds the attackers' rows


def sgda_ra(F, z, aggregate, step, momentum):
    M = F(z)
    while True:
        z = z - step * aggregate(M)
        M = momentum * M + (1 - momentum) * F(z)
        yield z


def seg_ra(F, z, aggregate, step):
    return extragradient(lambda v: aggregate(F(v)), z, step)


# ---- golden cases. The tables give step sizes in units of 1 / L


def centralised_cases(seed, n, z):
    game = Game(n, z.size, seed)
    sets = [
        (free, {}),
        (box, dict(lo=-0.2, hi=0.1)),
        (ball, dict(radius=0.15)),
        (simplex, dict(total=1.0)),
        (l1_ball, dict(radius=0.3)),
        (l1, dict(lambda_=0.05)),
    ]
    for method, factor in (extragradient, 0.7), (popov, 0.4), (frb, 0.4):
        step = factor / norm(game.M.mean(0), 2)
        for prox, parameters in sets:
            iterates = method(lambda v: game.gradients(v).mean(0), z, step, partial(prox, **parameters))
            yield f"{method.__name__}-{library_name(prox)}", dict(
                method=method.__name__,
                pattern="all-reduce",
                problem=game.record,
                parameters=dict(step=step),
                set=library_name(prox),
                set_parameters=parameters,
                n=n,
                d=z.size,
                x0=z,
                rounds=snapshots(z, iterates),
            )


def gossip_cases(seed, topology, n, d):
    for method, spec, parameters in [
        (d_eg, "identity", dict(step=0.3, mixes=2)),
        (local_eg, "identity", dict(step=0.1, local=3)),
        (gt_ogda, "identity", dict(step=0.2)),
        (cold_vi, "identity", dict(step=0.3, gossip=0.5)),
        (cold_vi, "topk:k=2", dict(step=0.1, gossip=0.3, dual=0.03)),
        (cold_vi, "sign-l1", dict(step=0.1, gossip=0.3, dual=0.01)),
        (cold_vi, "qinf:bits=2", dict(step=0.2, gossip=0.4)),
        (dyna_cold_vi, "binary", dict(step=0.1, gossip=0.2, dual=0.1, scale=1.0, decay=0.98)),
    ]:
        case = gossip_case(method, (topology, n), d, Game(n, d, seed), spec, parameters, seed)
        yield f"{method.__name__}-{spec.partition(':')[0]}", dict(case, pattern="gossip")


def server_cases(seed, n, z):
    diverse, similar = Game(n, z.size, seed), Game(n, z.size, seed + 1, spread=0.2)
    for method, game, spec, parameters in [
        (masha1, diverse, "qinf:bits=2", dict(step=0.2, p=0.2)),
        (masha1, diverse, "perm-k", dict(step=0.1, p=0.2)),
        (masha2, diverse, "topk:k=2", dict(step=0.1, p=0.2)),
        (masha2, diverse, "sign-l1", dict(step=0.1, p=0.2)),
        (three_pillars, diverse, "perm-k", dict(step=0.3, p=0.2, local=8)),
        (three_pillars, similar, "perm-k", dict(step=1.0, p=0.2, local=8)),
        (three_pillars, similar, "identity", dict(step=1.0, p=0.5, local=5)),
    ]:
        parameters["step"] /= game.L
        if method is three_pillars:
            parameters["eta"] = 0.5 / (game.L + 1 / parameters["step"])
        server = Server(n, partial(perm_k, n=n) if spec == "perm-k" else common.compressor(spec), seed)
        yield f"{method.__name__}-{spec.partition(':')[0]}", dict(
            method=library_name(method),
            pattern="hub",
            n=n,
            d=z.size,
            problem=game.record,
            compressor=spec,
            seed=seed,
            parameters=parameters,
            x0=z,
            rounds=snapshots(z, method(server, game.gradients, z, **parameters), server),
        )


def robust_cases(seed, z):
    honest, attackers, attack = 9, 2, dict(eps=5.0)
    game = Game(honest, z.size, seed + 2, spread=0.2)

    def aggregate(V):
        return trimmed_mean(np.vstack([V] + attackers * [ipm(V, **attack)]), attackers)

    for name, method, parameters in [
        ("sgda-ra", sgda_ra, dict(step=0.1, momentum=0.0)),
        ("m-sgda-ra", sgda_ra, dict(step=0.1, momentum=0.9)),
        ("seg-ra", seg_ra, dict(step=0.3)),
    ]:
        parameters["step"] /= game.L
        yield name, dict(
            method=name,
            pattern="hub",
            n=honest,
            d=z.size,
            problem=game.record,
            rule="trimmed-mean",
            attack="ipm",
            parameters=dict(parameters, f=attackers),
            attack_parameters=attack,
            x0=z,
            rounds=snapshots(z, method(game.gradients, z, aggregate, **parameters)),
        )


def cases(seed):
    topology, n, d = ("ring", 5, 6) if seed == common.RECORDED_SEED else ("star", 4, 8)
    z = common.initial_points(1, d, seed)[0]
    groups = (
        centralised_cases(seed, n, z),
        gossip_cases(seed, topology, n, d),
        server_cases(seed, n, z),
        robust_cases(seed, z),
    )
    for index, (name, case) in enumerate(itertools.chain(*groups)):
        yield f"{index:02}-{name}", case


if __name__ == "__main__":
    common.main(cases)
