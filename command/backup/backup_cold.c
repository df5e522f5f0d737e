/* Checks cold storage for a backup: its own copy of cold.dir, or else what the shard leaders know. */
#include "command/backup/backup_cold.h"

#include "command/node/args.h"
#include "command/operator/cold_request.h"
#include "mesh/base/rand.h"
#include "mesh/text/utf8.h"

typedef struct reader {
    const char *dir;
    bool in_bucket;
    cmd_backup_cold *found;
} reader;

static void note_segment(cmd_backup_cold *found, const char *segment)
{
    mesh_utf8_format(found->problem, sizeof found->problem, "%s is missing or damaged, and perhaps others", segment);
}

static void read_block(void *arg, const Store__ColdBlockRow *row, mesh_arena *arena)
{
    const reader *r = arg;
    char path[MESH_FILE_PATH];
    mesh_utf8_format(path, sizeof path, "%s/cold/%s", r->dir, row->segment);
    r->found->blocks++;
    if (!r->in_bucket && r->found->problem[0] == '\0' && !store_backup_has_block(path, row, arena)) {
        note_segment(r->found, row->segment);
    }
}

bool cmd_backup_cold_read(const store_backup *backup, const char *dir, bool in_bucket, cmd_backup_cold *found)
{
    char why[MESH_FILE_PATH];
    reader r = { dir, in_bucket, found };
    *found = (cmd_backup_cold){ 0 };
    for (size_t i = 0; i < backup->n_shards; i++) {
        const store_backup_shard *s = &backup->shards[i];
        if (s->present &&
            store_backup_cold_blocks(s->dir != NULL ? s->dir : dir, i, read_block, &r, why, sizeof why) != MESH_OK) {
            cmd_args_fail("%s", why);
            return false;
        }
    }
    return true;
}

void cmd_backup_cold_ask(const char *data, int64_t skipped, cmd_backup_cold *found)
{
    Mesh__ColdCommand status = MESH__COLD_COMMAND__INIT;
    cmd_operator *op = cmd_operator_open(data);
    if (op == NULL) {
        mesh_utf8_format(found->problem, sizeof found->problem, "the shard leaders could not be asked");
        return;
    }
    status.run = mesh_rand_seed() | 1;
    cmd_cold_result listed = cmd_cold_request_except(op, &status, skipped);
    /* A leader that is busy with another command lists nothing, but still reports what it remembers. */
    status.run = 0;
    cmd_cold_result known = cmd_cold_request_except(op, &status, skipped);
    if (listed.damaged.size > 0 || known.damaged.size > 0) {
        note_segment(found, (const char *)(listed.damaged.size > 0 ? listed.damaged.data : known.damaged.data));
    } else if (known.total.missing_segments > 0) {
        note_segment(found, "a segment");
    }
    for (size_t at = 0; at < listed.errors.size && found->problem[0] == '\0';) {
        const char *error = (const char *)listed.errors.data + at;
        at += strlen(error) + 1;
        /* With these errors, the leader has still reported what it remembers. */
        if (!known.total.down && (strstr(error, "command is running") || strstr(error, "is off"))) {
            fprintf(stderr, "parley: warning: cold storage was not checked: %s\n", error);
        } else {
            mesh_utf8_format(found->problem, sizeof found->problem, "they cannot be checked (%.*s)",
                             (int)strcspn(error, "\n"), error);
        }
    }
    cmd_cold_result_fini(&listed);
    cmd_cold_result_fini(&known);
    cmd_operator_close(&op);
}
