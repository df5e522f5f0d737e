/* Builds the service-independent content of a push notification: a preview or a message count. */
#include "push/payload.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "mesh/id.h"
#include "mesh/media_type.h"
#include "mesh/num.h"
#include "mesh/utf8.h"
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

/* Appends text to `out`, up to a total of max bytes. Replaces control characters with spaces and truncates at a
 * character boundary. */
static void put_text(char *out, size_t max, const char *text, size_t n)
{
    size_t used = strlen(out);
    size_t fits = mesh_min(n, max - used);
    while (fits < n && fits > 0 && ((uint8_t)text[fits] & 0xc0) == 0x80) {
        fits--; /* do not split a UTF-8 sequence */
    }
    for (size_t i = 0; i < fits; i++) {
        out[used + i] = (uint8_t)text[i] < ' ' || text[i] == 0x7f ? ' ' : text[i];
    }
    out[used + fits] = '\0';
}

/* Returns true if the notification may show a preview of the chat's newest message. The message must be plain text, not
 * encrypted or structured content. A muted chat gets no preview: only a mention of the user triggers its notification,
 * and the newest message may not be the one with the mention. */
static bool shows(const Mesh__PushChat *chat, mesh_ms wall)
{
    const Mesh__Entry *entry = chat->last;
    return entry && chat->muted_until_ms <= (uint64_t)wall && entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT &&
           entry->body.len > 0 &&
           (entry->content_type[0] == '\0' || mesh_media_type_is(entry->content_type, "text/plain")) &&
           mesh_utf8_valid(entry->body.data, entry->body.len, NULL);
}

static void preview(const Mesh__PushChat *chat, push_payload *note)
{
    const Mesh__Entry *entry = chat->last;
    const char *sender = entry->sender_name[0] != '\0' ? entry->sender_name : mesh_qid_bare(entry->sender);
    bool group = chat->kind == MESH__CHAT_KIND__CHAT_GROUP && chat->name[0] != '\0';
    const char *title = group ? chat->name : sender;
    put_text(note->title, PUSH_PAYLOAD_TITLE_MAX, title, strlen(title));
    if (group) {
        put_text(note->body, PUSH_PAYLOAD_BODY_MAX, sender, strlen(sender));
        put_text(note->body, PUSH_PAYLOAD_BODY_MAX, ": ", 2);
    }
    put_text(note->body, PUSH_PAYLOAD_BODY_MAX, (const char *)entry->body.data, entry->body.len);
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
                        bool previews, mesh_ms ttl, mesh_ms wall, push_payload *note)
{
    *note = (push_payload){ .badge = job->badge, .ttl = mesh_later(count->newest + ttl - wall, 0) };
    push_payload_hash(device->device, mesh_qid_bare(job->user), note->tag);
    if (job->clear) {
        note->silent = true;
        note->ttl = mesh_earlier(ttl, PUSH_PAYLOAD_SILENT_MS);
        return;
    }
    if (count->last) {
        push_payload_hash(device->device, mesh_qid_bare(count->last->chat), note->chat);
    }
    if (count->last && previews && job->wishes && job->wishes->previews && shows(count->last, wall)) {
        preview(count->last, note);
    } else {
        count_text(job, count, note);
    }
}
