/* The predictors of notices from other shards. store/apply/notice_types.c assigns them to the kinds of notices. */
#ifndef STORE_PREDICT_NOTICE_H
#define STORE_PREDICT_NOTICE_H

#include "store/apply/predict/prediction.h"

typedef void store_notice_predictor(store_prediction *p, const Mesh__Marks *marks);

store_notice_predictor store_predict_notice_chain; /* for every kind: the row of the step, if the notice has one */
store_notice_predictor store_predict_notice_user;  /* the recipient, and the recipient's state of the chat */
store_notice_predictor store_predict_notice_inbox; /* the same, and the followed thread, if the notice has one */
store_notice_predictor store_predict_notice_chat;  /* the recipient, and the rows of any receipts */
store_notice_predictor store_predict_notice_former_step;
store_notice_predictor store_predict_notice_forward;
store_notice_predictor store_predict_notice_sweep;
store_notice_predictor store_predict_notice_thread_request;
store_notice_predictor store_predict_notice_undelivered;

#endif
