/* Validates message text, names and attachments, and repairs invalid entries when they are read for delivery. */
#include "mesh/msg/content_check.h"

#include <string.h>

#include "mesh/text/utf8.h"

mesh_text_state mesh_content_text(mesh_slice body)
{
    size_t code_points = 0;
    if (body.size == 0) {
        return MESH_TEXT_VALID;
    }
    if (memchr(body.data, 0, body.size) != NULL || !mesh_utf8_valid(body.data, body.size, &code_points)) {
        return MESH_TEXT_INVALID;
    }
    return code_points > MESH_TEXT_MAX ? MESH_TEXT_TOO_LONG : MESH_TEXT_VALID;
}

bool mesh_content_name(const char *name, size_t max)
{
    size_t n = strlen(name);
    if (n == 0 || n > MESH_NAME_BYTES(max) || !mesh_utf8_valid((const uint8_t *)name, n, NULL)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        unsigned char c = (unsigned char)name[i];
        /* Reject C0 controls, DEL and UTF-8-encoded C1 controls. */
        if (c < 0x20 || c == 0x7f || (c == 0xc2 && (unsigned char)name[i + 1] < 0xa0)) {
            return false;
        }
    }
    return true;
}

static bool longer(const char *s, size_t max)
{
    return strnlen(s, max + 1) > max;
}

bool mesh_content_type(const char *type)
{
    for (const char *c = type; *c != '\0'; c++) {
        if (*c < 0x20 || *c > 0x7e || c - type >= MESH_CONTENT_TYPE_MAX) {
            return false;
        }
    }
    return true;
}

bool mesh_content_metadata(const char *text, size_t max)
{
    size_t n = 0;
    while ((unsigned char)text[n] >= ' ') {
        n++;
    }
    return text[n] == '\0' && (n == 0 || (n <= max && text[0] == '{' && text[n - 1] == '}'));
}

char *mesh_content_metadata_after(const char *current, const char *given)
{
    return (char *)(uintptr_t)(given[0] == '\0' ? current : strcmp(given, "{}") == 0 ? "" : given);
}

bool mesh_content_attachment(const char *ref, const char *name, const char *type)
{
    return ref[0] != '\0' && !longer(ref, MESH_ATTACHMENT_REF) &&
           (name[0] == '\0' || mesh_content_name(name, MESH_ATTACHMENT_NAME)) && mesh_content_type(type);
}

bool mesh_content_reaction(const char *reaction)
{
    return mesh_content_name(reaction, MESH_REACTION_MAX);
}

/* ---- repair ---- */

static bool is_valid_attachment(const Mesh__Attachment *file)
{
    return mesh_content_attachment(file->ref, file->name, file->content_type);
}

/* Drops invalid attachments. Builds a new list, because the old one may be shared. */
static void drop_invalid_attachments(Mesh__Entry *entry, mesh_arena *arena)
{
    size_t good = 0;
    while (good < entry->n_attachments && good < MESH_ATTACHMENTS_MAX &&
           is_valid_attachment(entry->attachments[good])) {
        good++;
    }
    if (good == entry->n_attachments) {
        return;
    }
    Mesh__Attachment **all = entry->attachments;
    size_t n = entry->n_attachments;
    entry->attachments = mesh_arena_alloc(arena, MESH_ATTACHMENTS_MAX * sizeof(Mesh__Attachment *));
    entry->n_attachments = 0;
    for (size_t i = 0; i < n && entry->n_attachments < MESH_ATTACHMENTS_MAX; i++) {
        if (is_valid_attachment(all[i])) {
            entry->attachments[entry->n_attachments++] = all[i];
        }
    }
}

void mesh_content_repair(Mesh__Entry *entry, mesh_arena *arena)
{
    static char plain[] = "text/plain";
    mesh_slice body = { entry->body.data, entry->body.len };
    if (mesh_content_text(body) != MESH_TEXT_VALID) {
        entry->body.data = mesh_arena_alloc_uninit(arena, MESH_UTF8_REPAIRED_MAX(body.size));
        entry->body.len = mesh_utf8_repair(body.data, body.size, MESH_TEXT_MAX, entry->body.data);
    }
    if (!mesh_content_type(entry->content_type)) {
        entry->content_type = plain;
    }
    drop_invalid_attachments(entry, arena);
}

bool mesh_content_timer_valid(uint32_t disappear_s)
{
    return disappear_s == 0 || (disappear_s >= MESH_DISAPPEAR_S_MIN && disappear_s <= MESH_DISAPPEAR_S_MAX);
}

bool mesh_content_poll_valid(const Mesh__Poll *poll)
{
    return poll->options >= MESH_POLL_OPTIONS_MIN && poll->options <= MESH_POLL_OPTIONS_MAX && poll->choices >= 1 &&
           poll->choices <= MESH_POLL_CHOICES_MAX && poll->choices <= poll->options;
}

bool mesh_content_is_ciphertext(const Mesh__Entry *message)
{
    return message->chat_encrypted && strcmp(message->content_type, MESH_CONTENT_ENCRYPTED) == 0;
}

bool mesh_content_recreates(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED && entry->seq > 1;
}

bool mesh_content_announces_encryption(const Mesh__Entry *entry)
{
    return entry->chat_encrypted &&
           (entry->kind == MESH__ENTRY_KIND__ENTRY_CREATED || entry->kind == MESH__ENTRY_KIND__ENTRY_ADDED ||
            entry->kind == MESH__ENTRY_KIND__ENTRY_RULES || entry->chat_deleted);
}
