/* Tests how rules match a message. The rules below replace the real ones. */
#include "mesh/msg/level.h"
#include "mesh/wire/wire.h"
#include "tests/fixtures/test.h"

const mesh_level_rule mesh_level_table[] = {
    { &mesh__send__descriptor, "silent", 0, "harmless", 0 },
    { &mesh__send__descriptor, "metadata", 16, "metadata", 0 },
    { &mesh__send__descriptor, "mentions", 17, "mentions", 0 },
    { &mesh__msg__descriptor, "chat_clear", 16, "clear", 0 },
    { &mesh__change__descriptor, "op", 16, "reactions", MESH__CHANGE_OP__CHANGE_REACT },
    { 0 },
};

static const char *unmet(const Mesh__Msg *msg, uint32_t level)
{
    const mesh_level_rule *rule = mesh_level_unmet(msg, level);
    return rule != NULL ? rule->feature : "";
}

TEST(field_needs_its_level_only_when_it_is_set)
{
    char *user = (char *)"default/ann";
    Mesh__Send send = MESH__SEND__INIT;
    MESH_MSG(msg, SEND, send, &send);
    send.silent = true;
    assert_string_equal(unmet(&msg, 15), "");
    send.metadata = (char *)"{}";
    assert_string_equal(unmet(&msg, 15), "metadata");
    assert_string_equal(unmet(&msg, 16), "");
    send.mentions = &user;
    send.n_mentions = 1;
    assert_string_equal(unmet(&msg, 16), "mentions");
    assert_string_equal(unmet(&msg, 17), "");
}

TEST(field_of_the_same_name_in_another_message_needs_no_level)
{
    Mesh__Change change = MESH__CHANGE__INIT;
    MESH_MSG(msg, CHANGE, change, &change);
    change.metadata = (char *)"{}";
    assert_string_equal(unmet(&msg, 15), "");
}

TEST(field_is_found_in_any_element_of_a_list)
{
    Mesh__Send sends[] = { MESH__SEND__INIT, MESH__SEND__INIT }, *list[] = { &sends[0], &sends[1] };
    Mesh__SendMany many = MESH__SEND_MANY__INIT;
    many.sends = list;
    many.n_sends = 2;
    MESH_MSG(msg, SEND_MANY, send_many, &many);
    assert_string_equal(unmet(&msg, 15), "");
    sends[1].metadata = (char *)"{}";
    assert_string_equal(unmet(&msg, 15), "metadata");
}

TEST(new_kind_needs_its_level_even_with_an_empty_body)
{
    Mesh__ChatClear clear = MESH__CHAT_CLEAR__INIT;
    MESH_MSG(msg, CHAT_CLEAR, chat_clear, &clear);
    assert_string_equal(unmet(&msg, 15), "clear");
}

TEST(only_the_new_values_of_an_enum_need_the_level)
{
    Mesh__Change change = MESH__CHANGE__INIT;
    MESH_MSG(msg, CHANGE, change, &change);
    change.op = MESH__CHANGE_OP__CHANGE_REACT - 1;
    assert_string_equal(unmet(&msg, 15), "");
    change.op = MESH__CHANGE_OP__CHANGE_REACT;
    assert_string_equal(unmet(&msg, 15), "reactions");
}

TEST(feature_is_allowed_from_its_level_on)
{
    assert_false(mesh_level_allows("clear", 15));
    assert_true(mesh_level_allows("clear", 16));
    assert_true(mesh_level_allows("threads", 15));
}

int main(void)
{
    return test_run(NULL, NULL);
}
