/* Applies the response to a channel read (ChannelPage) in three steps. It stops delivery to the viewers that may
 * have lost access, sends the new entries, and then activates new viewers. Sending an event can close a session,
 * which removes that session's viewer from its list, so the loops here must allow for that. */
#include "edge/channel/posts.h"

#include <stdlib.h>
#include <string.h>

#include "edge/common/features.h"
#include "edge/common/metrics.h"
#include "edge/session/client_event.h"
#include "edge/session/core_state.h"
#include "edge/session/user_ban.h"
#include "mesh/base/num.h"

/* ---- events ---- */

typedef struct shared_event { /* a `posts` event that is encoded at most once per codec */
    Client__Posts posts;
    mesh_buf encoded[2]; /* indexed by edge_codec_kind */
} shared_event;

static shared_event event_new(const edge_channel *channel)
{
    shared_event event = { .posts = CLIENT__POSTS__INIT };
    event.posts.chat = edge_client_event_bare(channel->chat);
    return event;
}

static void event_fini(shared_event *event)
{
    mesh_buf_fini(&event->encoded[EDGE_JSON]);
    mesh_buf_fini(&event->encoded[EDGE_PROTOBUF]);
}

static void event_send(const mesh_turn *turn, edge_core *core, shared_event *shared, edge_session *s)
{
    mesh_buf *encoded = &shared->encoded[s->codec];
    if (encoded->size == 0) {
        Client__Event event = CLIENT__EVENT__INIT;
        event.body_case = CLIENT__EVENT__BODY_POSTS;
        event.posts = &shared->posts;
        edge_codec_put_event(s->codec, &event, encoded);
    }
    edge_session_put_ready(turn, core, s, mesh_buf_slice(encoded));
}

/* Returns the mute or ban to report to a viewer that the store has just checked, or NULL if there is nothing to report.
 */
static const Mesh__Restriction *update_restriction(edge_viewer *viewer, const Mesh__ChannelPage *page)
{
    static const Mesh__Restriction lifted = MESH__RESTRICTION__INIT;
    const bool was_restricted = viewer->restricted;
    size_t i = 0;
    while (i < page->n_restrictions && strcmp(page->restrictions[i]->user, viewer->session->user) != 0) {
        i++;
    }
    viewer->restricted = i < page->n_restrictions;
    return viewer->restricted ? page->restrictions[i] : was_restricted && page->channel ? &lifted : NULL;
}

/* Like event_send. If `restriction` is not NULL, the session gets its own copy of the event, which includes it. */
static void event_send_with(const mesh_turn *turn, edge_core *core, shared_event *shared, edge_session *s,
                            const Mesh__Restriction *restriction)
{
    shared_event own = { .posts = shared->posts };
    own.posts.restriction = edge_user_ban_restriction(turn->arena, restriction);
    event_send(turn, core, restriction != NULL ? &own : shared, s);
    event_fini(&own);
}

/* ---- loss of access ---- */

typedef struct user_set {
    char **users; /* sorted */
    size_t n;
} user_set;

static int by_id(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

static user_set set_of(mesh_arena *arena, char *const *users, size_t n)
{
    user_set set = { mesh_arena_alloc(arena, (n + 1) * sizeof *users), n };
    for (size_t i = 0; i < n; i++) {
        set.users[i] = users[i];
    }
    qsort(set.users, n, sizeof *users, by_id);
    return set;
}

static bool set_has(user_set set, const edge_viewer *viewer)
{
    return bsearch(&viewer->session->user, set.users, set.n, sizeof *set.users, by_id) != NULL;
}

/* Removes viewers from the list channel->viewers[state], and sends each one a `posts` event with `ended` set. `users`
 * selects the viewers to remove. NULL selects the whole list, and means that the chat is not a channel. The event then
 * goes only to the viewers that had seen the chat as a channel (`in_channel`). */
static void end_viewers(const mesh_turn *turn, edge_core *core, edge_channel *channel, edge_viewer_state state,
                        const user_set *users, const Mesh__ChannelPage *page)
{
    shared_event ended = event_new(channel);
    ended.posts.ended = true;
    for (edge_viewer *viewer = TAILQ_FIRST(&channel->viewers[state]), *next; viewer != NULL; viewer = next) {
        next = TAILQ_NEXT(viewer, link);
        if (users != NULL && !set_has(*users, viewer)) {
            continue;
        }
        bool notify = viewer->in_channel || users != NULL;
        edge_viewer_remove(core, viewer);
        edge_viewer_set_in_channel(core, viewer, users != NULL);
        if (notify) {
            event_send_with(turn, core, &ended, viewer->session, update_restriction(viewer, page));
        }
    }
    event_fini(&ended);
}

/* Stops sending posts to the sessions of users that the store reports as removed, and queues a new permission check for
 * each session. The sessions are not dropped yet, because the user may have joined again, or non-members may be allowed
 * to read the channel. */
static void suspend_removed(const mesh_turn *turn, edge_channel *channel, const Mesh__ChannelPage *page)
{
    if (page->n_removed == 0 && page->n_removed_guests == 0) {
        return;
    }
    user_set removed = set_of(turn->arena, page->removed, page->n_removed);
    user_set guests = set_of(turn->arena, page->removed_guests, page->n_removed_guests);
    for (edge_viewer *viewer = TAILQ_FIRST(&channel->viewers[EDGE_VIEWER_ACTIVE]), *next; viewer != NULL;
         viewer = next) {
        next = TAILQ_NEXT(viewer, link);
        if (set_has(removed, viewer) || (viewer->session->guest && set_has(guests, viewer))) {
            edge_viewer_move(viewer, EDGE_VIEWER_JOINING);
        }
    }
}

/* Sets `silent` for the viewers in the list channel->viewers[state], which the store has just checked. */
static void mark_silent(edge_channel *channel, edge_viewer_state state, user_set silent)
{
    for (edge_viewer *viewer = TAILQ_FIRST(&channel->viewers[state]); viewer != NULL;
         viewer = TAILQ_NEXT(viewer, link)) {
        viewer->silent = set_has(silent, viewer);
    }
}

/* Returns true if every viewer needs a new permission check, because users may have lost access without being listed in
 * page->removed. That can happen after a `rules` entry (a change of the chat's rules) in two ways. The entry may have
 * restricted a public channel to its members. Or the chat was temporarily a group, and the store does not record
 * removals from groups. */
static bool needs_recheck(const edge_channel *channel, const Mesh__ChannelPage *page)
{
    uint64_t skipped_to = page->n_entries > 0 ? page->entries[0]->seq - 1 : page->last_seq;
    if (skipped_to > channel->seq && skipped_to > channel->checked_seq) {
        /* Retention deleted entries that this edge never saw. One of them may have changed the chat's rules. */
        return true;
    }
    for (size_t i = 0; i < page->n_entries; i++) {
        const Mesh__Entry *entry = page->entries[i];
        if (entry->seq > channel->checked_seq && entry->kind == MESH__ENTRY_KIND__ENTRY_RULES) {
            return true;
        }
    }
    return page->recheck;
}

/* ---- posts ---- */

/* Adds the entries after the seq `after`, in the form `form`. */
static void add_messages(mesh_arena *arena, const Mesh__ChannelPage *page, uint64_t after, edge_form form,
                         Client__Posts *posts)
{
    posts->n_messages = 0;
    posts->messages = mesh_arena_alloc(arena, (page->n_entries + 1) * sizeof *posts->messages);
    for (size_t i = 0; i < page->n_entries; i++) {
        const Mesh__Entry *entry = page->entries[i];
        if (entry->seq <= after) {
            continue;
        }
        /* A "delete for me" entry, written while the chat was still a group, concerns only one user. Send it in the
         * plain form, which omits the details. */
        bool is_private = entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED && entry->n_users > 0;
        Client__Message *message = posts->messages[posts->n_messages++] = mesh_arena_alloc(arena, sizeof *message);
        edge_client_event_message(arena, entry, is_private ? EDGE_FORM_PLAIN : form, message);
        after = entry->seq;
    }
}

/* Returns a hash of the post's reaction counts, which is 0 if it has none. */
static uint64_t digest_of(const edge_core *core, const Mesh__PostReactions *post)
{
    uint64_t digest = 0;
    for (size_t i = 0; i < post->n_reactions; i++) {
        digest += (mesh_id_hash(mesh_conf_hash_key(core->conf), post->reactions[i]->reaction) | 1) *
                  post->reactions[i]->count;
    }
    return digest;
}

static uint64_t sent_digest(const edge_channel *channel, uint64_t seq)
{
    for (size_t i = 0; i < EDGE_CHANNEL_REACTED_MAX; i++) {
        if (channel->reacted[i].seq == seq) {
            return channel->reacted[i].digest;
        }
    }
    return 0;
}

/* Adds the member, viewer and reaction counts that have changed since they were last sent. */
static void add_counts(mesh_arena *arena, const edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page,
                       Client__Posts *posts)
{
    if (!channel->reads_counts) {
        return;
    }
    posts->member_count = page->member_count != channel->member_count ? page->member_count : 0;
    channel->member_count = page->member_count;
    uint32_t viewers = page->other_viewers + edge_viewer_count(channel);
    posts->viewer_count = viewers != channel->viewer_count ? viewers : 0;
    channel->viewer_count = viewers;
    struct edge_channel_reacted reacted[EDGE_CHANNEL_REACTED_MAX] = { { 0 } };
    posts->reactions = mesh_arena_alloc(arena, EDGE_CHANNEL_REACTED_MAX * sizeof *posts->reactions);
    for (size_t i = 0; i < page->n_reactions && i < EDGE_CHANNEL_REACTED_MAX; i++) {
        const Mesh__PostReactions *from = page->reactions[i];
        if (from->seq > channel->seq) {
            continue; /* the viewers do not have this post yet */
        }
        reacted[i] = (struct edge_channel_reacted){ from->seq, digest_of(core, from) };
        if (reacted[i].digest != sent_digest(channel, from->seq)) {
            Client__PostReactions *to = posts->reactions[posts->n_reactions++] = mesh_arena_alloc(arena, sizeof *to);
            client__post_reactions__init(to);
            to->seq = from->seq;
            to->n_reactions = from->n_reactions;
            to->reactions = edge_client_event_reactions(arena, from->reactions, from->n_reactions);
        }
    }
    memcpy(channel->reacted, reacted, sizeof reacted);
}

static void send_posts(const mesh_turn *turn, edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page)
{
    const uint64_t before = channel->seq;
    shared_event event = event_new(channel);
    add_messages(turn->arena, page, before, EDGE_FORM_THREADS, &event.posts);
    /* If the store returned no new entries, retention has deleted any up to page->last_seq that this edge has not sent.
     * Skip past them. */
    size_t n = event.posts.n_messages;
    channel->seq = n > 0 ? event.posts.messages[n - 1]->seq : page->last_seq;
    add_counts(turn->arena, core, channel, page, &event.posts);
    event.posts.last_seq = channel->seq;
    if (channel->seq == before && event.posts.member_count == 0 && event.posts.viewer_count == 0 &&
        event.posts.n_reactions == 0) {
        return;
    }
    shared_event without_threads = { .posts = event.posts };
    add_messages(turn->arena, page, before, EDGE_FORM_FULL, &without_threads.posts);
    for (edge_viewer *viewer = TAILQ_FIRST(&channel->viewers[EDGE_VIEWER_ACTIVE]), *next; viewer != NULL;
         viewer = next) {
        next = TAILQ_NEXT(viewer, link);
        if (edge_sendq_size(&viewer->session->queue) > EDGE_SENDQ_MAX) {
            /* This client reads too slowly, so skip the event and make the viewer repeat its permission check. After
             * that check, `admit` sends the client the channel's last_seq. The client can thus detect the gap even if
             * no further post arrives. */
            edge_viewer_move(viewer, EDGE_VIEWER_JOINING);
            mesh_stats_add(core->stats, EDGE_METRIC_CHANNEL_SKIPPED, 1);
        } else {
            mesh_stats_add(core->stats, EDGE_METRIC_CHANNEL_POSTS, event.posts.n_messages);
            bool has_threads = (viewer->session->features & EDGE_FEATURE_THREADS) != 0;
            event_send(turn, core, has_threads ? &event : &without_threads, viewer->session);
        }
    }
    event_fini(&event);
    event_fini(&without_threads);
}

/* Activates the new viewers that have passed the permission check. Sends each one the seq after which it will receive
 * posts, unless the client is already at that seq. */
static void admit(const mesh_turn *turn, edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page)
{
    shared_event first = event_new(channel);
    first.posts.last_seq = channel->seq;
    first.posts.member_count = channel->member_count;
    first.posts.viewer_count = channel->viewer_count;
    edge_viewer *viewer;
    while ((viewer = TAILQ_FIRST(&channel->viewers[EDGE_VIEWER_CHECKING])) != NULL) {
        edge_viewer_move(viewer, EDGE_VIEWER_ACTIVE);
        edge_viewer_set_in_channel(core, viewer, true);
        bool is_current = viewer->known != 0 && viewer->known == channel->seq;
        viewer->known = 0;
        const Mesh__Restriction *restriction = update_restriction(viewer, page);
        if (!is_current) {
            event_send_with(turn, core, &first, viewer->session, restriction);
        }
    }
    event_fini(&first);
}

static void apply_no_channel(const mesh_turn *turn, edge_core *core, edge_channel *channel,
                             const Mesh__ChannelPage *page)
{
    for (edge_viewer_state state = EDGE_VIEWER_CHECKING; state < EDGE_VIEWER_STATES; state++) {
        /* The chat is not a channel, so stop watching it for these sessions. The loop skips EDGE_VIEWER_JOINING. Those
         * sessions may have opened the chat after the store responded, when it may already have become a channel. The
         * next ChannelRead request decides for them. */
        end_viewers(turn, core, channel, state, NULL, page);
    }
    channel->known = false;
}

void edge_posts_apply(const mesh_turn *turn, edge_core *core, edge_channel *channel, const Mesh__ChannelPage *page)
{
    if (!page->channel) {
        apply_no_channel(turn, core, channel, page);
        return;
    }
    /* Start from the channel's latest entry on the first read, and after a restore or recovery, which can reuse seqs.
     * All viewers are then treated as new. */
    const bool has_new_era = page->era != channel->era;
    channel->era = page->era;
    if (!channel->known || has_new_era || page->last_seq < channel->seq || page->removals < channel->removals) {
        channel->known = true;
        channel->seq = channel->checked_seq = page->last_seq;
        edge_viewer_move_all(channel, EDGE_VIEWER_ACTIVE, EDGE_VIEWER_JOINING);
        edge_viewer_move_all(channel, EDGE_VIEWER_HELD, EDGE_VIEWER_JOINING);
        edge_viewer_move_all(channel, EDGE_VIEWER_RECHECKING, EDGE_VIEWER_CHECKING);
    }
    channel->head = page->last_seq > channel->head ? page->last_seq : channel->head;
    channel->removals = page->removals;
    suspend_removed(turn, channel, page);
    if (needs_recheck(channel, page)) {
        channel->checked_seq = page->last_seq;
        edge_viewer_move_all(channel, EDGE_VIEWER_ACTIVE, EDGE_VIEWER_HELD);
    }
    if (page->n_denied > 0) {
        user_set denied = set_of(turn->arena, page->denied, page->n_denied);
        end_viewers(turn, core, channel, EDGE_VIEWER_RECHECKING, &denied, page);
        end_viewers(turn, core, channel, EDGE_VIEWER_CHECKING, &denied, page);
    }
    user_set silent = set_of(turn->arena, page->silent, page->n_silent);
    mark_silent(channel, EDGE_VIEWER_RECHECKING, silent);
    mark_silent(channel, EDGE_VIEWER_CHECKING, silent);
    edge_viewer_move_all(channel, EDGE_VIEWER_RECHECKING, EDGE_VIEWER_ACTIVE);
    /* If any viewer is HELD (waiting for another permission check), send no posts yet. No post is lost, because the
     * next read returns the same entries again. */
    if (TAILQ_EMPTY(&channel->viewers[EDGE_VIEWER_HELD])) {
        send_posts(turn, core, channel, page);
    }
    admit(turn, core, channel, page);
}
