/* The table of node message types that a store accepts, indexed by body case.
 *
 * Danger: the columns `apply`, `keyed`, `validate`, `level` and `body_level` determine how a log entry is applied, so
 * they must agree on all replicas. To add a type of log entry, follow rule 7 in proto/README.md.
 *
 * scripts/versions.sh and tests/lib/versions.mjs search this file for `.apply = `. */
#include "store/apply/message_types.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"
#include "store/apply/admission/apply_ban.h"
#include "store/apply/admission/invites.h"
#include "store/apply/admission/join.h"
#include "store/apply/apply_cold.h"
#include "store/apply/apply_shard.h"
#include "store/apply/apply_slot_move.h"
#include "store/apply/archive_mark.h"
#include "store/apply/channel/notices.h"
#include "store/apply/chat/apply_change.h"
#include "store/apply/chat/apply_chat.h"
#include "store/apply/chat/apply_clear.h"
#include "store/apply/chat/apply_create.h"
#include "store/apply/chat/apply_due.h"
#include "store/apply/chat/apply_send.h"
#include "store/apply/chat/convert.h"
#include "store/apply/chat/delete_chat.h"
#include "store/apply/chat/message_retention.h"
#include "store/apply/chat/messages/active_threads.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/chat/reports.h"
#include "store/apply/chat/stream.h"
#include "store/apply/chat/webhook_undelivered.h"
#include "store/apply/key_requests.h"
#include "store/apply/last_backup.h"
#include "store/apply/notice_fields.h"
#include "store/apply/notice_types.h"
#include "store/apply/ownership.h"
#include "store/apply/predict/predict_account.h"
#include "store/apply/predict/predict_chat.h"
#include "store/apply/predict/predict_directory.h"
#include "store/apply/predict/predict_keys.h"
#include "store/apply/predict/predict_read.h"
#include "store/apply/predict/predict_reconcile.h"
#include "store/apply/predict/predict_tenant.h"
#include "store/apply/predict/predict_user.h"
#include "store/apply/read/read.h"
#include "store/apply/read/read_delivery.h"
#include "store/apply/read/read_preview.h"
#include "store/apply/read/read_push.h"
#include "store/apply/read/read_records.h"
#include "store/apply/read/read_tenant.h"
#include "store/apply/read/read_tenant_names.h"
#include "store/apply/read/search_criteria.h"
#include "store/apply/reconcile/reconciliation.h"
#include "store/apply/retention/due_index.h"
#include "store/apply/retention/retention_clock.h"
#include "store/apply/retention_period.h"
#include "store/apply/row_repair.h"
#include "store/apply/search/search_index.h"
#include "store/apply/search/search_journal.h"
#include "store/apply/slot_cleanup.h"
#include "store/apply/slot_departure.h"
#include "store/apply/tenant/tenant_index.h"
#include "store/apply/tenant/tenant_rows.h"
#include "store/apply/user/account.h"
#include "store/apply/user/apply_inbox.h"
#include "store/apply/user/blocks.h"
#include "store/apply/user/chat_quota.h"
#include "store/apply/user/devices/apply_device.h"
#include "store/apply/user/devices/apply_state.h"
#include "store/apply/user/devices/device_list.h"
#include "store/apply/user/erasure/erase.h"
#include "store/apply/user/presence/presence.h"
#include "store/apply/user/push.h"
#include "store/apply/user/unread/totals.h"
#include "store/apply/validate.h"
#include "store/apply/webhooks/webhook_queue.h"

static void change_nothing(store_fsm *fsm, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)fsm;
    (void)msg;
    (void)answer;
}

static bool always(const Mesh__Msg *msg)
{
    (void)msg;
    return true;
}

static bool ack_has_receipts(const Mesh__Msg *msg)
{
    return msg->inbox_ack->receipts;
}

static bool starts_cleanup(const Mesh__Msg *msg)
{
    return msg->revoke->ban != NULL && msg->revoke->ban->delete_messages;
}

static bool changes_directory(const Mesh__Msg *msg)
{
    return msg->keys_write->changes_max > 0;
}

static uint32_t attach_once_level(const Mesh__Msg *msg)
{
    return msg->attach_once->level;
}

static uint32_t slot_rows_level(const Mesh__Msg *msg)
{
    return msg->slot_rows->level;
}

static uint32_t user_add_level(const Mesh__Msg *msg)
{
    return msg->user_add->guest != MESH__SWITCH__SWITCH_NONE ? STORE_GROUP_LEVEL_V1_4 : 0;
}

static uint32_t card_set_level(const Mesh__Msg *msg)
{
    return msg->card_set->large_avatar[0] != '\0' ? STORE_GROUP_LEVEL_V1 : 0;
}

static uint32_t genesis_level(const Mesh__Msg *msg)
{
    return msg->genesis->renew ? STORE_GROUP_LEVEL_OPERATIONS : 0;
}

static uint32_t ring_level(const Mesh__Msg *msg)
{
    return msg->body_case == MESH__MSG__BODY_RING ? msg->ring->level : msg->ring_set->level;
}

static bool ring_level_is_known(const Mesh__Msg *msg)
{
    return ring_level(msg) <= STORE_GROUP_LEVEL;
}

static uint32_t outbox_done_level(const Mesh__Msg *msg)
{
    return msg->outbox_done->level;
}

static uint32_t state_set_level(const Mesh__Msg *msg)
{
    const Mesh__Settings *settings = msg->state_set->settings;
    if (msg->state_set->unread_seq != 0) {
        return STORE_GROUP_LEVEL_V1_3;
    }
    if (settings != NULL && settings->wishes != NULL &&
        settings->wishes->preview_choice != MESH__PREVIEW_CHOICE__PREVIEW_NONE) {
        return STORE_GROUP_LEVEL_V1;
    }
    return msg->state_set->op == MESH__STATE_OP__STATE_TAGS ? STORE_GROUP_LEVEL_CHANNELS : 0;
}

static uint32_t read_level(const Mesh__Msg *msg)
{
    return msg->read->marks || msg->read->seen ? STORE_GROUP_LEVEL_CONVERSATION : 0;
}

static uint32_t inbox_ack_level(const Mesh__Msg *msg)
{
    return msg->inbox_ack->marks || msg->inbox_ack->seen ? STORE_GROUP_LEVEL_CONVERSATION : 0;
}

static uint32_t append_level(const Mesh__Msg *msg)
{
    const Mesh__Entry *entry = msg->append->entry;
    size_t level = entry != NULL && entry->thread_only ? STORE_GROUP_LEVEL_V1_2 : 0;
    for (size_t i = 0; i < msg->append->n_users; i++) {
        if (msg->append->users[i]->update_only) {
            level = mesh_max(level, STORE_GROUP_LEVEL_REFERENCES);
        }
    }
    for (size_t i = 0; entry != NULL && i < entry->n_marks; i++) {
        level = mesh_max(level, store_notice_fields_level(entry->marks[i]));
    }
    return (uint32_t)level;
}

static void predict_append(store_prediction *p, const Mesh__Msg *msg)
{
    const Mesh__Entry *entry = msg->append->entry;
    for (size_t i = 0; i < entry->n_marks; i++) {
        store_notice_type_predict(p, entry->marks[i]);
    }
    if (entry->n_marks == 0) {
        store_predict_user_append(p, msg);
    }
}

static bool needs_v1_1(const Mesh__Send *send)
{
    return send->silent || send->predecessor[0] != '\0' || strlen(send->metadata) > MESH_METADATA_MAX ||
           (send->past_ms != 0 && (send->n_mentions > 0 || send->mention_all || send->edited_ms != 0));
}

static uint32_t send_many_level(const Mesh__Msg *msg)
{
    uint32_t level = 0;
    for (size_t i = 0; i < msg->send_many->n_sends; i++) {
        const Mesh__Send *send = msg->send_many->sends[i];
        if (send->thread_only) {
            return STORE_GROUP_LEVEL_V1_2;
        }
        level = needs_v1_1(send) || send->system ? STORE_GROUP_LEVEL_V1_1 : level;
    }
    return level;
}

static uint32_t send_level(const Mesh__Msg *msg)
{
    if (msg->send->poll != NULL) {
        return STORE_GROUP_LEVEL_V1_4;
    }
    if (msg->send->thread_only) {
        return STORE_GROUP_LEVEL_V1_2;
    }
    if (needs_v1_1(msg->send)) {
        return STORE_GROUP_LEVEL_V1_1;
    }
    return msg->send->epoch != 0 || msg->send->stream ? STORE_GROUP_LEVEL_V1 : 0;
}

static uint32_t stream_level(const Mesh__Msg *msg)
{
    if (msg->stream_write->metadata_patch[0] != '\0') {
        return STORE_GROUP_LEVEL_V1_1;
    }
    const Mesh__StreamWrite *m = msg->stream_write;
    bool moderated_end = m->state != MESH__STREAM_STATE__STREAM_OPEN && m->index != 0;
    return moderated_end || m->body_from != 0 ? STORE_GROUP_LEVEL_V1_1 : 0;
}

static uint32_t change_level(const Mesh__Msg *msg)
{
    if (msg->change->reactor[0] != '\0') {
        return STORE_GROUP_LEVEL_V1_5;
    }
    if (msg->change->metadata_patch[0] != '\0' || strlen(msg->change->metadata) > MESH_METADATA_MAX ||
        msg->change->past_ms != 0) {
        return STORE_GROUP_LEVEL_V1_1;
    }
    return msg->change->epoch != 0 || msg->change->metadata_only ? STORE_GROUP_LEVEL_V1 : 0;
}

static uint32_t push_set_level(const Mesh__Msg *msg)
{
    return msg->push_set->secret != 0 ? STORE_GROUP_LEVEL_V1_2 : 0;
}

static uint32_t report_level(const Mesh__Msg *msg)
{
    return msg->report->text[0] != '\0' ? STORE_GROUP_LEVEL_V1 : 0;
}

static uint32_t chat_create_level(const Mesh__Msg *msg)
{
    if (msg->chat_create->disappear_s != 0) {
        return STORE_GROUP_LEVEL_V1_1;
    }
    if (msg->chat_create->encrypted || msg->chat_create->locks != 0) {
        return STORE_GROUP_LEVEL_V1;
    }
    return msg->chat_create->channel || msg->chat_create->grow ? STORE_GROUP_LEVEL_CHANNELS : 0;
}

static uint32_t chat_edit_level(const Mesh__Msg *msg)
{
    const Mesh__Rules *rules = msg->chat_edit->rules;
    if (rules != NULL && rules->listed != MESH__SWITCH__SWITCH_NONE) {
        return STORE_GROUP_LEVEL_V1_4;
    }
    if (msg->chat_edit->silent) {
        return STORE_GROUP_LEVEL_V1_3;
    }
    if (rules != NULL && rules->mention_all != MESH__ROLE__ROLE_NONE) {
        return STORE_GROUP_LEVEL_V1_2;
    }
    if (msg->chat_edit->metadata_patch[0] != '\0') {
        return STORE_GROUP_LEVEL_V1_1;
    }
    if (rules != NULL && (rules->list_subscribers != MESH__SWITCH__SWITCH_NONE || rules->disappear_s != 0 ||
                          rules->no_disappear || rules->encrypted || rules->set_locks)) {
        return STORE_GROUP_LEVEL_V1;
    }
    bool is_new = rules != NULL && (rules->join != 0 || rules->read != 0 || rules->grow != 0 || rules->slow_s != 0 ||
                                    rules->no_slow || rules->notify != 0);
    return is_new ? STORE_GROUP_LEVEL_CHANNELS : 0;
}

static uint32_t revoke_level(const Mesh__Msg *msg)
{
    if (starts_cleanup(msg)) {
        return STORE_GROUP_LEVEL_V1_5;
    }
    return msg->revoke->ban != NULL ? STORE_GROUP_LEVEL_CHANNELS : 0;
}

static uint32_t hooks_level(const Mesh__Msg *msg)
{
    uint32_t level = 0;
    for (size_t i = 0; i < msg->hooks->n_hooks; i++) {
        if (msg->hooks->hooks[i]->undelivered_threads || mesh_tenant_is_family(msg->hooks->hooks[i]->tenant)) {
            return STORE_GROUP_LEVEL_V1_3;
        }
        if (msg->hooks->hooks[i]->tenant[0] != '\0') {
            level = STORE_GROUP_LEVEL_APPS;
        }
    }
    return level;
}

/* clang-format off */
static const store_message_type types[] = {
    /* Writes to a chat */
    [MESH__MSG__BODY_SEND] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_send, .keyed = true, .validate = store_validate_send,
        .content = store_validate_content_send, .uses_outbox = always, .body_level = send_level,
        .message_allowance = true, .posts = true, .predict = store_predict_chat_send, .purpose = store_purpose_other,
        .reaches_users = true },
    [MESH__MSG__BODY_SEND_MORE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_send, .keyed = true, .validate = store_validate_send,
        .content = store_validate_content_send_more, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = send_level, .message_allowance = true, .posts = true, .predict = store_predict_chat_send,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_SEND_PAST] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_send_past, .keyed = true, .validate = store_validate_send,
        .content = store_validate_content_send_past, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = send_level, .message_allowance = true, .predict = store_predict_chat_send,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_SEND_MANY] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_send_many, .keyed = true, .validate = store_validate_send_many,
        .content = store_validate_content_send_many, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = send_many_level, .predict = store_predict_chat_entry, .purpose = store_purpose_other,
        .reaches_users = true },
    [MESH__MSG__BODY_SEND_JUDGED] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_send, .keyed = true, .validate = store_validate_send,
        .content = store_validate_content_send_judged, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = send_level, .message_allowance = true, .posts = true, .predict = store_predict_chat_send,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_CHANGE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_change, .keyed = true, .validate = store_validate_change,
        .content = store_validate_content_change, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = change_level, .message_allowance = true, .purpose = store_purpose_change,
        .from_operator = true, .predict = store_predict_chat_change, .reaches_users = true },
    [MESH__MSG__BODY_CHANGE_JUDGED] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_change, .keyed = true, .validate = store_validate_change,
        .content = store_validate_content_change_judged, .level = STORE_GROUP_LEVEL_CONVERSATION, .uses_outbox = always,
        .body_level = change_level, .message_allowance = true, .purpose = store_purpose_change,
        .predict = store_predict_chat_change, .reaches_users = true },
    [MESH__MSG__BODY_STREAM_WRITE] = {
        .kind = STORE_KIND_WRITE, .apply = store_stream_apply, .keyed = true, .validate = store_validate_stream_write,
        .level = STORE_GROUP_LEVEL_V1, .body_level = stream_level, .uses_outbox = always, .message_allowance = true,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_CHAT_CREATE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_chat_create, .keyed = true,
        .validate = store_validate_chat_create, .content = store_validate_content_chat_create,
        .body_level = chat_create_level, .uses_outbox = always, .predict = store_predict_chat_create,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_CHAT_EDIT] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_chat_edit, .keyed = true, .validate = store_validate_chat_edit,
        .content = store_validate_content_chat_edit, .body_level = chat_edit_level, .uses_outbox = always,
        .purpose = store_purpose_chat_edit, .predict = store_predict_chat_edit, .reaches_users = true },
    [MESH__MSG__BODY_CHAT_EDIT_MORE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_chat_edit, .keyed = true, .validate = store_validate_chat_edit,
        .content = store_validate_content_chat_edit_more, .level = STORE_GROUP_LEVEL_CONVERSATION,
        .body_level = chat_edit_level, .uses_outbox = always, .purpose = store_purpose_chat_edit,
        .predict = store_predict_chat_edit, .reaches_users = true },
    [MESH__MSG__BODY_CHAT_DELETE] = {
        .kind = STORE_KIND_WRITE, .apply = store_delete_chat_apply, .keyed = true,
        .validate = store_validate_chat_delete, .content = store_validate_content_chat_delete,
        .level = STORE_GROUP_LEVEL_CHANNELS, .uses_outbox = always, .purpose = store_purpose_removal,
        .from_operator = true, .predict = store_predict_chat_entry_and_former },
    [MESH__MSG__BODY_CHAT_CONVERT] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_chat_convert, .keyed = true,
        .validate = store_validate_chat_convert, .content = store_validate_content_chat_convert,
        .level = STORE_GROUP_LEVEL_CHANNELS, .uses_outbox = always, .predict = store_predict_chat_entry_and_former,
        .purpose = store_purpose_other, .reaches_users = true },
    [MESH__MSG__BODY_READ] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_read, .keyed = true, .validate = store_validate_read,
        .body_level = read_level, .uses_outbox = always, .predict = store_predict_chat_read,
        .purpose = store_purpose_other },
    [MESH__MSG__BODY_CHAT_CLEAR] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_clear, .keyed = true, .validate = store_validate_chat_clear,
        .level = STORE_GROUP_LEVEL_V1_4, .uses_outbox = always, .predict = store_predict_chat_clear,
        .purpose = store_purpose_removal },
    [MESH__MSG__BODY_CHAT_NOTIFY] = {
        .kind = STORE_KIND_WRITE, .apply = store_notices_apply_chat_notify, .keyed = true,
        .validate = store_validate_chat_notify, .level = STORE_GROUP_LEVEL_CHANNELS, .uses_outbox = always,
        .purpose = store_purpose_other },
    [MESH__MSG__BODY_THREAD_REQUEST] = {
        .kind = STORE_KIND_WRITE, .apply = store_followers_apply, .keyed = true,
        .validate = store_validate_thread_request, .level = STORE_GROUP_LEVEL_V1_2, .uses_outbox = always,
        .predict = store_predict_chat_thread, .purpose = store_purpose_other },
    [MESH__MSG__BODY_REPORT] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_report, .keyed = true, .validate = store_validate_report,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .body_level = report_level, .purpose = store_purpose_other },
    [MESH__MSG__BODY_REPORT_DONE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_report_done, .keyed = true,
        .validate = store_validate_report_done, .level = STORE_GROUP_LEVEL_CONVERSATION, .from_operator = true,
        .purpose = store_purpose_removal },

    /* The following messages change a user's rows. APPEND adds a chat entry to the inboxes of users in several slots,
     * so it does not set `keyed` (the slot ownership check). Its handler checks the slot of each recipient. */
    [MESH__MSG__BODY_APPEND] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_append, .validate = store_validate_append,
        .body_level = append_level, .purpose = store_purpose_append, .predict = predict_append,
        .reaches_users = true },
    [MESH__MSG__BODY_ATTACH] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_attach, .keyed = true, .validate = store_validate_attach,
        .purpose = store_purpose_essential, .predict = store_predict_user_attach, .priority = STORE_PRIORITY_LOGIN },
    [MESH__MSG__BODY_INBOX_ACK] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_inbox_ack, .keyed = true, .validate = store_validate_inbox_ack,
        .body_level = inbox_ack_level, .uses_outbox = ack_has_receipts, .purpose = store_purpose_essential,
        .predict = store_predict_user_ack },
    [MESH__MSG__BODY_PROFILE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_profile, .keyed = true, .validate = store_validate_profile,
        .content = store_validate_content_profile, .purpose = store_purpose_other },
    [MESH__MSG__BODY_STATE_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_state_set, .keyed = true, .validate = store_validate_state_set,
        .content = store_validate_content_state_set, .level = STORE_GROUP_LEVEL_CONVERSATION,
        .body_level = state_set_level, .purpose = store_purpose_state_set, .predict = store_predict_user_state_set },
    [MESH__MSG__BODY_LAST_SEEN] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_last_seen, .keyed = true, .validate = store_validate_last_seen,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .predict = store_predict_account_last_seen,
        .purpose = store_purpose_other },
    [MESH__MSG__BODY_PUSH_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_push_set, .keyed = true, .validate = store_validate_push_set,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .body_level = push_set_level, .purpose = store_purpose_push_set },
    [MESH__MSG__BODY_REVOKE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_revoke, .keyed = true, .validate = store_validate_revoke,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .body_level = revoke_level, .uses_outbox = starts_cleanup,
        .purpose = store_purpose_revoke },
    [MESH__MSG__BODY_TENANT_SCAN] = {
        .kind = STORE_KIND_READ, .read = store_read_tenant, .validate = store_read_tenant_validate,
        .from_operator = true, .predict = store_predict_tenant_scan, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_CODE_USE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_code_use, .keyed = true, .validate = store_validate_code_use,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .purpose = store_purpose_removal },
    [MESH__MSG__BODY_ERASE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_erase, .keyed = true, .validate = store_validate_erase,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .from_operator = true, .purpose = store_purpose_erase },
    [MESH__MSG__BODY_USER_ADD] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_user_add, .keyed = true, .validate = store_validate_user_add,
        .content = store_validate_content_user_add, .level = STORE_GROUP_LEVEL_CONVERSATION,
        .body_level = user_add_level, .purpose = store_purpose_user_add },
    [MESH__MSG__BODY_USER_PUT] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_user_add, .keyed = true, .validate = store_validate_user_add,
        .content = store_validate_content_user_add, .level = STORE_GROUP_LEVEL_APPS, .body_level = user_add_level,
        .purpose = store_purpose_other },
    [MESH__MSG__BODY_CARD_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_card_set, .keyed = true, .validate = store_validate_card_set,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .body_level = card_set_level, .purpose = store_purpose_other },
    [MESH__MSG__BODY_SPEND] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_spend, .keyed = true, .validate = store_validate_spend,
        .level = STORE_GROUP_LEVEL_CONVERSATION, .purpose = store_purpose_other },

    /* Joining, invite links and bans */
    [MESH__MSG__BODY_CHAT_JOIN] = {
        .kind = STORE_KIND_WRITE, .apply = store_join_apply, .keyed = true, .validate = store_validate_chat_join,
        .content = store_validate_content_chat_join, .level = STORE_GROUP_LEVEL_CHANNELS, .uses_outbox = always,
        .predict = store_predict_chat_join, .purpose = store_purpose_other },
    [MESH__MSG__BODY_CHAT_PEEK] = {
        .kind = STORE_KIND_READ, .read = store_join_peek, .validate = store_validate_chat_peek,
        .predict = store_predict_read_peek, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_INVITE_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_invites_apply, .keyed = true, .validate = store_validate_invite_set,
        .level = STORE_GROUP_LEVEL_CHANNELS, .purpose = store_purpose_invite_set },
    [MESH__MSG__BODY_INVITES] = {
        .kind = STORE_KIND_READ, .read = store_invites_read, .validate = store_validate_invites,
        .predict = store_predict_read_invites, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_BAN_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_ban, .keyed = true, .validate = store_validate_ban_set,
        .content = store_validate_content_ban_set, .level = STORE_GROUP_LEVEL_CHANNELS, .uses_outbox = always,
        .purpose = store_purpose_ban_set },
    [MESH__MSG__BODY_BANS] = {
        .kind = STORE_KIND_READ, .read = store_apply_ban_list, .validate = store_validate_bans,
        .predict = store_predict_read_bans, .priority = STORE_PRIORITY_READ },

    /* Encryption keys */
    [MESH__MSG__BODY_KEYS_MEMBERS] = {
        .kind = STORE_KIND_READ, .read = store_read_key_members, .validate = store_validate_keys_members,
        .predict = store_predict_read_access, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_KEYS_READ] = {
        .kind = STORE_KIND_READ, .read = store_key_requests_read, .validate = store_key_requests_validate,
        .predict = store_predict_keys_read, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_KEYS_WRITE] = {
        .kind = STORE_KIND_WRITE, .apply = store_key_requests_apply, .keyed = true,
        .validate = store_key_requests_validate, .level = STORE_GROUP_LEVEL_V1, .uses_outbox = changes_directory,
        .purpose = store_purpose_keys },

    /* Slot moves */
    [MESH__MSG__BODY_SLOT_MOVE] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_slot_move, .validate = store_validate_slot_move,
        .from_operator = true, .purpose = store_purpose_other },
    [MESH__MSG__BODY_SLOT_ROWS] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_slot_rows, .validate = store_validate_slot_rows,
        .body_level = slot_rows_level, .purpose = store_purpose_other },
    [MESH__MSG__BODY_MAP_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_apply_map_set, .validate = store_validate_map_set,
        .purpose = store_purpose_essential },
    [MESH__MSG__BODY_OWNER_CHECK] = {
        .kind = STORE_KIND_WRITE, .apply = store_ownership_check, .validate = store_ownership_validate,
        .level = STORE_GROUP_LEVEL_V1_1, .purpose = store_purpose_essential },
    [MESH__MSG__BODY_TENANT_GET] = {
        .kind = STORE_KIND_READ, .read = store_tenant_rows_get, .validate = store_tenant_rows_validate_get,
        .shard_wide = true, .from_operator = true, .predict = store_predict_read_access,
        .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_TENANT_SET] = {
        .kind = STORE_KIND_WRITE, .apply = store_tenant_rows_set, .validate = store_tenant_rows_validate_set,
        .level = STORE_GROUP_LEVEL_V1_4, .purpose = store_purpose_tenant_set, .from_operator = true },
    [MESH__MSG__BODY_BACKUP_DONE] = {
        .kind = STORE_KIND_WRITE, .apply = store_last_backup_apply, .validate = always,
        .level = STORE_GROUP_LEVEL_V1_2, .purpose = store_purpose_essential, .from_operator = true },
    [MESH__MSG__BODY_RETENTION_APPLY] = {
        .kind = STORE_KIND_WRITE, .apply = store_retention_period_apply,
        .validate = store_retention_period_validate_apply, .purpose = store_purpose_essential, .from_operator = true },

    /* Reads */
    [MESH__MSG__BODY_ACCOUNT_ASK] = {
        .kind = STORE_KIND_READ, .read = store_account_read, .validate = store_validate_account_ask,
        .predict = store_predict_account_ask, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_BLOCKS] = {
        .kind = STORE_KIND_READ, .read = store_blocks_read, .validate = store_validate_blocks,
        .predict = store_predict_account_blocks, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_CARDS] = {
        .kind = STORE_KIND_READ, .read = store_account_read_profiles, .validate = store_validate_cards,
        .predict = store_predict_read_cards, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_CARD_ASK] = {
        .kind = STORE_KIND_READ, .read = store_read_card, .validate = store_validate_card_ask,
        .from_operator = true, .predict = store_predict_account_card, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_CHANNEL_READ] = {
        .kind = STORE_KIND_READ, .read = store_read_channel, .validate = store_validate_channel_read,
        .predict = store_predict_read_channel, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_CONTACTS] = {
        .kind = STORE_KIND_READ, .read = store_read_contacts, .validate = store_validate_contacts,
        .predict = store_predict_account_contacts, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_FILE_ASK] = {
        .kind = STORE_KIND_READ, .read = store_read_file, .validate = store_validate_file_ask,
        .predict = store_predict_read_file, .priority = STORE_PRIORITY_BACKGROUND },
    [MESH__MSG__BODY_FILE_ASK_SENT] = {
        .kind = STORE_KIND_READ, .read = store_read_file, .validate = store_validate_file_ask_sent,
        .predict = store_predict_read_file, .priority = STORE_PRIORITY_BACKGROUND },
    [MESH__MSG__BODY_HEADS] = {
        .kind = STORE_KIND_READ, .read = store_read_heads, .validate = store_validate_heads, .from_operator = true,
        .predict = store_predict_read_heads, .priority = STORE_PRIORITY_LIST },
    [MESH__MSG__BODY_CHAT_EVENT] = {
        .kind = STORE_KIND_READ, .read = store_read_chat_event, .validate = store_validate_chat_event,
        .predict = store_predict_read_access, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_HISTORY] = {
        .kind = STORE_KIND_READ, .read = store_read_history, .validate = store_validate_history,
        .from_operator = true, .predict = store_predict_read_history, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_INBOX_READ] = {
        .kind = STORE_KIND_READ, .read = store_read_inbox, .validate = store_validate_inbox_read,
        .predict = store_predict_user_inbox, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_MEMBERS] = {
        .kind = STORE_KIND_READ, .read = store_read_members, .validate = store_validate_members,
        .predict = store_predict_read_members, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_PERMIT] = {
        .kind = STORE_KIND_READ, .read = store_read_permit, .validate = store_validate_permit,
        .predict = store_predict_read_permit, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_PUSH_ASK] = {
        .kind = STORE_KIND_READ, .read = store_read_push_ask, .validate = store_validate_push_ask,
        .predict = store_predict_account_push_log, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_DEVICES_READ] = {
        .kind = STORE_KIND_READ, .read = store_device_list_read, .validate = store_validate_devices_read,
        .predict = store_predict_account_devices, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_RECORDS_READ] = {
        .kind = STORE_KIND_READ, .read = store_read_records_of_chat, .validate = store_validate_records_read,
        .from_operator = true, .predict = store_predict_read_records, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_ROOM_ASK] = {
        .kind = STORE_KIND_READ, .read = store_chat_quota_read, .validate = store_validate_room_ask,
        .predict = store_predict_read_quota, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_STATE_READ] = {
        .kind = STORE_KIND_READ, .read = store_read_state, .validate = store_validate_state_read,
        .from_operator = true, .predict = store_predict_read_state, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_THREADS] = {
        .kind = STORE_KIND_READ, .read = store_read_threads, .validate = store_validate_threads,
        .predict = store_predict_read_threads, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_CHAT_THREADS] = {
        .kind = STORE_KIND_READ, .read = store_active_threads_read, .validate = store_validate_chat_threads,
        .predict = store_predict_read_chat_threads, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_UNREAD_ASK] = {
        .kind = STORE_KIND_READ, .read = store_read_unread, .validate = store_validate_unread_ask,
        .predict = store_predict_read_unread, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_DIRECTORY_SCAN] = {
        .kind = STORE_KIND_READ, .read = store_read_directory, .validate = store_validate_directory_scan,
        .from_operator = true, .predict = store_predict_directory_scan, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_TENANT_NAMES] = {
        .kind = STORE_KIND_READ, .read = store_read_tenant_names, .validate = store_read_tenant_names_validate,
        .from_operator = true, .predict = store_predict_directory_tenants, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_DELIVERY_QUERY] = {
        .kind = STORE_KIND_READ, .read = store_read_delivery, .validate = store_read_delivery_validate,
        .from_operator = true, .predict = store_predict_read_delivery, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_PRESENCE_QUERY] = {
        .kind = STORE_KIND_READ, .read = store_read_presence_query, .validate = store_validate_presence_query,
        .predict = store_predict_account_presence, .priority = STORE_PRIORITY_READ },
    [MESH__MSG__BODY_USER_CHATS] = {
        .kind = STORE_KIND_READ, .read = store_read_user_chats, .validate = store_validate_user_chats,
        .from_operator = true, .predict = store_predict_read_user_chats, .priority = STORE_PRIORITY_LIST },
    [MESH__MSG__BODY_PUSH_LOOKUP] = {
        .kind = STORE_KIND_READ, .read = store_read_preview, .validate = store_read_preview_validate,
        .predict = store_predict_read_push_preview, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_WHO] = {
        .kind = STORE_KIND_READ, .read = store_read_who, .validate = store_validate_who,
        .predict = store_predict_read_who, .priority = STORE_PRIORITY_READ },

    /* Reconciliation after the recovery of one shard */
    [MESH__MSG__BODY_RECOVERY_STATUS] = { .kind = STORE_KIND_OTHER, .validate = store_reconciliation_validate_status },
    [MESH__MSG__BODY_RECOVERY_REPORT] = {
        .kind = STORE_KIND_RESPONSE, .validate = store_reconciliation_validate_status },
    [MESH__MSG__BODY_RECONCILE_QUERY] = {
        .kind = STORE_KIND_READ, .read = store_reconciliation_answer, .validate = store_reconciliation_validate_step,
        .shard_wide = true, .predict = store_predict_reconcile_query, .priority = STORE_PRIORITY_ESSENTIAL },
    [MESH__MSG__BODY_RECONCILE_STEP] = {
        .kind = STORE_KIND_OTHER, .apply = store_reconciliation_apply_step,
        .validate = store_reconciliation_validate_step },
    [MESH__MSG__BODY_RECOVERY_DONE] = { .apply = store_slot_departure_end_pause, .validate = always },

    /* Slots that have left a recovered shard */
    [MESH__MSG__BODY_SLOTS_QUERY] = { .kind = STORE_KIND_OTHER, .validate = store_slot_departure_validate },
    [MESH__MSG__BODY_SLOTS_REPORT] = { .kind = STORE_KIND_RESPONSE, .validate = store_slot_departure_validate },
    [MESH__MSG__BODY_SLOTS_DEPARTED] = { .apply = store_slot_departure_apply, .validate = store_slot_departure_validate },

    /* Control messages from routers. mesh_ring_set validates a ring when it is applied. */
    [MESH__MSG__BODY_LEASE] = { .kind = STORE_KIND_OTHER, .validate = store_validate_lease },
    [MESH__MSG__BODY_DELIVERED] = { .kind = STORE_KIND_OTHER, .validate = store_validate_delivered },
    [MESH__MSG__BODY_PUSH_AWAKE] = { .kind = STORE_KIND_OTHER, .validate = store_validate_push_awake },
    [MESH__MSG__BODY_TENANT_PULL] = { .kind = STORE_KIND_OTHER, .validate = always },
    [MESH__MSG__BODY_TENANT_DIFF] = { .kind = STORE_KIND_OTHER, .apply = store_tenant_rows_apply_diff,
        .validate = store_tenant_rows_validate_diff, .level = STORE_GROUP_LEVEL_V1_4 },
    [MESH__MSG__BODY_RING] = { .kind = STORE_KIND_OTHER, .apply = store_apply_ring,
        .validate = ring_level_is_known, .body_level = ring_level },

    /* Responses from other shards */
    [MESH__MSG__BODY_SLOT_TAKEN] = { .kind = STORE_KIND_RESPONSE, .validate = store_validate_slot_taken },
    [MESH__MSG__BODY_PUSH_FOUND] = { .kind = STORE_KIND_RESPONSE, .validate = always },
    [MESH__MSG__BODY_DONE] = { .kind = STORE_KIND_RESPONSE, .validate = always },
    [MESH__MSG__BODY_FAULT] = { .kind = STORE_KIND_RESPONSE, .validate = always },

    /* Messages from push nodes */
    [MESH__MSG__BODY_PUSH_FATES] = {
        .apply = store_apply_push_results, .keyed = true, .validate = store_validate_push_results,
        .level = STORE_GROUP_LEVEL_CONVERSATION },
    [MESH__MSG__BODY_HOOK_ANSWER] = { .validate = store_validate_hook_answer },

    /* Log entries that only the leader writes */
    [MESH__MSG__BODY_ATTACH_ONCE] = {
        .apply = store_apply_attach_once, .keyed = true, .validate = store_validate_attach,
        .level = STORE_GROUP_LEVEL_ATTACH_ONCE, .body_level = attach_once_level, .predict = store_predict_user_attach },
    [MESH__MSG__BODY_UNREAD_LOAD] = {
        .apply = store_totals_apply_load, .keyed = true, .validate = store_validate_unread_ask,
        .level = STORE_GROUP_LEVEL_OPERATIONS, .predict = store_predict_read_unread },
    [MESH__MSG__BODY_GENESIS] = { .apply = store_apply_genesis, .validate = always, .body_level = genesis_level },
    [MESH__MSG__BODY_GENERATION_ID] = {
        .apply = store_apply_generation_id, .validate = always, .level = STORE_GROUP_LEVEL_V1_2 },
    [MESH__MSG__BODY_ARCHIVE_MARK] = { .apply = store_archive_mark_apply, .validate = always },
    [MESH__MSG__BODY_RING_SET] = { .apply = store_apply_ring_set, .validate = always, .body_level = ring_level },
    [MESH__MSG__BODY_OUTBOX_DONE] = {
        .apply = store_apply_outbox_done, .validate = always, .body_level = outbox_done_level },
    [MESH__MSG__BODY_SLOT_GONE] = { .apply = store_apply_slot_gone, .validate = store_validate_slot_gone },
    [MESH__MSG__BODY_SLOT_OWED] = { .apply = store_apply_slot_owed, .validate = store_validate_slot_owed },
    [MESH__MSG__BODY_HOOKS] = {
        .apply = store_apply_webhooks, .validate = store_validate_hooks, .level = STORE_GROUP_LEVEL_CONVERSATION,
        .body_level = hooks_level },
    [MESH__MSG__BODY_HOOK_DONE] = {
        .apply = store_apply_webhook_done, .keyed = true, .validate = store_validate_hook_done,
        .level = STORE_GROUP_LEVEL_CONVERSATION },
    [MESH__MSG__BODY_HOOK_MISSED] = {
        .apply = store_apply_webhook_missed, .keyed = true, .validate = store_validate_hook_missed,
        .level = STORE_GROUP_LEVEL_CONVERSATION },
    [MESH__MSG__BODY_DUE] = {
        .apply = store_apply_due, .keyed = true, .validate = store_due_index_validate,
        .level = STORE_GROUP_LEVEL_V1, .predict = store_predict_chat_due },
    [MESH__MSG__BODY_CHANNEL_PASS] = {
        .apply = store_notices_apply_pass, .keyed = true, .validate = store_validate_channel_pass,
        .level = STORE_GROUP_LEVEL_CHANNELS, .predict = store_predict_chat_pass },
    [MESH__MSG__BODY_COLD_OFFLOAD] = {
        .apply = store_apply_cold_block, .validate = store_apply_cold_validate_offload, .level = STORE_GROUP_LEVEL_V1,
        .body_level = store_apply_cold_offload_level },
    [MESH__MSG__BODY_COLD_RECALL] = {
        .apply = store_apply_cold_block, .validate = store_apply_cold_validate_recall, .level = STORE_GROUP_LEVEL_V1 },
    [MESH__MSG__BODY_COLD_SWEEP] = {
        .apply = store_apply_cold_sweep, .validate = store_apply_cold_validate_sweep, .level = STORE_GROUP_LEVEL_V1,
        .body_level = store_apply_cold_sweep_level },
    [MESH__MSG__BODY_SEARCH_FILTER] = {
        .apply = store_search_index_apply, .validate = store_search_index_validate, .level = STORE_GROUP_LEVEL_V1_2 },
    [MESH__MSG__BODY_SEARCH_CHECKPOINT] = {
        .apply = store_search_journal_apply, .validate = store_search_journal_validate,
        .level = STORE_GROUP_LEVEL_V1_4 },
    [MESH__MSG__BODY_TENANT_INDEX_FILL] = {
        .apply = store_tenant_index_apply, .validate = store_tenant_index_validate, .level = STORE_GROUP_LEVEL_V1_4 },
    [MESH__MSG__BODY_CHECK] = {
        .apply = change_nothing, .validate = always, .level = STORE_GROUP_LEVEL_V1_5 },
    [MESH__MSG__BODY_ROW_REPAIR] = {
        .apply = store_row_repair_apply, .validate = store_row_repair_validate, .keyed = true,
        .level = STORE_GROUP_LEVEL_V1_5 },
    [MESH__MSG__BODY_OWNER_ADOPT] = {
        .apply = store_ownership_adopt, .validate = store_ownership_validate, .level = STORE_GROUP_LEVEL_V1_1 },
    [MESH__MSG__BODY_EXPIRE] = {
        .apply = store_apply_expire, .validate = store_validate_expire, .level = STORE_GROUP_LEVEL_CONVERSATION },
    [MESH__MSG__BODY_RETENTION_SET] = { .apply = store_retention_period_set, .validate = always },
    [MESH__MSG__BODY_TICK] = { .apply = store_apply_tick, .validate = always, .level = STORE_GROUP_LEVEL_CONVERSATION },
};
/* clang-format on */

const store_message_type *store_message_type_of(const Mesh__Msg *msg)
{
    static const store_message_type unknown = { .kind = STORE_KIND_UNKNOWN };
    size_t index = (size_t)msg->body_case;
    return index < sizeof types / sizeof *types ? &types[index] : &unknown;
}

bool store_message_type_check_fields(const Mesh__Msg *msg)
{
    const store_message_type *type = store_message_type_of(msg);
    return type->validate != NULL && type->validate(msg);
}

mesh_fault store_message_type_check_content(const Mesh__Msg *msg)
{
    const store_message_type *type = store_message_type_of(msg);
    return type->content != NULL ? type->content(msg) : FAULT_NONE;
}

uint32_t store_message_type_level(const Mesh__Msg *msg)
{
    const store_message_type *type = store_message_type_of(msg);
    size_t level = mesh_max(type->level, type->body_level != NULL ? type->body_level(msg) : 0);
    if (msg->api_key != NULL) {
        level = mesh_max(level, STORE_GROUP_LEVEL_CHANNELS);
    }
    if (msg->guest) {
        level = mesh_max(level, STORE_GROUP_LEVEL_V1_3);
    }
    if (msg->begin != NULL && msg->begin->apps_known) {
        level = mesh_max(level, STORE_GROUP_LEVEL_APPS);
    }
    return (uint32_t)level;
}

size_t store_message_type_extra_count(const Mesh__Msg *msg)
{
    if (msg->body_case == MESH__MSG__BODY_RECONCILE_STEP) {
        return msg->reconcile_step->n_items;
    }
    return msg->body_case == MESH__MSG__BODY_SEND_MANY && msg->send_many->n_sends > 0 ? msg->send_many->n_sends - 1 : 0;
}

/* Returns true for the uses of a sheddable type that online users depend on. */
static bool is_essential_use(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_ATTACH:
        return !msg->attach->fresh;
    case MESH__MSG__BODY_HISTORY: /* forwarding, drafts, unread marks and downloads look up one message */
        return msg->history->limit == 1 && !store_search_criteria_is_search(msg->history);
    case MESH__MSG__BODY_MEMBERS: /* uploads and typing indicators check the membership */
        return msg->members->limit == 1;
    case MESH__MSG__BODY_BLOCKS: /* every HTTP request checks its token */
        return msg->blocks->token != NULL;
    default:
        return false;
    }
}

store_priority store_message_type_priority(const Mesh__Msg *msg)
{
    const store_priority stated = store_message_type_of(msg)->priority;
    return stated == STORE_PRIORITY_UNSTATED || is_essential_use(msg) ? STORE_PRIORITY_ESSENTIAL : stated;
}

void store_message_type_predict(store_prediction *p, const Mesh__Msg *msg)
{
    const char *user = mesh_msg_body_text(msg, "user");
    p->author = user;
    if (strcmp(mesh_msg_body_text(msg, "chat"), msg->key) == 0) {
        store_predict_chat_subject(p, msg, user);
    } else if (strcmp(user, msg->key) == 0) {
        store_prediction_user(p, user);
    }
    if (store_message_type_of(msg)->predict != NULL) {
        store_message_type_of(msg)->predict(p, msg);
    }
}
