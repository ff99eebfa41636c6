/* A predictor is the mapping from features to scores defined by a problem's solution. Models store and apply it. */
#ifndef P2PI_PREDICTOR_H
#define P2PI_PREDICTOR_H

#include <p2popt/model.h>

/** What a regression predicts: its score, its exponential as a count, or its logistic function. */
typedef enum { P2PI_RESPONSE_SCORE, P2PI_RESPONSE_COUNT, P2PI_RESPONSE_PROBABILITY } p2pi_response;

/** All zeros are a predictor of the kind P2P_MODEL_NONE. */
typedef struct p2pi_predictor {
    p2p_model_kind kind;
    size_t classes;                 /* 0: a regression */
    double first_label, label_step; /* the label of class c is first_label + c label_step */
    bool logits;                    /* the logistic function or softmax turns the scores into probabilities */
    p2pi_response response;
    double output_unit; /* after `describe`: the last layer is that of x times this factor; 0: it is a plain copy */
    size_t count;
    p2p_array *arrays; /* of doubles; see p2p_model_kind */
} p2pi_predictor;

/** The arrays of P2P_MODEL_RVFL. */
enum { P2PI_RVFL_KEYS, P2PI_RVFL_LOW, P2PI_RVFL_HIGH, P2PI_RVFL_KAPPA, P2PI_RVFL_W, P2PI_RVFL_ARRAYS };

void p2pi_predictor_clear(p2pi_predictor *self);

/** Append a matrix, or a vector if cols is 0. entries: copied; NULL: zeros. P2P_ENOMEM. */
p2p_status p2pi_predictor_add(p2pi_predictor *self, size_t rows, size_t cols, const double *entries);
/** Append a layer W a + b. b NULL: zeros. P2P_ENOMEM. */
p2p_status p2pi_predictor_layer(p2pi_predictor *self, size_t outputs, size_t inputs, const double *w,
                                const double *b);

/** Set the classes of a problem that maps the labels of the data to 0 .. count - 1. */
void p2pi_predictor_classes(p2pi_predictor *self, const p2p_data *data, size_t count);
/** Set two classes, which the problem maps to -1 and +1 by label * scale + shift. */
void p2pi_predictor_signs(p2pi_predictor *self, double scale, double shift);

/** Convert the problem's own predictor to one for the features in the units of the file. */
void p2pi_predictor_unscale(p2pi_predictor *self, const p2p_problem *problem);
/** Convert a first layer for the features of the problem's data set to one for its standardised inputs, if any. */
void p2pi_predictor_standardise(p2pi_predictor *self, const p2p_problem *problem);

#endif
