/* Runs a cluster for a benchmark: real processes, started as scripts/cluster.sh does, in a temporary directory. */
#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "command/node/data.h"
#include "edge/auth/jwt.h"
#include "mesh/base/rand.h"
#include "tests/bench/bench.h"

#define PORT_OF_ROUTERS 1000 /* offset of the node ports from the edge port in `parley init` */

static void die(const char *what)
{
    fprintf(stderr, "bench: %s\n", what);
    exit(1);
}

static void shell(const char *command)
{
    if (system(command) != 0) {
        die(command);
    }
}

static bool port_is_free(uint16_t port)
{
    struct sockaddr_in a = { .sin_family = AF_INET,
                             .sin_port = htons(port),
                             .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    bool is = fd >= 0 && bind(fd, (struct sockaddr *)&a, sizeof a) == 0;
    if (fd >= 0) {
        close(fd);
    }
    return is;
}

static uint16_t free_port(void)
{
    mesh_rand r = { mesh_rand_seed() };
    for (;;) {
        uint16_t port = (uint16_t)(20000 + mesh_rand_below(&r, 8000));
        bool is = port_is_free(port);
        for (uint16_t i = 0; i < BENCH_NODES && is; i++) {
            is = port_is_free((uint16_t)(port + PORT_OF_ROUTERS + i));
        }
        if (is) {
            return port;
        }
    }
}

static pid_t spawn(const cluster *c, const char *role, const char *name)
{
    char program[256], conf[128], keys[128], log[160];
    (void)snprintf(program, sizeof program, "%s/parley", c->options->build);
    (void)snprintf(conf, sizeof conf, "%s/cluster.conf", c->dir);
    (void)snprintf(keys, sizeof keys, "%s/keys", c->dir);
    (void)snprintf(log, sizeof log, "%s/%s.log", c->dir, name);
    pid_t pid = fork();
    if (pid < 0) {
        die("fork");
    }
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL); /* a paused node would not react to SIGTERM */
        int fd = open(log, O_WRONLY | O_CREAT | O_APPEND, 0600);
        if (fd < 0 || dup2(fd, 1) < 0 || dup2(fd, 2) < 0) {
            _exit(1);
        }
        execl(program, program, role, "--conf", conf, "--keys", keys, "--node", name, "--data", c->dir, (char *)NULL);
        _exit(127);
    }
    return pid;
}

static void list_nodes(cluster *c)
{
    char command[256], name[33], role[16];
    unsigned shard;
    (void)snprintf(command, sizeof command, "%s/parley config nodes %s/cluster.conf", c->options->build, c->dir);
    FILE *list = popen(command, "re");
    char line[256];
    while (list != NULL && fgets(line, sizeof line, list) != NULL) {
        shard = 0;
        if (sscanf(line, "%32s %15s %*s %u", name, role, &shard) >= 2 && strcmp(role, "operator") != 0) {
            if (c->n == BENCH_NODES) {
                die("too many nodes");
            }
            c->nodes[c->n].shard = shard;
            memcpy(c->nodes[c->n].name, name, sizeof name);
            memcpy(c->nodes[c->n++].role, role, sizeof role);
        }
    }
    if (list == NULL || pclose(list) != 0) {
        die(command);
    }
}

void cluster_kill(cluster *c, unsigned node)
{
    int status;
    kill(c->nodes[node].pid, SIGKILL);
    waitpid(c->nodes[node].pid, &status, 0);
    c->nodes[node].pid = 0;
}

void cluster_pause(const cluster *c, bool paused)
{
    for (unsigned i = 0; i < c->n; i++) {
        if (c->nodes[i].pid > 0) {
            kill(c->nodes[i].pid, paused ? SIGSTOP : SIGCONT);
        }
    }
}

void cluster_wipe(cluster *c, unsigned node)
{
    char command[256];
    (void)snprintf(command, sizeof command, "rm -r %s/%s", c->dir, c->nodes[node].name);
    shell(command);
}

void cluster_run(cluster *c, unsigned node)
{
    c->nodes[node].pid = spawn(c, c->nodes[node].role, c->nodes[node].name);
}

static void wait_until_whole(const cluster *c)
{
    cluster_progress progress = { 0 };
    for (int tries = 0; !cluster_is_healthy(c, &progress); tries++) {
        if (tries == 100) {
            die("the cluster did not become healthy");
        }
        (void)usleep(100000);
    }
}

/* Adds a webhook for message events to the config. */
static void add_hook(const cluster *c, uint16_t port)
{
    char command[512];
    (void)snprintf(command, sizeof command,
                   "cd %s && openssl rand -base64 32 >hook.key && printf 'hook\\n    app\\n        "
                   "url = \"http://127.0.0.1:%u/\"\\n        secret_file = hook.key\\n        events = message\\n' "
                   ">>cluster.conf",
                   c->dir, port);
    shell(command);
    setenv("PARLEY_PUSH_ALLOW", "127.0.0.0/8", 1);
}

uint64_t cluster_note_read(const char *kept_dir, const char *name)
{
    char path[128], line[32];
    (void)snprintf(path, sizeof path, "%s/%s", kept_dir, name);
    FILE *f = fopen(path, "re");
    if (f == NULL) {
        return 0;
    }
    uint64_t value = fgets(line, sizeof line, f) != NULL ? strtoull(line, NULL, 10) : 0;
    (void)fclose(f);
    return value;
}

void cluster_note_write(const char *kept_dir, const char *name, uint64_t value)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/%s", kept_dir, name);
    FILE *f = fopen(path, "we");
    if (f == NULL || fprintf(f, "%llu\n", (unsigned long long)value) < 0 || fclose(f) != 0) {
        die(path);
    }
}

/* Sets c->dir to the parent of the data directory. Returns true if a cluster from an earlier run already exists
 * there. */
static bool choose_dir(cluster *c)
{
    const char *kept = c->plan.kept_dir;
    size_t room = sizeof c->dir - strlen("/d");
    int n = kept != NULL ? snprintf(c->dir, room, "%s", kept)
                         : snprintf(c->dir, room, "%s/parley-bench-XXXXXX", c->options->dir);
    if (n >= (int)room) {
        die("the path of the cluster directory is too long");
    }
    uint16_t port = kept != NULL ? (uint16_t)cluster_note_read(kept, "port") : 0;
    if (port != 0) {
        c->port = port;
        return true;
    }
    if (kept != NULL ? mkdir(kept, 0700) != 0 : mkdtemp(c->dir) == NULL) {
        die("cannot create the cluster directory; it must not exist yet, and its parent must exist");
    }
    return false;
}

static void init(cluster *c)
{
    char command[512];
    bool exists = choose_dir(c);
    (void)snprintf(command, sizeof command,
                   "%s/parley init --data %s/d --edges %u --routers %u --shards %u --replicas %u --push %u --port %u "
                   ">/dev/null",
                   c->options->build, c->dir, c->plan.edges, c->plan.routers, c->plan.shards, c->plan.replicas,
                   c->plan.push, c->port);
    if (!exists) {
        shell(command);
    }
    if (c->plan.kept_dir != NULL) {
        cluster_note_write(c->plan.kept_dir, "port", c->port);
    }
    (void)snprintf(c->dir + strlen(c->dir), 3, "/d");
    if (c->plan.hook_port != 0) {
        add_hook(c, c->plan.hook_port);
    }
    list_nodes(c);
}

static void run_role(cluster *c, const char *role)
{
    for (unsigned i = 0; i < c->n; i++) {
        if (strcmp(c->nodes[i].role, role) == 0) {
            cluster_run(c, i);
        }
    }
}

void cluster_start_stores(cluster *c, const bench_options *options, const cluster_plan *plan)
{
    *c = (cluster){ .options = options, .port = free_port(), .plan = *plan };
    init(c);
    /* Lift the rate limits and quotas, so that they do not cap the measured throughput. */
    setenv("PARLEY_EDGE_RATE", "1000000", 1);
    setenv("PARLEY_EDGE_BURST", "1000000", 1);
    setenv("PARLEY_EDGE_NEW_CHATS", "0", 1);
    setenv("PARLEY_EDGE_INVITATIONS", "0", 1);
    run_role(c, "store");
}

/* Starts all nodes but the stores, and waits until the cluster is healthy. */
static void start_others(cluster *c)
{
    run_role(c, "push");
    run_role(c, "router");
    run_role(c, "edge");
    char key[160], command[512];
    (void)snprintf(key, sizeof key, "%s/token.key", c->dir);
    if (edge_jwt_read_key(key, &c->token_key) != MESH_OK) {
        die("cannot read the token key");
    }
    (void)snprintf(command, sizeof command, "%s/parley wait --data %s --port %u >/dev/null", c->options->build, c->dir,
                   c->port);
    shell(command);
    wait_until_whole(c);
}

void cluster_start_as(cluster *c, const bench_options *options, const cluster_plan *plan)
{
    (void)setenv("PARLEY_EDGE_NEW_CHATS", "0", 1); /* no quota, because a few users generate the load of many */
    (void)setenv("PARLEY_EDGE_INVITATIONS", "0", 1);
    cluster_start_stores(c, options, plan);
    start_others(c);
}

void cluster_start(cluster *c, const bench_options *options)
{
    const cluster_plan plan = { .edges = 2, .routers = 1, .shards = 1, .replicas = 1 };
    cluster_start_as(c, options, &plan);
}

void cluster_stop(cluster *c)
{
    static const char *const order[] = { "edge", "router", "push", "store" };
    for (size_t r = 0; r < sizeof order / sizeof *order; r++) {
        for (unsigned i = 0; i < c->n; i++) {
            if (strcmp(c->nodes[i].role, order[r]) == 0 && c->nodes[i].pid > 0) {
                int status;
                /* edges get SIGKILL, because SIGTERM would make them wait for their clients */
                kill(c->nodes[i].pid, r == 0 ? SIGKILL : SIGTERM);
                waitpid(c->nodes[i].pid, &status, 0);
            }
        }
    }
    char command[128];
    if (getenv("BENCH_KEEP") == NULL && c->plan.kept_dir == NULL) {
        c->dir[strlen(c->dir) - 2] = '\0';
        (void)snprintf(command, sizeof command, "rm -rf %s", c->dir);
        shell(command);
    }
    mesh_buf_fini(&c->token_key);
}

driver *cluster_driver(const cluster *c, const char *prefix, unsigned clients)
{
    driver *d = driver_new(c->port, mesh_buf_slice(&c->token_key), prefix, clients);
    if (c->options->json_clients) {
        driver_want_json(d);
    }
    return d;
}

/* ---- process statistics from /proc ---- */

uint64_t cluster_rss(const cluster *c, const char *role)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < c->n; i++) {
        char path[64], line[256];
        unsigned long long kib;
        (void)snprintf(path, sizeof path, "/proc/%d/status", (int)c->nodes[i].pid);
        FILE *f = strcmp(c->nodes[i].role, role) == 0 ? fopen(path, "re") : NULL;
        while (f != NULL && fgets(line, sizeof line, f) != NULL) {
            if (sscanf(line, "VmRSS: %llu", &kib) == 1) {
                sum += kib * 1024;
            }
        }
        if (f != NULL) {
            (void)fclose(f);
        }
    }
    return sum;
}

double cluster_cpu(const cluster *c, const char *role)
{
    double sum = 0;
    for (unsigned i = 0; i < c->n; i++) {
        char path[64];
        unsigned long long user = 0, system_ = 0;
        (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)c->nodes[i].pid);
        FILE *f = strcmp(c->nodes[i].role, role) == 0 ? fopen(path, "re") : NULL;
        if (f != NULL) {
            if (fscanf(f, "%*d (%*[^)]) %*c %*d %*d %*d %*d %*d %*u %*u %*u %*u %*u %llu %llu", &user, &system_) == 2) {
                sum += (double)(user + system_) / (double)sysconf(_SC_CLK_TCK);
            }
            (void)fclose(f);
        }
    }
    return sum;
}
