/* Searches a range of a channel's posts backward. */
#include "store/apply/channel/earlier_posts.h"

#include <string.h>

#include "mesh/msg/content_check.h"
#include "store/apply/common/announcement_list.h"
#include "store/apply/common/entry.h"
#include "store/apply/notice/notice.h"

/* Returns the author if the entry is a post that may notify the subscriber, and otherwise NULL. */
static char *author_of(store_fsm *fsm, const store_chat *chat, const Mesh__Marks *reply, uint64_t seq)
{
    Mesh__Entry *post;
    mesh_arena_reset(fsm->row_arena);
    const mesh_err err = store_entry_read_row(fsm, fsm->row_arena, chat->id, seq, STORE_ON_COLD_SKIP, &post);
    store_notice_count_row(fsm, err == MESH_OK ? mesh_wire_size(post) : 0);
    if (err != MESH_OK && err != MESH_NOT_FOUND) {
        fsm->error = MESH_CORRUPT;
    }
    if (err != MESH_OK || !mesh_content_is_counted(post) || post->deleted || strcmp(post->sender, reply->user) == 0 ||
        strcmp(post->sender, reply->author) == 0) {
        return NULL;
    }
    return mesh_arena_strdup(fsm->arena, post->sender);
}

/* Removes the newest announcement from the range, and returns its seq. Returns 0 if there is none. */
static uint64_t take_announcement(ProtobufCBinaryData announcements, Mesh__EarlierPosts *range)
{
    for (size_t i = store_announcement_list_length(announcements); i-- > 0;) {
        const uint64_t seq = store_announcement_list_at(announcements, i).seq;
        if (seq > range->after_seq && seq <= range->last_announcement_seq) {
            range->last_announcement_seq = seq - 1;
            return seq;
        }
    }
    range->last_announcement_seq = 0;
    return 0;
}

bool store_earlier_posts_is_empty(const Mesh__EarlierPosts *range)
{
    return range->last_announcement_seq <= range->after_seq && range->last_post_seq <= range->after_seq;
}

store_earlier_post store_earlier_posts_find(store_fsm *fsm, const store_chat *chat, const Mesh__Marks *reply,
                                            ProtobufCBinaryData announcements, Mesh__EarlierPosts *range)
{
    while (!store_earlier_posts_is_empty(range) && !store_notice_budget_spent(fsm) && fsm->error == MESH_OK) {
        store_earlier_post post = { .seq = take_announcement(announcements, range) };
        post.is_announcement = post.seq != 0;
        if (!post.is_announcement && range->last_post_seq > range->after_seq) {
            post.seq = range->last_post_seq--;
        }
        post.author = post.seq != 0 ? author_of(fsm, chat, reply, post.seq) : NULL;
        if (post.author != NULL) {
            return post;
        }
    }
    return (store_earlier_post){ 0 };
}
