/* Validates, stores and reads the values of the settings that mesh/conf/conf_settings.c lists. */
#include "mesh/conf/conf_priv.h"

#include <assert.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/net/host.h"
#include "mesh/net/ip_filter.h"
#include "mesh/net/origin.h"
#include "mesh/text/utf8.h"

static size_t index_of(const char *name)
{
    for (size_t i = 0; i < mesh_conf_settings_count; i++) {
        if (strcmp(mesh_conf_settings[i].name, name) == 0) {
            return i;
        }
    }
    return mesh_conf_settings_count;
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

/* Returns true if the text can be written as a quoted value in the config file format (ZPL). Text that fails this check
 * would not read back unchanged from a dumped config. */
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

static bool parse_hash_key(const char *text, mesh_hash_key *out)
{
    mesh_hash_key key;
    size_t digits = strlen(text);
    if (digits != 2 * sizeof key.bytes ||
        sodium_hex2bin(key.bytes, sizeof key.bytes, text, digits, NULL, NULL, NULL) != 0) {
        return false;
    }
    *out = key;
    return true;
}

bool mesh_conf_next_word(const char **list_p, char word[MESH_SETTING_MAX + 1])
{
    const char *start = *list_p + strspn(*list_p, " ");
    size_t n = strcspn(start, " ");
    (void)snprintf(word, MESH_SETTING_MAX + 1, "%.*s", (int)n, start);
    *list_p = start + n;
    return n > 0;
}

static bool tenants_valid(const char *text)
{
    size_t count = 0;
    for (char tenant[MESH_SETTING_MAX + 1]; mesh_conf_next_word(&text, tenant); count++) {
        if (!mesh_tenant_valid(tenant) && !mesh_tenant_is_family(tenant)) {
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

const char *mesh_conf_choice_word(mesh_setting_type type, int64_t value)
{
    if (type == MESH_SETTING_ENCRYPTS) {
        return value == MESH_CONF_UNMODERATED ? "unmoderated" : mesh_conf_choice_word(MESH_SETTING_CREATORS, value);
    }
    return type == MESH_SETTING_SWITCH      ? (value ? "on" : "off")
           : type == MESH_SETTING_USERS     ? (value ? "known" : "any")
           : type == MESH_SETTING_CREATORS  ? (value ? "backend" : "anyone")
           : type == MESH_SETTING_REACTIONS ? (value ? "emoji" : "any")
                                            : NULL;
}

bool mesh_conf_choice_parse(mesh_setting_type type, const char *text, int64_t *number)
{
    for (int64_t value = 0; value <= MESH_CONF_UNMODERATED; value++) {
        const char *word = mesh_conf_choice_word(type, value);
        if (word != NULL && strcmp(text, word) == 0) {
            *number = value;
            return true;
        }
    }
    return false;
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
        return mesh_ip_filter_parse(text, &ranges) == MESH_OK;
    case MESH_SETTING_ORIGINS:
        return mesh_origin_list_valid(text);
    case MESH_SETTING_LEVEL:
        return level_valid(text);
    case MESH_SETTING_SWITCH:
    case MESH_SETTING_USERS:
    case MESH_SETTING_CREATORS:
    case MESH_SETTING_ENCRYPTS:
    case MESH_SETTING_REACTIONS:
        return mesh_conf_choice_parse(setting->type, text, number);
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

/* Replaces the commas in a list with spaces. Users may write either separator, but the code that reads the value
 * handles only spaces. */
static void put_spaces(mesh_setting_type type, char *list)
{
    if (type != MESH_SETTING_TENANTS && type != MESH_SETTING_RANGES && type != MESH_SETTING_WORDS) {
        return;
    }
    for (char *p = strchr(list, ','); p != NULL; p = strchr(p, ',')) {
        *p = ' ';
    }
}

/* Replaces HTTP's wildcard for "any content type" (asterisk, slash, asterisk) with a single asterisk, which is the
 * form that edges and clients understand. */
static void shorten_any_type(char *list)
{
    for (char *p = list; (p = strstr(p, "*/*")) != NULL; p++) {
        if ((p == list || p[-1] == ' ') && (p[3] == '\0' || p[3] == ' ')) {
            memmove(p + 1, p + 3, strlen(p + 3) + 1);
        }
    }
}

mesh_err mesh_conf_set(mesh_conf *conf, const char *name, const char *text)
{
    size_t i = index_of(name);
    int64_t number = 0;
    if (i == mesh_conf_settings_count) {
        return MESH_MALFORMED;
    }
    char *copy = mesh_strdup(text); /* text may point to the old value */
    put_spaces(mesh_conf_settings[i].type, copy);
    if (strcmp(name, "media.types") == 0) {
        shorten_any_type(copy);
    }
    if (!value_valid(&mesh_conf_settings[i], copy, &number)) {
        free(copy);
        return MESH_MALFORMED;
    }
    free(conf->values[i].text);
    conf->values[i] = (mesh_conf_value){ copy, number, true };
    if (mesh_conf_settings[i].type == MESH_SETTING_HEX) {
        bool ok = parse_hash_key(copy, &conf->hash_key);
        assert(ok);
    }
    return MESH_OK;
}

mesh_conf *mesh_conf_new(void)
{
    mesh_conf *conf = mesh_alloc(sizeof *conf + mesh_conf_settings_count * sizeof *conf->values);
    for (size_t i = 0; i < mesh_conf_settings_count; i++) {
        mesh_err err = mesh_conf_set(conf, mesh_conf_settings[i].name, mesh_conf_settings[i].fallback);
        assert(err == MESH_OK);
        conf->values[i].is_explicit = false;
    }
    mesh_conf_tenants_init(conf);
    return conf;
}

void mesh_conf_destroy(mesh_conf **conf_p)
{
    mesh_conf *conf = *conf_p;
    if (conf == NULL) {
        return;
    }
    for (size_t i = 0; i < mesh_conf_settings_count; i++) {
        free(conf->values[i].text);
    }
    free(conf->nodes);
    free(conf->hooks);
    free(conf->tenants);
    free(conf->plans);
    mesh_notes_fini(conf);
    free(conf->path);
    free(conf);
    *conf_p = NULL;
}

/* With open sign-up, a stranger could take an ID that has already been sent messages, so only registered users may
 * receive any. */
static bool is_implied(const mesh_conf *conf, size_t i)
{
    return mesh_conf_settings[i].type == MESH_SETTING_USERS && conf->values[index_of("cluster.accounts")].number == 1;
}

bool mesh_conf_overrules_users(const mesh_conf *conf)
{
    const size_t i = index_of("cluster.users");
    return is_implied(conf, i) && conf->values[i].is_explicit && conf->values[i].number == 0;
}

int64_t mesh_conf_int(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < mesh_conf_settings_count &&
           (mesh_conf_settings[i].type == MESH_SETTING_INT || mesh_conf_settings[i].type == MESH_SETTING_ACCOUNTS ||
            mesh_conf_choice_word(mesh_conf_settings[i].type, false) != NULL));
    return is_implied(conf, i) ? 1 : conf->values[i].number;
}

const char *mesh_conf_str(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < mesh_conf_settings_count);
    return is_implied(conf, i) ? mesh_conf_choice_word(MESH_SETTING_USERS, true) : conf->values[i].text;
}

bool mesh_conf_is_explicit(const mesh_conf *conf, const char *name)
{
    size_t i = index_of(name);
    assert(i < mesh_conf_settings_count);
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
