/* The check of `parley doctor` that exactly one shard serves each slot. */
#include <stdlib.h>

#include "command/operator/doctor/diagnosis.h"
#include "command/operator/metrics.h"
#include "command/operator/view.h"
#include "mesh/version.h"

#define SEE "See \"Effects on the rest of the cluster\" in docs/operations/recovery.md."

typedef struct slot_owners {
    uint32_t n, first, last; /* how many shards serve the slot, and the lowest and highest of them */
} slot_owners;

typedef struct census {
    slot_owners slots[MESH_SLOTS];
    uint64_t moving; /* each move can account for one slot, because the leaders report at different times */
} census;

static unsigned long label_number(const cmd_sample *sample, const char *label)
{
    char text[16];
    return strtoul(cmd_metrics_label(sample, label, text, sizeof text), NULL, 10);
}

/* Returns false if the leader runs a release that does not report its slots. */
static bool add_shard(census *c, uint32_t shard, const char *metrics)
{
    cmd_sample range;
    bool has_reported = false;
    c->moving += cmd_metrics_sum(metrics, "parley_store_slot_leaving", NULL);
    while (cmd_metrics_next(&metrics, "parley_store_served", &range)) {
        const unsigned long last = label_number(&range, "last");
        has_reported = true;
        for (unsigned long slot = label_number(&range, "first"); range.value > 0 && slot <= last && slot < MESH_SLOTS;
             slot++) {
            slot_owners *owners = &c->slots[slot];
            if (owners->n++ == 0) {
                owners->first = shard;
            }
            owners->last = shard;
        }
    }
    return has_reported;
}

/* Returns false if the shards cannot be compared now. The checks `cluster` and `recovery` report the lasting causes. */
static bool take_census(const cmd_diagnosis *d, const cmd_view *view, census *c)
{
    for (uint32_t shard = 0; shard < cmd_view_shards(view); shard++) {
        const mesh_peer peer = cmd_view_shard(view, shard)->leader;
        if (peer == MESH_NO_PEER) {
            return false;
        }
        const cmd_node_view *leader = cmd_view_node(view, peer);
        if (leader->is_paused || leader->epoch == 0 || !add_shard(c, shard, d->in->metrics[peer])) {
            return false;
        }
    }
    return true;
}

static void report(cmd_diagnosis *d, const cmd_view *view, const census *c)
{
    unsigned n_shared = 0, n_unserved = 0, shared = 0, unserved = 0;
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        if (c->slots[slot].n > 1 && n_shared++ == 0) {
            shared = slot;
        }
        if (c->slots[slot].n == 0 && n_unserved++ == 0) {
            unserved = slot;
        }
    }
    if (n_shared > c->moving) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "Several shards serve %u of the slots, such as shards %u and %u for slot %u, so backups "
                          "fail. %s " SEE,
                          n_shared, c->slots[shared].first, c->slots[shared].last, shared,
                          cmd_view_level(view) < STORE_GROUP_LEVEL_V2_1
                              ? "The shards repair this after `parley cluster finalize`."
                              : "If this persists, restore the whole cluster.");
    }
    if (n_unserved > c->moving) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "No shard serves %u of the slots, such as slot %u. If this persists, restore the whole "
                          "cluster. " SEE,
                          n_unserved, unserved);
    }
}

void cmd_check_slots(cmd_diagnosis *d)
{
    census c = { 0 };
    cmd_view *view = cmd_view_new(d->in->conf, d->in->metrics);
    if (cmd_view_shards(view) > 1 && take_census(d, view, &c)) {
        report(d, view, &c);
    }
    cmd_view_destroy(&view);
}
