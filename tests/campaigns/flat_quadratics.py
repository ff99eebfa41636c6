"""Problems of transformed_problems.py: quadratics with a few directions that are very flat, level, or bend down.

Most have more than 128 variables, and so no Hessian unless the run asks for one. The error is the excess of the
objective, relative to its whole fall from the initial point, and None if there is no minimum.
"""

import numpy as np

import p2popt

NODES, ROUNDS = 3, 2000


def solve(case, curvatures, slopes, quartic=0):
    """Minimises the sum of c u^2 / 2 - s u + q u^4 / 4 from 0, where u is x in another orthonormal basis."""
    random, dim = case.random, len(curvatures)
    basis = np.eye(dim) if case.draw_variant("axes", 0.25) else np.linalg.qr(random.normal(size=(dim, dim)))[0]
    basis, units = basis[random.permutation(dim)], case.scales(dim)
    pulls = random.normal(size=(NODES, dim)) * (curvatures > 0.01)
    pulls = pulls - pulls.mean(0) + slopes

    def site(rank):
        def pair(z):
            u = (z * units) @ basis
            value = curvatures @ u**2 / 2 - pulls[rank] @ u + np.sum(quartic * u**4) / 4
            return value, units * (basis @ (curvatures * u - pulls[rank] + quartic * u**3))

        return pair

    functions, jac = [site(rank) for rank in case.ranks], True
    if "no objective" in case:
        functions, jac = None, [lambda z, f=f: f(z)[1] for f in functions]
    settings = {"method": "acold"} if "acold" in case else {}
    with np.errstate(all="ignore"):
        result = p2popt.minimize(functions, np.zeros(dim), jac=jac, rounds=ROUNDS, dtype=case.precision, **settings)
    case.rounds, case.accuracy = result.verdict.rounds, 1e-3
    return (result.x * units) @ basis, result.verdict.outcome


def draw(case):
    """Returns well-conditioned curvatures, the slopes for a solution of order 1, and the number of special entries."""
    random = case.random
    dim = random.integers(5, 129) if random.random() < 0.25 else random.integers(129, 300)
    case.names.append(f"{dim} entries")
    curvatures = 10 ** random.uniform(-1, 0, dim)
    return curvatures, curvatures * random.normal(size=dim), random.integers(1, 4)


def tiny(case, count):
    """Returns numbers between the square root of the machine epsilon and 30 times that epsilon."""
    epsilon = np.finfo(case.dtype).eps
    return np.exp(case.random.uniform(np.log(30 * epsilon), np.log(epsilon) / 2, count))


def flat_valley(case):
    """Each flat direction is worth as much as all the others, or has no slope at all."""
    curvatures, slopes, count = draw(case)
    curvatures[:count] = tiny(case, count)
    slopes[:count] = np.sqrt(curvatures[:count] * len(slopes)) * 10 ** case.random.uniform(-1.5, 0, count)
    best = slopes / curvatures
    u, outcome = solve(case, curvatures, slopes)
    return outcome, curvatures @ (u - best) ** 2 / (curvatures @ best**2)


def distant_entry(case):
    """The solution is of order 1 along the flat directions too, where the objective says nothing about the error."""
    curvatures, slopes, count = draw(case)
    curvatures[:count] = tiny(case, count)
    slopes[:count] = curvatures[:count] * np.sqrt(len(slopes))
    best = slopes / curvatures
    u, outcome = solve(case, curvatures, slopes)
    return outcome, np.sum((u - best) ** 2) / (best @ best)


def faint_ray(case):
    curvatures, slopes, count = draw(case)
    curvatures[:count], slopes[:count] = 0, tiny(case, count)
    return solve(case, curvatures, slopes)[1], None


def level_valley(case):
    """Every point of the valley is a solution, so the run must succeed."""
    curvatures, slopes, count = draw(case)
    curvatures[:count] = slopes[:count] = 0
    best = slopes[count:] / curvatures[count:]
    u, outcome = solve(case, curvatures, slopes)
    return outcome, curvatures[count:] @ (u[count:] - best) ** 2 / (slopes[count:] @ best)


def hidden_saddle(case):
    """No gradient leads off the ridge, on whose sides a quartic term puts the minima."""
    curvatures, slopes, count = draw(case)
    curvatures[:count], slopes[:count] = -(10 ** case.random.uniform(-4, -0.5, count)), 0
    quartic = (curvatures < 0) * curvatures**2 / len(slopes)
    u, outcome = solve(case, curvatures, slopes, quartic)
    least = -slopes[count:] @ (slopes / curvatures)[count:] / 2 - count * len(slopes) / 4
    return outcome, 1 - (curvatures @ u**2 / 2 - slopes @ u + quartic @ u**4 / 4) / least


FAMILIES = [
    (family, ["ranks", "scale", "acold", "no objective", "f32"])
    for family in (flat_valley, distant_entry, faint_ray, hidden_saddle, level_valley)
]
