/* Tests abuse reports: their contents, who may file them, and listing and resolving them. */
#include <stdio.h>

#include "mesh/msg/report_limits.h"
#include "store/apply/chat/reports.h"
#include "store/core/core_state.h"
#include "tests/fixtures/store/copies.h"
#include "tests/fixtures/store/webhooks.h"

static Mesh__Msg *report(harness *r, const char *user, const char *chat, uint64_t seq, const char *reason)
{
    Mesh__Report ask = MESH__REPORT__INIT;
    ask.user = fixture_qualify(r, user);
    ask.chat = fixture_qualify(r, chat);
    ask.seq = seq;
    ask.reason = (char *)(uintptr_t)reason;
    MESH_MSG(msg, REPORT, report, &ask);
    msg.key = ask.chat;
    return fixture_call(r, &msg);
}

static const Mesh__ReportPage *list(harness *r, uint32_t limit, ProtobufCBinaryData after)
{
    Mesh__Msg *answer = mesh_arena_alloc(r->arena, sizeof *answer);
    Mesh__ReportsRead ask = MESH__REPORTS_READ__INIT;
    mesh__msg__init(answer);
    ask.limit = limit;
    ask.after = after;
    store_reports_read(r->core->fsm, r->arena, &ask, answer);
    ASSERT_KIND(answer, REPORT_PAGE);
    return answer->report_page;
}

static const Mesh__ReportPage *all(harness *r)
{
    return list(r, 0, (ProtobufCBinaryData){ 0 });
}

static Mesh__Msg *resolve_report(harness *r, const char *chat, uint64_t seq)
{
    Mesh__ReportDone done = MESH__REPORT_DONE__INIT;
    done.chat = fixture_qualify(r, chat);
    done.seq = seq;
    MESH_MSG(msg, REPORT_DONE, report_done, &done);
    msg.key = done.chat;
    return fixture_call(r, &msg);
}

TEST(report_stores_the_message_and_the_reasons)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
    ASSERT_KIND(fixture_post_text(r, "bob", "g1", "rude words"), SENT);
    ASSERT_KIND(report(r, "ann", "g1", 2, "insults"), DONE);
    ASSERT_KIND(report(r, "cat", "g1", 2, "rude"), DONE);
    ASSERT_KIND(report(r, "ann", "g1", 2, "insults me"), DONE); /* replaces her first reason */
    const Mesh__ReportPage *page = all(r);
    assert_int_equal(page->n_items, 1);
    assert_string_equal(page->items[0]->entry->sender, "default/bob");
    assert_memory_equal(page->items[0]->entry->body.data, "rude words", 10);
    assert_int_equal(page->items[0]->n_complaints, 2);
    assert_string_equal(page->items[0]->complaints[0]->reason, "insults me");
    assert_string_equal(page->items[0]->complaints[1]->user, "default/cat");
    fixture_destroy(r);
}

TEST(report_of_a_reply_does_not_keep_the_quoted_text)
{
    cast c = cast_new(1, 0);
    cast_post(&c, CANARY);
    cast_done(&c, change_reply(c.home, c.members[0], c.group, 2, "rude words"));
    ASSERT_KIND(report(c.home, c.ann, c.group, 3, ""), DONE);
    assert_int_equal(all(c.home)->items[0]->entry->quote->body.len, strlen(CANARY));
    cast_done(&c, change_do(c.home, c.ann, c.group, DELETE, 2));
    assert_int_equal(cast_rows_with(&c, CANARY), 0);
    const Mesh__Entry *reply = all(c.home)->items[0]->entry;
    assert_string_equal(change_text(c.home, reply), "rude words");
    assert_true(reply->quote->deleted);
    assert_int_equal(reply->quote->body.len, 0);
    pair_destroy(c.p);
}

TEST(reporting_requires_access_to_the_message)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    ASSERT_FAULT(report(r, "eve", "g1", 1, ""), FAULT_NOT_FOUND);
    ASSERT_FAULT(report(r, "ann", "g2", 1, ""), FAULT_NOT_FOUND);
    ASSERT_FAULT(report(r, "ann", "g1", 2, ""), FAULT_NOT_FOUND);
    ASSERT_FAULT(report(r, "ann", "g1", 0, ""), FAULT_NOT_FOUND);
    assert_int_equal(all(r)->n_items, 0);
    fixture_destroy(r);
}

/* Adds user number `n` to the group, who then reports the message. */
static Mesh__Msg *report_as_newcomer(harness *r, unsigned n, uint64_t seq)
{
    char user[16];
    snprintf(user, sizeof user, "u%u", n);
    ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, user), SENT);
    return report(r, user, "g1", seq, "spam");
}

static harness *with_spam(unsigned messages)
{
    harness *r = fixture_ready();
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    for (unsigned i = 0; i < messages; i++) {
        ASSERT_KIND(fixture_post_text(r, "bob", "g1", "spam"), SENT);
    }
    return r;
}

TEST(reports_of_level_9_count_toward_a_share_after_the_upgrade)
{
    fixture_at_level(9);
    harness *r = with_spam(MESH_REPORTS_SHARE + 2);
    uint64_t seq = 2;
    while (seq < 2 + MESH_REPORTS_SHARE) {
        ASSERT_KIND(report(r, "bob", "g1", seq++, ""), DONE);
    }
    fixture_raise_level(r, STORE_GROUP_LEVEL_V1_5);
    ASSERT_KIND(report(r, "bob", "g1", 2, "a retry"), DONE);
    ASSERT_FAULT(report(r, "bob", "g1", seq, ""), FAULT_INVALID);
    ASSERT_KIND(report(r, "ann", "g1", seq + 1, ""), DONE);
    ASSERT_KIND(resolve_report(r, "g1", 2), DONE);
    ASSERT_KIND(report(r, "bob", "g1", seq, ""), DONE);
    assert_int_equal(all(r)->n_items, MESH_REPORTS_SHARE + 1);
    fixture_destroy(r);
}

TEST(webhook_gets_reports_beyond_a_share_before_finalize)
{
    fixture_at_level(9);
    harness *r = fixture_with_webhook("reported");
    fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL);
    for (unsigned i = 0; i <= MESH_REPORTS_SHARE; i++) {
        uint64_t seq = fixture_post_text(r, "bob", "g1", "spam")->sent->seq;
        report(r, "ann", "g1", seq, "");
        const Mesh__Msg *job = fixture_wait_webhook_job(r, 5000);
        assert_int_equal(job->hook_job->news[0]->seq, seq);
        fixture_respond_webhook(r, job, true, "");
    }
    fixture_destroy(r);
}

TEST(reason_that_is_not_stored_gets_an_error)
{
    harness *r = with_spam(1);
    for (unsigned i = 0; i < STORE_REPORTS_MESSAGE; i++) {
        ASSERT_KIND(report_as_newcomer(r, i, 2), DONE);
    }
    ASSERT_FAULT(report(r, "ann", "g1", 2, ""), FAULT_INVALID);
    fixture_destroy(r);
}

TEST(reports_are_paginated_limited_and_removable)
{
    harness *r = with_spam(MESH_REPORTS_SENDER + 2);
    for (unsigned i = 0; i < MESH_REPORTS_SENDER; i++) {
        bool reserved = i >= MESH_REPORTS_SENDER / 2;
        ASSERT_KIND(report_as_newcomer(r, reserved ? i : i / MESH_REPORTS_SHARE, i + 2), DONE);
        if (reserved) {
            ASSERT_FAULT(report_as_newcomer(r, i, i + 3), FAULT_INVALID);
        }
    }
    ASSERT_FAULT(report(r, "ann", "g1", MESH_REPORTS_SENDER + 3, "spam"), FAULT_INVALID);
    const Mesh__ReportPage *first = list(r, 60, (ProtobufCBinaryData){ 0 });
    assert_int_equal(first->n_items, 60);
    assert_true(first->has_more);
    const Mesh__ReportPage *rest = list(r, 60, first->last);
    assert_int_equal(rest->n_items, MESH_REPORTS_SENDER - 60);
    assert_false(rest->has_more);
    assert_int_equal(rest->items[0]->entry->seq, 62);
    ASSERT_KIND(resolve_report(r, "g1", 2), DONE);
    ASSERT_FAULT(resolve_report(r, "g1", 2), FAULT_NOT_FOUND);
    assert_int_equal(all(r)->n_items, MESH_REPORTS_SENDER - 1);
    /* the chat's report count is below the limit again */
    ASSERT_KIND(report(r, "ann", "g1", MESH_REPORTS_SENDER + 3, "spam"), DONE);
    assert_int_equal(all(r)->n_items, MESH_REPORTS_SENDER);
    fixture_destroy(r);
}

static void add_user(harness *r, const char *user)
{
    ASSERT_KIND(fixture_edit(r, "ann", "g1", fixture_id(r), MESH__EDIT_OP__EDIT_ADD, user), SENT);
}

static Mesh__Msg *report_new_message(harness *r, const char *reporter, const char *sender)
{
    return report(r, reporter, "g1", fixture_post_text(r, sender, "g1", "rude")->sent->seq, "");
}

/* Adds the sender and new reporters to the group, who report as many of the sender's messages as the limit allows. */
static void exhaust_sender(harness *r, const char *sender)
{
    char user[32];
    add_user(r, sender);
    for (unsigned i = 0; i < MESH_REPORTS_SENDER; i++) {
        if (i >= MESH_REPORTS_SENDER / 2 || i % MESH_REPORTS_SHARE == 0) {
            (void)snprintf(user, sizeof user, "%s-%u", sender, i);
            add_user(r, user);
        }
        ASSERT_KIND(report_new_message(r, user, sender), DONE);
    }
}

static void assert_limit(const Mesh__Msg *answer, const char *detail)
{
    ASSERT_FAULT(answer, FAULT_INVALID);
    assert_string_equal(answer->fault->detail, detail);
}

TEST(one_senders_spam_leaves_room_for_reports_about_others_from_level_16_on)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = with_spam(0);
    exhaust_sender(r, "spammer");
    assert_limit(report_new_message(r, "ann", "bob"), FAULT_DETAIL_REPORTS);
    fixture_raise_level(r, STORE_GROUP_LEVEL_V2);
    assert_limit(report_new_message(r, "ann", "spammer"), FAULT_DETAIL_REPORTS);
    ASSERT_KIND(report_new_message(r, "ann", "bob"), DONE);
    ASSERT_KIND(report_new_message(r, "spammer-0", "bob"), DONE); /* has used a whole share on the spam */
    assert_int_equal(all(r)->n_items, MESH_REPORTS_SENDER + 2);
    fixture_destroy(r);
}

TEST(reporter_has_a_limit_across_senders_and_can_still_add_a_reason)
{
    harness *r = with_spam(0);
    add_user(r, "cat");
    add_user(r, "dan");
    for (unsigned i = 0; i < MESH_REPORTS_REPORTER; i++) {
        ASSERT_KIND(report_new_message(r, "ann", i % 2 == 0 ? "bob" : "cat"), DONE);
    }
    const uint64_t seq = fixture_post_text(r, "dan", "g1", "rude")->sent->seq;
    assert_limit(report(r, "ann", "g1", seq, ""), FAULT_DETAIL_SHARE);
    ASSERT_KIND(report(r, "bob", "g1", seq, ""), DONE);
    ASSERT_KIND(report(r, "ann", "g1", seq, ""), DONE);
    ASSERT_KIND(resolve_report(r, "g1", all(r)->items[0]->entry->seq), DONE);
    ASSERT_KIND(report_new_message(r, "ann", "dan"), DONE);
    fixture_destroy(r);
}

static size_t count_listed(harness *r)
{
    const Mesh__ReportPage *page = all(r);
    size_t n = page->n_items;
    while (page->has_more) {
        page = list(r, 0, page->last);
        n += page->n_items;
    }
    return n;
}

TEST(full_chat_rejects_a_report_and_evicts_none)
{
    harness *r = with_spam(0);
    for (unsigned i = 0; i < MESH_REPORTS_CHAT / MESH_REPORTS_SENDER; i++) {
        char sender[16];
        (void)snprintf(sender, sizeof sender, "spammer%u", i);
        exhaust_sender(r, sender);
    }
    const uint64_t oldest = all(r)->items[0]->entry->seq;
    assert_limit(report_new_message(r, "ann", "bob"), FAULT_DETAIL_REPORTS);
    assert_int_equal(count_listed(r), MESH_REPORTS_CHAT);
    ASSERT_KIND(resolve_report(r, "g1", oldest), DONE);
    ASSERT_KIND(report_new_message(r, "ann", "bob"), DONE);
    assert_int_equal(count_listed(r), MESH_REPORTS_CHAT);
    fixture_destroy(r);
}

static uint64_t counted_reports(harness *r)
{
    fixture_sleep(r, 2 * STORE_REPORT_COUNT_REST_MS);
    return mesh_stats_get(store_core_stats(r->core), STORE_M_OPEN_REPORTS);
}

TEST(open_reports_are_counted_in_several_steps)
{
    harness *r = fixture_ready();
    for (unsigned i = 0; i < STORE_REPORT_COUNT_STEP_ROWS; i++) { /* each chat has two rows */
        char chat[16];
        (void)snprintf(chat, sizeof chat, "g%u", i);
        fixture_create(r, "ann", chat, "c", "bob cat", MESH__HISTORY_RULE__HISTORY_ALL);
        ASSERT_KIND(fixture_post_text(r, "bob", chat, "spam"), SENT);
        ASSERT_KIND(report(r, "ann", chat, 2, ""), DONE);
    }
    ASSERT_KIND(report(r, "cat", "g1", 2, ""), DONE);
    assert_int_equal(counted_reports(r), STORE_REPORT_COUNT_STEP_ROWS);
    ASSERT_KIND(resolve_report(r, "g1", 2), DONE);
    assert_int_equal(counted_reports(r), STORE_REPORT_COUNT_STEP_ROWS - 1);
    fixture_destroy(r);
}
