/* The mock push service of gateway.h. */
#include "tests/bench/gateway.h"

#include <arpa/inet.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

static void die(const char *what)
{
    fprintf(stderr, "bench: %s\n", what);
    exit(1);
}

static void make_keys(const gateway *g)
{
    char command[512];
    (void)snprintf(command, sizeof command,
                   "cd %s && exec 2>/dev/null && "
                   "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem "
                   "-days 2 -subj /CN=localhost -addext subjectAltName=DNS:localhost && "
                   "openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256 -out apns.p8",
                   g->dir);
    if (system(command) != 0) {
        die("openssl could not generate the keys");
    }
}

static struct sockaddr_in loopback(uint16_t port)
{
    return (struct sockaddr_in){ .sin_family = AF_INET,
                                 .sin_port = htons(port),
                                 .sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
}

static uint16_t free_port(void)
{
    struct sockaddr_in a = loopback(0);
    socklen_t size = sizeof a;
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || bind(fd, (struct sockaddr *)&a, sizeof a) != 0 ||
        getsockname(fd, (struct sockaddr *)&a, &size) != 0) {
        die("cannot find a port for the push service");
    }
    close(fd);
    return ntohs(a.sin_port);
}

static void run(gateway *g, unsigned streams)
{
    char port[8], most[12], key[64], cert[64];
    (void)snprintf(port, sizeof port, "%u", g->port);
    (void)snprintf(most, sizeof most, "%u", streams);
    (void)snprintf(key, sizeof key, "%s/key.pem", g->dir);
    (void)snprintf(cert, sizeof cert, "%s/cert.pem", g->dir);
    g->pid = fork();
    if (g->pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        int fd = open("/dev/null", O_RDWR);
        if (fd < 0 || dup2(fd, 1) < 0 || dup2(fd, 2) < 0) {
            _exit(1);
        }
        execlp("nghttpd", "nghttpd", "--echo-upload", "-a", "127.0.0.1", "-m", most, port, key, cert, (char *)NULL);
        _exit(127);
    }
}

static void wait_for(const gateway *g)
{
    struct sockaddr_in a = loopback(g->port);
    for (int tries = 0;; tries++) {
        int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        int error = fd < 0 ? -1 : connect(fd, (struct sockaddr *)&a, sizeof a);
        close(fd);
        if (error == 0) {
            return;
        }
        if (tries == 100 || waitpid(g->pid, NULL, WNOHANG) != 0) {
            die("nghttpd did not start; install it with scripts/deps.sh test");
        }
        (void)usleep(50000);
    }
}

/* Sets a push.* setting through the environment. */
static void set(const char *name, const char *format, const char *dir, unsigned port)
{
    char variable[64], value[96];
    (void)snprintf(variable, sizeof variable, "PARLEY_PUSH_%s", name);
    /* cppcheck-suppress invalidPrintfArgType_s ; a format with %s always comes with dir */
    (void)(dir != NULL ? snprintf(value, sizeof value, format, dir) : snprintf(value, sizeof value, format, port));
    setenv(variable, value, 1);
}

void gateway_start(gateway *g, unsigned streams)
{
    *g = (gateway){ .dir = "/tmp/parley-push-XXXXXX", .port = free_port() };
    if (mkdtemp(g->dir) == NULL) {
        die("cannot create a directory in /tmp");
    }
    make_keys(g);
    run(g, streams);
    wait_for(g);
    set("CA_FILE", "%s/cert.pem", g->dir, 0);
    set("APNS_KEY_FILE", "%s/apns.p8", g->dir, 0);
    set("APNS_URL", "https://localhost:%u", NULL, g->port);
    set("APNS_SANDBOX_URL", "https://localhost:%u", NULL, g->port);
    set("FCM_URL", "https://localhost:%u", NULL, g->port);
    setenv("PARLEY_PUSH_APNS_KEY_ID", "ABC123DEFG", 1);
    setenv("PARLEY_PUSH_APNS_TEAM", "DEF123GHIJ", 1);
    setenv("PARLEY_PUSH_APNS_APPS", "com.example.chat", 1);
}

void gateway_stop(gateway *g)
{
    char command[64];
    kill(g->pid, SIGKILL);
    waitpid(g->pid, NULL, 0);
    (void)snprintf(command, sizeof command, "rm -r %s", g->dir);
    if (system(command) != 0) {
        die(command);
    }
    g->pid = 0;
}
