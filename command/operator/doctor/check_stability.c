/* Warns of stores that keep crashing and of shards that keep losing their leaders (store/incidents.h). */
#include <inttypes.h>

#include "command/operator/doctor/diagnosis.h"
#include "command/operator/metrics.h"

#define SEE "See \"Repeated crashes or elections\" in docs/operations/troubleshooting.md."

static void check_shard(cmd_diagnosis *d, uint32_t shard)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    const size_t n = mesh_conf_stores(d->in->conf, shard, stores);
    uint64_t elections = 0, all_crashes = 0;
    bool has_culprit = false;
    for (size_t i = 0; i < n; i++) {
        const char *metrics = d->in->metrics[stores[i]];
        const uint64_t crashes = cmd_metrics_sum(metrics, "parley_store_recent_crashes", NULL);
        if (crashes >= CMD_DIAGNOSIS_INCIDENTS_WARN) {
            cmd_diagnosis_add(d, CMD_WARNING, "%s has crashed or failed %" PRIu64 " times in the last hour. " SEE,
                              cmd_diagnosis_node(d, stores[i]), crashes);
            d->advisories++;
            has_culprit = true;
        }
        all_crashes += crashes;
        elections += cmd_metrics_sum(metrics, "parley_store_recent_elections", NULL);
    }
    /* A store that crashes forgets its elections. One crash of every store is just a power failure. */
    if (!has_culprit && all_crashes >= CMD_DIAGNOSIS_INCIDENTS_WARN && all_crashes > n) {
        cmd_diagnosis_add(d, CMD_WARNING,
                          "The stores of shard %u have crashed or failed %" PRIu64 " times in the last hour. " SEE,
                          shard, all_crashes);
        d->advisories++;
    }
    if (elections >= CMD_DIAGNOSIS_INCIDENTS_WARN) {
        cmd_diagnosis_add(d, CMD_WARNING,
                          "Shard %u has had %" PRIu64 " elections without a handover in the last hour. " SEE, shard,
                          elections);
        d->advisories++;
    }
}

void cmd_check_stability(cmd_diagnosis *d)
{
    for (uint32_t shard = 0; shard < mesh_conf_shards(d->in->conf); shard++) {
        check_shard(d, shard);
    }
}
