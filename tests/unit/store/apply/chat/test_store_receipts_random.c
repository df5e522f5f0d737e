/* Compares receipts with a model under random reads, acks, messages, joins and leaves in one group. An author must see
 * a receipt exactly when all other members have the message. Random restarts check that the store's cached state agrees
 * with its rows. */
#include "mesh/base/rand.h"
#include "tests/fixtures/store/state.h"

#define PEOPLE 6
#define MESSAGES 900

static const char *const names[PEOPLE] = { "ann", "bob", "cat", "dan", "eve", "fay" };

typedef struct person {
    bool present, hides;
    uint64_t from, delivered, read;
} person;

typedef struct model {
    harness *r;
    char *room;
    mesh_rand rand;
    person people[PEOPLE];
    uint64_t head;
    int author[MESSAGES + 1]; /* author of each entry, by seq; -1 for a membership change */
    /* whether all other members had, at some point, received or read message i */
    bool all_got[MESSAGES + 1], all_read[MESSAGES + 1];
    unsigned edits;
} model;

static unsigned below(model *m, unsigned limit)
{
    return (unsigned)mesh_rand_below(&m->rand, limit);
}

/* Returns true if all other current members have received the message, or read it if `read` is set. Members who joined
 * after the message need not have it. With `read`, members who hide their read receipts are ignored. */
static bool have_all(const model *m, uint64_t seq, bool read)
{
    unsigned n = 0;
    for (int i = 0; i < PEOPLE; i++) {
        const person *p = &m->people[i];
        if (i == m->author[seq] || !p->present || (read && p->hides)) {
            continue;
        }
        uint64_t has = read ? p->read : p->delivered > p->read ? p->delivered : p->read;
        if (p->from <= seq && has < seq) {
            return false;
        }
        n++;
    }
    return n > 0;
}

static void check(model *m)
{
    uint64_t got[PEOPLE], read[PEOPLE];
    for (int i = 0; i < PEOPLE; i++) {
        const Mesh__ChatState *s = fixture_chat_state(m->r, names[i], m->room);
        got[i] = s->others_delivered_seq;
        read[i] = s->others_read_seq;
        assert_true(!m->people[i].present || s->read_seq == m->people[i].read);
    }
    for (uint64_t seq = 1; seq <= m->head; seq++) {
        int by = m->author[seq];
        if (by < 0 || !m->people[by].present) {
            continue;
        }
        bool all_got = have_all(m, seq, false), all_read = have_all(m, seq, true);
        m->all_got[seq] = m->all_got[seq] || all_got;
        m->all_read[seq] = m->all_read[seq] || all_read;
        if ((all_got && got[by] < seq) || (all_read && read[by] < seq)) {
            fail_msg("%s has no receipt although all members have message %u", names[by], (unsigned)seq);
        }
        if ((got[by] >= seq && !m->all_got[seq]) || (read[by] >= seq && !m->all_read[seq])) {
            fail_msg("%s has a receipt although not all members have message %u", names[by], (unsigned)seq);
        }
    }
}

static void add_entry(model *m, int by)
{
    m->author[++m->head] = by;
}

static void toggle_membership(model *m, unsigned i)
{
    char id[16];
    person *p = &m->people[i];
    snprintf(id, sizeof id, "e%u", ++m->edits);
    Mesh__EditOp op = p->present ? MESH__EDIT_OP__EDIT_REMOVE : MESH__EDIT_OP__EDIT_ADD;
    ASSERT_KIND(fixture_edit(m->r, "ann", "room", id, op, names[i]), SENT);
    add_entry(m, -1);
    p->present = !p->present;
    p->from = m->head;
}

static void step(model *m)
{
    unsigned i = below(m, PEOPLE), what = below(m, 100);
    person *p = &m->people[i];
    if (i > 0 && what < 2 && m->head > 1) {
        toggle_membership(m, i);
    } else if (!p->present) {
        return;
    } else if (what < 4) {
        p->hides = !p->hides;
        ASSERT_KIND(fixture_settings(m->r, names[i], p->hides), DONE);
    } else if (what < 60) {
        ASSERT_KIND(fixture_post_text(m->r, names[i], "room", "hello"), SENT);
        add_entry(m, (int)i);
    } else if (what < 80) {
        uint64_t seq = p->from + below(m, (unsigned)(m->head - p->from) + 1);
        ASSERT_KIND(fixture_read(m->r, names[i], m->room, seq), DONE);
        p->read = seq > p->read ? seq : p->read;
    } else {
        ASSERT_KIND(fixture_ack_delivered(m->r, names[i], "phone", fixture_inbox(m->r, names[i], 0, 1)->head), DONE);
        for (uint64_t seq = p->from; seq <= m->head; seq++) {
            p->delivered = m->author[seq] >= 0 && m->author[seq] != (int)i ? seq : p->delivered;
        }
    }
}

/* Hashes all state feed, member and position rows. */
static uint64_t hash_receipt_rows(harness *r)
{
    uint64_t hash = 1469598103934665603u;
    for (const char *table = "klpu"; *table != '\0'; table++) {
        store_kv_iter *it = store_kv_iter_new(r->kv, (mesh_slice){ (const uint8_t *)table, 1 });
        for (store_kv_iter_first(it); store_kv_iter_valid(it); store_kv_iter_next(it)) {
            mesh_slice parts[2] = { store_kv_iter_key(it), store_kv_iter_value(it) };
            for (size_t i = 0; i < parts[0].size + parts[1].size; i++) {
                uint8_t byte = i < parts[0].size ? parts[0].data[i] : parts[1].data[i - parts[0].size];
                hash = (hash ^ byte) * 1099511628211u;
            }
        }
        store_kv_iter_destroy(&it);
    }
    return hash;
}

/* Runs one random scenario and returns a hash of the rows. With `slow`, one member rarely reads, so that receipts
 * advance by hundreds at once. With `restarts`, the store restarts at random. */
static uint64_t run_scenario(uint64_t seed, bool slow, bool restarts)
{
    model *m = mesh_alloc(sizeof *m);
    m->r = fixture_ready();
    m->room = fixture_qualify(m->r, "room");
    m->rand.state = seed;
    for (int i = 0; i < PEOPLE; i++) {
        fixture_hello(m->r, names[i], "phone", 0, UINT64_MAX);
        m->people[i] = (person){ .present = true, .from = 1 };
    }
    fixture_create(m->r, "ann", "room", "c1", "bob cat dan eve fay", MESH__HISTORY_RULE__HISTORY_ALL);
    add_entry(m, -1);
    while (m->head < (slow ? MESSAGES : 150)) {
        person before = m->people[5];
        if (!slow || below(m, 400) == 0) {
            step(m);
        } else if (below(m, 3) > 0) {
            unsigned by = below(m, 5);
            if (m->people[by].present) {
                ASSERT_KIND(fixture_post_text(m->r, names[by], "room", "hello"), SENT);
                add_entry(m, (int)by);
            }
        }
        /* NOLINTNEXTLINE(bugprone-suspicious-memory-comparison): different padding only causes an extra check */
        if (!slow || memcmp(&before, &m->people[5], sizeof before) != 0 || below(m, 50) == 0) {
            check(m);
        }
        if (below(m, 60) == 0 && restarts) {
            fixture_close(m->r);
            fixture_open(m->r);
            fixture_run(m->r);
        }
        fixture_clear_seen(m->r);
    }
    check(m);
    uint64_t rows = hash_receipt_rows(m->r);
    fixture_destroy(m->r);
    free(m);
    return rows;
}

TEST(receipts_match_the_model)
{
    for (uint64_t seed = 1; seed <= test_sized(4, 12); seed++) {
        assert_true(run_scenario(seed, false, true) ==
                    run_scenario(seed, false, false)); /* the rows must not depend on the cache */
    }
}

TEST(receipts_match_the_model_with_a_slow_reader)
{
    for (uint64_t seed = 1; seed <= 3; seed++) {
        (void)run_scenario(seed, true, true);
    }
}
