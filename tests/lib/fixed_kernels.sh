# shellcheck shell=sh
# Runs on ill-conditioned problems amplify rounding errors, which depend on the vector instructions that OpenBLAS and
# NumPy select. To get the same runs on all recent x86-64 processors, both are limited to AVX2. Set OPENBLAS_CORETYPE to
# try other kernels. Sourced once PYTHON is known.
if [ "${OPENBLAS_CORETYPE:-Haswell}" = Haswell ] && [ -z "${NPY_DISABLE_CPU_FEATURES+set}" ] && grep -qsw avx2 /proc/cpuinfo; then
    NPY_DISABLE_CPU_FEATURES=$("$PYTHON" -W ignore -c '
import numpy
core = (numpy.core if numpy.__version__.startswith("1.") else numpy._core)._multiarray_umath
wide = [name for name in core.__cpu_dispatch__ if name.startswith(("AVX512", "X86_V4"))]
print(*(name for name in wide if core.__cpu_features__.get(name)))')
    export OPENBLAS_CORETYPE=Haswell NPY_DISABLE_CPU_FEATURES
fi
