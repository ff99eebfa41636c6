/* The kernel of edge_kernels.h for one element type. The includer sets REAL, TYPE, ABS(x) and FN(name). */

P2PI_CLONES static void
FN(edge_add_difference)(REAL *d, size_t from, size_t end, p2pi_edge_end own, p2pi_edge_end other)
{
    const REAL *a = own.reference, *b = other.reference, *level_a = own.levels, *level_b = other.levels;
    const REAL rounding = (REAL)(ROUNDINGS * p2p_dtype_epsilon(TYPE) / 2);
    const REAL gain_a = (REAL)own.gain, gain_b = (REAL)other.gain;

    P2PI_INDEPENDENT for (size_t k = from; k < end; k++)
    {
        const REAL of_a = level_a != NULL ? gain_a * size_of((float)level_a[k]) : gain_a;
        const REAL of_b = level_a != NULL ? gain_b * size_of((float)level_b[k]) : gain_b;
        const REAL gain = of_a < of_b ? of_a : of_b, difference = a[k] - b[k];

        d[k] += ABS(difference) > rounding * ABS(a[k] + b[k]) ? gain * difference : 0;
    }
}
