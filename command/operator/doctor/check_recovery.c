/* Recognizes the disasters of docs/operations/recovery.md, and names the command for each. */
#include <stdio.h>

#include "command/operator/doctor/diagnosis.h"
#include "command/operator/view.h"

#define SEE "See \"%s\" in docs/operations/recovery.md."

static void check_pause(cmd_diagnosis *d, const cmd_view *view, const cmd_node_view *n)
{
    char progress[CMD_PAUSE_TEXT_SIZE], advice[2 * CMD_PAUSE_TEXT_SIZE];
    switch (cmd_view_pause(view, n, progress)) {
    case CMD_PAUSE_NO_LEADER:
        (void)snprintf(advice, sizeof advice, "That shard has no leader, so start its stores.");
        break;
    case CMD_PAUSE_WAITING:
        (void)snprintf(advice, sizeof advice, "If this lasts, check the links and the free space of both shards.");
        break;
    case CMD_PAUSE_RUNNING:
        (void)snprintf(advice, sizeof advice, "That shard is in %s. Wait while this advances.", progress);
        break;
    }
    cmd_diagnosis_add(d, CMD_PROBLEM, "Shard %u is paused until shard %u has reconciled with it. %s " SEE,
                      n->node->shard, n->awaited_shard, advice, "Effects on the rest of the cluster");
}

static void check_store(cmd_diagnosis *d, const cmd_view *view, const cmd_node_view *n)
{
    const char *name = n->node->name;
    if (n->outdated && cmd_view_shard(view, n->node->shard)->leader != MESH_NO_PEER) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "%s has data from before a recovery. `parley cluster rebuild-store %s` sets it aside. " SEE,
                          name, name, "Outdated replicas");
    } else if (n->outdated) {
        cmd_diagnosis_add(d, CMD_PROBLEM, "%s does not have its shard's current data. Start the store that has. " SEE,
                          name, "Outdated replicas");
    }
    if (n->is_paused) {
        check_pause(d, view, n);
    }
    if (n->replaced) {
        cmd_diagnosis_add(d, CMD_PROBLEM, "A later copy of this cluster has taken over. Stop one of the two. " SEE,
                          "The original returns after a restore");
    }
}

static void check_shard(cmd_diagnosis *d, const cmd_view *view, uint32_t shard)
{
    const cmd_shard_view *s = cmd_view_shard(view, shard);
    if (cmd_view_is_lost(s)) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "No store has the data of shard %u. Check that the volumes are mounted. If the data is lost, "
                          "%s. " SEE,
                          shard,
                          cmd_view_shards(view) > 1
                              ? "`parley restore --newest` restores this shard and keeps the others"
                              : "run `parley restore`",
                          "A shard has no data");
    }
    if (cmd_view_lacks_majority(view, shard) && s->halted == 0) { /* check_rows.c advises on a halt */
        const cmd_node_view *survivor = cmd_view_node(view, s->survivor);
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "Only %u of the %u replicas of shard %u %s. %s run `parley store salvage` on %s. " SEE,
                          s->voting, survivor->voters, shard, s->down > 0 ? "can be reached with data" : "have data",
                          s->down > 0 ? "Start the others. If their disks are lost," : "If the other disks are lost,",
                          survivor->node->name, "A majority of the disks is lost");
    }
}

void cmd_check_recovery(cmd_diagnosis *d)
{
    cmd_view *view = cmd_view_new(d->in->conf, d->in->metrics);
    for (uint32_t shard = 0; shard < cmd_view_shards(view); shard++) {
        check_shard(d, view, shard);
    }
    for (size_t i = 0; i < cmd_view_nodes(view); i++) {
        check_store(d, view, cmd_view_node(view, (mesh_peer)i));
    }
    cmd_view_destroy(&view);
}
