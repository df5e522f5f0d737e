/* `parley console`: serves a local web dashboard that shows the cluster's health, the reported messages, and a
 * user's sessions and notifications. The dashboard (web/console/) polls this server, which fetches the data over node
 * links with the operator key. With --moderate, it also closes reports.
 *
 * libmicrohttpd runs without its own thread. Requests are handled one at a time in the main loop, because the links
 * must be used from a single thread. */
#include <arpa/inet.h>
#include <errno.h>
#include <microhttpd.h>
#include <netinet/in.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/args.h"
#include "command/operator/directory.h"
#include "command/operator/message_why.h"
#include "command/operator/operator.h"
#include "command/operator/push_why.h"
#include "command/operator/report_names.h"
#include "command/operator/report_review.h"
#include "command/operator/reports.h"
#include "command/operator/sessions.h"
#include "command/operator/view.h"
#include "mesh/admin/admin.h"
#include "mesh/alloc.h"
#include "mesh/id.h"
#include "mesh/loop.h"

#define WAIT_MS 50 /* how long to wait for an HTTP request before servicing the links */
#define CONNECTIONS 16
#define IDLE_S 5 /* a connection without traffic is then closed */
#define KEY_BYTES 16
#define SECRET_SIZE (2 * KEY_BYTES + 1)
#define REQUEST_MS 5000 /* how long to retry a request to a shard */
#define TENANTS_PATH "/list/tenants"
#define USERS_PATH "/list/users"
#define CHATS_PATH "/list/chats"
#define PHOTO_PATH "/report/photo"
#define CLOSE_PATH "/report/close" /* the only path that changes anything, and the only one for POST */

/* Defines `name` as the contents of a file, NUL-terminated. */
#define EMBED(name, path)                                                                                              \
    extern const char name[];                                                                                          \
    __asm__(".section .rodata\n.global " #name "\n" #name ":\n.incbin \"" path "\"\n.byte 0\n.previous\n")

EMBED(cmd_console_index, "web/console/index.html");
EMBED(cmd_console_theme_css, "web/app/theme.css");
EMBED(cmd_console_app_css, "web/app/style.css");
EMBED(cmd_console_icon, "web/app/icon.svg");
EMBED(cmd_console_css, "web/console/console.css");
EMBED(cmd_console_main, "web/console/main.js");
EMBED(cmd_console_charts, "web/console/charts.js");
EMBED(cmd_console_directory, "web/console/directory.js");
EMBED(cmd_console_dom, "web/console/dom.js");
EMBED(cmd_console_figures, "web/console/figures.js");
EMBED(cmd_console_message, "web/console/message.js");
EMBED(cmd_console_reports, "web/console/reports.js");
EMBED(cmd_console_review, "web/console/review.js");
EMBED(cmd_console_server, "web/console/server.js");
EMBED(cmd_console_tables, "web/console/tables.js");
EMBED(cmd_console_texts, "web/console/texts.js");

/* The static files of the dashboard. They hold no cluster data, so a request for them needs no secret (console.key). */
typedef struct page_file {
    const char *path, *type, *text;
} page_file;

static const page_file page_files[] = {
    { "/", "text/html; charset=utf-8", cmd_console_index },
    { "/theme.css", "text/css", cmd_console_theme_css },
    { "/app.css", "text/css", cmd_console_app_css },
    { "/icon.svg", "image/svg+xml", cmd_console_icon },
    { "/console.css", "text/css", cmd_console_css },
    { "/main.js", "text/javascript", cmd_console_main },
    { "/charts.js", "text/javascript", cmd_console_charts },
    { "/directory.js", "text/javascript", cmd_console_directory },
    { "/dom.js", "text/javascript", cmd_console_dom },
    { "/figures.js", "text/javascript", cmd_console_figures },
    { "/message.js", "text/javascript", cmd_console_message },
    { "/tables.js", "text/javascript", cmd_console_tables },
    { "/texts.js", "text/javascript", cmd_console_texts },
    { "/reports.js", "text/javascript", cmd_console_reports },
    { "/review.js", "text/javascript", cmd_console_review },
    { "/server.js", "text/javascript", cmd_console_server },
};

typedef struct console {
    cmd_operator *op;
    const char *const *texts; /* metrics of each node from the last poll; borrowed from op */
    /* A random secret that every request for data must include. It is part of the dashboard URL printed at startup, and
     * keeps other users on this host from reading the cluster's data. */
    char key[SECRET_SIZE];
    /* A second secret, for actions, the lists of tenants, users and chats, and messages that were not reported. The
     * operator pastes it into the page. It is in no URL, because other users can read a URL in the browser's command
     * line. */
    char code[SECRET_SIZE];
    bool moderates;
    const char *data;   /* the data directory */
    const char *tenant; /* the tenant or family whose reports, users and chats are listed; NULL for all */
    cmd_user requests;  /* owns op */
} console;

/* ---- dashboard endpoints ---- */

static void put_cluster(console *c, mesh_buf *out)
{
    c->texts = cmd_operator_poll(c->op);
    cmd_view *view = cmd_view_new(cmd_operator_conf(c->op), c->texts);
    cmd_view_add_blocked(view, cmd_operator_blocked(c->op));
    cmd_view_json(view, out);
    cmd_view_destroy(&view);
}

/* Appends the node metrics from the last poll, and polls only if none are cached. The cache is normally fresh, because
 * the dashboard first requests /cluster, which polls the nodes. */
static void put_metrics(console *c, mesh_buf *out)
{
    size_t n = 0, nodes = mesh_conf_nodes(cmd_operator_conf(c->op));
    c->texts = c->texts != NULL ? c->texts : cmd_operator_poll(c->op);
    mesh_buf *pages = mesh_alloc(nodes * sizeof *pages);
    for (size_t i = 0; i < nodes; i++) {
        if (c->texts[i] != NULL) {
            mesh_buf_puts(&pages[n++], c->texts[i]);
        }
    }
    mesh_admin_merge(pages, n, out);
    for (size_t i = 0; i < n; i++) {
        mesh_buf_fini(&pages[i]);
    }
    free(pages);
}

/* Prepares for requests to the shards. They may poll again, so the metrics are not cached. */
static cmd_user *fresh_requests(console *c)
{
    c->texts = NULL;
    cmd_cluster_poll(&c->requests.cluster);
    return &c->requests;
}

static void put_reports(console *c, mesh_buf *out)
{
    cmd_user *u = fresh_requests(c);
    json_t *root = cmd_reports_json(c->op, u->cluster.view, c->tenant);
    cmd_report_names_add(u, json_object_get(root, "reports"));
    json_object_set_new(root, "read_only", json_boolean(!c->moderates));
    cmd_json_put(&root, out);
}

static void put_push(console *c, const char *user, mesh_buf *out)
{
    char *text = NULL;
    size_t size = 0;
    FILE *to = open_memstream(&text, &size);
    /* Drop the pointer to the cached metrics, because cmd_push_why polls again and frees the old metrics. */
    c->texts = NULL;
    const char *problem = to != NULL ? cmd_push_why(c->op, user, to) : "out of memory";
    if (to != NULL) {
        fclose(to);
        mesh_buf_put(out, text, size);
        free(text);
    }
    mesh_buf_puts(out, problem != NULL ? problem : "");
}

/* Parses the `user` query parameter. An ID without a tenant, such as "bob", belongs to the tenant of --tenant, or else
 * to `default`. */
static bool find_user(const console *c, struct MHD_Connection *connection, mesh_qid *user)
{
    const char *id = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "user");
    if (id != NULL && mesh_qid_valid(id)) {
        snprintf(user->s, sizeof user->s, "%s", id);
        return true;
    }
    return id != NULL && mesh_qid_make(c->tenant != NULL ? c->tenant : "default", id, user) == MESH_OK;
}

/* ---- access ---- */

static bool has_secret(struct MHD_Connection *connection, const char *header, const char *secret)
{
    const char *given = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, header);
    return given != NULL && strlen(given) == strlen(secret) && sodium_memcmp(given, secret, strlen(secret)) == 0;
}

/* Returns false for a request of another site, also if that site's name resolves to this host. Any port is accepted,
 * because a tunnel may change it. */
static bool is_from_own_page(struct MHD_Connection *connection)
{
    static const char *const names[] = { "127.0.0.1", "localhost", "[::1]" };
    static const char scheme[] = "http://";
    const char *host = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Host");
    const char *origin = MHD_lookup_connection_value(connection, MHD_HEADER_KIND, "Origin");
    for (size_t i = 0; host != NULL && i < sizeof names / sizeof *names; i++) {
        size_t n = strlen(names[i]);
        if (strncmp(host, names[i], n) == 0 && (host[n] == ':' || host[n] == '\0')) {
            return origin == NULL ||
                   (strncmp(origin, scheme, strlen(scheme)) == 0 && strcmp(origin + strlen(scheme), host) == 0);
        }
    }
    return false;
}

/* ---- one report ---- */

static const char *argument(struct MHD_Connection *connection, const char *name)
{
    const char *value = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, name);
    return value != NULL ? value : "";
}

static bool parse_number(const char *text, uint64_t *number_p)
{
    char *end;
    errno = 0;
    *number_p = strtoull(text, &end, 10);
    return text[0] >= '0' && text[0] <= '9' && *end == '\0' && errno == 0;
}

/* The body of an error is the name of a text in web/console/texts.js. */
static unsigned reject(mesh_buf *out, unsigned status, const char *name)
{
    mesh_buf_puts(out, name);
    return status;
}

/* Checks the origin and console.code. If it returns false, `out` has the error. */
static bool is_unlocked(const console *c, struct MHD_Connection *connection, mesh_buf *out)
{
    const bool is_own = is_from_own_page(connection);
    if (is_own && has_secret(connection, "X-Console-Code", c->code)) {
        return true;
    }
    mesh_buf_puts(out, is_own ? "wrongCode" : "otherSite");
    return false;
}

/* Handles GET /report/context, GET /report/photo and POST /report/close. */
static unsigned review(console *c, struct MHD_Connection *connection, const char *path, mesh_buf *out)
{
    static const char *const errors[] = {
        [CMD_REVIEW_NO_REPORT] = "noReport",     [CMD_REVIEW_UNAVAILABLE] = "unavailable",
        [CMD_REVIEW_OLD_STORE] = "oldStore",     [CMD_REVIEW_NOT_BANNED] = "notBanned",
        [CMD_REVIEW_NOT_DELETED] = "notDeleted", [CMD_REVIEW_NOT_CLOSED] = "notClosed",
        [CMD_REVIEW_NO_PHOTO] = "noPhoto",
    };
    const bool closes = strcmp(path, CLOSE_PATH) == 0, is_photo = strcmp(path, PHOTO_PATH) == 0;
    uint64_t file = 0;
    cmd_report_ref ref = { .chat = (char *)(uintptr_t)argument(connection, "chat") };
    if (!is_unlocked(c, connection, out)) {
        return 403;
    }
    if (closes && !c->moderates) {
        return reject(out, 403, "readOnly");
    }
    if (!mesh_qid_chat_valid(ref.chat) || !parse_number(argument(connection, "seq"), &ref.seq) ||
        !parse_number(argument(connection, "id"), &ref.id) ||
        (is_photo && !parse_number(argument(connection, "file"), &file))) {
        return reject(out, 400, "noReport");
    }
    cmd_user *u = fresh_requests(c);
    cmd_review_result result;
    if (closes) {
        bool bans = strcmp(argument(connection, "ban"), "on") == 0;
        bool deletes = strcmp(argument(connection, "delete"), "on") == 0;
        result = cmd_report_review_close(u, &ref, bans, deletes);
    } else if (is_photo) {
        result = cmd_report_review_photo(u, &ref, c->data, file, out);
    } else {
        result = cmd_report_review_context(u, &ref, out);
    }
    const bool is_missing = result == CMD_REVIEW_NO_REPORT || result == CMD_REVIEW_NO_PHOTO;
    return result == CMD_REVIEW_OK ? 200 : reject(out, is_missing ? 404 : 503, errors[result]);
}

/* ---- tenants, users and chats ---- */

static mesh_fault read_list(console *c, struct MHD_Connection *connection, const char *path, json_t *page)
{
    const char *tenant = argument(connection, "tenant"), *after = argument(connection, "after");
    if (strcmp(path, TENANTS_PATH) == 0) {
        return cmd_directory_tenants(fresh_requests(c), c->tenant, tenant, after, page);
    }
    if (tenant[0] == '\0') {
        tenant = c->tenant != NULL ? c->tenant : "default";
    }
    if (c->tenant != NULL && !mesh_tenant_matches(c->tenant, tenant)) {
        return FAULT_INVALID;
    }
    const Mesh__ScanTarget target =
        strcmp(path, USERS_PATH) == 0 ? MESH__SCAN_TARGET__SCAN_USERS : MESH__SCAN_TARGET__SCAN_CHATS;
    return cmd_directory_list(fresh_requests(c), tenant, target, after, page);
}

static unsigned put_list(console *c, struct MHD_Connection *connection, const char *path, mesh_buf *out)
{
    if (!is_unlocked(c, connection, out)) {
        return 403;
    }
    json_t *page = json_object();
    const mesh_fault fault = read_list(c, connection, path, page);
    if (fault == FAULT_NONE) {
        cmd_json_put(&page, out);
        return 200;
    }
    json_decref(page);
    if (fault == FAULT_INVALID) {
        return reject(out, 400, "invalidTenant");
    }
    return reject(out, 503, fault == FAULT_UNSUPPORTED ? "noIndex" : "noList");
}

/* ---- one message ---- */

/* Responds with the text of `parley message why`, also for an invalid question. */
static unsigned put_message(console *c, struct MHD_Connection *connection, mesh_buf *out)
{
    if (!is_unlocked(c, connection, out)) {
        return 403;
    }
    const cmd_message_options options = {
        .from = argument(connection, "from"),
        .at = argument(connection, "at"),
        .to = argument(connection, "to"),
        .chat = argument(connection, "chat"),
        .seq = argument(connection, "seq"),
    };
    cmd_message_question question;
    if (!cmd_message_question_parse(&options, c->tenant != NULL ? c->tenant : "default", &question)) {
        mesh_buf_puts(out, question.error);
        return 200;
    }
    if (c->tenant != NULL && !mesh_tenant_matches(c->tenant, question.tenant)) {
        return reject(out, 400, "invalidTenant");
    }
    char *text = NULL;
    size_t size = 0;
    FILE *to = open_memstream(&text, &size);
    if (to == NULL) {
        return 503;
    }
    (void)cmd_message_why_print(fresh_requests(c), &question, to);
    fclose(to);
    mesh_buf_put(out, text, size);
    free(text);
    return 200;
}

/* ---- HTTP ---- */

/* Handles a request for data and returns the HTTP status code. */
static unsigned answer(console *c, struct MHD_Connection *connection, const char *path, mesh_buf *out)
{
    mesh_qid user;
    if (!has_secret(connection, "X-Console-Key", c->key)) {
        mesh_buf_puts(out, "open the URL that `parley console` printed\n");
        return 403;
    }
    if (strcmp(path, "/cluster") == 0) {
        put_cluster(c, out);
    } else if (strcmp(path, "/metrics") == 0) {
        put_metrics(c, out);
    } else if (strcmp(path, "/reports") == 0) {
        put_reports(c, out);
    } else if (strcmp(path, "/report/context") == 0 || strcmp(path, PHOTO_PATH) == 0 || strcmp(path, CLOSE_PATH) == 0) {
        return review(c, connection, path, out);
    } else if (strcmp(path, TENANTS_PATH) == 0 || strcmp(path, USERS_PATH) == 0 || strcmp(path, CHATS_PATH) == 0) {
        return put_list(c, connection, path, out);
    } else if (strcmp(path, "/message") == 0) {
        return put_message(c, connection, out);
    } else if (strcmp(path, "/sessions") != 0 && strcmp(path, "/push") != 0) {
        return 404;
    } else if (!find_user(c, connection, &user)) {
        mesh_buf_puts(out, "invalid user ID\n");
        return 400;
    } else if (strcmp(path, "/sessions") == 0) {
        cmd_sessions(c->op, NULL, user.s, out);
    } else {
        put_push(c, user.s, out);
    }
    return 200;
}

static const page_file *find_file(const char *path)
{
    for (size_t i = 0; i < sizeof page_files / sizeof *page_files; i++) {
        if (strcmp(path, page_files[i].path) == 0) {
            return &page_files[i];
        }
    }
    return NULL;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *connection, const char *path, const char *method,
                                  const char *version, const char *body, size_t *body_size, void **request)
{
    (void)version;
    (void)body;
    (void)body_size;
    (void)request;
    static const char policy[] = "default-src 'none'; style-src 'self'; script-src 'self'; img-src 'self' blob:; "
                                 "connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";
    const page_file *file = find_file(path);
    const char *allowed = strcmp(path, CLOSE_PATH) == 0 ? "POST" : "GET";
    unsigned status = 200;
    mesh_buf text = { 0 };
    if (strcmp(method, allowed) != 0) {
        status = 405;
    } else if (file != NULL) {
        mesh_buf_puts(&text, file->text);
    } else {
        status = answer(arg, connection, path, &text);
    }
    struct MHD_Response *response = MHD_create_response_from_buffer(text.size, text.data, MHD_RESPMEM_MUST_COPY);
    mesh_buf_fini(&text);
    if (response == NULL) {
        return MHD_NO;
    }
    (void)MHD_add_response_header(response, "Content-Type", file != NULL ? file->type : "text/plain");
    (void)MHD_add_response_header(response, "Content-Security-Policy", policy);
    (void)MHD_add_response_header(response, "X-Content-Type-Options", "nosniff");
    (void)MHD_add_response_header(response, "Referrer-Policy", "no-referrer");
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    if (status == 405) {
        (void)MHD_add_response_header(response, "Allow", allowed);
    }
    enum MHD_Result result = MHD_queue_response(connection, status, response);
    MHD_destroy_response(response);
    return result;
}

static void generate_secret(char secret[SECRET_SIZE])
{
    unsigned char bytes[KEY_BYTES];
    randombytes_buf(bytes, sizeof bytes);
    sodium_bin2hex(secret, SECRET_SIZE, bytes, sizeof bytes);
}

static int serve(console *c, uint16_t port)
{
    struct sockaddr_in here = { .sin_family = AF_INET, .sin_port = htons(port) };
    here.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    generate_secret(c->key);
    generate_secret(c->code);
    struct MHD_Daemon *daemon =
        MHD_start_daemon(MHD_NO_FLAG, port, NULL, NULL, on_request, c, MHD_OPTION_SOCK_ADDR, (struct sockaddr *)&here,
                         MHD_OPTION_CONNECTION_LIMIT, (unsigned)CONNECTIONS, MHD_OPTION_CONNECTION_TIMEOUT,
                         (unsigned)IDLE_S, MHD_OPTION_END);
    if (daemon == NULL) {
        cmd_args_fail("cannot listen on port %u: choose another with --port", port);
        return 1;
    }
    const union MHD_DaemonInfo *info = MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_BIND_PORT);
    printf("open  http://127.0.0.1:%u/#%s\n", info != NULL ? info->port : port, c->key);
    fflush(stdout);
    fprintf(stderr, "code  %s  (the page asks for it when you review a report)\n", c->code);
    while (!mesh_loop_stopping()) {
        (void)MHD_run_wait(daemon, WAIT_MS);
        cmd_operator_sleep(c->op, 0);
    }
    MHD_stop_daemon(daemon);
    return 0;
}

int cmd_console_run(int argc, char **argv)
{
    const char *dir = "data", *port = "0", *moderate = NULL, *tenant = NULL;
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { "port", "PORT", "port to listen on at 127.0.0.1 (default: any free port)", &port },
        { "tenant", "TENANT", "list only the data of this tenant or family, and look up bare user IDs in the tenant",
          &tenant },
        { "moderate", NULL, "allow closing reports, deleting their messages and banning the senders", &moderate },
        { 0 },
    };
    const cmd_args args = {
        .usage = "parley console [options]",
        .about =
            "Serves a local web dashboard with live views of nodes, shards, disks, rates and "
            "backlogs, the reported messages, and lookups of a user's sessions, push notifications and deliveries.",
        .options = options
    };
    int status;
    int64_t number;
    console c = { 0 };
    if (cmd_args_parse(&args, argc, argv, &status) < 0) {
        return status;
    }
    if (!cmd_args_number("--port", port, 0, UINT16_MAX, &number) || !cmd_args_tenant_or_family(tenant)) {
        return CMD_EXIT_USAGE;
    }
    if (!cmd_cluster_open(&c.requests.cluster, dir)) {
        return 1;
    }
    c.op = c.requests.cluster.op;
    c.requests.timeout_ms = REQUEST_MS;
    c.requests.corr = (uint64_t)mesh_clock_now().wall << 8;
    c.moderates = moderate != NULL;
    c.data = dir;
    c.tenant = tenant;
    status = serve(&c, (uint16_t)number);
    cmd_cluster_close(&c.requests.cluster);
    return status;
}
