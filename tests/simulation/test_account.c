/* Accounts over HTTP while edges, routers and stores crash. A confirmed account is durable and unique, and a token that
 * a logout revoked stays revoked. */
#include "edge/auth/jwt.h"
#include "scenario.h"

#define PEOPLE 5

/* Sends a POST and retries it after a timeout or a 503, as a client would. Returns the final response. */
static const sim_call *post(sim *s, const char *type, const char *body, const char *token)
{
    for (int tries = 0; tries < 40; tries++) {
        const char *edge = sim_alive(s, "edge1") ? "edge1" : "edge2";
        const sim_call *call = sim_call_post(s, edge, type, body, token);
        (void)SIM_WAIT(s, 7000, call->status != 0 || !sim_alive(s, edge));
        if (call->status != 0 && call->status != 503) {
            return call;
        }
        sim_run(s, 250);
    }
    fail_msg("%s got no response", type);
    return NULL;
}

static const char *body_of(char *to, size_t size, const char *user, const char *password, const char *device)
{
    snprintf(to, size, "{\"user\":\"%s\",\"password\":\"%s\",\"device\":\"%s\"}", user, password, device);
    return to;
}

/* Signs up or logs in, and stores the token in `to`. */
static void authenticate(sim *s, const char *type, const char *user, const char *password, const char *device,
                         char to[1000])
{
    char body[300];
    const sim_call *call = post(s, type, body_of(body, sizeof body, user, password, device), "");
    assert_int_equal(call->status, 200);
    const char *token = strstr(call->text, "\"token\":\"") + 9;
    snprintf(to, 1000, "%.*s", (int)strcspn(token, "\""), token);
}

static void expect(sim *s, const char *type, const char *body, const char *token, unsigned status)
{
    assert_int_equal(post(s, type, body, token)->status, status);
}

static void kill_leaders(sim *s)
{
    for (uint32_t shard = 0; shard < 2; shard++) {
        const char *leader = sim_leader(s, shard);
        if (leader != NULL) {
            char name[32];
            snprintf(name, sizeof name, "%s", leader);
            sim_kill(s, name);
            sim_run(s, 100);
            sim_start(s, name);
        }
    }
}

TEST(accounts_and_revocations_survive_node_crashes)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .known = true, .seed = 911 });
    char token[PEOPLE][1000], laptop[1000], user[16], body[300];
    for (int i = 0; i < PEOPLE; i++) {
        snprintf(user, sizeof user, "user%d", i);
        (void)sim_call_post(s, "edge2", "account.create", body_of(body, sizeof body, user, "the password", "phone"),
                            "");
        sim_run(s, (mesh_ms)sim_random(s, 30)); /* the request may or may not have been committed */
        kill_leaders(s);
        authenticate(s, "account.create", user, "the password", "phone", token[i]);
        expect(s, "account.create", body_of(body, sizeof body, user, "another one", "phone"), "", 409);
        expect(s, "account.login", body_of(body, sizeof body, user, "another one", "phone"), "", 401);
    }
    expect(s, "send", "{\"to\":\"user1\",\"client_msg_id\":\"a\",\"body\":\"hi\"}", token[0], 200);
    expect(s, "send", "{\"to\":\"user9\",\"client_msg_id\":\"b\",\"body\":\"hi\"}", token[0], 404);

    authenticate(s, "account.login", "user0", "the password", "laptop", laptop);
    expect(s, "account.logout", "{\"device\":\"laptop\"}", token[0], 200);
    kill_leaders(s);
    sim_kill(s, "edge1"); /* discards its token cache */
    expect(s, "chats", "{}", laptop, 401);
    expect(s, "chats", "{}", token[0], 200);
    authenticate(s, "account.login", "user0", "the password", "laptop", laptop);
    expect(s, "chats", "{}", laptop, 200);

    expect(s, "account.password", "{\"password\":\"the password\",\"new_password\":\"a new password\"}", token[1], 200);
    kill_leaders(s);
    sim_run(s, 5000);
    expect(s, "chats", "{}", token[1], 401);
    expect(s, "account.login", body_of(body, sizeof body, "user1", "the password", "phone"), "", 401);
    authenticate(s, "account.login", "user1", "a new password", "phone", token[1]);

    expect(s, "account.delete", "{\"password\":\"the password\"}", token[2], 200);
    kill_leaders(s);
    expect(s, "account.login", body_of(body, sizeof body, "user2", "the password", "phone"), "", 401);
    expect(s, "account.create", body_of(body, sizeof body, "user2", "the password", "phone"), "", 409);
    expect(s, "send", "{\"to\":\"user2\",\"client_msg_id\":\"c\",\"body\":\"hi\"}", token[0], 404);
    sim_start(s, "edge1");
    sim_settle(s);
    sim_check_replicas(s);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}

/* Any edge can redeem a login code, but only one request succeeds, even across crashes. */
TEST(login_code_is_single_use_across_the_cluster)
{
    sim *s = sim_new((sim_conf){ .edges = 2, .routers = 2, .shards = 2, .replicas = 3, .seed = 912 });
    const mesh_slice key = { (const uint8_t *)SIM_TOKEN_KEY, strlen(SIM_TOKEN_KEY) };
    char *code = edge_jwt_issue(key, "ann", NULL, "Ann", SIM_WALL_MS, 3600, EDGE_JWT_AS_CODE);
    char first[1000], second[1000];
    snprintf(first, sizeof first, "{\"code\":\"%s\",\"client_msg_id\":\"first\"}", code);
    snprintf(second, sizeof second, "{\"code\":\"%s\",\"client_msg_id\":\"second\"}", code);
    (void)sim_call_post(s, "edge2", "account.code", first, "");
    sim_run(s, (mesh_ms)sim_random(s, 30)); /* the code may or may not have been redeemed */
    kill_leaders(s);
    expect(s, "account.code", first, "", 200);
    expect(s, "account.code", second, "", 409);
    sim_kill(s, "edge1");
    kill_leaders(s);
    expect(s, "account.code", second, "", 409);
    expect(s, "account.code", first, "", 200);
    free(code);
    sim_start(s, "edge1");
    sim_settle(s);
    sim_check_replicas(s);
    assert_string_equal(sim_violations(s), "");
    sim_destroy(&s);
}
