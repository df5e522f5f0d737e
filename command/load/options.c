#include "command/load/options.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/load/text.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/base/alloc.h"
#include "mesh/base/clock.h"
#include "mesh/base/id.h"

#define CLIENTS_MAX 1000000
#define SUBSCRIBERS_MAX 4000000
#define POSTERS_MAX 50
#define HOUR_US (3600 * UINT64_C(1000000))

typedef struct texts {
    const char *url, *users, *devices, *rate, *in_flight, *duration, *size, *group_size, *subscribers, *viewers, *every,
        *receipts, *protocol, *timeout, *max[LOAD_PERCENTILES], *max_errors, *find_max, *part, *start_at, *json, *quiet;
} texts;

static const char about[] =
    "Load-tests a cluster with its own users, and verifies that every acknowledged message reaches every device once "
    "and\n"
    "in order. The messages are real: the cluster stores them, and they trigger webhooks.\n"
    "  direct: pairs of users exchange messages (1000 users, 1000 messages/s)\n"
    "  group: users write to groups (1000 users in groups of 50, 100 messages/s)\n"
    "  channel: admins post to one channel (10000 subscribers, 100 viewers, 10 posts/s)\n"
    "  idle: connections that only send heartbeats (10000 users)\n"
    "  storm: all clients reconnect at once, repeatedly (1000 users, 100 messages/s)\n"
    "  mix: direct and group messages, receipts, typing, presence and history (1000 users, 2 devices, 200 messages/s)\n"
    "  merge: combines the --json results of processes that shared a test\n"
    "A TIME is a number with the unit ms, s, m or h. The exit status is 1 if verification fails or a threshold is "
    "missed.";

static bool refuse(const char *message)
{
    cmd_args_fail("%s", message);
    return false;
}

static bool parse_time(const char *name, const char *text, uint64_t fallback, uint64_t max_hours, uint64_t *us)
{
    static const struct {
        const char *name;
        double us;
    } units[] = { { "ms", 1e3 }, { "s", 1e6 }, { "m", 60e6 }, { "h", 3600e6 } };
    *us = fallback;
    if (text == NULL) {
        return true;
    }
    if (!cmd_args_unambiguous(name, text)) {
        return false;
    }
    char *unit;
    double number = strtod(text, &unit);
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        double value = number * units[i].us;
        if (strcmp(unit, units[i].name) == 0 && value >= 1 && value <= (double)(max_hours * HOUR_US)) {
            *us = (uint64_t)llround(value);
            return true;
        }
    }
    cmd_args_fail("--%s is '%s'; use a positive time of at most %uh with a unit, such as 200ms, 30s or 5m", name, text,
                  (unsigned)max_hours);
    return false;
}

static bool parse_count(const char *name, const char *text, unsigned fallback, unsigned min, unsigned max,
                        unsigned *out)
{
    int64_t number = fallback;
    bool ok = text == NULL || cmd_args_int(name, text, 0, min, max, &number);
    *out = (unsigned)number;
    return ok;
}

static bool parse_thresholds(const texts *t, load_thresholds *out)
{
    static const char *const names[] = { "max-p50", "max-p99", "max-p999" };
    int64_t errors = 0;
    for (unsigned i = 0; i < LOAD_PERCENTILES; i++) {
        if (!parse_time(names[i], t->max[i], 0, 1, &out->latency_us[i])) {
            return false;
        }
    }
    if (t->find_max != NULL && t->max[0] == NULL && t->max[1] == NULL && t->max[2] == NULL) {
        out->latency_us[1] = 200000;
    }
    bool ok = cmd_args_int("max-errors", t->max_errors, 0, 0, INT64_MAX, &errors);
    out->errors = t->max_errors != NULL ? (uint64_t)errors : UINT64_MAX;
    return ok;
}

static bool parse_part(const char *text, unsigned *part, unsigned *parts)
{
    char *end = NULL;
    long i = text != NULL ? strtol(text, &end, 10) : 1;
    long n = end == NULL ? 1 : *end == '/' ? strtol(end + 1, &end, 10) : 0;
    *part = (unsigned)i - 1;
    *parts = (unsigned)n;
    return (i >= 1 && i <= n && n <= LOAD_FILES_MAX && (end == NULL || *end == '\0')) ||
           refuse("--part must be I/N with 1 <= I <= N <= 256, such as 2/4");
}

static unsigned share(unsigned total, unsigned part, unsigned parts)
{
    return total / parts + (part < total % parts ? 1 : 0);
}

static bool check_combination(const texts *t, const load_scenario *s)
{
    const struct {
        const char *name, *text;
        bool applies;
    } rules[] = {
        { "users", t->users, !s->channel },    { "subscribers", t->subscribers, s->channel },
        { "viewers", t->viewers, s->channel }, { "group-size", t->group_size, s->group_size > 0 },
        { "every", t->every, s->storm },       { "find-max", t->find_max, !s->logins },
    };
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        if (rules[i].text != NULL && !rules[i].applies) {
            cmd_args_fail("--%s does not apply to the scenario %s", rules[i].name, s->name);
            return false;
        }
    }
    if (t->find_max != NULL && t->in_flight != NULL) {
        return refuse("--find-max must send every scheduled message and cannot be combined with --in-flight");
    }
    return t->find_max == NULL || t->part == NULL ||
           refuse("--find-max runs in one process and cannot be combined with --part");
}

/* Plans the channel scenario. It uses enough posting users that each stays within the default rate limit and
 * invitation quota. */
static bool parse_channel(const texts *t, unsigned part, unsigned parts, load_plan *p)
{
    unsigned viewers;
    if (!parse_count("subscribers", t->subscribers, 10000, 1, SUBSCRIBERS_MAX, &p->subscribers) ||
        !parse_count("viewers", t->viewers, p->subscribers < 100 ? p->subscribers : 100, 1, p->subscribers, &viewers)) {
        return false;
    }
    viewers = share(viewers, part, parts);
    p->subscribers = share(p->subscribers, part, parts);
    p->posters = t->find_max != NULL ? POSTERS_MAX
                                     : (unsigned)fmin(POSTERS_MAX, ceil(fmax(p->rate / 20, p->subscribers / 2000.0)));
    p->users = p->posters + viewers;
    return viewers > 0 || refuse("--viewers must be at least the number of parts");
}

static bool parse_plan(const texts *t, load_plan *p)
{
    const load_scenario *s = p->scenario;
    unsigned rate, part, parts;
    if (!check_combination(t, s) || !parse_part(t->part, &part, &parts) ||
        !parse_count("users", t->users, s->users, 1, 100 * CLIENTS_MAX, &p->users) ||
        !parse_count("devices", t->devices, s->devices, 1, 10, &p->devices) ||
        !parse_count("rate", t->rate, s->rate, s->logins ? 0 : 1, LOAD_RATE_MAX, &rate) ||
        !parse_count("in-flight", t->in_flight, 0, 1, LOAD_RATE_MAX, &p->in_flight) ||
        !parse_count("size", t->size, 80, 1, LOAD_TEXT_MEAN_MAX, &p->body_bytes) ||
        !parse_count("group-size", t->group_size, s->group_size, 2, 1000, &p->group_size) ||
        !parse_time("duration", t->duration, t->find_max != NULL ? 10000000 : 30000000, 24, &p->duration_us) ||
        !parse_time("timeout", t->timeout, 60000000, 1, &p->timeout_us) ||
        !parse_time("every", t->every, 10000000, 24, &p->storm_every_us)) {
        return false;
    }
    p->users = share(p->users, part, parts);
    p->rate = (double)rate / parts;
    p->receipts = s->activity || t->receipts != NULL;
    p->json = t->protocol == NULL || strcmp(t->protocol, "json") == 0;
    if (!p->json && strcmp(t->protocol, "protobuf") != 0) {
        return refuse("--protocol must be json or protobuf");
    }
    if (s->channel && !parse_channel(t, part, parts, p)) {
        return false;
    }
    unsigned needed = p->group_size > 0 ? p->group_size : rate > 0 ? 2 : 1;
    if (p->users < needed) {
        cmd_args_fail("this process has %u users, but one chat needs %u; raise --users", p->users, needed);
        return false;
    }
    return p->users * p->devices <= CLIENTS_MAX ||
           refuse("one process has at most 1000000 connections; split the test with --part");
}

/* Parses the comma-separated --url list. If `list` is NULL, the target is the installation in the data directory. */
static bool parse_urls(const char *list, load_options *o)
{
    if (list == NULL && !cmd_data_exists(o->data, "cluster.conf")) {
        cmd_args_fail("there is no installation in %s; name the cluster with --url, or its directory with --data",
                      o->data);
        return false;
    }
    if (list == NULL) {
        o->n_urls = 1;
        return cmd_data_target(NULL, NULL, o->data, &o->urls[0]);
    }
    char *copy = mesh_strdup(list);
    bool ok = true;
    for (char *rest = copy; ok && rest != NULL;) {
        const char *url = cmd_args_next_item(&rest);
        ok = o->n_urls < LOAD_URLS_MAX && strlen(url) < 512
                 ? cmd_data_target(url, NULL, NULL, &o->urls[o->n_urls++])
                 : refuse("--url lists at most 64 URLs of at most 511 bytes each");
    }
    free(copy);
    return ok;
}

static bool parse_test(const texts *t, load_options *o)
{
    int64_t now_s = mesh_clock_now().wall / 1000, start_s = 0;
    o->plan.scenario = load_plan_scenario(o->words[0]);
    if (o->plan.scenario == NULL) {
        cmd_args_fail("unknown scenario '%s': use direct, group, channel, idle, storm or mix", o->words[0]);
        return false;
    }
    if (o->n_words > 1) {
        cmd_args_fail("unexpected argument '%s'", o->words[1]);
        return false;
    }
    if (!cmd_args_tenant(o->tenant)) {
        return false;
    }
    if (t->start_at != NULL && !cmd_args_int("start-at", t->start_at, 0, now_s - 3600, now_s + 3600, &start_s)) {
        return false;
    }
    o->start_ms = start_s * 1000;
    return parse_plan(t, &o->plan) && parse_urls(t->url, o);
}

bool load_options_parse(load_options *o, int argc, char **argv, int *exit_code)
{
    texts t = { 0 };
    *o = (load_options){ .data = "data" };
    const cmd_option options[] = {
        { "url", "URL",
          "ws:// or wss:// URLs of the cluster, separated by commas (default: the installation in --data)", &t.url },
        { "data", "DIR", "data directory of a local installation, for its port and token key (default: data)",
          &o->data },
        { "key", "FILE", "token key of the cluster (default: the key of the config in --data)", &o->key },
        { "tenant", "TENANT", "tenant of the test's users (default: default)", &o->tenant },
        { "users", "N", "number of connected users", &t.users },
        { "devices", "N", "connections per user", &t.devices },
        { "rate", "N", "messages or posts per second, from all users together", &t.rate },
        { "in-flight", "N", "skip a scheduled message while N messages of this process are unacknowledged",
          &t.in_flight },
        { "duration", "TIME", "how long to send (default: 30s, or 10s per step of --find-max)", &t.duration },
        { "size", "BYTES", "mean size of a message body (default: 80)", &t.size },
        { "group-size", "N", "group and mix: members per group (default: 50, or 10 in the mix)", &t.group_size },
        { "subscribers", "N", "channel: number of subscribers, including the viewers", &t.subscribers },
        { "viewers", "N", "channel: subscribers who are connected and have the channel open", &t.viewers },
        { "every", "TIME", "storm: time between two storms (default: 10s)", &t.every },
        { "receipts", NULL, "send read receipts and receive delivery receipts, as the mix always does", &t.receipts },
        { "protocol", "NAME", "json or protobuf (default: json)", &t.protocol },
        { "timeout", "TIME",
          "limit for each wait: connecting, creating chats, last acks, last deliveries (default: 60s)", &t.timeout },
        { "max-p50", "TIME", "fail if the median latency of deliveries (idle and storm: of logins) is higher",
          &t.max[0] },
        { "max-p99", "TIME", "fail if the 99th percentile is higher", &t.max[1] },
        { "max-p999", "TIME", "fail if the 99.9th percentile is higher", &t.max[2] },
        { "max-errors", "N", "fail if there are more error responses and disconnects", &t.max_errors },
        { "find-max", NULL,
          "search from --rate for the highest rate that meets the thresholds (default: --max-p99 200ms)", &t.find_max },
        { "part", "I/N", "run part I of a test whose users and rate are divided among N processes", &t.part },
        { "start-at", "SECONDS", "start sending at this Unix time, so that several processes start together",
          &t.start_at },
        { "json", NULL, "print the result as JSON instead of a summary", &t.json },
        { "report", "FILE", "write a self-contained HTML report with plots", &o->report },
        { "quiet", NULL, "do not print progress", &t.quiet },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley load direct | group | channel | idle | storm | mix | merge FILE... [options]",
                            about,
                            options,
                            o->words,
                            1,
                            1 + LOAD_FILES_MAX };
    o->n_words = cmd_args_parse(&args, argc, argv, exit_code);
    if (o->n_words < 0) {
        return false;
    }
    *exit_code = CMD_EXIT_USAGE;
    o->find_max = t.find_max != NULL;
    o->json = t.json != NULL;
    o->quiet = t.quiet != NULL;
    if (!parse_thresholds(&t, &o->thresholds)) {
        return false;
    }
    if (strcmp(o->words[0], "merge") == 0) {
        return o->n_words > 1 || refuse("merge requires the files that `parley load --json` wrote");
    }
    return parse_test(&t, o);
}
