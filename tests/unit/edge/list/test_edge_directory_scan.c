/* Tests the last step of `chat.browse`, in which the user's shard applies the block list. */
#include "tests/fixtures/edge/edge.h"

#include "mesh/version.h"

/* Requests a page, and responds to its scan with one room. */
static edge_session_id browse(world *w)
{
    edge_session_id id = login(w);
    send_json(w, id, "{\"type\":\"chat.browse\",\"id\":2}");
    Mesh__ListedChat room = MESH__LISTED_CHAT__INIT;
    room.chat = (char *)"default/room";
    room.name = (char *)"Insult";
    room.name_by = (char *)"default/mal";
    const Mesh__Msg *request = edge_only(w, ROUTER1, MESH__MSG__BODY_DIRECTORY_SCAN);
    Mesh__DirectoryScan scan = *request->directory_scan;
    scan.slot = MESH_SLOTS;
    scan.steps = 1;
    scan.chats = (Mesh__ListedChat *[]){ &room };
    scan.n_chats = 1;
    MESH_MSG(response, DIRECTORY_SCAN, directory_scan, &scan);
    answer(w, ROUTER1, request->corr, &response);
    return id;
}

EDGE_TEST(browse_fails_if_the_users_shard_is_unavailable)
{
    world *w = *state;
    edge_session_id id = browse(w);
    const Mesh__Msg *step = edge_only(w, ROUTER1, MESH__MSG__BODY_DIRECTORY_SCAN);
    assert_string_equal(step->key, "default/alice");
    fault(w, ROUTER1, step->corr, FAULT_UNAVAILABLE);
    const char *output = read_output(w, id);
    assert_non_null(strstr(output, "unavailable"));
    assert_null(strstr(output, "Insult"));
}

EDGE_TEST(browse_has_no_last_step_until_the_upgrade_is_finalized)
{
    world *w = *state;
    edge_lower_level(w, STORE_GROUP_LEVEL_V2);
    edge_session_id id = browse(w);
    assert_mesh_idle(w);
    const char *output = read_output(w, id);
    assert_non_null(strstr(output, "Insult"));
    assert_null(strstr(output, "mal"));
}
