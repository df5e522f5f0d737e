/* The predictors of the requests for a user's account, profile, presence, contacts and notifications.
 * store/apply/message_types.c assigns them to message types. */
#ifndef STORE_PREDICT_ACCOUNT_H
#define STORE_PREDICT_ACCOUNT_H

#include "store/apply/predict/prediction.h"

store_predictor store_predict_account_ask;
store_predictor store_predict_account_card;
store_predictor store_predict_account_blocks; /* also the check of a token */
store_predictor store_predict_account_contacts;
store_predictor store_predict_account_last_seen;
store_predictor store_predict_account_presence;
store_predictor store_predict_account_devices;
store_predictor store_predict_account_push_log;

#endif
