/* tests/rig/store_rig.h: one store core on a fake disk, asked like a router asks. */
#ifndef TESTS_RIG_STORE_RIG_H
#define TESTS_RIG_STORE_RIG_H

#include "mesh/alloc.h"
#include "mesh/fault.h"
#include "store.pb-c.h"
#include "store/apply/model/chat.h"
#include "store/apply/model/metrics.h"
#include "store/apply/model/user.h"
#include "store/apply/read/read.h"
#include "store/batch.h"
#include "store/core.h"
#include "store/kv/key.h"
#include "store/outbox/outbox.h"
#include "tests/rig/rig.h"
#include "tests/sim/kv_mem.h"

#pragma GCC diagnostic ignored "-Wunused-function" /* functions of outbox_rig.h */

#define RIG_LEASE_MS 2500 /* store.lease_ms, when the config does not say */
#define RIG_WALL 1700000000000
#define RIG_SEEN 20000

enum { RIG_STORE, RIG_R1, RIG_R2, RIG_EDGE, RIG_P1, RIG_P2, RIG_OPERATOR };

typedef struct rig_seen {
    mesh_peer to;
    Mesh__Msg *msg;
} rig_seen;

typedef struct rig {
    mesh_conf *conf;
    sim_disk *disk;
    store_kv *kv;
    store_core *core;
    mesh_out *out;
    mesh_time now;
    mesh_ms next; /* what the last turn returned */
    mesh_arena *arena;
    uint64_t corr;
    uint64_t epoch; /* put on what is asked */
    unsigned ids;
    size_t n_seen;
    rig_seen seen[RIG_SEEN]; /* everything sent since rig_forget */
} rig;

void rig_node(rig *r, const char *name, mesh_role role);
void rig_open_core(rig *r);
void rig_open(rig *r);
void rig_close(rig *r);
void rig_forget(rig *r);

/* What the core wants sent joins seen. */
void rig_drain(rig *r);
void rig_turn(rig *r);

/* Turns and syncs until nothing moves. */
void rig_run(rig *r);
void rig_sleep(rig *r, mesh_ms ms);
void rig_give(rig *r, mesh_peer from, Mesh__Msg *msg);
uint64_t rig_post(rig *r, mesh_peer from, Mesh__Msg *msg);
Mesh__Msg *rig_answer(rig *r, uint64_t corr);
Mesh__Msg *rig_ask_from(rig *r, mesh_peer from, Mesh__Msg *msg);
Mesh__Msg *rig_ask(rig *r, Mesh__Msg *msg);
void rig_lease(rig *r, mesh_peer router, uint64_t boot, bool leaving);

/* Slots from here on are another shard's, as far as this store knows: the outbox has to append to inboxes there. */
void rig_set_apart(rig *r, mesh_slot first);
rig *rig_new(void);

/* Router1 comes up and is alone in the ring. */
rig *rig_with_router(rig *r);
rig *rig_ready(void);       /* epoch 1 */
rig *rig_ready_apart(void); /* epoch 2 */
void rig_destroy(rig *r);

/* ---- requests ---- */

char *rig_id(rig *r);

/* "ann" -> "default/ann" */
char *rig_q(rig *r, const char *name);
char *rig_direct(rig *r, const char *a, const char *b);

/* A body of so many bytes, 400,000 at most: long ones end in characters of four bytes, so that they are no longer than
 * MESH_TEXT_MAX. */
char *rig_body(rig *r, size_t bytes);

/* A space-separated list of names. */
char **rig_list(rig *r, const char *names, size_t *n_p);
Mesh__Send rig_send_body(rig *r, const char *user, const char *chat, const char *peer, const char *id,
                         const char *text);

Mesh__Msg *rig_send(rig *r, const char *user, const char *chat, const char *peer, const char *id, const char *text);

/* To a direct chat, which must work. */
Mesh__Sent *rig_say(rig *r, const char *user, const char *peer, const char *text);
Mesh__Msg *rig_create(rig *r, const char *user, const char *chat, const char *id, const char *members,
                      Mesh__HistoryRule rule);

Mesh__Msg *rig_edit(rig *r, const char *user, const char *chat, const char *id, Mesh__EditOp op, const char *arg);
Mesh__Msg *rig_post_text(rig *r, const char *user, const char *group, const char *text);
Mesh__Entry rig_entry(rig *r, const char *chat, uint64_t seq, const char *sender, const char *text);

/* Append an entry to users' inboxes, all with the same prev. */
Mesh__Msg *rig_append(rig *r, Mesh__Entry *entry, uint64_t prev, const char *users);

/* What a router does with a parcel. mute: its answer is lost on the way. */
void rig_relay(rig *r, mesh_peer router, const Mesh__Deliver *deliver, bool mute);
Mesh__Msg *rig_attach(rig *r, Mesh__Attach *attach, const char *user, const char *device);

/* A hello with a cursor of the present era, or with none (after = UINT64_MAX). */
Mesh__Msg *rig_hello(rig *r, const char *user, const char *device, uint64_t era, uint64_t after);
Mesh__Msg *rig_ack(rig *r, const char *user, const char *device, uint64_t inbox_seq);
Mesh__InboxPage *rig_inbox(rig *r, const char *user, uint64_t after, uint32_t limit);
Mesh__Msg *rig_history(rig *r, const char *user, const char *chat, Mesh__History ask);

/* Seqs of a page, "3 4 5". */
const char *rig_seqs(rig *r, const Mesh__Page *page);
size_t rig_rows(rig *r, const char *prefix);

#define ASSERT_FAULT(answer, expected)                                                                                 \
    do {                                                                                                               \
        const Mesh__Msg *answer_ = (answer);                                                                           \
        assert_int_equal(answer_->body_case, MESH__MSG__BODY_FAULT);                                                   \
        assert_int_equal(answer_->fault->code, (expected));                                                            \
    } while (0)
#define ASSERT_KIND(answer, kind) assert_int_equal((answer)->body_case, MESH__MSG__BODY_##kind)

#endif
