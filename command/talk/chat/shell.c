/* The I/O shell of `parley chat`. See shell.h. */
#include "command/talk/chat/shell.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "command/node/args.h"
#include "command/talk/chat/chat.h"
#include "command/talk/chat/json_mode.h"
#include "command/talk/chat/transfer.h"
#include "command/talk/term/draw.h"
#include "command/talk/term/line_editor.h"
#include "mesh/base/alloc.h"
#include "mesh/base/num.h"
#include "mesh/os/loop.h"

#define WAITING_MAX 1000 /* Input is paused while this many requests are pending. */
#define LINE_MAX_BYTES (400u * 1024)
/* Maximum length of an input line with --json. It has room for LINE_MAX_BYTES of text after JSON escaping. */
#define JSON_MAX_BYTES (1280u * 1024)
#define END_WAIT_MS 30000 /* how long to wait for pending responses after the end of input */

typedef struct shell {
    mesh_loop *loop;
    talk_chat *chat;     /* set in text mode */
    talk_json_mode *bot; /* set with --json */
    client_session *session;
    const client_url *url;
    talk_transfer *transfer; /* the running upload or download, or NULL */
    mesh_buf in;
    bool watched; /* stdin can be polled: it is a terminal or a pipe, not a file */
    bool watching;
    talk_line_editor *edit; /* NULL if not on a terminal */
    bool begun;             /* the first line has been read */
    bool eof;
    bool ended;  /* all input was processed, or the user entered /quit */
    bool failed; /* some input was discarded */
    mesh_ms end_at;
    mesh_ms linger;
    bool json;
    bool text_only;      /* no input line is a command */
    const char *to_open; /* the chat of --chat, until it is open or has failed to open */
    bool opening;        /* that chat has been requested */
    bool rejects_input;  /* text_only is set without --chat, so a line can be neither sent nor run */
    int abort_code;      /* if not 0, the client exits with this status before it has processed any line */
    talk_state_file *state;
    uv_poll_t poll;
    uv_signal_t resumed, resized;
} shell;

/* ---- output ---- */

/* Exits the process after a write error. If the client kept running, it would acknowledge messages that it had failed
 * to print. */
static void exit_on_write_error(shell *sh, const char *what)
{
    int error = errno;
    talk_line_editor_destroy(&sh->edit);
    fprintf(stderr, "parley: cannot write %s: %s\n", what, strerror(error));
    exit(1);
}

static void print(void *arg, const char *text)
{
    shell *sh = arg;
    if (sh->edit) {
        talk_line_editor_print(sh->edit, text);
    } else if (fputs(text, stdout) == EOF || fflush(stdout) != 0) {
        exit_on_write_error(sh, "the output");
    }
}

/* Updates the prompt, which shows the open chat, and the status bar. */
static void set_prompt(const shell *sh)
{
    if (sh->edit) {
        mesh_buf left = { 0 }, above = { 0 };
        talk_chat_put_place(sh->chat, &left);
        mesh_buf_put(&left, "> ", 3); /* includes the terminating NUL */
        talk_chat_put_bar(sh->chat, &above);
        mesh_buf_put(&above, "", 1);
        talk_line_editor_set_prompt(sh->edit, (const char *)left.data, (const char *)above.data);
        mesh_buf_fini(&left);
        mesh_buf_fini(&above);
    }
}

static void complete(void *arg, const char *text, mesh_buf *out, mesh_buf *choices)
{
    const shell *sh = arg;
    talk_chat_complete(sh->chat, text, out, choices);
}

static void transfer(void *arg, const talk_file_job *job)
{
    shell *sh = arg;
    sh->transfer = talk_transfer_start(mesh_loop_uv(sh->loop), sh->url, job);
}

static void stored(void *arg, client_cursor cursor)
{
    shell *sh = arg;
    if (!talk_state_file_set_cursor(sh->state, cursor)) {
        exit_on_write_error(sh, "the state file");
    }
}

static void hello(void *arg, uint64_t attempt)
{
    shell *sh = arg;
    if (!talk_state_file_set_attempt(sh->state, attempt)) {
        exit_on_write_error(sh, "the state file");
    }
}

/* ---- input ---- */

static void end_input(shell *sh)
{
    if (!sh->ended) {
        if (sh->edit) {
            talk_line_editor_finish(sh->edit);
        }
        sh->ended = true;
        sh->end_at = mesh_clock_now().mono + sh->linger;
        if (sh->edit && (sh->transfer || client_session_waiting(sh->session) > 0)) {
            print(sh, "(waiting for the server to acknowledge pending requests; press Ctrl+C to exit now)\n");
        }
    }
}

static bool is_busy(const shell *sh, size_t line)
{
    return client_session_waiting(sh->session) >= WAITING_MAX ||
           (sh->chat && talk_chat_busy(sh->chat, (mesh_slice){ sh->in.data, line }));
}

static void take_line(shell *sh, char *line, size_t n)
{
    for (char *nul; (nul = memchr(line, '\0', n));) {
        /* A NUL would silently truncate the line. Replace it with an invalid UTF-8 byte, so that the line is
         * rejected. */
        *nul = '\xff';
    }
    for (char *at = line; sh->edit && (at = strchr(at, TALK_DRAW_BREAK));) {
        *at = '\n';
    }
    if (sh->bot) {
        talk_json_mode_line(sh->bot, (mesh_slice){ (const uint8_t *)line, n });
    } else if (!talk_chat_line(sh->chat, line)) {
        sh->linger = 0;
        end_input(sh);
    }
}

/* Skips the UTF-8 byte order mark that Windows programs write before the first line. */
static void skip_bom(shell *sh)
{
    if (!sh->begun && memchr(sh->in.data, '\n', sh->in.size)) {
        sh->begun = true;
        mesh_buf_shift(&sh->in, sh->in.size > 3 && memcmp(sh->in.data, "\xef\xbb\xbf", 3) == 0 ? 3 : 0);
    }
}

/* Skips empty lines, and ends the client at any other. It does not wait for the server. */
static void reject_lines(shell *sh)
{
    while (sh->in.size > 0 && (sh->in.data[0] == '\r' || sh->in.data[0] == '\n')) {
        mesh_buf_shift(&sh->in, 1);
    }
    if (sh->in.size > 0 && sh->abort_code == 0) {
        sh->abort_code = CMD_EXIT_USAGE;
        cmd_args_fail("piped input needs --chat CHAT to send it as text, or --commands to run its commands, such as "
                      "/open; nothing was sent");
    }
}

/* A pipeline ends if its chat cannot be opened, or an endless producer would lose every line without an exit status. */
static void open_first_chat(shell *sh)
{
    if (sh->to_open == NULL || talk_chat_busy(sh->chat, (mesh_slice){ 0 })) {
        return;
    }
    if (!sh->opening) {
        sh->opening = true;
        talk_chat_open_named(sh->chat, sh->to_open);
        if (talk_chat_busy(sh->chat, (mesh_slice){ 0 })) {
            return;
        }
    }
    if (!sh->edit && !talk_chat_is_open(sh->chat)) {
        sh->abort_code = 1;
        cmd_args_fail("--chat: cannot open '%s'; nothing was sent", sh->to_open);
    }
    sh->to_open = NULL;
}

static void take_lines(shell *sh)
{
    uint8_t *newline;
    if (sh->in.size > 0) {
        skip_bom(sh);
    }
    if (sh->rejects_input && sh->begun) {
        reject_lines(sh);
    }
    open_first_chat(sh);
    while (!sh->ended && sh->abort_code == 0 && sh->in.size > 0 &&
           (newline = memchr(sh->in.data, '\n', sh->in.size)) != NULL &&
           !is_busy(sh, (size_t)(newline + 1 - sh->in.data))) {
        size_t size = (size_t)(newline - sh->in.data);
        size_t n = size > 0 && newline[-1] == '\r' ? size - 1 : size;
        sh->in.data[n] = '\0';
        take_line(sh, (char *)sh->in.data, n);
        mesh_buf_shift(&sh->in, size + 1);
    }
    if (sh->eof && sh->in.size == 0 && (sh->to_open == NULL || sh->edit)) {
        end_input(sh);
    }
}

static void end_of_input(shell *sh)
{
    if (sh->edit) {
        talk_line_editor_finish(sh->edit);
    }
    sh->eof = true;
    sh->end_at = mesh_clock_now().mono + END_WAIT_MS;
}

static void read_input(shell *sh)
{
    if (sh->edit) {
        if (!talk_line_editor_read(sh->edit, &sh->in)) {
            end_of_input(sh);
            return;
        }
        char first = talk_line_editor_first(sh->edit);
        if (talk_line_editor_lost_focus(sh->edit)) {
            talk_chat_set_away(sh->chat);
        } else {
            talk_chat_set_active(sh->chat, mesh_clock_now().mono);
        }
        talk_chat_typing(sh->chat, first != '\0' && first != '/', mesh_clock_now().mono);
        return;
    }
    ssize_t n = read(STDIN_FILENO, mesh_buf_grow(&sh->in, 4096), 4096);
    sh->in.size -= 4096 - (n > 0 ? (size_t)n : 0);
    if (n < 0 && (errno == EINTR || errno == EAGAIN)) {
        return;
    }
    if (n <= 0) {
        end_of_input(sh);
    }
    if (sh->eof && sh->in.size > 0 && sh->in.data[sh->in.size - 1] != '\n') {
        mesh_buf_put(&sh->in, "\n", 1); /* terminate the last line */
    }
}

static size_t line_max(const shell *sh)
{
    return sh->json ? JSON_MAX_BYTES : LINE_MAX_BYTES;
}

/* Stops reading input if a line has reached the maximum length and still has no newline. */
static void end_endless_line(shell *sh)
{
    if (!sh->edit && !sh->eof && sh->in.size >= line_max(sh) && !memchr(sh->in.data, '\n', sh->in.size)) {
        cmd_args_fail("an input line exceeds the limit of %zu bytes; it and all later lines were not sent",
                      line_max(sh));
        mesh_buf_clear(&sh->in);
        sh->eof = sh->failed = true;
    }
}

static void on_stdin(uv_poll_t *poll, int status, int events)
{
    (void)status;
    (void)events;
    read_input(poll->data);
}

static void watch_input(shell *sh, bool want)
{
    if (sh->watched && want != sh->watching) {
        sh->watching = want;
        if (want) {
            uv_poll_start(&sh->poll, UV_READABLE, on_stdin);
        } else {
            uv_poll_stop(&sh->poll);
        }
    }
}

static void on_terminal(uv_signal_t *signal, int number)
{
    const shell *sh = signal->data;
    if (sh->edit && number == SIGCONT) {
        talk_line_editor_resumed(sh->edit);
    } else if (sh->edit) {
        talk_line_editor_resized(sh->edit);
    }
}

static void watch_terminal(shell *sh, uv_signal_t *signal, int number)
{
    uv_signal_init(mesh_loop_uv(sh->loop), signal);
    signal->data = sh;
    uv_signal_start(signal, on_terminal, number);
}

/* ---- event loop ---- */

static bool finished(const shell *sh, mesh_ms now)
{
    if (sh->abort_code != 0 || mesh_loop_stopping() || client_session_state(sh->session) == CLIENT_STOPPED) {
        return true;
    }
    if (sh->eof && !sh->ended && now >= sh->end_at) {
        return true; /* Timed out: input has ended, but some lines are still blocked by unanswered requests. */
    }
    bool waiting = client_session_waiting(sh->session) > 0 && now < sh->end_at + END_WAIT_MS;
    return sh->ended && now >= sh->end_at && !waiting;
}

static mesh_ms turn(void *arg, mesh_time now)
{
    shell *sh = arg;
    if (!sh->session) {
        return MESH_NEVER; /* There is nothing to do during startup and shutdown. */
    }
    talk_transfer_poll(&sh->transfer, sh->chat);
    bool room = client_session_waiting(sh->session) < WAITING_MAX && !sh->eof && sh->in.size < line_max(sh);
    watch_input(sh, room);
    if (!sh->watched && room) {
        read_input(sh);
    }
    end_endless_line(sh);
    take_lines(sh);
    mesh_ms next = MESH_NEVER;
    if (sh->chat) {
        set_prompt(sh);
        talk_chat_flush(sh->chat);
        next = talk_chat_turn(sh->chat, now.mono);
    }
    /* While a transfer is running, keep postponing end_at, so that the timeouts that follow the end of input do not
     * interrupt the transfer. */
    if (sh->transfer) {
        mesh_ms end_at = now.mono + (sh->ended ? 1 : END_WAIT_MS);
        sh->end_at = end_at > sh->end_at ? end_at : sh->end_at;
        next = mesh_earlier(next, now.mono + 1000);
    }
    if (finished(sh, now.mono)) {
        mesh_loop_stop(sh->loop);
    }
    if (!sh->watched && !sh->eof) {
        return room ? now.mono : now.mono + 10; /* libuv cannot poll a regular file, so stdin is read on a timer. */
    }
    return sh->ended ? mesh_earlier(next, now.mono + 20) : next;
}

static client_conn *begin(shell *sh, client_socket *cs, const client_url *url, const client_session_conf *conf)
{
    client_conn *conn;
    if (sh->json) {
        const talk_json_mode_conf bot = { .print = print, .stored = stored, .hello = hello, .arg = sh };
        sh->bot = talk_json_mode_new(&bot);
        conn = client_socket_open(cs, url, NULL, conf, talk_json_mode_handler(), sh->bot);
        talk_json_mode_set_session(sh->bot, client_conn_session(conn));
    } else {
        sh->edit = isatty(STDIN_FILENO) && isatty(STDOUT_FILENO) ? talk_line_editor_new(complete, "/more", sh) : NULL;
        const talk_chat_conf chat = { .tty = sh->edit != NULL,
                                      .text_only = sh->text_only,
                                      .print = print,
                                      .stored = stored,
                                      .hello = hello,
                                      .measure = talk_transfer_measure,
                                      .transfer = transfer,
                                      .arg = sh };
        sh->chat = talk_chat_new(&chat);
        conn = client_socket_open(cs, url, NULL, conf, talk_chat_handler(), sh->chat);
        talk_chat_set_session(sh->chat, client_conn_session(conn));
    }
    sh->session = client_conn_session(conn);
    return conn;
}

/* Returns true if every input line succeeded. Otherwise prints a summary of the failures on stderr. In interactive
 * mode, rejected lines do not count as failures, because the user has already seen the errors. */
static bool report_outcome(const shell *sh, bool interactive)
{
    size_t waiting = client_session_waiting(sh->session), unsent = 0;
    for (size_t i = 0; i < sh->in.size && !sh->ended; i++) {
        unsent += sh->in.data[i] == '\n';
    }
    unsigned refused = sh->bot ? talk_json_mode_failed(sh->bot) : interactive ? 0 : talk_chat_failed(sh->chat);
    if (unsent > 0) {
        cmd_args_fail("%zu lines were not sent", unsent);
    }
    if (waiting > 0) {
        cmd_args_fail("%zu requests received no response", waiting);
    }
    if (refused > 0) {
        cmd_args_fail("%u %s rejected", refused, refused == 1 ? "line was" : "lines were");
    }
    if (sh->transfer) {
        cmd_args_fail("a file transfer was interrupted");
    }
    return !sh->failed && !sh->transfer && unsent == 0 && waiting == 0 && refused == 0 &&
           client_session_state(sh->session) != CLIENT_STOPPED && (!sh->eof || sh->ended);
}

static int talk(shell *sh, const client_url *url, const client_session_conf *conf)
{
    client_socket *cs;
    sh->url = url;
    sh->loop = mesh_loop_new(turn, sh);
    if (client_socket_new(mesh_loop_uv(sh->loop), 16, &cs) != MESH_OK) {
        mesh_loop_destroy(&sh->loop);
        cmd_args_fail("cannot initialize libwebsockets");
        return 1;
    }
    client_conn *conn = begin(sh, cs, url, conf);
    sh->watched = uv_poll_init(mesh_loop_uv(sh->loop), &sh->poll, STDIN_FILENO) == 0;
    sh->poll.data = sh;
    watch_terminal(sh, &sh->resumed, SIGCONT);
    watch_terminal(sh, &sh->resized, SIGWINCH);
    mesh_loop_run(sh->loop);

    bool interactive = sh->edit != NULL;
    talk_line_editor_destroy(&sh->edit);
    int code = sh->abort_code;
    if (code == 0 && !report_outcome(sh, interactive)) {
        code = 1;
    }
    talk_chat_destroy(&sh->chat);
    talk_json_mode_destroy(&sh->bot);
    sh->session = NULL;
    client_conn_close(&conn);
    if (sh->watched) {
        uv_close((uv_handle_t *)&sh->poll, NULL);
    }
    uv_close((uv_handle_t *)&sh->resumed, NULL);
    uv_close((uv_handle_t *)&sh->resized, NULL);
    talk_transfer_destroy(&sh->transfer);
    client_socket_destroy(&cs);
    mesh_buf_fini(&sh->in);
    mesh_loop_destroy(&sh->loop);
    return code;
}

int talk_shell_run(const talk_shell_conf *conf)
{
    shell sh = { .json = conf->json, .linger = conf->linger, .state = conf->state, .to_open = conf->chat };
    sh.text_only = !conf->json && !conf->commands && !isatty(STDIN_FILENO);
    sh.rejects_input = sh.text_only && conf->chat == NULL;
    return talk(&sh, conf->url, conf->session);
}
