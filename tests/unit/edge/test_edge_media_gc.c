/* Tests garbage collection of files, in which the edge asks the stores whether the referencing messages still exist. */
#include "edge/media/media_clock.h"
#include "edge/media/media_marks.h"
#include "edge/media/media_usage.h"
#include "edge/media_gc.h"
#include "edge/session/core_state.h"
#include "tests/fixtures/edge/edge.h"
#include "tests/fixtures/fake_clock.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#define ID "6b2c36af9098423e2de53e654019f91f"
#define DAY ((mesh_ms)24 * 3600 * 1000)

typedef struct place {
    char path[64];
    edge_media *media;
    edge_media_gc *keep;
    uv_loop_t uv;
    Mesh__OwnerState ownership;    /* what shard 0 responds */
    Mesh__RetentionPeriod *period; /* if NULL, the edge's proposal takes effect */
    bool found;                    /* of the last check */
} place;

static void end(void *arg)
{
    place *p = arg;
    char command[128];
    edge_media_gc_destroy(&p->keep);
    edge_media_destroy(&p->media);
    (void)uv_loop_close(&p->uv);
    snprintf(command, sizeof command, "rm -r %s", p->path);
    assert_int_equal(system(command), 0);
    free(p);
}

static place *begin(world *w)
{
    /* Freeze the monotonic clock at the test's time. The garbage collector computes its query deadline from that clock,
     * so the deadline would otherwise depend on the machine's uptime. */
    fake_clock_stop((mesh_time){ w->now.mono, mesh_clock_now().wall });
    place *p = mesh_alloc(sizeof *p);
    strcpy(p->path, "/tmp/parley-media-XXXXXX");
    assert_non_null(mkdtemp(p->path));
    assert_int_equal(mesh_conf_set(w->conf, "media.dir", p->path), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "media.trash_days", "3"), MESH_OK);
    assert_int_equal(edge_media_new(w->conf, &p->media), MESH_OK);
    assert_int_equal(uv_loop_init(&p->uv), 0);
    edge_handle_media_open(w->core, p->media);
    p->keep = edge_media_gc_new(&p->uv, w->conf, p->media, NULL, w->core, w->out);
    p->ownership = MESH_OWNER(OWNED);
    assert_int_equal(edge_media_dir_put(edge_media_get_dir(p->media), MESH_OWNER_NAME, "a claim"), MESH_OK);
    fixture_keep(p, end);
    return p;
}

static void add_reference(const place *p, int message)
{
    edge_media_use use = { .id = ID, .chat = { "default/c1" }, .sender = { "default/alice" } };
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%d", message);
    assert_int_equal(edge_media_usage_add(edge_media_get_dir(p->media), &use), MESH_OK);
}

/* Sets up storage with one file, which message 0 references. */
static place *begin_with_file(world *w)
{
    edge_media_part part;
    place *p = begin(w);
    const edge_media_dir *dir = edge_media_get_dir(p->media);
    assert_int_equal(edge_media_dir_begin(dir, ID, 0, &part), MESH_OK);
    assert_int_equal(edge_media_dir_finish(dir, ID, &part), MESH_OK);
    add_reference(p, 0);
    return p;
}

/* Returns true if the edge has sent an ownership check. Its sweep has then started. */
static bool give_verdict(world *w, place *p, mesh_time now)
{
    if (edge_collect(w) != 1 || w->sent[0].msg->body_case != MESH__MSG__BODY_OWNER_CHECK) {
        return false;
    }
    Mesh__OwnerVerdict verdict = MESH__OWNER_VERDICT__INIT;
    verdict.state = p->ownership;
    Mesh__RetentionPeriod proposed = MESH__RETENTION_PERIOD__INIT;
    proposed.days = w->sent[0].msg->owner_check->keep_days;
    verdict.period = p->period != NULL ? p->period : &proposed;
    p->found = w->sent[0].msg->owner_check->found;
    MESH_MSG(msg, OWNER_VERDICT, owner_verdict, &verdict);
    msg.corr = w->sent[0].msg->corr;
    feed_mesh(w, ROUTER1, &msg);
    (void)edge_media_gc_turn(p->keep, now);
    return true;
}

/* Runs turns until the edge sends a request or has scanned all subdirectories. Returns the number of requests. */
static size_t run_scan(world *w, place *p, mesh_time now)
{
    for (int i = 0; i < 2 * EDGE_MEDIA_SUBDIRS + 2; i++) {
        (void)edge_media_gc_turn(p->keep, now);
        uv_run(&p->uv, UV_RUN_ONCE); /* wait for the worker thread */
        if (give_verdict(w, p, now)) {
            uv_run(&p->uv, UV_RUN_ONCE);
            edge_collect(w);
        }
        if (w->n_sent > 0) {
            break;
        }
        now.mono += EDGE_MEDIA_SWEEP_MS;
    }
    return w->n_sent;
}

/* Responds to all pending requests. Only message `stored` is reported to exist, or none if `stored` is -1. */
static void respond(world *w, place *p, int stored, mesh_time now)
{
    for (size_t i = 0; i < w->n_sent; i++) {
        const Mesh__Msg *asked = w->sent[i].msg;
        assert_int_equal(asked->body_case, MESH__MSG__BODY_FILE_ASK_SENT);
        assert_string_equal(asked->file_ask->file, ID);
        Mesh__FileNamed word = MESH__FILE_NAMED__INIT;
        word.named = atoi(asked->file_ask->client_msg_id) == stored;
        MESH_MSG(msg, FILE_NAMED, file_named, &word);
        msg.corr = asked->corr;
        feed_mesh(w, ROUTER1, &msg);
    }
    (void)edge_media_gc_turn(p->keep, now);
    uv_run(&p->uv, UV_RUN_ONCE);
}

static bool is_there(const place *p)
{
    int fd;
    uint64_t size;
    bool found = edge_media_dir_read(edge_media_get_dir(p->media), ID, &fd, &size) == MESH_OK;
    if (found) {
        close(fd);
    }
    return found;
}

EDGE_TEST(file_is_deleted_days_after_its_message)
{
    world *w = *state;
    place *p = begin_with_file(w);

    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    bool named[] = { true, false, false, false, false };
    for (size_t i = 0; i < sizeof named / sizeof *named; i++, now.wall += DAY, now.mono += DAY) {
        assert_true(is_there(p));
        assert_int_equal(run_scan(w, p, now), 1);
        respond(w, p, named[i] ? 0 : -1, (mesh_time){ now.mono + 1, now.wall });
    }
    assert_false(is_there(p));
    assert_int_equal(run_scan(w, p, now), 0);
}

/* Many messages can reference one file, such as a widely forwarded image. The file is kept until the last of them is
 * deleted. */
EDGE_TEST(shared_file_is_deleted_after_its_last_message)
{
    world *w = *state;
    enum { ALL = 3 * EDGE_MEDIA_USES + 5 };
    place *p = begin_with_file(w);
    for (int i = 1; i < ALL; i++) {
        add_reference(p, i);
    }
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    static const int stored[] = { ALL - 1, 100, -1, -1, -1, -1 };
    static const size_t asked[] = { ALL, 2 * EDGE_MEDIA_USES, ALL, ALL, ALL, ALL };
    for (size_t i = 0; i < sizeof stored / sizeof *stored; i++, now.wall += DAY, now.mono += DAY) {
        assert_true(is_there(p));
        size_t n = 0;
        for (size_t more = run_scan(w, p, now); more > 0; more = edge_collect(w)) {
            n += more;
            respond(w, p, stored[i], (mesh_time){ now.mono + 1, now.wall });
        }
        assert_int_equal(n, asked[i]);
    }
    assert_false(is_there(p));
}

/* Adds n more files to the subdirectory of ID. They share its reference, so this needs no syncs. */
static void add_files(const place *p, unsigned n)
{
    const int dir = edge_media_get_dir(p->media)->fd;
    for (unsigned i = 0; i < n; i++) {
        char id[EDGE_MEDIA_ID + 1], from[EDGE_MEDIA_NAME_SIZE], name[EDGE_MEDIA_NAME_SIZE];
        char line[] = "default/c1 default/alice 0\n";
        snprintf(id, sizeof id, "%.22s%08x1f", ID, i);
        edge_media_dir_path(ID, "", from);
        edge_media_dir_path(id, "", name);
        assert_int_equal(linkat(dir, from, dir, name, 0), 0);
        edge_media_dir_path(id, EDGE_MEDIA_NAMED, name);
        const int fd = openat(dir, name, O_CREAT | O_WRONLY, 0600);
        assert_int_equal(write(fd, line, strlen(line)), strlen(line));
        close(fd);
    }
}

/* Reports every message as existing, until the edge has no more queries. Returns their number. */
static size_t confirm_all(world *w, place *p, mesh_time now)
{
    size_t n = 0;
    for (size_t more = w->n_sent; more > 0; more = edge_collect(w)) {
        assert_true(more <= EDGE_MEDIA_QUERIES);
        for (size_t i = 0; i < more; i++, n++) {
            Mesh__FileNamed word = MESH__FILE_NAMED__INIT;
            word.named = true;
            MESH_MSG(msg, FILE_NAMED, file_named, &word);
            msg.corr = w->sent[i].msg->corr;
            feed_mesh(w, ROUTER1, &msg);
        }
        (void)edge_media_gc_turn(p->keep, now);
        uv_run(&p->uv, UV_RUN_DEFAULT);
    }
    return n;
}

static bool is_scan_behind(const place *p, mesh_ms now)
{
    mesh_buf text = { 0 };
    edge_media_gc_print_jobs(p->keep, "e", now, &text);
    mesh_buf_put(&text, "", 1);
    const bool is_behind = strstr((char *)text.data, "round_seconds{node=\"e\",task=\"file_scan\"} 0.000\n") == NULL;
    mesh_buf_fini(&text);
    return is_behind;
}

EDGE_TEST(full_subdirectory_is_checked_within_its_cycle_at_the_scan_rate)
{
    world *w = *state;
    place *p = begin_with_file(w);
    add_files(p, EDGE_MEDIA_CHECKS + 9);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    assert_int_equal(run_scan(w, p, now), EDGE_MEDIA_QUERIES);
    assert_int_equal(confirm_all(w, p, now), EDGE_MEDIA_CHECKS);
    const mesh_ms next = edge_media_gc_turn(p->keep, now);
    assert_in_range((next - now.mono) % EDGE_MEDIA_SWEEP_MS, 900, 1000);
    assert_true(is_scan_behind(p, next + DAY));
    (void)edge_media_gc_turn(p->keep, (mesh_time){ next, now.wall });
    uv_run(&p->uv, UV_RUN_DEFAULT);
    assert_int_equal(edge_collect(w), 10);
    assert_int_equal(confirm_all(w, p, now), 10);
    assert_false(is_scan_behind(p, next + DAY));
}

/* Responds to the pending queries, the first n_faults of them with `code`, and runs a turn. Returns its deadline. */
static mesh_ms fail_some(world *w, place *p, size_t n_faults, uint32_t code, mesh_time now)
{
    for (size_t i = 0; i < w->n_sent; i++) {
        Mesh__FileNamed word = MESH__FILE_NAMED__INIT;
        Mesh__Fault fault = MESH__FAULT__INIT;
        word.named = true;
        fault.code = code;
        MESH_MSG(yes, FILE_NAMED, file_named, &word);
        MESH_MSG(no, FAULT, fault, &fault);
        yes.corr = no.corr = w->sent[i].msg->corr;
        feed_mesh(w, ROUTER1, i < n_faults ? &no : &yes);
    }
    return edge_media_gc_turn(p->keep, now);
}

/* Starts the sweep of a subdirectory with more than n due files, and returns its time. */
static mesh_time begin_sweep(world *w, place *p, unsigned n)
{
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    add_files(p, n);
    for (w->n_sent = 0; w->n_sent == 0; edge_collect(w)) {
        fake_clock_advance(EDGE_MEDIA_SWEEP_MS);
        now.mono += EDGE_MEDIA_SWEEP_MS;
        (void)edge_media_gc_turn(p->keep, now);
        uv_run(&p->uv, UV_RUN_DEFAULT);
        assert_true(give_verdict(w, p, now));
        uv_run(&p->uv, UV_RUN_DEFAULT);
    }
    assert_int_equal(w->n_sent, EDGE_MEDIA_QUERIES);
    return now;
}

EDGE_TEST(few_failed_or_lost_queries_do_not_slow_the_scan)
{
    world *w = *state;
    place *p = begin_with_file(w);
    mesh_time now = begin_sweep(w, p, EDGE_MEDIA_CHECKS + 9);
    const mesh_ms next_cycle = now.mono + EDGE_MEDIA_SWEEP_MS;
    w->n_sent--; /* this query is lost */
    (void)fail_some(w, p, 0, FAULT_NONE, now);
    now.mono += EDGE_MEDIA_QUERIES_MS;
    (void)edge_media_gc_turn(p->keep, now);
    assert_int_equal(edge_collect(w), EDGE_MEDIA_QUERIES);
    (void)fail_some(w, p, 1, FAULT_UNAVAILABLE, now);
    edge_collect(w);
    assert_int_equal(confirm_all(w, p, now), EDGE_MEDIA_CHECKS - 2 * EDGE_MEDIA_QUERIES);
    assert_int_equal(edge_media_gc_turn(p->keep, now), next_cycle);
    uv_run(&p->uv, UV_RUN_DEFAULT);
    assert_int_equal(edge_collect(w), 10);
}

EDGE_TEST(outage_ends_the_sweeps_of_a_cycle)
{
    world *w = *state;
    place *p = begin_with_file(w);
    const mesh_time now = begin_sweep(w, p, EDGE_MEDIA_CHECKS + 9);
    do {
        (void)fail_some(w, p, EDGE_MEDIA_QUERIES / 2, FAULT_UNAVAILABLE, now);
    } while (edge_collect(w) > 0);
    uv_run(&p->uv, UV_RUN_DEFAULT);
    assert_int_equal(edge_media_gc_turn(p->keep, now), now.mono + EDGE_MEDIA_SWEEP_MS);
}

EDGE_TEST(shed_queries_are_retried_after_a_pause_and_skip_no_file)
{
    world *w = *state;
    place *p = begin_with_file(w);
    mesh_time now = begin_sweep(w, p, 2 * EDGE_MEDIA_QUERIES + 2);
    assert_int_equal(fail_some(w, p, 3, FAULT_BUSY, now), now.mono + EDGE_MEDIA_BACKOFF_MS);
    assert_int_equal(edge_collect(w), 0);
    now.mono += EDGE_MEDIA_BACKOFF_MS;
    (void)edge_media_gc_turn(p->keep, now);
    assert_int_equal(edge_collect(w), 3);
    (void)fail_some(w, p, 0, FAULT_NONE, now);
    assert_int_equal(edge_collect(w), EDGE_MEDIA_QUERIES);

    now.mono += EDGE_MEDIA_SWEEP_MS; /* the overload outlasts the cycle */
    (void)fail_some(w, p, EDGE_MEDIA_QUERIES, FAULT_BUSY, now);
    uv_run(&p->uv, UV_RUN_DEFAULT);
    assert_int_equal(run_scan(w, p, now), EDGE_MEDIA_QUERIES);
    assert_int_equal(confirm_all(w, p, now), EDGE_MEDIA_QUERIES + 3);
}

EDGE_TEST(file_is_kept_if_the_proof_of_ownership_is_outdated)
{
    world *w = *state;
    place *p = begin_with_file(w);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    for (int i = 0; i < 6; i++, now.wall += DAY, now.mono += DAY) {
        assert_int_equal(run_scan(w, p, now), 1);
        fake_clock_advance(EDGE_MEDIA_VERDICT_MS);
        respond(w, p, -1, now);
    }
    assert_true(is_there(p));
}

/* Starts to check a file with four batches of references. The verdict expires during the second, `late_ms` ago. */
static place *begin_long_check(world *w, mesh_time now, mesh_ms late_ms)
{
    place *p = begin_with_file(w);
    for (int i = 1; i < 4 * EDGE_MEDIA_USES; i++) {
        add_reference(p, i);
    }
    assert_int_equal(run_scan(w, p, now), EDGE_MEDIA_USES);
    respond(w, p, -1, now);
    assert_int_equal(edge_collect(w), EDGE_MEDIA_USES);
    fake_clock_advance(EDGE_MEDIA_VERDICT_MS + late_ms);
    respond(w, p, -1, now);
    assert_int_equal(edge_collect(w), 0);
    return p;
}

/* Runs the scan until it sends queries. Returns the message of the first. */
static int next_queried(world *w, place *p, mesh_time now)
{
    assert_int_equal(run_scan(w, p, now), EDGE_MEDIA_USES);
    return atoi(w->sent[0].msg->file_ask->client_msg_id);
}

EDGE_TEST(check_of_a_much_forwarded_file_continues_under_the_next_verdict)
{
    world *w = *state;
    const mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    place *p = begin_long_check(w, now, 0);
    assert_int_equal(next_queried(w, p, now), EDGE_MEDIA_USES);
    for (int batch = 1; batch < 4; batch++) {
        respond(w, p, -1, now);
        assert_int_equal(edge_collect(w), batch < 3 ? EDGE_MEDIA_USES : 0);
    }
    assert_false(edge_media_usage_is_needed(edge_media_get_dir(p->media), ID, now.wall));
}

EDGE_TEST(check_of_a_file_starts_over_after_an_outage)
{
    world *w = *state;
    const mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    place *p = begin_long_check(w, now, EDGE_MEDIA_VERDICT_MS);
    assert_int_equal(next_queried(w, p, now), 0);
}

EDGE_TEST(check_of_a_file_starts_over_after_a_dispute)
{
    world *w = *state;
    const mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    place *p = begin_long_check(w, now, 0);
    p->ownership = MESH_OWNER(DISPUTED);
    assert_int_equal(run_scan(w, p, now), 0);
    p->ownership = MESH_OWNER(OWNED);
    assert_int_equal(next_queried(w, p, (mesh_time){ now.mono + DAY, now.wall + DAY }), 0);
}

/* The clock jumps ahead by a year and stays there. */
EDGE_TEST(clock_jump_deletes_nothing_for_three_days)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "media.keep_days", "30"), MESH_OK);
    place *p = begin_with_file(w);
    mesh_time now = { .mono = w->now.mono + 1, .wall = edge_media_id_created_at(ID) };
    assert_int_equal(run_scan(w, p, now), 0);
    for (int i = 0; i < 3; i++) {
        now = (mesh_time){ now.mono + DAY, now.wall + (i == 0 ? 365 : 1) * DAY };
        if (run_scan(w, p, now) > 0) {
            respond(w, p, 0, now);
        }
        assert_true(is_there(p));
    }
    now = (mesh_time){ now.mono + 2 * DAY, now.wall + 2 * DAY };
    assert_int_equal(run_scan(w, p, now), 0);
    assert_false(is_there(p)); /* after three days, the new time is trusted and the file has expired */
}

/* The store does not respond if the message's shard or the whole cluster is down. That must not be mistaken for a
 * deleted message. */
EDGE_TEST(file_is_kept_if_the_store_does_not_respond)
{
    world *w = *state;
    place *p = begin_with_file(w);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    for (int i = 0; i < 6; i++, now.wall += DAY, now.mono += DAY) {
        assert_int_equal(run_scan(w, p, now), 1);
        (void)edge_media_gc_turn(p->keep, (mesh_time){ now.mono + EDGE_MEDIA_QUERY_MS + DAY, now.wall });
        uv_run(&p->uv, UV_RUN_ONCE);
    }
    assert_true(is_there(p));
    now.wall -= DAY;
    assert_int_equal(run_scan(w, p, now), 0); /* the file is not checked again until the next day */
}

EDGE_TEST(expired_file_is_kept_until_the_cluster_owns_the_store)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "media.keep_days", "1"), MESH_OK);
    place *p = begin_with_file(w);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    p->ownership = MESH_OWNER(DISPUTED);
    assert_int_equal(run_scan(w, p, now), 0);
    assert_true(is_there(p));
    p->ownership = MESH_OWNER(OWNED);
    assert_int_equal(run_scan(w, p, (mesh_time){ now.mono + DAY, now.wall + DAY }), 0);
    assert_false(is_there(p));
}

EDGE_TEST(files_expire_by_the_period_in_force_instead_of_the_setting)
{
    world *w = *state;
    Mesh__RetentionPeriod period = MESH__RETENTION_PERIOD__INIT;
    assert_int_equal(mesh_conf_set(w->conf, "media.keep_days", "1"), MESH_OK);
    place *p = begin_with_file(w);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    p->period = &period;
    assert_int_equal(run_scan(w, p, now), 1);
    respond(w, p, 0, now);
    assert_true(is_there(p));
    period.days = 1;
    assert_int_equal(run_scan(w, p, (mesh_time){ now.mono + DAY, now.wall + DAY }), 0);
    assert_false(is_there(p));
}

EDGE_TEST(first_claim_needs_a_file_whose_message_is_known)
{
    world *w = *state;
    place *p = begin_with_file(w);
    p->ownership = MESH_OWNER(UNCLAIMED);
    assert_int_equal(unlinkat(edge_media_get_dir(p->media)->fd, MESH_OWNER_NAME, 0), 0);
    for (int stored = -1; stored <= 0; stored++) {
        assert_int_equal(run_scan(w, p, w->now), 1);
        respond(w, p, stored, w->now);
        assert_true(give_verdict(w, p, w->now));
        uv_run(&p->uv, UV_RUN_ONCE);
        assert_int_equal(p->found, stored == 0);
    }
}

/* Returns true if the edge checks its ownership without waiting. Shard 0 then responds with `state`. */
static bool checks_at_once(world *w, place *p, Mesh__OwnerState state)
{
    p->ownership = state;
    (void)edge_media_gc_turn(p->keep, w->now);
    uv_run(&p->uv, UV_RUN_DEFAULT);
    bool checks = give_verdict(w, p, w->now);
    uv_run(&p->uv, UV_RUN_DEFAULT);
    return checks;
}

/* Two edges start together, and the other one's claim is confirmed between this one's second read and its check. */
EDGE_TEST(missing_claim_is_read_once_more)
{
    world *w = *state;
    place *p = begin(w);
    assert_true(checks_at_once(w, p, MESH_OWNER(CLAIMING)));
    assert_true(checks_at_once(w, p, MESH_OWNER(MISSING)));
    assert_true(checks_at_once(w, p, MESH_OWNER(MISSING)));
    assert_false(checks_at_once(w, p, MESH_OWNER(MISSING)));
}

/* Stalls the garbage collection scan. Each subdirectory gets a file whose usage record is a FIFO without a writer, so
 * reading the record blocks. */
static void block(const edge_media_dir *dir)
{
    for (unsigned subdir = 0; subdir < EDGE_MEDIA_SUBDIRS; subdir++) {
        char id[EDGE_MEDIA_ID + 1], name[EDGE_MEDIA_NAME_SIZE];
        snprintf(id, sizeof id, "%.30s%02x", ID, subdir);
        snprintf(name, sizeof name, "%02x", subdir);
        assert_int_equal(mkdirat(dir->fd, name, 0700), 0);
        edge_media_dir_path(id, "", name);
        close(openat(dir->fd, name, O_CREAT | O_WRONLY, 0600));
        edge_media_dir_path(id, EDGE_MEDIA_NAMED, name);
        assert_int_equal(mkfifoat(dir->fd, name, 0600), 0);
    }
}

static void unblock(const edge_media_dir *dir)
{
    int fds[EDGE_MEDIA_SUBDIRS];
    for (unsigned subdir = 0; subdir < EDGE_MEDIA_SUBDIRS; subdir++) {
        char id[EDGE_MEDIA_ID + 1], name[EDGE_MEDIA_NAME_SIZE];
        snprintf(id, sizeof id, "%.30s%02x", ID, subdir);
        edge_media_dir_path(id, EDGE_MEDIA_NAMED, name);
        fds[subdir] = openat(dir->fd, name, O_RDWR | O_NONBLOCK);
        assert_int_equal(unlinkat(dir->fd, name, 0), 0);
    }
    for (unsigned subdir = 0; subdir < EDGE_MEDIA_SUBDIRS; subdir++) {
        close(fds[subdir]);
    }
}

/* A client gets no ack for a message until its files are marked as used, so marking must not wait for a garbage
 * collection scan. */
EDGE_TEST(files_are_marked_while_a_scan_is_stalled)
{
    world *w = *state;
    const edge_media_use use = { .id = "00000000000000000000000000000000", .chat = { "default/c1" } };
    const edge_session_id id = login(w);
    send_json(w, id, "{\"id\":8,\"type\":\"send\",\"chat\":\"c1\",\"client_msg_id\":\"m\",\"body\":\"b\"}");
    edge_request *r = edge_pending_find(w->core, edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->corr);
    place *p = begin(w);
    const edge_media_dir *dir = edge_media_get_dir(p->media);
    block(dir);
    mesh_time now = { .mono = w->now.mono, .wall = mesh_clock_now().wall + 365 * DAY };
    (void)edge_media_gc_turn(p->keep, now);
    uv_run(&p->uv, UV_RUN_ONCE);
    assert_true(give_verdict(w, p, now));
    r->n_unmarked++;
    assert_true(edge_media_marks_add(w->core->marks, &use, r->corr, "default/alice", NULL));
    bool is_marked = false;
    for (int i = 0; i < 4000 && !is_marked; i++) {
        (void)edge_media_gc_turn(p->keep, now);
        uv_run(&p->uv, UV_RUN_NOWAIT);
        usleep(5000);
        is_marked = faccessat(dir->fd, "00/00000000000000000000000000000000.named", F_OK, 0) == 0;
    }
    unblock(dir);
    assert_true(is_marked);
}

/* A host without a battery-backed clock starts in 1970. If other edges share its media directory, a new file must get
 * the later time that they have recorded there. */
EDGE_TEST(new_file_uses_the_shared_clock_if_the_local_one_is_behind)
{
    world *w = *state;
    char ref[EDGE_MEDIA_REF_SIZE], id[EDGE_MEDIA_ID + 1];
    place *p = begin(w);
    const mesh_ms now = w->now.wall;
    /* another edge records the correct time */
    assert_int_equal(edge_media_clock_now(edge_media_get_dir(p->media), 0, now), now);
    edge_session_id alice = login(w);
    w->now.wall = DAY;
    (void)edge_media_gc_turn(p->keep, w->now);
    uv_run(&p->uv, UV_RUN_ONCE);
    edge_collect(w);
    w->now.mono += 5000;
    send_json(w, alice, "{\"id\":5,\"type\":\"upload\",\"to\":\"bob\",\"content_type\":\"image/png\",\"size\":9}");
    const char *output = strstr(read_output(w, alice), "parley:");
    assert_non_null(output);
    snprintf(ref, sizeof ref, "%s", output);
    assert_true(edge_media_ref_id(ref, id));
    assert_int_equal(edge_media_id_created_at(id) / 1000, (now + 5000) / 1000);
}
