/* `parley media`: finds and drops damaged attachments. It works on the directory or bucket itself, so the cluster need
 * not be running. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "command/backup/media.h"
#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/audit.h"
#include "command/node/data.h"
#include "edge/media/media_damage.h"
#include "edge/media/media_s3_damage.h"
#include "mesh/os/log.h"

#define IDS_MAX 1000

static bool check(cmd_media *media)
{
    const bool listed = cmd_media_scan(media);
    printf("checked %zu files, %zu missing or damaged\n", media->scan.n_checked, media->n_damaged);
    if (!listed) {
        cmd_args_fail("the check is incomplete: %s", media->why);
    }
    return listed && media->n_damaged == 0;
}

static bool drop(cmd_media *media, const char *data, const char *id)
{
    if (!edge_media_id_valid(id)) {
        cmd_args_fail("'%s' is not a file ID; use an ID that `parley media check` prints", id);
        return false;
    }
    const edge_media_health health = media->bucket != NULL ? edge_media_s3_damage_check(media->bucket, &media->scan, id)
                                                           : edge_media_damage_check(&media->dir, &media->scan, id);
    if (health < EDGE_MEDIA_MISSING) {
        cmd_args_fail("%s %s, so it was not dropped", id,
                      health == EDGE_MEDIA_UNCHECKED ? "cannot be checked" : "is not a missing or damaged file");
        return false;
    }
    if (!cmd_audit(data, "media-drop", id, "asked")) {
        return false;
    }
    const bool dropped =
        media->bucket != NULL ? edge_media_s3_damage_drop(media->bucket, id) : edge_media_damage_drop(&media->dir, id);
    if (dropped) {
        printf("dropped %s\n", id);
    } else {
        cmd_args_fail("cannot drop %s: %s", id,
                      media->bucket != NULL ? "a request to the bucket failed" : strerror(errno));
    }
    return cmd_audit_end(data, "media-drop", id, dropped ? 0 : 1) == 0;
}

static bool run(const mesh_conf *conf, const char *data, const char *const *ids, int n_ids)
{
    cmd_media media;
    if (n_ids > 0 && mesh_conf_int(conf, "cluster.trial") != 0) {
        cmd_args_fail("a trial copy (cluster.trial) deletes no files");
        return false;
    }
    cmd_account_share_dirs(conf);
    const bool is_open = cmd_media_open(&media, conf, data);
    if (!is_open) {
        cmd_args_fail("%s", media.why);
    }
    bool ok = is_open && (n_ids > 0 || check(&media));
    for (int i = 0; is_open && i < n_ids; i++) {
        ok = drop(&media, data, ids[i]) && ok;
    }
    cmd_media_close(&media);
    return ok;
}

int cmd_media_run(int argc, char **argv)
{
    const char *data = "data", *words[1 + IDS_MAX] = { 0 };
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &data },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley media check | drop ID... [options]",
        .about = "Verifies the uploaded files. Run it on a host that has media.dir or the credentials of the bucket.\n"
                 "  check    verify every file, name the missing or damaged ones, and exit with status 1 if any\n"
                 "  drop ID  give up one or more missing or damaged files for good, and delete what is left of them",
        .options = options,
        .words = words,
        .words_min = 1,
        .words_max = 1 + IDS_MAX,
    };
    int code;
    const int n = cmd_args_parse(&args, argc, argv, &code);
    if (n < 0) {
        return code;
    }
    const bool drops = strcmp(words[0], "drop") == 0;
    if (!drops && strcmp(words[0], "check") != 0) {
        return cmd_args_fail("unknown action '%s'; use check or drop", words[0]);
    }
    if (drops != (n > 1)) {
        return cmd_args_fail("`parley media %s` %s ID", words[0], drops ? "needs an" : "takes no");
    }
    mesh_log_setup("media", MESH_ERROR);
    mesh_conf *conf = cmd_data_conf_of(data);
    const bool ok = conf != NULL && run(conf, data, words + 1, n - 1);
    mesh_conf_destroy(&conf);
    return ok ? 0 : 1;
}
