#!/usr/bin/env python3
"""embed.c in Python. To run one node of a real swarm, pass one function and swarm=p2popt.Swarm.read(file, key)."""
import numpy as np
import p2popt

rows = np.array([[1, 2, 3], [4, 5, 6], [7, 4, 9], [0, 1, 2]])
result = p2popt.minimize([lambda x, row=row: np.sum((x - row) ** 2) for row in rows], np.zeros(3))
print(result.x.round(6), result.message)
