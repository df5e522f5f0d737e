/* DNS lookups with a cache and address filtering. Each lookup runs in its own thread. libuv's thread pool would run
 * only two lookups at a time, so two lookups stuck on unresponsive name servers would block all other lookups. */
#include "mesh/http/resolve.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netdb.h>
#include <netinet/in.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/os/thread.h"

typedef struct name {
    char pins[MESH_RESOLVE_PINS_MAX]; /* the addresses, as "+HOST:PORT:ADDRESS,..." */
    /* length of the prefix "+HOST:PORT:" in `pins`; 0 if this cache entry is unused */
    size_t head;
    mesh_ms found_at; /* time of the lookup (monotonic) */
} name;

typedef struct waiter {
    mesh_resolve_done *done;
    void *arg;
} waiter;

typedef struct lookup {
    pthread_t thread;
    uv_async_t ended;
    mesh_resolver *resolver;
    struct lookup *next, **link;
    char head[MESH_RESOLVE_HOST_MAX + 9];
    mesh_buf waiters; /* array of waiter; empty for a background refresh of a cached name */
    atomic_int users; /* the thread and the handle `ended`; the last one frees the lookup */
    bool abandoned;   /* protected by abandon_lock */
    /* Only the lookup's thread may access the fields below until that thread has been joined. */
    char *host, *port;
    int status;
    struct addrinfo *list;
} lookup;

struct mesh_resolver {
    uv_loop_t *uv;
    const mesh_allow *allow;
    lookup *lookups;
    size_t n_lookups;
    size_t next; /* next cache entry to use; the oldest is evicted */
    name names[MESH_RESOLVE_NAMES];
};

static pthread_mutex_t abandon_lock = PTHREAD_MUTEX_INITIALIZER;

mesh_resolver *mesh_resolver_new(mesh_loop *loop, const mesh_allow *allow)
{
    mesh_resolver *resolver = mesh_alloc(sizeof *resolver);
    resolver->uv = mesh_loop_uv(loop);
    resolver->allow = allow;
    return resolver;
}

static void release(lookup *l)
{
    if (atomic_fetch_sub(&l->users, 1) > 1) {
        return;
    }
    if (l->status == 0) {
        freeaddrinfo(l->list);
    }
    mesh_buf_fini(&l->waiters);
    free(l->host);
    free(l->port);
    free(l);
}

static void on_closed(uv_handle_t *handle)
{
    release(handle->data);
}

void mesh_resolver_destroy(mesh_resolver **resolver_p)
{
    mesh_resolver *resolver = *resolver_p;
    if (resolver) {
        for (lookup *l = resolver->lookups; l; l = l->next) {
            pthread_mutex_lock(&abandon_lock);
            l->abandoned = true;
            pthread_mutex_unlock(&abandon_lock);
            pthread_detach(l->thread);
            uv_close((uv_handle_t *)&l->ended, on_closed);
        }
        free(resolver);
        *resolver_p = NULL;
    }
}

/* ---- cache ---- */

static name *find(mesh_resolver *resolver, const char *head)
{
    size_t size = strlen(head);
    for (size_t i = 0; i < MESH_RESOLVE_NAMES; i++) {
        name *known = &resolver->names[i];
        if (known->head == size && memcmp(known->pins, head, size) == 0) {
            return known;
        }
    }
    return NULL;
}

static void print_pins(const char *head, const struct addrinfo *list, char pins[MESH_RESOLVE_PINS_MAX])
{
    size_t n = (size_t)snprintf(pins, MESH_RESOLVE_PINS_MAX, "%s", head);
    for (const struct addrinfo *one = list; one; one = one->ai_next) {
        char text[INET6_ADDRSTRLEN];
        bool six = one->ai_family == AF_INET6;
        const void *from = six ? (const void *)&((struct sockaddr_in6 *)(void *)one->ai_addr)->sin6_addr
                               : (const void *)&((struct sockaddr_in *)(void *)one->ai_addr)->sin_addr;
        inet_ntop(one->ai_family, from, text, sizeof text);
        if (n + strlen(text) + 4 > MESH_RESOLVE_PINS_MAX) {
            break; /* the buffer is full; skip the remaining addresses */
        }
        n += (size_t)snprintf(pins + n, MESH_RESOLVE_PINS_MAX - n, six ? "%s[%s]" : "%s%s", one == list ? "" : ",",
                              text);
    }
}

static const char *remember(mesh_resolver *resolver, const char *head, const struct addrinfo *list)
{
    name *place = find(resolver, head);
    place = place ? place : &resolver->names[resolver->next++ % MESH_RESOLVE_NAMES];
    print_pins(head, list, place->pins);
    place->head = strlen(head);
    place->found_at = mesh_clock_now().mono;
    return place->pins;
}

/* ---- lookups ---- */

static void conclude(lookup *l, int status, const struct addrinfo *list)
{
    mesh_resolver *resolver = l->resolver;
    mesh_http_error error = MESH_HTTP_ANSWERED;
    const char *pins = NULL;
    if (status != 0) {
        error = MESH_HTTP_UNREACHABLE; /* The lookup failed. Keep any cached addresses until they expire. */
    } else if (mesh_ip_filter_permits_all(resolver->allow, list)) {
        pins = remember(resolver, l->head, list);
    } else {
        name *known = find(resolver, l->head);
        error = MESH_HTTP_BAD_ADDRESS;
        if (known) {
            known->head = 0;
        }
    }
    const waiter *waiters = (const void *)l->waiters.data;
    for (size_t i = 0; i < l->waiters.size / sizeof *waiters; i++) {
        waiters[i].done(waiters[i].arg, error, pins);
    }
}

static void *run(void *arg)
{
    mesh_thread_name("dns");
    const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
    lookup *l = arg;
    l->status = getaddrinfo(l->host, l->port, &hints, &l->list);
    pthread_mutex_lock(&abandon_lock);
    if (!l->abandoned) {
        (void)uv_async_send(&l->ended);
    }
    pthread_mutex_unlock(&abandon_lock);
    release(l);
    return NULL;
}

static void finish(lookup *l)
{
    *l->link = l->next;
    if (l->next) {
        l->next->link = l->link;
    }
    l->resolver->n_lookups--;
    conclude(l, l->status, l->list);
    uv_close((uv_handle_t *)&l->ended, on_closed);
}

static void on_found(uv_async_t *ended)
{
    lookup *l = ended->data;
    (void)pthread_join(l->thread, NULL);
    finish(l);
}

static void look_up(mesh_resolver *resolver, const char *host, const char *port, const char *head, const waiter *first)
{
    lookup *l = mesh_alloc(sizeof *l);
    int rc = uv_async_init(resolver->uv, &l->ended, on_found);
    assert(rc == 0);
    l->ended.data = l;
    l->users = 2;
    l->host = mesh_strdup(host);
    l->port = mesh_strdup(port);
    l->resolver = resolver;
    if (first != NULL) {
        mesh_buf_put(&l->waiters, first, sizeof *first);
    }
    memcpy(l->head, head, strlen(head) + 1);
    l->next = resolver->lookups;
    l->link = &resolver->lookups;
    if (l->next) {
        l->next->link = &l->next;
    }
    resolver->lookups = l;
    resolver->n_lookups++;
    if (pthread_create(&l->thread, NULL, run, l) != 0) {
        l->status = EAI_AGAIN;
        l->users--;
        finish(l);
    }
}

static lookup *find_lookup(const mesh_resolver *resolver, const char *head)
{
    lookup *l = resolver->lookups;
    while (l && strcmp(l->head, head) != 0) {
        l = l->next;
    }
    return l;
}

void mesh_resolve(mesh_resolver *resolver, const char *host, const char *port, mesh_resolve_done *done, void *arg)
{
    char head[MESH_RESOLVE_HOST_MAX + 9];
    int size = snprintf(head, sizeof head, "+%s:%s:", host, port);
    bool room = resolver->n_lookups < MESH_RESOLVE_LOOKUPS;
    if (size < 0 || (size_t)size >= sizeof head) {
        done(arg, MESH_HTTP_BAD_ADDRESS, NULL);
        return;
    }
    const waiter caller = { done, arg };
    lookup *running = find_lookup(resolver, head);
    const name *known = find(resolver, head);
    mesh_ms age = known ? mesh_clock_now().mono - known->found_at : MESH_NEVER;
    if (age < MESH_RESOLVE_OLD_MS) {
        if (age >= MESH_RESOLVE_MS && room && running == NULL) {
            look_up(resolver, host, port, head, NULL);
        }
        done(arg, MESH_HTTP_ANSWERED, known->pins);
    } else if (running != NULL) {
        mesh_buf_put(&running->waiters, &caller, sizeof caller);
    } else if (room) {
        look_up(resolver, host, port, head, &caller);
    } else {
        done(arg, MESH_HTTP_TIMEOUT, NULL);
    }
}
