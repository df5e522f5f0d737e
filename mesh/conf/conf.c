/* mesh/conf/conf.c: holds the settings of a cluster, checks each one when it is set, and answers the roles that ask.
 *
 * The settings are one table. mesh/conf/conf_file.c reads a file into it, mesh/conf/conf_check.c judges the config as a
 * whole, mesh/conf/conf_nodes.c has the nodes, and mesh/conf/conf_tenants.c what single tenants may have. */
#include "mesh/conf/conf_priv.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/alloc.h"
#include "mesh/conf/conf_explicit.h"
#include "mesh/host.h"
#include "mesh/ip_filter.h"
#include "mesh/origin.h"
#include "mesh/utf8.h"

#define INT(name, fallback, min, max, comment)                                                                         \
    {                                                                                                                  \
        name, MESH_SETTING_INT, fallback, min, max, comment                                                            \
    }
#define TEXT(name, fallback, comment)                                                                                  \
    {                                                                                                                  \
        name, MESH_SETTING_TEXT, fallback, 0, 0, comment                                                               \
    }
#define WORDS(name, fallback, comment)                                                                                 \
    {                                                                                                                  \
        name, MESH_SETTING_WORDS, fallback, 0, 0, comment                                                              \
    }
#define PATH(name, fallback, comment)                                                                                  \
    {                                                                                                                  \
        name, MESH_SETTING_PATH, fallback, 0, 0, comment                                                               \
    }

static const mesh_setting settings[] = {
    { "cluster.name", MESH_SETTING_NAME, "parley", 0, 0, "Nodes of another cluster are refused." },
    { "cluster.hash_key", MESH_SETTING_HEX, "00000000000000000000000000000000", 0, 0,
      "Places users and chats in slots. Never changes; part of every backup." },
    { "cluster.tenants", MESH_SETTING_TENANTS, "default", 0, 0, "Space separated." },
    { "cluster.presence", MESH_SETTING_SWITCH, "on", 0, 0, "off: nobody learns who is online." },
    { "cluster.users", MESH_SETTING_USERS, "any", 0, 0,
      "any: any id is a user; known: people can be written to once they have come." },
    { "cluster.accounts", MESH_SETTING_ACCOUNTS, "off", 0, 0,
      "on: people sign up and log in with a password; known: they log in, and your backend makes the accounts." },
    TEXT("edge.host", "127.0.0.1", "Address to listen on for clients."),
    INT("edge.port", "8080", 0, 65535, "Port for WebSocket, the web page, health and metrics; 0 = any free one."),
    INT("edge.reuse_port", "1", 0, 1, "1: several edges of a machine may share the port."),
    PATH("edge.tls_cert", "",
         "File with the certificate that clients see, and those that lead to its authority (PEM); empty = no TLS."),
    PATH("edge.tls_key", "", "File with its key (PEM); empty = it is in the same file."),
    { "edge.trusted_proxies", MESH_SETTING_RANGES, "", 0, 0,
      "Addresses or ranges (10.1.0.0/16) of proxies that are believed when they name their client, space separated." },
    { "edge.proxy_protocol", MESH_SETTING_SWITCH, "off", 0, 0,
      "on: all that comes from trusted proxies begins with a header of the PROXY protocol." },
    INT("edge.rate", "100", 1, 1000000, "Ordinary messages a second one user may send for long."),
    INT("edge.burst", "500", 1, 1000000, "Ordinary messages one user may send at once."),
    INT("edge.lookups", "5000", 200, 1000000, "People one user may look for in 24 hours (`cards`)."),
    INT("edge.new_chats", "5000", 0, 1000000, "Chats one user may begin in 24 hours; 0 = any number."),
    INT("edge.invitations", "100000", 0, 1000000, "People one user may put into groups in 24 hours; 0 = any number."),
    INT("edge.receipts", "1", 0, 1,
        "1: others see what one has got and read, and badges clear on all of one's devices."),
    { "edge.origins", MESH_SETTING_ORIGINS, "", 0, 0,
      "Origins of web pages let in besides those of the edge's own host: https://app.example; * = all." },
    PATH("edge.web_dir", "", "Directory of the web page; empty = none is served."),
    PATH("edge.token_key_file", "", "File with the HS256 key of the tokens, at least 32 bytes."),
    PATH("edge.token_previous_key_file", "",
         "File with the previous token key during a rotation. It only verifies tokens, and it may be missing."),
    { "edge.token_require_app_claim", MESH_SETTING_SWITCH, "off", 0, 0,
      "on: only a token with the claim app = true may act as the user of an API key." },
    PATH("edge.api_key_file", "api.keys",
         "File with the hashes of your backend's API keys, which `parley key` writes; it may be missing."),
    PATH("edge.token_jwks_file", "", "File with more keys of the tokens: a JWK Set (HS256, RS256, ES256, EdDSA)."),
    TEXT("edge.token_jwks_url", "", "Where such a set is fetched every 5 minutes: an https address; empty = nowhere."),
    { "edge.token_jwks_allow", MESH_SETTING_RANGES, "", 0, 0,
      "Addresses or ranges (10.1.0.0/16) where it may be although they are not public, space separated." },
    PATH("edge.token_jwks_ca_file", "", "Certificates to trust there instead of the system's, a PEM file."),
    WORDS("edge.token_jwks_file_tenants", "",
          "Tenants for which the keys of token_jwks_file may sign tokens, space separated; empty or * = all."),
    WORDS("edge.token_jwks_url_tenants", "",
          "Tenants for which the keys of token_jwks_url may sign tokens, space separated; empty or * = all."),
    WORDS("edge.token_issuer", "",
          "Tokens of the set's keys must have one of these as iss, space separated; empty = iss is not looked at."),
    TEXT("edge.token_user_claim", "sub", "Which claim of such a token is the user's id."),
    TEXT("edge.token_name_claim", "name", "Which claim of such a token is the user's display name."),
    TEXT("edge.token_rights_claim", "rights",
         "Which claim of such a token has words for the user's rights; read_only is the only one."),
    WORDS("edge.token_audience", "parley",
          "Accepted audiences, space separated; * = no check. If this is set, a provider's token must name one."),
    WORDS("edge.token_audience_claims", "aud client_id azp",
          "Claims that hold the audience of a provider's token. The first one that the token has is checked."),
    INT("edge.token_skew_s", "60", 0, 60, "Clock difference allowed to who makes the tokens."),
    INT("edge.max_sockets", "100000", 1, 10000000, "Sockets one edge holds."),
    INT("edge.max_sockets_per_address", "20000", 1, 10000000, "Sockets one address may hold on an edge."),
    INT("edge.address_hellos", "200", 0, 1000000,
        "Logins a second from one address for long, and 100 s' worth at once; 0 = no limit."),
    INT("edge.address_refused", "50", 0, 1000000,
        "The same for bad tokens and API keys; beyond, only tokens that were good before are looked at."),
    INT("edge.address_passwords", "2", 0, 1000000,
        "The same for passwords (cluster.accounts); a new account counts as 5."),
    INT("edge.tenant_share", "80", 1, 100,
        "Per cent of its sockets that an edge gives to one tenant, if there are several."),
    INT("edge.tenant_rate", "0", 0, 1000000,
        "Ordinary messages a second of all users of one tenant at an edge; 0 = no limit."),
    INT("edge.heartbeat_ms", "30000", 1000, 600000,
        "A client silent for this long is pinged, and closed after 2.5 times that."),
    INT("edge.edit_s", "172800", 0, 2000000000,
        "The author of a message may edit it for so long after it was sent; 0 = always."),
    INT("edge.delete_s", "172800", 0, 2000000000,
        "The author of a message may delete it for everyone for so long; 0 = always. Admins of a group always may."),
    INT("edge.drain_ms", "20000", 0, 600000, "Clients are told to go within this time when the edge stops."),
    INT("router.sessions_max", "1000000", 1, 100000000, "Sessions one router holds."),
    INT("router.ttl_ms", "5000", 100, 60000, "A request not answered by then is unavailable."),
    INT("router.away_s", "600", 10, 3600, "Who has not used any device for this long is away."),
    INT("router.hints_offset", "1000", 0, 60000,
        "A router's port for hints is that of its endpoint plus this; 0 = no hints: nobody sees who is typing."),
    PATH("store.path", "",
         "Directory in which each store keeps its database, under its own name; empty = the data directory."),
    INT("store.write_buffer_mib", "64", 1, 4096, "LevelDB write buffer."),
    INT("store.block_cache_mib", "128", 1, 65536, "LevelDB block cache."),
    INT("store.max_open_files", "1000", 64, 100000, "LevelDB table files kept open."),
    INT("store.free_min_mib", "256", 0, 1048576, "With less free on the disk than this, writes are refused."),
    INT("store.log_trail_kib", "65536", 16, 67108864,
        "Log kept for replicas that were away; one that misses more gets a copy of the rows."),
    INT("store.log_hold_mib", "4096", 0, 67108864,
        "At most so much more log is kept for replicas that are getting a copy or come back; 0 = none."),
    INT("store.election_ms", "300", 50, 60000, "A replica that hears nothing of a leader for this long seeks to lead."),
    INT("store.heartbeat_ms", "50", 5, 10000, "A leader is heard at least this often; a fraction of election_ms."),
    INT("store.copy_mib_s", "64", 0, 100000, "A replica gives copies of its rows no faster than this; 0 = no limit."),
    INT("store.keep_days", "0", 0, 36500, "Messages are deleted after so many days; 0 = never."),
    INT("store.forget_s", "21600", 0, 31536000,
        "Deleted texts have left the log and LevelDB's files after this long; 0 = when enough new is written."),
    INT("store.last_seen_step_s", "60", 1, 86400, "People learn when somebody was last seen no finer than this."),
    INT("store.lease_ms", "2500", 500, 60000, "A router that has not renewed for this long is out of the ring."),
    PATH("push.apns_key_file", "", "Apple's key for notifications, a .p8 file; empty = none are sent to Apple's apps."),
    TEXT("push.apns_key_id", "", "Its id, 10 letters and digits."),
    TEXT("push.apns_team", "", "The id of the team that the key belongs to."),
    TEXT("push.apns_apps", "", "Bundle ids of the apps, space separated; the first is for devices that name none."),
    TEXT("push.apns_url", "https://api.push.apple.com", "Where Apple takes notifications ..."),
    TEXT("push.apns_sandbox_url", "https://api.sandbox.push.apple.com", "... and those for apps under development."),
    PATH("push.fcm_account_file", "", "Firebase service account, a JSON file; empty = none are sent through Firebase."),
    TEXT("push.fcm_url", "https://fcm.googleapis.com", "Where Firebase takes notifications."),
    PATH("push.web_key_file", "",
         "Keys made by `parley push keys`, the newest first; empty = none are sent to browsers and UnifiedPush."),
    TEXT("push.web_public_key", "",
         "The public half of the newest of them: pages subscribe with it; empty = the page offers no notifications."),
    TEXT("push.web_contact", "", "Whom a push service may ask: mailto:admin@example.com or an https address."),
    { "push.allow", MESH_SETTING_RANGES, "", 0, 0,
      "Addresses that are not public and that push services may have, space separated: 10.1.0.0/16 fd00::/8." },
    PATH("push.ca_file", "", "Certificates to trust instead of the system's, a PEM file; empty = the system's."),
    INT("push.connections", "4", 1, 100, "Connections to one push service at a time."),
    INT("push.previews", "0", 0, 1, "1: notifications show names and texts to users who want that."),
    INT("push.ttl_s", "604800", 60, 2419200, "A message older than this rings nobody any more."),
    PATH("media.dir", "", "Directory for files that messages name; empty = none are kept, or in media.s3_url."),
    INT("media.max_mib", "100", 1, 1048576, "The largest file."),
    WORDS("media.types", "*", "Types of files that are taken, space separated: image/* application/pdf; * = all."),
    INT("media.user_mib", "0", 0, 1048576, "What one user may upload in 24 hours; 0 = any amount."),
    INT("media.keep_days", "0", 0, 36500, "Files are deleted after so many days; 0 = never."),
    INT("media.free_min_mib", "1024", 0, 1048576, "An upload that would leave less free in media.dir is refused."),
    TEXT("media.s3_url", "", "Bucket of S3-compatible storage to keep them in instead: https://bucket.s3.example."),
    TEXT("media.s3_region", "us-east-1", "Its region."),
    INT("media.s3_clean", "0", 0, 1, "1: what no message names any more is deleted there, and what is past its time."),
    INT("media.s3_write_once", "0", 0, 1, "1: an upload URL cannot overwrite a file. Clients must send If-None-Match."),
    PATH("media.s3_key_file", "", "File with two lines: the id of the access key for it, and its secret."),
    { "log.level", MESH_SETTING_LEVEL, "info", 0, 0, "debug, info, warn or error." },
};
#define SETTINGS (sizeof settings / sizeof *settings)

const mesh_setting *mesh_conf_setting(unsigned i)
{
    return i < SETTINGS ? &settings[i] : NULL;
}

static size_t index_of(const char *name)
{
    for (size_t i = 0; i < SETTINGS; i++) {
        if (strcmp(settings[i].name, name) == 0) {
            return i;
        }
    }
    return SETTINGS;
}

/* ---- values ---- */

static bool parse_int(const mesh_setting *setting, const char *text, int64_t *out)
{
    const char *p = text[0] == '-' ? text + 1 : text;
    size_t digits = strspn(p, "0123456789");
    if (digits == 0 || digits > 18 || p[digits] != '\0') {
        return false;
    }
    *out = strtoll(text, NULL, 10);
    return *out >= setting->min && *out <= setting->max;
}

/* Can a quoted ZPL value hold this text? Otherwise a dump of the config would read back differently. */
bool mesh_conf_text_valid(const char *text)
{
    size_t n = strlen(text);
    if (n > MESH_SETTING_MAX || !mesh_utf8_valid((const uint8_t *)text, n, NULL)) {
        return false;
    }
    for (size_t i = 0; i < n; i++) {
        if ((unsigned char)text[i] < ' ' || text[i] == 0x7f) {
            return false;
        }
    }
    return strchr(text, '"') == NULL || strchr(text, '\'') == NULL;
}

bool mesh_conf_name_valid(const char *name)
{
    size_t n = strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789-");
    return n >= 1 && n <= MESH_NODE_NAME_MAX && name[n] == '\0';
}

static int hex_digit(char c)
{
    if (c >= '0' && c <= '9') {
        return c - '0';
    }
    if (c >= 'a' && c <= 'f') {
        return c - 'a' + 10;
    }
    return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

static bool parse_hash_key(const char *text, mesh_hash_key *out)
{
    if (strlen(text) != 2 * sizeof out->bytes) {
        return false;
    }
    mesh_hash_key key;
    for (size_t i = 0; i < sizeof key.bytes; i++) {
        int high = hex_digit(text[2 * i]);
        int low = hex_digit(text[2 * i + 1]);
        if (high < 0 || low < 0) {
            return false;
        }
        key.bytes[i] = (uint8_t)(high << 4 | low);
    }
    *out = key;
    return true;
}

/* The next word at *p, which moves behind it; its size goes to *n. Words are separated by spaces. NULL: no more. */
static const char *next_word(const char **p, size_t *n)
{
    const char *start = *p + strspn(*p, " ");
    *n = strcspn(start, " ");
    *p = start + *n;
    return *n > 0 ? start : NULL;
}

static bool tenants_valid(const char *text)
{
    size_t n;
    size_t count = 0;
    for (const char *word; (word = next_word(&text, &n)) != NULL; count++) {
        char tenant[MESH_TENANT_MAX + 1];
        if (n > MESH_TENANT_MAX) {
            return false;
        }
        memcpy(tenant, word, n);
        tenant[n] = '\0';
        if (!mesh_tenant_valid(tenant)) {
            return false;
        }
    }
    return count > 0;
}

static bool level_valid(const char *text)
{
    return strcmp(text, "debug") == 0 || strcmp(text, "info") == 0 || strcmp(text, "warn") == 0 ||
           strcmp(text, "error") == 0;
}

static bool value_valid(const mesh_setting *setting, const char *text, int64_t *number)
{
    mesh_allow ranges;
    mesh_hash_key key;
    if (!mesh_conf_text_valid(text)) {
        return false;
    }
    switch (setting->type) {
    case MESH_SETTING_INT:
        return parse_int(setting, text, number);
    case MESH_SETTING_NAME:
        return mesh_conf_name_valid(text);
    case MESH_SETTING_HEX:
        return parse_hash_key(text, &key);
    case MESH_SETTING_TENANTS:
        return tenants_valid(text);
    case MESH_SETTING_RANGES:
        return mesh_ip_filter_allow(text, &ranges) == MESH_OK;
    case MESH_SETTING_ORIGINS:
        return mesh_origin_list_valid(text);
    case MESH_SETTING_LEVEL:
        return level_valid(text);
    case MESH_SETTING_SWITCH:
        *number = strcmp(text, "on") == 0;
        return *number != 0 || strcmp(text, "off") == 0;
    case MESH_SETTING_USERS:
        *number = strcmp(text, "known") == 0;
        return *number != 0 || strcmp(text, "any") == 0;
    case MESH_SETTING_ACCOUNTS:
        *number = strcmp(text, "known") == 0 ? 2 : strcmp(text, "on") == 0;
        return *number != 0 || strcmp(text, "off") == 0;
    case MESH_SETTING_TEXT:
    case MESH_SETTING_PATH:
    case MESH_SETTING_WORDS:
    default:
        return true;
    }
}

/* People separate the words of a list by commas, too; who reads the value knows spaces. */
static void put_spaces(mesh_setting_type type, char *list)
{
    if (type != MESH_SETTING_TENANTS && type != MESH_SETTING_RANGES && type != MESH_SETTING_WORDS) {
        return;
    }
    for (char *p = strchr(list, ','); p != NULL; p = strchr(p, ',')) {
        *p = ' ';
    }
}

mesh_err mesh_conf_set(mesh_conf *conf, const char *name, const char *text)
{
    size_t i = index_of(name);
    int64_t number = 0;
    if (i == SETTINGS) {
        return MESH_MALFORMED;
    }
    char *copy = mesh_strdup(text); /* text may be the old value */
    put_spaces(settings[i].type, copy);
    if (!value_valid(&settings[i], copy, &number)) {
        free(copy);
        return MESH_MALFORMED;
    }
    free(conf->values[i].text);
    conf->values[i] = (mesh_conf_value){ copy, number, true };
    if (settings[i].type == MESH_SETTING_HEX) {
        bool ok = parse_hash_key(copy, &conf->hash_key);
        assert(ok);
    }
    return MESH_OK;
}

mesh_conf *mesh_conf_new(void)
{
    mesh_conf *conf = mesh_alloc(sizeof *conf + SETTINGS * sizeof *conf->values);
    for (size_t i = 0; i < SETTINGS; i++) {
        mesh_err err = mesh_conf_set(conf, settings[i].name, settings[i].fallback);
        assert(err == MESH_OK);
        conf->values[i].is_explicit = false;
    }
    return conf;
}

void mesh_conf_destroy(mesh_conf **conf_p)
{
    mesh_conf *conf = *conf_p;
    if (conf == NULL) {
        return;
    }
    for (size_t i = 0; i < SETTINGS; i++) {
        free(conf->values[i].text);
    }
    free(conf->nodes);
    free(conf->hooks);
    free(conf->tenants);
    free(conf->path);
    free(conf);
    *conf_p = NULL;
}

int64_t mesh_conf_int(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < SETTINGS && (settings[i].type == MESH_SETTING_INT || settings[i].type == MESH_SETTING_SWITCH ||
                            settings[i].type == MESH_SETTING_USERS || settings[i].type == MESH_SETTING_ACCOUNTS));
    return conf->values[i].number;
}

const char *mesh_conf_str(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < SETTINGS);
    return conf->values[i].text;
}

bool mesh_conf_is_explicit(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < SETTINGS);
    return conf->values[i].is_explicit;
}

const char *mesh_conf_path(const mesh_conf *conf)
{
    return conf->path != NULL ? conf->path : "";
}

const mesh_hash_key *mesh_conf_hash_key(const mesh_conf *conf)
{
    return &conf->hash_key;
}

bool mesh_conf_has_tenant(const mesh_conf *conf, const char *tenant)
{
    const char *rest = mesh_conf_str(conf, "cluster.tenants");
    size_t size = strlen(tenant);
    size_t n;
    for (const char *word; (word = next_word(&rest, &n)) != NULL;) {
        if (n == size && memcmp(word, tenant, n) == 0) {
            return true;
        }
    }
    return false;
}
