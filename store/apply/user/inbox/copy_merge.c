/* Merges two copies of a message by version. */
#include "store/apply/user/inbox/copy_merge.h"

#include <string.h>

#include "mesh/msg/stream_entry.h"
#include "mesh/version.h"
#include "store/apply/common/entry_resolve.h"

bool store_copy_merge_is_change(const Mesh__Entry *entry)
{
    return entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED ||
           (entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && entry->n_users == 0);
}

uint64_t store_copy_merge_target_seq(const Mesh__Entry *entry)
{
    if (store_copy_merge_is_change(entry)) {
        return entry->ref_seq;
    }
    return entry->quote != NULL && !entry->quote->closed ? entry->quote->seq : 0;
}

Mesh__Entry store_copy_merge_target(const Mesh__Entry *entry)
{
    Mesh__Entry part = MESH__ENTRY__INIT;
    part.seq = store_copy_merge_target_seq(entry);
    if (entry->kind == MESH__ENTRY_KIND__ENTRY_EDITED) {
        store_entry_resolve_copy_text(&part, entry);
    } else if (entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED) {
        part.deleted = true;
    } else if (entry->quote != NULL) {
        part.sender = entry->quote->sender;
        part.sender_name = entry->quote->sender_name;
        part.sender_alias = entry->quote->sender_alias;
        part.body = entry->quote->body;
        part.deleted = entry->quote->deleted;
        part.edited_seq = entry->quote->edited_seq;
        part.expires_ms = entry->quote->expires_ms;
        part.via = entry->quote->via;
    }
    return part;
}

static bool is_partial(const Mesh__Entry *copy)
{
    return copy->kind == MESH__ENTRY_KIND__ENTRY_NONE;
}

/* Scores how much of a message a copy contains, to choose between two copies of the same version. For example, a copy
 * that was built from the excerpt quoted in a reply scores lower, because it lacks the mentions and the edit time. */
static size_t completeness(const Mesh__Entry *copy)
{
    return copy->body.len + strlen(copy->metadata) + copy->n_mentions + (copy->mention_all ? 1 : 0) +
           (copy->edited_ms != 0 ? 1 : 0);
}

/* Returns true if the two edits have different timestamps. In that case the timestamps decide their order, because seqs
 * are less reliable. Salvaging a damaged database can lose entries, whose seqs are then reused, so a later edit can get
 * a lower seq than a lost one. */
static bool differ_in_time(const Mesh__Entry *a, const Mesh__Entry *b, uint32_t level)
{
    return level >= STORE_GROUP_LEVEL_OPERATIONS && a->edited_ms != 0 && b->edited_ms != 0 &&
           a->edited_ms != b->edited_ms;
}

static bool has_better_text(const Mesh__Entry *a, const Mesh__Entry *b, uint32_t level)
{
    if (a->deleted || b->deleted) {
        return !b->deleted;
    }
    if (differ_in_time(a, b, level)) {
        return a->edited_ms > b->edited_ms;
    }
    if (a->edited_seq == b->edited_seq && mesh_stream_entry_is_open(a) != mesh_stream_entry_is_open(b) &&
        a->edited_ms != b->edited_ms) {
        return mesh_stream_entry_is_open(b); /* moderation can make the final text shorter than an earlier one */
    }
    return a->edited_seq != b->edited_seq ? a->edited_seq > b->edited_seq : completeness(a) > completeness(b);
}

static bool merge_sender(Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level)
{
    bool learns = copy->sender[0] == '\0' && other->sender[0] != '\0';
    bool erases =
        copy->sender_name[0] != '\0' && other->sender_name[0] == '\0' && strcmp(copy->sender, other->sender) == 0;
    if (learns || erases) {
        copy->sender = other->sender;
        copy->sender_name = other->sender_name;
        copy->sender_alias = other->sender_alias;
    }
    bool learns_agent =
        level >= STORE_GROUP_LEVEL_V2_1 && !copy->deleted && copy->via[0] == '\0' && other->via[0] != '\0';
    if (learns_agent) {
        copy->via = other->via;
    }
    return learns || erases || learns_agent;
}

/* Returns true if the copy has the message's real list of mentions. The list is missing if the text was taken from a
 * reply's quote, or if the delivery left out the text and mentions (store_entry_resolve_withhold). */
static bool knows_mentions(const Mesh__Entry *copy)
{
    if (copy->edited_seq == 0) {
        return !is_partial(copy) && !copy->deleted;
    }
    return copy->edited_ms != 0 && (copy->body.len > 0 || copy->n_mentions > 0 || copy->mention_all);
}

static bool mentions(const Mesh__Entry *copy, const char *user)
{
    size_t i = 0;
    while (i < copy->n_mentions && strcmp(copy->mentions[i], user) != 0) {
        i++;
    }
    return i < copy->n_mentions;
}

/* Removes from `copy` the mentions that `other` lacks, and returns true if it removed any. Both hold the same
 * version of the message, so a mention can be missing only because that user was erased. */
static bool merge_mentions(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other)
{
    size_t n = 0, before = copy->n_mentions;
    char **both = mesh_arena_alloc(arena, (before + 1) * sizeof *both);
    for (size_t i = 0; i < before; i++) {
        if (mentions(other, copy->mentions[i])) {
            both[n++] = copy->mentions[i];
        }
    }
    copy->mentions = both;
    copy->n_mentions = n;
    return n < before;
}

/* Both hold the same version, but a delivery may have omitted the annotations (store_entry_resolve_withhold). */
static bool merge_annotations(Mesh__Entry *copy, const Mesh__Entry *other)
{
    if (other->n_patched_keys <= copy->n_patched_keys) {
        return false;
    }
    copy->metadata = other->metadata;
    copy->n_patched_keys = other->n_patched_keys;
    copy->patched_keys = other->patched_keys;
    return true;
}

static bool merge_fields(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level)
{
    bool changed = merge_sender(copy, other, level);
    if (level >= STORE_GROUP_LEVEL_CHANNELS && copy->edited_seq == other->edited_seq && knows_mentions(copy) &&
        knows_mentions(other) && copy->body.len == other->body.len && !differ_in_time(copy, other, level)) {
        changed = merge_annotations(copy, other) || changed;
        return (copy->n_mentions > 0 && merge_mentions(arena, copy, other)) || changed;
    }
    if (!has_better_text(other, copy, level)) {
        return changed;
    }
    store_entry_resolve_update_copy(arena, copy, other);
    return true;
}

/* Returns true if `part` describes a different, earlier message than the complete copy `whole`. `part` was built from a
 * reply, edit or deletion, which cannot be older than its own message. If it is older than `whole`, its message was
 * lost when a damaged database was salvaged, and `whole` reused the seq. */
static bool predates(const Mesh__Entry *part, const Mesh__Entry *whole)
{
    return is_partial(part) && !is_partial(whole) && part->id != 0 && part->id < whole->id;
}

/* Merges two partial copies (see copy_merge.h). Each has the ID of the reply, edit or deletion that supplied its text.
 * `copy` takes the later of the two IDs. However, if `copy` has the better text, it keeps its own ID, so that the ID
 * still identifies the source of the text. */
static bool merge_parts(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level)
{
    bool later = level >= STORE_GROUP_LEVEL_CHANNELS && other->id > copy->id && !has_better_text(copy, other, level);
    copy->id = later ? other->id : copy->id;
    return merge_fields(arena, copy, other, level) || later;
}

bool store_copy_merge(mesh_arena *arena, Mesh__Entry *copy, const Mesh__Entry *other, uint32_t level)
{
    if (predates(other, copy)) {
        return false;
    }
    if (predates(copy, other)) {
        *copy = *other;
        return true;
    }
    if (is_partial(copy) && is_partial(other)) {
        return merge_parts(arena, copy, other, level);
    }
    if (is_partial(copy)) {
        const Mesh__Entry part = *copy;
        *copy = *other;
        (void)merge_fields(arena, copy, &part, level);
        return true;
    }
    if (is_partial(other) || other->id == copy->id) {
        return merge_fields(arena, copy, other, level);
    }
    bool later = other->id > copy->id;
    *copy = later ? *other : *copy;
    return later;
}
