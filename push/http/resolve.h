/* push/http/resolve.h: looks up the names of hosts that clients have named, and judges all addresses of a name before
 * anything is opened. What it finds is used as it is: nobody asks again, and gets another answer. Part of
 * push/http/http.c.
 *
 * A client can name hosts whose name servers never answer. So few names are looked up at a time, and a name that was
 * good is used for PUSH_RESOLVE_OLD_MS more while it is looked up again: services that are in use wait for nobody. */
#ifndef PUSH_RESOLVE_H
#define PUSH_RESOLVE_H

#include "mesh/ip_filter.h"
#include "mesh/loop.h"
#include "push/http/reply.h"

#define PUSH_RESOLVE_MS 60000 /* a good name is not looked up again for so long */
#define PUSH_RESOLVE_OLD_MS (60 * 60 * 1000)
#define PUSH_RESOLVE_NAMES 512    /* names that are remembered */
#define PUSH_RESOLVE_LOOKUPS 8    /* names that are looked up at a time; with more, PUSH_TIMEOUT comes at once */
#define PUSH_RESOLVE_HOST_MAX 255 /* bytes of a name */
#define PUSH_RESOLVE_PINS_MAX 1024

typedef struct push_resolver push_resolver;
/* pins: "+HOST:PORT:ADDRESS,ADDRESS", as libcurl takes them; borrowed for the call. NULL: there is trouble. */
typedef void push_resolve_done(void *arg, push_trouble trouble, const char *pins);

push_resolver *push_resolver_new(mesh_loop *loop, const mesh_allow *allow);
void push_resolver_destroy(push_resolver **resolver_p); /* nobody is called any more */
/* Calls done(arg) once: at once when the name is remembered, else later. */
void push_resolve(push_resolver *resolver, const char *host, const char *port, push_resolve_done *done, void *arg);

#endif
