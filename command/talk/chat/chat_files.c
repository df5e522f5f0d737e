/* /send and /save in `parley chat`. This file makes the requests, and shell.c transfers the bytes (transfer.h).
 *
 *   /send: an `upload` request, the transfer, then a `send` request.
 *   /save: a `history` request for the message, then a `download` request and a transfer for each of its files.
 *
 * Other commands wait until these steps have finished, so the open chat does not change. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "command/talk/chat/chat_priv.h"
#include "command/talk/term/term.h"
#include "mesh/base/alloc.h"
#include "mesh/text/utf8.h"

#define FILES_MAX 10 /* attachments per message */
/* Maximum length of a file name. The file system allows 255 bytes; the rest is reserved for adding a number to the
 * name. */
#define NAME_BYTES 240
#define EXTENSION_MAX 16

struct talk_files {
    bool upload;
    char *path;   /* the file to send, or the directory to save in */
    uint64_t seq; /* the message whose files are saved */
    size_t n, at; /* the number of files, and the current one */
    struct {
        char *ref, *name;
        uint64_t size;
    } file[FILES_MAX];
};

void talk_files_end(talk_chat *chat)
{
    talk_files *f = chat->files;
    if (!f) {
        return;
    }
    for (size_t i = 0; i < f->n; i++) {
        free(f->file[i].ref);
        free(f->file[i].name);
    }
    free(f->path);
    free(f);
    chat->files = NULL;
}

static talk_files *begin(talk_chat *chat, const char *path)
{
    talk_files_end(chat);
    chat->files = mesh_alloc(sizeof *chat->files);
    chat->files->path = mesh_strdup(path);
    return chat->files;
}

static void request(talk_chat *chat, Client__Request *r)
{
    unsigned failed = chat->failed;
    talk_chat_request(chat, r, TALK_PENDING_FILE, chat->files->path, "");
    if (chat->failed != failed) {
        talk_files_end(chat);
    }
}

/* ---- sending ---- */

static const char *content_type(const char *name)
{
    static const char *const types[][2] = {
        { ".png", "image/png" },   { ".jpg", "image/jpeg" },      { ".jpeg", "image/jpeg" },
        { ".gif", "image/gif" },   { ".webp", "image/webp" },     { ".mp4", "video/mp4" },
        { ".webm", "video/webm" }, { ".mp3", "audio/mpeg" },      { ".ogg", "audio/ogg" },
        { ".m4a", "audio/mp4" },   { ".wav", "audio/wav" },       { ".txt", "text/plain" },
        { ".log", "text/plain" },  { ".pdf", "application/pdf" }, { ".zip", "application/zip" },
    };
    const char *dot = strrchr(name, '.');
    for (size_t i = 0; dot && i < sizeof types / sizeof *types; i++) {
        if (strcasecmp(dot, types[i][0]) == 0) {
            return types[i][1];
        }
    }
    return "application/octet-stream";
}

bool talk_chat_do_send(talk_chat *chat, char *rest)
{
    Client__Upload upload = CLIENT__UPLOAD__INIT;
    const char *problem = rest[0] ? chat->conf.measure(rest, &upload.size) : NULL;
    if (!rest[0]) {
        talk_chat_fail(chat, "usage: /send FILE");
    } else if (problem) {
        talk_chat_fail(chat, "cannot send %s: %s", rest, problem);
    } else if (chat->open_peer[0] || talk_chat_need_open(chat)) {
        const char *slash = strrchr(rest, '/');
        talk_files *f = begin(chat, rest);
        f->upload = true;
        f->n = 1;
        f->file[0].name = mesh_strdup(slash ? slash + 1 : rest);
        f->file[0].size = upload.size;
        upload.chat = chat->open;
        upload.to = chat->open_peer;
        upload.content_type = (char *)content_type(f->file[0].name);
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_UPLOAD;
        r.upload = &upload;
        request(chat, &r);
    }
    return true;
}

static void send_message(talk_chat *chat, const talk_files *f)
{
    char msg_id[33], text[300];
    client_session_msg_id(chat->session, msg_id);
    Client__Attachment attachment = CLIENT__ATTACHMENT__INIT, *list = &attachment;
    attachment.ref = f->file[0].ref;
    attachment.name = f->file[0].name;
    attachment.content_type = (char *)content_type(attachment.name);
    attachment.size = f->file[0].size;
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = chat->open;
    send.to = chat->open_peer;
    send.client_msg_id = msg_id;
    send.attachments = &list;
    send.n_attachments = 1;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_SEND;
    r.send = &send;
    mesh_utf8_format(text, sizeof text, "attached: %s", attachment.name);
    talk_chat_request(chat, &r, TALK_PENDING_SEND, text, msg_id);
}

/* ---- saving ---- */

bool talk_chat_do_save(talk_chat *chat, char *rest)
{
    if (!talk_chat_need_open(chat)) {
        return true;
    }
    uint64_t seq = talk_chat_take_number(chat, &rest, talk_chat_room(chat, chat->open)->last_file);
    if (seq > 0) {
        begin(chat, rest[0] ? rest : ".")->seq = seq;
        Client__History history = CLIENT__HISTORY__INIT;
        history.chat = chat->open;
        history.before = seq + 1;
        history.limit = 1;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_HISTORY;
        r.history = &history;
        request(chat, &r);
    }
    return true;
}

/* Makes the file name that the sender chose safe to use. The result cannot leave the directory, be a hidden file or
 * look like a command-line option. It has no Unicode bidirectional controls, which could disguise its extension. */
static char *safe_name(const char *sent)
{
    mesh_buf visible = { 0 };
    talk_term_sanitize(sent, NULL, &visible);
    mesh_buf_put(&visible, "", 1);
    const char *given = (const char *)visible.data;
    char name[NAME_BYTES + 1];
    const char *dot = strrchr(given, '.');
    const char *extension = strlen(given) > NAME_BYTES && dot && strlen(dot) <= EXTENSION_MAX ? dot : "";
    mesh_utf8_format(name, sizeof name - strlen(extension), "%s", given[0] ? given : "file");
    memcpy(name + strlen(name), extension, strlen(extension) + 1);
    for (char *c = name; *c; c++) {
        if (*c == '/' || (c == name && (*c == '.' || *c == '-'))) {
            *c = '_';
        }
    }
    mesh_buf_fini(&visible);
    return mesh_strdup(name);
}

static void request_download(talk_chat *chat, const talk_files *f)
{
    Client__Download download = CLIENT__DOWNLOAD__INIT;
    download.chat = chat->open;
    download.seq = f->seq;
    download.ref = f->file[f->at].ref;
    Client__Request r = CLIENT__REQUEST__INIT;
    r.body_case = CLIENT__REQUEST__BODY_DOWNLOAD;
    r.download = &download;
    request(chat, &r);
}

static void on_page(talk_chat *chat, talk_files *f, const Client__Page *page)
{
    const Client__Message *m = page->n_messages > 0 && page->messages[0]->seq == f->seq ? page->messages[0] : NULL;
    for (size_t i = 0; m && i < m->n_attachments && f->n < FILES_MAX; i++) {
        if (!m->attachments[i]->preview) {
            f->file[f->n].ref = mesh_strdup(m->attachments[i]->ref);
            f->file[f->n].name = safe_name(m->attachments[i]->name);
            f->file[f->n++].size = m->attachments[i]->size;
        }
    }
    if (f->n > 0) {
        request_download(chat, f);
    } else {
        talk_chat_fail(chat, "message #%llu has no files", (unsigned long long)f->seq);
        talk_files_end(chat);
    }
}

/* ---- both directions ---- */

static void on_link(talk_chat *chat, talk_files *f, const Client__Link *link)
{
    if (f->upload) {
        f->file[0].ref = mesh_strdup(link->ref);
    }
    const talk_file_job job = { .upload = f->upload,
                                .url = link->url,
                                .path = f->path,
                                .name = f->file[f->at].name,
                                .content_type = content_type(f->file[f->at].name),
                                .size = f->file[f->at].size,
                                .write_once = link->write_once };
    if (chat->conf.tty) {
        talk_chat_print(chat, "(%s %s)", f->upload ? "uploading" : "downloading", job.name);
    }
    chat->conf.transfer(chat->conf.arg, &job);
}

void talk_files_on_answer(talk_chat *chat, const Client__Event *event)
{
    talk_files *f = chat->files;
    if (!f) {
        return;
    }
    if (event->body_case == CLIENT__EVENT__BODY_PAGE && f->n == 0) {
        on_page(chat, f, event->page);
    } else if (event->body_case == CLIENT__EVENT__BODY_LINK && f->n > 0) {
        on_link(chat, f, event->link);
    } else {
        talk_chat_fail(chat, "cannot %s %s: %s", f->upload ? "send" : "save", f->n ? f->file[f->at].name : "the files",
                       event->body_case == CLIENT__EVENT__BODY_ERROR ? event->error->message : "unexpected response");
        talk_files_end(chat);
    }
}

void talk_chat_transferred(talk_chat *chat, const char *path, const char *error)
{
    talk_files *f = chat->files;
    if (error) {
        talk_chat_fail(chat, "cannot %s %s: %s", f->upload ? "send" : "save", path, error);
    } else if (f->upload) {
        send_message(chat, f);
    } else {
        talk_chat_print(chat, "(saved %s)", path);
    }
    if (!error && ++f->at < f->n) {
        request_download(chat, f);
    } else {
        talk_files_end(chat);
    }
}
