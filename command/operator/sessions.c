/* Lists a user's sessions for the console. Queries all routers, because after a ring change the user may have sessions
 * on more than one router. */
#include "command/operator/sessions.h"

#include "mesh/wire/wire.h"

typedef struct sessions_query {
    const mesh_conf *conf;
    const cmd_view *view;
    const char *user;
    mesh_buf *out;
    mesh_ms until; /* response deadline; 0 until the requests are sent */
    uint64_t corr;
    size_t open; /* number of routers that have not responded */
} sessions_query;

static void on_message(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_time now, mesh_out *out)
{
    sessions_query *q = arg;
    (void)from;
    (void)now;
    (void)out;
    if (msg->corr != q->corr) {
        return;
    }
    q->open--;
    if (msg->body_case == MESH__MSG__BODY_STATS_TEXT) {
        mesh_buf_printf(q->out, "%s%s", q->out->data[q->out->size - 1] == '[' ? "" : ",", msg->stats_text->text);
    }
}

static bool turn(void *arg, mesh_time now, mesh_out *out)
{
    sessions_query *q = arg;
    if (q->until != 0) {
        return q->open > 0 && now.mono < q->until;
    }
    Mesh__Operate command = MESH__OPERATE__INIT;
    command.op = MESH__OPERATE_OP__OPERATE_SESSIONS;
    command.node = (char *)(uintptr_t)q->user;
    MESH_MSG(msg, OPERATE, operate, &command);
    msg.corr = q->corr = (uint64_t)now.wall;
    q->until = now.mono + CMD_SESSIONS_MS;
    for (size_t i = 0; i < mesh_conf_nodes(q->conf); i++) {
        if (mesh_conf_node(q->conf, (mesh_peer)i)->role == MESH_ROUTER &&
            (q->view == NULL || cmd_view_node(q->view, (mesh_peer)i)->up)) {
            mesh_out_put(out, (mesh_peer)i, &msg);
            q->open++;
        }
    }
    return true;
}

void cmd_sessions(cmd_operator *op, const cmd_view *view, const char *user, mesh_buf *out)
{
    sessions_query q = { .conf = cmd_operator_conf(op), .view = view, .user = user, .out = out };
    const cmd_operator_task task = { on_message, turn, &q };
    mesh_buf_puts(out, "[");
    cmd_operator_run(op, &task);
    mesh_buf_puts(out, "]");
}
