/* The /push command of `parley chat`: shows the user's registered push devices and the delivery results of recent
 * notifications. */
#include <stdlib.h>
#include <string.h>

#include "command/node/push_format.h"
#include "command/talk/chat/chat_priv.h"
#include "command/talk/term/term.h"

bool talk_chat_do_push(talk_chat *chat, char *rest)
{
    Client__Pushes pushes = CLIENT__PUSHES__INIT;
    if (rest[0]) {
        char *end = rest;
        pushes.seq = rest[0] == '#' ? strtoull(rest + 1, &end, 10) : 0;
        if (pushes.seq == 0 || *end) {
            talk_chat_fail(chat, "usage: /push [#N]");
            return true;
        }
        if (!talk_chat_need_open(chat)) {
            return true;
        }
        pushes.chat = chat->open;
    }
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_PUSHES;
    r.pushes = &pushes;
    talk_chat_request(chat, &r, TALK_PENDING_PUSHES, rest, "");
    return true;
}

static void put_when(const talk_chat *chat, mesh_buf *line, const char *before, uint64_t ts_ms)
{
    char when[7];
    talk_term_when(ts_ms, talk_chat_server_time(chat), when);
    mesh_buf_printf(line, "%s%s", before, when);
}

static void show_device(talk_chat *chat, const Client__RungDevice *device)
{
    mesh_buf *line = talk_chat_begin(chat);
    mesh_buf_printf(line, "  %s  %s ", device->device, cmd_push_format_platform(device->platform));
    talk_term_sanitize(device->app, NULL, line);
    mesh_buf_puts(line, device->sandbox ? " (sandbox)" : "");
    put_when(chat, line, "  registered ", device->registered_ms);
    if (device->rang_ms > 0) {
        put_when(chat, line, ", last notified ", device->rang_ms);
    } else {
        mesh_buf_puts(line, ", never notified");
    }
    if (device->refusals > 0) {
        mesh_buf_printf(line, ", rejected %u times", device->refusals);
        put_when(chat, line, " since ", device->refused_since_ms);
    }
    talk_chat_end(chat);
}

static void show_result(talk_chat *chat, const Client__PushFate *result)
{
    mesh_buf *line = talk_chat_begin(chat);
    put_when(chat, line, "  ", result->ts_ms);
    mesh_buf_printf(line, "  %s  %s", result->device, cmd_push_format_result(result->verdict));
    if (result->verdict == CLIENT__PUSH_VERDICT__PUSH_VERDICT_HELD) {
        put_when(chat, line, " until ", result->until_ms);
    }
    mesh_buf_puts(line, result->reason[0] ? ": " : "");
    talk_term_sanitize(result->reason, NULL, line);
    talk_chat_end(chat);
}

void talk_chat_show_pushes(talk_chat *chat, const Client__PushList *list)
{
    if (strcmp(list->why, "lines") != 0) {
        mesh_buf *line = talk_chat_begin(chat);
        mesh_buf_printf(line, "(%s", cmd_push_format_reason(list->why));
        if (list->until_ms > 0) {
            put_when(chat, line, " until ", list->until_ms);
        }
        mesh_buf_puts(line, ")");
        talk_chat_end(chat);
    } else {
        talk_chat_print(chat, list->n_fates ? "notifications:" : "(no notifications in the last 7 days)");
    }
    for (size_t i = 0; i < list->n_fates; i++) {
        show_result(chat, list->fates[i]);
    }
    if (list->n_devices > 0) {
        talk_chat_print(chat, "push devices:");
    }
    for (size_t i = 0; i < list->n_devices; i++) {
        show_device(chat, list->devices[i]);
    }
}
