/* Audit log: writes an `event=audit` line for each operator action on this node. An action is logged when the request
 * arrives (result=asked) and again with the result, so a request that gets no response is recorded too. A `parley`
 * command may repeat a request, to paginate or to retry. A repeat is logged only if its result differs from the
 * previous one. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/link/link_priv.h"
#include "mesh/os/log.h"
#include "mesh/wire/fault.h"

typedef struct audit_action {
    const char *action; /* NULL if the message is not audited */
    const char *on;
    uint64_t number; /* message seq or slot number; 0 if none */
} audit_action;

static audit_action of_command(const Mesh__Operate *command)
{
    static const struct {
        Mesh__OperateOp op;
        const char *action;
    } names[] = {
        { MESH__OPERATE_OP__OPERATE_DRAIN, "drain" },         { MESH__OPERATE_OP__OPERATE_TRANSFER, "transfer-leader" },
        { MESH__OPERATE_OP__OPERATE_REMOVE, "remove-store" }, { MESH__OPERATE_OP__OPERATE_ADD, "add-store" },
        { MESH__OPERATE_OP__OPERATE_SESSIONS, "sessions" },   { MESH__OPERATE_OP__OPERATE_RELOAD, "reload" },
        { MESH__OPERATE_OP__OPERATE_FINALIZE, "finalize" },   { MESH__OPERATE_OP__OPERATE_REBUILD, "rebuild-store" },
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (names[i].op == command->op) {
            return (audit_action){ names[i].action, command->node, 0 };
        }
    }
    return (audit_action){ NULL, "", 0 };
}

static audit_action of_cold_command(const Mesh__ColdCommand *command)
{
    switch (command->op) {
    case MESH__COLD_OP__COLD_OFFLOAD:
        return (audit_action){ "cold-offload", "", 0 };
    case MESH__COLD_OP__COLD_ADOPT:
        return (audit_action){ "cold-adopt", "", 0 };
    case MESH__COLD_OP__COLD_DROP:
        return (audit_action){ "cold-drop", command->segment, 0 };
    default:
        return (audit_action){ NULL, "", 0 };
    }
}

static audit_action of_tenant_set(const Mesh__TenantSet *set)
{
    if (set->erased != MESH__SWITCH__SWITCH_NONE) {
        return (audit_action){ set->erased == MESH__SWITCH__SWITCH_ON ? "tenant-close" : "tenant-reopen", set->name,
                               0 };
    }
    const bool suspends = set->suspended == MESH__SWITCH__SWITCH_ON || set->erasing == MESH__SWITCH__SWITCH_ON;
    const char *other = set->has_plan ? "tenant-plan" : "tenant-resume";
    return (audit_action){ suspends ? "tenant-suspend" : other, set->name, 0 };
}

static audit_action of_revoke(const Mesh__Revoke *revoke)
{
    if (revoke->ban == NULL) {
        return (audit_action){ "revoke", revoke->user, 0 };
    }
    const char *ban = revoke->ban->delete_messages ? "ban-and-clean" : "ban";
    return (audit_action){ revoke->ban->off ? "unban" : ban, revoke->user, 0 };
}

/* The steps of a search count as repeats, and so do the recipients of one message. */
static audit_action of_delivery_query(const Mesh__DeliveryQuery *query)
{
    if (query->step == MESH__DELIVERY_STEP__DELIVERY_CHATS || query->step == MESH__DELIVERY_STEP__DELIVERY_ENTRIES) {
        return (audit_action){ "message-why", query->user, 0 };
    }
    return (audit_action){ "message-why", query->chat, query->seq };
}

static audit_action action_of(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_OPERATE:
        return of_command(msg->operate);
    case MESH__MSG__BODY_COLD_COMMAND:
        return of_cold_command(msg->cold_command);
    case MESH__MSG__BODY_TENANT_SET:
        return of_tenant_set(msg->tenant_set);
    case MESH__MSG__BODY_SLOT_MOVE:
        return (audit_action){ "move-slot", "", msg->slot_move->slot };
    case MESH__MSG__BODY_REVOKE:
        return of_revoke(msg->revoke);
    case MESH__MSG__BODY_ERASE:
        return (audit_action){ msg->erase->look ? NULL : "erase", msg->erase->user, 0 };
    case MESH__MSG__BODY_STATE_ASK:
        return (audit_action){ msg->state_ask->session != 0 ? NULL
                               : msg->state_ask->archive    ? "archive"
                                                            : "backup",
                               "", 0 };
    case MESH__MSG__BODY_TAIL_ASK:
        return (audit_action){ "archive", "", 0 };
    case MESH__MSG__BODY_REPORTS_READ:
        return (audit_action){ "reports", "", 0 };
    case MESH__MSG__BODY_TENANT_SCAN:
        return (audit_action){ msg->tenant_scan->reports ? "reports" : "bans", "", 0 };
    case MESH__MSG__BODY_TENANT_NAMES:
        return (audit_action){ "list", "", 0 };
    case MESH__MSG__BODY_DIRECTORY_SCAN:
        return (audit_action){ "list", msg->directory_scan->tenant, 0 };
    case MESH__MSG__BODY_CHAT_DELETE:
        return (audit_action){ "delete-chat", msg->chat_delete->chat, 0 };
    case MESH__MSG__BODY_CARD_ASK:
    case MESH__MSG__BODY_HEADS: /* without a target, so that the lookups for one list count as repeats */
        return (audit_action){ "names", "", 0 };
    case MESH__MSG__BODY_REPORT_DONE:
        return (audit_action){ "report-done", msg->report_done->chat, msg->report_done->seq };
    case MESH__MSG__BODY_STATE_READ:
        return (audit_action){ "export", msg->state_read->user, 0 };
    case MESH__MSG__BODY_RECORDS_READ:
        return (audit_action){ "export", msg->records_read->chat, 0 };
    case MESH__MSG__BODY_USER_CHATS:
        return (audit_action){ "export", msg->user_chats->user, 0 };
    case MESH__MSG__BODY_HISTORY:
        return (audit_action){ msg->history->around != 0 ? "report-context" : "export", msg->history->chat,
                               msg->history->around };
    case MESH__MSG__BODY_CHANGE:
        return (audit_action){ "delete-message", msg->change->chat, msg->change->seq };
    case MESH__MSG__BODY_DELIVERY_QUERY:
        return of_delivery_query(msg->delivery_query);
    case MESH__MSG__BODY_PUSH_ASK:
        return (audit_action){ msg->push_ask->test ? "push-test" : "push-why", msg->push_ask->user, 0 };
    default:
        return (audit_action){ NULL, "", 0 };
    }
}

/* Returns true if the request is never a poll or a further page. After a success it is then a new action, which the
 * console can send any number of times over one link. */
static bool starts_action(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_REPORTS_READ:
        return msg->reports_read->after.len == 0;
    case MESH__MSG__BODY_DELIVERY_QUERY:
        return msg->delivery_query->first;
    case MESH__MSG__BODY_REVOKE:
        return msg->revoke->ban != NULL;
    case MESH__MSG__BODY_OPERATE:
        return msg->operate->op == MESH__OPERATE_OP__OPERATE_SESSIONS;
    default:
        return false;
    }
}

static void write_entry(mesh_link_audit_entry *d, const char *result)
{
    d->result = result;
    (void)mesh_log_audit(STDERR_FILENO, "by=%s action=%s on=%s result=%s", d->by, d->action, d->on, result);
}

void mesh_link_audit_asked(mesh_link_peer *peer, const Mesh__Msg *msg)
{
    mesh_link_audit_entry *last = &peer->audit;
    audit_action d = action_of(msg);
    char on[LINK_AUDIT_TARGET_MAX];
    if (d.action == NULL) {
        return;
    }
    if (d.number != 0) {
        (void)snprintf(on, sizeof on, "%s%s%" PRIu64, d.on, d.on[0] != '\0' ? "#" : "", d.number);
    } else {
        (void)snprintf(on, sizeof on, "%s", d.on);
    }
    last->corr = msg->corr;
    bool repeats = last->action != NULL && strcmp(last->action, d.action) == 0 && strcmp(last->on, on) == 0;
    if (!repeats || (starts_action(msg) && strcmp(last->result, "done") == 0)) {
        last->action = d.action;
        memcpy(last->on, on, sizeof on);
        write_entry(last, "asked");
    }
}

static const char *result_of(const Mesh__Msg *response)
{
    if (response->body_case == MESH__MSG__BODY_COLD_REPORT) {
        const Mesh__ColdReport *report = response->cold_report;
        return !report->done ? "asked" : report->error[0] != '\0' ? "failed" : "done";
    }
    return response->body_case == MESH__MSG__BODY_FAULT ? mesh_fault_get(response->fault->code)->name : "done";
}

void mesh_link_audit_answered(mesh_link *link, mesh_link_peer *peer, mesh_slice frame)
{
    mesh_frame_reader reader;
    Mesh__Msg *msg;
    if (peer->audit.corr == 0 || mesh_frame_open(&reader, frame) != MESH_OK) {
        return;
    }
    mesh_arena_reset(link->arena);
    while (peer->audit.corr != 0 && mesh_frame_next(&reader, link->arena, &msg, NULL) == MESH_OK) {
        if (msg->corr == peer->audit.corr) {
            const char *result = result_of(msg);
            peer->audit.corr = 0;
            if (strcmp(result, peer->audit.result) != 0) {
                write_entry(&peer->audit, result);
            }
        }
    }
}
