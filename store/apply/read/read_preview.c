/* Reads the content of push notification previews. */
#include "store/apply/read/read_preview.h"

#include <string.h>

#include "mesh/base/num.h"
#include "mesh/msg/stream_entry.h"
#include "mesh/text/media_type.h"
#include "mesh/text/utf8.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/common/entry.h"
#include "store/apply/user/push.h"
#include "store/apply/user/state/block_policy.h"

#define SEARCH_ENTRIES 16 /* a notice names the channel's last entry, and the post may be this far before it */

/* Only plain text is previewed, never encrypted or other content types. A disappearing message is not previewed
 * either, because the notification would outlive it. */
static bool may_preview(const Mesh__Entry *entry)
{
    return entry->expires_ms == 0 && !entry->off && !entry->deleted && !entry->chat_encrypted &&
           (entry->content_type[0] == '\0' || mesh_media_type_is(entry->content_type, "text/plain"));
}

static uint64_t seq_of(const Mesh__Entry *entry)
{
    const Mesh__ChannelNotice *notice = entry->channel_notice;
    if (notice != NULL) {
        const uint64_t post_seq = notice->post_seq != 0 ? notice->post_seq : notice->last_seq;
        return notice->mention_seq != 0 ? notice->mention_seq : post_seq;
    }
    if (entry->thread_state != NULL) {
        return entry->thread_state->alert_seq;
    }
    return entry->ends_stream ? entry->ref_seq : entry->seq;
}

static void put_file_name(mesh_arena *arena, char *name, Mesh__Entry *to)
{
    Mesh__Attachment *file = mesh_arena_alloc(arena, sizeof *file);
    mesh__attachment__init(file);
    file->name = name;
    to->attachments = mesh_arena_alloc(arena, sizeof *to->attachments);
    to->attachments[to->n_attachments++] = file;
}

Mesh__Entry *store_read_preview_strip(mesh_arena *arena, const Mesh__Entry *entry, store_preview preview)
{
    Mesh__Entry *to = mesh_arena_alloc(arena, sizeof *to);
    mesh__entry__init(to);
    to->seq = seq_of(entry);
    to->ts_ms = entry->ts_ms;
    to->kind = entry->ends_stream ? MESH__ENTRY_KIND__ENTRY_TEXT : entry->kind;
    to->sender = entry->sender;
    to->sender_name = entry->sender_name;
    to->via = entry->via;
    to->content_type = entry->content_type;
    if (preview == STORE_PREVIEW_NONE || !may_preview(entry)) {
        return to;
    }
    to->metadata = entry->metadata;
    to->body = entry->body;
    if (to->body.len > STORE_PUSH_PREVIEW) {
        to->body.len = mesh_utf8_whole((const char *)to->body.data, STORE_PUSH_PREVIEW);
    }
    if (preview == STORE_PREVIEW_TEXT_AND_FILES && entry->n_attachments > 0) {
        put_file_name(arena, entry->attachments[0]->name, to);
    }
    return to;
}

/* Returns NULL if the entry has expired or is in cold storage. */
static Mesh__Entry *read_entry(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, store_on_cold on_cold,
                               uint64_t seq)
{
    Mesh__Entry *entry = NULL;
    mesh_err err =
        seq > chat->expired_seq ? store_entry_read_row(fsm, arena, chat->id, seq, on_cold, &entry) : MESH_NOT_FOUND;
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    return err == MESH_OK ? entry : NULL;
}

static const Mesh__Entry *newest_post(store_fsm *fsm, mesh_arena *arena, const store_chat *chat, store_on_cold on_cold,
                                      uint64_t upto)
{
    for (uint64_t back = 0; back < mesh_min(upto, SEARCH_ENTRIES); back++) {
        const Mesh__Entry *entry = read_entry(fsm, arena, chat, on_cold, upto - back);
        if (entry != NULL && (entry->silent || entry->thread_only)) {
            continue;
        }
        if (entry == NULL || mesh_stream_entry_completes(entry)) {
            return entry != NULL && entry->ends_stream ? read_entry(fsm, arena, chat, on_cold, entry->ref_seq) : entry;
        }
        if (entry->kind == MESH__ENTRY_KIND__ENTRY_TEXT) {
            return entry->stream == MESH__STREAM_STATE__STREAM_OPEN ? NULL : entry;
        }
    }
    return NULL;
}

void store_read_preview_fill(store_fsm *fsm, mesh_arena *arena, store_on_cold on_cold, Mesh__PushLookup *lookup)
{
    char *name = store_chats_name(fsm->chats, lookup->chat, arena, &lookup->name_author);
    lookup->name = name != NULL ? name : lookup->name;
    if (name == NULL || lookup->seq == 0) {
        return;
    }
    store_chat *chat;
    mesh_err err = store_chats_get(fsm->chats, lookup->chat, &chat);
    fsm->error = err == MESH_OK || err == MESH_NOT_FOUND ? fsm->error : MESH_CORRUPT;
    if (err == MESH_OK && !chat->deleted && store_subscriber_get(fsm, arena, chat, lookup->user) != NULL) {
        const Mesh__Entry *post = newest_post(fsm, arena, chat, on_cold, lookup->seq);
        lookup->post = post != NULL ? store_read_preview_strip(arena, post, STORE_PREVIEW_TEXT_AND_FILES) : NULL;
    }
}

char *store_read_preview_name(store_fsm *fsm, mesh_arena *arena, const Mesh__PushLookup *found)
{
    static char none[] = "";
    store_user *user;
    bool is_blocked = false;
    if (found->name_author[0] != '\0' &&
        (store_users_get(fsm->users, found->user, &user) != MESH_OK ||
         store_block_policy_read(fsm, arena, user, found->name_author, &is_blocked) != MESH_OK)) {
        return none;
    }
    return is_blocked ? none : found->name;
}

void store_read_preview(store_fsm *fsm, mesh_arena *arena, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    answer->body_case = MESH__MSG__BODY_PUSH_FOUND;
    answer->push_found = mesh_arena_alloc(arena, sizeof *answer->push_found);
    *answer->push_found = *msg->push_lookup;
    store_read_preview_fill(fsm, arena, STORE_ON_COLD_FAIL, answer->push_found);
}

bool store_read_preview_validate(const Mesh__Msg *msg)
{
    const Mesh__PushLookup *m = msg->push_lookup;
    return mesh_qid_valid(m->user) && mesh_qid_chat_valid(m->chat) && strcmp(msg->key, m->chat) == 0 && m->post == NULL;
}
