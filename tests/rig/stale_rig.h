/* tests/rig/stale_rig.h: a Raft group (group_rig.h) whose replicas also tell each other what they are
 * (store/replica/group.h), over links that go up and down. One that is called unfit is stopped. */
#ifndef TESTS_RIG_STALE_RIG_H
#define TESTS_RIG_STALE_RIG_H

#include "mesh/msg/out.h"
#include "store/replica/group.h"
#include "tests/rig/group_rig.h"

#define FITS 3

typedef struct fits {
    group *g;
    mesh_conf *conf;
    store_group *fit[FITS];
    mesh_out *out[FITS];
    bool linked[FITS][FITS];
    bool unfit[FITS];
    mesh_ms late[FITS][FITS]; /* a link is not up before */
    unsigned votes[FITS];     /* asked for by this one, and let out */
    bool led[FITS];           /* at any time since it was cleared */
} fits;

void fits_start(fits *f, size_t i);
void fits_stop(fits *f, size_t i);

/* store0 .. store2 have data and know each other. */
fits *fits_new(uint64_t seed);
void fits_destroy(fits *f);
void fits_cut(fits *f, size_t i, size_t j, bool cut);

/* As store/core.c does. */
void hear(fits *f, size_t from, size_t to, const Mesh__Replica *msg);
void fits_tick(fits *f);
void fits_run(fits *f, mesh_ms ms);

/* Until somebody leads and is ready. Returns how long it took. */
mesh_ms fits_elect(fits *f, mesh_ms within);
void fits_put(fits *f, unsigned n);

/* Everything that was acked is where the leader is. */
void fits_nothing_lost(fits *f);

/* A leader, and two others. */
typedef struct scene {
    fits *f;
    size_t lead, old, other;
} scene;

scene scene_begin(uint64_t seed);

/* The disk of one has been remembered before more was put. */
scene scene_new(uint64_t seed);

#endif
