/* Erases or bans a user as an operator's command does, and searches the rows for remaining data. */
#include <stdio.h>
#include <string.h>

#include "store/apply/user/erasure/erase.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

static bool send_to_leader(sim *s, const char *qid, Mesh__Msg *msg)
{
    const char *leader = sim_leader(s, sim_shard(s, qid));
    const char *router = sim_owner(s, qid);
    if (!leader || !router) {
        return false;
    }
    sim_node *n = sim_node_find(s, leader);
    msg->key = (char *)(uintptr_t)qid;
    mesh_buf packed = { 0 };
    mesh_wire_pack(msg, &packed);
    sim_trace(s, "%s: %s %s", leader, mesh_msg_kind_name(msg), qid);
    store_core_message(n->store, mesh_conf_find(n->store->conf, router), msg, mesh_buf_slice(&packed), sim_node_time(n),
                       n->out);
    mesh_buf_fini(&packed);
    sim_node_wake(n, s->now);
    return true;
}

bool sim_erase(sim *s, const char *qid)
{
    Mesh__Erase erase = MESH__ERASE__INIT;
    erase.user = (char *)(uintptr_t)qid;
    MESH_MSG(msg, ERASE, erase, &erase);
    return send_to_leader(s, qid, &msg);
}

bool sim_ban_user(sim *s, const char *qid, bool on)
{
    static char moderator[] = "default/app";
    Mesh__UserBan ban = MESH__USER_BAN__INIT;
    ban.off = !on;
    ban.delete_messages = ban.unlist = on;
    ban.by = moderator;
    Mesh__Revoke revoke = MESH__REVOKE__INIT;
    revoke.user = (char *)(uintptr_t)qid;
    revoke.ban = &ban;
    MESH_MSG(msg, REVOKE, revoke, &revoke);
    const char *leader = sim_leader(s, sim_shard(s, qid));
    msg.epoch = leader ? mesh_ring_epoch(sim_store_at(s, leader)->fsm->ring) : 0;
    return send_to_leader(s, qid, &msg);
}

bool sim_erased(sim *s, const char *qid)
{
    store_user *user;
    const char *leader = sim_leader(s, sim_shard(s, qid));
    return leader && store_users_get(sim_store_at(s, leader)->fsm->users, qid, &user) == MESH_OK &&
           user->erasing != NULL && user->erasing->phase == STORE_ERASE_DONE;
}

sim_client *sim_next_owner(sim *s, const char *user)
{
    char qid[96];
    snprintf(qid, sizeof qid, "default/%s", user);
    store_user *erased;
    const char *leader = sim_leader(s, sim_shard(s, qid));
    const bool is_known = leader && store_users_get(sim_store_at(s, leader)->fsm->users, qid, &erased) == MESH_OK;
    const int64_t issued_s = is_known ? (int64_t)(erased->revoked_ms / 1000 + 1) : 0;
    if (issued_s * 1000 > sim_time(s).wall) { /* also after a fault has set the clock back */
        sim_clock_jump(s, issued_s * 1000 - sim_time(s).wall);
    }
    sim_client *c = sim_client_new(s, user, "next");
    c->issued_s = issued_s;
    return c;
}

size_t sim_rows_with(sim *s, const char *text)
{
    size_t n = 0;
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].role != MESH_STORE || !s->nodes[i].store) {
            continue;
        }
        store_kv_iter *it = store_kv_iter_new(s->nodes[i].store->fsm->kv, (mesh_slice){ NULL, 0 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            mesh_slice value = store_kv_iter_value(it);
            bool log = store_kv_iter_key(it).data[0] == '\0';
            n += !log && value.size > 0 && memmem(value.data, value.size, text, strlen(text)) ? 1 : 0;
        }
        store_kv_iter_destroy(&it);
    }
    return n;
}
