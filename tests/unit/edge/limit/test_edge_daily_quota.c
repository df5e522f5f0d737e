/* Tests daily quotas at the edge: which requests are counted, the limits in welcome, and the error message.
 * test_store_account.c tests the counting at the store. */
#include "edge/handler/handle_media.h"
#include "tests/fixtures/edge/edge.h"

#include <unistd.h>

static edge_session_id login_named(world *w)
{
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"new\",\"features\":[\"x\"],\"cursor\":{\"era\":\"" ERA_TEXT
              "\"}}");
    attached(w, ROUTER1, (attached_as){ 0 });
    return id;
}

/* Sets the daily quotas for new chats and for invitations. */
static void restart(world *w, const char *chats, const char *people)
{
    assert_int_equal(mesh_conf_set(w->conf, "edge.new_chats", chats), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "edge.invitations", people), MESH_OK);
    edge_core_set_limits(w->core, w->conf);
}

EDGE_TEST(welcome_includes_quotas_if_the_client_lists_features)
{
    world *w = *state;
    restart(w, "70", "0");
    const char *output = read_output(w, login_named(w));
    assert_non_null(strstr(output, "\"rate\":100,\"burst\":500,\"new_chats\":70,\"requests\":128}"));
    assert_int_equal(mesh_conf_set(w->conf, "cluster.users", "known"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(w->conf, "default", "lookups", "900"), MESH_OK);
    restart(w, "70", "80");
    output = read_output(w, login_named(w));
    assert_non_null(strstr(output, "\"new_chats\":70,\"invitations\":80,\"lookups\":900,"));
}

typedef struct place {
    char path[32];
    edge_media *media;
} place;

static void end(void *arg)
{
    place *p = arg;
    char command[48];
    edge_media_destroy(&p->media);
    snprintf(command, sizeof command, "rm -r %s", p->path);
    assert_int_equal(system(command), 0);
    free(p);
}

EDGE_TEST(welcome_includes_the_upload_quota)
{
    world *w = *state;
    place *p = mesh_alloc(sizeof *p);
    strcpy(p->path, "/tmp/parley-day-XXXXXX");
    assert_non_null(mkdtemp(p->path));
    assert_int_equal(mesh_conf_set(w->conf, "media.dir", p->path), MESH_OK);
    assert_int_equal(mesh_conf_set(w->conf, "media.user_mib", "30"), MESH_OK);
    assert_int_equal(edge_media_new(w->conf, &p->media), MESH_OK);
    fixture_keep(p, end);
    restart(w, "70", "0");
    assert_null(strstr(read_output(w, login_named(w)), "upload_mib")); /* file storage is not enabled yet */
    edge_handle_media_open(w->core, p->media);
    assert_non_null(strstr(read_output(w, login_named(w)), "\"upload_mib\":30"));
}

static void expect_begin(world *w, edge_session_id id, const char *request, uint64_t chats, uint64_t people)
{
    send_json(w, id, "{\"id\":5,\"client_msg_id\":\"m\",%s}", request);
    assert_int_equal(edge_collect(w), 1);
    const Mesh__Begin *begin = w->sent[0].msg->begin;
    assert_int_equal(begin != NULL ? begin->chats : 0, chats);
    assert_int_equal(begin != NULL ? begin->invitations : 0, people);
}

EDGE_TEST(requests_that_may_create_a_chat_include_the_quotas)
{
    world *w = *state;
    restart(w, "7", "8");
    edge_session_id id = login(w);
    expect_begin(w, id, "\"type\":\"send\",\"to\":\"bob\",\"body\":\"hi\"", 7, 0);
    expect_begin(w, id, "\"type\":\"send\",\"chat\":\"g:room\",\"body\":\"hi\"", 0, 0);
    expect_begin(w, id, "\"type\":\"chat.create\",\"kind\":\"direct\",\"members\":[\"bob\"]", 7, 0);
    expect_begin(w, id, "\"type\":\"chat.create\",\"name\":\"empty\"", 7, 0);
    expect_begin(w, id, "\"type\":\"chat.create\",\"members\":[\"bob\",\"cat\"]", 7, 8);
    expect_begin(w, id, "\"type\":\"chat.add\",\"chat\":\"g:room\",\"members\":[\"bob\"]", 0, 8);
    expect_begin(w, id, "\"type\":\"chat.remove\",\"chat\":\"g:room\",\"members\":[\"bob\"]", 0, 0);
    restart(w, "0", "0");
    edge_core_closed(w->core, id, w->now, w->out);
    edge_collect(w);
    expect_begin(w, login(w), "\"type\":\"chat.create\",\"members\":[\"bob\"]", 0, 0);
}

static void expect_apps(world *w, edge_session_id id, const char *request, const char *apps)
{
    char named[128] = "";
    send_json(w, id, "{\"id\":5,\"client_msg_id\":\"m\",%s}", request);
    assert_int_equal(edge_collect(w), 1);
    const Mesh__Begin *begin = w->sent[0].msg->begin;
    for (size_t i = 0; begin != NULL && i < begin->n_apps; i++) {
        strcat(strcat(named, i > 0 ? " " : ""), begin->apps[i]);
    }
    assert_string_equal(named, apps);
}

EDGE_TEST(requests_list_their_app_users)
{
    world *w = *state;
    edge_api_keys keys = { .n = 2 };
    strcpy(keys.all[0].tenant, "default");
    strcpy(keys.all[0].user, "app");
    strcpy(keys.all[1].tenant, "other");
    strcpy(keys.all[1].user, "bob");
    restart(w, "0", "0");
    edge_session_id id = login(w);
    expect_apps(w, id, "\"type\":\"send\",\"to\":\"app\",\"body\":\"hi\"", "");
    edge_core_set_api_keys(w->core, &keys);
    expect_apps(w, id, "\"type\":\"send\",\"to\":\"app\",\"body\":\"hi\"", "default/app");
    expect_apps(w, id, "\"type\":\"send\",\"to\":\"bob\",\"body\":\"hi\"", "");
    expect_apps(w, id, "\"type\":\"chat.create\",\"members\":[\"bob\",\"app\"]", "default/app");
    expect_apps(w, id, "\"type\":\"chat.add\",\"chat\":\"c\",\"members\":[\"app\"]", "default/app");
    expect_apps(w, id, "\"type\":\"chat.remove\",\"chat\":\"c\",\"members\":[\"app\"]", "");
    strcpy(keys.all[1].tenant, "default");
    strcpy(keys.all[1].user, "alice");
    edge_core_set_api_keys(w->core, &keys);
    expect_apps(w, id, "\"type\":\"send\",\"to\":\"app\",\"body\":\"hi\"", "default/alice default/app");
    expect_apps(w, id, "\"type\":\"send\",\"chat\":\"g:1\",\"body\":\"hi\"", "default/alice");
}

EDGE_TEST(quota_error_includes_the_limit_and_retry_delay)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"send\",\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}");
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_RATE_LIMITED;
    fault.after_ms = 25140000;
    fault.day = MESH__SPEND_KIND__SPEND_CHATS;
    MESH_MSG(reply, FAULT, fault, &fault);
    answer(w, ROUTER1, edge_only(w, ROUTER1, MESH__MSG__BODY_SEND)->corr, &reply);
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"error\",\"id\":5,\"code\":400,\"name\":\"rate_limited\","
                        "\"message\":\"daily quota of 5000 new chats reached; try again in 7 h\",\"retry\":\"same\","
                        "\"after_ms\":25140000}\n");
    assert_int_equal(edge_metric(w, "parley_edge_day_limited_total{node=\"edge1\",reason=\"new_chats\"}"), 1);
    assert_int_equal(edge_metric(w, "parley_edge_day_limited_total{node=\"edge1\",reason=\"invitations\"}"), 0);
}

/* Sends a user lookup. Returns the ID that the store uses to count a repeated lookup only once toward the quota. */
static uint64_t look_up(world *w, edge_session_id id, const char *what)
{
    send_json(w, id, "{\"id\":5,%s}", what);
    const Mesh__Msg *ask = edge_only(w, ROUTER1, MESH__MSG__BODY_SPEND);
    assert_int_equal(ask->spend->kind, MESH__SPEND_KIND__SPEND_LOOKUPS);
    uint64_t request = ask->spend->request;
    fault(w, ROUTER1, ask->corr, FAULT_UNAVAILABLE);
    assert_error(w, id, 5, FAULT_UNAVAILABLE);
    return request;
}

EDGE_TEST(repeated_lookup_is_counted_once)
{
    world *w = *state;
    assert_int_equal(mesh_conf_set(w->conf, "cluster.users", "known"), MESH_OK);
    edge_session_id id = login(w);
    static const char *const requests[] = { "\"type\":\"card\",\"user\":\"bob\"", "\"type\":\"card\",\"user\":\"cat\"",
                                            "\"type\":\"cards\",\"users\":[\"bob\"]",
                                            "\"type\":\"cards\",\"users\":[\"bob\",\"cat\"]" };
    uint64_t first[4] = { 0 };
    for (int i = 0; i < 8; i++) {
        uint64_t request = look_up(w, id, requests[i % 4]);
        assert_true(request != 0);
        for (int k = 0; k < 4 && k < i; k++) {
            assert_int_equal(request == first[k], k == i % 4);
        }
        first[i % 4] = request;
    }
}
