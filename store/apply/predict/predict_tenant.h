/* The predictor for the lists of a tenant's bans and reports. */
#ifndef STORE_PREDICT_TENANT_H
#define STORE_PREDICT_TENANT_H

#include "store/apply/predict/prediction.h"

store_predictor store_predict_tenant_scan;

#endif
