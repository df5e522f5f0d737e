/* mesh/link/link_audit.c: writes what operators do at this node into its log, as lines `event=audit`.
 * mesh/link/link_receive.c shows every message that an operator may send, mesh/link/link.c every frame that goes back.
 *
 * An action has a line when it is asked for, with result=asked, and one with its answer: so one that is never answered
 * has a line, too. A command that reads page by page, or asks again, has another line only when the result is another.
 */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "mesh/fault.h"
#include "mesh/link/link_priv.h"
#include "mesh/log.h"

typedef struct deed {
    const char *action; /* NULL: not worth a line */
    const char *on;
    uint64_t number; /* of a message or a slot; 0: none */
} deed;

static deed of_command(const Mesh__Operate *command)
{
    static const struct {
        Mesh__OperateOp op;
        const char *action;
    } names[] = {
        { MESH__OPERATE_OP__OPERATE_DRAIN, "drain" },         { MESH__OPERATE_OP__OPERATE_TRANSFER, "transfer-leader" },
        { MESH__OPERATE_OP__OPERATE_REMOVE, "remove-store" }, { MESH__OPERATE_OP__OPERATE_ADD, "add-store" },
        { MESH__OPERATE_OP__OPERATE_SESSIONS, "sessions" },
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (names[i].op == command->op) {
            return (deed){ names[i].action, command->node, 0 };
        }
    }
    return (deed){ NULL, "", 0 };
}

static deed deed_of(const Mesh__Msg *msg)
{
    switch (msg->body_case) {
    case MESH__MSG__BODY_OPERATE:
        return of_command(msg->operate);
    case MESH__MSG__BODY_SLOT_MOVE:
        return (deed){ "move-slot", "", msg->slot_move->slot };
    case MESH__MSG__BODY_REVOKE:
        return (deed){ "revoke", msg->revoke->user, 0 };
    case MESH__MSG__BODY_ERASE:
        return (deed){ msg->erase->look ? NULL : "erase", msg->erase->user, 0 };
    case MESH__MSG__BODY_STATE_ASK:
        return (deed){ msg->state_ask->session == 0 ? "backup" : NULL, "", 0 };
    case MESH__MSG__BODY_REPORTS_READ:
        return (deed){ "reports", "", 0 };
    case MESH__MSG__BODY_REPORT_DONE:
        return (deed){ "report-done", msg->report_done->chat, msg->report_done->seq };
    case MESH__MSG__BODY_STATE_READ:
        return (deed){ "export", msg->state_read->user, 0 };
    case MESH__MSG__BODY_USER_CHATS:
        return (deed){ "export", msg->user_chats->user, 0 };
    case MESH__MSG__BODY_HISTORY:
        return (deed){ "export", msg->history->chat, 0 };
    case MESH__MSG__BODY_PUSH_ASK:
        return (deed){ msg->push_ask->test ? "push-test" : "push-why", msg->push_ask->user, 0 };
    default:
        return (deed){ NULL, "", 0 };
    }
}

static void write_deed(mesh_link_deed *d, const char *result)
{
    d->result = result;
    (void)mesh_log_audit(STDERR_FILENO, "by=%s action=%s on=%s result=%s", d->by, d->action, d->on, result);
}

void mesh_link_audit_asked(mesh_link_peer *peer, const Mesh__Msg *msg)
{
    mesh_link_deed *last = &peer->deed;
    deed d = deed_of(msg);
    char on[LINK_DEED_ON];
    if (d.action == NULL) {
        return;
    }
    if (d.number != 0) {
        (void)snprintf(on, sizeof on, "%s%s%" PRIu64, d.on, d.on[0] != '\0' ? "#" : "", d.number);
    } else {
        (void)snprintf(on, sizeof on, "%s", d.on);
    }
    last->corr = msg->corr;
    if (last->action == NULL || strcmp(last->action, d.action) != 0 || strcmp(last->on, on) != 0) {
        last->action = d.action;
        memcpy(last->on, on, sizeof on);
        write_deed(last, "asked");
    }
}

void mesh_link_audit_answered(mesh_link *link, mesh_link_peer *peer, mesh_slice frame)
{
    mesh_frame_reader reader;
    Mesh__Msg *msg;
    if (peer->deed.corr == 0 || mesh_frame_open(&reader, frame) != MESH_OK) {
        return;
    }
    mesh_arena_reset(link->arena);
    while (peer->deed.corr != 0 && mesh_frame_next(&reader, link->arena, &msg, NULL) == MESH_OK) {
        if (msg->corr == peer->deed.corr) {
            bool refused = msg->body_case == MESH__MSG__BODY_FAULT;
            const char *result = refused ? mesh_fault_get(msg->fault->code)->name : "done";
            peer->deed.corr = 0;
            if (strcmp(result, peer->deed.result) != 0) {
                write_deed(&peer->deed, result);
            }
        }
    }
}
