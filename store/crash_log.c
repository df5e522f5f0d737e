/* The signal handler that logs a crash. Danger: everything that it calls must be async-signal-safe, which rules out
 * mesh_log and snprintf. The lookups in mesh/wire/wire.h only search constant tables. */
#include "store/crash_log.h"

#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/alloc.h"
#include "mesh/base/id.h"
#include "mesh/os/log.h"
#include "store/apply/in_progress.h"

#define STACK_BYTES (128 * 1024)
#define WRITE_WAIT_MS 1000 /* an unread pipe must not keep a crashed process alive */

static const struct {
    int number;
    const char *name;
} signals[] = {
    { SIGABRT, "SIGABRT" }, { SIGSEGV, "SIGSEGV" }, { SIGBUS, "SIGBUS" }, { SIGFPE, "SIGFPE" }, { SIGILL, "SIGILL" },
};
#define SIGNALS (sizeof signals / sizeof signals[0])

static struct sigaction previous[SIGNALS];
static _Thread_local void *own_stack;

/* ---- the line ---- */

typedef struct line {
    char text[4096]; /* PIPE_BUF: writes up to this size are never interleaved */
    size_t size;
} line;

static void put_char(line *l, char c)
{
    if (l->size < sizeof l->text) {
        l->text[l->size++] = c;
    }
}

static void put_text(line *l, const char *text)
{
    while (*text != '\0') {
        put_char(l, *text++);
    }
}

static void put_number(line *l, uint64_t number)
{
    char digits[21] = "";
    char *first = &digits[sizeof digits - 1];
    do {
        *--first = (char)('0' + number % 10);
        number /= 10;
    } while (number > 0);
    put_text(l, first);
}

/* Omits an empty ID. The request may be invalid, so any byte that no ID contains becomes a question mark. */
static void put_id(line *l, const char *label, const char *id)
{
    if (id[0] == '\0') {
        return;
    }
    const char *quote = strpbrk(id, "\"\\=") != NULL ? "\"" : "";
    put_text(l, label);
    put_text(l, quote);
    for (size_t i = 0; i < MESH_QID_MAX && id[i] != '\0'; i++) {
        if (id[i] == '"' || id[i] == '\\') {
            put_char(l, '\\');
        }
        put_char(l, (char)(id[i] > ' ' && id[i] <= '~' ? id[i] : '?'));
    }
    put_text(l, quote);
}

static void put_request(line *l, const Mesh__Msg *msg)
{
    const char *user = mesh_msg_body_text(msg, "user");
    const char *chat = mesh_msg_body_text(msg, "chat");
    if (msg->body_case == MESH__MSG__BODY_APPEND && msg->append->entry != NULL) {
        user = msg->append->entry->sender;
        chat = msg->append->entry->chat;
    } else if (user[0] == '\0' && msg->payer != NULL) {
        user = msg->payer->user;
    }
    put_id(l, " type=", mesh_msg_kind_name(msg));
    put_id(l, " user=", user);
    put_id(l, " chat=", chat);
    if (msg->api_key != NULL) {
        put_id(l, " api_key_user=", msg->api_key->user);
    }
}

static void write_line(const char *signal_name, store_in_progress work)
{
    line l = { .size = 0 };
    put_text(&l, "level=error");
    put_id(&l, " node=", mesh_log_node());
    put_text(&l, " event=store_crashed signal=");
    put_text(&l, signal_name);
    if (work.index != 0) {
        put_text(&l, " index=");
        put_number(&l, work.index);
    }
    put_text(&l, work.is_in_request ? " during=request" : " during=entry");
    if (work.request != NULL) {
        put_request(&l, work.request);
    }
    put_text(&l, " next=\"report this bug; if it repeats, see docs/operations/crash-loop.md\"\n");
    if (poll(&(struct pollfd){ .fd = STDERR_FILENO, .events = POLLOUT }, 1, WRITE_WAIT_MS) > 0) {
        const ssize_t n = write(STDERR_FILENO, l.text, l.size);
        (void)n;
    }
}

/* ---- the handler ---- */

static void on_crash(int number, siginfo_t *info, void *context)
{
    (void)context;
    const int error = errno;
    size_t at = 0;
    while (at < SIGNALS - 1 && signals[at].number != number) {
        at++;
    }
    const store_in_progress work = store_in_progress_now;
    /* The bug may have overwritten the request. If reading it faults, this handler runs again and omits it. */
    store_in_progress_now.request = NULL;
    if (work.index != 0 || work.is_in_request) {
        write_line(signals[at].name, work);
    }
    store_in_progress_now = (store_in_progress){ 0 }; /* the previous handler may call abort() */
    (void)sigaction(number, &previous[at], NULL);
    if (info->si_code <= 0) {
        (void)raise(number); /* unlike a faulting instruction, a signal from a process does not recur */
    }
    errno = error;
}

static void install(void)
{
    struct sigaction action = { .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_NODEFER };
    action.sa_sigaction = on_crash;
    sigemptyset(&action.sa_mask);
    for (size_t i = 0; i < SIGNALS; i++) {
        (void)sigaction(signals[i].number, &action, &previous[i]);
    }
}

void store_crash_log_start(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    stack_t stack;
    /* A sanitizer gives each thread a signal stack of its own. */
    if (sigaltstack(NULL, &stack) == 0 && (stack.ss_flags & SS_DISABLE) != 0) {
        own_stack = mesh_alloc(STACK_BYTES);
        (void)sigaltstack(&(stack_t){ .ss_sp = own_stack, .ss_size = STACK_BYTES }, NULL);
    }
    (void)pthread_once(&once, install);
}

void store_crash_log_stop(void)
{
    if (own_stack != NULL) {
        (void)sigaltstack(&(stack_t){ .ss_flags = SS_DISABLE }, NULL);
        free(own_stack);
        own_stack = NULL;
    }
}
