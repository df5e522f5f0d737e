/* The definition of mesh_conf and the functions shared within mesh/conf/. */
#ifndef MESH_CONF_PRIV_H
#define MESH_CONF_PRIV_H

#include <stdio.h>

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

typedef struct mesh_conf_value {
    char *text;
    int64_t number;   /* parsed value of a numeric or enumerated setting */
    bool is_explicit; /* false for the built-in default */
} mesh_conf_value;

typedef struct mesh_tenant_conf {
    char name[MESH_TENANT_MAX + 1];
    int64_t limits[MESH_TENANT_LIMITS];
} mesh_tenant_conf;

struct mesh_conf {
    char *path; /* see mesh_conf_path */
    mesh_hash_key hash_key;
    mesh_node_conf *nodes;
    size_t n_nodes;
    size_t n_shards;
    bool may_grow; /* see mesh_conf_allow_growth */
    mesh_hook_conf *hooks;
    size_t n_hooks;
    mesh_tenant_conf *tenants; /* tenants with their own limits */
    size_t n_tenants;
    mesh_tenant_conf *plans;
    size_t n_plans;
    /* for each per-tenant limit, its global setting in `values`, or NULL */
    const mesh_conf_value *tenant_defaults[MESH_TENANT_LIMITS];
    mesh_buf notes;           /* an array of mesh_note (notes.h) */
    mesh_conf_value values[]; /* indexed like the settings table */
};

void mesh_notes_fini(mesh_conf *conf);
void mesh_conf_tenants_init(mesh_conf *conf);

extern const mesh_setting mesh_conf_settings[]; /* defined in conf_settings.c */
extern const size_t mesh_conf_settings_count;

typedef struct mesh_retired { /* one row of the table in conf_retired.c */
    const char *name;         /* section.key */
    const char *safe_value;   /* the value that describes the present behavior; NULL if every value is harmless */
    const char *step;         /* the present behavior, for an operator whose config has another value */
} mesh_retired;

extern const mesh_retired mesh_conf_retired[];                /* ends with a row without a name */
const mesh_retired *mesh_conf_retired_find(const char *name); /* NULL if `name` is NULL or not retired */
/* Adds a MESH_NOTE_RETIRED if the value is not the safe one. `where` names the line or variable. */
void mesh_conf_retired_note(mesh_conf *conf, const mesh_retired *retired, const char *where, const char *value);
/* Returns the retired setting for a key of a `tenant` or `plan` section, or NULL. */
const mesh_retired *mesh_conf_tenants_retired(const char *key);

bool mesh_conf_text_valid(const char *text); /* true if the text can be written as a quoted config value */
bool mesh_conf_name_valid(const char *name); /* node or tenant name */
/* Some setting types allow only a few words, such as "off" (0) and "on" (1). Returns the type's word for `value`, or
 * NULL for any other type. */
const char *mesh_conf_choice_word(mesh_setting_type type, int64_t value);
/* The reverse of mesh_conf_choice_word. Returns false if `text` is not one of the type's words. */
bool mesh_conf_choice_parse(mesh_setting_type type, const char *text, int64_t *number);
/* Returns true if cluster.users is explicitly `any`, although cluster.accounts makes it `known`. */
bool mesh_conf_overrules_users(const mesh_conf *conf);
bool mesh_conf_url_valid(const char *url); /* http or https, with a host */

#define MESH_CONF_UNMODERATED 2 /* the value of `encrypt_chats = unmoderated` */
/* Returns a limit's `value` as it applies to `tenant`: `unmoderated` becomes `backend` or `anyone`. */
int64_t mesh_conf_encryption_resolve(const mesh_conf *conf, const char *tenant, mesh_tenant_limit limit, int64_t value);
bool mesh_conf_encryption_uses_unmoderated(const mesh_conf *conf); /* globally, or in a tenant or plan */

/* Copies the next word of a space-separated setting value to `word` and advances *list_p past it. Returns false at the
 * end of the list. */
bool mesh_conf_next_word(const char **list_p, char word[MESH_SETTING_MAX + 1]);

/* Normalizes the text of a config file for zconfig: removes a byte order mark and converts line endings and tabs. Line
 * numbers are preserved. Returns NULL on success, or a description of the problem in line *line. */
const char *mesh_conf_text_clean(mesh_buf *text, unsigned *line);
#define MESH_CONF_FAMILY_MARK '$' /* in the cleaned text, replaces the "*" that ends the name of a section */

/* Returns a webhook without keys. mesh_conf_webhooks_put applies the defaults of those that stay unset. */
mesh_hook_conf mesh_conf_webhooks_blank(void);
/* Like mesh_conf_add_hook, but replaces webhook `at` if that exists. Requires at <= conf->n_hooks. */
mesh_err mesh_conf_webhooks_put(mesh_conf *conf, size_t at, const mesh_hook_conf *hook);
const char *mesh_conf_webhooks_problem(mesh_err err); /* describes an error of mesh_conf_webhooks_put */
extern const char *const mesh_conf_webhooks_keys[];   /* the keys of a webhook section; ends with NULL */
/* Applies the variables PARLEY_HOOK_<NAME>_<SETTING>. Each gets a note (notes.h). Returns MESH_MALFORMED, with the
 * reason in `why`, if they make a webhook invalid. */
mesh_err mesh_conf_hook_variables_load(mesh_conf *conf, char *why, size_t why_size);
/* Splits `text`, the <NAME>_<SETTING> of such a variable. Returns the key, or NULL if either part is invalid. */
const char *mesh_conf_hook_variables_split(const char *text, char name[MESH_NODE_NAME_MAX + 1]);
/* Applies one key of a webhook section to hook. Returns false on error. Sets *known to whether the key exists. */
bool mesh_conf_webhooks_set_key(mesh_hook_conf *hook, const char *key, const char *value, bool *known);
const char *mesh_conf_webhooks_expected(const char *key); /* describes the valid values of a known key */
void mesh_conf_webhooks_dump(const mesh_hook_conf *hook, FILE *to);
/* Reports each tenant's override of a global setting, as "tenant NAME: KEY". */
void mesh_conf_tenants_overriding(const mesh_conf *conf, const char *setting, mesh_conf_problem *problem, void *arg);
void mesh_conf_dump_tenants(const mesh_conf *conf, FILE *to);
void mesh_conf_dump_value(FILE *to, const char *key, const char *value);

#endif
