/* Parsers for the PROXY protocol (versions 1 and 2) and X-Forwarded-For. */
#include "edge/net/proxy_protocol.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/num.h"

#define LINE_MAX 107 /* longest version 1 header, including CRLF */
#define HEAD_SIZE 16 /* fixed part of a version 2 header, before the addresses */

static const uint8_t signature[] = "\r\n\r\n\0\r\nQUIT\n";
#define SIGNATURE_SIZE (sizeof signature - 1)

/* Parses text that consists of exactly one address of the given family. */
static bool read_address(int family, const char *text, struct sockaddr_storage *out)
{
    struct sockaddr_storage found = { .ss_family = (sa_family_t)family };
    void *to = family == AF_INET ? (void *)&((struct sockaddr_in *)(void *)&found)->sin_addr
                                 : (void *)&((struct sockaddr_in6 *)(void *)&found)->sin6_addr;
    if (inet_pton(family, text, to) != 1) {
        return false;
    }
    *out = found;
    return true;
}

/* ---- the PROXY protocol ---- */

static bool is_port(const char *text)
{
    size_t digits = strspn(text, "0123456789");
    return digits >= 1 && digits <= 5 && text[digits] == '\0' && (text[0] != '0' || digits == 1) &&
           strtol(text, NULL, 10) <= UINT16_MAX;
}

/* Parses "PROXY TCP4|TCP6 SOURCE DESTINATION PORT PORT", or "PROXY UNKNOWN" followed by anything. */
static mesh_err read_line(char *line, struct sockaddr_storage *client)
{
    char *words[6] = { NULL };
    char *rest = line;
    size_t n = 0;
    while (n < 6 && rest != NULL) {
        words[n++] = strsep(&rest, " ");
    }
    if (n >= 2 && strcmp(words[1], "UNKNOWN") == 0) {
        *client = (struct sockaddr_storage){ .ss_family = AF_UNSPEC };
        return MESH_OK;
    }
    if (n != 6 || rest != NULL || (strcmp(words[1], "TCP4") != 0 && strcmp(words[1], "TCP6") != 0)) {
        return MESH_MALFORMED;
    }
    int family = words[1][3] == '4' ? AF_INET : AF_INET6;
    struct sockaddr_storage to;
    bool good = is_port(words[4]) && is_port(words[5]) && read_address(family, words[3], &to);
    return good && read_address(family, words[2], client) ? MESH_OK : MESH_MALFORMED;
}

static mesh_err read_version_1(mesh_slice bytes, struct sockaddr_storage *client, size_t *size_p)
{
    size_t look = mesh_min(bytes.size, LINE_MAX);
    const uint8_t *end = memmem(bytes.data, look, "\r\n", 2);
    if (end == NULL) {
        return look == LINE_MAX ? MESH_MALFORMED : MESH_AGAIN;
    }
    char line[LINE_MAX + 1] = "";
    size_t size = (size_t)(end - bytes.data);
    memcpy(line, bytes.data, size);
    if (strlen(line) != size) {
        return MESH_MALFORMED;
    }
    mesh_err err = read_line(line, client);
    if (err == MESH_OK) {
        *size_p = size + 2;
    }
    return err;
}

static mesh_err read_version_2(mesh_slice bytes, struct sockaddr_storage *client, size_t *size_p)
{
    if (bytes.size < HEAD_SIZE) {
        return MESH_AGAIN;
    }
    unsigned command = bytes.data[12];
    unsigned family = bytes.data[13] >> 4, transport = bytes.data[13] & 15;
    size_t size = HEAD_SIZE + ((size_t)bytes.data[14] << 8) + bytes.data[15];
    size_t addresses = family == 1 ? 12 : family == 2 ? 36 : 0;
    bool relayed = command == 0x21;
    if ((!relayed && command != 0x20) || size > EDGE_PROXY_PROTOCOL_HEADER_MAX ||
        (relayed && (family > 3 || transport > 2 || size < HEAD_SIZE + addresses))) {
        return MESH_MALFORMED;
    }
    if (bytes.size < size) {
        return MESH_AGAIN;
    }
    *client = (struct sockaddr_storage){ .ss_family = AF_UNSPEC };
    if (relayed && transport == 1 && family == 1) {
        client->ss_family = AF_INET;
        memcpy(&((struct sockaddr_in *)(void *)client)->sin_addr, bytes.data + HEAD_SIZE, 4);
    } else if (relayed && transport == 1 && family == 2) {
        client->ss_family = AF_INET6;
        memcpy(&((struct sockaddr_in6 *)(void *)client)->sin6_addr, bytes.data + HEAD_SIZE, 16);
    }
    *size_p = size;
    return MESH_OK;
}

mesh_err edge_proxy_protocol_read(mesh_slice bytes, struct sockaddr_storage *client, size_t *size_p)
{
    static const uint8_t word[] = "PROXY ";
    if (bytes.size == 0) {
        return MESH_AGAIN;
    }
    if (memcmp(bytes.data, signature, mesh_min(bytes.size, SIGNATURE_SIZE)) == 0) {
        return read_version_2(bytes, client, size_p);
    }
    if (memcmp(bytes.data, word, mesh_min(bytes.size, sizeof word - 1)) == 0) {
        return read_version_1(bytes, client, size_p);
    }
    return MESH_MALFORMED;
}

/* ---- X-Forwarded-For ---- */

/* Parses ADDRESS, or the variants that some proxies write: ADDRESS:PORT, [ADDRESS] and [ADDRESS]:PORT. */
static bool read_entry(mesh_slice entry, struct sockaddr_storage *out)
{
    char text[INET6_ADDRSTRLEN + 8] = "";
    if (entry.size == 0 || entry.size >= sizeof text) {
        return false;
    }
    memcpy(text, entry.data, entry.size);
    char *from = text;
    char *colon = strchr(text, ':');
    if (text[0] == '[') {
        from++;
        char *end = strchr(text, ']');
        if (end == NULL || (end[1] != '\0' && (end[1] != ':' || !is_port(end + 2)))) {
            return false;
        }
        *end = '\0';
    } else if (colon != NULL && strchr(colon + 1, ':') == NULL) {
        if (!is_port(colon + 1)) {
            return false;
        }
        *colon = '\0';
    }
    return read_address(strchr(from, ':') != NULL ? AF_INET6 : AF_INET, from, out);
}

static mesh_slice next_entry(mesh_slice *list)
{
    const uint8_t *end = memchr(list->data, ',', list->size);
    mesh_slice entry = { list->data, end != NULL ? (size_t)(end - list->data) : list->size };
    size_t used = entry.size + (end != NULL);
    *list = (mesh_slice){ list->data + used, list->size - used };
    while (entry.size > 0 && (entry.data[0] == ' ' || entry.data[0] == '\t')) {
        entry = (mesh_slice){ entry.data + 1, entry.size - 1 };
    }
    while (entry.size > 0 && (entry.data[entry.size - 1] == ' ' || entry.data[entry.size - 1] == '\t')) {
        entry.size--;
    }
    return entry;
}

bool edge_proxy_protocol_find(const mesh_allow *trusted, const mesh_slice *lines, size_t n,
                              struct sockaddr_storage *client)
{
    struct sockaddr_storage found, entry;
    bool known = false;
    for (size_t i = 0; i < n; i++) {
        for (mesh_slice rest = lines[i]; rest.size > 0;) {
            if (!read_entry(next_entry(&rest), &entry)) {
                known = false; /* this hop has no valid address, so the entries before it cannot be trusted */
                continue;
            }
            if (!known || !mesh_ip_filter_listed(trusted, (const struct sockaddr *)&entry)) {
                found = entry;
            }
            known = true;
        }
    }
    if (known) {
        *client = found;
    }
    return known;
}
