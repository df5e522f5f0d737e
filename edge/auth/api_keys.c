/* Creates, authenticates and revokes API keys, and reads and writes the key file. */
#include "edge/auth/api_keys.h"

#include <sodium.h>
#include <stdio.h>
#include <string.h>

#include "mesh/os/text_file.h"

#define RESERVED "#reserved "
#define FAMILY "#family "
#define PREFIX "parley_"
#define PREFIX_SIZE (sizeof PREFIX - 1)
#define LINE_SIZE 512
#define SECRET 32 /* number of random bytes in an API key */

static const char HEAD[] = "# API keys: name, tenant, user, permissions, creation date, hash. Written by `parley key`; "
                           "the keys themselves are not stored.\n";

bool edge_api_key_has_prefix(mesh_slice text)
{
    return text.size > PREFIX_SIZE && memcmp(text.data, PREFIX, PREFIX_SIZE) == 0;
}

static void hash_of(mesh_slice text, uint8_t out[EDGE_API_KEY_HASH])
{
    (void)crypto_generichash(out, EDGE_API_KEY_HASH, text.data, text.size, NULL, 0);
}

const edge_api_key *edge_api_keys_named(const edge_api_keys *keys, const char *name)
{
    for (size_t i = 0; i < keys->n; i++) {
        if (strcmp(keys->all[i].name, name) == 0) {
            return &keys->all[i];
        }
    }
    return NULL;
}

bool edge_api_keys_have_user(const edge_api_keys *keys, const char *qid, bool any_case)
{
    const char *id = mesh_qid_bare(qid);
    bool found = false;
    for (size_t i = 0; i < keys->n && !found; i++) {
        const edge_api_key *key = &keys->all[i];
        found = (any_case ? strcasecmp(key->user, id) : strcmp(key->user, id)) == 0 &&
                mesh_tenant_matches(key->tenant, qid);
    }
    return found;
}

static bool is_reserved(const edge_api_keys *keys, const char *qid)
{
    bool found = false;
    for (size_t i = 0; i < keys->n_reserved && !found; i++) {
        const char *reserved = keys->reserved[i].s;
        char tenant[MESH_TENANT_MAX + 1];
        (void)snprintf(tenant, sizeof tenant, "%.*s", (int)strcspn(reserved, "/"), reserved);
        found = strcmp(mesh_qid_bare(reserved), mesh_qid_bare(qid)) == 0 && mesh_tenant_matches(tenant, qid);
    }
    return found;
}

/* Adds the user of a revoked API key to the reserved IDs. `tenant` is a valid tenant or family. */
static void reserve(edge_api_keys *keys, const char *tenant, const char *user)
{
    mesh_qid id;
    (void)snprintf(id.s, sizeof id.s, "%.*s/%.*s", MESH_TENANT_MAX, tenant, MESH_USER_ID_MAX, user);
    for (size_t i = 0; i < keys->n_reserved; i++) {
        if (strcmp(keys->reserved[i].s, id.s) == 0) {
            return;
        }
    }
    if (keys->n_reserved == EDGE_API_KEYS_MAX) {
        keys->n_reserved--;
        memmove(keys->reserved, keys->reserved + 1, keys->n_reserved * sizeof *keys->reserved);
    }
    keys->reserved[keys->n_reserved++] = id;
}

bool edge_api_keys_reserve_user(const edge_api_keys *keys, const char *qid)
{
    return edge_api_keys_have_user(keys, qid, false) || is_reserved(keys, qid);
}

void edge_api_keys_revoke(edge_api_keys *keys, const edge_api_key *key)
{
    const edge_api_key revoked = *key;
    size_t at = (size_t)(key - keys->all);
    keys->n--;
    memmove(&keys->all[at], &keys->all[at + 1], (keys->n - at) * sizeof *keys->all);
    for (size_t i = 0; i < keys->n; i++) {
        if (strcmp(keys->all[i].tenant, revoked.tenant) == 0 && strcmp(keys->all[i].user, revoked.user) == 0) {
            return;
        }
    }
    reserve(keys, revoked.tenant, revoked.user);
}

const edge_api_key *edge_api_keys_find(const edge_api_keys *keys, mesh_slice text)
{
    char name[EDGE_API_KEY_NAME_MAX + 1];
    uint8_t hash[EDGE_API_KEY_HASH];
    if (!edge_api_key_has_prefix(text) || text.size > EDGE_API_KEY_MAX) {
        return NULL;
    }
    const char *from = (const char *)text.data + PREFIX_SIZE;
    const char *end = memchr(from, '_', text.size - PREFIX_SIZE);
    if (end == NULL || (size_t)(end - from) >= sizeof name) {
        return NULL;
    }
    memcpy(name, from, (size_t)(end - from));
    name[end - from] = '\0';
    const edge_api_key *key = edge_api_keys_named(keys, name);
    hash_of(text, hash);
    return key != NULL && sodium_memcmp(key->hash, hash, sizeof hash) == 0 ? key : NULL;
}

/* ---- key file ---- */

static bool is_day(const char *day)
{
    static const char form[] = "0000-00-00";
    for (size_t i = 0; i < sizeof form; i++) {
        if (form[i] == '0' ? day[i] < '0' || day[i] > '9' : day[i] != form[i]) {
            return false;
        }
    }
    return true;
}

static void read_reserved(const char *line, edge_api_keys *keys)
{
    char tenant[LINE_SIZE], user[LINE_SIZE];
    if (sscanf(line, RESERVED "%511[^/]/%511s", tenant, user) == 2 &&
        (mesh_tenant_valid(tenant) || mesh_tenant_is_family(tenant)) && mesh_id_user_valid(user)) {
        reserve(keys, tenant, user);
    }
}

/* Parses one line of the key file, given without its newline. Returns false if the line is invalid. */
static bool read_line(const char *line, edge_api_key *key)
{
    char rights[65], hash[2 * EDGE_API_KEY_HASH + 1], more;
    edge_api_key read = { 0 };
    size_t n = 0;
    bool of_family = strncmp(line, FAMILY, strlen(FAMILY)) == 0;
    if (of_family) {
        line += strlen(FAMILY);
    }
    if (sscanf(line, "%32s %32s %255s %64s %10s %64s %c", read.name, read.tenant, read.user, rights, read.created, hash,
               &more) != 6 ||
        !mesh_tenant_valid(read.name) ||
        !(of_family ? mesh_tenant_is_family(read.tenant) : mesh_tenant_valid(read.tenant)) ||
        !mesh_id_user_valid(read.user) || !edge_permissions_parse(rights, &read.rights) || !is_day(read.created) ||
        sodium_hex2bin(read.hash, sizeof read.hash, hash, strlen(hash), NULL, &n, NULL) != 0 || n != sizeof read.hash) {
        return false;
    }
    *key = read;
    return true;
}

/* Parses the NUL-terminated contents of the key file. After an error, *line_number identifies the line. */
static mesh_err read_lines(const char *text, edge_api_keys *keys, unsigned *line_number)
{
    char line[LINE_SIZE];
    for (*line_number = 1; *text != '\0'; ++*line_number) {
        size_t n = strcspn(text, "\n");
        size_t kept = n < sizeof line ? n : sizeof line - 1;
        memcpy(line, text, kept);
        line[kept] = '\0';
        text += n + (text[n] == '\n');
        read_reserved(line, keys);
        edge_api_key key;
        bool is_key = kept == n && read_line(line, &key);
        if (!is_key && (line[0] == '#' || line[strspn(line, " \t")] == '\0')) {
            continue;
        }
        if (!is_key || edge_api_keys_named(keys, key.name) != NULL) {
            return MESH_MALFORMED;
        }
        if (keys->n == EDGE_API_KEYS_MAX) {
            return MESH_FULL;
        }
        keys->all[keys->n++] = key;
    }
    return MESH_OK;
}

mesh_err edge_api_keys_read(const char *path, edge_api_keys *keys, unsigned *line)
{
    mesh_buf text = { 0 };
    edge_api_keys read = { .n = 0 };
    *line = 0;
    mesh_err err = mesh_text_file_read(path, EDGE_API_KEYS_BYTES_MAX, &text);
    if (err == MESH_OK) {
        /* A stray NUL must not end the text, or the keys after it would be lost. */
        for (size_t i = 0; i < text.size; i++) {
            text.data[i] = text.data[i] != 0 ? text.data[i] : ' ';
        }
        mesh_buf_put(&text, "", 1);
        err = read_lines((const char *)text.data, &read, line);
    } else {
        err = err == MESH_NOT_FOUND ? MESH_OK : err == MESH_TOO_BIG ? MESH_FULL : MESH_IO;
    }
    mesh_buf_fini(&text);
    if (err == MESH_OK) {
        *keys = read;
    }
    return err;
}

void edge_api_keys_print(const edge_api_keys *keys, mesh_buf *out)
{
    mesh_buf_puts(out, HEAD);
    for (size_t i = 0; i < keys->n; i++) {
        const edge_api_key *key = &keys->all[i];
        char hash[2 * EDGE_API_KEY_HASH + 1];
        sodium_bin2hex(hash, sizeof hash, key->hash, sizeof key->hash);
        mesh_buf_printf(out, "%s%s %s %s ", mesh_tenant_is_family(key->tenant) ? FAMILY : "", key->name, key->tenant,
                        key->user);
        edge_permissions_print(key->rights, out);
        mesh_buf_printf(out, " %s %s\n", key->created, hash);
    }
    for (size_t i = 0; i < keys->n_reserved; i++) {
        mesh_buf_printf(out, RESERVED "%s\n", keys->reserved[i].s);
    }
}

void edge_api_key_generate(edge_api_key *key, char text[EDGE_API_KEY_MAX + 1])
{
    uint8_t secret[SECRET];
    char hex[2 * SECRET + 1];
    randombytes_buf(secret, sizeof secret);
    sodium_bin2hex(hex, sizeof hex, secret, sizeof secret);
    (void)snprintf(text, EDGE_API_KEY_MAX + 1, PREFIX "%s_%s", key->name, hex);
    hash_of((mesh_slice){ (const uint8_t *)text, strlen(text) }, key->hash);
    sodium_memzero(secret, sizeof secret);
    sodium_memzero(hex, sizeof hex);
}
