/* A search of all chats fetches the cold blocks of several chats at once. */
#include "store/cold/fetch.h"
#include "tests/simulation/search_world.h"

#define CHATS 24
#define DELAY_MS 100 /* of the slowest fetch */

/* Every block may match the phrase "wombat quokka", but only entry 2 of the oldest chat does. */
static world start_cold_chats(sim_conf conf, unsigned chats, uint64_t entries)
{
    world w = start(conf, 0);
    post(&w, w.ann, "wombat quokka");
    for (unsigned i = 0; i < chats; i++) {
        if (i > 0) {
            w.chat = scenario_acked(w.s, sim_create(w.ann, "a group", "bob", false), 60000)->chat;
            w.head = 1;
        }
        while (w.head < entries) {
            post(&w, w.ann, "quokka wombat");
        }
    }
    sim_run(w.s, 5000);
    sim_cold_offload_all(w.s);
    w.chat = "";
    return w;
}

/* Checks that each block is fetched once, in less than half of the mean time of sequential fetches. */
static void check_search(world w, unsigned fetches)
{
    const unsigned before = w.bucket->jobs[STORE_COLD_GET];
    const mesh_ms began = sim_now(w.s);
    w.bucket->faults.delay_ms = DELAY_MS;
    assert_finds(&w, "\"wombat quokka\"", "2 ");
    assert_int_equal(w.bucket->jobs[STORE_COLD_GET] - before, fetches);
    assert_in_range(sim_now(w.s) - began, 0, fetches * DELAY_MS / 4);

    const uint64_t reads = metric(&w, STORE_M_READS);
    assert_finds(&w, "numbat", "");
    assert_in_range(metric(&w, STORE_M_READS) - reads, 1, CHATS + 2); /* cached chats are not prefetched */
    end(&w);
}

TEST(short_chats_on_several_shards_are_fetched_concurrently)
{
    check_search(start_cold_chats((sim_conf){ .seed = 1, .shards = 2 }, CHATS, 20), CHATS);
}

TEST(packs_and_then_their_blocks_are_fetched_concurrently)
{
    check_search(start_cold_chats((sim_conf){ .seed = 2 }, CHATS, BLOCK + 1), 2 * CHATS);
}

TEST(prefetching_leaves_a_quarter_of_the_fetches_to_other_requests)
{
    world w = start_cold_chats((sim_conf){ .seed = 3, .no_search_index = true }, 10, 3 * BLOCK + 1);
    const unsigned before = w.bucket->jobs[STORE_COLD_GET];
    w.bucket->faults.hanging = true;
    search(&w, "numbat", "", false);
    assert_int_equal(w.bucket->jobs[STORE_COLD_GET] - before, STORE_COLD_AHEAD_FETCHES);
    end(&w);
}
