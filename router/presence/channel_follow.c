/* Tracks which edges subscribe to which channels. Announces each channel's head (its last seq) to those edges, at a
 * limited rate. */
#include "router/presence/channel_follow.h"

#include <sys/queue.h>

#include "mesh/base/alloc.h"
#include "mesh/base/table.h"

typedef struct follower { /* one edge that follows one channel */
    struct followed *channel;
    mesh_peer edge;
    uint32_t viewers;
    mesh_ms until;
    TAILQ_ENTRY(follower) of_channel, by_expiry;
} follower;

TAILQ_HEAD(followed_list, followed);

typedef struct followed {
    TAILQ_HEAD(, follower) followers;
    uint64_t head, announced;
    /* The list that the channel is in: router_follows.due or router_follows.cooling. NULL if the channel has had no
     * recent entries. */
    struct followed_list *list;
    mesh_ms cool_at; /* while in the `cooling` list: the earliest time of the next announcement */
    TAILQ_ENTRY(followed) link;
    char chat[];
} followed;

struct router_follows {
    mesh_table *channels;
    TAILQ_HEAD(, follower) by_expiry;
    size_t n_followers;
    struct followed_list due;     /* channels to announce now */
    struct followed_list cooling; /* channels that were just announced and must wait, ordered by cool_at */
};

router_follows *router_channel_follow_new(const mesh_conf *conf)
{
    router_follows *all = mesh_alloc(sizeof *all);
    all->channels = mesh_table_new(mesh_conf_hash_key(conf));
    TAILQ_INIT(&all->by_expiry);
    TAILQ_INIT(&all->due);
    TAILQ_INIT(&all->cooling);
    return all;
}

static void move(followed *channel, struct followed_list *to)
{
    if (channel->list != NULL) {
        TAILQ_REMOVE(channel->list, channel, link);
    }
    channel->list = to;
    if (to != NULL) {
        TAILQ_INSERT_TAIL(to, channel, link);
    }
}

static void drop(router_follows *all, follower *f)
{
    followed *channel = f->channel;
    TAILQ_REMOVE(&all->by_expiry, f, by_expiry);
    TAILQ_REMOVE(&channel->followers, f, of_channel);
    all->n_followers--;
    free(f);
    if (TAILQ_EMPTY(&channel->followers)) {
        move(channel, NULL);
        mesh_table_remove(all->channels, mesh_table_str(channel->chat));
        free(channel);
    }
}

/* Drops the subscriptions that have expired at `now`. Returns the time of the next expiry. */
static mesh_ms expire(router_follows *all, mesh_ms now)
{
    follower *f = TAILQ_FIRST(&all->by_expiry);
    while (f != NULL && f->until <= now) {
        follower *next = TAILQ_NEXT(f, by_expiry);
        drop(all, f);
        f = next;
    }
    return f != NULL ? f->until : MESH_NEVER;
}

void router_channel_follow_free(router_follows **all_p)
{
    (void)expire(*all_p, MESH_NEVER);
    mesh_table_destroy(&(*all_p)->channels);
    free(*all_p);
    *all_p = NULL;
}

static follower *add(router_follows *all, followed *channel, const char *chat, mesh_peer edge)
{
    if (channel == NULL) {
        size_t size = strlen(chat) + 1;
        channel = mesh_alloc(sizeof *channel + size);
        memcpy(channel->chat, chat, size);
        TAILQ_INIT(&channel->followers);
        mesh_table_put(all->channels, mesh_table_str(channel->chat), channel);
    }
    follower *f = mesh_alloc(sizeof *f);
    f->channel = channel;
    f->edge = edge;
    TAILQ_INSERT_TAIL(&channel->followers, f, of_channel);
    all->n_followers++;
    return f;
}

void router_channel_follow_handle(router_core *core, mesh_peer from, const Mesh__Msg *msg)
{
    router_follows *all = core->follows;
    if (strcmp(msg->key, msg->follow->chat) != 0) {
        mesh_stats_add(core->stats, ROUTER_STAT_MALFORMED, 1);
        return;
    }
    followed *channel = mesh_table_get(all->channels, mesh_table_str(msg->key));
    follower *f = channel != NULL ? TAILQ_FIRST(&channel->followers) : NULL;
    while (f != NULL && f->edge != from) {
        f = TAILQ_NEXT(f, of_channel);
    }
    if (f == NULL && (msg->follow->off || all->n_followers >= ROUTER_FOLLOW_MAX)) {
        return;
    }
    if (msg->follow->off) {
        drop(all, f);
        return;
    }
    if (f != NULL) {
        TAILQ_REMOVE(&all->by_expiry, f, by_expiry);
    } else {
        f = add(all, channel, msg->key, from);
    }
    f->viewers = msg->follow->viewers;
    f->until = core->now.mono + ROUTER_FOLLOW_VALID_MS;
    TAILQ_INSERT_TAIL(&all->by_expiry, f, by_expiry);
}

size_t router_channel_follow_edges(const router_core *core, const char *chat, mesh_peer *edges)
{
    const followed *channel = mesh_table_get(core->follows->channels, mesh_table_str(chat));
    size_t n = 0;
    for (follower *f = channel != NULL ? TAILQ_FIRST(&channel->followers) : NULL; f != NULL;
         f = TAILQ_NEXT(f, of_channel)) {
        edges[n++] = f->edge;
    }
    return n;
}

uint32_t router_channel_follow_viewers(const router_core *core, const char *chat, mesh_peer except)
{
    const followed *channel = mesh_table_get(core->follows->channels, mesh_table_str(chat));
    uint32_t viewers = 0;
    for (follower *f = channel != NULL ? TAILQ_FIRST(&channel->followers) : NULL; f != NULL;
         f = TAILQ_NEXT(f, of_channel)) {
        viewers += f->edge != except ? f->viewers : 0;
    }
    return viewers;
}

void router_channel_follow_sent(router_core *core, const Mesh__Sent *sent)
{
    /* The table holds only channels that an edge follows. */
    router_follows *all = core->follows;
    followed *channel = all->n_followers > 0 ? mesh_table_get(all->channels, mesh_table_str(sent->chat)) : NULL;
    if (channel == NULL || sent->seq == channel->head) {
        return;
    }
    /* Record the channel's latest seq. Restoring a backup can move the seq backwards, so accept a lower one too. But
     * never replace a higher seq that has yet to be announced to the edges. */
    if (sent->seq > channel->head || channel->head == channel->announced) {
        channel->head = sent->seq;
    }
    if (channel->list == NULL) {
        move(channel, &all->due);
    }
}

static void announce_channel(const mesh_turn *turn, router_core *core, followed *channel,
                             router_follow_announce *announce)
{
    Mesh__ChannelHead *head = mesh_arena_alloc(turn->arena, sizeof *head);
    mesh__channel_head__init(head);
    head->chat = channel->chat;
    head->seq = channel->announced = channel->head;
    for (const follower *f = TAILQ_FIRST(&channel->followers); f != NULL; f = TAILQ_NEXT(f, of_channel)) {
        announce(turn, core, f->edge, head);
    }
    channel->cool_at = turn->now.mono + ROUTER_FOLLOW_GAP_MS;
    move(channel, &core->follows->cooling);
}

mesh_ms router_channel_follow_turn(const mesh_turn *turn, router_core *core, router_follow_announce *announce)
{
    router_follows *all = core->follows;
    mesh_ms next = expire(all, turn->now.mono);
    followed *channel;
    while ((channel = TAILQ_FIRST(&all->cooling)) != NULL && channel->cool_at <= turn->now.mono) {
        move(channel, channel->head != channel->announced ? &all->due : NULL);
    }
    for (unsigned n = 0; n < ROUTER_FOLLOW_PER_TURN && (channel = TAILQ_FIRST(&all->due)) != NULL; n++) {
        announce_channel(turn, core, channel, announce);
    }
    mesh_stats_set(core->stats, ROUTER_STAT_FOLLOWS, all->n_followers);
    if (!TAILQ_EMPTY(&all->due)) {
        return turn->now.mono;
    }
    return (channel = TAILQ_FIRST(&all->cooling)) != NULL ? mesh_earlier(next, channel->cool_at) : next;
}
