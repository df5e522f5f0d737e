/* `parley size`: reads the unit costs, calculates a deployment (model.c) and prints it. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "command/node/args.h"
#include "command/size/options.h"
#include "command/size/print.h"
#include "mesh/os/text_file.h"

#define COSTS_BYTES_MAX 65536

static int print_plan(const size_options *o, mesh_slice text)
{
    size_costs costs;
    char error[SIZE_ERROR_MAX];
    const char *name = o->costs != NULL ? o->costs : "built-in costs";
    if (!size_costs_parse(text, &costs, error)) {
        return cmd_args_fail("%s: %s", name, error);
    }
    if (o->input.tls && !costs.has_tls) {
        return cmd_args_fail("%s has no \"tls\" costs; copy them from `parley size --print-costs`", name);
    }
    mesh_buf out = { 0 };
    const size_plan plan = size_model_plan(&o->input, &costs);
    if (o->print_costs) {
        mesh_buf_put(&out, text.data, text.size);
    } else if (o->json) {
        size_print_json(&o->input, &costs, &plan, &out);
    } else {
        size_print_text(&o->input, &costs, &plan, &out);
    }
    bool ok = fwrite(out.data, 1, out.size, stdout) == out.size && fflush(stdout) == 0;
    mesh_buf_fini(&out);
    return ok ? 0 : 1;
}

int cmd_size_run(int argc, char **argv)
{
    size_options o;
    int code;
    if (!size_options_parse(&o, argc, argv, &code)) {
        return code;
    }
    if (o.costs == NULL) {
        return print_plan(&o, size_costs_default());
    }
    mesh_buf text = { 0 };
    mesh_err err = mesh_text_file_read(o.costs, COSTS_BYTES_MAX, &text);
    code = err == MESH_OK
               ? print_plan(&o, mesh_buf_slice(&text))
               : cmd_args_fail("%s: %s", o.costs, err == MESH_TOO_BIG ? "larger than 64 KiB" : strerror(errno));
    mesh_buf_fini(&text);
    return code;
}
