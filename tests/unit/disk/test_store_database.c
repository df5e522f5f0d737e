/* Tests how a store behaves when its database cannot be opened. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "mesh/base/clock.h"
#include "store/database.h"
#include "tests/fixtures/test.h"

#define SLOW_MS 10000 /* simulated duration of an attempt to open */

static mesh_ms no_turn(void *arg, mesh_time now)
{
    (void)arg;
    (void)now;
    return MESH_NEVER;
}

static void limit_files(rlim_t size)
{
    struct rlimit limit;
    assert_int_equal(getrlimit(RLIMIT_FSIZE, &limit), 0);
    limit.rlim_cur = size;
    assert_int_equal(setrlimit(RLIMIT_FSIZE, &limit), 0);
}

typedef struct opened {
    char path[32];
    mesh_conf *conf;
    mesh_loop *loop;
    store_database *database;
} opened;

static void begin(opened *o)
{
    mesh_node_conf node = { .name = "store1", .role = MESH_STORE };
    strcpy(o->path, "/tmp/parley-open.XXXXXX");
    assert_non_null(mkdtemp(o->path));
    o->conf = mesh_conf_new();
    strcpy(node.endpoint, "inproc://store1");
    assert_int_equal(mesh_conf_add_node(o->conf, &node), MESH_OK);
    assert_int_equal(mesh_conf_set(o->conf, "store.path", o->path), MESH_OK);
    o->loop = mesh_loop_new(no_turn, NULL);
    assert_int_equal(store_database_new(o->conf, 0, o->loop, NULL, NULL, &o->database), MESH_OK);
}

static void run(const char *command, const char *path)
{
    char line[128];
    snprintf(line, sizeof line, "%s %s", command, path);
    assert_int_equal(system(line), 0);
}

static void end(opened *o)
{
    store_database_destroy(&o->database);
    mesh_loop_destroy(&o->loop);
    mesh_conf_destroy(&o->conf);
    run("rm -r", o->path);
}

/* On a full disk, a failed attempt to open the database can take seconds. The delay before the next attempt must count
 * from the end of the failed one, so that the store has time for other work. */
TEST(slow_failed_open_is_retried_after_a_delay)
{
    opened o;
    begin(&o);
    signal(SIGXFSZ, SIG_IGN);
    limit_files(0);
    mesh_time start = mesh_clock_now();
    mesh_time before = start;
    before.mono -= SLOW_MS;
    int status = store_database_open(o.database, before);
    mesh_ms first = store_database_turn(o.database, before);
    before.mono = first; /* advance to the time of the second attempt to open */
    mesh_ms second = store_database_turn(o.database, before);
    bool closed = store_database_core(o.database) == NULL;
    limit_files(RLIM_INFINITY);
    assert_int_equal(status, 0);
    assert_true(closed);
    assert_true(first >= start.mono + STORE_REOPEN_MS);
    assert_true(second >= start.mono + STORE_REOPEN_MS);
    end(&o);
}

/* A store must not start after an interrupted restore, because it would create an empty database. Repeating the restore
 * would then fail, because a restore rejects existing data. */
TEST(interrupted_restore_prevents_startup)
{
    opened o;
    char incoming[64];
    begin(&o);
    snprintf(incoming, sizeof incoming, "%s/store1/incoming", o.path);
    run("mkdir -p", incoming);
    assert_int_equal(store_database_open(o.database, mesh_clock_now()), 2);
    run("rmdir", incoming);
    assert_int_equal(store_database_open(o.database, mesh_clock_now()), 0);
    assert_non_null(store_database_core(o.database));
    end(&o);
}
