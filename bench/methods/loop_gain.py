"""The fraction of the variance of the compression error that returns in later messages of acold. It must stay below 1.

The gains are those of src/core/method/gossip/error_gains.h. The model is linear and is the worst case: the problem has
no curvature, and every eigenvalue of the Laplacian equals beta.
"""

import cmath
import math

POINTS = 5000
ANGLES = [math.pi * 1e-7 ** (1 - k / POINTS) for k in range(POINTS + 1)]


def returned_variance(error):
    excess = max(0, error - 0.1)
    fine = min(1, 1.1 / (1 + error - excess) ** 4)
    gossip = fine / (1 + fine * excess)
    dual = gossip / (1 + 3 * excess)
    rate = 1 / (1 + error + 5 * excess)

    def squared_response(angle):
        z = cmath.exp(1j * angle)
        reference = rate / (z - 1)
        loop = reference + (reference + 1) * (gossip + dual * z / (z - 1)) / (z - 1)
        return abs(loop / (1 + loop)) ** 2

    integral = sum((b - a) * squared_response((a + b) / 2) for a, b in zip(ANGLES, ANGLES[1:]))
    return error * integral / math.pi


print("relative squared error, fraction of its variance that returns")
for error in 0.01, 0.03, 0.1, 0.3, 0.57, 1.3, 3, 10, 100, 1000:
    print(f"{error:<6} {returned_variance(error):.2f}")
