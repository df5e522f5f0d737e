/* Predicts the rows that relate one user to one chat, on either shard. Each function ignores a user or chat that this
 * shard does not serve. */
#ifndef STORE_PREDICT_MEMBER_H
#define STORE_PREDICT_MEMBER_H

#include "store/apply/predict/prediction.h"

/* ---- on the user's shard ---- */

/* The user's position in the chat, which every new entry changes. */
void store_predict_member_position(store_prediction *p, const char *user, const char *chat);
/* The position, and the chat's item in the state feed, which receipts and mentions change. */
void store_predict_member_state(store_prediction *p, const char *user, const char *chat);
/* The position of an entry's sender, whose first entry in a chat accepts the message request. */
void store_predict_member_author(store_prediction *p, const char *user, const char *chat);
/* The state, and the devices, because reading a chat updates the user's last seen time. */
void store_predict_member_reader(store_prediction *p, const char *user, const char *chat);
void store_predict_member_feed_head(store_prediction *p, mesh_slot slot, const char *user);
/* The user's block of p->author. The functions above include it for a group or channel. */
void store_predict_member_block(store_prediction *p, const store_user *user);
/* The user's current name and avatar. */
void store_predict_member_profile(store_prediction *p, const char *user, bool with_name);

/* ---- on the chat's shard ---- */

/* The user's subscription and ban, which decide what the user may do. */
void store_predict_member_access(store_prediction *p, const store_chat *chat, const char *user);
/* The chat's invite links, and the records of the user's removal that may invalidate them. */
void store_predict_member_link(store_prediction *p, const store_chat *chat, const Mesh__ChatJoin *join);
/* Covers store_subscriber_list. Returns true if its rows are warm. */
bool store_predict_member_subscribers(store_prediction *p, const store_chat *chat, const char *after, uint64_t n);
/* A delivery receipt or a read receipt up to `seq`, and the authors who get it. */
void store_predict_member_receipt(store_prediction *p, const char *chat, const char *user, uint64_t seq, bool is_read);
/* One step of store/apply/chat/former_notices.h, which starts after the user `after`. */
void store_predict_member_former(store_prediction *p, const char *chat, const char *after);
/* The record of a forward of the author's message (store/apply/user/erasure/forwards.h). */
void store_predict_member_forward(store_prediction *p, const char *author, const char *chat);

#endif
