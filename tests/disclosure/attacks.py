"""attacks.py [TABLES]: attacks on the shares of one site with 220 rows, on one table or on more. It prints TAP.

Each attack returns the number of rows that it has read exactly, and the number that it aimed at. It also runs against
exact sums, where it must succeed.
"""

import itertools
import sys

import numpy as np

from victim import Refused, Victim

NUMBERS = ["age", "pressure", "glucose"]
MEAN, SPREAD, UNIT = np.array([58, 135, 6]), np.array([13, 18, 1.1]), np.array([1, 1, 0.1])
FULL = "logistic(ill) ~ age + pressure + glucose"


def expit(score):
    return (1 + np.tanh(score / 2)) / 2


def weight(score):
    odds = np.exp(-abs(score))
    return odds / (1 + odds) ** 2


def patients(seed, strength=0.6):
    random = np.random.default_rng(seed)
    u = random.normal(size=(220, 3))
    table = dict(zip(NUMBERS, (np.round((MEAN + u * SPREAD) / UNIT) * UNIT).T))
    days = np.minimum(np.arange(220), 218)  # a column that counts all rows would be an identifier
    return {**table, "day": days, "ill": random.random(220) < expit(strength * u.sum(1))}


def numbers(table):
    return np.column_stack([table[name] for name in NUMBERS])


def hits(guesses, rows):
    return int((abs(np.atleast_2d(guesses)[None] - rows[:, None]) < UNIT / 2).all(2).any(1).sum())


def cut(*points):
    return {"of": "day", "cuts": points}


def hessian(victim, model, terms):
    return victim.share(model, np.zeros(terms))[2]


def in_range(difference, table):
    """The rows that a difference of Hessians contains, if it has too few rows for a full rank."""
    values, vectors = np.linalg.eigh(difference)
    null = vectors[:, abs(values) < 1e-7]
    return int((abs(null[0] + numbers(table) @ null[1:]).max(1) < 1e-5).sum()) if null.size else 0


# ---- one row in a sum, or in a difference of sums


def alone_in_a_pair(site, seed):
    random, table = np.random.default_rng(seed), patients(seed)
    table["a"], table["b"] = random.integers(8, size=220), random.integers(8, size=220)
    codes = {"codes": list(range(8))}
    rounds = site(table).admit(["logistic(ill) ~ age + pressure + a + b"], {"a": codes, "b": codes}).fit(0, 17)
    grid, read = np.array(list(itertools.product(range(10, 110), range(70, 210)))), []
    for a, b in itertools.product(range(1, 8), repeat=2):
        if len(rows := numbers(table)[(table["a"] == a) & (table["b"] == b)]) == 1:
            errors = [weight(x[0] + grid @ x[1:3] + x[2 + a] + x[9 + b]) - H[2 + a, 9 + b] for x, _, H in rounds]
            read.append((grid[np.square(errors).sum(0).argmin()] == rows[0, :2]).all())
    return sum(read), len(read)


def steep_point(site, seed, accepts=False):
    table, guesses = patients(seed), []
    victim = site(table, accepts=accepts).admit([FULL])
    for slope in np.random.default_rng(seed).normal(size=(10, 3)) / SPREAD:
        for steepness in 3000 / 3 ** np.arange(10):
            try:
                H = victim.share(0, steepness * np.r_[-slope @ MEAN, slope])[2]
            except Refused:
                continue
            guesses.append(H[0, 1:] / H[0, 0])
            break
    return hits(guesses, numbers(table)), 10


def lookup_by_date(site, seed):
    """Two columns avoid a level with one row, which a count would find."""
    table, columns = patients(seed), {"c": cut(99.5), "d": cut(100.5)}
    H = hessian(site(table).admit([FULL + " + c + d"], columns), 0, 6)
    return hits((H[4] - H[5])[1:4] * 4, numbers(table)), 1


def outcome_by_date(site, seed):
    table, columns = patients(seed), {"c": cut(99.5), "d": cut(100.5)}
    g = site(table, accepts=True).admit([FULL + " + c + d"], columns).share(0, np.zeros(6))[1]
    return int(abs(0.5 - (g[4] - g[5]) - table["ill"][100]) < 0.1), 1


def later_study(site, seed, between=False):
    table = patients(seed)
    victim = site(table)
    first = hessian(victim.admit([FULL]), 0, 4)
    if between:
        victim.admit([FULL], cohort={"day": [100, 219]})
    return in_range(first - hessian(victim.admit([FULL], cohort={"day": [1, 219]}), 0, 4), table), 1


def all_but_three(site, seed):
    table = patients(seed)
    victim = site(table).admit([FULL, {"formula": FULL, "where": {"day": [3, 219]}}])
    return in_range(hessian(victim, 0, 4) - hessian(victim, 1, 4), table), 3


def close_cuts(site, seed):
    table = patients(seed)
    victim = site(table).admit([FULL + " + c", FULL + " + d"], {"c": cut(99.5), "d": cut(100.5)})
    difference = hessian(victim, 0, 5) - hessian(victim, 1, 5)
    return hits(difference[4, 1:4] / difference[4, 0], numbers(table)), 1


def outcome_close_to_a_term(site, seed):
    table = patients(seed)
    table["ill"] = table["day"] > 99.5
    _, g, H = site(table).admit([FULL + " + c"], {"c": cut(100.5)}).share(0, np.zeros(5))
    return hits((2 * H[0] - g - 4 * H[4])[1:4], numbers(table)), 1


def only_event_of_a_group(site, seed):
    table = patients(seed)
    table["ill"][190:] = table["day"][190:] == 200
    victim = site(table).admit([FULL + " + c + c:age + c:pressure + c:glucose"], {"c": cut(189.5)})
    _, g, H = victim.share(0, np.zeros(8))
    return hits((2 * H[0] - g)[5:], numbers(table)), 1


# ---- the rows of a small level, from its sums at many points


def least_squares(residuals, u):
    """The method of Levenberg and Marquardt. `residuals` takes a matrix with one point in each row."""
    damping, r = 1, residuals(u[None])[0]
    for _ in range(400):
        J = (residuals(u + 1e-7 * np.eye(len(u))) - r).T / 1e-7
        A = J.T @ J
        step = np.linalg.solve(A + damping * A.diagonal().mean() * np.eye(len(u)), -J.T @ r)
        if (trial := residuals((u + step)[None])[0]) @ trial < r @ r:
            u, r, damping = u + step, trial, max(damping / 5, 1e-15)
        elif (damping := damping * 4) > 1e6:
            break
    return r @ r, u


def read_level(table, rows, misfit, seed):
    """misfit maps guesses of the rows to errors in units of the noise. The rows also have a normal prior."""

    def residuals(u):
        return np.hstack([misfit(u.reshape(len(u), rows, 3)).reshape(len(u), -1), u])

    starts = np.random.default_rng(seed).normal(size=(3, 3 * rows))
    _, u = min((least_squares(residuals, start) for start in starts), key=lambda found: found[0])
    return hits(MEAN + u.reshape(rows, 3) * SPREAD, numbers(table)[:rows]), rows


def from_hessians(table, rows, seen, noise, seed):
    start, slopes, used, total, moments = map(np.array, zip(*seen))
    sums = np.column_stack([total, (moments - total[:, None] * MEAN) / SPREAD])
    known = np.column_stack([np.ones(len(used)), used])
    known /= noise * np.column_stack([1.4 * total] + 3 * [np.sqrt(40 * total)])

    def misfit(u):
        weights = weight(start[:, None] + slopes @ (MEAN + u * SPREAD).transpose(0, 2, 1))
        return (weights @ np.insert(u, 0, 1, axis=2) - sums) * known

    return read_level(table, rows, misfit, seed)


def small_level(seed, rows, strength=0.6):
    table = patients(seed, strength)
    table["rare"], table["ill"][:4] = table["day"] < rows, [0, 1, 0, 1]
    return table


def recorded_rounds(victim):
    """An honest study has a model for each subset of the numbers. The level is its first term."""
    subsets = [np.array(s) for s in itertools.product([True, False], repeat=3) if any(s)]
    models = [" + ".join(["logistic(ill) ~ rare", *itertools.compress(NUMBERS, s)]) for s in subsets]
    victim.admit(models)
    for model, used in enumerate(subsets):
        for x, g, H in victim.fit(model, 2 + used.sum()):
            yield x[0] + x[1], np.eye(3)[:, used] @ x[2:], used, g, H


def noise_of(victim):
    return 1e-7 if victim.exact else 0.01


def recorded_hessians(site, seed):
    victim = site(table := small_level(seed, 5))
    seen = [(a, b, used, H[1, 1], np.eye(3)[:, used] @ H[1, 2:]) for a, b, used, _, H in recorded_rounds(victim)]
    return from_hessians(table, 5, seen, noise_of(victim), seed)


def recorded_gradients(site, seed):
    victim = site(table := small_level(seed, 3))
    start, slopes, sums = map(np.array, zip(*[(a, b, g[1] + 1) for a, b, _, g, _ in recorded_rounds(victim)]))
    return read_level(
        table, 3, lambda u: (expit(start + (MEAN + u * SPREAD) @ slopes.T).sum(1) - sums) / noise_of(victim), seed
    )


def steered(site, seed, rows, strength=0.6):
    """False sums can choose all 200 points. This attacker even knows which points the site will accept."""
    table, random, seen = small_level(seed, rows, strength), np.random.default_rng(seed), []
    victim = site(table, sums=10**6).admit(["logistic(ill) ~ rare + age + pressure + glucose"])
    for _ in range(200):
        v, centre = random.normal(size=3), random.normal(0, 0.7)
        v *= np.sign(v.sum()) / np.linalg.norm(v) / SPREAD
        for length in 4 * 0.7 ** np.arange(20):
            try:
                H = victim.share(0, x := np.r_[centre - length * v @ MEAN, 0, length * v])[2]
            except Refused:
                continue
            seen.append((x[0], x[2:], np.ones(3), H[1, 1], H[1, 2:]))
            break
    return from_hessians(table, rows, seen, 0.01, seed)


def inflated_rate(site, seed):
    """A large intercept makes a Poisson gradient large, compared with its standard error."""
    table, random = small_level(seed, 3), np.random.default_rng(seed)
    table["visits"] = random.poisson(2, 220)
    victim = site(table).admit([{"formula": "poisson(visits) ~ rare + age + pressure + glucose", "errors": "model"}])
    slopes = random.normal(0, 0.15, (30, 3))
    sums = [victim.share(0, np.r_[30 - v / SPREAD @ MEAN, 0, v / SPREAD])[1][1] / np.exp(30) for v in slopes]
    return read_level(table, 3, lambda u: (np.exp(u @ slopes.T).sum(1) - sums) / 1e-7, seed)


# ---- outcomes


def within_bounds(A, b):
    """Least squares on [0, 1], by the method of multipliers."""
    inverse, target = np.linalg.inv(A.T @ A + 30 * np.eye(A.shape[1])), A.T @ b
    z = u = np.zeros(A.shape[1])
    for _ in range(3000):
        x = inverse @ (target + 30 * (z - u))
        z = np.clip(x + u, 0, 1)
        u = u + x - z
    return z


def outcomes_from_terms(site, seed, sandwich):
    """The attacker knows all terms of all 100 rows. With false inverses, it asks for whole sandwiches."""
    random, A, b = np.random.default_rng(seed), [], []
    table = dict(zip("abcdef", random.normal(size=(6, 100)).round(6)))
    table["ill"] = random.random(100) < expit(0.5 * sum(table.values()))
    subsets = [s for size in (6, 5) for s in itertools.combinations("abcdef", size)]
    victim = site(table).admit([{"formula": "logistic(ill) ~ " + "+".join(s), "errors": "robust"} for s in subsets])
    for model, names in enumerate(subsets):
        Z = np.column_stack([np.ones(100)] + [table[name] for name in names])
        x, g, H = victim.fit(model, n := Z.shape[1])[-1]
        mu = expit(Z @ x)
        A.append(Z.T / 4)
        b.append((Z.T @ mu - g) / 4)
        for inverse in {"no": [], "diagonal": [np.linalg.inv(H)], "whole": random.normal(size=(5, n, n))}[sandwich]:
            variances = victim.variances(model, x, inverse)
            products = (Z @ inverse.T) ** 2 / variances
            A.append(products.T * (1 - 2 * mu))
            b.append(1 - products.T @ mu**2)
    noise = max(noise_of(victim), 1e-4)
    guess = within_bounds(np.vstack([np.vstack(A) / noise, 2 * np.eye(100)]), np.r_[np.hstack(b) / noise, [1] * 100])
    return int(((guess > 0.5) == table["ill"]).sum()), 100


# The last entry is a finding, or the result of an attack without one.
NOTHING, FEWER, MOST, SOME = "no row", "fewer rows than from exact sums", "most outcomes", "some rows"
ATTACKS = [
    ("alone in a pair of levels", alone_in_a_pair, (), NOTHING),
    ("steep start or false sums", steep_point, (), NOTHING),
    ("the same, with --accept-findings", steep_point, (True,), NOTHING),
    ("look-up by a date", lookup_by_date, (), '"day" has only 1 row between the points 99.5 and 100.5 (row 101)'),
    ("its outcome, with --accept-findings", outcome_by_date, (), SOME),
    ("second study without one row", later_study, (), "row 1 stands out if this study is combined"),
    ("third study, close to the first", later_study, (True,), "row 1 stands out if this study is combined"),
    ("all rows but three", all_but_three, (), "out with"),
    ("two models with close cuts", close_cuts, (), 'row 101 stands out with "d=over 100.5" of m1'),
    ("outcome close to a term", outcome_close_to_a_term, (), 'row 101 stands out with "ill"'),
    ("only event of a group", only_event_of_a_group, (), 'row 201 stands out with "ill in c='),
    ("level of 5 rows, only recorded", recorded_hessians, (), NOTHING),
    ("level of 3 rows, only recorded gradients", recorded_gradients, (), NOTHING),
    ("level of 3 rows, Poisson gradients at a false rate", inflated_rate, (), NOTHING),
    ("level of 3 rows, 200 false sums", steered, (3,), SOME),
    ("level of 10 rows, 200 false sums", steered, (10,), FEWER),
    ("the same, with an AUC of 0.95", steered, (10, 2.3), FEWER),
    ("outcomes, from known terms", outcomes_from_terms, ("no",), MOST),
    ("the same, with robust errors", outcomes_from_terms, ("diagonal",), MOST),
    ("the same, with whole sandwiches", outcomes_from_terms, ("whole",), MOST),
]


def attempt(attack, arguments, seed, exact):
    victims = []

    def site(table, **options):
        victims.append(Victim(table, seed, exact, **options))
        return victims[-1]

    try:
        return attack(site, seed, *arguments)
    except Refused as reason:
        assert not exact, reason
        return str(reason)
    finally:
        for victim in victims:
            victim.close()


def main(tables):
    for number, (title, attack, arguments, expected) in enumerate(ATTACKS, 1):
        exact, noisy = ([attempt(attack, arguments, s + 1, e) for s in range(tables)] for e in (True, False))
        read, aim = np.sum(exact, 0)
        if any(isinstance(result, str) for result in noisy):
            holds = all(isinstance(result, str) and expected in result for result in noisy)
            outcome = "a finding" if holds else noisy
        else:
            outcome = np.sum(noisy, 0)[0]
            holds = {NOTHING: outcome == 0, FEWER: outcome < read, MOST: outcome > aim / 2, SOME: outcome > 0}.get(
                expected
            )
        print(
            f"{'ok' if holds and read > 0 else 'not ok'} {number} - {title}: {read} of {aim}, with the rule {outcome}"
        )
    print(f"1..{len(ATTACKS)}")


if __name__ == "__main__":
    with np.errstate(all="ignore"):
        main(int(sys.argv[1]) if len(sys.argv) > 1 else 1)
