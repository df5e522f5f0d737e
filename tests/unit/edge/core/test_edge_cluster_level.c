/* Tests that the requests and fields of cluster level 7 are rejected below that level. An older store would ignore the
 * new fields, so its data would differ from that of the other replicas. */
#include "edge/core/api_request.h"
#include "edge/session/core_state.h"
#include "mesh/version.h"
#include "tests/fixtures/edge/edge.h"

#define CHAT "\"chat\":\"room\""
#define CHANGE CHAT ",\"client_msg_id\":\"a\""
#define METADATA ",\"metadata\":{\"a\":1}"

static const struct {
    const char *type, *fields;
    bool admin;
} requests[] = {
    { "chat.create", "\"client_msg_id\":\"a\",\"channel\":true", false },
    { "chat.create", "\"client_msg_id\":\"a\"" METADATA, false },
    { "chat.create", CHANGE, false },
    { "chat.update", CHANGE METADATA, false },
    { "chat.delete", CHANGE, false },
    { "chat.get", CHAT, false },
    { "chat.convert", CHANGE, false },
    { "chat.rules", CHANGE ",\"slow_s\":1", false },
    { "chat.rules", CHANGE ",\"no_slow\":true", false },
    { "chat.rules", CHANGE ",\"join\":\"anyone\"", false },
    { "chat.rules", CHANGE ",\"read\":\"anyone\"", false },
    { "chat.rules", CHANGE ",\"grow\":\"on\"", false },
    { "chat.rules", CHANGE ",\"notify\":\"all\"", false },
    { "chat.notify", CHAT ",\"notify\":\"all\"", false },
    { "heads", "\"chats\":[\"room\"]", false },
    { "chat.join", CHANGE, false },
    { "chat.peek", CHAT, false },
    { "chat.invite", CHAT, false },
    { "chat.invites", CHAT, false },
    { "chat.uninvite", CHAT ",\"invite_id\":\"1\"", false },
    { "chat.ban", CHANGE ",\"user\":\"bob\"", false },
    { "chat.bans", CHAT, false },
    { "chat.tag", CHAT ",\"tags\":[\"a\"]", false },
    { "chat.event", CHAT ",\"name\":\"a\"", false },
    { "typing", CHAT, false },
    { "send", CHANGE ",\"body\":\"a\"" METADATA, false },
    { "message.edit", CHANGE ",\"seq\":2,\"body\":\"a\"" METADATA, false },
    { "chat.import",
      CHAT ",\"messages\":[{\"as\":\"bob\",\"client_msg_id\":\"a\",\"ts_ms\":1546300800000,\"body\":\"a\"" METADATA
           "}]",
      false },
    { "search", "\"query\":\"lamp\"", false },
    { "unread", "", false },
    { "chats", "\"unread\":true", false },
    { "chats", "\"kind\":\"group\"", false },
    { "chats", "\"archived\":true", false },
    { "chats", "\"no_archived\":true", false },
    { "chats", "\"tag\":\"a\"", false },
    { "user.set", "\"user\":\"bob\"" METADATA, false },
    { "user.ban", "\"user\":\"bob\"", false },
    { "user.bans", "", false },
    { "send", CHANGE ",\"body\":\"a\",\"system\":true", true },
    { "user.list", "", true },
    { "user.search", "\"prefix\":\"a\"", true },
    { "user.presence", "\"users\":[\"bob\"]", true },
    { "chat.list", "", true },
    { "reports", "", true },
    { "report.resolve", CHAT ",\"seq\":2", true },
};

static void make_key(world *w, bool admin, char key[EDGE_API_KEY_MAX + 1])
{
    edge_api_keys keys = { .n = 1 };
    keys.all[0] = (edge_api_key){ .name = "backend", .tenant = "default", .user = "app", .created = "2026-01-31" };
    assert_true(edge_permissions_parse("read,send,manage,import,as,users", &keys.all[0].rights));
    keys.all[0].rights |= admin ? EDGE_RIGHT_ADMIN : 0;
    edge_api_key_generate(&keys.all[0], key);
    edge_core_set_api_keys(w->core, &keys);
}

/* Lowers the cluster's feature level to just below the level that channels require. A ring update can only raise the
 * level, so the edge's ring is replaced first. */
static void lower_level(world *w)
{
    Mesh__RingNode router = MESH__RING_NODE__INIT, *routers = &router;
    router.name = (char *)"router1";
    router.boot = 101;
    Mesh__Ring ring = MESH__RING__INIT;
    ring.epoch = ++w->epoch;
    ring.level = STORE_GROUP_LEVEL_CHANNELS - 1;
    ring.routers = &routers;
    ring.n_routers = 1;
    MESH_MSG(msg, RING, ring, &ring);
    mesh_ring_destroy(&w->core->ring);
    w->core->ring = mesh_ring_new(w->conf);
    feed_mesh(w, ROUTER1, &msg);
}

EDGE_TEST(requests_and_fields_of_level_7_are_unavailable_below_it)
{
    world *w = *state;
    unsigned wrong = 0;
    lower_level(w);
    for (size_t i = 0; i < sizeof requests / sizeof *requests; i++) {
        char key[EDGE_API_KEY_MAX + 1], body[300];
        make_key(w, requests[i].admin, key);
        /* With as_name, the edge does not first ask a store for the sender's name. */
        snprintf(body, sizeof body, "{\"as_name\":\"App\"%s%s}", requests[i].fields[0] != '\0' ? "," : "",
                 requests[i].fields);
        edge_api_request call = { .caller = 1, .name = text(requests[i].type), .token = text(key), .body = text(body) };
        assert_int_equal(edge_api_request_take(w->core, &call, w->now, w->out), MESH_OK);
        edge_reply reply = { 0 };
        bool responded = edge_api_request_next(w->core, w->now, w->out, &reply);
        mesh_buf_put(&reply.body, "", 1);
        if (!responded || reply.status != 503 || strstr((char *)reply.body.data, "is upgraded") == NULL) {
            print_error("%s %s: %u %s\n", requests[i].type, body, reply.status, (char *)reply.body.data);
            wrong++;
        }
        mesh_buf_fini(&reply.body);
    }
    assert_int_equal(wrong, 0);
    assert_mesh_idle(w);
}
