#include "command/size/history.h"

#include <math.h>

#define LENGTH_SIGMA 2.0 /* of the logarithm of a chat's length */
/* The lengths are sampled at these standard scores. The upper bound is higher, because long chats hold most
 * messages. */
#define SCORE_MIN (-5.0)
#define SCORE_STEP 0.01
#define SCORES 1300

#define KEPT_ENTRIES 2 /* the first and the last one (store/apply/chat/messages/cold_select.h) */
#define FILTER_ENTRIES 128

/* A group of one chat's items goes cold once it has `full` of them, or `least` if the first has waited `wait_days`. */
typedef struct group_rule {
    double least, full, wait_days;
} group_rule;

/* The rules of store/cold/range.h. */
static const group_rule block_rule = { .least = 16, .full = 128, .wait_days = 90 };
static const group_rule pack_rule = { .least = 1, .full = 128, .wait_days = 180 };

typedef struct moved {
    double items, groups;
} moved;

/* Returns the share of the groups with this many items that is cold. The others are still too young. */
static double cold_share(const size_input *in, const group_rule *rule, double size, double gap_days)
{
    if (size < rule->least) {
        return 0;
    }
    const double span_days = (size - 1) * gap_days;
    const double first_days = fmax(in->cold_days + span_days, size < rule->full ? rule->wait_days : 0);
    return fmax(0, 1 - (first_days - span_days / 2) / in->days);
}

/* Returns how many of one chat's items are cold, on average over the chats of all ages. */
static moved move_items(const size_input *in, const group_rule *rule, double items, double gap_days)
{
    const double arrivals = 1 + floor(fmax(1, rule->wait_days - in->cold_days) / gap_days);
    const double size = fmin(fmax(arrivals, rule->least), rule->full);
    const double rest = fmod(items, size);
    const double groups = floor(items / size) * cold_share(in, rule, size, gap_days);
    const double last_group = cold_share(in, rule, rest, gap_days);
    return (moved){ .items = groups * size + last_group * rest, .groups = groups + last_group };
}

static void place_messages(const size_input *in, bool has_cold, size_history *h)
{
    double messages = 0, filters = 0;
    moved blocks = { 0 }, packs = { 0 };
    for (unsigned i = 0; i < SCORES; i++) {
        const double score = SCORE_MIN + i * SCORE_STEP;
        const double weight = exp(-score * score / 2);
        const double length = 1 + round((in->chat_messages - 1) * exp(LENGTH_SIGMA * (score - LENGTH_SIGMA / 2)));
        const double chat_filters = floor(length / FILTER_ENTRIES);
        messages += weight * length;
        filters += weight * chat_filters;
        if (has_cold) {
            const double gap_days = in->chat_days / length;
            const moved b = move_items(in, &block_rule, fmax(0, length - KEPT_ENTRIES), gap_days);
            const moved p = move_items(in, &pack_rule, chat_filters, FILTER_ENTRIES * gap_days);
            blocks = (moved){ blocks.items + weight * b.items, blocks.groups + weight * b.groups };
            packs = (moved){ packs.items + weight * p.items, packs.groups + weight * p.groups };
        }
    }
    const double scale = h->stored / messages;
    h->cold = scale * blocks.items;
    h->local = h->stored - h->cold;
    h->blocks = scale * blocks.groups;
    if (h->search_bytes > 0) {
        h->packed = scale * packs.items * FILTER_ENTRIES;
        h->indexed = scale * filters * FILTER_ENTRIES - h->packed;
        h->blocks += scale * packs.groups;
    }
    if (has_cold) {
        h->waiting = h->local - h->stored * in->cold_days / in->days;
    }
}

size_history size_history_of(const size_input *in, const size_costs *costs)
{
    const size_storage_costs *c = &costs->storage;
    const double untimed = in->untimed_ids / 100;
    size_history h = {
        .stored = in->stored > 0 ? in->stored : in->users * in->messages * in->days,
        .message_bytes = costs->disk_message_bytes + untimed * c->untimed_bytes + fmax(0, in->body - costs->body_bytes),
        .search_bytes = in->search_bytes >= 0 ? in->search_bytes : c->search_bytes,
        .cold_message_bytes = c->cold_bytes + fmax(0, in->body - c->cold_body_bytes),
    };
    /* --stored says nothing about the age of the messages. */
    place_messages(in, in->cold_days > 0 && in->days > in->cold_days && in->stored < 1, &h);
    h.chats = h.stored / in->chat_messages;
    h.hashes = h.cold * untimed;
    h.copy_bytes = h.local * h.message_bytes + h.hashes * c->hash_bytes + h.blocks * c->block_bytes +
                   h.indexed * h.search_bytes + h.chats * c->chat_bytes + in->users * costs->disk_user_bytes;
    h.cold_bytes = h.cold * h.cold_message_bytes + h.packed * h.search_bytes;
    return h;
}
