/* Tests how `parley probe` chooses a user for each shard. */
#include "command/probe/placement.h"
#include "tests/fixtures/test.h"

static const mesh_hash_key key = { { 1, 2, 3 } };
static const probe_settings settings = { .name = "a", .tenant = "default" };
static probe_slot_map map;

static mesh_qid user_for(uint32_t shard)
{
    const probe_path path = { .settings = &settings, .edge = "edge1", .shard = shard };
    return probe_placement_user(&key, &map, &path);
}

static uint32_t shard_of(const mesh_qid *id)
{
    return map.shard_of[mesh_id_slot(&key, id->s)];
}

TEST(inbox_and_chat_are_on_the_probed_shard)
{
    for (unsigned slot = 0; slot < MESH_SLOTS; slot++) {
        map.shard_of[slot] = slot % 8;
    }
    for (uint32_t shard = 0; shard < 8; shard++) {
        mesh_qid user = user_for(shard), chat;
        mesh_id_direct(user.s, user.s, &chat);
        assert_true(mesh_id_is_probe(user.s));
        assert_int_equal(shard_of(&user), shard);
        assert_int_equal(shard_of(&chat), shard);
    }
}

TEST(shard_is_probed_once_it_has_a_slot)
{
    map = (probe_slot_map){ 0 };
    mesh_qid user = user_for(1);
    assert_string_equal(user.s, "");
    map.shard_of[77] = 1;
    user = user_for(1);
    assert_true(mesh_id_is_probe(user.s));
    assert_int_equal(shard_of(&user), 1);
}

TEST(similar_user_ids_are_not_probe_users)
{
    assert_false(mesh_id_is_probe("default/parley-probes"));
    assert_false(mesh_id_is_probe("default/parley"));
}
