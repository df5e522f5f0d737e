/* The state of one randomized run, shared by the workload (use.c) and the fault injection (faults.c). */
#ifndef TESTS_RANDOM_PLAN_H
#define TESTS_RANDOM_PLAN_H

#include "tests/simulator/archive.h"
#include "tests/simulator/cold.h"

#define USERS_MAX 5
#define DEVICES_MAX 3
#define PLAN_FAULTS 27 /* number of fault types in faults.c */

typedef struct plan {
    sim *s;
    sim_bucket *bucket;           /* NULL if the run has no cold storage */
    struct plan_journal *journal; /* only during plan_versions */
    unsigned edges, routers, shards, replicas, pushes, users, devices;
    sim_client *client[USERS_MAX * DEVICES_MAX + 1];
    bool late_came; /* true once the user who starts the run without a device has connected one */
    unsigned rough; /* fault rate: faults per thousand workload steps */
    unsigned texts;
    bool archives;                /* the run has an archiver */
    bool keeps;                   /* messages expire after a day */
    unsigned aged, erased;        /* number of retention phases and of erased users */
    unsigned restored;            /* number of restores from a backup */
    unsigned refused;             /* number of restores across a slot move that were attempted */
    unsigned salvaged;            /* number of recoveries of one shard */
    unsigned sickened;            /* number of calls of plan_sickness */
    unsigned emptied, returned;   /* number of emptied shards, and of old replicas that returned */
    bool spares_data;             /* no fault damages a replica or removes it from its group */
    bool spares_slots;            /* no slot moves */
    bool spares_routers;          /* no fault makes a router forget what it knows */
    uint64_t faults[PLAN_FAULTS]; /* faults injected, by type */
} plan;

unsigned plan_pick(plan *p, unsigned below);

/* ---- use.c ---- */
sim_client *plan_client(plan *p); /* a random client */
/* Returns a random chat from which `c` has received an entry, or NULL. */
const char *plan_chat(plan *p, const sim_client *c, uint64_t *seq_p);
void plan_send(plan *p);
void plan_use(plan *p); /* performs one random user action */

/* ---- changes.c ---- */
void plan_changes(plan *p); /* creates the users and runs the whole workload for the reference model */

/* ---- channels.c ---- */
void plan_channels(plan *p); /* creates the users, runs the channel workload and checks the result */

/* ---- encryption.c ---- */
void plan_encryption(plan *p); /* creates the users, runs the encryption workload and checks the result */

/* ---- versions.c ---- */
void plan_versions(plan *p); /* creates the users, runs the workload for the webhook event `versions` and checks it */
void plan_versions_record(void *plan_arg, const Mesh__HookJob *job); /* for sim_conf.on_versions */

/* ---- recovery.c ---- */
void plan_recovery(plan *p); /* runs the workload for disasters; the users must exist */
void plan_salvage(plan *p);  /* the same for shards that lose their recent writes */

/* ---- ages.c ---- */
void plan_ages(plan *p); /* creates the users, recovers and restores copies of different ages, and checks the result */

/* ---- sickness.c ---- */
void plan_sickness(plan *p); /* makes one store of a healthy cluster sick, and checks that sends still succeed */

/* ---- faults.c ---- */
void plan_fault(plan *p); /* injects one random fault */
void plan_repair(plan *p);
void plan_move_slot(plan *p);
void plan_cold(plan *p);  /* sometimes starts an offload, or changes the faults of the cold store */
void plan_noise(plan *p); /* picks new rates of lost, duplicated and delayed messages */
const char *plan_fault_name(unsigned kind);

#endif
