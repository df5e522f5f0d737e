/* Loads JWT keys and API keys at startup and on reload, and warns about unsafe token settings. */
#include "edge/auth/key_files.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "edge/auth/jwks.h"
#include "edge/auth/jwt.h"
#include "mesh/conf/conf.h"
#include "mesh/os/file.h"
#include "mesh/os/log.h"
#include "mesh/os/permission.h"
#include "mesh/os/text_file.h"
#include "mesh/text/utf8.h"

#define KEY_FILE "edge.token_key_file"
#define PREVIOUS_FILE "edge.token_previous_key_file"
#define API_FILE "edge.api_key_file"
#define JWKS_FILE "edge.token_jwks_file"
#define JWKS_URL "edge.token_jwks_url"

static mesh_err refuse(const char *setting, const char *path, const char *why, mesh_err err)
{
    if (err == MESH_IO && errno == EACCES) {
        why = mesh_permission_strerror(path);
    }
    mesh_log(MESH_ERROR, "token_key_refused", "file=%s error=%s setting=%s", path, why, setting);
    return err;
}

static void warn_open(const char *path)
{
    struct stat st;
    if (stat(path, &st) == 0 &&
        (!mesh_file_is_private(&st) || (st.st_uid == geteuid() && (st.st_mode & S_IRWXG) != 0))) {
        mesh_log(MESH_WARN, "token_key_open_to_others", "file=%s", path);
    }
}

static void wipe(mesh_buf *bytes)
{
    if (bytes->size > 0) {
        sodium_memzero(bytes->data, bytes->size);
    }
    mesh_buf_fini(bytes);
}

static mesh_err read_text(const char *path, edge_jwt_keys *keys)
{
    mesh_buf key = { 0 };
    mesh_err err = edge_jwt_read_key(path, &key);
    if (err == MESH_OK) {
        warn_open(path);
        err = edge_jwt_keys_add_text(keys, mesh_buf_slice(&key));
    } else {
        err = refuse(KEY_FILE, path, edge_jwt_key_error(err), err);
    }
    wipe(&key);
    return err;
}

/* Loads the previous token.key. The file exists only during a key rotation. */
static mesh_err read_previous(const char *path, edge_jwt_keys *keys)
{
    mesh_buf key = { 0 };
    mesh_err err = edge_jwt_read_key(path, &key);
    if (err == MESH_OK) {
        warn_open(path);
        err = edge_jwt_keys_add_previous(keys, mesh_buf_slice(&key));
    } else if (err == MESH_IO && errno == ENOENT) {
        err = MESH_OK;
    } else {
        err = refuse(PREVIOUS_FILE, path, edge_jwt_key_error(err), err);
    }
    wipe(&key);
    return err;
}

static edge_jwt_keys_set set_of(const mesh_conf *conf, bool local)
{
    return (edge_jwt_keys_set){
        .local = local,
        .tenants = mesh_conf_str(conf, local ? "edge.token_jwks_file_tenants" : "edge.token_jwks_url_tenants"),
        .audience_claims = mesh_conf_str(conf, "edge.token_audience_claims"),
    };
}

/* Adds the keys of a JWK Set. `from` identifies its source in log lines. */
static mesh_err take_set(const char *setting, const char *from, mesh_slice text, edge_jwt_keys *keys, bool *secret)
{
    edge_jwks_found found;
    mesh_err err = edge_jwks_read(text, keys, &found);
    if (err != MESH_OK) {
        return refuse(setting, from, found.why, err);
    }
    if (found.skipped > 0) {
        mesh_log(MESH_WARN, "token_keys_left_out", "file=%s keys=%zu last=%s", from, found.skipped, found.why);
    }
    *secret = found.secret;
    return MESH_OK;
}

static mesh_err read_set(const char *path, edge_jwt_keys *keys)
{
    mesh_buf text = { 0 };
    bool secret = false;
    mesh_err err = mesh_text_file_read(path, EDGE_JWKS_BYTES_MAX, &text);
    if (err != MESH_OK) {
        return refuse(JWKS_FILE, path, err == MESH_TOO_BIG ? "larger than 64 KiB" : "cannot be read",
                      err == MESH_TOO_BIG ? MESH_MALFORMED : MESH_IO);
    }
    err = take_set(JWKS_FILE, path, mesh_buf_slice(&text), keys, &secret);
    if (secret) {
        warn_open(path);
    }
    wipe(&text);
    return err;
}

static void log_suspect_key(void *arg, const char *what)
{
    (void)arg;
    mesh_log(MESH_WARN, "token_key_suspect", "advice=%s", what);
}

mesh_err edge_key_files_read(const mesh_conf *conf, mesh_slice fetched, edge_jwt_keys **keys_p)
{
    const char *text = mesh_conf_str(conf, KEY_FILE), *set = mesh_conf_str(conf, JWKS_FILE);
    if (text[0] == '\0' && set[0] == '\0' && mesh_conf_str(conf, JWKS_URL)[0] == '\0') {
        return refuse(KEY_FILE, "", "not set", MESH_NOT_FOUND);
    }
    edge_key_files_warn_secrets(conf, log_suspect_key, NULL);
    edge_jwt_keys *keys = edge_jwt_keys_new();
    mesh_err err = text[0] != '\0' ? read_text(text, keys) : MESH_OK;
    const char *previous = mesh_conf_str(conf, PREVIOUS_FILE);
    if (err == MESH_OK && previous[0] != '\0') {
        err = read_previous(previous, keys);
    }
    if (err == MESH_OK && set[0] != '\0') {
        size_t first = edge_jwt_keys_count(keys);
        err = read_set(set, keys);
        edge_jwt_keys_assign(keys, first, set_of(conf, true));
    }
    if (err == MESH_OK && fetched.size > 0) {
        bool ignored;
        size_t first = edge_jwt_keys_count(keys);
        err = take_set(JWKS_URL, "none", fetched, keys, &ignored);
        edge_jwt_keys_assign(keys, first, set_of(conf, false));
    }
    if (err != MESH_OK) {
        edge_jwt_keys_destroy(&keys);
        return err;
    }
    mesh_log(MESH_INFO, "token_keys_read", "keys=%zu", edge_jwt_keys_count(keys));
    *keys_p = keys;
    return MESH_OK;
}

mesh_err edge_key_files_read_api(const mesh_conf *conf, edge_api_keys *keys)
{
    const char *path = mesh_conf_str(conf, API_FILE);
    unsigned line = 0;
    mesh_err err = path[0] != '\0' ? edge_api_keys_read(path, keys, &line) : MESH_OK;
    if (err == MESH_MALFORMED) {
        char why[64];
        (void)snprintf(why, sizeof why, "line %u is not in the format that `parley key` writes", line);
        return refuse(API_FILE, path, why, err);
    }
    if (err != MESH_OK) {
        return refuse(API_FILE, path, err == MESH_IO ? "cannot be read" : "more than 100 keys, or larger than 128 KiB",
                      err);
    }
    if (keys->n > 0) {
        mesh_log(MESH_INFO, "api_keys_read", "keys=%zu", keys->n);
    }
    return MESH_OK;
}

/* ---- warnings ---- */

/* Returns true if the JWK Set file has a key in the format of the application's signing secret: 64 hex digits and no
 * key ID. Ignores errors in the file, because edge_key_files_read reports them. */
static bool set_file_has_token_key(const mesh_conf *conf)
{
    const char *path = mesh_conf_str(conf, JWKS_FILE);
    mesh_buf text = { 0 };
    edge_jwt_keys *keys = edge_jwt_keys_new();
    edge_jwks_found found;
    bool read = path[0] != '\0' && mesh_text_file_read(path, EDGE_JWKS_BYTES_MAX, &text) == MESH_OK &&
                edge_jwks_read(mesh_buf_slice(&text), keys, &found) == MESH_OK;
    edge_jwt_keys_assign(keys, 0, set_of(conf, true));
    bool has = read && edge_jwt_keys_have_token_key_in_set(keys);
    edge_jwt_keys_destroy(&keys);
    wipe(&text);
    return has;
}

void edge_key_files_warn(const mesh_conf *conf, mesh_conf_problem *warn, void *arg)
{
    if (set_file_has_token_key(conf)) {
        warn(arg, "edge.token_jwks_file has a key that looks like a previous token.key, so its tokens without iss "
                  "count as your backend's. Move it to edge.token_previous_key_file, or give a provider's key a kid.");
    }
}

/* Describes the bytes of a key that a backend is likely to drop when it reads the file as text. Returns NULL if there
 * are none. */
static const char *stray_bytes(mesh_slice key)
{
    if (mesh_text_file_is_utf16(key)) {
        return "is UTF-16";
    }
    if (!mesh_utf8_valid(key.data, key.size, NULL)) {
        return NULL; /* a binary key */
    }
    return mesh_text_file_has_bom(key)                         ? "starts with a byte order mark"
           : mesh_text_file_trim(key).size < key.size          ? "starts with whitespace"
           : memmem(key.data, key.size, "\xc2\xa0", 2) != NULL ? "contains a no-break space"
           : memchr(key.data, '\r', key.size) != NULL          ? "has several lines with CR line endings"
                                                               : NULL;
}

void edge_key_files_warn_secrets(const mesh_conf *conf, mesh_conf_problem *warn, void *arg)
{
    static const char *const settings[] = { KEY_FILE, PREVIOUS_FILE };
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++) {
        const char *path = mesh_conf_str(conf, settings[i]);
        mesh_buf key = { 0 };
        const char *stray = edge_jwt_read_key(path, &key) == MESH_OK ? stray_bytes(mesh_buf_slice(&key)) : NULL;
        wipe(&key);
        if (stray != NULL) {
            char text[MESH_SETTING_MAX + 256];
            mesh_utf8_format(text, sizeof text,
                             "%s %s. The extra bytes are part of the key. If your backend's tokens are rejected, save "
                             "the key alone, as ASCII.",
                             path, stray);
            warn(arg, text);
        }
    }
}
