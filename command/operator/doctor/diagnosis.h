/* The checks of `parley doctor`. They evaluate each node's metrics and facts, and perform no I/O. Facts are NAME=VALUE
 * lines about a node's settings, files and host (mesh/conf/facts.h). docs/operations/doctor.md describes each check. */
#ifndef CMD_DIAGNOSIS_H
#define CMD_DIAGNOSIS_H

#include "command/operator/operator.h"
#include "mesh/base/buf.h"

#define CMD_DIAGNOSIS_SYNC_WARN_MS 25
#define CMD_DIAGNOSIS_READ_WARN_MS 10
#define CMD_DIAGNOSIS_REOPENS_WARN 100
#define CMD_DIAGNOSIS_INCIDENTS_WARN 3 /* as in monitoring/alerts.yml */
#define CMD_DIAGNOSIS_SKEW_WARN_MS 1000
#define CMD_DIAGNOSIS_SKEW_FAIL_MS 30000 /* half of the largest edge.token_skew_s */
#define CMD_DIAGNOSIS_CERTIFICATE_WARN_DAYS 14

typedef struct cmd_diagnosis_input {
    const mesh_conf *conf;
    const char *const *metrics;      /* indexed by node; NULL for a node that did not respond */
    const cmd_operator_facts *facts; /* indexed by node */
    const char *own_facts;           /* the facts that an edge would report if it ran on this host */
    const Mesh__ColdReport *cold;    /* the total of all shards; NULL if a shard did not report */
    const bool *blocked;             /* see cmd_view_add_blocked */
    bool is_demo;                    /* `parley serve --demo` has filled the data directory */
    const char *undone_tenant;       /* one that a restore has suspended, and that still is; NULL if there is none */
} cmd_diagnosis_input;

typedef enum cmd_severity { CMD_OK, CMD_WARNING, CMD_PROBLEM, CMD_SEVERITIES } cmd_severity;

typedef struct cmd_diagnosis {
    const cmd_diagnosis_input *in;
    size_t n_nodes;
    const char *check; /* name of the running check */
    size_t counts[CMD_SEVERITIES];
    size_t advisories;       /* the number of warnings that do not affect the result of cmd_diagnosis_run */
    struct json_t *findings; /* an array, with the most severe first */
} cmd_diagnosis;

/* Runs all checks and appends the report as text or as one line of JSON. Returns the highest severity, apart
 * from advisories. */
cmd_severity cmd_diagnosis_run(const cmd_diagnosis_input *in, bool json, mesh_buf *out);
/* Returns true if every edge has checked the attachments, and sees the marker files of all other edges in any
 * media.dir. Polling the nodes again then cannot improve the result. */
bool cmd_diagnosis_is_complete(const cmd_diagnosis_input *in);

/* ---- for the checks ---- */

#define CMD_FACT_SIZE (MESH_SETTING_MAX + 128)
#define CMD_DATE_SIZE 32
#define CMD_DIAGNOSIS_ROWS 20 /* bad rows of a store that are reported one by one */

void cmd_diagnosis_add(cmd_diagnosis *d, cmd_severity severity, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
const char *cmd_diagnosis_node(const cmd_diagnosis *d, size_t node); /* the node's name */
/* Returns the value of a fact, which ends at a newline, or NULL if it is absent. `facts` may be NULL. */
const char *cmd_diagnosis_find(const char *facts, const char *name);
/* Copies the value of a fact to `out` and returns `out`. An absent fact is empty. */
const char *cmd_diagnosis_text(const char *facts, const char *name, char out[CMD_FACT_SIZE]);
/* Returns the value of a numeric fact, limited to 0 .. 2^53. An absent fact is 0. */
int64_t cmd_diagnosis_number(const char *facts, const char *name);
/* Formats a Unix time as UTC into `out`, and returns `out`. */
const char *cmd_diagnosis_date(uint64_t seconds, char out[CMD_DATE_SIZE]);

/* check_agreement.c */
void cmd_check_settings(cmd_diagnosis *d);
void cmd_check_keys(cmd_diagnosis *d);
void cmd_check_paths(cmd_diagnosis *d);
void cmd_check_media(cmd_diagnosis *d);
/* check_archive.c */
void cmd_check_archive(cmd_diagnosis *d);
void cmd_check_restore(cmd_diagnosis *d);
bool cmd_check_archive_is_current(const cmd_diagnosis *d);  /* every shard is archived, within the permitted lag */
bool cmd_check_archive_is_expected(const cmd_diagnosis *d); /* an archive is set up */
/* check_bucket.c */
void cmd_check_bucket(cmd_diagnosis *d);
/* check_data.c */
void cmd_check_attachments(cmd_diagnosis *d);
void cmd_check_retention(cmd_diagnosis *d);
void cmd_check_backup(cmd_diagnosis *d);
/* check_jobs.c */
void cmd_check_jobs(cmd_diagnosis *d);
/* check_recovery.c */
void cmd_check_recovery(cmd_diagnosis *d);
/* check_rows.c */
void cmd_check_rows(cmd_diagnosis *d);
/* row_repairs.c */
void cmd_row_repairs_advise(cmd_diagnosis *d, uint32_t shard);
/* check_slots.c */
void cmd_check_slots(cmd_diagnosis *d);
/* check_stability.c */
void cmd_check_stability(cmd_diagnosis *d);
/* check_hosts.c */
void cmd_check_file_limits(cmd_diagnosis *d);
void cmd_check_fsync(cmd_diagnosis *d);
void cmd_check_disk_reads(cmd_diagnosis *d);
void cmd_check_clocks(cmd_diagnosis *d);
void cmd_check_certificates(cmd_diagnosis *d);
void cmd_check_web_app(cmd_diagnosis *d);

#endif
