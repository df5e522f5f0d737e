/* Retention safeguards. Deletion is permanent, so a wrong clock or a mistyped rule must delete nothing if it is
 * corrected in time, even across failovers. */
#include "scenario.h"

#define DAY_MS (24LL * 3600 * 1000)
#define TEXTS 5

/* Creates a group with TEXTS messages and advances the clock by `days`. */
static const char *old_group(sim *s, sim_client *owner, unsigned days)
{
    const char *g = scenario_acked(s, sim_create(owner, "family", "bob", false), 1000)->chat;
    for (int i = 0; i < TEXTS; i++) {
        scenario_acked(s, sim_post(owner, g, "a photo of the sea"), 1000);
    }
    sim_age(s, days);
    return g;
}

static unsigned texts(sim *s, sim_client *c, const char *chat)
{
    unsigned n = 0;
    sim_op *page = sim_history(c, chat, 0, 0, true, 200);
    WITHIN(s, 10000, page->state == OP_DONE);
    for (size_t i = 0; i < page->answer->page->n_messages; i++) {
        const Client__Message *m = page->answer->page->messages[i];
        n += m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT && !m->deleted ? 1 : 0;
    }
    return n;
}

static void keep(sim *s, sim_client *owner, const char *chat, uint32_t days)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.keep_days = days;
    scenario_acked(s, sim_rules(owner, chat, rules), 5000);
}

/* Triggers a fresh retention scan. The previous scan may have missed messages, because it was already running when
 * sim_age added the last day. Scans are an hour apart, so advancing the clock two hours makes the next one due. */
static void trigger_scan(sim *s)
{
    sim_run(s, 5000);
    sim_clock_jump(s, DAY_MS / 12);
    sim_run(s, 5000);
}

static void force_failover(sim *s)
{
    char name[32];
    scenario_leader(s, 0, name);
    sim_kill(s, name);
    WITHIN(s, 10000, sim_leader(s, 0) && strcmp(sim_leader(s, 0), name) != 0);
    sim_start(s, name);
    sim_run(s, 11000); /* lets the new leader scan for expired messages */
}

TEST(mistyped_retention_rule_deletes_nothing_if_reverted_in_time)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 901 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *g = old_group(s, ann, 5);
    keep(s, ann, g, 1); /* the user meant 10 years but sets 1 day */
    sim_age(s, 2);
    force_failover(s);
    assert_int_equal(texts(s, bob, g), TEXTS);
    keep(s, ann, g, 3650);
    sim_age(s, 4);
    force_failover(s);
    assert_int_equal(texts(s, bob, g), TEXTS);
    keep(s, ann, g, 1); /* this time the user really wants 1 day */
    sim_age(s, 4);
    trigger_scan(s);
    assert_int_equal(texts(s, bob, g), 0);
    sim_destroy(&s);
}

TEST(corrected_clock_jump_deletes_nothing)
{
    sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .keep_days = 7, .seed = 902 });
    sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
    sim_client *bob = scenario_connect(s, "bob", "phone", "edge1");
    const char *g = old_group(s, ann, 3);
    sim_clock_jump(s, 31 * DAY_MS);
    sim_run(s, 5000);
    force_failover(s);
    force_failover(s);
    assert_int_equal(texts(s, bob, g), TEXTS);
    sim_clock_jump(s, -31 * DAY_MS);
    sim_run(s, 5000);
    force_failover(s);
    assert_int_equal(texts(s, bob, g), TEXTS);
    sim_age(s, 5); /* the messages are now 8 days old */
    trigger_scan(s);
    assert_int_equal(texts(s, bob, g), 0);
    sim_destroy(&s);
}

/* The leader fails before, while and after it logs the deletions. */
TEST(disappearing_messages_are_deleted_once_across_a_failover)
{
    const mesh_ms delays[] = { 1000, 4980, 4990, 5000, 5010 };
    for (size_t i = 0; i < sizeof delays / sizeof *delays; i++) {
        sim *s = sim_new((sim_conf){ .edges = 1, .routers = 1, .replicas = 3, .seed = 903 + i });
        sim_client *ann = scenario_connect(s, "ann", "phone", "edge1");
        const char *g = old_group(s, ann, 0);
        Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
        rules.disappear_s = 5;
        uint64_t seq = scenario_acked(s, sim_rules(ann, g, rules), 1000)->seq;
        for (int n = 0; n < TEXTS; n++) {
            scenario_acked(s, sim_post(ann, g, "the code of the door"), 1000);
        }
        sim_run(s, delays[i]);
        force_failover(s);
        assert_int_equal(texts(s, ann, g), TEXTS);
        assert_int_equal(scenario_acked(s, sim_post(ann, g, "next"), 1000)->seq, seq + 2 * TEXTS + 1);
        sim_destroy(&s);
    }
}
