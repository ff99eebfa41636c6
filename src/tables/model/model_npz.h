/* Stores a model's arrays in a NumPy .npz file. */
#ifndef P2PI_MODEL_NPZ_H
#define P2PI_MODEL_NPZ_H

#include "tables/problems/predictor.h"

#include <p2popt/internal/save.h>

/** The file appears whole or not at all. P2P_EIO, P2P_ENOMEM. */
p2p_status p2pi_predictor_save(const p2pi_predictor *self, p2p_save *save, const char *path);
/** Read into a predictor that has its kind and no arrays. P2P_EIO, P2P_EPARSE, P2P_ENOMEM. */
p2p_status p2pi_predictor_read(p2pi_predictor *self, const char *path);

#endif
