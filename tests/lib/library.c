/* Test programs for libparley. tests/live/library.test.mjs compiles this file against the installed library. Each
 * function below is one program and prints its result to standard output.
 *
 * usage: library PROGRAM URL TOKEN [ARGUMENT...] */
#include <assert.h>
#include <dirent.h>
#include <parley.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static parley *open_as(char **words, const char *device)
{
    return parley_open(&(parley_options){ .url = words[0], .token = words[1], .device = device });
}

/* Waits for the response to request `id` and skips all other events. */
static parley_event await_response(parley *p, uint64_t id)
{
    const parley_event *e;
    assert(id > 0);
    while ((e = parley_next(p, 20000)) && e->request != id) {
    }
    assert(e);
    return *e;
}

/* Prints the entries in the response to the history request `id`. */
static void print_page(parley *p, uint64_t id)
{
    const parley_event *next;
    while ((next = parley_next(p, 20000)) && next->type != PARLEY_DONE) {
        assert(next->type != PARLEY_PAST || next->request == id);
        if (next->type == PARLEY_PAST) {
            printf("%d#%d:%s ", next->past, (int)next->seq, next->text);
        }
    }
}

/* Uses every request function in one conversation. */
static int talk(char **words)
{
    parley *p = open_as(words, "talk");
    parley_event e = await_response(p, parley_send_to(p, "bob", "first"));
    assert(e.type == PARLEY_DONE && e.seq == 1 && e.time_ms > 1700000000000);
    char chat[65];
    snprintf(chat, sizeof chat, "%s", e.chat);
    assert(await_response(p, parley_reply(p, chat, 1, "second")).seq == 2);
    assert(await_response(p, parley_edit(p, chat, 1, "edited")).type == PARLEY_DONE);
    assert(await_response(p, parley_react(p, chat, 2, "👍", false)).type == PARLEY_DONE);
    assert(await_response(p, parley_delete(p, chat, 2)).type == PARLEY_DONE);
    assert(await_response(p, parley_read(p, chat, 2)).type == PARLEY_DONE);
    assert(await_response(p, parley_edit(p, chat, 99, "nothing there")).type == PARLEY_REFUSED);
    assert(parley_error(p)[0]);

    print_page(p, parley_history(p, chat, 0, 50));
    print_page(p, parley_messages(p, chat, 0, 2));
    uint64_t id = parley_chats(p, 0);
    e = await_response(p, id);
    assert(e.type == PARLEY_CHAT && strcmp(e.chat, chat) == 0 && strcmp(e.user, "bob") == 0 && e.place > 0);
    assert(await_response(p, id).type == PARLEY_DONE && parley_waiting(p) == 0);

    /* Encodes a protobuf Request by hand. Its field 8 is `members`, whose field 1 is `chat`. */
    char frame[80];
    int n = snprintf(frame, sizeof frame, "\x42%c\x0a%c%s", (int)strlen(chat) + 2, (int)strlen(chat), chat);
    e = await_response(p, parley_request(p, frame, (size_t)n));
    assert(e.type == PARLEY_DONE && e.frame_size > 10);
    parley_close(p);
    puts("done");
    return 0;
}

/* Waits for an event of this type and skips all other events. */
static const parley_event *await_type(parley *p, parley_type type)
{
    const parley_event *e;
    while ((e = parley_next(p, 20000)) && e->type != type) {
    }
    assert(e);
    return e;
}

static void expect_done(parley *p, uint64_t id)
{
    assert(await_response(p, id).type == PARLEY_DONE);
}

/* Uses every channel function. words[2] is the token of the subscriber "sue". */
static int channel(char **words)
{
    parley *owner = open_as(words, "channel"), *sue = open_as((char *[]){ words[0], words[2] }, "channel");
    char chat[65], invite[128];
    await_type(sue, PARLEY_RESYNC);
    snprintf(chat, sizeof chat, "%s", await_response(owner, parley_create_channel(owner, "news")).chat);
    expect_done(owner, parley_send(owner, chat, "early"));
    parley_event e = await_response(owner, parley_invite(owner, chat, 0, 0));
    snprintf(invite, sizeof invite, "%s", e.text);
    expect_done(owner, parley_uninvite(owner, chat, e.invite_id));
    assert(await_response(sue, parley_join(sue, NULL, invite)).type == PARLEY_REFUSED);
    assert(parley_join(sue, NULL, NULL) == 0 && parley_ban(owner, chat, "sue", 0, 4) == 0);
    snprintf(invite, sizeof invite, "%s", await_response(owner, parley_invite(owner, chat, 0, 0)).text);
    e = await_response(sue, parley_join(sue, NULL, invite));
    assert(e.type == PARLEY_DONE && e.channel && e.members == 2 && strcmp(e.text, "news") == 0);

    expect_done(owner, parley_send(owner, chat, "unread"));
    e = await_response(sue, parley_unread(sue, chat));
    assert(e.type == PARLEY_CHAT && e.channel && e.unread == 1);
    expect_done(sue, parley_notify(sue, chat, false));
    assert(parley_follow(sue, chat, 1) > 0);
    printf("%s ", await_type(sue, PARLEY_MESSAGE)->text);
    printf("%s ", await_type(sue, PARLEY_MESSAGE)->text);
    expect_done(owner, parley_send(owner, chat, "live"));
    printf("%s ", await_type(sue, PARLEY_MESSAGE)->text);
    expect_done(owner, parley_ban(owner, chat, "sue", 0, 0));
    for (bool ended = false, removed = false; !ended || !removed;) {
        const parley_event *next = parley_next(sue, 20000);
        assert(next);
        ended = ended || next->type == PARLEY_UNFOLLOWED;
        removed = removed || (next->type == PARLEY_NOTICE && next->off);
    }
    expect_done(sue, parley_unfollow(sue, chat));

    expect_done(owner, parley_unban(owner, chat, "sue"));
    assert(await_response(sue, parley_join(sue, NULL, invite)).type == PARLEY_REFUSED); /* it predates the ban */
    snprintf(invite, sizeof invite, "%s", await_response(owner, parley_invite(owner, chat, 0, 0)).text);
    expect_done(sue, parley_join(sue, NULL, invite));
    expect_done(owner, parley_convert(owner, chat, false));
    expect_done(sue, parley_leave(sue, chat));
    expect_done(owner, parley_slow_mode(owner, chat, 3600));
    expect_done(owner, parley_disappear(owner, chat, 60));
    assert(parley_send(owner, chat, "brief") != 0);
    const parley_event *brief;
    do {
        brief = parley_next(owner, 20000);
        assert(brief);
    } while (brief->type != PARLEY_MESSAGE || strcmp(brief->text, "brief") != 0);
    assert(brief->expires_ms == brief->time_ms + 60000);
    parley_close(sue);
    parley_close(owner);
    puts("done");
    return 0;
}

/* Checks that the library rejects invalid requests locally and that later requests still work. */
static int refuse(char **words)
{
    parley *p = open_as(words, "refuse");
    char *text = malloc(PARLEY_TEXT_MAX + 2);
    memset(text, 'x', PARLEY_TEXT_MAX + 1);
    text[PARLEY_TEXT_MAX + 1] = '\0';
    assert(parley_send_to(p, "bob", text) == 0 && strstr(parley_error(p), "100001 characters"));
    assert(parley_send_to(p, "bob", "\xff") == 0 && strstr(parley_error(p), "UTF-8"));
    assert(parley_send_to(p, "bob", "") == 0 && strstr(parley_error(p), "empty"));
    assert(parley_send_to(p, "not an id", "x") == 0 && strstr(parley_error(p), "user"));
    assert(parley_send(p, NULL, "x") == 0 && strstr(parley_error(p), "chat"));
    assert(parley_request(p, "\x12\x00", 2) == 0); /* an encoded Hello, which callers may not send */
    assert(parley_request(p, "nonsense", 8) == 0);
    for (int i = 0; i < PARLEY_WAITING_MAX; i++) {
        assert(parley_read(p, "nowhere", 1) > 0);
    }
    assert(parley_read(p, "nowhere", 1) == 0 && strstr(parley_error(p), "too many pending requests"));
    parley_close(p);
    p = open_as(words, "refuse");
    text[PARLEY_TEXT_MAX] = '\0';
    assert(await_response(p, parley_send_to(p, "bob", text)).type == PARLEY_DONE);
    free(text);
    parley_close(p);
    puts("done");
    return 0;
}

static parley *waiting;
static void on_alarm(int number)
{
    (void)number;
    /* NOLINTNEXTLINE(bugprone-signal-handler): parley.h allows this call in a signal handler */
    parley_wake(waiting);
}

/* Checks the three ways to stop waiting: a timeout, parley_wake() from a signal handler, and a custom poll() loop. */
static int wait_for(char **words)
{
    const parley_event *e;
    waiting = open_as(words, "wait");
    /* A slow login must not end the loop below, because its events would then end the wait for the signal. */
    while ((e = parley_next(waiting, 20000)) && e->type != PARLEY_RESYNC) {
    }
    assert(e);
    while ((e = parley_next(waiting, 500))) {
    }
    signal(SIGALRM, on_alarm);
    alarm(1);
    assert(parley_next(waiting, -1) == NULL && parley_error(waiting)[0] == '\0');

    uint64_t id = parley_send_to(waiting, "bob", "by poll");
    for (int waits = 0, done = 0; !done; waits++) {
        assert(waits < 1000);
        poll(&(struct pollfd){ .fd = parley_fd(waiting), .events = POLLIN }, 1, parley_timeout(waiting));
        while ((e = parley_next(waiting, 0))) {
            done += e->request == id && e->type == PARLEY_DONE;
        }
    }
    parley_close(waiting);
    puts("done");
    return 0;
}

/* Prints why the connection ended. If words[2] is given, resumes with it as the new token. */
static int end(char **words)
{
    const parley_event *e;
    parley *p = open_as(words, "end");
    while ((e = parley_next(p, 20000)) && e->type != PARLEY_ENDED && e->type != PARLEY_OFFLINE) {
    }
    assert(e && strcmp(e->text, parley_error(p)) == 0);
    printf("%d %d %s%s\n", e->type, e->code, e->text, e->logged_out ? " [logged_out]" : "");
    if (words[2]) {
        assert(parley_next(p, -1) == NULL);
        parley_set_token(p, words[2]);
        assert(await_response(p, parley_send_to(p, "bob", "with another token")).type == PARLEY_DONE);
        puts("done");
    }
    parley_close(p);
    return 0;
}

/* Prints the error for a state file in a missing directory. words[2] is the file name. The default is a name that is
 * not valid UTF-8. */
static int bad_state(char **words)
{
    char path[1024];
    snprintf(path, sizeof path, "/nonexistent/%s", words[2] ? words[2] : "caf\xe9");
    parley *p = parley_open(&(parley_options){ .url = words[0], .token = words[1], .state = path });
    const parley_event *e = parley_next(p, 0);
    assert(e && e->type == PARLEY_ENDED && strcmp(e->text, parley_error(p)) == 0);
    puts(e->text);
    parley_close(p);
    return 0;
}

/* Resumes from the cursor words[2], and prints each message with the updated cursor. Stops at the message whose text is
 * words[3]. */
static int follow(char **words)
{
    const parley_event *e;
    parley *p = parley_open(&(parley_options){
        .url = words[0], .token = words[1], .device = "follow", .cursor = words[2][0] ? words[2] : NULL });
    while ((e = parley_next(p, 20000))) {
        if (e->type == PARLEY_RESYNC || e->type == PARLEY_MESSAGE) {
            printf("%s|%s\n", e->type == PARLEY_RESYNC ? "resync" : e->text, parley_cursor(p));
        }
        if (strcmp(e->type == PARLEY_RESYNC ? "resync" : e->text, words[3]) == 0) {
            break;
        }
    }
    parley_close(p);
    return 0;
}

/* Sends one message and waits for its ack. */
static int say(char **words)
{
    parley *p = open_as(words, "say");
    assert(await_response(p, parley_send_to(p, words[2], words[3])).type == PARLEY_DONE);
    parley_close(p);
    puts("done");
    return 0;
}

/* Sends words[3] messages to the user words[2]. */
static int flood(char **words)
{
    parley *p = open_as(words, "flood");
    for (int i = atoi(words[3]); i > 0; i--) {
        assert(parley_send_to(p, words[2], "and this?") > 0);
    }
    while (parley_waiting(p) > 0) {
        assert(parley_next(p, 20000));
    }
    parley_close(p);
    puts("done");
    return 0;
}

/* Sends a message to the bot and prints its reply. */
static int ask(char **words)
{
    const parley_event *e;
    parley *p = open_as(words, "ask");
    /* Wait for the initial resync first. A new device receives only messages stored after its resync, so it would miss
     * an earlier reply. */
    while ((e = parley_next(p, 20000)) && e->type != PARLEY_RESYNC) {
    }
    assert(e);
    uint64_t id = parley_send_to(p, "bot", words[2]);
    char chat[65] = "", reply_chat[65] = "";
    while (!chat[0] || !reply_chat[0]) { /* the ack and the reply arrive in either order */
        e = parley_next(p, 20000);
        assert(e);
        if (e->request == id) {
            assert(e->type == PARLEY_DONE);
            snprintf(chat, sizeof chat, "%s", e->chat);
        } else if (e->type == PARLEY_MESSAGE && !e->mine) {
            assert(e->ref > 0);
            snprintf(reply_chat, sizeof reply_chat, "%s", e->chat);
            puts(e->text);
        }
    }
    assert(strcmp(reply_chat, chat) == 0);
    parley_close(p);
    return 0;
}

/* Sends a message to the user "assistant", and prints the final text of its streamed reply. */
static int streamed(char **words)
{
    const parley_event *e;
    parley *p = open_as(words, "streamed");
    uint64_t seq = 0;
    while ((e = parley_next(p, 20000)) && !e->ends_stream) {
        if (e->type == PARLEY_MESSAGE && !e->mine) {
            assert(e->streaming || e->text[0]); /* a late delivery already has the text */
            seq = e->seq;
        } else if (e->type == PARLEY_RESYNC) {
            parley_send_to(p, "assistant", "Hello");
        }
    }
    assert(e && e->type == PARLEY_EDITED && e->ref == seq);
    puts(e->text);
    do { /* the reply was patched, so another entry repeats its end */
        e = parley_next(p, 20000);
    } while (e && e->ref != seq);
    assert(e && e->type == PARLEY_OTHER);
    parley_close(p);
    return 0;
}

/* Prints the number of messages in the most recent chat. */
static int count(char **words)
{
    parley *p = open_as(words, "count");
    parley_event e = await_response(p, parley_chats(p, 0));
    printf("%d\n", e.type == PARLEY_CHAT ? (int)e.seq : 0);
    parley_close(p);
    return 0;
}

/* Sends each line of standard input to the user words[2]. Prints "(from here)" when the resync event arrives, and then
 * prints each message from other users. Exits when the input has ended and all messages are acknowledged. */
static int relay(char **words)
{
    parley *p = open_as(words, "relay");
    char input[4096];
    size_t n = 0;
    for (bool open = true; open || parley_waiting(p) > 0;) {
        struct pollfd fds[] = { { parley_fd(p), POLLIN, 0 }, { open ? 0 : -1, POLLIN, 0 } };
        poll(fds, 2, parley_timeout(p));
        if (fds[1].revents) {
            ssize_t got = read(0, input + n, sizeof input - n);
            open = got > 0;
            n += got > 0 ? (size_t)got : 0;
        }
        for (char *end; (end = memchr(input, '\n', n)) != NULL;) {
            size_t size = (size_t)(end - input) + 1;
            *end = '\0';
            assert(parley_send_to(p, words[2], input) > 0);
            memmove(input, input + size, n - size);
            n -= size;
        }
        const parley_event *e;
        while ((e = parley_next(p, 0))) {
            assert(e->type != PARLEY_REFUSED && e->type != PARLEY_ENDED);
            if (e->type == PARLEY_RESYNC) {
                puts("(from here)");
            } else if (e->type <= PARLEY_OFFLINE || (e->type == PARLEY_MESSAGE && !e->mine)) {
                printf("%s\n", e->type == PARLEY_ONLINE ? "(online)" : e->text);
            }
        }
        fflush(stdout);
    }
    parley_close(p);
    return 0;
}

/* A bot that replies to every message, and relays those that start with "tell" to the user words[3]. */
static int tell(char **words)
{
    const parley_event *e;
    parley *p = parley_open(&(parley_options){ .url = words[0], .token = words[1], .state = words[2] });
    while ((e = parley_next(p, -1))) {
        if (e->type == PARLEY_MESSAGE && !e->mine) {
            assert(strncmp(e->text, "tell", 4) != 0 || parley_send_to(p, words[3], e->text) > 0);
            assert(parley_reply(p, e->chat, e->seq, "yes") > 0);
        }
    }
    parley_close(p);
    return 1;
}

static void *in_thread(void *arg)
{
    char **words = arg, device[32];
    snprintf(device, sizeof device, "t%lx", (unsigned long)pthread_self());
    for (int i = 0; i < 5; i++) {
        parley *p = open_as(words, device);
        assert(await_response(p, parley_send_to(p, "bob", device)).type == PARLEY_DONE);
        parley_close(p);
    }
    return NULL;
}

/* Uses handles in several threads of a process that has many open files. */
static int threads(char **words)
{
    pthread_t all[4];
    for (int i = 0; i < 600; i++) {
        assert(dup(0) >= 0);
    }
    for (int i = 0; i < 4; i++) {
        pthread_create(&all[i], NULL, in_thread, words);
    }
    for (int i = 0; i < 4; i++) {
        pthread_join(all[i], NULL);
    }
    puts("done");
    return 0;
}

/* Closes handles before, during and after connecting. */
static void *cycle(void *arg)
{
    char device[32];
    snprintf(device, sizeof device, "c%lx", (unsigned long)pthread_self());
    for (int i = 0; i < 12; i++) {
        parley *p = open_as(arg, device);
        if (i % 4 == 3) {
            const parley_event *e = parley_next(p, 60000);
            if (e && e->type != PARLEY_ONLINE) {
                fprintf(stderr, "unexpected event %d, code %d: %s\n", e->type, e->code, parley_error(p));
            }
            assert(e && e->type == PARLEY_ONLINE);
        } else if (i % 4 > 0) {
            parley_next(p, i % 4 - 1);
        }
        parley_close(p);
    }
    return NULL;
}

static int count_descriptors(void)
{
    int n = 0;
    DIR *dir = opendir("/proc/self/fd");
    while (readdir(dir)) {
        n++;
    }
    closedir(dir);
    return n;
}

static int cycles(char **words)
{
    pthread_t all[4];
    cycle(words); /* warm-up: libuv opens some descriptors on first use and keeps them */
    int before = count_descriptors();
    for (int i = 0; i < 4; i++) {
        pthread_create(&all[i], NULL, cycle, words);
    }
    for (int i = 0; i < 4; i++) {
        pthread_join(all[i], NULL);
    }
    assert(count_descriptors() == before);
    puts("done");
    return 0;
}

int main(int argc, char **argv)
{
    static const struct {
        const char *name;
        int (*run)(char **words);
    } all[] = { { "talk", talk },       { "refuse", refuse },
                { "wait", wait_for },   { "end", end },
                { "say", say },         { "ask", ask },
                { "count", count },     { "follow", follow },
                { "threads", threads }, { "relay", relay },
                { "flood", flood },     { "tell", tell },
                { "cycles", cycles },   { "bad_state", bad_state },
                { "channel", channel }, { "streamed", streamed } };
    for (size_t i = 0; i < sizeof all / sizeof *all && argc > 3; i++) {
        if (strcmp(all[i].name, argv[1]) == 0) {
            return all[i].run(argv + 2);
        }
    }
    return 2;
}
