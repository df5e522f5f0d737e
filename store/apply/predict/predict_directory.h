/* Predictors for the lists of tenants, and of a tenant's users and chats. */
#ifndef STORE_PREDICT_DIRECTORY_H
#define STORE_PREDICT_DIRECTORY_H

#include "store/apply/predict/prediction.h"

store_predictor store_predict_directory_scan;
store_predictor store_predict_directory_tenants;

#endif
