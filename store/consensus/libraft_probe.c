/* Fails the build if libraft does not have the memory ownership rules of release 0.22.1.
 *
 * Later commits report the same version, but copy several arguments that the release takes over, so a store would leak
 * them. This program tests the earliest of those changes: the configuration of a start event. */
#include <raft.h>
#include <stdbool.h>
#include <stdio.h>

static bool takes_configuration(struct raft *raft)
{
    struct raft_snapshot_metadata snapshot = { .index = 1, .term = 1, .configuration_index = 1 };
    raft_configuration_init(&snapshot.configuration);
    if (raft_configuration_add(&snapshot.configuration, 2, "other", RAFT_VOTER) != 0) {
        return false;
    }
    const struct raft_server *servers = snapshot.configuration.servers;
    struct raft_event event = { .type = RAFT_START, .start = { .term = 1, .metadata = &snapshot, .start_index = 2 } };
    struct raft_update update;
    return raft_step(raft, &event, &update) == 0 && raft->configuration.servers == servers;
}

int main(void)
{
    static struct raft raft;
    if (raft_init(&raft, NULL, NULL, 1, "probe") != 0 || !takes_configuration(&raft)) {
        (void)fputs("This libraft does not free memory as release 0.22.1 does, so parley would leak memory.\n", stderr);
        return 1;
    }
    raft_close(&raft, NULL);
    return 0;
}
