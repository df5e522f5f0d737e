/* Status bar of `parley chat`, shown above the input line: the other user's presence, the typing indicator, the
 * user's own status and unread counts. shell.c refreshes it after each event loop iteration. */
#include "command/talk/chat/chat_priv.h"

static void part(mesh_buf *out, const mesh_buf *text)
{
    if (text->size > 0) {
        mesh_buf_puts(out, out->size ? "  |  " : "");
        mesh_buf_put(out, text->data, text->size);
    }
}

static void put_other(const talk_chat *chat, mesh_buf *out)
{
    const talk_room *room = chat->open[0] ? mesh_table_get(chat->rooms, mesh_table_str(chat->open)) : NULL;
    const char *peer = room ? room->peer : chat->open_peer;
    if (chat->typing_user[0]) {
        mesh_buf_printf(out, "@%s is typing", chat->typing_user);
    } else if (peer[0]) {
        mesh_buf_printf(out, "@%s: ", peer);
        if (!talk_presence_put(chat, peer, out)) {
            mesh_buf_clear(out); /* The user's presence is unknown. */
        }
    }
}

static void put_self(const talk_chat *chat, mesh_buf *out)
{
    mesh_buf_puts(out, "you: ");
    if (!talk_status_put(chat, out)) {
        mesh_buf_clear(out);
    }
}

void talk_chat_put_bar(const talk_chat *chat, mesh_buf *out)
{
    void (*const parts[])(const talk_chat *chat, mesh_buf *out) = { put_other, put_self, talk_unread_put };
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++) {
        mesh_buf text = { 0 };
        parts[i](chat, &text);
        part(out, &text);
        mesh_buf_fini(&text);
    }
}
