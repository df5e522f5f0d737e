/* Fills gaps in a user's inbox. If the inbox's shard was restored or salvaged, it may have lost chat entries that it
 * had acknowledged. Those entries are no longer in the outbox, so they are read from the chat and sent again.
 *
 * The outbox does not wait for acknowledgements of the resent entries. An inbox accepts entries only in order, so if
 * it accepts the delivery that follows them, they have all arrived. */
#include <string.h>

#include "mesh/base/num.h"
#include "store/apply/model/metrics.h"
#include "store/apply/read/read.h"
#include "store/outbox/outbox_state.h"

#define GAP_ENTRIES 256 /* maximum missing entries sent at a time */

typedef struct lagging {
    const store_member *member;
    Mesh__Recipient *recipient; /* this user's item in the delivery's recipient list */
    uint64_t have;              /* the last seq in this user's inbox once the entries sent so far have arrived */
    uint64_t next;              /* the seq that this user needs next; UINT64_MAX if none */
} lagging;

static uint64_t next_of(const store_member *member, uint64_t have)
{
    uint64_t next = store_member_next(member, have);
    return next == 0 ? UINT64_MAX : next;
}

static Mesh__Recipient *recipient_of(const store_share *share, const char *user)
{
    size_t i = 0;
    while (i < share->n_users && strcmp(share->users[i]->user, user) != 0) {
        i++;
    }
    return i < share->n_users ? share->users[i] : NULL;
}

static size_t find_lagging(const store_share *share, const store_chat *chat, const Mesh__Delivered *delivered,
                           lagging *who)
{
    size_t n = 0;
    for (size_t g = 0; g < delivered->n_gaps && n < share->n_users; g++) {
        const Mesh__Gap *gap = delivered->gaps[g];
        Mesh__Recipient *recipient = recipient_of(share, gap->user);
        if (recipient != NULL) {
            const store_member *member = store_chat_member(chat, gap->user);
            /* Skip the entries that have expired or were offloaded. */
            uint64_t after = mesh_max(gap->expected, mesh_max(chat->expired_seq, chat->cold_seq));
            who[n++] = (lagging){ member, recipient, gap->expected, next_of(member, after) };
        }
    }
    return n;
}

static uint64_t lowest_next(const lagging *who, size_t n, uint64_t end)
{
    uint64_t seq = end;
    for (size_t i = 0; i < n; i++) {
        seq = who[i].next < seq ? who[i].next : seq;
    }
    return seq;
}

/* Sends all parts of the entry at once. Returns the bytes sent. */
static size_t put_parts(const store_outbox *ob, size_t route, Mesh__Deliver deliver, mesh_out *out)
{
    const Mesh__Entry *whole = deliver.entry;
    store_outbox_part part = { 0 };
    size_t bytes = 0;
    do {
        Mesh__Entry entry = *whole;
        store_outbox_narrow(&entry, &part);
        deliver.entry = &entry;
        MESH_MSG(msg, DELIVER, deliver, &deliver);
        msg.epoch = mesh_ring_epoch(ob->fsm->ring);
        mesh_out_put(out, store_outbox_router_of(ob, route), &msg);
        bytes += mesh_wire_size(&msg);
        part.first = part.next;
    } while (part.next != 0);
    return bytes;
}

/* Sends chat entry `seq` to each user in `who` whose next missing entry is `seq`. Returns the bytes sent. If the chat
 * no longer has that entry (store_entry_log_missing), the users skip it. This leaves no gap, because each delivery
 * names as its predecessor (`prev`) the last entry that the user really has. */
static size_t fill_one(store_outbox *ob, const store_delivery *d, uint64_t seq, lagging *who, size_t n, mesh_out *out)
{
    Mesh__Recipient *users = mesh_arena_alloc(ob->arena, n * sizeof *users);
    Mesh__Deliver deliver = MESH__DELIVER__INIT;
    deliver.users = mesh_arena_alloc(ob->arena, n * sizeof *deliver.users);
    deliver.entry = store_outbox_entry(ob, d->chat, seq);
    for (size_t i = 0; i < n; i++) {
        if (who[i].next != seq) {
            continue;
        }
        who[i].next = next_of(who[i].member, seq);
        if (deliver.entry != NULL) {
            Mesh__Recipient *user = &users[deliver.n_users];
            mesh__recipient__init(user);
            user->user = who[i].recipient->user;
            user->prev = who[i].have;
            who[i].have = seq;
            deliver.users[deliver.n_users++] = user;
        }
    }
    if (deliver.entry == NULL) {
        return 0;
    }
    mesh_stats_add(ob->fsm->stats, STORE_M_GAP_SENT, 1);
    return put_parts(ob, d->route, deliver, out);
}

/* Sends the entries that the users in `who` are missing, up to GAP_ENTRIES and STORE_PAGE_BYTES. Returns true if all
 * missing entries were sent. */
static bool fill(store_outbox *ob, const store_delivery *d, lagging *who, size_t n, mesh_out *out)
{
    size_t bytes = 0;
    for (unsigned sent = 0; sent < GAP_ENTRIES && bytes < STORE_PAGE_BYTES && ob->fsm->error == MESH_OK; sent++) {
        uint64_t seq = lowest_next(who, n, d->seq);
        if (seq == d->seq) {
            break;
        }
        bytes += fill_one(ob, d, seq, who, n, out);
    }
    for (size_t i = 0; i < n; i++) {
        Mesh__Recipient *to = who[i].recipient;
        *(to->update_only ? &to->span_end : &to->prev) = who[i].have;
    }
    return lowest_next(who, n, d->seq) == d->seq && ob->fsm->error == MESH_OK;
}

void store_outbox_fill(store_outbox *ob, store_delivery *d, const Mesh__Delivered *delivered, bool again, mesh_time now,
                       mesh_out *out)
{
    store_chat *chat;
    mesh_arena_reset(ob->arena);
    const store_share *share = store_outbox_share_again(ob, d->chat, d->seq, d->route);
    if (share == NULL || !store_outbox_reachable(ob, d->route) ||
        store_chats_get(ob->fsm->chats, d->chat, &chat) != MESH_OK) {
        return;
    }
    lagging *who = mesh_arena_alloc(ob->arena, share->n_users * sizeof *who);
    bool whole = fill(ob, d, who, find_lagging(share, chat, delivered, who), out);
    Mesh__Entry *entry = again && whole ? store_outbox_entry(ob, d->chat, d->seq) : NULL;
    if (entry != NULL) {
        store_outbox_narrow(entry, &d->part);
        store_outbox_put(ob, d, share, entry, now, out);
    }
}
