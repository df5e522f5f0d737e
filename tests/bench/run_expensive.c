/* Measures how one user who sends expensive requests at the default rate limit affects the message latency of other
 * users of the same shard. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/clock.h"
#include "mesh/msg/content_check.h"
#include "store/apply/common/bans.h"
#include "tests/bench/load.h"

#define PAIRS 100
#define PER_S 500          /* messages per second while latency is measured */
#define REQUESTS_PER_S 100 /* the default of edge.rate */
#define ROUNDS 3
#define CHATS 1000
#define LONG_CHATS 100 /* the first chats end with a long message */
#define SPAM 5000      /* messages of the banned user */
#define REPLIES 200

enum { REPLY_CHAT = LONG_CHATS, SPAM_CHAT, BAN_CHAT };
enum { HEAVY = 2 * PAIRS, SPAMMER, CLIENTS };

typedef struct heavy heavy;
typedef void request_fn(heavy *h, unsigned i);

struct heavy {
    driver *d;
    char chats[CHATS][80];
    char text[3 * MESH_TEXT_MAX + 1];
    char id[32];
    unsigned ids, n_chats;
    request_fn *request;
    unsigned sent, acked, total, window;
    uint64_t begin_us;
};

#define REQUEST(h, TYPE, member, body)                                                                                 \
    do {                                                                                                               \
        Client__Request request = CLIENT__REQUEST__INIT;                                                               \
        request.body_case = CLIENT__REQUEST__BODY_##TYPE;                                                              \
        request.member = (body);                                                                                       \
        driver_request((h)->d, driver_get((h)->d, HEAVY), &request);                                                   \
    } while (0)

static char *new_id(heavy *h)
{
    (void)snprintf(h->id, sizeof h->id, "id%u", h->ids++);
    return h->id;
}

static void create_chat(heavy *h, unsigned i)
{
    char *spammer = driver_get(h->d, SPAMMER)->user;
    Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
    create.client_msg_id = new_id(h);
    create.members = &spammer;
    create.n_members = i == SPAM_CHAT;
    REQUEST(h, CHAT_CREATE, chat_create, &create);
}

/* Messages beyond LONG_CHATS go to REPLY_CHAT. */
static void send_long(heavy *h, unsigned i)
{
    driver_send(h->d, driver_get(h->d, HEAVY), h->chats[i < LONG_CHATS ? i : REPLY_CHAT], NULL, h->text);
}

static void send_reply(heavy *h, unsigned i)
{
    Client__Send send = CLIENT__SEND__INIT;
    send.chat = h->chats[REPLY_CHAT];
    send.body = send.client_msg_id = new_id(h);
    send.reply_to = 2 + i % 2;
    REQUEST(h, SEND, send, &send);
}

static void send_spam(heavy *h, unsigned i)
{
    (void)i;
    driver_send(h->d, driver_get(h->d, SPAMMER), h->chats[SPAM_CHAT], NULL, "x");
}

static void ban_another(heavy *h, unsigned i)
{
    (void)i;
    Client__ChatBan ban = CLIENT__CHAT_BAN__INIT;
    ban.chat = h->chats[BAN_CHAT];
    ban.user = ban.client_msg_id = new_id(h);
    REQUEST(h, CHAT_BAN, chat_ban, &ban);
}

/* Every second request lifts the ban, so that the next one scans the messages again. */
static void ban_and_delete(heavy *h, unsigned i)
{
    Client__ChatBan ban = CLIENT__CHAT_BAN__INIT;
    ban.chat = h->chats[SPAM_CHAT];
    ban.client_msg_id = new_id(h);
    ban.user = driver_get(h->d, SPAMMER)->user;
    ban.off = i % 2 == 1;
    ban.delete_messages = !ban.off;
    REQUEST(h, CHAT_BAN, chat_ban, &ban);
}

static void search_long(heavy *h, unsigned i)
{
    Client__Search search = CLIENT__SEARCH__INIT;
    search.chat = h->chats[i % LONG_CHATS];
    search.query = (char *)"zebra";
    REQUEST(h, SEARCH, search, &search);
}

static void read_replies(heavy *h, unsigned i)
{
    (void)i;
    Client__History history = CLIENT__HISTORY__INIT;
    history.chat = h->chats[REPLY_CHAT];
    history.limit = REPLIES;
    REQUEST(h, HISTORY, history, &history);
}

static void read_heads(heavy *h, unsigned i)
{
    (void)i;
    char *chats[LONG_CHATS];
    Client__Heads heads = CLIENT__HEADS__INIT;
    for (heads.chats = chats; heads.n_chats < LONG_CHATS; heads.n_chats++) {
        chats[heads.n_chats] = h->chats[heads.n_chats];
    }
    REQUEST(h, HEADS, heads, &heads);
}

static void list_tagged(heavy *h, unsigned i)
{
    (void)i;
    Client__Chats chats = CLIENT__CHATS__INIT;
    chats.tag = (char *)"unused";
    REQUEST(h, CHATS, chats, &chats);
}

static void rename_user(heavy *h, unsigned i)
{
    (void)i;
    Client__Profile profile = CLIENT__PROFILE__INIT;
    profile.name = new_id(h);
    REQUEST(h, PROFILE, profile, &profile);
}

/* ---- preparing the data ---- */

static void on_sent(void *arg, driver_conn *c, uint64_t id, const Client__Sent *sent)
{
    (void)c;
    (void)id;
    heavy *h = arg;
    if (h->n_chats < CHATS) {
        (void)snprintf(h->chats[h->n_chats++], sizeof *h->chats, "%s", sent->chat);
    }
    h->acked++;
}

static bool repeat_on(void *arg, uint64_t now)
{
    (void)now;
    heavy *h = arg;
    while (h->sent < h->total && h->sent < h->acked + h->window) {
        h->request(h, h->sent++);
    }
    return h->acked < h->total;
}

static void repeat(heavy *h, request_fn *request, unsigned total, unsigned window)
{
    static const driver_handler handler = { .sent = on_sent, .turn = repeat_on };
    h->request = request;
    h->sent = h->acked = 0;
    h->total = total;
    h->window = window;
    driver_run(h->d, &handler, h, mesh_clock_us() + 30u * 1000000, 1000);
    if (h->acked < total) {
        fprintf(stderr, "bench: only %u of %u requests succeeded\n", h->acked, total);
        exit(1);
    }
}

static void fill(heavy *h, const cluster *c)
{
    static const uint8_t ligature[] = { 0xef, 0xb7, 0xba }; /* U+FDFA, which a search expands to 18 letters */
    for (size_t i = 0; i < MESH_TEXT_MAX; i++) {
        memcpy(h->text + i * sizeof ligature, ligature, sizeof ligature);
    }
    h->d = cluster_driver(c, "e", CLIENTS);
    driver_connect(h->d, HEAVY, CLIENTS);
    repeat(h, create_chat, CHATS, 50);
    repeat(h, send_spam, SPAM, 50);
    repeat(h, ban_and_delete, 1, 1);
    repeat(h, send_long, LONG_CHATS + 2, 1);
    repeat(h, send_reply, REPLIES, 10);
    repeat(h, ban_another, STORE_BANS_MAX, 50);
    driver_destroy(&h->d);
}

/* Restarts the cluster with the default rate limit, which also clears what the user owes for earlier requests. */
static void restart_limited(cluster *c)
{
    unsetenv("PARLEY_EDGE_RATE");
    unsetenv("PARLEY_EDGE_BURST");
    cluster_restart(c);
}

/* ---- measuring ---- */

/* Installed as the load's `done` callback, but never ends the run. */
static bool request_on(void *arg)
{
    heavy *h = arg;
    while (h->sent <= (mesh_clock_us() - h->begin_us) * REQUESTS_PER_S / 1000000) {
        h->request(h, h->sent++);
    }
    return false;
}

/* Returns the p99 delivery latency in ms while the heavy user sends `request`, which may be NULL. */
static double measure(load *l, heavy *h, request_fn *request, double seconds)
{
    h->request = request;
    h->sent = 0;
    h->begin_us = mesh_clock_us();
    l->done = request != NULL ? request_on : NULL;
    l->done_arg = h;
    load_take_latency(l, (size_t)(seconds * l->per_s * 1.2));
    load_run(l, seconds);
    l->done = NULL;
    load_settle(l);
    return load_latency(l, 99);
}

/* Returns the p99 with the requests divided by the p99 without them. */
static double compare(cluster *c, heavy *h, request_fn *request, double seconds)
{
    load l;
    restart_limited(c);
    h->d = cluster_driver(c, "e", CLIENTS);
    driver_connect(h->d, 0, HEAVY + 1);
    for (unsigned i = 0; i < HEAVY; i++) {
        driver_get(h->d, i)->next_id += mesh_clock_us(); /* client_msg_id must differ from the earlier connections' */
    }
    load_init(&l, h->d, PAIRS, 0);
    l.per_s = PER_S;
    l.others_may_fail = true;
    (void)measure(&l, h, NULL, 0.4);
    double without = measure(&l, h, NULL, seconds / 2);
    (void)measure(&l, h, request, 0.6); /* spends the burst */
    double with = measure(&l, h, request, seconds);
    load_fini(&l);
    driver_destroy(&h->d);
    return with / without;
}

void figure_expensive(const bench_options *options)
{
    static const struct {
        const char *name;
        request_fn *request;
    } kinds[] = {
        { "expensive_search", search_long },  { "expensive_history", read_replies },
        { "expensive_chats", list_tagged },   { "expensive_ban_full", ban_another },
        { "expensive_profile", rename_user }, { "expensive_ban_delete", ban_and_delete },
        { "expensive_heads", read_heads },
    };
    static heavy h;
    cluster c;
    cluster_start(&c, options, 1);
    fill(&h, &c);
    /* The p99 of a single round also varies with the disk, so each kind reports its median. */
    double ratios[sizeof kinds / sizeof *kinds][ROUNDS], worst = 0;
    size_t rounds = options->quick ? 1 : ROUNDS;
    for (size_t round = 0; round < rounds; round++) {
        for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
            ratios[i][round] = compare(&c, &h, kinds[i].request, options->quick ? 3 : 11);
            fprintf(stderr, "bench: round %zu: %s %.2f\n", round + 1, kinds[i].name, ratios[i][round]);
        }
    }
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        double ratio = result_median(ratios[i], rounds);
        result_put(kinds[i].name, ratio, "of the p99 without these requests");
        worst = ratio > worst ? ratio : worst;
    }
    result_put("expensive_latency_of_none", worst, "of the p99 without these requests");
    cluster_stop(&c);
}
