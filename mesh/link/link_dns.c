/* The cache of host names, and the threads that fill it. */
#include "mesh/link/link_dns.h"

#include <net/if.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/backoff.h"
#include "mesh/net/host.h"
#include "mesh/os/log.h"
#include "mesh/os/loop.h"
#include "mesh/os/thread.h"

#define ADDRESS_SIZE 72 /* for "[IPv6%interface]" */
#define POLL_US 5000

typedef struct answer {
    size_t n;
    char addresses[MESH_LINK_DNS_ADDRESSES][ADDRESS_SIZE];
    bool is_local; /* one of them belongs to this machine */
} answer;

typedef struct name { /* never freed, because a lookup cannot be cancelled */
    struct name *next;
    mesh_host host;
    answer good;
    bool running, failing;
    unsigned unchanged; /* consecutive lookups that brought nothing new */
    mesh_ms due_at;     /* 0 until the first lookup has ended */
} name;

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* protects the names, except for their hosts */
static name *names;

static bool is_name(const char *host)
{
    return host[strspn(host, "0123456789.")] != '\0' && strpbrk(host, ":*") == NULL;
}

static bool is_local(const struct addrinfo *address)
{
    int fd = socket(address->ai_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    bool local = fd >= 0 && bind(fd, address->ai_addr, address->ai_addrlen) == 0;
    if (fd >= 0) {
        (void)close(fd);
    }
    return local;
}

static int compare(const void *a, const void *b)
{
    return strcmp(a, b);
}

static void *look_up(void *arg)
{
    mesh_thread_name("dns");
    name *n = arg;
    answer a = { 0 };
    struct addrinfo *found = mesh_host_find(&n->host);
    for (const struct addrinfo *at = found; at != NULL && a.n < MESH_LINK_DNS_ADDRESSES; at = at->ai_next) {
        char text[ADDRESS_SIZE - 2];
        if (getnameinfo(at->ai_addr, at->ai_addrlen, text, sizeof text, NULL, 0, NI_NUMERICHOST) == 0) {
            snprintf(a.addresses[a.n++], ADDRESS_SIZE, at->ai_family == AF_INET6 ? "[%s]" : "%s", text);
            a.is_local = a.is_local || is_local(at);
        }
    }
    if (found != NULL) {
        freeaddrinfo(found);
    }
    qsort(a.addresses, a.n, ADDRESS_SIZE, compare); /* name servers rotate their answers */
    pthread_mutex_lock(&lock);
    if (a.n == 0 && !n->failing) {
        mesh_log(MESH_WARN, "dns_failed", "host=%s last_address=%s", n->host.name, n->good.addresses[0]);
    }
    n->failing = a.n == 0;
    n->unchanged = n->failing || memcmp(a.addresses, n->good.addresses, sizeof a.addresses) == 0 ? n->unchanged + 1 : 0;
    n->good = n->failing ? n->good : a;
    n->due_at = mesh_clock_now().mono + mesh_backoff(MESH_LINK_DNS_FIRST_MS, MESH_LINK_DNS_MAX_MS, n->unchanged);
    n->running = false;
    pthread_mutex_unlock(&lock);
    return NULL;
}

/* Returns a copy of the name's entry. */
static name refresh(const char *host)
{
    pthread_t thread;
    pthread_mutex_lock(&lock);
    name *n = names;
    while (n != NULL && strcmp(n->host.name, host) != 0) {
        n = n->next;
    }
    if (n == NULL) {
        n = mesh_alloc(sizeof *n);
        *n = (name){ .next = names, .host.port = "0" };
        snprintf(n->host.name, sizeof n->host.name, "%s", host);
        names = n;
    }
    if (!n->running && mesh_clock_now().mono >= n->due_at && pthread_create(&thread, NULL, look_up, n) == 0) {
        n->running = true;
        pthread_detach(thread);
    }
    const name copy = *n;
    pthread_mutex_unlock(&lock);
    return copy;
}

static mesh_link_endpoints resolve(const char *endpoint, bool own)
{
    mesh_link_endpoints all = { 0 };
    mesh_host host;
    if (strncmp(endpoint, "tcp://", 6) != 0 || mesh_host_split(endpoint + 6, &host) != MESH_OK || !is_name(host.name) ||
        (own && if_nametoindex(host.name) != 0)) {
        snprintf(all.at[all.n++], sizeof *all.at, "%s", endpoint);
        return all;
    }
    while (own && refresh(host.name).due_at == 0) {
        usleep(POLL_US);
    }
    const answer known = refresh(host.name).good;
    for (size_t i = 0; i < known.n; i++) {
        if (i == 0 || strcmp(known.addresses[i], known.addresses[i - 1]) != 0) {
            snprintf(all.at[all.n++], sizeof *all.at, "tcp://%.*s:%s", ADDRESS_SIZE, known.addresses[i], host.port);
        }
    }
    return all;
}

mesh_link_endpoints mesh_link_dns_resolve(const char *endpoint)
{
    return resolve(endpoint, false);
}

mesh_link_endpoints mesh_link_dns_resolve_own(const char *endpoint)
{
    return resolve(endpoint, true);
}

void mesh_link_dns_await_own(const char *host)
{
    if (!is_name(host) || strlen(host) >= MESH_HOST_MAX || if_nametoindex(host) != 0) {
        return;
    }
    mesh_ms warn_at = mesh_clock_now().mono + MESH_LINK_DNS_MAX_MS;
    for (; !refresh(host).good.is_local && !mesh_loop_stopping(); usleep(POLL_US)) {
        if (mesh_clock_now().mono >= warn_at) {
            mesh_log(MESH_WARN, "waiting_for_own_name", "host=%s next=%s", host,
                     "make it resolve to this machine, or listen on an address instead (cluster.listen_host)");
            warn_at += 60000;
        }
    }
}
