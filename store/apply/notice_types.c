/* The table of the kinds of notices, and their validators. */
#include "store/apply/notice_types.h"

#include "mesh/version.h"
#include "store/apply/admission/ban_notice.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/erase_chat.h"
#include "store/apply/chat/former_notices.h"
#include "store/apply/chat/members/group_presence.h"
#include "store/apply/chat/members/import_author.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/receipts_chat.h"
#include "store/apply/chat/vacancy.h"
#include "store/apply/chat/webhook_undelivered.h"
#include "store/apply/common/announcement_list.h"
#include "store/apply/encryption/keyring.h"
#include "store/apply/notice_fields.h"
#include "store/apply/reconcile/lost_marks.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/deleted_mark.h"
#include "store/apply/user/erasure/erase.h"
#include "store/apply/user/erasure/forwards.h"
#include "store/apply/user/erasure/handover.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/receipts_user.h"
#include "store/apply/validate_fields.h"

/* ---- validators ----
 *
 * Danger: they also run on old log entries, so they must accept every notice that a release has written. */

static bool empty_or_valid(const char *id)
{
    return id[0] == '\0' || mesh_qid_valid(id);
}

static bool in_same_tenant(const char *user, const char *chat)
{
    return mesh_qid_valid(user) && mesh_qid_chat_valid(chat) && same_tenant(user, chat);
}

/* A notice to a chat must name the user who sent it, and a notice to a user must name the chat. */
static bool check_origin(const Mesh__Marks *m)
{
    return mesh_qid_valid(m->user[0] != '\0' ? m->user : m->chat) && m->sweep == NULL;
}

/* For a notice to a user that never leaves the chat's tenant. */
static bool check_from_chat(const Mesh__Marks *m)
{
    return in_same_tenant(m->to, m->chat);
}

static bool check_channel(const Mesh__Marks *m)
{
    const Mesh__ChannelNotice *notice = m->channel_notice;
    return mesh_qid_chat_valid(m->chat) && (notice->adder_chat[0] == '\0' || mesh_qid_chat_valid(notice->adder_chat)) &&
           store_announcement_list_valid(m->announcements) && notice->roster_version > 0 &&
           short_string(notice->name, NAME_MAX_BYTES) && (m->thread_state == NULL || check_from_chat(m));
}

static bool check_thread(const Mesh__Marks *m)
{
    return check_from_chat(m) && check_origin(m);
}

static bool check_deletion_step(const Mesh__Marks *m)
{
    return mesh_qid_chat_valid(m->to) && m->purge_at.len > 0 && m->purge_at.len <= STORE_KEY_MAX;
}

static bool check_keyring_step(const Mesh__Marks *m)
{
    return m->keys_drop.len <= STORE_KEY_MAX;
}

static bool check_forward(const Mesh__Marks *m)
{
    return m->forward->seq != 0 && check_from_chat(m);
}

static bool check_succession(const Mesh__Marks *m)
{
    return mesh_qid_chat_valid(m->to);
}

static bool check_former_step(const Mesh__Marks *m)
{
    return mesh_qid_chat_valid(m->to) && short_string(m->former_step->after, MESH_QID_MAX);
}

static bool check_thread_request(const Mesh__Marks *m)
{
    return in_same_tenant(m->user, m->to) && m->thread_request->thread != 0 &&
           m->thread_request->op != MESH__THREAD_OP__THREAD_FOLLOW;
}

static bool check_undelivered(const Mesh__Marks *m)
{
    return m->user[0] != '\0' ? in_same_tenant(m->user, m->to) : check_from_chat(m);
}

static bool check_claim(const Mesh__Marks *m)
{
    return m->user[0] == '\0' && m->sweep == NULL && empty_or_valid(m->claim->user) && mesh_id_valid(m->claim->device);
}

static bool check_cleanup(const Mesh__Marks *m)
{
    return empty_or_valid(m->user) && m->sweep == NULL && mesh_qid_valid(m->cleanup->by) &&
           short_string(m->cleanup->after, MESH_QID_MAX);
}

/* With `cleanup`, the notice asks a chat to delete the messages of a banned user. */
static bool check_erasing(const Mesh__Marks *m)
{
    if (m->cleanup != NULL && (m->user[0] == '\0' || m->erasing->by[0] == '\0' || !check_cleanup(m))) {
        return false;
    }
    return empty_or_valid(m->user) && (m->chat[0] == '\0' || mesh_qid_chat_valid(m->chat)) && m->sweep == NULL &&
           empty_or_valid(m->erasing->by) && short_string(m->erasing->after, MESH_ID_MAX);
}

static bool check_handover(const Mesh__Marks *m)
{
    return in_same_tenant(m->user, m->to);
}

static bool check_block(const Mesh__Marks *m)
{
    return mesh_qid_valid(m->person);
}

static bool check_sweep(const Mesh__Marks *m)
{
    return empty_or_valid(m->sweep->after);
}

/* ---- handlers that belong to no single module ---- */

static void apply_charge(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_fsm_charge_step(fsm, marks->to, marks->work);
}

static void apply_chat_update(store_fsm *fsm, const Mesh__Marks *marks)
{
    store_receipts_chat_apply(fsm, marks);
    store_notices_from_user(fsm, marks);
    const bool is_deleted = fsm->level >= STORE_GROUP_LEVEL_V2_1 && store_deleted_mark_is_set(marks->deleted_version);
    if (marks->banned || is_deleted) {
        store_webhook_undelivered_withdraw(fsm, marks->to, marks->user);
    }
}

/* ---- the table ---- */

/* clang-format off */
#define KIND(kind, rank, validator, handler, ...) \
    [STORE_NOTICE_##kind] = { \
        .priority = STORE_NOTICE_PRIORITY_##rank, .validate = (validator), .apply = (handler), .predict = __VA_ARGS__ }
const store_notice_type store_notice_types[STORE_NOTICE_KINDS] = {
    /* kind, priority, validator, handler, predictor, and the optional columns */
    KIND(CHANNEL, DELIVERY, check_channel, NULL, store_predict_notice_inbox, .via_outbox = true),
    KIND(THREAD, DELIVERY, check_thread, NULL, store_predict_notice_inbox, .via_outbox = true),
    KIND(DELETION_STEP, REMOVAL, check_deletion_step, store_delete_chat_step, NULL, .via_outbox = true),
    KIND(KEYRING_STEP, REMOVAL, check_keyring_step, store_keyring_apply_notice, NULL, .via_outbox = true),
    KIND(CHARGE, DELIVERY, check_origin, apply_charge, store_predict_notice_user),
    KIND(RESTRICTION, REMOVAL, check_origin, store_ban_notice_apply, store_predict_notice_user,
         .level = STORE_GROUP_LEVEL_V1),
    KIND(FORWARD, DELIVERY, check_forward, store_forwards_apply_notice, store_predict_notice_forward),
    KIND(SUCCESSION, DELIVERY, check_succession, store_apply_chat_succeed, store_predict_notice_chat),
    KIND(FORMER_STEP, REMOVAL, check_former_step, store_former_notices_step, store_predict_notice_former_step),
    KIND(CONVERSION, DELIVERY, check_from_chat, store_former_notices_apply_conversion, store_predict_notice_user),
    KIND(AUTHORED, DELIVERY, check_origin, store_import_author_apply_notice, store_predict_notice_user),
    KIND(THREAD_REQUEST, DELIVERY, check_thread_request, store_followers_apply_notice,
         store_predict_notice_thread_request),
    KIND(UNDELIVERED, DELIVERY, check_undelivered, store_webhook_undelivered_apply_notice,
         store_predict_notice_undelivered),
    KIND(RESUME, DELIVERY, check_origin, store_notices_resume, store_predict_notice_chat,
         .level = STORE_GROUP_LEVEL_V1_5),
    KIND(PUSH_CLAIM, REMOVAL, check_claim, store_push_apply_claim, NULL),
    KIND(PEERS, DELIVERY, check_origin, store_group_presence_apply_notice, store_predict_notice_user),
    KIND(BAN_CLEANUP, REMOVAL, check_cleanup, store_ban_cleanup_step, NULL),
    KIND(ERASE_CHAT, REMOVAL, check_erasing, store_erase_chat_apply_notice, store_predict_notice_chat,
         .via_outbox = true),
    KIND(ERASE_REPORT, REMOVAL, check_erasing, store_erase_user_apply_notice, store_predict_notice_user,
         .via_outbox = true),
    KIND(ERASE_STEP, REMOVAL, check_erasing, store_erase_user_apply_notice, NULL, .via_outbox = true),
    KIND(HANDOVER, REMOVAL, check_handover, store_vacancy_apply_notice, store_predict_notice_chat, .via_outbox = true),
    KIND(HANDED_OVER, REMOVAL, check_from_chat, store_handover_apply_report, store_predict_notice_user,
         .via_outbox = true),
    KIND(RECOUNT, DELIVERY, check_origin, store_receipts_chat_recount, store_predict_notice_chat,
         .level = STORE_GROUP_LEVEL_OPERATIONS),
    KIND(CHAT_UPDATE, DELIVERY, check_origin, apply_chat_update, store_predict_notice_chat),
    KIND(BLOCK, REMOVAL, check_block, store_presence_apply_block, NULL, .via_outbox = true),
    KIND(SWEEP, DELIVERY, check_sweep, store_receipts_scan_step, store_predict_notice_sweep, .via_outbox = true),
    KIND(LEFT, REMOVAL, check_origin, store_blocks_apply_leave, store_predict_notice_user),
    KIND(LOST_MARKS, DELIVERY, check_from_chat, store_lost_marks_apply, store_predict_notice_user),
    KIND(ACCEPTED, DELIVERY, check_origin, store_blocks_apply_post, store_predict_notice_user),
    KIND(USER_UPDATE, DELIVERY, check_origin, store_receipts_user_apply, store_predict_notice_user),
};
/* clang-format on */

const store_notice_type *store_notice_type_of(const Mesh__Marks *marks)
{
    return &store_notice_types[store_notice_kind_of(marks)];
}

bool store_notice_type_check(const Mesh__Marks *marks, const char *to)
{
    /* These strings can become part of a row or its key, so check them even for the kinds that do not use them. */
    const bool fits = short_string(marks->chat, MESH_QID_MAX) && short_string(marks->person, MESH_QID_MAX) &&
                      short_string(marks->author, MESH_QID_MAX) && short_string(marks->name, NAME_MAX_BYTES);
    return fits && strcmp(marks->to, to) == 0 && mesh_qid_valid(to) && store_notice_type_of(marks)->validate(marks);
}

bool store_notice_type_removes(const Mesh__Marks *marks)
{
    return store_notice_type_of(marks)->priority == STORE_NOTICE_PRIORITY_REMOVAL || store_notice_fields_remove(marks);
}

void store_notice_type_predict(store_prediction *p, const Mesh__Marks *marks)
{
    store_notice_predictor *predict = store_notice_type_of(marks)->predict;
    p->author = marks->author;
    store_predict_notice_chain(p, marks);
    if (predict != NULL) {
        predict(p, marks);
    }
}
