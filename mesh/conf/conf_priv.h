/* mesh/conf/conf_priv.h: the config itself, for mesh/conf/conf.c, mesh/conf/conf_webhooks.c, mesh/conf/conf_nodes.c and
 * mesh/conf/conf_tenants.c. */
#ifndef MESH_CONF_PRIV_H
#define MESH_CONF_PRIV_H

#include <stdio.h>

#include "mesh/buf.h"
#include "mesh/conf/conf.h"

typedef struct mesh_conf_value {
    char *text;
    int64_t number;   /* of a number or a switch */
    bool is_explicit; /* false: the built-in default */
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
    mesh_hook_conf *hooks;
    size_t n_hooks;
    mesh_tenant_conf *tenants; /* those with limits of their own */
    size_t n_tenants;
    mesh_conf_value values[]; /* by setting */
};

bool mesh_conf_text_valid(const char *text); /* can a quoted ZPL value hold it? */
bool mesh_conf_name_valid(const char *name); /* of a node or a tenant */
bool mesh_conf_url_valid(const char *url);   /* http or https, with a host */

/* conf_text.c: Make the text of a config file what zconfig reads, whatever an editor has added: a byte order mark,
 * other line ends, tabs. Lines keep their numbers. Returns NULL, or what is wrong with *line. */
const char *mesh_conf_text_clean(mesh_buf *text, unsigned *line);

/* conf_webhooks.c: one line of a hook in a file, and the lines of one. known: there is such a key. */
bool mesh_hook_key(mesh_hook_conf *hook, const char *key, const char *value, bool *known);
const char *mesh_hook_wants(const char *key); /* what the value of a known key must be */
void mesh_hook_dump(const mesh_hook_conf *hook, FILE *to);
void mesh_conf_dump_tenants(const mesh_conf *conf, FILE *to);
void mesh_conf_dump_value(FILE *to, const char *key, const char *value); /* conf_file.c */

#endif
