/* Creates and verifies signed URLs for the directory backend. */
#include "edge/media/media_signed_url.h"

#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/text/percent.h"

static const char SIG[] = "&sig=";
#define SIG_SIZE (sizeof SIG - 1)
#define HEX_SIZE ((size_t)2 * MESH_HMAC_SIZE)
#define NUMBER_MAX 20

mesh_ms edge_media_signed_url_begin(mesh_ms wall)
{
    return wall - wall % EDGE_MEDIA_SIGNED_URL_MS;
}

/* Computes the URL's signature over the HTTP method and `target`, which is the path and query without the signature. */
static void sign(mesh_slice key, bool upload, mesh_slice target, char hex[HEX_SIZE + 1])
{
    mesh_buf text = { 0 };
    uint8_t mac[MESH_HMAC_SIZE];
    mesh_buf_puts(&text, upload ? "PUT " : "GET ");
    mesh_buf_put(&text, target.data, target.size);
    mesh_hmac(key, text.data, text.size, mac);
    sodium_bin2hex(hex, HEX_SIZE + 1, mac, sizeof mac);
    mesh_buf_fini(&text);
}

void edge_media_signed_url_put(mesh_slice key, const edge_media_signed_url *link, mesh_buf *out)
{
    char hex[HEX_SIZE + 1];
    size_t start = out->size;
    mesh_buf_printf(out, EDGE_MEDIA_PATH "%s?until=%" PRId64, link->id, link->until);
    if (link->upload) {
        mesh_buf_printf(out, "&size=%" PRIu64, link->size);
    } else {
        mesh_buf_puts(out, "&type=");
        mesh_percent_encode(link->type, out);
        mesh_buf_puts(out, "&name=");
        mesh_percent_encode(link->name, out);
    }
    if (link->user[0] != '\0') {
        mesh_buf_puts(out, "&user=");
        mesh_percent_encode(link->user, out);
    }
    sign(key, link->upload, (mesh_slice){ out->data + start, out->size - start }, hex);
    mesh_buf_printf(out, "%s%s", SIG, hex);
}

/* ---- verification: only the exact output of edge_media_signed_url_put is valid ---- */

static bool signed_by_us(mesh_slice key, bool upload, mesh_slice path, mesh_slice query)
{
    char hex[HEX_SIZE + 1];
    if (query.size < SIG_SIZE + HEX_SIZE) {
        return false;
    }
    size_t size = query.size - SIG_SIZE - HEX_SIZE;
    mesh_buf target = { 0 };
    mesh_buf_put(&target, path.data, path.size);
    mesh_buf_puts(&target, "?");
    mesh_buf_put(&target, query.data, size);
    sign(key, upload, mesh_buf_slice(&target), hex);
    mesh_buf_fini(&target);
    return memcmp(query.data + size, SIG, SIG_SIZE) == 0 &&
           sodium_memcmp(query.data + size + SIG_SIZE, hex, HEX_SIZE) == 0;
}

/* Decodes the query parameter `name`. Returns false if it is missing, invalid or too long. */
static bool take(mesh_slice query, const char *name, char *to, size_t size)
{
    size_t n = strlen(name);
    while (query.size > 0) {
        const uint8_t *and = memchr(query.data, '&', query.size);
        size_t length = and != NULL ? (size_t)(and-query.data) : query.size;
        if (length > n && memcmp(query.data, name, n) == 0 && query.data[n] == '=') {
            mesh_slice value = { query.data + n + 1, length - n - 1 };
            return mesh_percent_decode(value, MESH_PERCENT_URL, to, size);
        }
        length += and != NULL;
        query = (mesh_slice){ query.data + length, query.size - length };
    }
    return false;
}

const char *edge_media_signed_url_read(mesh_slice key, bool upload, mesh_slice path, mesh_slice query, mesh_ms wall,
                                       edge_media_signed_url *link)
{
    char until[NUMBER_MAX + 1];
    char size[NUMBER_MAX + 1] = "0";
    edge_media_signed_url got = { .upload = upload };
    size_t start = strlen(EDGE_MEDIA_PATH);
    if (path.size != start + EDGE_MEDIA_ID || !signed_by_us(key, upload, path, query)) {
        return "this URL was not issued by an upload or download request";
    }
    memcpy(got.id, path.data + start, EDGE_MEDIA_ID);
    bool good = edge_media_id_valid(got.id) && take(query, "until", until, sizeof until);
    good = good &&
           (upload ? take(query, "size", size, sizeof size)
                   : take(query, "type", got.type, sizeof got.type) && take(query, "name", got.name, sizeof got.name));
    if (!good) {
        return "this URL is malformed";
    }
    if (!take(query, "user", got.user, sizeof got.user)) {
        got.user[0] = '\0';
    }
    got.until = strtoll(until, NULL, 10);
    got.size = strtoull(size, NULL, 10);
    if (wall >= got.until) {
        return "this URL has expired; request a new one";
    }
    *link = got;
    return NULL;
}
