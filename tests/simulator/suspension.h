/* Suspension of tenants in the simulator. */
#ifndef TESTS_SIM_SUSPENSION_H
#define TESTS_SIM_SUSPENSION_H

#include "tests/simulator/sim.h"

/* Asks shard 0 to suspend or resume the tenant. Returns false if that shard has no leader. */
bool sim_suspend(sim *s, const char *tenant, bool on);

#endif
