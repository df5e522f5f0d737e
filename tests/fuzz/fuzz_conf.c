/* Fuzzes the parser of the cluster config file, and the editor of its text. */
#include <stdio.h>

#include "command/node/conf_text.h"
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

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[256];
    mesh_conf *conf = mesh_conf_new();
    if (mesh_conf_load(conf, fuzz_file((mesh_slice){ data, size }), why, sizeof why) == MESH_OK) {
        mesh_conf_dump(conf, stdout);
        (void)mesh_conf_check(conf, fuzz_print_problem, NULL);
        mesh_conf_check_downgrade(conf, fuzz_print_problem, NULL);
        mesh_conf_check_streams(conf, fuzz_print_problem, NULL);
    }
    mesh_conf_destroy(&conf);
    restore((mesh_slice){ data, size });
    return 0;
}
