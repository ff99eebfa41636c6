/*
 * onebit: sends the sign bit [x < 0] of each entry and two magnitudes, the means of the non-negative and of the
 * negative entries. This is the best two-value approximation for that split, so it contracts at least as well as
 * sign:norm=l1. 1-bit SGD is ef14(onebit). With columns=c, the vector is viewed as a matrix with c columns, each with
 * its own pair of magnitudes.
 *
 * Seide, Fu, Droppo, Li, Yu, Interspeech 2014.
 */
#include "core/base/numeric/sum.h"
#include "core/compress/kernels/compress_kernels.h"
#include "core/compress/pipeline/pipeline_parts.h"

typedef struct {
    int64_t columns, code, vt;
} onebit_param;

static size_t
columns_of(const p2pi_quantiser *self)
{
    const onebit_param *o = self->param;

    if (o->columns == 0)
        return 1;
    return (size_t)o->columns < self->shape.dim ? (size_t)o->columns : self->shape.dim;
}

static p2p_status
onebit_open(p2pi_quantiser *self)
{
    self->largest = 1;
    self->params = columns_of(self) > 1;
    self->param_value[0] = (uint32_t)columns_of(self);
    self->signed_scales = true;
    p2pi_contractive(&self->constants, 1 / (double)self->shape.dim);
    return P2P_OK;
}

static size_t
onebit_scales(const p2pi_quantiser *self, size_t k)
{
    return 2 * (k < columns_of(self) ? k : columns_of(self));
}

/* Canonical sums of a column's two parts, each numbered by itself. */
static void
measure_column(p2pi_quantiser *self, p2p_view y, size_t column, double *scale)
{
    double sum[2][16] = { { 0 } };
    size_t count[2] = { 0, 0 };

    for (size_t i = column; i < y.dim; i += columns_of(self)) {
        double v = p2p_vec_get(y, i);
        int side = v < 0;

        sum[side][count[side]++ % 16] += v;
    }
    for (int side = 0; side < 2; side++)
        scale[side] =
            p2pi_real_near(self->real, count[side] > 0 ? p2pi_sum_fold(sum[side]) / (double)count[side] : 0);
}

static void
onebit_measure(p2pi_quantiser *self, p2p_view y)
{
    for (size_t c = 0; c < columns_of(self) && c < y.dim; c++)
        measure_column(self, y, c, self->scale + 2 * c);
}

/* Column c decodes to scale[2 c] for a non-negative entry, and to scale[2 c + 1] for a negative one. */
static void
onebit_dequantise(const p2pi_quantiser *self, const uint32_t *symbol, size_t at, p2p_vec y)
{
    const size_t columns = columns_of(self);

    if (columns == 1) {
        p2pi_select(symbol, self->scale[0], self->scale[1], y);
        return;
    }
    for (size_t i = 0; i < y.dim; i++)
        p2p_vec_set(y, i, self->scale[2 * ((at + i) % columns) + (symbol[i] & 1)]);
}

static const p2pi_quantiser_vt onebit_quantiser = {
    .open = onebit_open,
    .scales = onebit_scales,
    .measure = onebit_measure,
    .quantise = p2pi_quantise_signs,
    .quantise_bytes = p2pi_quantise_sign_bytes,
    .dequantise = onebit_dequantise,
};

static const p2p_option onebit_options[] = { { "columns", P2P_OPT_INT, "0", "0", "4294967295",
                                               "number of columns, each with its own means; 0: one column",
                                               offsetof(onebit_param, columns) },
                                             P2PI_OPTION_CODE(onebit_param, code),
                                             P2PI_OPTION_VT(onebit_param, vt),
                                             P2PI_OPTIONS_END };

const p2pi_compressor_vt p2pi_compressor_onebit = {
    .entry = { .name = "onebit",
               .help = "one bit per entry, plus the means of the positive and the negative entries",
               .source = "Interspeech 2014",
               .options = onebit_options,
               .param_size = sizeof(onebit_param) },
    .family = 21,
    .quantiser = &onebit_quantiser,
};
