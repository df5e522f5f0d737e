/* `parley retention apply`: ends the wait of a shorter retention period (store/apply/retention_period.h). */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/operator.h"
#include "command/operator/view.h"
#include "mesh/msg/retention_kind.h"
#include "mesh/os/loop.h"
#include "mesh/wire/fault.h"

#define DAYS_MAX 36500

/* Returns false after printing an error. */
static bool apply_in_shard(cmd_operator *op, uint32_t shard, mesh_peer leader, Mesh__RetentionApply *apply)
{
    const char *setting = mesh_retention_kind_setting(apply->kind);
    if (leader == MESH_NO_PEER) {
        cmd_args_fail("shard %" PRIu32 " has no leader; see `parley cluster status`", shard);
        return false;
    }
    const cmd_operator_response response = cmd_operator_apply_retention(op, leader, apply);
    if (response.done) {
        printf("shard %" PRIu32 ": %s = %" PRIu32 " is in effect\n", shard, setting, apply->days);
    } else if (response.code == FAULT_CONFLICT) {
        cmd_args_fail("shard %" PRIu32 " has no pending %s of %" PRIu32
                      "; change the setting and restart first, and see `parley doctor`",
                      shard, setting, apply->days);
    } else {
        cmd_args_fail("shard %" PRIu32 ": %s; run the command again", shard, response.detail);
    }
    return response.done;
}

static bool apply_in_shards(cmd_operator *op, const cmd_view *view, Mesh__RetentionApply *apply)
{
    if (cmd_view_level(view) == 0) {
        cmd_args_fail("no store responds; see `parley cluster status`");
        return false;
    }
    const size_t n_shards = apply->kind == MESH__RETENTION_KIND__RETENTION_FILES ? 1 : cmd_view_shards(view);
    bool ok = true;
    for (uint32_t shard = 0; shard < n_shards; shard++) {
        ok = apply_in_shard(op, shard, cmd_view_shard(view, shard)->leader, apply) && ok;
    }
    return ok;
}

/* Returns 0, or an exit status after printing an error. */
static int parse_words(const char *const words[3], Mesh__RetentionApply *apply)
{
    if (strcmp(words[0], "apply") != 0) {
        return cmd_args_fail("unknown action '%s'; use apply", words[0]);
    }
    if (strcmp(words[1], mesh_retention_kind_setting(MESH__RETENTION_KIND__RETENTION_FILES)) == 0) {
        apply->kind = MESH__RETENTION_KIND__RETENTION_FILES;
    } else if (strcmp(words[1], mesh_retention_kind_setting(apply->kind)) != 0) {
        return cmd_args_fail("unknown setting '%s'; use store.keep_days or media.keep_days", words[1]);
    }
    char *end;
    const int64_t days = strtoll(words[2], &end, 10);
    if (*end != '\0' || days < 1 || days > DAYS_MAX) {
        return cmd_args_fail("DAYS is '%s', but must be a number from 1 to %d", words[2], DAYS_MAX);
    }
    apply->days = (uint32_t)days;
    return 0;
}

int cmd_retention_run(int argc, char **argv)
{
    const char *dir = "data", *words[3] = { 0 };
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley retention apply store.keep_days|media.keep_days DAYS [options]",
        .about = "Applies a shorter retention period now, instead of after three days. Older messages or files are\n"
                 "then deleted for good. DAYS must be the pending period, which `parley doctor` shows.",
        .options = options,
        .words = words,
        .words_min = 3,
        .words_max = 3,
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    Mesh__RetentionApply apply = MESH__RETENTION_APPLY__INIT;
    code = parse_words(words, &apply);
    if (code != 0) {
        return code;
    }
    mesh_loop_signals();
    cmd_operator *op = cmd_operator_open(dir);
    if (op == NULL) {
        return 1;
    }
    cmd_view *view = cmd_view_new(cmd_operator_conf(op), cmd_operator_poll(op));
    const bool ok = apply_in_shards(op, view, &apply);
    cmd_view_destroy(&view);
    cmd_operator_close(&op);
    return ok ? 0 : 1;
}
