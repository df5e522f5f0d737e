/* DNS lookups on the libuv thread pool, with a cache and address filtering. */
#include "push/http/resolve.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"

typedef struct name {
    char pins[PUSH_RESOLVE_PINS_MAX]; /* the addresses, as "+HOST:PORT:ADDRESS,..." */
    size_t head;                      /* length of "+HOST:PORT:" in `pins`; 0 if unused */
    mesh_ms found_at;                 /* time of the lookup (monotonic) */
} name;

typedef struct lookup {
    uv_getaddrinfo_t request;
    push_resolver *resolver; /* NULL after the resolver was destroyed */
    struct lookup *next, **link;
    char head[PUSH_RESOLVE_HOST_MAX + 9];
    push_resolve_done *done; /* NULL for a background refresh of a cached name */
    void *arg;
} lookup;

struct push_resolver {
    uv_loop_t *uv;
    const mesh_allow *allow;
    lookup *lookups;
    size_t n_lookups;
    size_t next; /* next cache entry to use; the oldest is evicted */
    name names[PUSH_RESOLVE_NAMES];
};

push_resolver *push_resolver_new(mesh_loop *loop, const mesh_allow *allow)
{
    push_resolver *resolver = mesh_alloc(sizeof *resolver);
    resolver->uv = mesh_loop_uv(loop);
    resolver->allow = allow;
    return resolver;
}

void push_resolver_destroy(push_resolver **resolver_p)
{
    push_resolver *resolver = *resolver_p;
    if (resolver) {
        for (lookup *l = resolver->lookups; l; l = l->next) {
            l->resolver = NULL; /* on_found frees the lookup when its thread finishes */
            (void)uv_cancel((uv_req_t *)&l->request);
        }
        free(resolver);
        *resolver_p = NULL;
    }
}

/* ---- cache ---- */

static name *find(push_resolver *resolver, const char *head)
{
    size_t size = strlen(head);
    for (size_t i = 0; i < PUSH_RESOLVE_NAMES; i++) {
        name *known = &resolver->names[i];
        if (known->head == size && memcmp(known->pins, head, size) == 0) {
            return known;
        }
    }
    return NULL;
}

static void print_pins(const char *head, const struct addrinfo *list, char pins[PUSH_RESOLVE_PINS_MAX])
{
    size_t n = (size_t)snprintf(pins, PUSH_RESOLVE_PINS_MAX, "%s", head);
    for (const struct addrinfo *one = list; one; one = one->ai_next) {
        char text[INET6_ADDRSTRLEN];
        bool six = one->ai_family == AF_INET6;
        const void *from = six ? (const void *)&((struct sockaddr_in6 *)(void *)one->ai_addr)->sin6_addr
                               : (const void *)&((struct sockaddr_in *)(void *)one->ai_addr)->sin_addr;
        inet_ntop(one->ai_family, from, text, sizeof text);
        if (n + strlen(text) + 4 > PUSH_RESOLVE_PINS_MAX) {
            break; /* the buffer is full; skip the remaining addresses */
        }
        n += (size_t)snprintf(pins + n, PUSH_RESOLVE_PINS_MAX - n, six ? "%s[%s]" : "%s%s", one == list ? "" : ",",
                              text);
    }
}

static const char *remember(push_resolver *resolver, const char *head, const struct addrinfo *list)
{
    name *place = find(resolver, head);
    place = place ? place : &resolver->names[resolver->next++ % PUSH_RESOLVE_NAMES];
    print_pins(head, list, place->pins);
    place->head = strlen(head);
    place->found_at = mesh_clock_now().mono;
    return place->pins;
}

/* ---- lookups ---- */

static void conclude(lookup *l, int status, const struct addrinfo *list)
{
    push_resolver *resolver = l->resolver;
    push_transport_error trouble = PUSH_ANSWERED;
    const char *pins = NULL;
    if (status != 0) {
        trouble = PUSH_UNREACHABLE; /* a cached result stays valid until it expires */
    } else if (mesh_ip_filter_permits_all(resolver->allow, list)) {
        pins = remember(resolver, l->head, list);
    } else {
        name *known = find(resolver, l->head);
        trouble = PUSH_BAD_ADDRESS;
        if (known) {
            known->head = 0;
        }
    }
    if (l->done) {
        l->done(l->arg, trouble, pins);
    }
}

static void on_found(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
    lookup *l = request->data;
    if (l->resolver) {
        *l->link = l->next;
        if (l->next) {
            l->next->link = l->link;
        }
        l->resolver->n_lookups--;
        conclude(l, status, list);
    }
    uv_freeaddrinfo(list);
    free(l);
}

static void look_up(push_resolver *resolver, const char *host, const char *port, const char *head,
                    push_resolve_done *done, void *arg)
{
    const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
    lookup *l = mesh_alloc(sizeof *l);
    l->request.data = l;
    l->resolver = resolver;
    l->done = done;
    l->arg = arg;
    memcpy(l->head, head, strlen(head) + 1);
    l->next = resolver->lookups;
    l->link = &resolver->lookups;
    if (l->next) {
        l->next->link = &l->next;
    }
    resolver->lookups = l;
    resolver->n_lookups++;
    if (uv_getaddrinfo(resolver->uv, &l->request, on_found, host, port, &hints) != 0) {
        on_found(&l->request, UV_EAI_FAIL, NULL);
    }
}

static bool is_looked_up(const push_resolver *resolver, const char *head)
{
    const lookup *l = resolver->lookups;
    while (l && strcmp(l->head, head) != 0) {
        l = l->next;
    }
    return l != NULL;
}

void push_resolve(push_resolver *resolver, const char *host, const char *port, push_resolve_done *done, void *arg)
{
    char head[PUSH_RESOLVE_HOST_MAX + 9];
    int size = snprintf(head, sizeof head, "+%s:%s:", host, port);
    bool room = resolver->n_lookups < PUSH_RESOLVE_LOOKUPS;
    if (size < 0 || (size_t)size >= sizeof head) {
        done(arg, PUSH_BAD_ADDRESS, NULL);
        return;
    }
    const name *known = find(resolver, head);
    mesh_ms age = known ? mesh_clock_now().mono - known->found_at : MESH_NEVER;
    if (age < PUSH_RESOLVE_OLD_MS) {
        if (age >= PUSH_RESOLVE_MS && room && !is_looked_up(resolver, head)) {
            look_up(resolver, host, port, head, NULL, NULL);
        }
        done(arg, PUSH_ANSWERED, known->pins);
    } else if (room) {
        look_up(resolver, host, port, head, done, arg);
    } else {
        done(arg, PUSH_TIMEOUT, NULL);
    }
}
