/* The command line of `parley load`. */
#ifndef CMD_LOAD_OPTIONS_H
#define CMD_LOAD_OPTIONS_H

#include "client/url.h"
#include "command/load/result.h"

#define LOAD_URLS_MAX 64
#define LOAD_FILES_MAX 256

typedef struct load_options {              /* the strings are borrowed from argv */
    const char *words[1 + LOAD_FILES_MAX]; /* the scenario, or "merge" and the files */
    int n_words;
    load_plan plan; /* this process's part of the test; plan.scenario is NULL for `merge` */
    load_thresholds thresholds;
    client_url urls[LOAD_URLS_MAX];
    unsigned n_urls;
    const char *data, *key, *tenant, *report;
    int64_t start_ms; /* Unix time; 0 to start at once */
    bool find_max, json, quiet;
} load_options;

/* Returns false if the command must exit with *exit_code, after printing the help or an error. */
bool load_options_parse(load_options *o, int argc, char **argv, int *exit_code);

#endif
