"""Reference implementations of robust aggregators, attacks and robust methods. Usage: byzantine.py FOLDER [SEED]

As in the literature, f is the number of Byzantine inputs and b is their total mixing weight. Distances are Euclidean,
and ties go to the lower index. p2popt-aggregators(7) cites the papers.
"""
import itertools
from functools import partial
from statistics import NormalDist

import common
import numpy as np
from common import Random, Stream, library_name, snapshots
from numpy.linalg import norm

WEIGHT_ROUNDING = 1e-12  # tolerance for comparing sums of weights


def smallest(values, count=None):
    """Return the indices of the `count` smallest values (of each column), smallest first."""
    return np.argsort(values, axis=0, kind="stable")[:count]


def squared_distances(V):
    return ((V[:, None] - V[None]) ** 2).sum(2)


def clip(V, radius):
    return np.stack([v if norm(v) <= radius else v * (radius / norm(v)) for v in V])


def screen(V, parameters):
    """Return a mask of the finite rows, and the parameters for them: each other row is a known attacker."""
    is_finite = np.isfinite(V).all(1)
    if "f" in parameters:
        parameters = dict(parameters, f=parameters["f"] - np.count_nonzero(~is_finite))
    return is_finite, parameters


# ---- aggregators at a server, which map the rows of V to one vector


def mean(V):
    return V.mean(0)


def median(V):
    return np.median(V, axis=0)


def trim(V, f):
    return np.sort(V, axis=0)[f : len(V) - f]


def trimmed_mean(V, f):
    return mean(trim(V, f))


def meamed(V, f):
    """The mean of each coordinate without the f values farthest from its median."""
    return mean(np.take_along_axis(V, smallest(abs(V - median(V)), len(V) - f), axis=0))


def krum_scores(V, f):
    """The sum of the squared distances from each row to its len(V) - f - 2 nearest others."""
    return np.sort(squared_distances(V))[:, 1 : 1 + max(1, len(V) - f - 2)].sum(1)


def multi_krum(V, f, q=None):
    return mean(V[smallest(krum_scores(V, f), q or len(V) - f)])


def krum(V, f):
    return multi_krum(V, f, q=1)


def bulyan(V, f):
    """Select all but 2 f rows by repeating Krum, and take their mean around the median."""
    remaining, selected = list(range(len(V))), []
    while len(remaining) > 2 * f:
        selected.append(remaining.pop(krum_scores(V[remaining], f).argmin()))
    return meamed(V[sorted(selected)], 2 * f)


def geomed(V, iters=32, nu=1e-6):
    """The geometric median by the smoothed Weiszfeld iteration."""
    centre = median(V)
    for _ in range(iters):
        centre = np.average(V, axis=0, weights=1 / np.maximum(nu, norm(V - centre, axis=1)))
    return centre


def centered_clip(V, tau, iters=1):
    centre = np.zeros(V.shape[1])
    for _ in range(iters):
        centre = centre + mean(clip(V - centre, tau))
    return centre


def subsets(V, f):
    return map(np.array, itertools.combinations(V, len(V) - f))


def mda(V, f):
    """Minimum-diameter averaging."""
    return mean(min(subsets(V, f), key=lambda subset: squared_distances(subset).max()))


def mva(V, f):
    """Minimum-variance averaging."""
    return mean(min(subsets(V, f), key=lambda subset: subset.var(0).sum()))


def caf(V, f):
    """The covariance-bound-agnostic filter down-weights outliers along the first principal axis, until it has removed
    the weight 2 f. It returns the weighted mean at which the variance along that axis was smallest."""
    weights, best, least_variance = np.ones(len(V)), mean(V), np.inf
    while weights.sum() > len(V) - 2 * f + WEIGHT_ROUNDING:
        centre = np.average(V, axis=0, weights=weights)
        variances, axes = np.linalg.eigh(np.cov(V.T, aweights=weights, ddof=0))
        if variances[-1] < least_variance:
            best, least_variance = centre, variances[-1]
        scores = ((V - centre) * axes[:, -1]).sum(1) ** 2
        weights = weights * np.maximum(0, 1 - scores / scores[weights > 0].max())
    return best


# ---- pre-aggregation


def nnm(V, f):
    """Nearest-neighbour mixing replaces each row by the mean of all but the f farthest rows."""
    return np.stack([mean(V[smallest(distances, len(V) - f)]) for distances in squared_distances(V)])


def bucketing(V, size, seed, round):
    shuffled = V[Random(seed, 0, round, Stream.SHARED).permutation(len(V))]
    return np.stack([mean(shuffled[first : first + size]) for first in range(0, len(V), size)])


# ---- aggregators for gossip, which combine a node's own x with its neighbours' rows V, whose mixing weights are w


def gossip_mean(x, V, w):
    return x + w @ (V - x)


def clipped_gossip(x, V, w, b=None, tau=None):
    """Clip the differences at tau, or at an adaptive radius that ignores the farthest neighbours up to the weight b."""
    if tau is None:
        distances = norm(V - x, axis=1)
        farthest_first = smallest(distances)[::-1]
        kept = farthest_first[np.cumsum(w[farthest_first]) > b + WEIGHT_ROUNDING]
        tau = np.sqrt(w[kept] @ distances[kept] ** 2 / b)
    return x + w @ clip(V - x, tau)


def cs_plus(x, V, w, b):
    """Clip at the largest distance left after removing the farthest neighbours with a weight of at least 2 b."""
    distances = norm(V - x, axis=1)
    order = smallest(distances)
    kept = order[np.cumsum(w[order]) <= w.sum() - 2 * b + WEIGHT_ROUNDING]
    return clipped_gossip(x, V, w, tau=distances[kept].max(initial=0))


def gts(x, V, w, b):
    """The geometric trimmed sum removes exactly the weight b from the farthest neighbours."""
    order = smallest(norm(V - x, axis=1))
    weight_of_nearer = np.cumsum(w[order]) - w[order]
    return gossip_mean(x, V[order], np.clip(w.sum() - b - weight_of_nearer, 0, w[order]))


def nna(x, V, w, f):
    """Nearest-neighbour averaging."""
    return mean(np.vstack([x, V[smallest(norm(V - x, axis=1), len(V) - f)]]))


def bridge_t(x, V, w, f):
    return mean(np.vstack([x, trim(V, f)]))


def bridge_m(x, V, w):
    return median(np.vstack([x, V]))


def bridge_k(x, V, w, f):
    return krum(np.vstack([x, V]), f)


def bridge_b(x, V, w, f):
    return bulyan(np.vstack([x, V]), f)


def ios(x, V, w, f, own_weight=None):
    """The iterative outlier scissor removes, f times, the neighbour farthest from the weighted mean."""
    V, w = np.vstack([x, V]), np.append(own_weight or 1 - w.sum(), w)
    for _ in range(f):
        outlier = 1 + norm(V[1:] - np.average(V, axis=0, weights=w), axis=1).argmax()
        V, w = np.delete(V, outlier, axis=0), np.delete(w, outlier)
    return np.average(V, axis=0, weights=w)


# ---- attacks, which see the attacker's own vector or the rows of the honest nodes


def sign_flip(own, scale):
    return -scale * own


def gaussian(own, sigma, seed, node, round):
    return own + sigma * Random(seed, node, round, Stream.ATTACK).normal(own.size)


def bit_flip(own, bit):
    return (own.view(np.uint64) ^ np.uint64(1 << bit)).view(np.float64)


def equivocate(own, offset, receivers):
    return np.stack([own + (-1) ** receiver * offset for receiver in receivers])


def alie(honest, z):
    """The attack "a little is enough" shifts each coordinate by z standard deviations."""
    return mean(honest) - z * honest.std(0, ddof=1)


def alie_shift(n, f):
    """The largest z at which the attackers and the honest nodes beyond them are expected to form a majority."""
    supporters = n // 2 + 1 - f
    return NormalDist().inv_cdf((n - f - supporters) / (n - f))


def ipm(honest, eps):
    """Inner-product manipulation."""
    return -eps * mean(honest)


def mimic(honest, target):
    return honest[target]


def dissensus(own, honest, weights, eps, byzantine_weight):
    """With eps = 1, cancels the pull of a victim's honest neighbours. Here `own` is the victim's vector."""
    return own - eps * weights @ (honest - own) / byzantine_weight


# ---- methods, which yield their iterates after each round


def rosdhb(gradients, x, aggregate, attack, seed, step, k, momentum, f):
    """All workers send the same k random coordinates, and the server keeps a momentum for each worker."""
    M = 0
    for round in itertools.count():
        mask = np.zeros(x.size)
        mask[Random(seed, 0, round, Stream.SHARED).permutation(x.size)[:k]] = x.size / k
        honest = gradients(x) * mask
        M = momentum * M + (1 - momentum) * np.vstack([honest] + f * [attack(honest)])
        x = x - step * aggregate(M)
        yield x


def neighbours(W, i):
    return [j for j in np.flatnonzero(W[i]) if j != i]


def robust_gossip(gradients, X, W, aggregate, eps, step, momentum):
    """A momentum step, followed by robust aggregation. The last node runs the dissensus attack."""
    M = 0
    while True:
        M = momentum * M + (1 - momentum) * gradients(X)
        Y = X - step * M
        X = Y.copy()
        for i in range(len(X) - 1):
            received, near = Y.copy(), neighbours(W, i)
            if W[i, -1] > 0:
                received[-1] = dissensus(Y[i], Y[near[:-1]], W[i, near[:-1]], eps, W[i, -1])
            X[i] = aggregate(Y[i], received[near], W[i, near])
        yield X


def robust_choco(gradients, X, W, compress, seed, scale, step, gossip, b):
    """CHOCO-SGD with clipped gossip on the references E. The last node runs the sign-flip attack."""
    E = np.zeros_like(X)
    for round in itertools.count():
        X = X - step * gradients(X)
        claimed = np.vstack([X[:-1], sign_flip(X[-1], scale)])
        E = E + common.compress_rows(compress, claimed - E, seed, round)[0]
        for i in range(len(X) - 1):
            near = neighbours(W, i)
            X[i] += gossip * (clipped_gossip(E[i], E[near], W[i, near], b) - E[i])
        yield X


# ---- golden cases, with h honest nodes, f attackers and d variables


def cluster_centre(seed, d):
    return Random(seed, 100, 0, Stream.DATA).normal(d)


def cluster(seed, count, d):
    return cluster_centre(seed, d) + 0.3 * np.stack([Random(seed, i, 1, Stream.DATA).normal(d) for i in range(count)])


def attacked_cluster(seed, h, f, d, attack):
    V = cluster(seed, h + f, d)
    if attack in ("nan", "inf"):
        V[h:, 0] = float(attack)
    else:
        V[h:] = {"flip": sign_flip(V[h:], 3), "alie": alie(V[:h], 1.5), "far": V[h:] + 50}[attack]
    return V[Random(seed, 0, 0, Stream.ATTACK).permutation(h + f)]


def server_cases(seed, h, f, d):
    rules = [
        (mean, {}),
        (trimmed_mean, dict(f=f)),
        (median, {}),
        (meamed, dict(f=f)),
        (krum, dict(f=f)),
        (multi_krum, dict(f=f)),
        (multi_krum, dict(f=f, q=3)),
        (geomed, {}),
        (geomed, dict(iters=3, nu=0.1)),
        (centered_clip, dict(tau=1.0)),
        (centered_clip, dict(tau=0.5, iters=3)),
        (mda, dict(f=f)),
        (mva, dict(f=f)),
        (caf, dict(f=f)),
        (bulyan, dict(f=1)),
    ]
    for index, (rule, parameters) in enumerate(rules):
        for attack in "flip", "alie", "far", "nan":
            V = attacked_cluster(seed + index, h, parameters.get("f", f), d, attack)
            is_finite, arguments = screen(V, parameters)
            output = rule(V[is_finite], **arguments)
            case = dict(kind="hub", rule=library_name(rule), parameters=parameters, inputs=V, output=output)
            yield f"hub-{index:02}-{rule.__name__}-{attack}", case


def pre_aggregation_cases(seed, h, f, d):
    for index, attack in enumerate(["flip", "alie", "far"]):
        V = attacked_cluster(seed + 40 + index, h, f, d, attack)
        for rule, parameters in (nnm, dict(f=f)), (bucketing, dict(size=2, seed=seed + index, round=5)):
            case = dict(kind="pre", rule=rule.__name__, parameters=parameters, inputs=V, output=rule(V, **parameters))
            yield f"pre-{rule.__name__}-{attack}", case


def gossip_cases(seed, h, f, d):
    rules = [
        (gossip_mean, {}),
        (clipped_gossip, dict(b=0.2)),
        (clipped_gossip, dict(tau=0.7)),
        (cs_plus, dict(b=0.2)),
        (gts, dict(b=0.2)),
        (nna, dict(f=f)),
        (bridge_t, dict(f=f)),
        (bridge_m, {}),
        (bridge_k, dict(f=f)),
        (bridge_b, dict(f=1)),
        (ios, dict(f=f)),
    ]
    for index, (rule, parameters) in enumerate(rules):
        name, x = rule.__name__.removeprefix("gossip_"), cluster_centre(seed + index, d)
        for attack in "flip", "alie", "far", "inf":
            V = attacked_cluster(seed + 60 + index, h, parameters.get("f", f), d, attack)
            w = Random(seed + index, 7, 0, Stream.DATA).uniform(len(V), 0.5, 1.5)
            w = 0.9 * w / w.sum()
            is_finite, arguments = screen(V, parameters)
            if rule is ios:  # it renormalises the weights, whereas other rules give those of screened rows to x
                arguments = dict(arguments, own_weight=1 - w.sum())
            case = dict(
                kind="gossip",
                rule=name.replace("_", "-"),
                parameters=parameters,
                own=x,
                neighbours=V,
                weights=w,
                output=rule(x, V[is_finite], w[is_finite], **arguments),
            )
            yield f"gossip-{index:02}-{name}-{attack}", case


def attack_cases(seed, h, f, d):
    V = cluster(seed + 90, h, d)
    own, honest, victim = dict(own=V[0]), dict(honest=V), dict(own=V[0], honest=V[1:], weights=np.full(h - 1, 0.08))
    for attack, inputs, parameters in [
        (sign_flip, own, dict(scale=4.0)),
        (gaussian, own, dict(sigma=10.0, seed=seed, node=3, round=5)),
        (bit_flip, own, dict(bit=62)),
        (equivocate, own, dict(offset=1.0, receivers=[0, 1, 2])),
        (alie, honest, dict(z=1.2)),
        (ipm, honest, dict(eps=0.5)),
        (mimic, honest, dict(target=2)),
        (dissensus, victim, dict(eps=1.5, byzantine_weight=0.2)),
    ]:
        name, output = library_name(attack), attack(**inputs, **parameters)
        yield f"attack-{name}", dict(kind="attack", attack=name, **inputs, parameters=parameters, output=output)
    z = alie_shift(h + f, f)
    case = dict(kind="attack", attack="alie-auto", honest=V, parameters=dict(n=h + f, f=f, z=z), output=alie(V, z))
    yield "attack-alie-auto", case


def rosdhb_cases(seed, problem, f, d):
    x, parameters, attack = np.zeros(d), dict(step=0.1, k=2, momentum=0.9, f=f), dict(z=1.5)
    rules = {"trimmed-mean": partial(trimmed_mean, f=f), "geomed": geomed, "nnm+median": lambda V: median(nnm(V, f))}
    for name, rule in rules.items():
        iterates = rosdhb(problem.gradients, x, rule, partial(alie, **attack), seed, **parameters)
        yield f"method-rosdhb-{name.replace('+', '-')}", dict(
            kind="method",
            method="rosdhb",
            rule=name,
            problem=problem.record,
            parameters=parameters,
            seed=seed,
            attack="alie",
            attack_parameters=attack,
            rounds=snapshots(x, iterates),
        )


def robust_gossip_cases(seed, problem, W, d):
    X, b = common.initial_points(len(W), d, seed), W[:-1, -1].max()
    swarm = dict(kind="method", W=W, byzantine=[len(W) - 1], problem=problem.record, seed=seed)

    parameters, attack = dict(step=0.05, momentum=0.5), dict(eps=1.0)
    for rule in partial(clipped_gossip, b=b), partial(cs_plus, b=b), partial(bridge_t, f=1), partial(ios, f=1):
        name, iterates = library_name(rule.func), robust_gossip(problem.gradients, X, W, rule, **attack, **parameters)
        yield f"method-robust-gossip-{name}", dict(
            swarm,
            method="robust-gossip",
            rule=name,
            parameters=dict(parameters, b=b, f=1),
            attack="dissensus",
            attack_parameters=attack,
            rounds=snapshots(X, iterates),
        )

    parameters, attack, spec = dict(step=0.05, gossip=0.3, b=b), dict(scale=3.0), "topk:k=2"
    iterates = robust_choco(problem.gradients, X, W, common.compressor(spec), seed, **attack, **parameters)
    yield "method-robust-choco", dict(
        swarm,
        method="robust-choco",
        rule="clipped-gossip",
        parameters=parameters,
        compressor=spec,
        attack="sign-flip",
        attack_parameters=attack,
        rounds=snapshots(X, iterates),
    )


def cases(seed):
    h, f, d, topology = (9, 2, 6, "complete") if seed == common.RECORDED_SEED else (11, 3, 7, "exponential")
    for group in server_cases, pre_aggregation_cases, gossip_cases, attack_cases:
        yield from group(seed, h, f, d)
    problem = common.Quadratic(h, d, seed + 95, max_curvature=4.0)
    yield from rosdhb_cases(seed, problem, f, d)
    yield from robust_gossip_cases(seed, problem, common.mixing_matrix(topology, h), d)


if __name__ == "__main__":
    common.main(cases)
