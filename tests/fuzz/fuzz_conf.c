/* Fuzzes the parser of the cluster config file, and the editor of its text. After a form feed, the input continues with
 * the config of an earlier time, as a restore finds it in an archive. */
#include <assert.h>
#include <stdio.h>

#include "command/node/conf_text.h"
#include "command/restore/restore_settings.h"
#include "mesh/conf/regions.h"
#include "mesh/os/text_file.h"
#include "tests/fuzz/fuzz.h"

static void remove_unknown(void *text, const char *name)
{
    cmd_conf_text_remove(text, name);
}

/* Treats the input as the config in a backup from a later release. */
static void restore(mesh_slice input)
{
    char why[256];
    mesh_buf text = { 0 };
    mesh_buf_put(&text, input.data, strnlen((const char *)input.data, input.size));
    mesh_buf_put(&text, "", 1);
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load_known(conf, fuzz_file(input), remove_unknown, &text, why, sizeof why) == MESH_OK) {
        cmd_conf_text_set(&text, "cluster.trial", "1");
    }
    mesh_conf_destroy(&conf);
    mesh_buf_fini(&text);
}

/* A dotted path cannot address a name that contains a dot. A valid config has one only on a line without effect. */
static void check_no_difference(const char *text)
{
    mesh_buf added = { 0 }, removed = { 0 };
    cmd_conf_text_diff(text, text, &added, &removed);
    assert((added.size == 1 && removed.size == 1) || strchr((const char *)added.data, '.') != NULL);
    mesh_buf_fini(&added);
    mesh_buf_fini(&removed);
}

static const char *read_text(mesh_slice file, mesh_arena *arena)
{
    mesh_buf text = { 0 };
    mesh_text_file_normalize(file, &text);
    const char *copy = text.size > 0 ? fuzz_string(mesh_buf_slice(&text), arena) : "";
    mesh_buf_fini(&text);
    return copy;
}

static bool loads(const char *text)
{
    char why[256];
    mesh_conf *conf = mesh_conf_new();
    mesh_err err = mesh_conf_load(conf, fuzz_file(fuzz_slice(text)), why, sizeof why);
    mesh_conf_destroy(&conf);
    return err == MESH_OK;
}

/* Going back to the settings of a valid config must leave a valid config. */
static void restore_earlier(const mesh_conf *conf, const char *newest, const char *earlier)
{
    mesh_buf text = { 0 };
    mesh_buf_put(&text, newest, strlen(newest) + 1);
    check_no_difference(newest);
    cmd_restore_settings_print(newest, earlier);
    FILE *errors = stderr;
    stderr = stdout; /* discards the warnings */
    cmd_restore_settings_warn(conf, earlier);
    stderr = errors;
    cmd_restore_settings_revert(&text, earlier);
    assert(!loads(earlier) || loads((const char *)text.data));
    mesh_buf_fini(&text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[256];
    mesh_slice earlier = { data, size };
    const mesh_slice newest = fuzz_split(&earlier, '\f');
    mesh_arena *arena = mesh_arena_new();
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load(conf, fuzz_file(newest), why, sizeof why) == MESH_OK) {
        mesh_conf_dump(conf, stdout);
        (void)mesh_conf_check(conf, fuzz_print_problem, NULL);
        (void)mesh_conf_check_ineffective(conf, fuzz_print_problem, NULL);
        mesh_conf_check_downgrade(conf, (const char *[]){ "store.group_presence", NULL }, fuzz_print_problem, NULL);
        mesh_conf_check_streams(conf, fuzz_print_problem, NULL);
        mesh_regions_warn(conf, fuzz_print_problem, NULL);
        if (earlier.size > 0) {
            restore_earlier(conf, read_text(newest, arena), read_text(earlier, arena));
        }
    }
    mesh_conf_destroy(&conf);
    mesh_arena_destroy(&arena);
    restore(newest);
    return 0;
}
