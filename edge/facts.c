/* Collects the facts that an edge reports to `parley doctor`. */
#include "edge/facts.h"

#include <inttypes.h>

#include "edge/auth/key_files.h"
#include "edge/session/core_state.h"
#include "mesh/conf/facts.h"

/* The number of client sockets that an edge is expected to support if the operator has not set edge.max_sockets. */
#define SOCKETS_EXPECTED 10000

/* Reports an API key file that is invalid or too large. An unreadable file is skipped here, because mesh_facts_print
 * has already reported it. */
static void print_invalid_api_keys(const mesh_conf *conf, mesh_buf *out)
{
    const char *path = mesh_conf_str(conf, "edge.api_key_file");
    edge_api_keys keys = { .n = 0 };
    unsigned line = 0;
    mesh_err err = path[0] != '\0' ? edge_api_keys_read(path, &keys, &line) : MESH_OK;
    if (err == MESH_MALFORMED) {
        mesh_buf_printf(out, "unusable.edge.api_key_file=%s: line %u is invalid\n", path, line);
    } else if (err == MESH_FULL) {
        mesh_buf_printf(out, "unusable.edge.api_key_file=%s: too many keys, or too large\n", path);
    }
}

static void print_suspect_key(void *out, const char *what)
{
    mesh_buf_printf(out, "suspect.token key=%s\n", what);
}

void edge_facts_print(const edge_core *core, const edge_media *media, size_t max_sockets,
                      const edge_http_app_version *app_version, mesh_buf *out)
{
    char fingerprint[MESH_FACTS_FINGERPRINT];
    mesh_facts_print(core->conf, core->limits, MESH_EDGE, out);
    print_invalid_api_keys(core->conf, out);
    edge_key_files_warn_secrets(core->conf, print_suspect_key, out);
    mesh_slice token_key = edge_jwt_keys_own(core->keys);
    if (token_key.size > 0) {
        mesh_buf_printf(out, "token_key=%s\n", mesh_facts_fingerprint(token_key, fingerprint));
    }
    mesh_buf_printf(out, "setting.the signing key of file storage=%s\n",
                    media != NULL ? mesh_facts_fingerprint(edge_media_key(media), fingerprint) : "none");
    bool is_set = mesh_conf_is_explicit(core->conf, "edge.max_sockets");
    int64_t wanted = is_set ? mesh_conf_int(core->conf, "edge.max_sockets") : SOCKETS_EXPECTED;
    mesh_buf_printf(out, "sockets_limit=%zu\nsockets_needed=%" PRId64 "\n", max_sockets, wanted);
    if (app_version->differs) {
        mesh_buf_printf(out, "web_app_version=%s\nweb_app_dir=%s\nweb_app_server=%s\nweb_app_advice=%s\n",
                        app_version->app, mesh_conf_str(core->conf, "edge.web_dir"), app_version->server,
                        app_version->advice);
    }
}
