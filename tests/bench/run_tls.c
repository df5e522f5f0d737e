/* Cost of TLS for logins and idle connections. Runs with and without TLS alternate, each in a new cluster. The clients'
 * handshakes use the same cores, so the connection rate includes the cost of both sides. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/bench/bench.h"

#define CLIENTS 5000
#define WARM 200 /* clients that connect before the first memory sample, to exclude one-time allocations */
#define HEARTBEAT_MS 30000

typedef struct measured {
    double logins, login_cpu, rss;
} measured;

static measured measure(const bench_options *options, bool tls)
{
    cluster c;
    unsigned n = CLIENTS;
    cluster_start(&c, options);
    driver *d = cluster_driver(&c, "t", WARM + n);
    if (tls) {
        driver_want_tls(d);
    }
    driver_connect(d, 0, WARM);
    uint64_t rss = cluster_rss(&c, "edge");
    double cpu = cluster_cpu_exact(&c, "edge");
    measured m = { .logins = n / driver_connect(d, WARM, WARM + n) };
    m.login_cpu = (cluster_cpu_exact(&c, "edge") - cpu) / n * 1e6;
    driver_rest(d, 2, HEARTBEAT_MS);
    m.rss = (double)(cluster_rss(&c, "edge") - rss) / n;
    if (tls && cluster_counted(&c, "parley_edge_tls_handshakes_total") < WARM + n) {
        fprintf(stderr, "bench: not all clients used TLS\n");
        exit(1);
    }
    driver_destroy(&d);
    cluster_stop(&c);
    return m;
}

static void make_certificate(const char *dir)
{
    char command[512];
    (void)snprintf(command, sizeof command,
                   "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout %s/key.pem "
                   "-out %s/cert.pem -days 2 -subj /CN=localhost 2>/dev/null",
                   dir, dir);
    if (system(command) != 0) {
        fprintf(stderr, "bench: openssl could not generate a certificate\n");
        exit(1);
    }
}

static void set(const char *dir, bool tls)
{
    char path[128];
    (void)snprintf(path, sizeof path, "%s/cert.pem", dir);
    setenv("PARLEY_EDGE_TLS_CERT", tls ? path : "", 1);
    (void)snprintf(path, sizeof path, "%s/key.pem", dir);
    setenv("PARLEY_EDGE_TLS_KEY", tls ? path : "", 1);
}

void figure_tls(const bench_options *options)
{
    char dir[] = "/tmp/parley-tls-XXXXXX", command[64];
    if (mkdtemp(dir) == NULL) {
        fprintf(stderr, "bench: cannot create a directory in /tmp\n");
        exit(1);
    }
    make_certificate(dir);
    for (int i = 0; i < BENCH_ROUNDS; i++) {
        set(dir, true);
        measured tls = measure(options, true);
        set(dir, false);
        measured plain = measure(options, false);
        result_put("tls_logins", tls.logins, "clients/s connected, authenticated, attached");
        result_put("tls_logins_plain", plain.logins, "clients/s, without TLS");
        result_put("tls_login_cpu", tls.login_cpu, "us of edge CPU per login");
        result_put("tls_login_cpu_plain", plain.login_cpu, "us, without TLS");
        result_put("tls_connection_rss_added", tls.rss - plain.rss, "bytes of edge RSS per idle connection");
    }
    (void)snprintf(command, sizeof command, "rm -r %s", dir);
    if (system(command) != 0) {
        fprintf(stderr, "bench: %s\n", command);
    }
}
