/* tests/rig/phone_rig.h: what routers, push nodes and operators tell a store core of phones that sleep
 * (tests/rig/state_rig.h). */
#ifndef TESTS_RIG_PHONE_RIG_H
#define TESTS_RIG_PHONE_RIG_H

#include "store/apply/user/push.h"
#include "store/push/pusher.h"
#include "tests/rig/state_rig.h"

/* A store with push node RIG_P1, where ann and bob have phones; bob's has the token "bob-1". */
rig *rig_with_phone(void);
void rig_push_up(rig *r, mesh_peer node, uint64_t boot);
void rig_push_down(rig *r, mesh_peer node);

Mesh__Msg *rig_register(rig *r, const char *user, const char *device, const char *token); /* token NULL: gives it up */
/* The user looks at the device, which has the inbox up to here. */
Mesh__Msg *rig_look(rig *r, const char *user, const char *device, uint64_t inbox_seq);

size_t rig_count(const rig *r, Mesh__Msg__BodyCase kind); /* messages of this kind sent since rig_forget */
/* The last job since rig_forget, and the push node that got it (to may be NULL); NULL: none went out. */
const Mesh__Msg *rig_job(const rig *r, mesh_peer *to);
/* Sleep until a job goes out, for at most so long. It must. Forgets what was sent before. */
const Mesh__Msg *rig_wait_job(rig *r, mesh_ms ms, mesh_peer *to);
/* The push node answers the job: this happened to all of its devices. */
void rig_fate(rig *r, mesh_peer from, const Mesh__Msg *job, Mesh__PushVerdict verdict, uint64_t until_ms);
/* The router answers the last question: this user has no active session. */
void rig_asleep(rig *r, const char *user);

/* What an operator is told. seq 0: of the user in general. */
const Mesh__PushTold *rig_told(rig *r, const char *user, const char *chat, uint64_t seq);
/* The ledger as a text, the newest line first: "sent dropped:muted" */
const char *rig_ledger(rig *r, const char *user);

#endif
