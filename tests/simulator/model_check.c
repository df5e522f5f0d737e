/* Compares the reference model with the stores and with three devices of each user: one that was always connected, one
 * that was offline from the start, and a new one. */
#include "tests/simulator/model.h"

#include <stdio.h>

#include "mesh/base/num.h"
#include "tests/simulator/impl.h"

#define ANSWER_MS 10000
#define BAN_MS 30000
#define ERASE_MS 60000
#define STATE_MS 1000 /* time for a device's state feed to catch up after it has received its whole inbox */

sim_client *sim_model_user(sim *s, const char *user)
{
    sim_client *offline = sim_client_new(s, user, SIM_READER), *connected = sim_client_new(s, user, "connected");
    connected->app = connected->threads = offline->threads = true;
    offline->held_back = true;
    sim_reader_show(offline);
    sim_hello(connected, NULL);
    return connected;
}

static bool all_live(const model *m, sim_client *const *devices, model_users users)
{
    for (size_t user = 0; user < m->n_users; user++) {
        if ((users & MODEL_BIT(user)) && !sim_live(devices[user])) {
            return false;
        }
    }
    return true;
}

/* Connects the devices of these users, unless they are live already. */
static bool catch_up(const model *m, sim_client *const *devices, model_users users, const char *when)
{
    for (size_t user = 0; user < m->n_users; user++) {
        if ((users & MODEL_BIT(user)) && !sim_live(devices[user])) {
            sim_hello(devices[user], NULL);
        }
    }
    if (!SIM_WAIT(m->s, ANSWER_MS, all_live(m, devices, users))) {
        sim_violation(m->s, "model: not every \"%s\" device catches up %s", devices[0]->device, when);
        return false;
    }
    sim_run(m->s, STATE_MS);
    return true;
}

static void check_device(const model *m, size_t user, const sim_client *c)
{
    if (m->s->conf.bucket && c == m->offline[user] && c->first > 0) {
        return; /* the inbox moved away from its offloaded entries, so the device has resynced like a new one */
    }
    sim_model_check_inbox(m, user, c);
    sim_model_check_threads(m, user, c);
    for (size_t i = 0; i < m->n_chats; i++) {
        sim_model_check_badges(m, user, c, m->chats[i].id);
        sim_model_check_ended(m, user, c, &m->chats[i]);
    }
}

static void check_new_device(const model *m, size_t user, sim_client *c)
{
    const Client__Resync *list = c->resync;
    Client__UnreadTotals sums = CLIENT__UNREAD_TOTALS__INIT;
    size_t chats = 0;
    for (size_t i = 0; i < m->n_chats; i++) {
        chats += m->chats[i].last[user] != 0 && !sim_model_has_ended(&m->chats[i], user);
    }
    if (list->n_chats != chats) {
        sim_violation(m->s, "model: %s lists %zu chats; the model has %zu", c->name, list->n_chats, chats);
    }
    for (size_t i = 0; i < list->n_chats; i++) {
        const Client__Summary *summary = list->chats[i];
        if (!sim_model_chat(m, summary->chat) || !summary->last) {
            sim_violation(m->s, "model: %s lists %s, which is unknown or unavailable", c->name, summary->chat);
            continue;
        }
        sim_model_check_history(m, user, c, summary);
        sim_model_check_timeline(m, user, c, summary);
        sim_model_check_active_threads(m, user, c, summary->chat);
        sim_model_check_summary(m, user, summary);
        sim_model_check_badges(m, user, c, summary->chat);
        sim_add_to_totals(&sums, summary);
    }
    sim_model_check_thread_list(m, user, c, &sums);
    sim_check_totals(m->s, c, sums);
}

static void check_new_devices(const model *m)
{
    sim_client *devices[MODEL_USERS] = { 0 };
    for (size_t user = 0; user < m->n_users; user++) {
        devices[user] = sim_client_new(m->s, m->connected[user]->user, "new");
        devices[user]->threads = true;
    }
    if (catch_up(m, devices, MODEL_EVERYONE, "without faults")) {
        for (size_t user = 0; user < m->n_users; user++) {
            check_new_device(m, user, devices[user]);
            sim_bye(devices[user]);
        }
    }
}

static void qualify(const model *m, size_t user, char qid[96])
{
    snprintf(qid, 96, "default/%s", m->connected[user]->user);
}

/* Stops all stores of a random shard. The offline devices of the users on other shards must still catch up. */
static void catch_up_during_outage(const model *m)
{
    sim *s = m->s;
    uint32_t shard = (uint32_t)sim_random(s, s->conf.shards);
    model_users elsewhere = 0;
    for (size_t user = 0; user < m->n_users; user++) {
        char qid[96];
        qualify(m, user, qid);
        elsewhere |= sim_shard(s, qid) != shard ? MODEL_BIT(user) : 0;
    }
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].role == MESH_STORE && s->nodes[i].shard == shard) {
            sim_node_die(&s->nodes[i]);
        }
    }
    (void)catch_up(m, m->offline, elsewhere, "while another shard is down");
    sim_settle(s);
}

static void check_offline_devices(const model *m)
{
    if (m->s->conf.shards > 1 && sim_random(m->s, 2)) {
        catch_up_during_outage(m);
    }
    if (catch_up(m, m->offline, MODEL_EVERYONE, "without faults")) {
        for (size_t user = 0; user < m->n_users; user++) {
            check_device(m, user, m->offline[user]);
        }
    }
}

/* Erases a user, scans the rows again, and reuses the ID. */
static void check_erasure(const model *m, size_t user)
{
    char qid[96];
    qualify(m, user, qid);
    sim_cold_offload_all(m->s);
    sim_disconnect_user(m->s, m->connected[user]->user);
    for (mesh_ms end = sim_now(m->s) + ERASE_MS; !sim_erased(m->s, qid) && sim_now(m->s) < end;) {
        (void)sim_erase(m->s, qid);
        sim_run(m->s, 500);
    }
    if (!sim_erased(m->s, qid)) {
        sim_violation(m->s, "model: the erasure of %s does not finish", qid);
    }
    sim_settle(m->s);
    sim_cold_recall_all(m->s);
    sim_model_erase(m, user);
    sim_model_check_rows(m, "after an erasure");
    sim_model_check_reuse(m, user);
}

/* The result is in the future if a fault has set the clock back. */
static uint64_t newest_message_ms(const model *m)
{
    uint64_t newest = 0;
    for (size_t user = 0; user < m->n_users; user++) {
        for (size_t i = 0; i < m->connected[user]->n_got; i++) {
            newest = mesh_max(newest, m->connected[user]->got[i].message->ts_ms);
        }
    }
    return newest;
}

/* Bans a user with a clean-up. The reactions to cold messages would remain, so only a run without them checks those. */
static void check_ban(const model *m, size_t user)
{
    char qid[96];
    qualify(m, user, qid);
    sim_cold_offload_all(m->s);
    sim_disconnect_user(m->s, m->connected[user]->user);
    while (newest_message_ms(m) > (uint64_t)sim_time(m->s).wall) { /* a ban spares what seems to be written after it */
        sim_clock_jump(m->s, 60000);
    }
    for (uint64_t repeats = sim_random(m->s, 3), i = 0; i <= repeats; i++) { /* a repeat has no further effect */
        if (!sim_ban_user(m->s, qid, true)) {
            sim_violation(m->s, "model: %s has no leader", qid);
        }
    }
    sim_run(m->s, BAN_MS);
    sim_cold_recall_all(m->s);
    sim_model_ban(m, user);
    sim_model_check_rows(m, "after a ban");
    sim_model_check_directory(m);
    if (!m->s->conf.bucket) {
        sim_model_check_remains(m, "after a ban");
        sim_model_check_cleaned(m, qid);
    }
}

void sim_model_check(sim *s)
{
    model m;
    sim_cold_recall_all(s); /* the scan for old texts cannot read blocks */
    sim_check_replicas_wait(s);
    sim_check_replicas(s);
    if (sim_model_build(&m, s)) {
        /* Check the rows before the offline devices connect. Their acks would let the stores trim the inboxes, and so
         * remove rows that must be checked. */
        sim_model_check_rows(&m, "after the run");
        for (size_t user = 0; user < m.n_users; user++) {
            check_device(&m, user, m.connected[user]);
        }
        sim_cold_offload_all(s);
        check_new_devices(&m);
        sim_model_check_directory(&m);
        sim_cold_recall_all(s); /* lets the offline devices read their whole inboxes */
        check_offline_devices(&m);
        sim_model_check_reading_everything(&m);
        if (sim_random(s, 3) == 0) {
            check_erasure(&m, sim_random(s, m.n_users));
        } else if (sim_random(s, 2) == 0) {
            check_ban(&m, 1 + sim_random(s, m.n_users - 1)); /* the first user reads the directory */
        } else if (!s->was_upgraded) {
            sim_model_check_deletion(&m, &m.chats[0], sim_random(s, 2)); /* the first chat is a group */
        }
    }
    sim_model_fini(&m);
}
