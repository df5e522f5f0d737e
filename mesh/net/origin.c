/* Parses and matches web origins, to validate edge.origins and to check the Origin header of requests. */
#include "mesh/net/origin.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

typedef struct origin_parts {
    mesh_slice scheme; /* empty if not given */
    mesh_slice host;   /* includes the brackets of an IPv6 address */
    int port;          /* 0 if not given */
} origin_parts;

static bool equal(mesh_slice a, mesh_slice b)
{
    return a.size == b.size && (a.size == 0 || strncasecmp((const char *)a.data, (const char *)b.data, a.size) == 0);
}

static bool is(mesh_slice a, const char *text)
{
    return equal(a, (mesh_slice){ (const uint8_t *)text, strlen(text) });
}

static mesh_slice take(mesh_slice *rest, size_t n)
{
    mesh_slice taken = { rest->data, n };
    rest->data += n;
    rest->size -= n;
    return taken;
}

/* Returns the number of leading bytes of s that are letters, digits or in `others`. */
static size_t span(mesh_slice s, const char *others)
{
    size_t n = 0;
    while (n < s.size && (isalnum(s.data[n]) || (s.data[n] != 0 && strchr(others, s.data[n])))) {
        n++;
    }
    return n;
}

static bool take_port(mesh_slice *rest, int *port)
{
    if (rest->size == 0 || rest->data[0] != ':') {
        return true;
    }
    take(rest, 1);
    size_t n = 0;
    while (n < rest->size && n < 6 && isdigit(rest->data[n])) {
        *port = *port * 10 + (rest->data[n++] - '0');
    }
    take(rest, n);
    return *port > 0 && *port <= 65535;
}

static bool take_host(mesh_slice *rest, mesh_slice *host)
{
    if (rest->size > 0 && rest->data[0] == '[') {
        const uint8_t *end = memchr(rest->data, ']', rest->size);
        *host = take(rest, end ? (size_t)(end + 1 - rest->data) : 0);
        return host->size > 2;
    }
    bool below = rest->size > 2 && rest->data[0] == '*' && rest->data[1] == '.';
    size_t n = span((mesh_slice){ rest->data + below, rest->size - below }, ".-_");
    *host = take(rest, n + below);
    return n > 0;
}

/* Parses text of the form [scheme://]host[:port][/path]. Returns false if it is invalid. */
static bool parse(mesh_slice text, origin_parts *out)
{
    *out = (origin_parts){ 0 };
    if (text.size == 0) {
        return false; /* Return early, because text.data is NULL if the header is missing. */
    }
    size_t n = span(text, "+-.");
    if (n > 0 && text.size >= n + 3 && memcmp(text.data + n, "://", 3) == 0) {
        out->scheme = take(&text, n);
        take(&text, 3);
        if (is(out->scheme, "wss") || is(out->scheme, "ws")) { /* treat ws:// as http:// and wss:// as https:// */
            out->scheme = out->scheme.size == 3 ? (mesh_slice){ (const uint8_t *)"https", 5 }
                                                : (mesh_slice){ (const uint8_t *)"http", 4 };
        }
    }
    bool web = out->scheme.size == 0 || is(out->scheme, "http") || is(out->scheme, "https");
    bool hosted = take_host(&text, &out->host);
    return (hosted || !web) && take_port(&text, &out->port) && (text.size == 0 || text.data[0] == '/');
}

/* Returns the next entry of a list, or an empty slice at the end. */
static mesh_slice next_entry(const char **list)
{
    const char *start = *list + strspn(*list, " ,");
    size_t n = strcspn(start, " ,");
    *list = start + n;
    return (mesh_slice){ (const uint8_t *)start, n };
}

bool mesh_origin_list_valid(const char *list)
{
    origin_parts ignored;
    for (mesh_slice entry; (entry = next_entry(&list)).size > 0;) {
        if (!is(entry, "*") && !parse(entry, &ignored)) {
            return false;
        }
    }
    return true;
}

static int port_of(const origin_parts *p)
{
    return p->port != 0 ? p->port : is(p->scheme, "https") ? 443 : is(p->scheme, "http") ? 80 : 0;
}

static bool host_fits(mesh_slice entry, mesh_slice host)
{
    if (entry.size > 0 && entry.data[0] == '*') { /* match the dot too: *.app.example must not match otherapp.example */
        mesh_slice end = { entry.data + 1, entry.size - 1 };
        return host.size > end.size && equal(end, (mesh_slice){ host.data + host.size - end.size, end.size });
    }
    return equal(entry, host);
}

bool mesh_origin_listed(const char *list, mesh_slice origin)
{
    origin_parts page;
    bool known = parse(origin, &page) && page.scheme.size > 0;
    for (mesh_slice entry; (entry = next_entry(&list)).size > 0;) {
        origin_parts allowed;
        if (is(entry, "*") || (is(entry, "null") && is(origin, "null"))) {
            return true;
        }
        if (!known || !parse(entry, &allowed) || !host_fits(allowed.host, page.host)) {
            continue;
        }
        bool any_port = allowed.scheme.size == 0 && allowed.port == 0;
        if ((allowed.scheme.size == 0 || equal(allowed.scheme, page.scheme)) &&
            (any_port || port_of(&allowed) == port_of(&page))) {
            return true;
        }
    }
    return false;
}

static bool is_loopback(mesh_slice host)
{
    return is(host, "localhost") || is(host, "127.0.0.1") || is(host, "[::1]");
}

bool mesh_origin_of_host(mesh_slice origin, mesh_slice host)
{
    origin_parts page;
    origin_parts here;
    if (!parse(origin, &page) || !parse(host, &here) || here.scheme.size > 0 ||
        !(is(page.scheme, "http") || is(page.scheme, "https"))) {
        return false;
    }
    return equal(page.host, here.host) || (is_loopback(page.host) && is_loopback(here.host));
}
