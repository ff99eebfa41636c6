"""word_rows.py ROWS FEATURES WORDS: seeded LIBSVM rows of words with a power law, and with age, price and hour."""
import itertools
import math
import random
import sys

rows, features, words = map(int, sys.argv[1:4])
rng = random.Random(1)
law = list(itertools.accumulate((j + 30) ** -1.1 for j in range(features)))
weight = [rng.gauss(0, 3) for _ in range(features)]
for i in range(rows):
    used = sorted(set(rng.choices(range(features), cum_weights=law, k=words)) | ({features - 1} if i == 0 else set()))
    size = len(used) ** -0.5
    label = 1 if rng.random() < 1 / (1 + math.exp(-size * sum(weight[j] for j in used))) else -1
    cells = [f"{j + 1}:{size:.4f}" for j in used]
    numbers = rng.randint(18, 80), round(rng.lognormvariate(4, 0.7)) + 1, rng.randint(1, 24)
    cells += [f"{features + 1 + k}:{number}" for k, number in enumerate(numbers)]
    print(label, *cells)
