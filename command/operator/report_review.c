/* Sends the requests that a backend with an admin API key would send for a report. The nodes audit them. */
#include "command/operator/report_review.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "command/operator/reports.h"
#include "mesh/clock.h"
#include "mesh/num.h"
#include "mesh/ulid.h"
#include "mesh/wire.h"

#define ADMIN_USER "parley-operator"
#define CONTEXT_ENTRIES (4 * CMD_REPORT_CONTEXT + 1) /* leaves room for entries that are not messages */

char *cmd_report_review_as_admin(cmd_report_admin *admin, char *chat, Mesh__Msg *msg)
{
    (void)snprintf(admin->user.s, sizeof admin->user.s, "%.*s/" ADMIN_USER, (int)strcspn(chat, "/"), chat);
    mesh__api_key__init(&admin->key);
    admin->key.user = admin->user.s;
    admin->key.admin = true;
    msg->api_key = &admin->key;
    msg->key = chat;
    return admin->user.s;
}

/* ---- finding the report ---- */

typedef struct open_report {
    const cmd_report_ref *ref;
    bool found, is_message;
    mesh_qid sender;
} open_report;

static bool is_reported(const cmd_report_ref *ref, const Mesh__Entry *entry)
{
    return entry->seq == ref->seq && entry->id == ref->id && strcmp(entry->chat, ref->chat) == 0;
}

static bool on_report(void *arg, const Mesh__ReportItem *item)
{
    open_report *report = arg;
    report->found = is_reported(report->ref, item->entry);
    report->is_message = item->entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT;
    (void)snprintf(report->sender.s, sizeof report->sender.s, "%s", item->entry->sender);
    return !report->found;
}

static cmd_review_result find(cmd_user *u, open_report *report)
{
    cmd_cluster *c = &u->cluster;
    uint32_t shard = cmd_view_shard_of(c->view, mesh_id_slot(mesh_conf_hash_key(c->conf), report->ref->chat));
    if (shard == CMD_VIEW_NO_SHARD || cmd_reports_list(c->op, c->view, shard, on_report, report) != CMD_REPORTS_OK) {
        return CMD_REVIEW_UNAVAILABLE;
    }
    return report->found ? CMD_REVIEW_OK : CMD_REVIEW_NO_REPORT;
}

/* ---- the conversation ---- */

typedef struct context {
    const cmd_report_ref *ref;
    json_t *messages;
} context;

static void on_page(void *arg, const Mesh__Msg *answer)
{
    const context *c = arg;
    const Mesh__Entry *messages[CONTEXT_ENTRIES];
    size_t n = 0, at = SIZE_MAX;
    size_t entries = answer->body_case == MESH__MSG__BODY_PAGE ? answer->page->n_entries : 0;
    for (size_t i = 0; i < entries && n < CONTEXT_ENTRIES; i++) {
        const Mesh__Entry *entry = answer->page->entries[i];
        at = is_reported(c->ref, entry) ? n : at;
        if (at == n || entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
            messages[n++] = entry;
        }
    }
    if (at == SIZE_MAX) {
        return;
    }
    for (size_t i = at - mesh_min(at, CMD_REPORT_CONTEXT); i < n && i <= at + CMD_REPORT_CONTEXT; i++) {
        json_array_append_new(c->messages, cmd_reports_message(messages[i]));
    }
}

cmd_review_result cmd_report_review_context(cmd_user *u, const cmd_report_ref *ref, mesh_buf *out)
{
    open_report report = { .ref = ref };
    cmd_review_result result = find(u, &report);
    if (result != CMD_REVIEW_OK) {
        return result;
    }
    cmd_report_admin admin = { 0 };
    Mesh__History history = MESH__HISTORY__INIT;
    MESH_MSG(msg, HISTORY, history, &history);
    history.user = cmd_report_review_as_admin(&admin, ref->chat, &msg);
    history.chat = ref->chat;
    history.around = ref->seq;
    history.limit = CONTEXT_ENTRIES;
    history.messages_only = report.is_message;
    context c = { ref, json_array() };
    mesh_fault fault = cmd_user_request(u, &msg, on_page, &c);
    if (fault != FAULT_NONE && fault != FAULT_NOT_FOUND) {
        json_decref(c.messages);
        return CMD_REVIEW_UNAVAILABLE;
    }
    json_t *root = json_pack("{so}", "messages", c.messages);
    cmd_json_put(&root, out);
    return CMD_REVIEW_OK;
}

/* ---- actions ---- */

static void ignore(void *arg, const Mesh__Msg *answer)
{
    (void)arg;
    (void)answer;
}

static bool ban_sender(cmd_user *u, open_report *report)
{
    char reason[MESH_QID_MAX + 64];
    bool unknown_user;
    (void)snprintf(reason, sizeof reason, "Reported message %" PRIu64 " in %s", report->ref->seq,
                   mesh_qid_bare(report->ref->chat));
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    ban.reason = reason;
    revoke.user = report->sender.s;
    revoke.ban = &ban;
    return cmd_revoke_request(u->cluster.op, &revoke, &unknown_user) == FAULT_NONE;
}

static bool delete_message(cmd_user *u, const open_report *report)
{
    const cmd_report_ref *ref = report->ref;
    char request_id[MESH_ULID_SIZE];
    cmd_report_admin admin = { 0 };
    Mesh__EntryId target = MESH__ENTRY_ID__INIT, *targets = &target;
    Mesh__Change change = MESH__CHANGE__INIT;
    MESH_MSG(msg, CHANGE, change, &change);
    /* Random, because a user can have the ID ADMIN_USER, and could otherwise use this request ID first. */
    mesh_ulid_new((uint64_t)mesh_clock_now().wall, request_id);
    change.user = cmd_report_review_as_admin(&admin, ref->chat, &msg);
    change.client_msg_id = request_id;
    change.op = MESH__CHANGE_OP__CHANGE_DELETE;
    change.chat = target.chat = ref->chat;
    change.seq = target.seq = ref->seq;
    target.id = ref->id;
    msg.targets = &targets;
    msg.n_targets = 1;
    mesh_fault fault = cmd_user_request(u, &msg, ignore, NULL);
    /* A message that is not found has expired, or went with its chat. Other entries cannot be deleted. */
    return fault == FAULT_NONE || (fault == FAULT_NOT_FOUND && report->is_message);
}

static bool resolve(cmd_user *u, const cmd_report_ref *ref)
{
    Mesh__ReportDone done = MESH__REPORT_DONE__INIT;
    MESH_MSG(msg, REPORT_DONE, report_done, &done);
    msg.key = done.chat = ref->chat;
    done.seq = ref->seq;
    mesh_fault fault = cmd_user_request(u, &msg, ignore, NULL);
    return fault == FAULT_NONE || fault == FAULT_NOT_FOUND; /* an earlier attempt may have succeeded */
}

cmd_review_result cmd_report_review_close(cmd_user *u, const cmd_report_ref *ref, bool bans, bool deletes)
{
    open_report report = { .ref = ref };
    cmd_review_result result = find(u, &report);
    if (result != CMD_REVIEW_OK) {
        return result;
    }
    if (deletes && cmd_user_leader_level(u, ref->chat) < CMD_REPORT_LEVEL) {
        return CMD_REVIEW_OLD_STORE;
    }
    if (bans && !ban_sender(u, &report)) {
        return CMD_REVIEW_NOT_BANNED;
    }
    if (deletes && !delete_message(u, &report)) {
        return CMD_REVIEW_NOT_DELETED;
    }
    return resolve(u, ref) ? CMD_REVIEW_OK : CMD_REVIEW_NOT_CLOSED;
}
