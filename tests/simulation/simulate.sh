#!/bin/sh
# A sample of the random simulation, with fixed seeds. simulate.c describes the variables, and `make simulate` draws seeds.
SEED=${SEED:-1} EPISODES=${EPISODES:-100} OPENBLAS_NUM_THREADS=1 exec "$BUILDDIR/simulation"
