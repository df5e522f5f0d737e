/* The predictors of the messages that change or read a user's inbox. store/apply/message_types.c assigns them to
 * message types. */
#ifndef STORE_PREDICT_USER_H
#define STORE_PREDICT_USER_H

#include "store/apply/predict/prediction.h"

store_predictor store_predict_user_attach;
store_predictor store_predict_user_ack;
store_predictor store_predict_user_inbox;
store_predictor store_predict_user_append; /* an entry from another shard */
store_predictor store_predict_user_state_set;

/* Like store_prediction_user, and also loads the user's devices. */
store_user *store_predict_user_devices(store_prediction *p, const char *id);
/* One step of store_receipts_scan. */
void store_predict_user_sweep(store_prediction *p, const store_user *user, const Mesh__Sweep *sweep);

#endif
