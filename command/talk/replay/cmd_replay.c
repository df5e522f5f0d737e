/* `parley replay`: reads IRC logs (irc.c), replays them with one client per user (replay.c), and reports delivered,
 * missing, duplicated and reordered messages. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "command/talk/replay/replay.h"
#include "edge/auth/jwt.h"
#include "mesh/base/rand.h"
#include "mesh/os/loop.h"
#include "mesh/os/system.h"

#define FILES_MAX 64

typedef struct player {
    mesh_loop *loop;
    talk_replay *replay;
    mesh_buf key;
    const char *tenant; /* NULL for the default tenant */
} player;

static mesh_ms turn(void *arg, mesh_time now)
{
    player *p = arg;
    if (!p->replay) {
        return MESH_NEVER; /* There is nothing to do during startup and shutdown. */
    }
    mesh_ms next = talk_replay_turn(p->replay, now.mono);
    if (talk_replay_done(p->replay) || mesh_loop_stopping()) {
        mesh_loop_stop(p->loop);
    }
    return next;
}

static char *token(void *arg, const char *user)
{
    player *p = arg;
    return edge_jwt_issue(mesh_buf_slice(&p->key), user, p->tenant, NULL, mesh_clock_now().wall, 24 * 3600, 0);
}

static bool add_file(player *p, const char *path, const char *expect)
{
    char why[300];
    talk_irc_log log;
    mesh_err err = talk_irc_load(path, &log, why, sizeof why);
    if (err == MESH_OK) {
        const char *slash = strrchr(path, '/');
        fprintf(stderr, "%s: %zu lines from %zu users, %zu renames, %zu other lines skipped\n", path, log.lines,
                log.n_users, log.renames, log.skipped);
        err = talk_replay_add(p->replay, &log, slash ? slash + 1 : path, expect, why, sizeof why);
    }
    if (err != MESH_OK) {
        cmd_args_fail("%s: %s", path, why);
    }
    return err == MESH_OK;
}

static int report(const talk_replay *replay, mesh_ms took)
{
    talk_replay_result r = talk_replay_result_get(replay);
    if (talk_replay_error(replay)[0]) {
        fprintf(stderr, "parley: %s\n", talk_replay_error(replay));
    }
    if (r.unsent || r.changed) {
        fprintf(stderr, "%llu lines not acknowledged, %llu deliveries with wrong content\n",
                (unsigned long long)r.unsent, (unsigned long long)r.changed);
    }
    fprintf(stderr, "%.1f s, %.0f deliveries/s, %llu reconnects\n", (double)took / 1000,
            (double)r.deliveries * 1000 / (double)(took > 0 ? took : 1), (unsigned long long)r.reconnects);
    printf("replayed %llu lines, %llu deliveries, %llu missing, %llu doubled, %llu reordered\n",
           (unsigned long long)r.lines, (unsigned long long)r.deliveries, (unsigned long long)r.missing,
           (unsigned long long)r.duplicated, (unsigned long long)r.reordered);
    return r.unsent || r.missing || r.duplicated || r.reordered || r.changed ? 1 : 0;
}

static int play(player *p, talk_replay_conf *conf, const char **files, int n_files, const char *expect)
{
    mesh_ms start = mesh_clock_now().mono;
    p->loop = mesh_loop_new(turn, p);
    int code = 1;
    if (client_socket_new(mesh_loop_uv(p->loop), (unsigned)mesh_system_file_limit(), &conf->socket) == MESH_OK) {
        p->replay = talk_replay_new(conf, start);
        bool ok = true;
        for (int i = 0; i < n_files && ok; i++) {
            ok = add_file(p, files[i], expect);
        }
        if (ok) {
            mesh_loop_run(p->loop);
            code = report(p->replay, mesh_clock_now().mono - start);
        }
        talk_replay_destroy(&p->replay);
        client_socket_destroy(&conf->socket);
    } else {
        cmd_args_fail("cannot initialize libwebsockets");
    }
    mesh_loop_destroy(&p->loop);
    return code;
}

static bool load_key(player *p, const char *dir)
{
    char *path = cmd_data_token_key(dir);
    bool ok = edge_jwt_read_key(path, &p->key) == MESH_OK;
    if (!ok) {
        cmd_args_fail("cannot read a valid token key from %s", path);
    }
    free(path);
    return ok;
}

int cmd_replay_run(int argc, char **argv)
{
    const char *url = NULL, *port = NULL, *dir = "data", *speed = NULL, *seed = NULL, *expect = NULL, *cut = NULL,
               *patience = NULL, *tenant = NULL;
    const cmd_option options[] = {
        { "url", "URL", "server URL (default: ws://127.0.0.1:8080/v1/ws)", &url },
        { "port", "PORT", "connect to this port on the local host instead of a URL", &port },
        { "data", "DIR", "cluster data directory, used for its token key and port (default: data)", &dir },
        { "tenant", "TENANT", "tenant of the log's users (default: default)", &tenant },
        { "speed", "N", "lines per second; 0 sends as fast as they are acknowledged (default: 0)", &speed },
        { "expect", "FILE", "verify deliveries against this list from scripts/irc-list.mjs; requires a single log",
          &expect },
        { "seed", "N", "random seed for the message IDs (default: random)", &seed },
        { "cut-every", "N", "drop a random device's connection after every N acknowledgements (default: 0, never)",
          &cut },
        { "patience", "SECONDS",
          "after this long without progress, count the remaining messages as missing (default: 60)", &patience },
        { NULL, NULL, NULL, NULL },
    };
    const char *files[FILES_MAX];
    const cmd_args args = { "parley replay FILE... [options]",
                            "Replays IRC logs with one client per user and verifies every delivery on every device.\n"
                            "Supported log formats: Ubuntu IRC archives, ZNC, irssi, WeeChat and HexChat.",
                            options,
                            files,
                            1,
                            FILES_MAX };
    int code;
    int64_t n_speed, n_seed, n_cut, n_patience;
    talk_replay_conf conf = { .token = token };
    int n = cmd_args_parse(&args, argc, argv, &code);
    if (n < 0) {
        return code;
    }
    if (!cmd_args_int("speed", speed, 0, 0, 1000000, &n_speed) ||
        !cmd_args_int("seed", seed, 0, 0, INT64_MAX, &n_seed) ||
        !cmd_args_int("cut-every", cut, 0, 0, 1000000, &n_cut) ||
        !cmd_args_int("patience", patience, 60, 1, 3600, &n_patience) || !cmd_data_target(url, port, dir, &conf.url)) {
        return CMD_EXIT_USAGE;
    }
    if (!cmd_args_tenant(tenant)) {
        return CMD_EXIT_USAGE;
    }
    if (expect && n != 1) {
        return cmd_args_fail("--expect requires exactly one log file");
    }
    player p = { .tenant = tenant };
    if (!load_key(&p, dir)) {
        return 1;
    }
    mesh_loop_signals();
    conf.arg = &p;
    conf.speed = (double)n_speed;
    conf.seed = seed ? (uint64_t)n_seed : mesh_rand_seed();
    conf.disconnect_every = (unsigned)n_cut;
    conf.stall_timeout_ms = n_patience * 1000;
    code = play(&p, &conf, files, n, expect);
    mesh_buf_fini(&p.key);
    return code;
}
