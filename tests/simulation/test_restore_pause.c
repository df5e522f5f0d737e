/* Restored shards start paused and reconcile, in one scan and without a second resync. */
#include "mesh/version.h"
#include "scenario.h"
#include "store/apply/channel/subscriber.h"
#include "store/apply/model/metrics.h"
#include "store/core/core_state.h"
#include "store/kv/tables.h"
#include "tests/simulator/salvage.h"

#define RECONCILE_MS 30000

static const sim_op *finished(sim *s, const sim_op *op)
{
    WITHIN(s, RECONCILE_MS, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    sim_run(s, 2000);
    return op;
}

static void wait_until_reconciled(sim *s)
{
    WITHIN(s, RECONCILE_MS, sim_salvage_is_reconciled(s));
    sim_run(s, 3000);
}

static store_fsm *fsm_of(sim *s, uint32_t shard)
{
    char leader[32];
    scenario_leader(s, shard, leader);
    return sim_store_at(s, leader)->fsm;
}

static unsigned long long leader_metric(sim *s, uint32_t shard, const char *name)
{
    char leader[32];
    scenario_leader(s, shard, leader);
    return scenario_store_metric(s, leader, name);
}

/* For the tests whose history the checker of scenario_end cannot follow. */
static void end_unchecked(sim **s_p)
{
    assert_string_equal(sim_violations(*s_p), "");
    sim_destroy(s_p);
}

/* ---- what is repaired ---- */

/* Gil's inbox is on one shard, and the peer and their direct chat are on the other. The chat does not exist yet. */
typedef struct pair {
    sim *s;
    sim_client *gil, *peer;
    uint32_t of_user;
    mesh_qid chat;
} pair;

static pair new_pair(void)
{
    pair p = { .s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 29900 }) };
    p.gil = scenario_connect(p.s, "gil", "phone", "edge1");
    p.of_user = sim_shard(p.s, "default/gil");
    char peer[32];
    unsigned i = 0;
    do {
        snprintf(peer, sizeof peer, "default/user%u", i++);
        mesh_id_direct("default/gil", peer, &p.chat);
    } while (sim_shard(p.s, p.chat.s) == p.of_user || sim_shard(p.s, peer) == p.of_user);
    p.peer = scenario_connect(p.s, mesh_qid_bare(peer), "phone", "edge1");
    return p;
}

static void start_chat(const pair *p)
{
    finished(p->s, sim_send(p->peer, "gil", "hello"));
    finished(p->s, sim_send(p->gil, p->peer->user, "hi"));
}

static void restore_with_later(const pair *p, uint32_t shard)
{
    assert_true(sim_backup_again(p->s, shard));
    assert_true(sim_restore(p->s));
    wait_until_reconciled(p->s);
}

static bool reaches(const pair *p, const sim_client *device)
{
    const Client__Sent *sent = sim_sent(finished(p->s, sim_send(p->peer, "gil", "after the restore")));
    const sim_got *got = sim_find(device, sent->chat, sent->seq);
    return got != NULL && strcmp(got->message->body, "after the restore") == 0;
}

static const store_member *member_of(const pair *p)
{
    store_chat *chat;
    assert_int_equal(store_chats_get(fsm_of(p->s, 1 - p->of_user)->chats, p->chat.s, &chat), MESH_OK);
    return store_chat_member(chat, "default/gil");
}

TEST(restored_block_list_applies_whichever_shard_was_copied_later)
{
    for (unsigned i = 0; i < 4; i++) {
        const uint32_t later = i % 2;
        const bool is_stranger = i >= 2;
        pair p = new_pair();
        if (!is_stranger) {
            start_chat(&p);
        }
        assert_true(sim_backup_make(p.s));
        finished(p.s, sim_block(p.gil, p.peer->user, true));
        restore_with_later(&p, later);

        WITHIN(p.s, RECONCILE_MS, sim_live(p.gil) && p.gil->resyncs == 2);
        const bool is_delivered = reaches(&p, p.gil);
        assert_int_equal(sim_blocks(p.gil, p.peer->user), later == p.of_user);
        assert_int_equal(is_delivered, later != p.of_user);
        sim_destroy(&p.s);
    }
}

/* The peer's shard decides this, from its copy of Gil's block. */
static bool gil_sees_peer(const pair *p)
{
    sim_run(p->s, 5000);
    return sim_shows(p->gil, p->peer->user)->state == CLIENT__PRESENCE_STATE__PRESENCE_STATE_ONLINE;
}

TEST(lost_block_no_longer_hides_presence)
{
    pair p = new_pair();
    start_chat(&p);
    assert_true(sim_backup_make(p.s));
    finished(p.s, sim_block(p.gil, p.peer->user, true));
    restore_with_later(&p, 1 - p.of_user);
    sim_watch(p.gil, p.peer->user);
    assert_true(gil_sees_peer(&p));
    finished(p.s, sim_block(p.gil, p.peer->user, true));
    assert_false(gil_sees_peer(&p));
    sim_destroy(&p.s);
}

TEST(chat_that_was_copied_earlier_hides_read_receipts_again)
{
    pair p = new_pair();
    start_chat(&p);
    assert_true(sim_backup_make(p.s));
    finished(p.s, sim_hide_read(p.gil, true));
    restore_with_later(&p, p.of_user);

    const Client__Sent *sent = sim_sent(finished(p.s, sim_send(p.peer, "gil", "read in secret")));
    finished(p.s, sim_read(p.gil, sent->chat, sent->seq));
    assert_int_equal(member_of(&p)->read_seq, sent->seq);
    assert_true(sim_state(p.peer, sent->chat)->others_read_seq < sent->seq);
    sim_destroy(&p.s);
}

static void erase_gil(const pair *p)
{
    p->gil->held_back = true;
    sim_bye(p->gil);
    assert_true(sim_erase(p->s, "default/gil"));
    WITHIN(p->s, RECONCILE_MS, sim_erased(p->s, "default/gil"));
    sim_run(p->s, 3000);
    assert_int_equal(member_of(p)->vacancy, STORE_VACANCY_UNUSED);
}

TEST(user_whose_shard_has_lost_the_erasure_receives_direct_messages)
{
    pair p = new_pair();
    start_chat(&p);
    assert_true(sim_backup_make(p.s));
    erase_gil(&p);
    restore_with_later(&p, 1 - p.of_user);
    assert_true(reaches(&p, scenario_connect(p.s, "gil", "laptop", "edge1")));
    sim_destroy(&p.s);
}

TEST(chat_that_has_lost_the_next_owner_delivers_to_that_user)
{
    pair p = new_pair();
    start_chat(&p);
    assert_true(sim_backup_make(p.s));
    erase_gil(&p);
    assert_true(sim_backup_again(p.s, 1 - p.of_user));
    sim_client *heir = sim_next_owner(p.s, "gil");
    sim_hello(heir, "edge1");
    WITHIN(p.s, RECONCILE_MS, sim_live(heir) && member_of(&p)->vacancy == STORE_VACANCY_CLAIMED);
    restore_with_later(&p, p.of_user);

    assert_int_equal(member_of(&p)->vacancy, STORE_VACANCY_CLAIMED);
    WITHIN(p.s, RECONCILE_MS, sim_live(heir));
    assert_true(reaches(&p, heir));
    sim_destroy(&p.s);
}

TEST(unused_id_stays_unused)
{
    pair p = new_pair();
    start_chat(&p);
    assert_true(sim_backup_make(p.s));
    erase_gil(&p);
    assert_true(sim_backup_again(p.s, 1 - p.of_user));
    restore_with_later(&p, p.of_user);
    assert_int_equal(member_of(&p)->vacancy, STORE_VACANCY_UNUSED);
    sim_destroy(&p.s);
}

TEST(channel_accepts_a_subscribers_name_after_lost_changes)
{
    pair p = new_pair();
    char id[sizeof(mesh_qid)];
    const char *channel;
    do {
        channel = sim_chat(finished(p.s, sim_create_channel(p.peer, "news")));
        snprintf(id, sizeof id, "default/%s", channel);
    } while (sim_shard(p.s, id) == p.of_user);
    finished(p.s, sim_add(p.peer, channel, "gil"));
    assert_true(sim_backup_make(p.s));
    finished(p.s, sim_profile(p.gil, "Lost"));
    finished(p.s, sim_profile(p.gil, "Lost too"));
    restore_with_later(&p, 1 - p.of_user);
    finished(p.s, sim_profile(p.gil, "Current"));

    store_fsm *fsm = fsm_of(p.s, 1 - p.of_user);
    store_chat *chat;
    assert_int_equal(store_chats_get(fsm->chats, id, &chat), MESH_OK);
    assert_string_equal(store_subscriber_get(fsm, fsm->arena, chat, "default/gil")->name, "Current");
    sim_destroy(&p.s);
}

/* ---- between the pause and the scan of the members ---- */

static const char *store_of(uint32_t shard)
{
    return shard == 0 ? "store1" : "store2";
}

typedef struct copy {
    bool is_salvaged; /* otherwise, both shards are restored */
    mesh_ms kept_at;
} copy;

static copy copy_user_shard(const pair *p, bool is_salvaged)
{
    if (is_salvaged) {
        return (copy){ true, sim_salvage_keep(p->s, store_of(p->of_user)) };
    }
    assert_true(sim_backup_make(p->s));
    return (copy){ false, 0 };
}

/* Takes Gil's shard back to the copy, and ends the pause. The chat's shard then stalls until resume_scan. */
static void recover_without_scan(const pair *p, copy from)
{
    const uint32_t of_chat = 1 - p->of_user;
    if (from.is_salvaged) {
        sim_salvage_image(p->s, store_of(p->of_user), SIM_SALVAGE, from.kept_at);
    } else {
        assert_true(sim_backup_again(p->s, of_chat) && sim_restore(p->s));
    }
    for (int ms = 0; fsm_of(p->s, of_chat)->reconciled[p->of_user].phase < STORE_PHASE(FOLLOWS); ms++) {
        assert_true(ms < RECONCILE_MS);
        sim_run(p->s, 1);
    }
    sim_lose(p->s, store_of(of_chat), NULL, MESH__MSG__BODY_RECONCILE_STEP, 1000);
    WITHIN(p->s, RECONCILE_MS, fsm_of(p->s, p->of_user)->recovery == STORE_RECOVERY(DONE));
    sim_run(p->s, 2000);
}

static void resume_scan(const pair *p)
{
    assert_int_equal(fsm_of(p->s, 1 - p->of_user)->reconciled[p->of_user].phase, STORE_PHASE(MEMBERS));
    sim_lose_none(p->s);
    wait_until_reconciled(p->s);
}

static const Client__Sent *send_to_gil(const pair *p, const char *text)
{
    return sim_sent(finished(p->s, sim_send(p->peer, "gil", text)));
}

static uint64_t unread_of(const pair *p, sim_client *device)
{
    const Client__ChatList *list = finished(p->s, sim_chats(device, 0))->answer->chats;
    assert_int_equal(list->n_chats, 1);
    return list->chats[0]->unread;
}

TEST(lost_block_withholds_only_the_messages_from_before_the_recovery)
{
    for (unsigned i = 0; i < 8; i++) {
        const bool is_stranger = (i & 2) != 0, has_written = (i & 4) != 0;
        pair p = new_pair();
        if (!is_stranger) {
            start_chat(&p);
        }
        const copy before = copy_user_shard(&p, i % 2 == 1);
        finished(p.s, sim_block(p.gil, p.peer->user, true));
        const Client__Sent *blocked = has_written ? send_to_gil(&p, "blocked") : NULL;
        recover_without_scan(&p, before);
        const Client__Sent *later[] = { send_to_gil(&p, "one"), send_to_gil(&p, "two"), send_to_gil(&p, "three") };
        resume_scan(&p);

        for (size_t k = 0; k < 3; k++) {
            assert_non_null(sim_find(p.gil, later[k]->chat, later[k]->seq));
        }
        assert_true(blocked == NULL || sim_find(p.gil, blocked->chat, blocked->seq) == NULL);
        assert_int_equal(unread_of(&p, p.gil), 3);
        assert_true(reaches(&p, p.gil));
        end_unchecked(&p.s);
    }
}

TEST(lost_erasure_withholds_no_later_message)
{
    for (unsigned i = 0; i < 2; i++) {
        pair p = new_pair();
        start_chat(&p);
        const copy before = copy_user_shard(&p, i == 1);
        erase_gil(&p);
        recover_without_scan(&p, before);
        sim_client *laptop = scenario_connect(p.s, "gil", "laptop", "edge1");
        const Client__Sent *later = send_to_gil(&p, "later");
        resume_scan(&p);
        assert_non_null(sim_find(laptop, later->chat, later->seq));
        assert_true(reaches(&p, laptop));
        sim_destroy(&p.s);
    }
}

TEST(block_whose_lifting_was_lost_applies_from_the_end_of_the_pause)
{
    for (unsigned i = 0; i < 2; i++) {
        pair p = new_pair();
        start_chat(&p);
        finished(p.s, sim_block(p.gil, p.peer->user, true));
        const copy before = copy_user_shard(&p, i == 1);
        finished(p.s, sim_block(p.gil, p.peer->user, false));
        recover_without_scan(&p, before);

        assert_true(sim_blocks(p.gil, p.peer->user));
        assert_false(reaches(&p, p.gil));
        resume_scan(&p);
        assert_false(reaches(&p, p.gil));
        sim_watch(p.gil, p.peer->user);
        assert_false(gil_sees_peer(&p));
        finished(p.s, sim_block(p.gil, p.peer->user, false));
        assert_true(reaches(&p, p.gil));
        assert_true(gil_sees_peer(&p));
        sim_destroy(&p.s);
    }
}

TEST(restored_setting_hides_read_receipts_from_the_end_of_the_pause)
{
    pair p = new_pair();
    start_chat(&p);
    finished(p.s, sim_hide_read(p.gil, true));
    const copy before = copy_user_shard(&p, false);
    finished(p.s, sim_hide_read(p.gil, false));
    recover_without_scan(&p, before);

    const Client__Sent *sent = send_to_gil(&p, "read in secret");
    finished(p.s, sim_read(p.gil, sent->chat, sent->seq));
    resume_scan(&p);
    assert_true(sim_state(p.peer, sent->chat)->others_read_seq < sent->seq);
    finished(p.s, sim_hide_read(p.gil, false));
    assert_int_equal(sim_state(p.peer, sent->chat)->others_read_seq, sent->seq);
    sim_destroy(&p.s);
}

/* ---- eras and levels ---- */

TEST(devices_resync_once_after_a_restore_and_again_after_a_later_salvage)
{
    for (uint32_t salvaged = 0; salvaged < 2; salvaged++) {
        pair p = new_pair();
        start_chat(&p);
        assert_true(sim_backup_make(p.s) && sim_restore(p.s));
        const uint64_t eras[] = { fsm_of(p.s, 0)->era, fsm_of(p.s, 1)->era };
        wait_until_reconciled(p.s);
        WITHIN(p.s, RECONCILE_MS, sim_live(p.gil) && p.gil->resyncs == 2);
        for (uint32_t shard = 0; shard < 2; shard++) {
            assert_int_equal(fsm_of(p.s, shard)->recovery, STORE_RECOVERY(DONE));
            assert_int_equal(fsm_of(p.s, shard)->era, eras[shard]);
        }

        const char *store = salvaged == 0 ? "store1" : "store2";
        sim_salvage_image(p.s, store, SIM_SALVAGE, sim_salvage_keep(p.s, store));
        wait_until_reconciled(p.s);
        assert_int_not_equal(fsm_of(p.s, 1 - salvaged)->era, eras[1 - salvaged]);
        end_unchecked(&p.s);
    }
}

TEST(restore_of_one_shard_has_no_pause)
{
    sim *s = scenario_new(1, 1, 29901);
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    finished(s, sim_send(ann, "bob", "before"));
    assert_true(sim_backup_make(s) && sim_restore(s));
    assert_int_equal(fsm_of(s, 0)->recovery, STORE_RECOVERY(NONE));
    finished(s, sim_send(ann, "bob", "after"));
    assert_int_equal(leader_metric(s, 0, "parley_store_reconcile_rows_total"), 0);
    scenario_end(&s);
}

TEST(restore_before_finalize_reconciles_at_the_previous_level)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = 2, .seed = 29902, .old_node = "edge1" });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    const char *chat = scenario_group_at(s, ann, "bob", 1);
    assert_true(sim_backup_make(s) && sim_restore(s));
    wait_until_reconciled(s);
    finished(s, sim_post(ann, chat, "after"));
    for (uint32_t shard = 0; shard < 2; shard++) {
        assert_int_equal(fsm_of(s, shard)->recovery, STORE_RECOVERY(DONE));
        assert_int_equal(fsm_of(s, shard)->level, STORE_GROUP_LEVEL_MIN);
    }
    scenario_end(&s);
}

/* ---- the scan ---- */

#define SHARDS 3
#define GROUPS 100
#define MEMBERS 40

/* Each shard has enough memberships for several rounds. */
static sim *restore_many_memberships(void)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .shards = SHARDS, .no_readers = true, .seed = 29903 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    for (unsigned group = 0; group < GROUPS; group++) {
        char members[MEMBERS * 16];
        size_t size = 0;
        for (unsigned i = 0; i < MEMBERS; i++) {
            size +=
                (size_t)snprintf(members + size, sizeof members - size, "%su%u-%u", i > 0 ? " " : "", group % 10, i);
        }
        scenario_acked(s, sim_create(ann, "a group", members, false), RECONCILE_MS);
    }
    assert_true(sim_backup_make(s) && sim_restore(s));
    return s;
}

static size_t rows_to_scan(sim *s, uint32_t shard)
{
    return sim_leader_rows(s, shard, STORE_TABLE_USER_CHAT) + sim_leader_rows(s, shard, STORE_TABLE_STATE) +
           sim_leader_rows(s, shard, STORE_TABLE_MEMBER);
}

TEST(each_restored_shard_scans_its_rows_once)
{
    sim *s = restore_many_memberships();
    wait_until_reconciled(s);
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        assert_true(sim_leader_rows(s, shard, STORE_TABLE_USER_CHAT) > 1000);
        assert_int_equal(leader_metric(s, shard, "parley_store_reconcile_rows_total"), rows_to_scan(s, shard));
    }
    end_unchecked(&s);
}

TEST(lost_query_repeats_only_its_round)
{
    sim *s = restore_many_memberships();
    sim_lose(s, "store2", NULL, MESH__MSG__BODY_RECONCILE_STEP, 1);
    wait_until_reconciled(s);
    const size_t once = rows_to_scan(s, 1);
    assert_in_range(leader_metric(s, 1, "parley_store_reconcile_rows_total"), once + 1, once + 500);
    end_unchecked(&s);
}

TEST(leader_reports_its_phase_and_progress)
{
    sim *s = restore_many_memberships();
    unsigned long long highest = 0;
    WITHIN(s, RECONCILE_MS, leader_metric(s, 1, "parley_store_reconcile_phase") == STORE_PHASE(POSITIONS));
    for (int ms = 0; ms < RECONCILE_MS && leader_metric(s, 1, "parley_store_reconcile_phase") == STORE_PHASE(POSITIONS);
         ms++) {
        const unsigned long long percent = mesh_stats_get(fsm_of(s, 1)->stats, STORE_M_RECONCILE_PROGRESS) / 10000;
        highest = percent > highest ? percent : highest;
        assert_int_equal(leader_metric(s, 1, "parley_store_paused"), 1);
        sim_run(s, 1);
    }
    assert_in_range(highest, 50, 99);
    wait_until_reconciled(s);
    assert_int_equal(leader_metric(s, 1, "parley_store_reconcile_phase"), 0);
    end_unchecked(&s);
}
