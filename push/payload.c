/* Builds the service-independent content of a push notification: a preview or a message count. */
#include "push/payload.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/id.h"
#include "mesh/base/num.h"
#include "mesh/text/media_type.h"
#include "mesh/text/utf8.h"
#include "push/template.h"
#include "push/text.h"

void push_payload_hash(const char *device, const char *id, char out[PUSH_PAYLOAD_HASH + 1])
{
    uint8_t hash[crypto_hash_sha256_BYTES];
    crypto_hash_sha256_state state;
    crypto_hash_sha256_init(&state);
    crypto_hash_sha256_update(&state, (const uint8_t *)device, strlen(device) + 1);
    crypto_hash_sha256_update(&state, (const uint8_t *)id, strlen(id));
    crypto_hash_sha256_final(&state, hash);
    sodium_bin2hex(out, PUSH_PAYLOAD_HASH + 1, hash, PUSH_PAYLOAD_HASH / 2);
}

/* Returns true if the notification may show a preview of the chat's newest message. The message must be plain text, not
 * encrypted or structured content. A muted chat gets no preview: only a mention of the user triggers its notification,
 * and the newest message may not be the one with the mention. A reply in a followed thread is the exception. */
static bool shows(const Mesh__PushChat *chat, mesh_ms wall)
{
    const Mesh__Entry *entry = chat->last;
    return entry && (chat->muted_until_ms <= (uint64_t)wall || chat->thread != 0) &&
           entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT && (entry->body.len > 0 || entry->n_attachments > 0) &&
           (entry->content_type[0] == '\0' || mesh_media_type_is(entry->content_type, "text/plain")) &&
           (entry->body.len == 0 || mesh_utf8_valid(entry->body.data, entry->body.len, NULL));
}

static bool is_named_group(const Mesh__PushChat *chat)
{
    return chat && chat->kind == MESH__CHAT_KIND__CHAT_GROUP && chat->name[0] != '\0';
}

/* Writes the message's text, or else a paperclip and the name of its first file. */
static void message_text(const Mesh__Entry *entry, char text[PUSH_PAYLOAD_BODY_MAX + 1])
{
    if (entry->body.len == 0) {
        mesh_utf8_format(text, PUSH_PAYLOAD_BODY_MAX + 1, "📎 %s", entry->attachments[0]->name);
        return;
    }
    size_t n = mesh_utf8_whole((const char *)entry->body.data, mesh_min(entry->body.len, PUSH_PAYLOAD_BODY_MAX));
    for (size_t i = 0; i < n; i++) {
        text[i] = entry->body.data[i] == 0 ? ' ' : (char)entry->body.data[i];
    }
    text[n] = '\0';
}

/* Writes the author's name, and that of the agent that wrote the text. A symbol needs no translation. */
static void author_text(const Mesh__Entry *entry, char text[PUSH_PAYLOAD_BODY_MAX + 1])
{
    const char *name = entry->sender_name[0] != '\0' ? entry->sender_name : mesh_qid_bare(entry->sender);
    if (entry->via[0] != '\0') {
        mesh_utf8_format(text, PUSH_PAYLOAD_BODY_MAX + 1, "%s (🤖 %s)", name, entry->via);
    } else {
        mesh_utf8_format(text, PUSH_PAYLOAD_BODY_MAX + 1, "%s", name);
    }
}

static void preview(const Mesh__PushChat *chat, push_payload *note)
{
    const Mesh__Entry *entry = chat->last;
    char text[PUSH_PAYLOAD_BODY_MAX + 1], sender[PUSH_PAYLOAD_BODY_MAX + 1], count[16];
    author_text(entry, sender);
    message_text(entry, text);
    snprintf(count, sizeof count, "%u", chat->messages);
    bool group = is_named_group(chat);
    const push_template_values values = { sender, group ? chat->name : sender, text, count, entry->metadata };
    const char *title = note->style.title ? note->style.title : "{chat}";
    const char *body = note->style.body ? note->style.body : group ? "{sender}: {text}" : "{text}";
    (void)push_template_render(title, &values, note->title, sizeof note->title);
    (void)push_template_render(body, &values, note->body, sizeof note->body);
}

static void identify_chat(const Mesh__PushJob *job, const Mesh__PushChat *chat, const char *device, push_payload *note)
{
    push_payload_hash(device, mesh_qid_bare(chat->chat), note->chat);
    note->per_chat = push_policy_is_per_chat(job);
    if (note->per_chat) {
        memcpy(note->tag, note->chat, sizeof note->tag);
    }
    if (job->chat_ids && chat->last) {
        mesh_utf8_format(note->chat_id, sizeof note->chat_id, "%s", mesh_qid_bare(chat->chat));
        note->seq = chat->last->seq;
        note->thread = chat->thread;
    }
}

static void count_text(const Mesh__PushJob *job, const push_count *count, push_payload *note)
{
    push_text_kind kind = count->chats == 1 ? PUSH_TEXT_MANY : PUSH_TEXT_CHATS;
    if (count->messages <= 1) {
        kind = count->messages == 0 ? PUSH_TEXT_TEST : count->mentions == 1 ? PUSH_TEXT_MENTION : PUSH_TEXT_ONE;
    }
    push_text_print(job->wishes ? job->wishes->locale : "", kind, count->messages, count->chats, note->body,
                    sizeof note->body);
}

void push_payload_build(const Mesh__PushJob *job, const push_count *count, const Mesh__PushDevice *device,
                        const push_styles *styles, bool previews, mesh_ms ttl, mesh_ms wall, push_payload *note)
{
    *note = (push_payload){ .badge = job->badge,
                            .threads = job->threads,
                            .ttl = mesh_later(count->newest + ttl - wall, 0) };
    push_payload_hash(device->device, mesh_qid_bare(job->user), note->tag);
    if (job->clear) {
        note->silent = true;
        note->ttl = mesh_earlier(ttl, PUSH_PAYLOAD_SILENT_MS);
        return;
    }
    note->style =
        push_style_find(styles, job->user, job->wishes ? job->wishes->locale : "", is_named_group(count->last));
    if (count->last) {
        identify_chat(job, count->last, device->device, note);
    }
    note->count = note->per_chat ? count->messages : job->badge;
    bool allowed = job->default_previews || (previews && job->wishes && job->wishes->previews);
    if (count->last && allowed && shows(count->last, wall)) {
        preview(count->last, note);
    }
    if (note->body[0] == '\0') {
        count_text(job, count, note);
    }
}
