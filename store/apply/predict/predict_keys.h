/* The predictor of the requests that read encryption keys. */
#ifndef STORE_PREDICT_KEYS_H
#define STORE_PREDICT_KEYS_H

#include "store/apply/predict/prediction.h"

store_predictor store_predict_keys_read;

#endif
