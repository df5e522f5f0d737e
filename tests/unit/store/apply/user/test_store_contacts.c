/* Tests a user's contacts, status and last seen time. */
#include "tests/fixtures/store/presence.h"

#define MINUTE 60000

/* ---- contacts ---- */

TEST(contacts_are_named_and_paginated)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "dan", true), DONE);
    ASSERT_KIND(fixture_contact_named(r, "ann", "bob", "Bobby"), DONE);
    ASSERT_KIND(fixture_contact(r, "ann", "nobody-has-this-id", true), DONE);
    ASSERT_KIND(fixture_block(r, "ann", "cat", true), DONE);
    assert_string_equal(fixture_contacts(r, "ann", "", 0), "bob=Bobby dan nobody-has-this-id");
    assert_string_equal(fixture_contacts(r, "ann", "", 1), "bob=Bobby more");
    assert_string_equal(fixture_contacts(r, "ann", "bob", 2), "dan nobody-has-this-id");
    assert_string_equal(fixture_contacts(r, "ann", "c", 1), "dan more");
    assert_string_equal(fixture_blocked(r, "ann", ""), "cat");

    uint64_t head = fixture_state(r, "ann", 0)->head;
    /* changes nothing: the contact is already named Bobby */
    ASSERT_KIND(fixture_contact_named(r, "ann", "bob", "Bobby"), DONE);
    ASSERT_KIND(fixture_contact(r, "ann", "eve", false), DONE); /* was never a contact */
    assert_int_equal(fixture_state(r, "ann", 0)->head, head);
    ASSERT_KIND(fixture_contact(r, "ann", "bob", false), DONE);
    const Mesh__StatePage *page = fixture_state(r, "ann", head);
    assert_int_equal(page->n_items, 1);
    assert_string_equal(page->items[0]->contact->user, "default/bob");
    assert_true(page->items[0]->contact->off);
    assert_string_equal(page->items[0]->contact->name, "");
    assert_string_equal(fixture_contacts(r, "ann", "", 0), "dan nobody-has-this-id");
    fixture_destroy(r);
}

TEST(invalid_contacts_are_rejected)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_FAULT(fixture_contact(r, "ann", "ann", true), FAULT_INVALID);
    ASSERT_FAULT(fixture_contact_named(r, "ann", "bob", "a\nb"), FAULT_INVALID);
    assert_string_equal(fixture_contacts(r, "ann", "", 0), "");
    fixture_destroy(r);
}

static const char *person(harness *r, unsigned i)
{
    char name[16];
    snprintf(name, sizeof name, "p%05u", i);
    return mesh_arena_strdup(r->arena, name);
}

TEST(number_of_contacts_is_limited)
{
    harness *r = fixture_with_users("ann", NULL);
    for (unsigned i = 0; i < STORE_USER_CONTACTS_MAX; i++) {
        ASSERT_KIND(fixture_contact(r, "ann", person(r, i), true), DONE);
        fixture_clear_seen(r);
    }
    ASSERT_FAULT(fixture_contact(r, "ann", "more", true), FAULT_INVALID);
    assert_string_equal(fixture_contact(r, "ann", "more", true)->fault->detail, FAULT_DETAIL_CONTACTS);
    /* an existing contact can still be renamed */
    ASSERT_KIND(fixture_contact_named(r, "ann", person(r, 7), "Seven"), DONE);
    assert_string_equal(fixture_visibility(r, "ann", "more"), "0");
    ASSERT_KIND(fixture_contact(r, "ann", person(r, 0), false), DONE);
    ASSERT_KIND(fixture_contact(r, "ann", "more", true), DONE);
    ASSERT_FAULT(fixture_contact(r, "ann", person(r, 0), true), FAULT_INVALID);
    fixture_destroy(r);
}

/* Rows of removed contacts are kept, because devices must learn of the removal. */
TEST(rows_of_former_contacts_are_bounded)
{
    harness *r = fixture_with_users("ann", NULL);
    for (unsigned i = 0; i < STORE_USER_CONTACTS_EVER; i++) {
        ASSERT_KIND(fixture_contact(r, "ann", person(r, i), true), DONE);
        ASSERT_KIND(fixture_contact(r, "ann", person(r, i), false), DONE);
        fixture_clear_seen(r);
    }
    ASSERT_FAULT(fixture_contact(r, "ann", "more", true), FAULT_INVALID);
    ASSERT_KIND(fixture_contact(r, "ann", person(r, 3), true), DONE);
    fixture_destroy(r);
}

/* ---- status ---- */

static const Mesh__Status *status_for_eve(harness *r, const char *user)
{
    return fixture_permits(r, user, "eve")->status;
}

TEST(status_can_be_set_and_expires)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "eve", true), DONE);
    assert_null(status_for_eve(r, "ann"));
    uint64_t since = (uint64_t)r->now.wall;
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_BUSY, "lunch", since + MINUTE), DONE);
    const Mesh__Status *is = status_for_eve(r, "ann");
    assert_int_equal(is->show, MESH__STATUS_SHOW__STATUS_BUSY);
    assert_string_equal(is->text, "lunch");
    assert_int_equal(is->until_ms, since + MINUTE);
    assert_int_equal(is->since_ms, since);
    fixture_sleep(r, 1000); /* short enough to keep the router's lease */
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_BUSY, "still", since + 2 * MINUTE), DONE);
    assert_int_equal(status_for_eve(r, "ann")->since_ms, since);

    /* an `until` in the past clears the status on all devices */
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_AWAY, "gone", since), DONE);
    is = status_for_eve(r, "ann");
    assert_int_equal(is->show, MESH__STATUS_SHOW__STATUS_AUTO);
    assert_string_equal(is->text, "");
    const Mesh__StateNews *news = fixture_last_state_update(r, "ann");
    assert_int_equal(news->items[0]->status->show, MESH__STATUS_SHOW__STATUS_AUTO);
    fixture_destroy(r);
}

TEST(invalid_statuses_are_rejected)
{
    char longest[4 * MESH_STATUS_MAX + 5] = "";
    harness *r = fixture_with_users("ann", NULL);
    for (unsigned i = 0; i < MESH_STATUS_MAX; i++) {
        strcat(longest, "\xf0\x9f\x98\x80");
    }
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_AUTO, longest, 0), DONE);
    strcat(longest, "a");
    ASSERT_FAULT(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_AUTO, longest, 0), FAULT_INVALID);
    ASSERT_FAULT(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_AUTO, "a\tb", 0), FAULT_INVALID);
    fixture_destroy(r);
}

/* ---- last seen ---- */

static uint64_t minute(const harness *r)
{
    return (uint64_t)r->now.wall - (uint64_t)r->now.wall % MINUTE;
}

TEST(last_seen_is_updated_by_active_requests)
{
    harness *r = fixture_with_users("ann eve", NULL);
    char *chat = fixture_direct(r, "ann", "eve");
    ASSERT_KIND(fixture_contact(r, "ann", "eve", true), DONE);
    assert_int_equal(fixture_last_seen(r, "ann"), 0); /* ann has had only inactive sessions so far */
    fixture_active(r, "ann", "laptop");
    uint64_t came = minute(r);
    assert_int_equal(fixture_last_seen(r, "ann"), came);
    fixture_sleep(r, 3 * MINUTE);
    fixture_send_direct(r, "eve", "ann", "one");
    /* an ack from an inactive session does not update the last seen time */
    ASSERT_KIND(fixture_ack_delivered(r, "ann", "phone", 1), DONE);
    assert_int_equal(fixture_last_seen(r, "ann"), came);

    Mesh__Read read = MESH__READ__INIT;
    read.user = fixture_qualify(r, "ann");
    read.chat = chat;
    read.seq = 1;
    read.receipts = read.active = true;
    MESH_MSG(msg, READ, read, &read);
    msg.key = read.chat;
    ASSERT_KIND(fixture_call(r, &msg), DONE);
    assert_int_equal(fixture_last_seen(r, "ann"), came + 3 * MINUTE);

    fixture_sleep(r, 2 * MINUTE);
    Mesh__InboxAck ack = MESH__INBOX_ACK__INIT;
    ack.user = read.user;
    ack.device = (char *)(uintptr_t) "laptop";
    ack.inbox_seq = 1;
    ack.online = true;
    MESH_MSG(more, INBOX_ACK, inbox_ack, &ack);
    more.key = ack.user;
    ASSERT_KIND(fixture_call(r, &more), DONE);
    assert_int_equal(fixture_last_seen(r, "ann"), came + 5 * MINUTE);
    fixture_close(r);
    fixture_open(r);
    fixture_run(r);
    assert_int_equal(fixture_last_seen(r, "ann"), came + 5 * MINUTE);
    fixture_destroy(r);
}

TEST(last_seen_is_updated_when_a_router_reports_offline)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "eve", true), DONE);
    fixture_active(r, "ann", "phone");
    uint64_t came = minute(r);
    fixture_sleep(r, 10 * MINUTE);
    fixture_went_offline(r, "ann", came + 7 * MINUTE + 5);
    assert_int_equal(fixture_last_seen(r, "ann"), came + 7 * MINUTE);
    fixture_went_offline(r, "ann", came + 2 * MINUTE); /* arrives out of order */
    assert_int_equal(fixture_last_seen(r, "ann"), came + 7 * MINUTE);
    fixture_went_offline(r, "ann", (uint64_t)r->now.wall + 99 * MINUTE); /* from a router with a wrong clock */
    assert_int_equal(fixture_last_seen(r, "ann"), minute(r));
    fixture_destroy(r);
}

/* The last seen time stays at the moment when the user became invisible, even after the invisible status has expired
 * and the user has gone offline. */
TEST(last_seen_does_not_advance_while_invisible)
{
    harness *r = fixture_with_users("ann", NULL);
    ASSERT_KIND(fixture_contact(r, "ann", "eve", true), DONE);
    fixture_active(r, "ann", "phone");
    fixture_sleep(r, 5 * MINUTE);
    uint64_t began = minute(r);
    uint64_t until = (uint64_t)r->now.wall + 20 * MINUTE;
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_INVISIBLE, "", until), DONE);
    fixture_sleep(r, 5 * MINUTE);
    fixture_active(r, "ann", "phone");
    uint64_t active = (uint64_t)r->now.wall;
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_INVISIBLE, "again", until), DONE);
    assert_int_equal(fixture_last_seen(r, "ann"), began);
    fixture_sleep(r, 20 * MINUTE); /* the status expires */
    fixture_went_offline(r, "ann", active);
    assert_int_equal(fixture_last_seen(r, "ann"), began);
    fixture_active(r, "ann", "phone");
    assert_int_equal(fixture_last_seen(r, "ann"), minute(r));

    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_INVISIBLE, "", 0), DONE);
    fixture_sleep(r, 5 * MINUTE);
    active = (uint64_t)r->now.wall;
    fixture_sleep(r, 5 * MINUTE);
    ASSERT_KIND(fixture_status(r, "ann", MESH__STATUS_SHOW__STATUS_AUTO, "", 0), DONE);
    fixture_went_offline(r, "ann", active);
    assert_int_equal(fixture_last_seen(r, "ann"), began + 25 * MINUTE);
    fixture_destroy(r);
}
