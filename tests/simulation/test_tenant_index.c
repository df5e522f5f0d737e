/* The tenant index equals a plain scan of the rows, and keeps a tenant's lists cheap and off the disk. */
#include "edge/upstream/pending.h"
#include "mesh/version.h"
#include "scenario.h"
#include "store/apply/fsm.h"
#include "store/core/core_state.h"
#include "tests/simulator/impl.h"

#define SHARDS 2
#define TENANTS 12 /* the name org-1 is a prefix of org-10 */
#define MEMBERS 20

static store_core *leader_of(sim *s, uint32_t shard)
{
    WITHIN(s, 20000, sim_leader(s, shard));
    return sim_store_at(s, sim_leader(s, shard));
}

static mesh_qid id_of(unsigned tenant, const char *kind, unsigned number)
{
    mesh_qid id;
    snprintf(id.s, sizeof id.s, "org-%u/%s%03u", tenant, kind, number);
    return id;
}

/* Creates a group of MEMBERS new users. Simulated clients have only one tenant, so this writes to the leader's log. */
static void create_group(sim *s, unsigned tenant, unsigned number)
{
    mesh_qid chat = id_of(tenant, "g:", number), users[MEMBERS];
    char *members[MEMBERS];
    for (unsigned i = 0; i < MEMBERS; i++) {
        users[i] = id_of(tenant, "user", number * MEMBERS + i);
        members[i] = users[i].s;
    }
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    msg.key = create.chat = chat.s;
    create.kind = MESH__CHAT_KIND__CHAT_GROUP;
    create.client_msg_id = (char *)"create";
    create.user = members[0];
    create.members = members + 1;
    create.n_members = MEMBERS - 1;
    const uint32_t shard = sim_shard(s, chat.s);
    store_leader_log(leader_of(s, shard), &msg);
    sim_node_wake(sim_node_find(s, sim_leader(s, shard)), s->now);
}

static void create_groups(sim *s, unsigned first, unsigned end)
{
    for (unsigned number = first; number < end; number++) {
        for (unsigned tenant = 0; tenant < TENANTS; tenant++) {
            create_group(s, tenant, number);
        }
        sim_run(s, 300);
    }
}

/* Returns a cluster that writes the data of release 1.3.0, which has no index. */
static sim *at_level_13(unsigned shards, unsigned replicas, uint64_t seed)
{
    sim *s = sim_new((sim_conf){ .edges = 1,
                                 .routers = 1,
                                 .shards = shards,
                                 .replicas = replicas,
                                 .seed = seed,
                                 .has_operator = true,
                                 .data_level = STORE_GROUP_LEVEL_V1_3 });
    assert_int_equal(leader_of(s, 0)->fsm->level, STORE_GROUP_LEVEL_V1_3);
    return s;
}

static void end(sim **s_p)
{
    sim_check_replicas(*s_p);
    assert_string_equal(sim_violations(*s_p), "");
    sim_destroy(s_p);
}

/* ---- lists ---- */

typedef struct listing {
    size_t items, visits;
    char ids[8192];
} listing;

static Mesh__DirectoryScan scan_of(const char *tenant, Mesh__ScanTarget target)
{
    Mesh__DirectoryScan scan = MESH__DIRECTORY_SCAN__INIT;
    scan.tenant = (char *)(uintptr_t)tenant;
    scan.target = target;
    scan.limit = 7;
    return scan;
}

typedef enum list_mode {
    AS_STORED,
    WITHOUT_INDEX,
    FROM_DISK /* also sends each step to store1 with empty caches, and fails if its loop reads the disk */
} list_mode;

static void send_cold(sim *s, Mesh__Msg msg)
{
    sim_node *router = sim_node_find(s, "router1");
    sim_disk_evict_at(s, NULL);
    (void)sim_loop_reads_at(s, "store1");
    edge_pending_stamp(sim_edge(s, "edge1"), &msg, msg.key);
    msg.corr = UINT64_MAX;
    msg.term = scenario_store_metric(s, "store1", "parley_store_term");
    const uint64_t work = scenario_store_metric(s, "store1", "parley_store_work_total");
    mesh_out_put(router->out, sim_node_find(s, "store1")->self, &msg);
    sim_node_wake(router, s->now);
    sim_run(s, 300);
    assert_true(scenario_store_metric(s, "store1", "parley_store_work_total") > work);
    assert_string_equal(sim_loop_reads_at(s, "store1"), "");
}

static listing list(sim *s, Mesh__DirectoryScan scan, list_mode mode)
{
    listing result = { 0 };
    mesh_arena *arena = mesh_arena_new();
    while (scan.slot < MESH_SLOTS) {
        mesh_qid key = { 0 };
        mesh_id_in_slot(mesh_conf_hash_key(s->mesh), scan.tenant, scan.slot, &key);
        MESH_MSG(msg, DIRECTORY_SCAN, directory_scan, &scan);
        msg.key = key.s;
        if (mode == FROM_DISK) {
            send_cold(s, msg);
        }
        Mesh__Msg answer = MESH__MSG__INIT;
        store_fsm *fsm = leader_of(s, sim_shard(s, key.s))->fsm;
        const bool has_index = fsm->has_tenant_index;
        fsm->has_tenant_index = has_index && mode != WITHOUT_INDEX;
        store_fsm_read(fsm, arena, &msg, (uint64_t)sim_time(s).wall, &answer);
        fsm->has_tenant_index = has_index;
        (void)sim_disk_take_loop_us(sim_node_find(s, "store1")->disk);
        assert_int_equal(answer.body_case, MESH__MSG__BODY_DIRECTORY_SCAN);
        const Mesh__DirectoryScan *page = answer.directory_scan;
        for (size_t i = 0; i < page->n_users + page->n_chats; i++, result.items++) {
            const size_t size = strlen(result.ids);
            snprintf(result.ids + size, sizeof result.ids - size, "%s ",
                     page->n_users > 0 ? page->users[i]->user : page->chats[i]->chat);
        }
        if (scan.usage != NULL) {
            *scan.usage = *page->usage;
        }
        result.visits += page->visited;
        scan.slot = page->slot;
        scan.after = page->after;
    }
    mesh_arena_destroy(&arena);
    return result;
}

static Mesh__UsageCounts count_users(sim *s, const char *tenant, list_mode mode)
{
    Mesh__UsageCounts usage = MESH__USAGE_COUNTS__INIT;
    Mesh__DirectoryScan scan = scan_of(tenant, MESH__SCAN_TARGET__SCAN_USERS);
    scan.usage = &usage;
    assert_int_equal(list(s, scan, mode).items, 0);
    return usage;
}

/* Checks that the index lacks no row, and that org-1 has these numbers of users and chats. Returns the number of
 * surplus index rows. */
static size_t check_index(sim *s, size_t users, size_t chats)
{
    size_t surplus = 0;
    sim_run(s, 3000);
    for (uint32_t shard = 0; shard < SHARDS; shard++) {
        WITHIN(s, 5000, leader_of(s, shard)->fsm->has_tenant_index);
        const size_t needed = sim_check_tenant_index(sim_node_find(s, sim_leader(s, shard)));
        assert_string_equal(sim_violations(s), "");
        surplus += sim_leader_rows(s, shard, STORE_TABLE_TENANT_INDEX) - needed;
    }
    for (int is_chats = 0; is_chats < 2; is_chats++) {
        const Mesh__DirectoryScan scan =
            scan_of("org-1/", is_chats ? MESH__SCAN_TARGET__SCAN_CHATS : MESH__SCAN_TARGET__SCAN_USERS);
        const listing indexed = list(s, scan, AS_STORED), plain = list(s, scan, WITHOUT_INDEX);
        assert_int_equal(indexed.items, is_chats ? chats : users);
        assert_string_equal(indexed.ids, plain.ids);
        assert_true(indexed.visits <= 2 * (indexed.items + 1) && plain.visits > 5 * indexed.items);
    }
    assert_int_equal(count_users(s, "org-1/", AS_STORED).users, users);
    sim_check_replicas(s);
    return surplus;
}

/* ---- tests ---- */

static void fail_over(sim *s, uint32_t shard)
{
    char leader[32];
    scenario_leader(s, shard, leader);
    sim_kill(s, leader);
    sim_start(s, leader);
}

static void move_with_failover(sim *s, mesh_qid id)
{
    const uint32_t to = 1 - sim_shard(s, id.s);
    WITHIN(s, 20000, sim_move_slot(s, sim_slot(s, id.s), to));
    sim_run(s, (mesh_ms)sim_random(s, 40));
    fail_over(s, (uint32_t)sim_random(s, SHARDS));
    for (int i = 0; i < 100 && sim_shard(s, id.s) != to; i++) {
        (void)sim_move_slot(s, sim_slot(s, id.s), to);
        sim_run(s, 200);
    }
    WITHIN(s, 20000, sim_shard(s, id.s) == to && !sim_moving(s));
}

TEST(index_matches_a_plain_scan_across_failovers_slot_moves_erasures_and_a_restore)
{
    for (uint64_t seed = 0; seed < 2; seed++) {
        sim *s = at_level_13(SHARDS, 3, 11200 + seed);
        const uint32_t shard = (uint32_t)(seed % SHARDS);
        create_groups(s, 0, 5);
        sim_run(s, 2000); /* until the members exist on their shards */
        assert_int_equal(sim_leader_rows(s, shard, STORE_TABLE_TENANT_INDEX), 0); /* 1.3 would not maintain them */

        sim_upgrade_data(s);
        WITHIN(s, 5000, sim_leader_rows(s, shard, STORE_TABLE_TENANT_INDEX) > 0);
        assert_false(leader_of(s, shard)->fsm->has_tenant_index);
        assert_int_equal(count_users(s, "org-1/", AS_STORED).users, 5 * MEMBERS);
        fail_over(s, shard);
        move_with_failover(s, id_of(1, "user", 1));
        create_groups(s, 5, 6);
        assert_int_equal(check_index(s, 6 * MEMBERS, 6), 0);

        move_with_failover(s, id_of(1, "user", 1));
        move_with_failover(s, id_of(1, "g:", 2));
        for (int i = 0; i < 60 && !sim_erased(s, "org-1/user003"); i++) {
            (void)sim_erase(s, "org-1/user003"); /* a change of leader can lose the request */
            sim_run(s, 500);
        }
        assert_int_equal(check_index(s, 6 * MEMBERS - 1, 6), 0);

        /* The backup has the new group, but not its members on the other shard. */
        assert_true(sim_backup_make(s));
        create_groups(s, 6, 7);
        sim_run(s, 1000);
        assert_true(sim_backup_again(s, sim_shard(s, "org-1/g:006")));
        assert_true(sim_restore(s));
        sim_run(s, 10000);
        /* The restore has removed the members of the new groups that the backup lacks, but not their index rows. */
        assert_true(check_index(s, 7 * MEMBERS - 1, 7) <= (TENANTS - 1) * MEMBERS);
        end(&s);
    }
}

static void count_index_write(void *count, const store_key *key)
{
    *(unsigned *)count += key->data[0] == STORE_TABLE_TENANT_INDEX;
}

TEST(only_a_new_user_or_chat_writes_to_the_index)
{
    sim *s = scenario_new(1, 1, 11210);
    unsigned writes = 0;
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    store_rows_track(sim_store(s)->fsm->rows, count_index_write, &writes);
    const char *chat = scenario_acked(s, sim_send(ann, "bob", "first"), 1000)->chat;
    sim_run(s, 1000);
    assert_int_equal(writes, 2);
    for (int i = 0; i < 4; i++) {
        sim_disk_evict_at(s, NULL);
        if (i == 2) {
            sim_read(scenario_connect(s, "bob", "phone", "edge1"), chat, 1);
        }
        scenario_acked(s, sim_post(ann, chat, "more"), 1000);
        sim_run(s, 1000);
    }
    assert_int_equal(writes, 2);
    scenario_end(&s);
}

TEST(user_counts_as_active_for_a_day_and_for_30_days)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .seed = 11220, .no_readers = true });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    scenario_acked(s, sim_send(ann, "bob", "bob never logs in"), 1000);
    sim_bye(ann);
    sim_run(s, 60000);
    static const unsigned steps[][3] = { { 23, 1, 1 }, { 2, 0, 1 }, { 29 * 24 - 2, 0, 1 }, { 2, 0, 0 } };
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        sim_clock_jump(s, (mesh_ms)steps[i][0] * 3600 * 1000);
        const Mesh__UsageCounts usage = count_users(s, "default/", AS_STORED);
        assert_int_equal(usage.users, 2);
        assert_int_equal(usage.active_day, steps[i][1]);
        assert_int_equal(usage.active_month, steps[i][2]);
    }
    end(&s);
}

static void check_cold_lists(sim *s)
{
    Mesh__DirectoryScan users = scan_of("org-1/", MESH__SCAN_TARGET__SCAN_USERS);
    users.limit = 50;
    assert_int_equal(list(s, users, FROM_DISK).items, 3 * MEMBERS - 1);
    users.include_erased = true;
    assert_int_equal(list(s, users, FROM_DISK).items, 3 * MEMBERS);
    assert_int_equal(list(s, scan_of("org-1/", MESH__SCAN_TARGET__SCAN_CHATS), FROM_DISK).items, 3);
    assert_int_equal(count_users(s, "org-1/", FROM_DISK).users, 3 * MEMBERS - 1);
    Mesh__DirectoryScan names = scan_of("default/", MESH__SCAN_TARGET__SCAN_NAMES);
    names.prefix = (char *)"an";
    names.known = true;
    assert_int_equal(list(s, names, FROM_DISK).items, 1);
}

TEST(lists_do_not_read_the_disk_on_the_loop_before_or_after_the_upgrade)
{
    sim *s = at_level_13(1, 1, 11230);
    sim_profile(scenario_connect(s, "ann", "phone", "edge1"), "Ann");
    create_groups(s, 0, 3);
    WITHIN(s, 5000, sim_erase(s, "org-1/user003"));
    sim_run(s, 15000);
    sim_disk_speed_at(s, NULL, (sim_disk_speed){ .read_us = 1000, .warms_range_end = true });
    check_cold_lists(s);
    sim_upgrade_data(s);
    sim_run(s, 15000);
    assert_true(sim_store(s)->fsm->has_tenant_index);
    check_cold_lists(s);
    end(&s);
}

/* ---- the room directory ---- */

static void list_group(sim *s, unsigned tenant, unsigned number)
{
    mesh_qid chat = id_of(tenant, "g:", number), owner = id_of(tenant, "user", number * MEMBERS);
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.join = MESH__ACCESS__ACCESS_ANYONE;
    rules.listed = MESH__SWITCH__SWITCH_ON;
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = edit.chat = chat.s;
    edit.user = owner.s;
    edit.client_msg_id = (char *)"list";
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    const uint32_t shard = sim_shard(s, chat.s);
    store_leader_log(leader_of(s, shard), &msg);
    sim_node_wake(sim_node_find(s, sim_leader(s, shard)), s->now);
}

/* Returns a finalized cluster in which each tenant has listed the first two of its five groups. */
static sim *with_listed_groups(unsigned shards, unsigned replicas, uint64_t seed)
{
    sim *s = at_level_13(shards, replicas, seed);
    create_groups(s, 0, 5);
    sim_upgrade_data(s);
    sim_run(s, 15000);
    for (unsigned tenant = 0; tenant < TENANTS; tenant++) {
        list_group(s, tenant, 0);
        list_group(s, tenant, 1);
    }
    sim_run(s, 15000);
    return s;
}

TEST(browsing_visits_only_the_listed_chats_of_its_tenant_after_a_slot_move)
{
    sim *s = with_listed_groups(SHARDS, 3, 11280);
    move_with_failover(s, id_of(1, "g:", 0));
    assert_int_equal(check_index(s, 5 * MEMBERS, 5), 0);
    const listing rooms = list(s, scan_of("org-1/", MESH__SCAN_TARGET__SCAN_LISTED), AS_STORED);
    assert_int_equal(rooms.items, 2);
    assert_non_null(strstr(rooms.ids, "org-1/g:000"));
    assert_int_equal(rooms.visits, 6); /* each room, its 20 members, and the end of its slot */
    end(&s);
}

TEST(browsing_does_not_read_the_disk_on_the_loop)
{
    sim *s = with_listed_groups(1, 1, 11281);
    sim_disk_speed_at(s, NULL, (sim_disk_speed){ .read_us = 1000, .warms_range_end = true });
    assert_int_equal(list(s, scan_of("org-1/", MESH__SCAN_TARGET__SCAN_LISTED), FROM_DISK).items, 2);
    end(&s);
}

/* ---- bans ---- */

static void ban_users(sim *s, unsigned tenant, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        mesh_qid user = id_of(tenant, "user", i);
        Mesh__UserBan ban = MESH__USER_BAN__INIT;
        Mesh__Revoke revoke = MESH__REVOKE__INIT;
        MESH_MSG(msg, REVOKE, revoke, &revoke);
        msg.key = revoke.user = user.s;
        revoke.ban = &ban;
        store_leader_log(leader_of(s, 0), &msg);
        if (i % 100 == 0 || i + 1 == count) {
            sim_node_wake(sim_node_find(s, "store1"), s->now);
            sim_run(s, 50);
        }
    }
}

/* Lists the tenant's bans with empty caches. Returns the work of the handler. */
static uint64_t check_cold_bans(sim *s, const char *tenant, size_t expected)
{
    mesh_arena *arena = mesh_arena_new();
    Mesh__TenantScan scan = MESH__TENANT_SCAN__INIT;
    size_t bans = 0;
    uint64_t work = 0;
    for (uint32_t slot = 0; slot < MESH_SLOTS;) {
        mesh_qid key = { 0 };
        mesh_id_in_slot(mesh_conf_hash_key(s->mesh), tenant, slot, &key);
        MESH_MSG(msg, TENANT_SCAN, tenant_scan, &scan);
        msg.key = key.s;
        send_cold(s, msg);
        Mesh__Msg answer = MESH__MSG__INIT;
        store_fsm *fsm = sim_store(s)->fsm;
        const uint64_t before = store_fsm_work(fsm);
        store_fsm_read(fsm, arena, &msg, (uint64_t)sim_time(s).wall, &answer);
        work += store_fsm_work(fsm) - before;
        assert_int_equal(answer.body_case, MESH__MSG__BODY_TENANT_PAGE);
        bans += answer.tenant_page->n_bans;
        slot = answer.tenant_page->slot;
        scan.after = answer.tenant_page->after;
    }
    assert_int_equal(bans, expected);
    mesh_arena_destroy(&arena);
    return work;
}

TEST(bans_of_other_tenants_cause_no_reads_on_the_loop_and_no_work_after_the_upgrade)
{
    sim *s = at_level_13(1, 1, 11240);
    ban_users(s, 1, 4);
    ban_users(s, 10, 250);
    ban_users(s, 2, 3000);
    sim_run(s, 15000);
    sim_disk_speed_at(s, NULL, (sim_disk_speed){ .read_us = 100, .warms_range_end = true });
    const uint64_t without_index = check_cold_bans(s, "org-1/", 4);
    sim_upgrade_data(s);
    sim_run(s, 15000);
    assert_true(sim_store(s)->fsm->has_tenant_index);
    assert_in_range(check_cold_bans(s, "org-1/", 4), 1, without_index / 50);
    (void)check_cold_bans(s, "org-10/", 250);
    (void)check_cold_bans(s, "org-2/", 3000);
    (void)check_cold_bans(s, "org-3/", 0);
    end(&s);
}
