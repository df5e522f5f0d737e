/* Tests the webhook event `versions`: its copies, their limits, and the gaps that those limits cause. */
#include "mesh/base/num.h"
#include "mesh/conf/conf_priv.h"
#include "store/apply/webhooks/webhook_versions.h"
#include "store/core/core_state.h"
#include "store/recovery/salvage_rows.h"
#include "store/webhooks/webhooks_state.h"
#include "tests/fixtures/store/delivery.h"
#include "tests/fixtures/store/edits.h"
#include "tests/fixtures/store/webhooks.h"

#define GROUP "default/g1"
#define LONG_TEXT 99000

/* The group's first entry has the seq 1, and is no version. */
static harness *with_group(const char *events)
{
    harness *r = fixture_with_webhook(events);
    ASSERT_KIND(fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    return r;
}

/* Lets the backend fail from now on, so that every later version waits for read_journal. */
static void begin_outage(harness *r)
{
    fixture_push_down(r, FIXTURE_P1);
}

static void put_entry(mesh_buf *to, const char *label, const Mesh__Entry *entry)
{
    const bool deletes = entry->kind == MESH__ENTRY_KIND__ENTRY_DELETED || entry->chat_deleted;
    const char *text = deletes ? "-" : entry->body.len > 0 ? (const char *)entry->body.data : "";
    mesh_buf_printf(to, " %s%d=%.*s", label, (int)entry->seq, deletes ? 1 : (int)mesh_min(entry->body.len, 12), text);
}

/* Accepts all jobs, and formats their events: "2=text", "3=-" for a deletion, "partial4=text" and "gap5-6". */
static const char *read_journal(harness *r)
{
    mesh_buf journal = { 0 };
    fixture_push_up(r, FIXTURE_P1, 22);
    while (fixture_rows(r, "H") > 0) {
        const Mesh__Msg *msg = fixture_wait_webhook_job(r, 1000);
        const Mesh__HookJob *job = msg->hook_job;
        assert_in_range(job->n_gaps + job->n_partials + job->n_entries, 1, STORE_WEBHOOK_QUEUE_EVENTS);
        for (size_t i = 0; i < job->n_gaps; i++) {
            mesh_buf_printf(&journal, " gap%d-%d", (int)job->gaps[i]->first_seq, (int)job->gaps[i]->last_seq);
        }
        for (size_t i = 0; i < job->n_partials; i++) {
            put_entry(&journal, "partial", job->partials[i]);
        }
        for (size_t i = 0; i < job->n_entries; i++) {
            put_entry(&journal, "", job->entries[i]);
        }
        fixture_respond_webhook(r, msg, true, "");
    }
    assert_int_equal(fixture_rows(r, ";"), 0);
    mesh_buf_put(&journal, "\0", 2);
    const char *text = mesh_arena_strdup(r->arena, (const char *)journal.data + 1);
    mesh_buf_fini(&journal);
    return text;
}

static void delete_message(harness *r, const char *user, uint64_t seq)
{
    ASSERT_KIND(change_do(r, user, GROUP, MESH__CHANGE_OP__CHANGE_DELETE, seq), SENT);
}

static void delete_group_with(harness *r, bool erase)
{
    Mesh__ChatDelete request = MESH__CHAT_DELETE__INIT;
    MESH_MSG(msg, CHAT_DELETE, chat_delete, &request);
    request.user = fixture_qualify(r, "ann");
    request.client_msg_id = fixture_id(r);
    request.erase = erase;
    msg.key = request.chat = fixture_qualify(r, "g1");
    ASSERT_KIND(fixture_call(r, &msg), SENT);
    delivery_relay_for(r, &(relay){ 0 }, 2000);
}

static void delete_group(harness *r)
{
    delete_group_with(r, false);
}

static void erase_user(harness *r, const char *user)
{
    Mesh__Erase request = MESH__ERASE__INIT;
    MESH_MSG(msg, ERASE, erase, &request);
    msg.key = request.user = fixture_qualify(r, user);
    ASSERT_KIND(fixture_call(r, &msg), ERASE_TOLD);
    delivery_relay_for(r, &(relay){ 0 }, 2000);
    request.look = true;
    assert_true(fixture_call(r, &msg)->erase_told->done);
}

static void skip_ms(harness *r, mesh_ms ms)
{
    r->now.wall += ms;
    fixture_sleep(r, 1000);
}

static const Mesh__Sent *open_stream(harness *r, const char *user, const char *text)
{
    const Mesh__Sent *start = change_start_stream(r, user, GROUP)->sent;
    ASSERT_KIND(change_stream(r, user, start, 1, text), DONE);
    return start;
}

static void edit_price(harness *r)
{
    fixture_post_text(r, "ann", "g1", "100");
    ASSERT_KIND(change_edit(r, "ann", GROUP, 2, "90"), SENT);
    ASSERT_KIND(change_react(r, "bob", GROUP, 2, "x", false), SENT);
    ASSERT_KIND(change_edit(r, "ann", GROUP, 2, "80"), SENT);
}

TEST(each_event_has_the_text_of_its_time)
{
    harness *r = with_group("versions");
    begin_outage(r);
    edit_price(r);
    ASSERT_KIND(change_do(r, "bob", GROUP, MESH__CHANGE_OP__CHANGE_HIDE, 2), SENT);
    delete_message(r, "ann", 2);
    assert_string_equal(read_journal(r), "2=100 3=90 5=80 7=-");
    fixture_destroy(r);
}

TEST(other_events_have_the_current_text_and_no_copies)
{
    harness *r = with_group("message changed");
    begin_outage(r);
    edit_price(r);
    assert_int_equal(fixture_rows(r, ";"), 0);
    assert_string_equal(read_journal(r), "2=80 3=80 4= 5=80");
    fixture_destroy(r);
}

TEST(versions_keep_their_place_among_other_events)
{
    harness *r = with_group("changed versions");
    begin_outage(r);
    edit_price(r);
    assert_string_equal(read_journal(r), "2=100 3=90 4= 5=80");
    fixture_destroy(r);
}

TEST(nothing_is_copied_below_level_16)
{
    fixture_at_level(STORE_GROUP_LEVEL_V1_5);
    harness *r = with_group("message versions");
    begin_outage(r);
    edit_price(r);
    assert_int_equal(fixture_rows(r, ";"), 0);
    fixture_raise_level(r, STORE_GROUP_LEVEL);
    ASSERT_KIND(change_edit(r, "ann", GROUP, 2, "70"), SENT);
    assert_string_equal(read_journal(r), "gap2-5 2=70 3=70 5=70 6=70");
    fixture_destroy(r);
}

TEST(deleted_chat_delivers_its_versions_and_open_streams)
{
    harness *r = with_group("versions");
    begin_outage(r);
    edit_price(r);
    open_stream(r, "bob", "so far");
    delete_group(r);
    assert_int_equal(fixture_rows(r, "m"), 1);
    assert_string_equal(read_journal(r), "partial6=so far 2=100 3=90 5=80 7=-");
    assert_int_equal(change_count_rows_with(r, "so far"), 0);
    fixture_destroy(r);
}

TEST(streams_deliver_their_final_text_or_the_text_so_far)
{
    harness *r = with_group("versions");
    begin_outage(r);
    ASSERT_KIND(change_stream(r, "ann", open_stream(r, "ann", "whole"), 0, NULL), DONE);
    delete_message(r, "ann", 2);
    delete_message(r, "ann", open_stream(r, "bob", "so far")->seq);
    assert_string_equal(read_journal(r), "partial5=so far 3=whole 4=- 6=-");
    fixture_destroy(r);
}

TEST(too_many_open_streams_in_a_deleted_chat_are_a_gap)
{
    harness *r = with_group("versions");
    begin_outage(r);
    for (unsigned i = 0; i <= STORE_WEBHOOK_VERSIONS_PARTIALS; i++) {
        open_stream(r, "ann", "x");
    }
    delete_group(r);
    const char *journal = read_journal(r);
    assert_non_null(strstr(journal, "gap19-19 partial2=x"));
    assert_non_null(strstr(journal, "partial17=x 19=-"));
    fixture_destroy(r);
}

TEST(disappeared_message_is_delivered)
{
    harness *r = with_group("versions");
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.disappear_s = 60;
    ASSERT_KIND(change_rules(r, "ann", GROUP, rules), SENT);
    begin_outage(r);
    fixture_post_text(r, "ann", "g1", "secret");
    skip_ms(r, 61000);
    assert_true(change_fetch(r, "ann", GROUP, 3)->deleted);
    assert_string_equal(read_journal(r), "3=secret 4=-");
    fixture_destroy(r);
}

TEST(copy_has_no_quoted_text)
{
    harness *r = with_group("versions");
    fixture_post_text(r, "ann", "g1", "quoted");
    assert_string_equal(read_journal(r), "2=quoted");
    begin_outage(r);
    ASSERT_KIND(change_reply(r, "bob", GROUP, 2, "reply"), SENT);
    assert_int_equal(change_count_rows_with(r, "quoted"), 1);
    fixture_push_up(r, FIXTURE_P1, 23);
    const Mesh__Quote *quote = fixture_wait_webhook_job(r, 1000)->hook_job->entries[0]->quote;
    assert_memory_equal(quote->body.data, "quoted", 6);
    fixture_destroy(r);
}

/* Leaves less room than LONG_TEXT, and returns the last seq. */
static uint64_t fill_copies(harness *r)
{
    uint64_t seq = 0;
    for (unsigned i = 0; i < STORE_WEBHOOK_VERSIONS_BYTES / LONG_TEXT; i++) {
        seq = fixture_post_text(r, "ann", "g1", fixture_body(r, LONG_TEXT))->sent->seq;
    }
    return seq;
}

TEST(beyond_the_limit_only_a_changed_message_is_a_gap)
{
    harness *r = with_group("versions");
    begin_outage(r);
    assert_int_equal(fill_copies(r), 43);
    fixture_post_text(r, "ann", "g1", fixture_body(r, LONG_TEXT));
    fixture_post_text(r, "ann", "g1", fixture_body(r, LONG_TEXT));
    assert_int_equal(fixture_rows(r, ";"), 42);
    ASSERT_KIND(change_edit(r, "ann", GROUP, 45, "short"), SENT);
    const char *journal = read_journal(r);
    assert_non_null(strstr(journal, " 44=xxxxxxxxxxxx 45=short 46=short"));
    assert_non_null(strstr(journal, "gap45-45 "));
    assert_null(strstr(strstr(journal, "gap") + 1, "gap"));

    begin_outage(r);
    fill_copies(r);
    assert_int_equal(fixture_rows(r, ";"), 42); /* the delivery has freed the room */
    fixture_destroy(r);
}

TEST(uncopied_versions_of_a_deleted_chat_are_a_gap)
{
    harness *r = with_group("versions");
    begin_outage(r);
    fill_copies(r);
    fixture_post_text(r, "ann", "g1", fixture_body(r, LONG_TEXT));
    fixture_post_text(r, "ann", "g1", fixture_body(r, LONG_TEXT));
    ASSERT_KIND(change_react(r, "bob", GROUP, 2, "x", false), SENT);
    delete_group(r);
    const char *journal = read_journal(r);
    assert_non_null(strstr(journal, "gap44-45 "));
    assert_non_null(strstr(journal, " 43=xxxxxxxxxxxx 47=-"));
    fixture_destroy(r);
}

TEST(long_backlog_arrives_in_jobs_of_at_most_100_events)
{
    harness *r = with_group("versions");
    begin_outage(r);
    for (unsigned i = 0; i < 120; i++) {
        ASSERT_KIND(fixture_post_text(r, i % 2 == 0 ? "ann" : "bob", "g1", "hi"), SENT);
    }
    erase_user(r, "bob");
    const char *journal = read_journal(r);
    assert_non_null(strstr(journal, " 120=hi 121= "));
    assert_non_null(strstr(journal, " gap121-121 "));
    fixture_destroy(r);
}

TEST(copies_expire_within_seven_days_and_become_gaps)
{
    harness *r = with_group("versions");
    begin_outage(r);
    fixture_post_text(r, "ann", "g1", "canary");
    fixture_post_text(r, "ann", "g1", "unchanged");
    skip_ms(r, (mesh_ms)STORE_WEBHOOK_VERSIONS_KEEP_MS - 3 * STORE_WEBHOOKS_EXPIRY_MS);
    ASSERT_KIND(change_edit(r, "ann", GROUP, 2, "later"), SENT);
    fixture_sleep(r, 2 * STORE_WEBHOOKS_EXPIRY_MS);
    assert_int_equal(change_count_rows_with(r, "canary"), 1);
    const uint64_t purge_index = r->core->fsm->purge_index;
    fixture_sleep(r, 2 * STORE_WEBHOOKS_EXPIRY_MS);
    assert_int_equal(change_count_rows_with(r, "canary"), 0);
    assert_true(r->core->fsm->purge_index > purge_index);
    assert_string_equal(read_journal(r), "gap2-2 2=later 3=unchanged 4=later");
    fixture_destroy(r);
}

TEST(only_the_copy_of_a_changed_message_starts_a_purge)
{
    harness *r = with_group("versions");
    fixture_post_text(r, "ann", "g1", "kept");
    assert_string_equal(read_journal(r), "2=kept");
    assert_int_equal(r->core->fsm->purge_index, 0);

    begin_outage(r);
    fixture_post_text(r, "ann", "g1", "deleted");
    delete_message(r, "ann", 3);
    fixture_sleep(r, 100);
    const uint64_t purge_index = r->core->fsm->purge_index;
    assert_string_equal(read_journal(r), "3=deleted 4=-");
    assert_true(r->core->fsm->purge_index > purge_index);
    fixture_destroy(r);
}

TEST(erasure_removes_the_users_copies_and_makes_none)
{
    harness *r = with_group("versions");
    begin_outage(r);
    fixture_post_text(r, "ann", "g1", "kept");
    fixture_post_text(r, "bob", "g1", "canary 1");
    ASSERT_KIND(change_edit(r, "bob", GROUP, 3, "canary 2"), SENT);
    open_stream(r, "bob", "canary 3");
    erase_user(r, "bob");
    assert_int_equal(change_count_rows_with(r, "canary"), 0);
    assert_string_equal(read_journal(r), "gap3-4 gap8-8 2=kept 3= 4= 7=- 8=-");
    fixture_destroy(r);
}

TEST(erasure_reaches_the_copies_of_a_deleted_chat)
{
    harness *r = with_group("versions");
    begin_outage(r);
    fixture_post_text(r, "bob", "g1", "canary 1");
    fixture_post_text(r, "ann", "g1", "kept");
    open_stream(r, "bob", "canary 2");
    delete_group(r);
    assert_int_equal(change_count_rows_with(r, "canary"), 2);
    erase_user(r, "bob");
    assert_int_equal(change_count_rows_with(r, "canary"), 0);
    assert_string_equal(read_journal(r), "gap2-2 gap4-5 3=kept 5=-");
    fixture_destroy(r);
}

static void mention_ann_and_bob(harness *r, bool as_stream)
{
    char *mentions[] = { fixture_qualify(r, "ann"), fixture_qualify(r, "bob") };
    Mesh__Send send = fixture_send_body(r, "ann", fixture_qualify(r, "g1"), NULL, fixture_id(r), as_stream ? "" : "hi");
    send.stream = as_stream;
    send.mentions = mentions;
    send.n_mentions = 2;
    const Mesh__Msg *answer = change_send_more(r, &send);
    ASSERT_KIND(answer, SENT);
    if (as_stream) {
        ASSERT_KIND(change_stream(r, "ann", answer->sent, 1, "so far"), DONE);
    }
}

TEST(erasure_removes_mentions_from_the_copies_of_other_users)
{
    harness *r = with_group("versions");
    begin_outage(r);
    mention_ann_and_bob(r, false);
    mention_ann_and_bob(r, true);
    delete_group(r);
    erase_user(r, "bob");
    fixture_push_up(r, FIXTURE_P1, 22);
    const Mesh__HookJob *job = fixture_wait_webhook_job(r, 1000)->hook_job;
    assert_int_equal(job->n_gaps, 0);
    assert_int_equal(job->n_partials, 1);
    assert_int_equal(job->partials[0]->n_mentions, 1);
    assert_int_equal(job->entries[0]->n_mentions, 1);
    assert_string_equal(job->entries[0]->mentions[0], "default/ann");
    fixture_destroy(r);
}

static void suspend_tenant(harness *r, bool erasing)
{
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    MESH_MSG(msg, TENANT_SET, tenant_set, &set);
    set.name = "default";
    set.suspended = MESH__SWITCH__SWITCH_ON;
    set.erasing = erasing ? MESH__SWITCH__SWITCH_ON : MESH__SWITCH__SWITCH_OFF;
    msg.key = fixture_qualify(r, "ann");
    ASSERT_KIND(fixture_call(r, &msg), TENANT_ROW);
}

static size_t count_listed_chats(harness *r, bool include_erasable)
{
    Mesh__DirectoryScan scan = MESH__DIRECTORY_SCAN__INIT;
    MESH_MSG(msg, DIRECTORY_SCAN, directory_scan, &scan);
    mesh_qid key = { 0 };
    scan.tenant = "default/";
    scan.target = MESH__SCAN_TARGET__SCAN_CHATS;
    scan.limit = 10;
    scan.include_erasable = include_erasable;
    mesh_id_in_slot(r->core->fsm->hash_key, scan.tenant, 0, &key);
    msg.key = key.s;
    const Mesh__Msg *answer = fixture_call(r, &msg);
    ASSERT_KIND(answer, DIRECTORY_SCAN);
    assert_int_equal(answer->directory_scan->slot, MESH_SLOTS);
    return answer->directory_scan->n_chats;
}

/* No user is erased here, because that would not reach the chat of a non-member's post. */
static void check_tenant_erasure(bool uses_fields)
{
    for (unsigned was_deleted = 0; was_deleted < 2; was_deleted++) {
        harness *r = with_group("versions");
        begin_outage(r);
        fixture_post_text(r, "bob", "g1", "canary 1");
        open_stream(r, "bob", "canary 2");
        suspend_tenant(r, false);
        if (was_deleted) {
            delete_group(r);
            assert_int_equal(count_listed_chats(r, false), 0);
            assert_int_equal(change_count_rows_with(r, "canary"), 2);
        }
        suspend_tenant(r, !uses_fields);
        assert_int_equal(count_listed_chats(r, uses_fields), 1);
        delete_group_with(r, uses_fields);
        assert_int_equal(change_count_rows_with(r, "canary"), 0);
        assert_int_equal(count_listed_chats(r, uses_fields), 0);
        assert_string_equal(read_journal(r), "gap2-4 4=-");
        fixture_destroy(r);
    }
}

TEST(tenant_erasure_lists_and_deletes_each_chat_that_has_copies)
{
    check_tenant_erasure(false);
}

TEST(tenant_erasure_deletes_the_copies_of_a_shard_that_does_not_know_of_it)
{
    check_tenant_erasure(true);
}

TEST(copies_that_a_salvage_drops_are_gaps)
{
    harness *r = with_group("versions");
    begin_outage(r);
    edit_price(r);
    delete_group(r);
    const mesh_slot slot = mesh_id_slot(r->core->fsm->hash_key, GROUP);
    store_core_destroy(&r->core);
    store_key keys[2];
    store_key_webhook_copy(&keys[0], slot, GROUP, "app", 2);
    store_key_webhook_copy(&keys[1], slot, GROUP, "app", 3);
    char why[200];
    assert_int_equal(store_salvage_rows_drop(r->kv, keys, 2, NULL, why, sizeof why), MESH_OK);
    store_kv_close(&r->kv);
    fixture_open(r);
    fixture_with_router(r);
    assert_string_equal(read_journal(r), "gap2-3 5=80 6=-");
    fixture_destroy(r);
}

TEST(webhook_that_no_longer_asks_for_versions_gets_no_old_text)
{
    harness *r = with_group("message versions");
    begin_outage(r);
    edit_price(r);
    fixture_close(r);
    r->conf->hooks[0].events &= ~MESH_HOOK_VERSIONS;
    fixture_open(r);
    fixture_with_router(r);
    assert_string_equal(read_journal(r), "2=80");
    fixture_destroy(r);
}

TEST(family_gets_the_copies_from_before_a_tenant_had_its_own_webhook)
{
    harness *r = fixture_with_webhook("versions");
    strcpy(r->conf->hooks[0].tenant, "org-*");
    r->tenant = "org-17";
    fixture_close(r);
    fixture_open(r);
    fixture_with_router(r);
    ASSERT_KIND(fixture_create(r, "ann", "g1", "c", "bob", MESH__HISTORY_RULE__HISTORY_ALL), SENT);
    fixture_post_text(r, "ann", "g1", "100");
    ASSERT_KIND(change_edit(r, "ann", "g1", 2, "90"), SENT);

    mesh_hook_conf own = { .name = "own", .url = "http://backend.test/", .secret_file = "none", .tenant = "org-17" };
    own.events = MESH_HOOK_VERSIONS;
    fixture_close(r);
    assert_int_equal(mesh_conf_add_hook(r->conf, &own), MESH_OK);
    fixture_open(r);
    fixture_with_router(r);
    assert_string_equal(read_journal(r), "2=100 3=90");
    fixture_destroy(r);
}

TEST(copies_of_a_removed_webhook_are_deleted)
{
    harness *r = with_group("versions");
    begin_outage(r);
    edit_price(r);
    fixture_close(r);
    r->conf->n_hooks = 0;
    fixture_open(r);
    fixture_with_router(r);
    fixture_sleep(r, 3000);
    assert_int_equal(fixture_rows(r, ";"), 3);
    r->now.mono += STORE_WEBHOOKS_KEEP_MS;
    fixture_sleep(r, 3000);
    assert_int_equal(fixture_rows(r, ";") + fixture_rows(r, "H"), 0);
    fixture_destroy(r);
}
