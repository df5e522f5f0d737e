/* Tests the comparison of the web app's version with the server's. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/http/http_app_version.h"
#include "mesh/base/alloc.h"
#include "mesh/version.h"
#include "tests/fixtures/test.h"

#define OURS MESH_VERSION "+app.aaaaaaaa"
#define OTHER_BUILD MESH_VERSION "+app.bbbbbbbb"
#define OTHER_RELEASE MESH_VERSION "1+app.aaaaaaaa"

typedef struct world {
    char root[32];
    char dirs[8][48];
    size_t n_dirs;
    edge_http_app_version result;
} world;

static int setup(void **state)
{
    world *w = *state = mesh_alloc(sizeof *w);
    strcpy(w->root, "/tmp/parley-app-XXXXXX");
    assert_non_null(mkdtemp(w->root));
    return 0;
}

static int teardown(void **state)
{
    world *w = *state;
    char command[64];
    snprintf(command, sizeof command, "rm -rf %s", w->root);
    free(w);
    return system(command);
}

static void put_file(const char *dir, const char *name, const char *text)
{
    char path[128];
    snprintf(path, sizeof path, "%s/%s", dir, name);
    assert_int_equal(mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)text, strlen(text) }), MESH_OK);
}

/* Creates a directory with an index.html and, unless it is NULL, this version file. */
static const char *new_dir(world *w, const char *version)
{
    char dir[sizeof w->dirs[0]];
    assert_true(w->n_dirs < sizeof w->dirs / sizeof *w->dirs);
    snprintf(dir, sizeof dir, "%s/%u", w->root, (unsigned)w->n_dirs);
    assert_int_equal(mesh_file_make_dirs(dir), MESH_OK);
    put_file(dir, "index.html", "<title>parley</title>");
    if (version != NULL) {
        put_file(dir, "+version", version);
    }
    return strcpy(w->dirs[w->n_dirs++], dir);
}

static bool differs(world *w, const char *web_dir, const char *bundled_dir)
{
    edge_http_app_version_compare(web_dir, bundled_dir, &w->result);
    return w->result.differs;
}

TEST_WITH(bundled_app_and_its_copies_match, setup, teardown)
{
    world *w = *state;
    const char *bundled = new_dir(w, OURS "\n");
    assert_false(differs(w, bundled, bundled));
    assert_false(differs(w, new_dir(w, OURS "\r\n"), bundled));
}

TEST_WITH(another_build_of_the_same_release_differs, setup, teardown)
{
    world *w = *state;
    const char *bundled = new_dir(w, OURS "\n");
    assert_true(differs(w, new_dir(w, OTHER_BUILD "\n"), bundled));
    assert_string_equal(w->result.app, OTHER_BUILD);
    assert_string_equal(w->result.server, OURS);
    assert_non_null(strstr(w->result.advice, bundled));
}

TEST_WITH(without_a_bundled_app_of_this_release_only_releases_are_compared, setup, teardown)
{
    world *w = *state;
    const char *same = new_dir(w, OTHER_BUILD "\n"), *other = new_dir(w, OTHER_RELEASE "\n");
    assert_false(differs(w, same, ""));
    assert_false(differs(w, same, other));
    assert_true(differs(w, other, ""));
    assert_true(differs(w, other, other));
    assert_string_equal(w->result.server, MESH_VERSION);
    assert_non_null(strstr(w->result.advice, "build or install"));
}

TEST_WITH(other_pages_and_missing_directories_never_differ, setup, teardown)
{
    world *w = *state;
    char too_long[EDGE_HTTP_APP_VERSION_SIZE + 1] = { 0 };
    memset(too_long, '1', EDGE_HTTP_APP_VERSION_SIZE);
    const char *bundled = new_dir(w, OURS "\n");
    assert_false(differs(w, new_dir(w, NULL), bundled));
    assert_false(differs(w, new_dir(w, too_long), bundled));
    assert_false(differs(w, w->root, bundled));
    assert_false(differs(w, "", bundled));
    assert_false(differs(w, "", ""));
}
