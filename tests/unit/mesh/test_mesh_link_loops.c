/* Tests links in real event loops, where each lost wake-up would delay a message by a ping interval. Also tests the
 * events that wake a loop. */
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>

#include "tests/fixtures/mesh/link.h"

#define ROUNDS 2000
typedef struct looped {
    mesh_loop *loop;
    node n;
    mesh_conf *conf;
    mesh_peer self, to;
    uint64_t rounds;
    bool up;
    /* The current time as the link sees it. This clock is frozen once the link is up, so that a paused thread cannot
     * cause a peer timeout. */
    mesh_time now;
    atomic_bool done;
} looped;

static void echo(void *arg, mesh_peer from, const Mesh__Msg *msg, mesh_slice packed, mesh_time now)
{
    (void)packed;
    (void)now;
    looped *l = arg;
    uint64_t item = msg->deliver->item;
    l->rounds++;
    if (l->self == ROUTER1 || item + 1 < ROUNDS) {
        put_deliver(l->n.out, from, l->self == ROUTER1 ? item : item + 1);
    }
    if (l->self != ROUTER1 && item + 1 == ROUNDS) {
        l->done = true;
    }
}

static void kick(void *arg, mesh_peer peer, uint64_t boot, mesh_time now)
{
    (void)boot;
    (void)now;
    looped *l = arg;
    l->up = true;
    if (l->self != ROUTER1) {
        put_deliver(l->n.out, peer, 0);
    }
}

static mesh_ms looped_turn(void *arg, mesh_time now)
{
    looped *l = arg;
    l->now = l->up ? l->now : now;
    bool more = mesh_link_receive(l->n.link, l->now);
    mesh_ms next = mesh_link_tick(l->n.link, l->now);
    mesh_link_send(l->n.link, l->n.out, l->now);
    if (l->done) {
        mesh_loop_stop(l->loop);
    }
    if (more || next <= l->now.mono) {
        return now.mono;
    }
    return l->up ? now.mono + LINK_PING_MS : next;
}

static void *looped_run(void *arg)
{
    looped *l = arg;
    const mesh_link_handler h = { .message = echo, .up = kick };
    l->n.out = mesh_out_new(N_NODES);
    mesh_err err = mesh_link_new(l->loop, l->conf, l->self, 1 + l->self, &h, l, &l->n.link);
    if (err == MESH_OK) {
        if (l->self != ROUTER1) {
            mesh_link_dial(l->n.link, ROUTER1);
        }
        mesh_loop_run(l->loop);
        mesh_link_destroy(&l->n.link);
    }
    mesh_out_destroy(&l->n.out);
    return NULL;
}

static void ping_pong(mesh_conf *c)
{
    static looped edge, router;
    edge = (looped){ .conf = c, .self = EDGE1 };
    router = (looped){ .conf = c, .self = ROUTER1 };
    edge.loop = mesh_loop_new(looped_turn, &edge);
    router.loop = mesh_loop_new(looped_turn, &router);
    pthread_t thread;
    assert_int_equal(pthread_create(&thread, NULL, looped_run, &router), 0);
    mesh_ms before = mesh_clock_now().mono;
    looped_run(&edge);
    mesh_ms took = mesh_clock_now().mono - before;
    /* Stop the router only after the edge has finished. Closing its socket earlier could discard the last echo. */
    router.done = true;
    mesh_loop_wake(router.loop);
    pthread_join(thread, NULL);
    mesh_loop_destroy(&edge.loop);
    mesh_loop_destroy(&router.loop);
    assert_true(took < WAIT_MS);
    assert_int_equal(edge.rounds, ROUNDS);
    assert_int_equal(router.rounds, ROUNDS);
}

TEST(loops_lose_no_wake_up)
{
    ping_pong(conf);
    mesh_conf *c = mesh_conf_new();
    add_nodes(c, "inproc://test-loop", false);
    ping_pong(c);
    mesh_conf_destroy(&c);
}

typedef struct counted {
    mesh_loop *loop;
    atomic_uint turns;
    pthread_t thread;
} counted;

static mesh_ms count_turns(void *arg, mesh_time now)
{
    counted *c = arg;
    unsigned turns = ++c->turns;
    if (mesh_loop_stopping()) {
        mesh_loop_stop(c->loop);
    }
    return turns < 5 ? now.mono : turns < 8 ? now.mono + 2 : MESH_NEVER;
}

static void *run_counted(void *arg)
{
    mesh_loop_run(((counted *)arg)->loop);
    return NULL;
}

static void wait_turns(counted *c, unsigned turns)
{
    mesh_ms give_up = mesh_clock_now().mono + WAIT_MS;
    while (c->turns < turns) {
        assert_true(mesh_clock_now().mono < give_up);
        poll(NULL, 0, 1);
    }
}

static void end_counted(void *arg)
{
    counted *c = arg;
    fixture_let_go(c);
    kill(getpid(), SIGTERM); /* stops every loop */
    pthread_join(c->thread, NULL);
    mesh_loop_destroy(&c->loop);
}

/* Covers deadlines that are past, near or absent, a wake-up from another thread, and the signal that stops every
 * loop. */
TEST(loops_wake_on_deadlines_wakeups_and_signals)
{
    mesh_loop_signals();
    static counted loops[2];
    for (size_t i = 0; i < 2; i++) {
        loops[i].loop = mesh_loop_new(count_turns, &loops[i]);
        assert_int_equal(pthread_create(&loops[i].thread, NULL, run_counted, &loops[i]), 0);
        fixture_keep(&loops[i], end_counted);
    }
    for (size_t i = 0; i < 2; i++) {
        wait_turns(&loops[i], 8);
        unsigned before = loops[i].turns;
        mesh_loop_wake(loops[i].loop);
        wait_turns(&loops[i], before + 1);
    }
    assert_false(mesh_loop_stopping());
    for (size_t i = 0; i < 2; i++) {
        end_counted(&loops[i]);
        assert_true(loops[i].turns < 100); /* the loop did not busy-wait */
    }
    assert_true(mesh_loop_stopping());
}

int main(void)
{
    return test_run(link_setup, link_teardown);
}
