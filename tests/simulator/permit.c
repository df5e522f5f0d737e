/* A short, independent model of the presence visibility rules in store/apply/user/presence/presence.h. The model reads
 * a user's rows from the shard's leader, because the leader has every acknowledged change. */
#include "tests/simulator/impl.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "store/apply/model/fsm_state.h"
#include "store/core/core_state.h"
#include "store/kv/key.h"

/* After a visibility change is acked, an outdated presence update may still arrive for LATE_MS. */
#define LATE_MS 300
/* After a user changes their own visibility settings, what they see of other users may lag by this long. */
#define OTHERS_LATE_MS 15000
#define MINUTE_MS 60000

/* ---- rows ---- */

/* Returns the state machine that owns the user's rows, or NULL if it is uncertain which leader owns them. */
static store_fsm *rows_of(sim *s, const char *qid)
{
    const char *leader = sim_leader(s, sim_shard(s, qid));
    sim_node *n = leader ? sim_node_find(s, leader) : NULL;
    return n && store_fsm_owns_id(n->store->fsm, qid) ? n->store->fsm : NULL;
}

/* Returns the decoded row, or NULL if it does not exist. It is allocated in s->event_arena, like the client's event. */
static const void *row(sim *s, store_fsm *fsm, const store_key *key, const ProtobufCMessageDescriptor *type)
{
    mesh_buf value = { 0 };
    ProtobufCMessage *message = NULL;
    if (store_kv_get(fsm->kv, store_key_slice(key), &value) == MESH_OK &&
        mesh_wire_unpack(type, mesh_buf_slice(&value), s->event_arena, &message) != MESH_OK) {
        sim_violation(s, "cannot decode a presence row");
    }
    mesh_buf_fini(&value);
    return message;
}

/* Looks up an item in the user's state feed. The item's key is `name` followed by `person`. */
static const Mesh__StateItem *item(sim *s, store_fsm *fsm, const char *user, const char *name, const char *person)
{
    static const Mesh__StateItem none = MESH__STATE_ITEM__INIT;
    char whole[MESH_QID_MAX + 16];
    store_key key;
    snprintf(whole, sizeof whole, "%s%s", name, person);
    store_key_state(&key, mesh_id_slot(fsm->hash_key, user), user, whole);
    const Mesh__StateItem *found = row(s, fsm, &key, &mesh__state_item__descriptor);
    return found ? found : &none;
}

static bool has_written(sim *s, store_fsm *fsm, const char *user, const char *to)
{
    mesh_qid chat;
    store_key key;
    mesh_id_direct(user, to, &chat);
    store_key_user_chat(&key, mesh_id_slot(fsm->hash_key, user), user, chat.s);
    const Store__UserChatRow *found = row(s, fsm, &key, &store__user_chat_row__descriptor);
    return found && found->wrote;
}

static bool blocks(sim *s, store_fsm *fsm, const char *user, const char *person)
{
    const Mesh__Person *found = item(s, fsm, user, "@", person)->person;
    return found && found->blocked;
}

/* ---- rules ---- */

static bool allows(const Mesh__Shown *shown, bool contact, bool wrote, const char *watcher)
{
    bool named = false;
    for (size_t i = 0; shown && i < shown->n_except; i++) {
        named = named || strcmp(shown->except[i], watcher) == 0;
    }
    switch (shown ? shown->to : MESH__CIRCLE__CIRCLE_KNOWN) {
    case MESH__CIRCLE__CIRCLE_NOBODY:
        return named;
    case MESH__CIRCLE__CIRCLE_CONTACTS:
        return contact && !named;
    default:
        return (contact || wrote) && !named;
    }
}

unsigned sim_may(sim *s, const char *user, const char *watcher)
{
    char t[MESH_QID_MAX + 1], w[MESH_QID_MAX + 1];
    snprintf(t, sizeof t, "default/%s", user);
    snprintf(w, sizeof w, "default/%s", watcher);
    store_fsm *theirs = rows_of(s, t), *own = rows_of(s, w);
    if (!theirs || !own) {
        return SIM_MAY_UNSURE;
    }
    if (strcmp(t, w) == 0) {
        return SIM_MAY_ONLINE | SIM_MAY_LAST_SEEN;
    }
    if (blocks(s, theirs, t, w) || blocks(s, own, w, t)) {
        return 0;
    }
    const Mesh__Contact *named = item(s, theirs, t, "+", w)->contact;
    const Mesh__Audience *audience = item(s, theirs, t, "audience", "")->audience;
    bool contact = named && !named->off, wrote = has_written(s, theirs, t, w);
    return (allows(audience ? audience->online : NULL, contact, wrote, w) ? SIM_MAY_ONLINE : 0u) |
           (allows(audience ? audience->last_seen : NULL, contact, wrote, w) ? SIM_MAY_LAST_SEEN : 0u);
}

bool sim_hides_last_seen(sim *s, const char *user)
{
    char qid[MESH_QID_MAX + 1];
    snprintf(qid, sizeof qid, "default/%s", user);
    store_fsm *fsm = rows_of(s, qid);
    const Mesh__Audience *audience = fsm ? item(s, fsm, qid, "audience", "")->audience : NULL;
    return audience && audience->last_seen && audience->last_seen->to == MESH__CIRCLE__CIRCLE_NOBODY;
}

uint64_t sim_invisible_since(sim *s, const char *user)
{
    char qid[MESH_QID_MAX + 1];
    snprintf(qid, sizeof qid, "default/%s", user);
    store_fsm *fsm = rows_of(s, qid);
    const Mesh__Status *status = fsm ? item(s, fsm, qid, "status", "")->status : NULL;
    bool over = status && status->until_ms && status->until_ms <= (uint64_t)sim_time(s).wall;
    return status && !over && status->show == MESH__STATUS_SHOW__STATUS_INVISIBLE ? status->since_ms : 0;
}

/* ---- presence events received by a client ---- */

/* Returns true if this request can reduce what watchers may see of the user. */
static bool may_hide(const Client__Request *request)
{
    switch (request->body_case) {
    case CLIENT__REQUEST__BODY_CONTACT_REMOVE:
    case CLIENT__REQUEST__BODY_AUDIENCE:
    case CLIENT__REQUEST__BODY_STATUS:
    case CLIENT__REQUEST__BODY_BLOCK:
        return true;
    default:
        return false;
    }
}

/* Returns true if a presence event may still reflect the user's old settings. This is the case while a request that can
 * restrict visibility (see may_hide) is pending, and for `late` ms after it completes. */
static bool just_changed(sim *s, const char *user, mesh_ms late)
{
    for (const sim_op *op = s->ops; op; op = op->next_all) {
        bool open = op->state == OP_WAITING || op->state == OP_LOST;
        if (strcmp(op->by->user, user) == 0 && may_hide(op->request) &&
            (open ? op->tries > 0 : op->answered + late >= sim_now(s))) {
            return true;
        }
    }
    return false;
}

/* Returns true if delivery to the client may have been delayed. */
static bool was_delayed(const sim_client *c)
{
    const sim_node *edge = c->socket ? c->socket->edge : NULL;
    return !edge || c->socket->blocked || c->socket->stalled_until + LATE_MS * 1000 > c->s->now ||
           edge->paused_until + LATE_MS * 1000 > c->s->now || c->s->net_times > 1;
}

void sim_check_presence(sim_client *c, const char *user, bool online, uint64_t last_seen_ms)
{
    sim *s = c->s;
    unsigned may = sim_may(s, user, c->user);
    if (s->salvages > 0 && s->restored + OTHERS_LATE_MS >= sim_now(s)) {
        return; /* the recovery may have undone a permission, which holds until the session attaches again */
    }
    if ((!online && last_seen_ms == 0) || (may & SIM_MAY_UNSURE) || was_delayed(c) || just_changed(s, user, LATE_MS) ||
        just_changed(s, c->user, OTHERS_LATE_MS)) {
        return;
    }
    uint64_t hidden = strcmp(user, c->user) != 0 ? sim_invisible_since(s, user) : 0;
    if (online && (!(may & SIM_MAY_ONLINE) || hidden)) {
        sim_violation(s, "%s was shown that %s is online%s", c->name, user,
                      hidden ? ", although that user is invisible" : "");
    }
    if (last_seen_ms && (!(may & SIM_MAY_LAST_SEEN) || sim_hides_last_seen(s, c->user))) {
        sim_violation(s, "%s was shown the hidden last-seen time of %s", c->name, user);
    }
    if (last_seen_ms % MINUTE_MS || (hidden && last_seen_ms > hidden && !s->went_back)) {
        sim_violation(s, "%s was shown an invalid last-seen time of %s: %" PRIu64, c->name, user, last_seen_ms);
    }
}
