/* Runs the checks of `parley doctor` and formats their findings. */
#include "command/operator/doctor/diagnosis.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "command/operator/json.h"
#include "command/operator/view.h"
#include "mesh/base/num.h"
#include "mesh/msg/owner.h"

#define FINDING_SIZE 4096

/* ---- facts ---- */

const char *cmd_diagnosis_find(const char *facts, const char *name)
{
    size_t n = strlen(name);
    for (const char *line = facts; line != NULL && *line != '\0';) {
        if (strncmp(line, name, n) == 0 && line[n] == '=') {
            return line + n + 1;
        }
        line = strchr(line, '\n');
        line = line != NULL ? line + 1 : NULL;
    }
    return NULL;
}

const char *cmd_diagnosis_text(const char *facts, const char *name, char out[CMD_FACT_SIZE])
{
    const char *value = cmd_diagnosis_find(facts, name);
    value = value != NULL ? value : "";
    snprintf(out, CMD_FACT_SIZE, "%.*s", (int)strcspn(value, "\n"), value);
    return out;
}

int64_t cmd_diagnosis_number(const char *facts, const char *name)
{
    char text[CMD_FACT_SIZE];
    return (int64_t)mesh_min(strtoull(cmd_diagnosis_text(facts, name, text), NULL, 10), 1ull << 53);
}

const char *cmd_diagnosis_node(const cmd_diagnosis *d, size_t node)
{
    return mesh_conf_node(d->in->conf, (mesh_peer)node)->name;
}

const char *cmd_diagnosis_date(uint64_t seconds, char out[CMD_DATE_SIZE])
{
    struct tm utc;
    const time_t time = (time_t)seconds;
    if (gmtime_r(&time, &utc) == NULL || strftime(out, CMD_DATE_SIZE, "%Y-%m-%dT%H:%M:%SZ", &utc) == 0) {
        snprintf(out, CMD_DATE_SIZE, "an invalid time");
    }
    return out;
}

/* ---- findings ---- */

static const char *const severity_names[CMD_SEVERITIES] = { "ok", "warning", "problem" };

void cmd_diagnosis_add(cmd_diagnosis *d, cmd_severity severity, const char *format, ...)
{
    char text[FINDING_SIZE];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof text, format, args);
    va_end(args);
    /* The text contains values from other nodes, so it is not safe to print to a terminal unchanged. */
    for (char *p = text; *p != '\0'; p++) {
        if ((unsigned char)*p < ' ' || *p == 0x7f) {
            *p = '?';
        }
    }
    size_t at = 0;
    for (size_t i = severity; i < CMD_SEVERITIES; i++) {
        at += d->counts[i];
    }
    json_t *finding =
        json_pack("{ss ss so}", "severity", severity_names[severity], "check", d->check, "text", cmd_json_string(text));
    json_array_insert_new(d->findings, at, finding);
    d->counts[severity]++;
}

/* ---- checks ---- */

static void check_cluster(cmd_diagnosis *d)
{
    cmd_view *view = cmd_view_new(d->in->conf, d->in->metrics);
    const cmd_node_view *first = NULL, *other = NULL;
    cmd_view_add_blocked(view, d->in->blocked);
    for (size_t i = 0; i < cmd_view_problems(view); i++) {
        cmd_diagnosis_add(d, CMD_PROBLEM, "%s", cmd_view_problem(view, i));
    }
    for (size_t i = 0; i < d->n_nodes; i++) {
        const cmd_node_view *n = cmd_view_node(view, (mesh_peer)i);
        if (!n->up) {
            continue;
        }
        first = first != NULL ? first : n;
        if (strcmp(n->version, first->version) != 0 || strcmp(n->commit_id, first->commit_id) != 0) {
            other = n;
        }
        if (cmd_diagnosis_find(d->in->facts[i].text, "clock_ms") == NULL) {
            cmd_diagnosis_add(d, CMD_WARNING, "%s was not checked, because it did not report its settings",
                              n->node->name);
        }
    }
    if (other != NULL) {
        char a[CMD_VIEW_BUILD_SIZE], b[CMD_VIEW_BUILD_SIZE];
        cmd_diagnosis_add(d, CMD_WARNING, "%s runs %s, but %s runs %s. Finish the upgrade.", first->node->name,
                          cmd_view_build(first, a), other->node->name, cmd_view_build(other, b));
    }
    char upgrade[CMD_VIEW_UPGRADE_SIZE];
    if (cmd_view_upgrade(view, upgrade) != NULL) {
        cmd_diagnosis_add(d, CMD_WARNING, "%s", upgrade);
    }
    cmd_view_destroy(&view);
}

static void check_slowness(cmd_diagnosis *d)
{
    cmd_slowness slowness;
    cmd_slowness_init(&slowness, d->in->conf, d->in->metrics);
    for (size_t i = 0; i < slowness.n_warnings; i++) {
        cmd_diagnosis_add(d, CMD_WARNING, "%s", slowness.warnings[i]);
        d->advisories++;
    }
    cmd_slowness_fini(&slowness);
}

static void check_cold(cmd_diagnosis *d)
{
    const Mesh__ColdReport *cold = d->in->cold;
    if (cold == NULL) {
        return;
    }
    bool enabled = cold->enabled || mesh_conf_has_cold(d->in->conf);
    if (cold->down && !enabled) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "Old messages are in cold storage, but neither cold.dir nor cold.s3_url is set. Put the "
                          "`cold` section back, and restart the stores.");
    } else if (cold->down) {
        cmd_diagnosis_add(d, CMD_PROBLEM,
                          "The cold store is down, so old messages are unavailable. `parley cold status` shows why.");
    } else if (cold->missing_segments > 0) {
        cmd_diagnosis_add(d, CMD_PROBLEM, "Segments are missing or damaged. `parley cold check` names them.");
    } else if (enabled) {
        cmd_diagnosis_add(d, CMD_OK, "the shard leaders know of no outage or missing segment");
    }
    if (cold->slots_to_adopt > 0 && cold->cold_owner < MESH_OWNER(RESTORED)) {
        cmd_diagnosis_add(d, CMD_WARNING,
                          "Segments from before a restore are never deleted. Run `parley cold adopt` once the original "
                          "cluster is gone for good.");
    }
}

static void check_owner(cmd_diagnosis *d, Mesh__OwnerStore store, Mesh__OwnerState state)
{
    const char *advice = mesh_owner_status_of(state)->advice;
    if (advice != NULL) {
        cmd_diagnosis_add(d, state == MESH_OWNER(RESTORED) ? CMD_WARNING : CMD_PROBLEM,
                          "Nothing is deleted from the %s. %s", mesh_owner_store_name(store), advice);
    } else if (state != MESH_OWNER(UNKNOWN)) {
        cmd_diagnosis_add(d, CMD_OK, "only this cluster claims the %s", mesh_owner_store_name(store));
    }
}

static void check_ownership(cmd_diagnosis *d)
{
    if (d->in->cold != NULL) {
        check_owner(d, MESH__OWNER_STORE__OWNER_COLD, d->in->cold->cold_owner);
        check_owner(d, MESH__OWNER_STORE__OWNER_MEDIA, d->in->cold->media_owner);
    }
}

static void check_demo(cmd_diagnosis *d)
{
    if (d->in->is_demo) {
        cmd_diagnosis_add(d, CMD_WARNING,
                          "This server has the sample users and chats of `parley serve --demo`. For real users, start "
                          "with a new data directory and without --demo.");
    }
}

static const struct {
    const char *name;
    void (*run)(cmd_diagnosis *d);
    /* The success message, shown if the check adds no finding. NULL if the check reports its own success. */
    const char *passed;
} checks[] = {
    { "cluster", check_cluster, "all nodes are up and run the same version" },
    { "recovery", cmd_check_recovery, NULL },
    { "slots", cmd_check_slots, NULL },
    { "rows", cmd_check_rows, NULL },
    { "settings", cmd_check_settings, "the nodes agree on their settings" },
    { "keys", cmd_check_keys, "the key files are readable and equal on all nodes that use them" },
    { "paths", cmd_check_paths, NULL },
    { "media", cmd_check_media, NULL },
    { "bucket", cmd_check_bucket, NULL },
    { "attachments", cmd_check_attachments, NULL },
    { "backup", cmd_check_backup, NULL },
    { "archive", cmd_check_archive, NULL },
    { "restore", cmd_check_restore, NULL },
    { "cold storage", check_cold, NULL },
    { "ownership", check_ownership, NULL },
    { "jobs", cmd_check_jobs, NULL },
    { "file limits", cmd_check_file_limits, "every node can open enough files" },
    { "fsync", cmd_check_fsync, NULL },
    { "disk reads", cmd_check_disk_reads, NULL },
    { "slow nodes", check_slowness, NULL },
    { "stability", cmd_check_stability, NULL },
    { "clocks", cmd_check_clocks, NULL },
    { "retention", cmd_check_retention, NULL },
    { "certificates", cmd_check_certificates, NULL },
    { "web app", cmd_check_web_app, NULL },
    { "demo", check_demo, NULL },
};

static void print_report(const cmd_diagnosis *d, bool json, mesh_buf *out)
{
    size_t problems = d->counts[CMD_PROBLEM], warnings = d->counts[CMD_WARNING];
    if (json) {
        json_t *root =
            json_pack("{si si sO}", "problems", (int)problems, "warnings", (int)warnings, "findings", d->findings);
        cmd_json_put(&root, out);
        return;
    }
    mesh_buf_printf(out, "%zu problem%s, %zu warning%s\n", problems, problems == 1 ? "" : "s", warnings,
                    warnings == 1 ? "" : "s");
    for (size_t i = 0; i < json_array_size(d->findings); i++) {
        const char *severity, *check, *text;
        json_unpack(json_array_get(d->findings, i), "{ss ss ss}", "severity", &severity, "check", &check, "text",
                    &text);
        mesh_buf_printf(out, "%-8s %-13s%s\n", severity, check, text);
    }
}

cmd_severity cmd_diagnosis_run(const cmd_diagnosis_input *in, bool json, mesh_buf *out)
{
    cmd_diagnosis d = { .in = in, .n_nodes = mesh_conf_nodes(in->conf), .findings = json_array() };
    bool any_facts = false;
    for (size_t i = 0; i < d.n_nodes; i++) {
        any_facts = any_facts || cmd_diagnosis_find(in->facts[i].text, "clock_ms") != NULL;
    }
    /* If no node has reported facts, run only the first check, because the others have nothing to examine. */
    for (size_t i = 0; i < (any_facts ? sizeof checks / sizeof *checks : 1); i++) {
        size_t before = json_array_size(d.findings);
        d.check = checks[i].name;
        checks[i].run(&d);
        if (json_array_size(d.findings) == before && checks[i].passed != NULL) {
            cmd_diagnosis_add(&d, CMD_OK, "%s", checks[i].passed);
        }
    }
    print_report(&d, json, out);
    json_decref(d.findings);
    return d.counts[CMD_PROBLEM] > 0 ? CMD_PROBLEM : d.counts[CMD_WARNING] > d.advisories ? CMD_WARNING : CMD_OK;
}
