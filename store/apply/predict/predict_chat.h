/* The predictors of the writes to a chat. store/apply/message_types.c assigns them to message types. */
#ifndef STORE_PREDICT_CHAT_H
#define STORE_PREDICT_CHAT_H

#include "store/apply/predict/prediction.h"

/* What every message about a chat reads: the chat, the requester's access, and the entries that the client names. */
void store_predict_chat_subject(store_prediction *p, const Mesh__Msg *msg, const char *user);

store_predictor store_predict_chat_entry; /* any write that adds an entry, which goes to the members' inboxes */
store_predictor store_predict_chat_entry_and_former; /* a deletion or conversion, which also notifies former members */
store_predictor store_predict_chat_send;
store_predictor store_predict_chat_change;
store_predictor store_predict_chat_create;
store_predictor store_predict_chat_edit;
store_predictor store_predict_chat_join;
store_predictor store_predict_chat_read;
store_predictor store_predict_chat_clear;
store_predictor store_predict_chat_thread;
store_predictor store_predict_chat_due;
store_predictor store_predict_chat_pass;

/* The followers of the thread that starts at `root`, and the user who is about to join them. */
void store_predict_chat_followers(store_prediction *p, const store_chat *chat, uint64_t root, const char *user);

#endif
