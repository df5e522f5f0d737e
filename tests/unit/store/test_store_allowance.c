/* Tests the balances and the held writes with which a leader limits the work of each user. */
#include <stdio.h>

#include "store/core/core_state.h"
#include "tests/fixtures/store/store.h"

#define RATE 10

/* Returns a write that the user pays for. The burst covers one reservation. */
static Mesh__Msg write_of(harness *r, const char *user)
{
    Mesh__Profile *profile = mesh_arena_alloc(r->arena, sizeof *profile);
    mesh__profile__init(profile);
    MESH_MSG(msg, PROFILE, profile, profile);
    msg.payer = mesh_arena_alloc(r->arena, sizeof *msg.payer);
    mesh__payer__init(msg.payer);
    msg.key = msg.payer->user = profile->user = profile->name = fixture_qualify(r, user);
    msg.payer->rate = msg.payer->burst = RATE;
    return msg;
}

TEST(debt_is_repaid_in_full)
{
    harness *r = fixture_ready();
    Mesh__Msg ann = write_of(r, "ann"), bob = write_of(r, "bob");
    ASSERT_KIND(fixture_call(r, &ann), DONE);
    store_allowance_charge_step(r->core->allowance, ann.key, 21 * RATE * STORE_WORK_TOKEN, r->core->now.mono);
    fixture_sleep(r, 15000);
    ASSERT_KIND(fixture_call(r, &bob), DONE); /* evicts the idle accounts */
    const Mesh__Msg *response = fixture_call(r, &ann);
    ASSERT_FAULT(response, FAULT_RATE_LIMITED);
    assert_in_range(response->fault->after_ms, 4500, 5500);
    fixture_sleep(r, response->fault->after_ms);
    ASSERT_KIND(fixture_call(r, &ann), DONE);
}

TEST(login_debt_blocks_only_further_logins)
{
    harness *r = fixture_ready();
    Mesh__Msg write = write_of(r, "ann");
    Mesh__Payer payer = *write.payer;
    Mesh__Attach attach = MESH__ATTACH__INIT;
    Mesh__UserChats chats = MESH__USER_CHATS__INIT;
    MESH_MSG(login, ATTACH, attach, &attach);
    MESH_MSG(list, USER_CHATS, user_chats, &chats);
    payer.login = true;
    login.payer = list.payer = &payer;
    for (unsigned i = 0; i < 3 * RATE; i++) { /* cheap logins open no account */
        store_allowance_charge(r->core->allowance, &login, STORE_WORK_TOKEN - 1, r->core->now.mono);
        assert_int_equal(store_allowance_delay_ms(r->core->allowance, &login, r->core->now.mono), 0);
    }
    store_allowance_charge(r->core->allowance, &login, 3 * RATE * STORE_WORK_TOKEN, r->core->now.mono);
    assert_true(store_allowance_delay_ms(r->core->allowance, &login, r->core->now.mono) > 0);
    assert_int_equal(store_allowance_delay_ms(r->core->allowance, &list, r->core->now.mono), 0);
    ASSERT_KIND(fixture_call(r, &write), DONE);
}

TEST(payer_without_a_rate_is_rejected)
{
    harness *r = fixture_ready();
    Mesh__Msg ann = write_of(r, "ann");
    ann.payer->rate = 0;
    ASSERT_FAULT(fixture_call(r, &ann), FAULT_MALFORMED);
}

TEST(full_table_forgets_the_least_recently_active_user)
{
    harness *r = fixture_ready();
    char name[32];
    Mesh__Msg msg = write_of(r, "ann");
    msg.payer->user = name;
    for (int i = STORE_ALLOWANCE_USERS; i >= 0; i--) {
        (void)snprintf(name, sizeof name, "default/%d", i);
        store_allowance_charge(r->core->allowance, &msg, 2 * RATE * STORE_WORK_TOKEN, 1);
    }
    assert_int_not_equal(store_allowance_delay_ms(r->core->allowance, &msg, 1), 0);
    (void)snprintf(name, sizeof name, "default/%d", STORE_ALLOWANCE_USERS);
    assert_int_equal(store_allowance_delay_ms(r->core->allowance, &msg, 1), 0);
}

TEST(held_writes_are_bounded_and_end_with_the_leadership)
{
    static const char *const users[] = { "ann", "bob", "cat", "dan", "eve" };
    harness *r = fixture_ready();
    store_allowance *allowance = r->core->allowance;
    mesh_slice share = { mesh_arena_alloc(r->arena, STORE_ALLOWANCE_HELD_MAX / 4), STORE_ALLOWANCE_HELD_MAX / 4 };
    store_waiter waiter = { MESH_NO_PEER, 0, MESH_NEVER, 0 };
    store_leader_log_noop(r->core);
    for (size_t i = 0; i < 5; i++) {
        Mesh__Msg msg = write_of(r, users[i]);
        assert_int_equal(store_allowance_admit(allowance, &msg, share, waiter, 1), MESH_OK);
        store_allowance_reserve(allowance, &msg, 1);
        assert_int_equal(store_allowance_admit(allowance, &msg, share, waiter, 1), i < 4 ? MESH_AGAIN : MESH_FULL);
        assert_int_equal(store_allowance_admit(allowance, &msg, share, waiter, 1), MESH_FULL);
    }
    assert_null(store_allowance_release(allowance));
    store_leader_refuse(r->core);
    Mesh__Msg ann = write_of(r, "ann");
    assert_int_equal(store_allowance_admit(allowance, &ann, share, waiter, 1), MESH_OK);
}
