/* Tests each way in which the badge of a followed thread could stick. The chat and the follower are on different
 * shards, so that every change has to travel. */
#include "scenario.h"

#include "mesh/base/num.h"
#include "mesh/version.h"
#include "store/apply/chat/messages/followers.h"
#include "store/apply/search/search_index.h"
#include "store/apply/user/followed.h"
#include "store/core/core_state.h"
#include "store/kv/scan.h"
#include "store/push/pusher.h"
#include "tests/simulator/cold.h"
#include "tests/simulator/impl.h"

#define SETTLE_MS 20000
#define CHAT_SHARD 0
#define USER_SHARD 1

typedef struct world {
    sim *s;
    sim_client *ann, *bob, *cyd; /* ann owns the chat, bob starts the thread, and cyd stands by */
    const char *chat;
    uint64_t root;
} world;

static sim_client *connect_user(sim *s, const char *user)
{
    sim_client *c = sim_client_new(s, user, "phone");
    c->threads = c->channels = true;
    sim_hello(c, NULL);
    WITHIN(s, 1000, sim_live(c));
    return c;
}

static const Client__Event *done(const sim_op *op)
{
    WITHIN(op->by->s, SETTLE_MS, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_DONE);
    return op->answer;
}

static uint32_t refusal(const sim_op *op)
{
    WITHIN(op->by->s, SETTLE_MS, op->state != OP_WAITING);
    assert_int_equal(op->state, OP_REFUSED);
    return op->code;
}

static void move_to(sim *s, const char *id, uint32_t shard)
{
    char qid[128];
    snprintf(qid, sizeof qid, "default/%s", id);
    if (sim_shard(s, qid) != shard) {
        assert_true(sim_move_slot(s, sim_slot(s, qid), shard));
        WITHIN(s, SETTLE_MS, sim_shard(s, qid) == shard && !sim_moving(s));
    }
}

static world new_cluster(sim_conf conf)
{
    conf.edges = conf.routers = conf.shards = 2;
    conf.no_readers = true;
    world w = { .s = sim_new(conf) };
    w.ann = connect_user(w.s, "ann");
    w.bob = connect_user(w.s, "bob");
    w.cyd = connect_user(w.s, "cyd");
    move_to(w.s, "bob", USER_SHARD);
    return w;
}

static void use_chat(world *w, const sim_op *first)
{
    w->chat = done(first)->ack->chat;
    move_to(w->s, w->chat, CHAT_SHARD);
    assert_int_equal(sim_shard(w->s, "default/bob"), USER_SHARD);
}

static world new_thread(sim_conf conf)
{
    world w = new_cluster(conf);
    use_chat(&w, sim_create(w.ann, "a group", "bob cyd", false));
    w.root = done(sim_post(w.bob, w.chat, "root"))->ack->seq;
    return w;
}

static void end(world *w)
{
    sim_settle(w->s);
    sim_check_replicas(w->s);
    assert_string_equal(sim_violations(w->s), "");
    sim_destroy(&w->s);
}

static uint64_t reply(const world *w, const char *mentioned)
{
    return done(sim_thread_reply(w->ann, w->chat, w->root, mentioned, "reply"))->ack->seq;
}

static const Client__UnreadTotals *totals(sim_client *c)
{
    Client__Unread unread = CLIENT__UNREAD__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    request.body_case = CLIENT__REQUEST__BODY_UNREAD;
    request.unread = &unread;
    return done(sim_ask(c, &request, true))->unread;
}

static const Client__ThreadState *listed(const world *w, sim_client *c)
{
    return sim_thread_listed(done(sim_threads(c))->threads, w->chat, w->root);
}

static bool shows(const Client__ThreadState *state, bool following, uint32_t unread, uint32_t mentions)
{
    return state->following == following && state->unread == unread && state->mentions == mentions;
}

/* Checks the user's list and totals, once the notices have had time to arrive. */
static void assert_stored(const world *w, sim_client *c, bool following, uint32_t unread, uint32_t mentions)
{
    sim_run(w->s, 3000);
    const Client__ThreadState *state = listed(w, c);
    assert_int_equal(state->following, following);
    assert_int_equal(state->unread, unread);
    assert_int_equal(state->mentions, mentions);
    assert_int_equal(totals(c)->threads, unread > 0);
    assert_int_equal(totals(c)->thread_mentions, mentions);
}

static void assert_badge(const world *w, sim_client *c, uint32_t unread, uint32_t mentions)
{
    WITHIN(w->s, SETTLE_MS, shows(sim_thread(c, w->chat, w->root), true, unread, mentions));
    assert_stored(w, c, true, unread, mentions);
}

static void assert_not_following(const world *w, sim_client *c)
{
    WITHIN(w->s, SETTLE_MS, shows(sim_thread(c, w->chat, w->root), false, 0, 0));
    assert_stored(w, c, false, 0, 0);
}

static world new_badge(sim_conf conf)
{
    world w = new_thread(conf);
    reply(&w, "bob");
    assert_badge(&w, w.bob, 1, 1);
    return w;
}

/* ---- reading and changes ---- */

TEST(a_reply_is_unread_only_for_followers_and_only_in_the_thread)
{
    world w = new_badge((sim_conf){ .seed = 1601 });
    uint64_t second = reply(&w, "");
    assert_badge(&w, w.bob, 2, 1);
    assert_badge(&w, w.ann, 0, 0);
    assert_not_following(&w, w.cyd);
    assert_int_equal(totals(w.bob)->unread + totals(w.bob)->mentions, 0);
    assert_int_equal(totals(w.ann)->unread, 1); /* replying has not read the root */

    done(sim_read(w.bob, w.chat, second));
    assert_badge(&w, w.bob, 2, 1);
    done(sim_thread_read(w.bob, w.chat, w.root, second - 1));
    assert_badge(&w, w.bob, 1, 0);
    done(sim_thread_read(w.bob, w.chat, w.root, second + 1000));
    assert_badge(&w, w.bob, 0, 0);
    reply(&w, "");
    assert_badge(&w, w.bob, 1, 0);
    done(sim_read_all(w.bob));
    assert_badge(&w, w.bob, 0, 0);
    end(&w);
}

TEST(a_quote_counts_only_in_a_tracked_thread)
{
    world w = new_thread((sim_conf){ .seed = 1602 });
    done(sim_reply(w.ann, w.chat, w.root, "a quote"));
    assert_not_following(&w, w.bob);
    done(sim_thread_follow(w.cyd, w.chat, w.root, false));
    assert_badge(&w, w.cyd, 0, 0);
    done(sim_reply(w.ann, w.chat, w.root, "also in the chat"));
    assert_badge(&w, w.cyd, 1, 0);
    done(sim_thread_follow(w.cyd, w.chat, w.root, true));
    assert_not_following(&w, w.cyd);
    end(&w);
}

TEST(edits_and_deletions_lower_the_badge)
{
    world w = new_thread((sim_conf){ .seed = 1603 });
    uint64_t edited = reply(&w, "bob"), deleted = reply(&w, "bob"), hidden = reply(&w, "bob");
    assert_badge(&w, w.bob, 3, 3);
    done(sim_change_message(w.ann, SIM_EDIT, w.chat, edited, "no mention"));
    assert_badge(&w, w.bob, 3, 2);
    done(sim_change_message(w.ann, SIM_DELETE, w.chat, deleted, ""));
    assert_badge(&w, w.bob, 2, 1);
    done(sim_change_message(w.cyd, SIM_HIDE, w.chat, hidden, ""));
    assert_badge(&w, w.bob, 2, 1);
    done(sim_change_message(w.bob, SIM_HIDE, w.chat, hidden, ""));
    assert_badge(&w, w.bob, 1, 0);
    done(sim_change_message(w.ann, SIM_DELETE, w.chat, hidden, ""));
    done(sim_change_message(w.bob, SIM_DELETE, w.chat, w.root, ""));
    assert_badge(&w, w.bob, 1, 0);
    done(sim_thread_read(w.bob, w.chat, w.root, hidden));
    assert_badge(&w, w.bob, 0, 0);
    end(&w);
}

TEST(a_reply_that_disappears_is_no_longer_unread)
{
    world w = new_cluster((sim_conf){ .seed = 1604 });
    use_chat(&w, sim_create_timed(w.ann, "a group", "bob", false, 30));
    w.root = done(sim_post(w.bob, w.chat, "root"))->ack->seq;
    reply(&w, "bob");
    assert_badge(&w, w.bob, 1, 1);
    sim_run(w.s, 30000);
    assert_badge(&w, w.bob, 0, 0);
    end(&w);
}

TEST(retention_lowers_the_badge_and_then_ends_the_follow)
{
    world w = new_badge((sim_conf){ .keep_days = 1, .seed = 1605 });
    sim_age(w.s, 0);
    sim_pass_hours(w.s, 13);
    reply(&w, "");
    assert_badge(&w, w.bob, 2, 1);
    sim_pass_hours(w.s, 13);
    sim_run(w.s, SETTLE_MS);
    assert_stored(&w, w.bob, true, 1, 0);
    sim_pass_hours(w.s, 13);
    sim_run(w.s, SETTLE_MS);
    assert_stored(&w, w.bob, false, 0, 0);
    end(&w);
}

/* ---- the end of a membership ---- */

TEST(leaving_ends_the_follow_and_rejoining_does_not_resume_it)
{
    world w = new_badge((sim_conf){ .seed = 1606 });
    done(sim_leave(w.bob, w.chat));
    assert_not_following(&w, w.bob);
    assert_int_equal(refusal(sim_thread_follow(w.bob, w.chat, w.root, false)), FAULT_DENIED);
    reply(&w, "bob");
    done(sim_add(w.ann, w.chat, "bob"));
    reply(&w, "");
    assert_not_following(&w, w.bob);
    reply(&w, "bob");
    assert_badge(&w, w.bob, 1, 1);
    end(&w);
}

TEST(removal_and_a_ban_end_the_follow)
{
    world w = new_badge((sim_conf){ .seed = 1607 });
    reply(&w, "cyd");
    assert_badge(&w, w.cyd, 1, 1);
    done(sim_remove(w.ann, w.chat, "cyd"));
    assert_not_following(&w, w.cyd);
    done(sim_ban(w.ann, w.chat, "bob", false));
    assert_not_following(&w, w.bob);
    end(&w);
}

TEST(blocking_the_peer_ends_the_follow)
{
    world w = new_cluster((sim_conf){ .seed = 1608 });
    use_chat(&w, sim_send(w.ann, "bob", "root"));
    w.root = 1;
    reply(&w, "");
    assert_badge(&w, w.bob, 1, 0);
    done(sim_block(w.bob, "ann", true));
    assert_not_following(&w, w.bob);
    sim_thread_reply(w.ann, w.chat, w.root, "bob", "blocked");
    assert_not_following(&w, w.bob);
    end(&w);
}

static void delete_chat(const world *w)
{
    Client__ChatDelete ask = CLIENT__CHAT_DELETE__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    ask.chat = (char *)w->chat;
    ask.client_msg_id = (char *)"delete";
    request.body_case = CLIENT__REQUEST__BODY_CHAT_DELETE;
    request.chat_delete = &ask;
    done(sim_ask(w->ann, &request, true));
}

TEST(deleting_the_chat_ends_the_follow)
{
    world w = new_badge((sim_conf){ .seed = 1609 });
    delete_chat(&w);
    assert_not_following(&w, w.bob);
    assert_not_following(&w, w.ann);
    done(sim_thread_read(w.bob, w.chat, w.root, 100));
    end(&w);
}

TEST(a_subscriber_follows_until_removed_or_the_channel_is_deleted)
{
    world w = new_cluster((sim_conf){ .seed = 1610 });
    use_chat(&w, sim_create_channel(w.ann, "news"));
    done(sim_add(w.ann, w.chat, "bob cyd"));
    w.root = done(sim_post(w.ann, w.chat, "root"))->ack->seq;
    done(sim_thread_follow(w.bob, w.chat, w.root, false));
    reply(&w, "cyd");
    assert_badge(&w, w.bob, 1, 0);
    assert_badge(&w, w.cyd, 1, 1);
    assert_int_equal(totals(w.cyd)->mentions, 0);
    done(sim_remove(w.ann, w.chat, "bob"));
    assert_not_following(&w, w.bob);
    delete_chat(&w);
    assert_not_following(&w, w.cyd);
    end(&w);
}

TEST(a_follow_survives_conversion_to_a_channel_and_back)
{
    world w = new_badge((sim_conf){ .seed = 1611 });
    done(sim_convert(w.ann, w.chat, true));
    reply(&w, "");
    assert_badge(&w, w.bob, 2, 1);
    done(sim_convert(w.ann, w.chat, false));
    reply(&w, "");
    assert_badge(&w, w.bob, 3, 1);
    done(sim_leave(w.bob, w.chat));
    assert_not_following(&w, w.bob);
    end(&w);
}

static void erase(const world *w, const char *user, const char *qid)
{
    sim_disconnect_user(w->s, user);
    assert_true(sim_erase(w->s, qid));
    WITHIN(w->s, 60000, sim_erased(w->s, qid));
}

/* Counts the rows whose value contains `text`. */
static size_t rows_in(sim *s, const char *store, char table, const char *text)
{
    size_t n = 0;
    store_scan scan = store_scan_table(sim_store_at(s, store)->fsm->kv, table);
    while (store_scan_next(&scan)) {
        n += text[0] == '\0' || memmem(scan.value.data, scan.value.size, text, strlen(text)) != NULL;
    }
    assert_int_equal(store_scan_close(&scan, MESH_OK), MESH_OK);
    return n;
}

TEST(erasure_removes_the_users_replies_from_badges_and_the_users_follows)
{
    world w = new_thread((sim_conf){ .seed = 1612 });
    done(sim_thread_reply(w.cyd, w.chat, w.root, "bob", "reply"));
    assert_badge(&w, w.bob, 1, 1);
    assert_int_equal(rows_in(w.s, "store1", STORE_TABLE_FOLLOWERS, "default/"), 1);
    erase(&w, "cyd", "default/cyd");
    assert_badge(&w, w.bob, 0, 0);
    erase(&w, "bob", "default/bob");
    sim_run(w.s, 5000);
    assert_int_equal(rows_in(w.s, "store1", STORE_TABLE_THREAD_MEMBER, ""), 0);
    assert_int_equal(rows_in(w.s, "store1", STORE_TABLE_FOLLOWERS, "default/"), 0);
    assert_int_equal(rows_in(w.s, "store2", STORE_TABLE_FOLLOWED, ""), 0);
    assert_int_equal(rows_in(w.s, "store2", STORE_TABLE_THREAD_COUNT, ""), 0);
    end(&w);
}

/* ---- the cluster ---- */

TEST(slots_move_while_replies_arrive)
{
    world w = new_badge((sim_conf){ .seed = 1613 });
    const sim_op *last = NULL;
    for (uint32_t i = 0; i < 4; i++) {
        for (int k = 0; k < 5; k++) {
            last = sim_thread_reply(w.ann, w.chat, w.root, "", "reply");
        }
        i % 2 == 0 ? move_to(w.s, w.chat, i == 0) : move_to(w.s, "bob", i != 1);
    }
    assert_badge(&w, w.bob, 21, 1);
    done(sim_thread_read(w.bob, w.chat, w.root, done(last)->ack->seq + 20));
    assert_badge(&w, w.bob, 0, 0);
    end(&w);
}

TEST(repeated_and_reordered_notices_do_not_revive_a_follow)
{
    for (uint64_t seed = 1620; seed < 1625; seed++) {
        world w = new_badge((sim_conf){ .seed = seed });
        sim_noise_set(w.s, (sim_noise){ .lost = 300, .twice = 2000, .late = 3000, .late_ms = 2000 });
        for (int i = 0; i < 5; i++) {
            reply(&w, "bob");
            done(sim_remove(w.ann, w.chat, "bob"));
            done(sim_add(w.ann, w.chat, "bob"));
        }
        sim_noise_set(w.s, (sim_noise){ 0 });
        sim_settle(w.s);
        assert_not_following(&w, w.bob);
        end(&w);
    }
}

TEST(a_follower_whose_shard_was_down_gets_the_final_state)
{
    world w = new_badge((sim_conf){ .seed = 1614 });
    move_to(w.s, "ann", CHAT_SHARD);
    sim_kill(w.s, "store2");
    done(sim_change_message(w.ann, SIM_DELETE, w.chat, reply(&w, "bob"), ""));
    reply(&w, "");
    sim_start(w.s, "store2");
    assert_badge(&w, w.bob, 2, 1);
    end(&w);
}

static void restore_with_later(const world *w, uint32_t shard)
{
    sim_run(w->s, 3000);
    assert_true(sim_backup_again(w->s, shard));
    assert_true(sim_restore(w->s));
    WITHIN(w->s, SETTLE_MS, sim_live(w->ann) && sim_live(w->bob) && w->ann->resyncs == 2 && w->bob->resyncs == 2);
    sim_run(w->s, 10000);
}

/* In each case the chat's backup decides. */
TEST(restore_reconciles_shards_from_different_times)
{
    enum { REPLIES, READS, UNFOLLOWS, LEAVES, CASES };
    for (unsigned i = 0; i < 2 * CASES; i++) {
        world w = new_badge((sim_conf){ .seed = 1630 + i });
        unsigned then = i / 2, later = i % 2;
        assert_true(sim_backup_make(w.s));
        done(then == REPLIES     ? sim_thread_reply(w.ann, w.chat, w.root, "", "reply")
             : then == READS     ? sim_thread_read(w.bob, w.chat, w.root, w.root + 1)
             : then == UNFOLLOWS ? sim_thread_follow(w.bob, w.chat, w.root, true)
                                 : sim_leave(w.bob, w.chat));
        restore_with_later(&w, later);
        if (later == USER_SHARD) {
            assert_stored(&w, w.bob, true, 1, 1);
            reply(&w, "");
            assert_badge(&w, w.bob, 2, 1);
        } else {
            assert_stored(&w, w.bob, then <= READS, then == REPLIES ? 2 : 0, then == REPLIES);
        }
        end(&w);
    }
}

TEST(restore_drops_a_follow_that_the_chat_never_had)
{
    world w = new_thread((sim_conf){ .seed = 1615 });
    assert_true(sim_backup_make(w.s));
    reply(&w, "bob");
    restore_with_later(&w, USER_SHARD);
    assert_stored(&w, w.bob, false, 0, 0);
    end(&w);
}

/* ---- limits ---- */

TEST(only_the_newest_replies_count)
{
    world w = new_badge((sim_conf){ .seed = 1616 });
    uint64_t last = 0;
    for (int i = 0; i < STORE_FOLLOWERS_REPLIES; i++) {
        last = reply(&w, "");
    }
    assert_badge(&w, w.bob, STORE_FOLLOWERS_REPLIES, 0);
    done(sim_change_message(w.ann, SIM_DELETE, w.chat, w.root + 1, ""));
    done(sim_thread_read(w.bob, w.chat, w.root, last - 1));
    assert_badge(&w, w.bob, 1, 0);
    end(&w);
}

static sim_client *add_user(const world *w, int number)
{
    char user[16];
    snprintf(user, sizeof user, "user%d", number);
    done(sim_add(w->ann, w->chat, user));
    return connect_user(w->s, user);
}

/* Adds n users from the number `from` on, and mentions them in one reply. */
static void mention_new_users(const world *w, int from, int n)
{
    char users[MESH_MENTIONS_MAX][16], *mentions[MESH_MENTIONS_MAX];
    for (int i = 0; i < n; i++) {
        mentions[i] = users[i];
        snprintf(users[i], sizeof users[i], "user%d", from + i);
        done(sim_add(w->ann, w->chat, users[i]));
    }
    Client__Send send = CLIENT__SEND__INIT;
    Client__Request request = CLIENT__REQUEST__INIT;
    send.chat = (char *)w->chat;
    send.body = send.client_msg_id = users[0];
    send.reply_to = w->root;
    send.thread_only = true;
    send.mentions = mentions;
    send.n_mentions = (size_t)n;
    request.body_case = CLIENT__REQUEST__BODY_SEND;
    request.send = &send;
    done(sim_ask(w->ann, &request, true));
}

/* The order is the idlest follower, then the idlest with an unread mention. The root's author stays. */
TEST(a_full_thread_drops_those_who_expect_an_answer_last)
{
    world w = new_thread((sim_conf){ .seed = 1617 });
    reply(&w, "cyd");
    sim_client *first = add_user(&w, 0), *second = add_user(&w, 1);
    done(sim_thread_follow(first, w.chat, w.root, false));
    done(sim_thread_follow(second, w.chat, w.root, false));
    mention_new_users(&w, 2, 1);
    for (int i = 3; i < STORE_FOLLOWERS_MAX - 3; i += MESH_MENTIONS_MAX) {
        mention_new_users(&w, i, (int)mesh_min(MESH_MENTIONS_MAX, (size_t)(STORE_FOLLOWERS_MAX - 3 - i)));
    }
    sim_client *last = add_user(&w, STORE_FOLLOWERS_MAX);
    assert_true(listed(&w, first)->following);
    done(sim_thread_follow(last, w.chat, w.root, false));
    assert_not_following(&w, first);
    assert_true(listed(&w, second)->following);
    reply(&w, second->user);
    reply(&w, last->user);
    reply(&w, w.cyd->user); /* now user2 has the oldest unread mention */
    reply(&w, first->user);
    sim_run(w.s, 3000);
    assert_false(listed(&w, connect_user(w.s, "user2"))->following);
    assert_true(listed(&w, w.bob)->following && listed(&w, w.cyd)->following && listed(&w, first)->following);
    end(&w);
}

TEST(a_mention_in_the_root_protects_a_follower_who_has_read_no_reply)
{
    world w = new_thread((sim_conf){ .follow_addressees = true, .seed = 1647 });
    w.root = done(sim_mention(w.bob, w.chat, "cyd", "root"))->ack->seq;
    reply(&w, "");
    sim_client *idle = add_user(&w, 0);
    done(sim_thread_follow(idle, w.chat, w.root, false));
    for (int i = 1; i < STORE_FOLLOWERS_MAX - 2; i += MESH_MENTIONS_MAX) {
        mention_new_users(&w, i, (int)mesh_min(MESH_MENTIONS_MAX, (size_t)(STORE_FOLLOWERS_MAX - 2 - i)));
    }
    assert_not_following(&w, idle);
    assert_true(listed(&w, w.cyd)->following);
    end(&w);
}

TEST(a_chat_remembers_only_the_latest_early_unfollows_of_a_user)
{
    world w = new_thread((sim_conf){ .seed = 1646 });
    for (int i = 0; i < STORE_FOLLOWERS_DECLINED; i++) {
        done(sim_post(w.bob, w.chat, "root"));
    }
    for (uint64_t root = w.root; root <= w.root + STORE_FOLLOWERS_DECLINED; root++) {
        done(sim_thread_follow(w.bob, w.chat, root, true));
    }
    reply(&w, "");
    assert_badge(&w, w.bob, 1, 0);
    done(sim_read_all(w.bob));
    w.root++;
    reply(&w, "");
    assert_stored(&w, w.bob, false, 0, 0);
    end(&w);
}

TEST(a_user_with_too_many_threads_loses_the_oldest_read_ones)
{
    world w = new_badge((sim_conf){ .seed = 1618 });
    uint64_t first = 0;
    for (int i = 0; i < MESH_THREADS_MAX; i++) {
        uint64_t root = done(sim_post(w.ann, w.chat, "root"))->ack->seq;
        first = first != 0 ? first : root;
        done(sim_thread_follow(w.bob, w.chat, root, false));
    }
    assert_badge(&w, w.bob, 1, 1);
    assert_int_equal(done(sim_threads(w.bob))->threads->n_threads, MESH_THREADS_MAX + 1 - STORE_FOLLOWED_EVICTED);
    w.root = first;
    done(sim_thread_reply(w.ann, w.chat, first, "", "reply"));
    assert_false(sim_thread(w.bob, w.chat, first)->following);
    sim_run(w.s, 3000);
    assert_false(listed(&w, w.bob)->following);
    end(&w);
}

/* ---- active threads ---- */

/* `expected` has the root and the last reply of each thread, as in "2:5 3:4". */
static void assert_active(const world *w, sim_client *c, const char *expected)
{
    const Client__ActiveThreads *list = done(sim_chat_threads(c, w->chat, 0))->active_threads;
    char text[256] = "";
    for (size_t i = 0; i < list->n_threads; i++) {
        size_t at = strlen(text);
        snprintf(text + at, sizeof text - at, "%s%u:%u", i > 0 ? " " : "", (unsigned)list->threads[i]->thread,
                 (unsigned)list->threads[i]->last_seq);
    }
    assert_string_equal(list->chat, w->chat);
    assert_string_equal(text, expected);
}

TEST(active_threads_are_ordered_by_their_last_reply_that_is_not_deleted)
{
    world w = new_thread((sim_conf){ .seed = 1650 });
    done(sim_post(w.ann, w.chat, "another root")); /* 3 */
    done(sim_reply(w.ann, w.chat, 3, "a quote"));
    assert_active(&w, w.cyd, "");
    const Client__Sent *first = done(sim_thread_reply(w.ann, w.chat, 2, "", "reply"))->ack; /* 5 */
    done(sim_thread_reply(w.ann, w.chat, 3, "", "reply"));
    assert_active(&w, w.cyd, "3:6 2:5");
    done(sim_reply(w.bob, w.chat, 5, "also in the chat"));
    move_to(w.s, w.chat, USER_SHARD);
    assert_active(&w, w.cyd, "2:7 3:6");
    done(sim_change_message(w.cyd, SIM_HIDE, w.chat, 7, ""));
    assert_active(&w, w.ann, "2:7 3:6");
    erase(&w, "bob", "default/bob"); /* deletes the root 2 as well */
    assert_active(&w, w.cyd, "3:6 2:5");
    assert_int_equal(done(sim_chat_threads(w.cyd, w.chat, 0))->active_threads->threads[1]->last_ms, first->ts_ms);
    done(sim_change_message(w.ann, SIM_DELETE, w.chat, 6, ""));
    assert_active(&w, w.cyd, "2:5");
    delete_chat(&w);
    assert_int_equal(refusal(sim_chat_threads(w.ann, w.chat, 0)), FAULT_NOT_FOUND);
    WITHIN(w.s, SETTLE_MS, rows_in(w.s, "store2", STORE_TABLE_ACTIVE_THREADS, "") == 0);
    end(&w);
}

TEST(active_threads_show_only_replies_that_a_current_member_may_read)
{
    world w = new_cluster((sim_conf){ .seed = 1651 });
    use_chat(&w, sim_create(w.ann, "a group", "bob", true));
    w.root = done(sim_post(w.bob, w.chat, "root"))->ack->seq;
    reply(&w, "");
    assert_int_equal(refusal(sim_chat_threads(w.cyd, w.chat, 0)), FAULT_NOT_FOUND);
    done(sim_add(w.ann, w.chat, "cyd"));
    assert_active(&w, w.cyd, "");
    reply(&w, "");
    assert_active(&w, w.cyd, "2:5");
    done(sim_leave(w.bob, w.chat));
    assert_active(&w, w.bob, "");
    end(&w);
}

TEST(a_subscriber_sees_the_active_threads_of_a_channel_in_cold_storage)
{
    sim_bucket *bucket = sim_bucket_new(1652);
    world w = new_cluster((sim_conf){ .seed = 1652, .bucket = bucket, .no_search_index = true });
    use_chat(&w, sim_create_channel(w.ann, "news"));
    w.root = done(sim_post(w.ann, w.chat, "root"))->ack->seq;
    reply(&w, "");
    for (int i = 0; i < 2 * STORE_SEARCH_INDEX_ENTRIES; i++) {
        done(sim_post(w.ann, w.chat, "post"));
    }
    sim_run(w.s, SETTLE_MS);
    sim_cold_offload_all(w.s);
    assert_true(sim_cold_blocks(w.s) > 0);
    done(sim_add(w.ann, w.chat, "bob"));
    const unsigned fetches = bucket->jobs[STORE_COLD_GET];
    assert_active(&w, w.bob, "2:3");
    assert_int_equal(bucket->jobs[STORE_COLD_GET], fetches);
    end(&w);
    sim_bucket_destroy(&bucket);
}

TEST(a_thread_is_active_until_its_last_reply_expires)
{
    world w = new_badge((sim_conf){ .keep_days = 1, .seed = 1653 });
    sim_age(w.s, 0);
    sim_pass_hours(w.s, 13);
    reply(&w, "");
    sim_pass_hours(w.s, 13);
    sim_run(w.s, SETTLE_MS);
    assert_active(&w, w.cyd, "2:4");
    sim_pass_hours(w.s, 13);
    sim_run(w.s, SETTLE_MS);
    assert_active(&w, w.cyd, "");
    assert_int_equal(rows_in(w.s, "store1", STORE_TABLE_ACTIVE_THREADS, ""), 0);
    end(&w);
}

TEST(a_chat_keeps_only_the_most_recently_active_threads)
{
    world w = new_badge((sim_conf){ .seed = 1654 });
    for (int i = 0; i < MESH_ACTIVE_THREADS_MAX; i++) {
        w.root = done(sim_post(w.ann, w.chat, "root"))->ack->seq;
        reply(&w, "");
    }
    const Client__ActiveThreads *list = done(sim_chat_threads(w.cyd, w.chat, MESH_ACTIVE_THREADS_MAX))->active_threads;
    assert_int_equal(list->n_threads, MESH_ACTIVE_THREADS_MAX);
    assert_int_equal(list->threads[MESH_ACTIVE_THREADS_MAX - 1]->thread, 4);
    w.root = 2;
    reply(&w, "");
    list = done(sim_chat_threads(w.cyd, w.chat, 1))->active_threads;
    assert_true(list->n_threads == 1 && list->threads[0]->thread == 2);
    assert_int_equal(refusal(sim_chat_threads(w.cyd, w.chat, MESH_ACTIVE_THREADS_MAX + 1)), FAULT_INVALID);
    end(&w);
}

TEST(a_thread_of_level_12_is_active_from_its_next_reply)
{
    world w = new_thread((sim_conf){ .seed = 1655, .data_level = STORE_GROUP_LEVEL_V1_2 });
    reply(&w, "");
    assert_int_equal(rows_in(w.s, "store1", STORE_TABLE_ACTIVE_THREADS, ""), 0);
    sim_upgrade_data(w.s);
    sim_run(w.s, SETTLE_MS);
    assert_active(&w, w.cyd, "");
    reply(&w, "");
    assert_active(&w, w.cyd, "2:4");
    end(&w);
}

/* ---- who follows ---- */

TEST(with_the_policy_the_users_in_the_roots_mentions_follow_from_the_first_reply)
{
    for (int on = 0; on < 2; on++) {
        world w = new_thread((sim_conf){ .follow_addressees = on, .seed = 1641 });
        w.root = done(sim_mention(w.bob, w.chat, "cyd", "root"))->ack->seq;
        assert_stored(&w, w.cyd, false, 0, 0);
        reply(&w, "");
        assert_stored(&w, w.cyd, on, (uint32_t)on, 0);
        done(sim_thread_follow(w.cyd, w.chat, w.root, true));
        reply(&w, "");
        assert_stored(&w, w.cyd, false, 0, 0);
        end(&w);
    }
}

TEST(with_the_policy_an_answer_makes_the_author_of_a_reply_follow)
{
    for (int on = 0; on < 2; on++) {
        world w = new_thread((sim_conf){ .follow_addressees = on, .seed = 1642 });
        uint64_t quote = done(sim_reply(w.cyd, w.chat, w.root, "a quote"))->ack->seq;
        reply(&w, "");
        done(sim_thread_follow(w.bob, w.chat, w.root, true));
        assert_stored(&w, w.cyd, false, 0, 0);
        done(sim_thread_reply(w.ann, w.chat, quote, "", "an answer"));
        reply(&w, "");
        assert_stored(&w, w.cyd, on, on ? 2 : 0, 0);
        assert_stored(&w, w.bob, false, 0, 0);
        end(&w);
    }
}

TEST(an_unfollow_before_the_first_reply_holds_until_a_mention)
{
    world w = new_thread((sim_conf){ .follow_addressees = true, .seed = 1643 });
    w.root = done(sim_mention(w.bob, w.chat, "cyd", "root"))->ack->seq;
    done(sim_thread_follow(w.bob, w.chat, w.root, true));
    done(sim_thread_follow(w.cyd, w.chat, w.root, true));
    uint64_t quote = done(sim_reply(w.cyd, w.chat, w.root, "still only a quote"))->ack->seq;
    move_to(w.s, w.chat, USER_SHARD);
    done(sim_thread_reply(w.ann, w.chat, quote, "", "the first reply"));
    reply(&w, "");
    assert_stored(&w, w.bob, false, 0, 0);
    assert_stored(&w, w.cyd, false, 0, 0);
    reply(&w, "bob");
    assert_badge(&w, w.bob, 1, 1);
    erase(&w, "cyd", "default/cyd");
    assert_int_equal(rows_in(w.s, "store2", STORE_TABLE_THREAD_MEMBER, ""), 2); /* of ann and bob */
    end(&w);
}

TEST(an_unfollow_before_the_first_reply_holds_in_a_direct_chat)
{
    world w = new_cluster((sim_conf){ .seed = 1644 });
    use_chat(&w, sim_send(w.ann, "bob", "root"));
    w.root = 1;
    done(sim_thread_follow(w.bob, w.chat, w.root, false));
    done(sim_thread_follow(w.bob, w.chat, w.root, true));
    reply(&w, "");
    assert_stored(&w, w.bob, false, 0, 0);
    end(&w);
}

TEST(the_policy_and_early_unfollows_have_no_effect_at_level_12)
{
    world w = new_thread((sim_conf){ .data_level = STORE_GROUP_LEVEL_V1_2, .follow_addressees = true, .seed = 1645 });
    w.root = done(sim_mention(w.bob, w.chat, "cyd", "root"))->ack->seq;
    done(sim_thread_follow(w.bob, w.chat, w.root, true));
    reply(&w, "");
    assert_badge(&w, w.bob, 1, 0);
    assert_stored(&w, w.cyd, false, 0, 0);
    end(&w);
}

/* ---- cost ---- */

static uint64_t inbox_reads(sim *s)
{
    uint64_t reads = 0;
    for (size_t i = 0; i < s->n_nodes; i++) {
        if (s->nodes[i].router != NULL) {
            reads +=
                sim_metric(s, router_core_stats(s->nodes[i].router), s->nodes[i].name, "parley_router_pulls_total");
        }
    }
    return reads;
}

TEST(connected_followers_receive_a_burst_of_replies_without_reading_their_inboxes)
{
    enum { REPLIES = 40 };
    world w = new_badge((sim_conf){ .seed = 1640 });
    move_to(w.s, "cyd", CHAT_SHARD);
    done(sim_thread_follow(w.cyd, w.chat, w.root, false));
    assert_badge(&w, w.cyd, 0, 0);
    uint64_t reads = inbox_reads(w.s);
    for (int i = 0; i < REPLIES; i++) {
        sim_thread_reply(w.ann, w.chat, w.root, "", "reply");
        sim_run(w.s, 1);
    }
    assert_badge(&w, w.bob, REPLIES + 1, 1);
    assert_badge(&w, w.cyd, REPLIES, 0);
    assert_int_equal(inbox_reads(w.s) - reads, 0);
    end(&w);
}

/* ---- push notifications ---- */

TEST(a_reply_notifies_followers_even_in_a_muted_chat_and_no_bystander)
{
    world w = new_thread((sim_conf){ .pushes = 1, .seed = 1619 });
    done(sim_read(w.cyd, w.chat, w.root));
    done(sim_chat_mute(w.bob, w.chat, SIM_WALL_MS + 3600000));
    done(sim_register(w.bob, "token-bob"));
    done(sim_register(w.cyd, "token-cyd"));
    sim_bye(w.bob);
    sim_bye(w.cyd);
    sim_run(w.s, 5000);
    reply(&w, "");
    sim_run(w.s, STORE_PUSH_ACTIVE_MS + 3000);
    assert_int_equal(sim_notified(w.s, "bob", "phone"), 1);
    assert_int_equal(sim_last_notification(w.s, "bob", "phone")->messages, 1);
    assert_int_equal(sim_last_notification(w.s, "bob", "phone")->badge, 0);
    assert_int_equal(sim_notified(w.s, "cyd", "phone"), 0);

    done(sim_change_message(w.ann, SIM_DELETE, w.chat, reply(&w, ""), ""));
    sim_run(w.s, STORE_PUSH_ACTIVE_MS + 3000);
    assert_int_equal(sim_notified(w.s, "bob", "phone"), 1);
    end(&w);
}
