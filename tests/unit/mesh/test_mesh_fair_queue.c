/* Tests which item gets the next slot, and which one makes room in a full queue. */
#include "mesh/fairness/fair_queue.h"

#include "mesh/base/rand.h"
#include "tests/fixtures/test.h"

enum { ITEMS = 200 };

typedef struct job {
    mesh_fair_item item;
    const char *user;
} job;

static mesh_fair_queue *queue;
static job jobs[ITEMS];
static size_t n_jobs;

static int setup(void **state)
{
    (void)state;
    queue = mesh_fair_queue_new(NULL);
    n_jobs = 0;
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    mesh_fair_queue_destroy(&queue);
    return 0;
}

static void put(job *j, const char *user)
{
    j->user = user;
    mesh_fair_queue_add(queue, &j->item, mesh_fair_queue_owner(user, user), j);
    mesh_fair_queue_set(&j->item, MESH_FAIR_WAITING);
}

static void add(const char *user, size_t n)
{
    while (n-- > 0) {
        put(&jobs[n_jobs++], user);
    }
}

static job *start(const char *user)
{
    job *j = mesh_fair_queue_next(queue);
    assert_string_equal(j->user, user);
    mesh_fair_queue_set(&j->item, MESH_FAIR_RUNNING);
    return j;
}

static bool is_waiting(const void *data)
{
    return ((const job *)data)->item.state == MESH_FAIR_WAITING;
}

static job *excess(const char *user)
{
    return mesh_fair_queue_excess(queue, mesh_fair_queue_owner(user, user), is_waiting);
}

TEST_WITH(newcomer_gets_the_free_slots_until_it_has_its_share, setup, teardown)
{
    add("a/ann", 10);
    for (size_t i = 0; i < 3; i++) {
        assert_ptr_equal(start("a/ann"), &jobs[i]);
    }
    add("b/bob", 10);
    for (size_t i = 0; i < 3; i++) {
        start("b/bob");
    }
    start("a/ann");
    assert_int_equal(mesh_fair_queue_running(queue), 7);
}

TEST_WITH(more_users_give_a_tenant_no_larger_share, setup, teardown)
{
    static const char *const order[] = { "a/1", "b/1", "a/2", "b/1", "a/3", "b/1", "a/1" };
    add("a/1", 2);
    add("a/2", 2);
    add("a/3", 2);
    add("b/1", 9);
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) { /* with a single slot */
        mesh_fair_queue_remove(queue, &start(order[i])->item);
    }
    assert_int_equal(mesh_fair_queue_users(queue), 3);
}

TEST_WITH(newest_droppable_item_of_the_largest_owner_makes_room, setup, teardown)
{
    add("a/ann", 1);
    add("a/joe", 3);
    add("b/bob", 3);
    assert_ptr_equal(excess("c/cat"), &jobs[3]);
    assert_ptr_equal(excess("a/ann"), &jobs[3]);
    assert_null(excess("a/joe"));
    assert_null(excess("b/bob")); /* the tenants would only swap places */
    assert_ptr_equal(excess("b/eve"), &jobs[6]);
    mesh_fair_queue_set(&jobs[3].item, MESH_FAIR_RUNNING);
    assert_ptr_equal(excess("c/cat"), &jobs[2]);
}

TEST_WITH(largest_tenant_is_found_after_any_changes, setup, teardown)
{
    static const char *const users[] = { "a/u", "b/u", "c/u", "d/u", "e/u" };
    mesh_rand rand = { 1 };
    size_t counts[5] = { 0 }, owners[ITEMS];
    bool present[ITEMS] = { false };
    for (unsigned step = 0; step < 5000; step++) {
        size_t i = mesh_rand_below(&rand, 16), most = 0;
        if (present[i]) {
            mesh_fair_queue_remove(queue, &jobs[i].item);
            counts[owners[i]]--;
        } else {
            owners[i] = mesh_rand_below(&rand, 5);
            put(&jobs[i], users[owners[i]]);
            counts[owners[i]]++;
        }
        present[i] = !present[i];
        for (size_t t = 0; t < 5; t++) {
            assert_int_equal(mesh_fair_queue_tenant_items(queue, mesh_fair_queue_owner(users[t], "")), counts[t]);
            most = counts[t] > most ? counts[t] : most;
        }
        const job *j = excess("new/u");
        assert_int_equal(j != NULL ? counts[owners[j - jobs]] : 0, most > 1 ? most : 0);
    }
}
