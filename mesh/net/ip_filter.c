/* IP address filter for outgoing requests (SSRF protection), and parsing of address and CIDR lists. */
#include "mesh/net/ip_filter.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#define TEXT_MAX 64

static const mesh_range non_public[] = {
    { AF_INET, { 0 }, 8 },                        /* this network */
    { AF_INET, { 10 }, 8 },                       /* private */
    { AF_INET, { 100, 64 }, 10 },                 /* shared address space (carrier-grade NAT) */
    { AF_INET, { 127 }, 8 },                      /* loopback */
    { AF_INET, { 169, 254 }, 16 },                /* link-local, including cloud metadata services */
    { AF_INET, { 172, 16 }, 12 },                 /* private */
    { AF_INET, { 192, 0, 0 }, 24 },               /* IETF protocol assignments */
    { AF_INET, { 192, 0, 2 }, 24 },               /* documentation */
    { AF_INET, { 192, 88, 99 }, 24 },             /* 6to4 relays */
    { AF_INET, { 192, 168 }, 16 },                /* private */
    { AF_INET, { 198, 18 }, 15 },                 /* benchmarks */
    { AF_INET, { 198, 51, 100 }, 24 },            /* documentation */
    { AF_INET, { 203, 0, 113 }, 24 },             /* documentation */
    { AF_INET, { 224 }, 3 },                      /* multicast, reserved, broadcast */
    { AF_INET6, { 0x20, 0x01 }, 23 },             /* IETF protocol assignments; Teredo embeds IPv4 addresses */
    { AF_INET6, { 0x20, 0x01, 0x0d, 0xb8 }, 32 }, /* documentation */
    { AF_INET6, { 0x20, 0x02 }, 16 },             /* 6to4 embeds IPv4 addresses */
    { AF_INET6, { 0x3f, 0xff }, 20 },             /* documentation */
};
/* The range 2000::/3, which contains all public IPv6 addresses. Loopback, link-local, private, multicast, IPv4-mapped
 * and IPv4-translated addresses are outside this range. */
static const mesh_range public6 = { AF_INET6, { 0x20 }, 3 };

static const uint8_t *bytes_of(const struct sockaddr *address, mesh_range *parsed)
{
    *parsed = (mesh_range){ .family = address->sa_family };
    if (address->sa_family == AF_INET) {
        memcpy(parsed->bytes, &((const struct sockaddr_in *)(const void *)address)->sin_addr, 4);
    } else if (address->sa_family == AF_INET6) {
        memcpy(parsed->bytes, &((const struct sockaddr_in6 *)(const void *)address)->sin6_addr, 16);
    }
    return parsed->bytes;
}

static bool inside(const mesh_range *range, int family, const uint8_t *bytes)
{
    unsigned whole = range->bits / 8, rest = range->bits % 8;
    return range->family == family && memcmp(range->bytes, bytes, whole) == 0 &&
           (rest == 0 || (range->bytes[whole] ^ bytes[whole]) >> (8 - rest) == 0);
}

bool mesh_ip_filter_permits(const mesh_allow *allow, const struct sockaddr *address)
{
    mesh_range parsed;
    const uint8_t *bytes = bytes_of(address, &parsed);
    for (unsigned i = 0; i < allow->n; i++) {
        if (inside(&allow->ranges[i], parsed.family, bytes)) {
            return true;
        }
    }
    for (size_t i = 0; i < sizeof non_public / sizeof *non_public; i++) {
        if (inside(&non_public[i], parsed.family, bytes)) {
            return false;
        }
    }
    return parsed.family == AF_INET || inside(&public6, parsed.family, bytes);
}

bool mesh_ip_filter_listed(const mesh_allow *allow, const struct sockaddr *address)
{
    static const mesh_range mapped = { AF_INET6, { [10] = 0xff, [11] = 0xff }, 96 };
    mesh_range parsed;
    const uint8_t *bytes = bytes_of(address, &parsed);
    if (inside(&mapped, parsed.family, bytes)) {
        parsed.family = AF_INET;
        bytes += 12;
    }
    for (unsigned i = 0; i < allow->n; i++) {
        if (inside(&allow->ranges[i], parsed.family, bytes)) {
            return true;
        }
    }
    return false;
}

bool mesh_ip_filter_permits_all(const mesh_allow *allow, const struct addrinfo *list)
{
    for (const struct addrinfo *one = list; one; one = one->ai_next) {
        if (!mesh_ip_filter_permits(allow, one->ai_addr)) {
            return false;
        }
    }
    return list != NULL;
}

static bool read_range(char *text, mesh_range *range)
{
    char *slash = strchr(text, '/');
    if (slash) {
        *slash = '\0';
    }
    range->family = strchr(text, ':') ? AF_INET6 : AF_INET;
    range->bits = range->family == AF_INET ? 32 : 128;
    if (inet_pton(range->family, text, range->bytes) != 1) {
        return false;
    }
    if (slash) {
        size_t digits = strspn(slash + 1, "0123456789");
        unsigned long bits = strtoul(slash + 1, NULL, 10);
        if (digits == 0 || digits > 3 || slash[1 + digits] != '\0' || bits > range->bits) {
            return false;
        }
        range->bits = (unsigned)bits;
    }
    return true;
}

mesh_err mesh_ip_filter_parse(const char *text, mesh_allow *allow)
{
    mesh_allow found = { .n = 0 };
    for (text += strspn(text, " "); *text != '\0'; text += strspn(text, " ")) {
        size_t n = strcspn(text, " ");
        char word[TEXT_MAX];
        if (n >= sizeof word) {
            return MESH_MALFORMED;
        }
        memcpy(word, text, n);
        word[n] = '\0';
        if (found.n == MESH_ALLOW_MAX) {
            return MESH_FULL;
        }
        if (!read_range(word, &found.ranges[found.n++])) {
            return MESH_MALFORMED;
        }
        text += n;
    }
    *allow = found;
    return MESH_OK;
}
