/* Turns the writes that removed data or access into requests of the backend API. docs/operations/undo.md describes the
 * lines, and tests/live/undone_requests.test.mjs classifies every request. */
#include "command/archive/undone.h"

#include <inttypes.h>
#include <sodium.h>
#include <string.h>

#include "command/node/point_in_time.h"
#include "command/operator/json.h"
#include "mesh/base/num.h"
#include "mesh/msg/invite.h"
#include "mesh/msg/keys_request.h"
#include "store/apply/access/invite_rows.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/account.h"
#include "store/apply/user/bans/ban_cleanup.h"
#include "store/apply/user/devices/apply_device.h"
#include "store/kv/scan.h"

#define ID_SIZE 64

/* The message that is being listed. */
typedef struct note {
    const cmd_undone *undone;
    const char *key; /* the qualified ID of its chat or user */
    size_t at;
    /* Its slot has come to this shard since the time of the restore. `restored` then knows nothing about the target, so
     * the message is listed without that check. */
    bool moved;
    char *id; /* unique, and sorts in the order of the shard's log */
    mesh_arena *arena;
} note;

/* ---- Lines ---- */

/* Writes a line that ends with `fields`, and takes them. */
static void put_line(const note *n, json_t *fields)
{
    char at[CMD_POINT_IN_TIME_SIZE];
    cmd_point_in_time_format(at, (mesh_ms)n->undone->later->stamp);
    json_t *line = json_pack("{ss ss ss%}", "at", at, "id", n->id, "tenant", n->key, strcspn(n->key, "/"));
    json_object_update_new(line, fields);
    json_dumpf(line, n->undone->out, JSON_COMPACT);
    fputc('\n', n->undone->out);
    json_decref(line);
}

static void put_request(const note *n, const char *type, json_t *request)
{
    put_line(n, json_pack("{ss so}", "type", type, "request", request));
}

/* For a request that creates a chat entry, and is therefore idempotent. */
static void put_chat_request(const note *n, const char *type, json_t *fields)
{
    json_t *request = json_pack("{ss ss+}", "chat", mesh_qid_bare(n->key), "client_msg_id", "undo-", n->id);
    json_object_update_new(request, fields);
    put_request(n, type, request);
}

static void put_manual(const note *n, const char *text)
{
    put_line(n, json_pack("{ss ss}", "user", mesh_qid_bare(n->key), "manual", text));
}

/* These three return NULL for a default value, which json_pack omits with "o*". */
static json_t *flag(bool set)
{
    return set ? json_true() : NULL;
}

static json_t *number(uint64_t value)
{
    return value != 0 ? json_integer(value > INT64_MAX ? INT64_MAX : (json_int_t)value) : NULL;
}

static json_t *string(const char *text)
{
    return text[0] != '\0' ? cmd_json_string(text) : NULL;
}

/* ---- Lookups ---- */

/* Returns a row as it was before the current log entry, or NULL. A scan does not see that entry's writes. */
static void *previous_row(const note *n, const store_key *key, const ProtobufCMessageDescriptor *desc)
{
    store_scan scan = store_scan_prefix(n->undone->later->kv, key);
    void *row = store_scan_next(&scan) && scan.key.size == key->size ? store_scan_unpack(&scan, desc, n->arena) : NULL;
    store_fsm_close_scan(n->undone->later, &scan);
    return row;
}

static const store_chat *find_chat(const note *n, store_fsm *fsm)
{
    store_chat *chat;
    return store_chats_get(fsm->chats, n->key, &chat) == MESH_OK ? chat : NULL;
}

/* Returns true if the restored shard has the chat, and not just a deleted one whose ID was used again. */
static bool has_chat(const note *n)
{
    const store_chat *then = find_chat(n, n->undone->restored), *now = find_chat(n, n->undone->later);
    return n->moved || (then != NULL && now != NULL && !then->deleted && then->created_ms == now->created_ms);
}

static Mesh__Role role_in(const note *n, store_fsm *fsm, const char *user)
{
    const store_chat *chat = find_chat(n, fsm);
    const store_member *member = chat != NULL ? store_subscriber_lookup(fsm, n->arena, chat, user) : NULL;
    return member != NULL ? member->role : MESH__ROLE__ROLE_NONE;
}

/* A user known only from chats, such as an imported author, has data too. Unreadable rows count as data. */
static bool has_user(const note *n)
{
    store_fsm *restored = n->undone->restored;
    store_user *user;
    bool unused, in_chats;
    store_key chats;
    store_key_user_chats(&chats, mesh_id_slot(restored->hash_key, n->key), n->key);
    return n->moved || store_users_get(restored->users, n->key, &user) != MESH_OK ||
           store_account_is_unused(restored, restored->arena, user, &unused) != MESH_OK || !unused ||
           store_scan_any(restored->kv, &chats, &in_chats) != MESH_OK || in_chats;
}

static bool has_account(const note *n)
{
    uint64_t account;
    return n->moved || store_account_identity(n->undone->restored, n->arena, n->key, &account) != MESH_OK ||
           account != 0;
}

static bool has_invite(const Mesh__InviteList *list, const uint8_t id[MESH_INVITE_ID])
{
    for (size_t i = 0; list != NULL && i < list->n_invites; i++) {
        if (list->invites[i]->hash.len >= MESH_INVITE_ID &&
            memcmp(list->invites[i]->hash.data, id, MESH_INVITE_ID) == 0) {
            return true;
        }
    }
    return false;
}

/* ---- Chats ---- */

static void note_change(const note *n, const Mesh__Msg *msg)
{
    const Mesh__Change *change = msg->change;
    bool hides = change->op == MESH__CHANGE_OP__CHANGE_HIDE;
    Mesh__Entry *message;
    if ((!hides && change->op != MESH__CHANGE_OP__CHANGE_DELETE) || !has_chat(n) ||
        (!n->moved && change->seq > find_chat(n, n->undone->restored)->head_seq) ||
        /* The restored shard may have the message only in cold storage. */
        store_entry_read_row(n->undone->later, n->arena, n->key, change->seq, STORE_ON_COLD_SKIP, &message) !=
            MESH_OK) {
        return;
    }
    char id[ID_SIZE];
    snprintf(id, sizeof id, "%" PRIu64, message->id);
    put_chat_request(n, "message.delete",
                     json_pack("{so ss so* ss*}", "seq", number(change->seq), "message_id", id, "for_me", flag(hides),
                               "as", hides ? mesh_qid_bare(change->user) : NULL));
}

/* The request names at most the last entry that the user has in the restored chat, because later seqs are reused. */
static void note_clear(const note *n, const Mesh__Msg *msg)
{
    const Mesh__ChatClear *clear = msg->chat_clear;
    const store_chat *chat = !n->moved && has_chat(n) ? find_chat(n, n->undone->restored) : NULL;
    const store_member *member = chat != NULL ? store_chat_member(chat, clear->user) : NULL;
    if (member == NULL) {
        return;
    }
    const uint64_t seq = mesh_min(clear->seq, store_member_end(member, chat->head_seq));
    if (seq > member->cleared_seq) {
        put_chat_request(n, "chat.clear", json_pack("{so ss}", "seq", number(seq), "as", mesh_qid_bare(clear->user)));
    }
}

static void note_removal(const note *n, char *const *users, size_t n_users)
{
    json_t *members = json_array();
    for (size_t i = 0; i < n_users; i++) {
        if (n->moved || role_in(n, n->undone->restored, users[i]) != MESH__ROLE__ROLE_NONE) {
            json_array_append_new(members, json_string(mesh_qid_bare(users[i])));
        }
    }
    if (json_array_size(members) > 0) {
        put_chat_request(n, "chat.remove", json_pack("{sO}", "members", members));
    }
    json_decref(members);
}

/* Otherwise new devices would send plaintext. Only the users of a direct chat can change its rules. */
static void note_encryption(const note *n, const Mesh__ChatEdit *edit)
{
    const store_chat *chat = find_chat(n, n->undone->later);
    if (chat != NULL && (n->moved || find_chat(n, n->undone->restored)->epoch == 0)) {
        const bool is_direct = chat->kind == MESH__CHAT_KIND__CHAT_DIRECT;
        put_chat_request(n, "chat.rules",
                         json_pack("{ss ss*}", "encrypted", "on", "as", is_direct ? mesh_qid_bare(edit->user) : NULL));
    }
}

static void note_chat_edit(const note *n, const Mesh__Msg *msg)
{
    const Mesh__ChatEdit *edit = msg->chat_edit;
    if (!has_chat(n)) {
        return;
    }
    if (edit->op == MESH__EDIT_OP__EDIT_REMOVE) {
        note_removal(n, edit->members, edit->n_members);
    } else if (edit->op == MESH__EDIT_OP__EDIT_LEAVE || edit->op == MESH__EDIT_OP__EDIT_DECLINE) {
        note_removal(n, &edit->user, 1);
    } else if (edit->op == MESH__EDIT_OP__EDIT_ROLE && edit->role == MESH__ROLE__ROLE_MEMBER &&
               (n->moved || role_in(n, n->undone->restored, edit->members[0]) == MESH__ROLE__ROLE_ADMIN)) {
        put_chat_request(n, "chat.role",
                         json_pack("{ss ss}", "user", mesh_qid_bare(edit->members[0]), "role", "member"));
    } else if (edit->op == MESH__EDIT_OP__EDIT_RULES && edit->rules != NULL && edit->rules->encrypted) {
        note_encryption(n, edit);
    }
}

static void note_chat_delete(const note *n, const Mesh__Msg *msg)
{
    const Mesh__ChatDelete *request = msg->chat_delete;
    if (has_chat(n)) {
        put_chat_request(n, "chat.delete",
                         json_pack("{so* so*}", "forget", flag(request->forget), "erase", flag(request->erase)));
    }
}

/* Lifting a ban is listed too, so that the lines end in the same state as the log. */
static void note_ban_set(const note *n, const Mesh__Msg *msg)
{
    const Mesh__BanSet *set = msg->ban_set;
    store_key key;
    store_key_ban(&key, mesh_id_slot(n->undone->later->hash_key, n->key), n->key, set->ban->user);
    if (!has_chat(n) || (set->off && n->at == 0 && previous_row(n, &key, &mesh__ban__descriptor) == NULL)) {
        return;
    }
    if (set->ban_id[0] != '\0') { /* the restored chat may lack the request that it names */
        put_line(n,
                 json_pack("{ss ss ss}", "chat", mesh_qid_bare(n->key), "user", mesh_qid_bare(set->ban->user), "manual",
                           "The user's messages from before a ban were deleted. If the user is still banned, "
                           "repeat the ban with delete_messages. Otherwise, delete them with message.delete."));
        return;
    }
    put_chat_request(n, "chat.ban",
                     json_pack("{ss so* so* so* so*}", "user", mesh_qid_bare(set->ban->user), "until_ms",
                               number(set->ban->until_ms), "mute", flag(set->ban->mute), "delete_messages",
                               flag(set->delete_messages), "off", flag(set->off)));
}

/* The answer is the same for a link that does not exist. */
static void note_invite_set(const note *n, const Mesh__Msg *msg)
{
    store_fsm *restored = n->undone->restored, *later = n->undone->later;
    const ProtobufCBinaryData id = msg->invite_set->invite->hash;
    store_key key;
    store_key_invites(&key, mesh_id_slot(later->hash_key, n->key), n->key);
    if (!msg->invite_set->off || id.len < MESH_INVITE_ID || !has_chat(n) ||
        !has_invite(previous_row(n, &key, &mesh__invite_list__descriptor), id.data) ||
        (!n->moved &&
         !has_invite(store_invite_rows_load(restored, n->arena, find_chat(n, restored), later->stamp), id.data))) {
        return;
    }
    char hex[2 * MESH_INVITE_ID + 1];
    sodium_bin2hex(hex, sizeof hex, id.data, MESH_INVITE_ID);
    put_request(n, "chat.uninvite", json_pack("{ss ss}", "chat", mesh_qid_bare(n->key), "invite_id", hex));
}

/* ---- Users ---- */

/* The ban's reason is left out, because it may quote a message. */
static void note_user_ban(const note *n, const Mesh__UserBan *ban)
{
    store_key key;
    store_key_user_ban(&key, mesh_id_slot(n->undone->later->hash_key, n->key), n->key);
    const Mesh__UserBan *previous = previous_row(n, &key, &mesh__user_ban__descriptor);
    bool same = ban->off ? previous == NULL : previous != NULL && previous->until_ms == ban->until_ms;
    const uint64_t deleted_until_ms = store_ban_cleanup_until(n->undone->later, ban);
    if (!same || n->at > 0 || ban->delete_messages) { /* an earlier message of this log entry may have changed it */
        put_request(n, "user.ban",
                    json_pack("{ss so* so* so* so*}", "user", mesh_qid_bare(n->key), "until_ms", number(ban->until_ms),
                              "off", flag(ban->off), "delete_messages", flag(ban->delete_messages), "delete_until_ms",
                              number(ban->delete_messages ? deleted_until_ms : 0)));
    }
}

/* Bans and revocations apply to a user ID, also one that the restored shard has not seen: the user's token would still
 * be valid there. */
static void note_revoke(const note *n, const Mesh__Msg *msg)
{
    const Mesh__Revoke *revoke = msg->revoke;
    const char *user = mesh_qid_bare(n->key);
    if (revoke->ban != NULL) {
        note_user_ban(n, revoke->ban);
        return;
    }
    if (revoke->gone && has_account(n)) {
        put_request(n, "account.delete", json_pack("{ss}", "as", user));
        return;
    }
    /* A second account.logout would also make the devices erase their data that have logged in since the first. */
    put_request(n, "user.revoke",
                json_pack("{ss so* so* so*}", "user", user, "device", string(revoke->device), "jti",
                          string(revoke->jti), "logged_out_ms",
                          number(store_apply_logged_out_ms(n->undone->later, revoke))));
    if (revoke->password[0] != '\0' && has_account(n)) {
        put_manual(n, "The password was changed, and the earlier one is valid again. No request can repeat the change. "
                      "Reset the password with account.password.");
    }
}

/* A login code is a token that its first use revokes. */
static void note_code_use(const note *n, const Mesh__Msg *msg)
{
    put_request(n, "user.revoke",
                json_pack("{ss so}", "user", mesh_qid_bare(n->key), "jti", cmd_json_string(msg->code_use->token->jti)));
}

/* Unreadable rows count as a registration. */
static bool is_registered(const note *n, store_fsm *fsm, const char *device_id)
{
    store_user *user;
    if (store_users_get(fsm->users, n->key, &user) != MESH_OK ||
        store_users_load_devices(fsm->users, user) != MESH_OK) {
        return true;
    }
    const store_device *device = store_user_device(user, device_id);
    return device != NULL && device->push != NULL;
}

/* user.revoke would repeat it, but would also end the tokens and encryption keys of a device that is still in use. */
static void note_push_set(const note *n, const Mesh__Msg *msg)
{
    const char *device = msg->push_set->device;
    if (msg->push_set->target == NULL && !is_registered(n, n->undone->later, device) &&
        (n->moved || is_registered(n, n->undone->restored, device))) {
        char text[256];
        snprintf(text, sizeof text,
                 "The device %s removed its push registration, and is notified again. If the user has logged out "
                 "there, send user.revoke with that device.",
                 device);
        put_manual(n, text);
    }
}

static void note_erase(const note *n, const Mesh__Msg *msg)
{
    if (!msg->erase->look && has_user(n)) {
        put_request(n, "user.erase", json_pack("{ss}", "user", mesh_qid_bare(n->key)));
    }
}

static void note_state_set(const note *n, const Mesh__Msg *msg)
{
    const Mesh__StateSet *set = msg->state_set;
    if (set->op == MESH__STATE_OP__STATE_BLOCK && has_user(n)) {
        put_request(n, "block",
                    json_pack("{ss ss so*}", "as", mesh_qid_bare(n->key), "user", mesh_qid_bare(set->person), "off",
                              flag(set->number == 0)));
    }
}

static void note_keys_write(const note *n, const Mesh__Msg *msg)
{
    const Mesh__KeysRequest *request = mesh_keys_request_unpack(msg->keys_write, n->arena);
    if (request == NULL) {
        return;
    }
    if (request->body_case == MESH__KEYS_REQUEST__BODY_KEYS_SET &&
        (request->keys_set->n_remove > 0 || request->keys_set->clear_backup) && has_user(n)) {
        put_manual(n, "The user removed an encryption device or the key backup. No request can repeat this. Ask the "
                      "user to review their devices.");
    }
}

/* ---- Tenants ---- */

/* An erasure's own suspension is not listed, because it would lock out a tenant whose erasure was the mistake.
 * No line lifts a suspension, because that would also end the restore's (command/restore/restore_suspension.h). */
static void note_tenant_set(const note *n, const Mesh__Msg *msg)
{
    const Mesh__TenantSet *set = msg->tenant_set;
    note of_tenant = *n;
    of_tenant.key = set->name;
    if (set->suspended == MESH__SWITCH__SWITCH_ON) {
        put_request(&of_tenant, "tenant.suspend", json_object());
    } else if (set->suspended == MESH__SWITCH__SWITCH_OFF) {
        put_line(&of_tenant, json_pack("{ss}", "manual",
                                       "The tenant's suspension was lifted. If that was intended, run `parley tenant "
                                       "resume` after you have dealt with all other lines."));
    }
}

/* ---- Dispatch ---- */

typedef void lister(const note *n, const Mesh__Msg *msg);

static lister *lister_of(const Mesh__Msg *msg)
{
    static lister *const listers[] = {
        [MESH__MSG__BODY_CHANGE] = note_change,
        [MESH__MSG__BODY_CHANGE_JUDGED] = note_change,
        [MESH__MSG__BODY_CHAT_CLEAR] = note_clear,
        [MESH__MSG__BODY_CHAT_EDIT] = note_chat_edit,
        [MESH__MSG__BODY_CHAT_EDIT_MORE] = note_chat_edit,
        [MESH__MSG__BODY_CHAT_DELETE] = note_chat_delete,
        [MESH__MSG__BODY_BAN_SET] = note_ban_set,
        [MESH__MSG__BODY_INVITE_SET] = note_invite_set,
        [MESH__MSG__BODY_REVOKE] = note_revoke,
        [MESH__MSG__BODY_CODE_USE] = note_code_use,
        [MESH__MSG__BODY_PUSH_SET] = note_push_set,
        [MESH__MSG__BODY_ERASE] = note_erase,
        [MESH__MSG__BODY_STATE_SET] = note_state_set,
        [MESH__MSG__BODY_KEYS_WRITE] = note_keys_write,
        [MESH__MSG__BODY_TENANT_SET] = note_tenant_set,
    };
    return (size_t)msg->body_case < sizeof listers / sizeof *listers ? listers[msg->body_case] : NULL;
}

static bool took_effect(const store_fsm *later, const Mesh__Msg *answer)
{
    switch (answer->body_case) {
    case MESH__MSG__BODY__NOT_SET:
    case MESH__MSG__BODY_FAULT:
        return false;
    case MESH__MSG__BODY_SENT:
        return !answer->sent->dup;
    case MESH__MSG__BODY_ERASE_TOLD: /* the number is the time at which the erasure began */
        return answer->erase_told->number >= later->stamp;
    default:
        return true;
    }
}

void cmd_undone_note(void *undone, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    const cmd_undone *u = undone;
    lister *list = lister_of(msg);
    if (list == NULL || !took_effect(u->later, answer)) {
        return;
    }
    char id[ID_SIZE];
    snprintf(id, sizeof id, "%013" PRIu64 "-%" PRIu32 "-%012" PRIu64 "-%04zu", u->later->stamp, u->later->shard,
             u->later->applied, at);
    note n = { .undone = u, .key = msg->key, .at = at, .id = id, .arena = mesh_arena_new() };
    n.moved = !store_fsm_owns_id(u->restored, msg->key);
    list(&n, msg);
    mesh_arena_destroy(&n.arena);
    mesh_arena_reset(u->restored->arena);
    store_fsm_evict(u->restored);
}
