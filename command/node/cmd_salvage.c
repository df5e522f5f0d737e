/* `parley store salvage` and `parley store new-era`, called from cmd_node.c: read the command line;
 * store/recovery/salvage.c works on the directory of the stopped store. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/node/cmd_salvage.h"
#include "command/node/data.h"
#include "mesh/alloc.h"
#include "store/recovery/salvage.h"

/* The config at path. NULL: cluster.conf beside `from`, or beside the store's directory that it is kept in. */
static mesh_conf *find_conf(const char *path, const char *from)
{
    char *beside = NULL;
    if (!path) {
        const char *kept = strstr(from, "/quarantine-");
        size_t size = kept ? (size_t)(kept - from) : strlen(from);
        while (size > 0 && from[size - 1] == '/') {
            size--;
        }
        while (size > 0 && from[size - 1] != '/') {
            size--;
        }
        beside = mesh_alloc(size + sizeof "cluster.conf");
        memcpy(beside, from, size);
        strcat(beside, "cluster.conf");
        path = access(beside, R_OK) == 0 ? beside : NULL;
    }
    mesh_conf *conf = path ? cmd_data_conf(path) : NULL;
    free(beside);
    return conf;
}

/* The operator of a replicated shard learns first that salvage is hardly ever what the shard needs. */
static void say_first(const mesh_conf *conf)
{
    mesh_peer stores[MESH_REPLICAS_MAX];
    for (size_t shard = 0; shard < mesh_conf_shards(conf); shard++) {
        if (mesh_conf_stores(conf, (uint32_t)shard, stores) > 1) {
            puts(
                "note: a single bad replica needs no salvage: move its directory away and start the store, and its\n"
                "peers rebuild it. This is for a shard of which no other replica is left. The copy becomes a group of\n"
                "one; the other stores of the shard then begin with empty directories and join it.");
            fflush(stdout);
            return;
        }
    }
}

static int salvage(const char *const words[2], const store_salvage_replica *replica, FILE *acks)
{
    if (!replica->conf) {
        fputs("without the cluster's config the end of the log is not applied: messages that are only there count as\n"
              "missing. And if the shard had several replicas, the copy cannot lead alone.\n",
              stderr);
    } else {
        say_first(replica->conf);
    }
    mesh_err err = store_salvage_run(words[0], words[1], replica->conf ? store_salvage_replay_replica : NULL,
                                     (void *)(uintptr_t)replica, acks, stdout);
    if (err != MESH_OK) {
        cmd_args_fail("%s could not be salvaged: %s", words[0], mesh_err_name(err));
    }
    return err == MESH_OK ? 0 : 1;
}

int cmd_salvage_run(int argc, char **argv)
{
    const char *acks_path = NULL, *conf_path = NULL, *node = NULL, *unproven = "keep";
    const char *words[2];
    const cmd_option options[] = {
        { "acks", "FILE", "a list of acked messages, recorded elsewhere, to look for: lines `chat seq`", &acks_path },
        { "conf", "FILE", "the cluster's config (cluster.conf beside FROM): with it the end of the log is applied",
          &conf_path },
        { "node", "NAME", "the store that FROM belongs to (as its data says, else the last part of FROM)", &node },
        { "unproven", "keep|cut", "if the shard had several replicas: entries that may not have been committed (keep)",
          &unproven },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley store salvage FROM TO [--acks FILE] [--unproven keep|cut]",
        "Copies the stopped store FROM to TO, cuts an incomplete last record off the copy, and reports what was acked\n"
        "and cannot be found. FROM is not touched. A single bad replica needs no salvage: its peers rebuild it. When\n"
        "all replicas of a shard are lost, the copy of one becomes a group of one, which the others join empty.",
        options,
        words,
        2,
        2
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    if (strcmp(unproven, "keep") != 0 && strcmp(unproven, "cut") != 0) {
        return cmd_args_fail("--unproven is keep or cut, not %s", unproven);
    }
    FILE *acks = NULL;
    if (acks_path && !(acks = fopen(acks_path, "re"))) {
        return cmd_args_fail("%s: %s", acks_path, strerror(errno));
    }
    mesh_conf *conf = find_conf(conf_path, words[0]);
    store_salvage_replica replica = {
        .conf = conf, .node = node, .from = words[0], .cut = strcmp(unproven, "cut") == 0, .report = stdout
    };
    code = salvage(words, &replica, acks);
    mesh_conf_destroy(&conf);
    if (acks) {
        fclose(acks);
    }
    return code;
}

int cmd_salvage_new_era(int argc, char **argv)
{
    const char *words[1];
    const cmd_option options[] = { { NULL, NULL, NULL, NULL } };
    const cmd_args args = {
        "parley store new-era DIR",
        "For a stopped store whose directory DIR was put back from an older copy. Clients may have seen more than the\n"
        "copy holds. So every device starts with a resync, whatever it has seen. `store salvage` does this by itself.",
        options,
        words,
        1,
        1
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    char why[512] = "";
    uint64_t era;
    if (store_salvage_new_era(words[0], &era, why, sizeof why) != MESH_OK) {
        cmd_args_fail("%s", why);
        return 1;
    }
    printf("%s has a new era\n", words[0]);
    return 0;
}
