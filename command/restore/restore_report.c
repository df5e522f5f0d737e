#include "command/restore/restore_report.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/backup/contents.h"
#include "command/node/data.h"
#include "command/node/next_steps.h"
#include "command/node/paths.h"
#include "command/restore/restore_settings.h"
#include "command/restore/restore_shared.h"
#include "command/restore/restore_suspension.h"

static void warn(void *arg, const char *what)
{
    (void)arg;
    fprintf(stderr, "parley: warning: %s\n", what);
}

static void warn_if_absent(const char *what, const char *path)
{
    if (path[0] != '\0' && access(path, F_OK) != 0) {
        fprintf(stderr, "parley: warning: %s: %s does not exist; put it in place before you start\n", what, path);
    }
}

/* Warns about everything that the restored config needs and does not have, and names the services that it uses. */
static void review_conf(const cmd_restore_job *r, const mesh_conf *conf)
{
    const mesh_setting *setting;
    (void)mesh_conf_check(conf, warn, NULL);
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        if (cmd_contents_dir_of(setting) != NULL && strcmp(setting->name, "edge.api_key_file") != 0 &&
            strcmp(setting->name, "edge.token_previous_key_file") != 0) {
            warn_if_absent(setting->name, mesh_conf_str(conf, setting->name));
        }
    }
    for (size_t i = 0; i < mesh_conf_webhooks(conf); i++) {
        warn_if_absent(mesh_conf_hook(conf, i)->name, mesh_conf_hook(conf, i)->secret_file);
    }
    if (r->archive != NULL) {
        cmd_restore_settings_check_archive(conf, r->extract.conf);
    }
    cmd_restore_shared_print(conf, r->data);
}

static void print_counts(const cmd_restore_job *r, const store_restore_counts *counts, size_t n_shards)
{
    for (size_t i = 0; i < MESH_HOOKS_MAX && counts->unknown_hooks[i][0] != '\0'; i++) {
        fprintf(stderr,
                "parley: warning: the webhook %s has pending events but is not in %s; add it before you start, or "
                "the stores delete them after three days\n",
                counts->unknown_hooks[i], r->path);
    }
    if (n_shards > 1) {
        printf("reconciled shards: %" PRIu64 " inbox positions rewound, %" PRIu64
               " of these chats removed from a user's list; %" PRIu64 " entries queued for redelivery\n",
               counts->rewound, counts->chats_removed, counts->redelivered);
    }
    if (counts->unreconciled > 0) {
        fprintf(stderr,
                "warning: %" PRIu64 " rows were not reconciled, because they need a row that cannot be decoded; their "
                "users may miss messages in those chats; run `parley doctor --check-rows`\n",
                counts->unreconciled);
    }
    if (cmd_data_exists(r->data, "hosts")) {
        printf("the bundles in %s/hosts are outdated; run `parley bundle` before you install them\n", r->data);
    }
}

static void print_steps(const cmd_restore_job *r, const mesh_conf *conf)
{
    cmd_next_steps steps = { .out = stdout, .adopts = r->mark.state.extracted.adopts };
    char *data = cmd_paths_quote(r->data);
    if (r->mark.state.is_tenant_table_full) {
        cmd_next_steps_add(&steps,
                           "Block the client port until the last step. There were too many tenants to suspend.");
    }
    if (mesh_conf_one_process(conf)) {
        cmd_next_steps_add(&steps, "Start the server%s: parley serve --data %s%s", r->trial ? " on a free port" : "",
                           data, r->trial ? " --port 9090" : "");
    } else {
        cmd_next_steps_add(&steps,
                           "Copy each restored store to its host, if that is another one, and start all nodes.");
    }
    if (r->mark.state.extracted.has_list && !r->trial) {
        cmd_restore_suspension_add_steps(&steps, r);
    } else if (r->archive == NULL && !r->trial) {
        cmd_next_steps_add(&steps, "Before users connect, repeat the erasures and revocations made since the backup.");
    }
    cmd_next_steps_adopt(&steps, conf);
    free(data);
}

void cmd_restore_report(const cmd_restore_job *r, size_t n_shards)
{
    const cmd_restore_state *state = &r->mark.state;
    mesh_conf *conf = cmd_data_conf(r->path);
    if (conf != NULL) {
        review_conf(r, conf);
    }
    if (r->archive != NULL) {
        cmd_extract_print(&state->extracted, r->data);
    }
    print_counts(r, &state->counts, n_shards);
    if (conf != NULL) {
        print_steps(r, conf);
    }
    printf("restore done: %" PRIu64 " rows, %zu shards in %s; start the cluster\n", state->counts.rows, n_shards,
           r->data);
    mesh_conf_destroy(&conf);
}
