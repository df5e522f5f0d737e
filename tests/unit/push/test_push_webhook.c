/* Tests webhook signatures and bodies, and the parsing of moderation responses. */
#include "mesh/http/webhook_json.h"
#include "mesh/http/webhook_sign.h"
#include "mesh/wire/wire.h"
#include "push/webhook.h"
#include "tests/fixtures/fixture.h"

/* The example from the Standard Webhooks 1.0.0 specification, as used in the tests of its libraries. */
#define SECRET "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"
#define BODY "{\"test\": 2432232314}"

TEST(signature_matches_the_standard_webhooks_example)
{
    mesh_buf out = { 0 };
    assert_int_equal(mesh_webhook_sign(text(SECRET "\n"), "msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, text(BODY), &out),
                     MESH_OK);
    assert_int_equal(out.size, strlen("v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="));
    assert_memory_equal(out.data, "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", out.size);
    mesh_buf_fini(&out);
}

TEST(each_secret_adds_a_signature)
{
    mesh_buf out = { 0 };
    const char *two = SECRET "\r\n\nMfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    assert_int_equal(mesh_webhook_sign(text(two), "msg_1", 1, text(BODY), &out), MESH_OK);
    assert_int_equal(out.size, 2 * 47 + 1);
    assert_memory_equal(out.data, out.data + 48, 47); /* the same secret, with and without the prefix */
    mesh_buf_fini(&out);
}

TEST(invalid_secrets_are_rejected)
{
    static const char *const bad[] = { "",
                                       "\n\n",
                                       "whsec_",
                                       "c2hvcnQ=",
                                       "whsec_not base64 at all, and long enough",
                                       SECRET "\n" SECRET "\n" SECRET "\n" SECRET "\n" SECRET };
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) {
        mesh_buf out = { 0 };
        assert_int_equal(mesh_webhook_sign(text(bad[i]), "msg_1", 1, text(BODY), &out), MESH_MALFORMED);
        mesh_buf_fini(&out);
    }
}

TEST(the_same_body_has_the_same_id)
{
    char a[MESH_HOOK_ID], b[MESH_HOOK_ID], c[MESH_HOOK_ID];
    mesh_webhook_id(text("one"), a);
    mesh_webhook_id(text("one"), b);
    mesh_webhook_id(text("two"), c);
    assert_string_equal(a, b);
    assert_string_not_equal(a, c);
    assert_int_equal(strlen(a), MESH_HOOK_ID - 1);
}

TEST(body_reports_subscribers_who_joined_and_left)
{
    char hook[] = "app", chat[] = "default/g:1", ann[] = "default/ann", bob[] = "default/bob";
    Mesh__HookNews joined = MESH__HOOK_NEWS__INIT, left = MESH__HOOK_NEWS__INIT;
    Mesh__HookNews *news[] = { &joined, &left };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    mesh_buf out = { 0 };
    joined.kind = MESH__HOOK_KIND__HOOK_JOINED;
    joined.user = ann;
    left.kind = MESH__HOOK_KIND__HOOK_LEFT;
    left.user = bob;
    joined.seq = left.seq = 7;
    joined.ts_ms = left.ts_ms = 5;
    job.hook = hook;
    job.chat = chat;
    job.channel = true;
    job.member_count = 5000;
    job.news = news;
    job.n_news = 2;
    mesh_webhook_json(&job, &out);
    mesh_buf_put(&out, "", 1);
    const char *body = (const char *)out.data;
    assert_non_null(strstr(body, "\"channel\":true"));
    assert_non_null(strstr(body, "\"member_count\":5000"));
    assert_non_null(strstr(body, "\"events\":[{\"type\":\"joined\",\"user\":\"ann\",\"seq\":7,\"ts_ms\":5},"
                                 "{\"type\":\"left\",\"user\":\"bob\",\"seq\":7,\"ts_ms\":5}]"));
    mesh_buf_fini(&out);
}

TEST(metadata_is_an_object_in_events_and_moderation_calls)
{
    char hook[] = "app", chat[] = "default/g:1", of_chat[] = "{\"order\":18446744073709551615}",
         of_message[] = "{\"price\":5}";
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[] = { &entry };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    Mesh__Send send = MESH__SEND__INIT;
    mesh_buf events = { 0 }, moderation = { 0 };
    entry.metadata = send.metadata = of_message;
    job.hook = hook;
    job.chat = send.chat = chat;
    job.metadata = of_chat;
    job.entries = entries;
    job.n_entries = 1;
    Mesh__Msg msg = MESH__MSG__INIT;
    msg.body_case = MESH__MSG__BODY_SEND_MORE;
    msg.send_more = &send;
    mesh_webhook_json(&job, &events);
    mesh_webhook_json_moderation(hook, &msg, NULL, &moderation);
    mesh_buf_put(&events, "", 1);
    mesh_buf_put(&moderation, "", 1);
    assert_non_null(strstr((const char *)events.data, "\"metadata\":{\"order\":18446744073709551615}"));
    assert_non_null(strstr((const char *)events.data, "\"metadata\":{\"price\":5}"));
    assert_non_null(strstr((const char *)moderation.data, "\"metadata\":{\"price\":5}"));
    mesh_buf_fini(&events);
    mesh_buf_fini(&moderation);
}

TEST(body_contains_all_events_of_the_chat)
{
    char hook[] = "app", chat[] = "default/g:1", ann[] = "default/ann", words[] = "a \"b\"", reason[] = "rude";
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[] = { &entry };
    Mesh__HookNews said = MESH__HOOK_NEWS__INIT;
    Mesh__HookNews *news[] = { &said };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    mesh_buf out = { 0 };
    entry.seq = 7;
    entry.id = 18446744073709551615u;
    entry.ts_ms = 5;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.sender = ann;
    entry.body = (ProtobufCBinaryData){ strlen(words), (uint8_t *)words };
    said.kind = MESH__HOOK_KIND__HOOK_REPORTED;
    said.user = ann;
    said.seq = 7;
    said.ts_ms = 6;
    said.reason = reason;
    job.hook = hook;
    job.era = 9;
    job.chat = chat;
    job.entries = entries;
    job.n_entries = 1;
    job.news = news;
    job.n_news = 1;
    mesh_webhook_json(&job, &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal(
        (const char *)out.data,
        "{\"hook\":\"app\",\"tenant\":\"default\",\"chat\":\"g:1\",\"kind\":\"group\",\"era\":\"9\",\"events\":["
        "{\"type\":\"message\",\"seq\":7,\"message_id\":\"18446744073709551615\",\"ts_ms\":5,"
        "\"kind\":\"text\",\"sender\":\"ann\",\"imported\":true,\"body\":\"a \\\"b\\\"\"},"
        "{\"type\":\"reported\",\"user\":\"ann\",\"seq\":7,\"ts_ms\":6,\"reason\":\"rude\"}]}");
    mesh_buf_fini(&out);
}

/* Asserts that the webhook body for this entry contains `has`. */
static void expect_event(Mesh__Entry *entry, const char *has)
{
    char hook[] = "app", chat[] = "default/g:1";
    Mesh__Entry *entries[] = { entry };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    mesh_buf out = { 0 };
    job.hook = hook;
    job.chat = chat;
    job.entries = entries;
    job.n_entries = 1;
    mesh_webhook_json(&job, &out);
    mesh_buf_put(&out, "", 1);
    assert_non_null(strstr((const char *)out.data, has));
    mesh_buf_fini(&out);
}

TEST(body_includes_role_and_rule_changes)
{
    char ann[] = "default/ann", name[] = "Ann", none[] = "";
    char *users[] = { ann, ann }, *names[] = { name, none };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Rules rules = MESH__RULES__INIT;
    entry.kind = MESH__ENTRY_KIND__ENTRY_ROLE;
    entry.users = users;
    entry.user_names = names;
    entry.n_users = entry.n_user_names = 2;
    entry.role = MESH__ROLE__ROLE_ADMIN;
    expect_event(&entry, "\"users\":[\"ann\",\"ann\"],\"user_names\":[\"Ann\",\"\"],\"role\":\"admin\"}");
    entry = (Mesh__Entry)MESH__ENTRY__INIT;
    entry.kind = MESH__ENTRY_KIND__ENTRY_RULES;
    entry.rules = &rules;
    rules.add = MESH__ROLE__ROLE_MEMBER;
    rules.post = MESH__ROLE__ROLE_OWNER;
    rules.keep_days = 7;
    expect_event(&entry, "\"rules\":{\"add\":\"member\",\"post\":\"owner\",\"keep_days\":7}}");
}

TEST(body_includes_forward_origin_and_image_size)
{
    char ann[] = "default/ann", name[] = "Ann";
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Forwarded from = MESH__FORWARDED__INIT;
    Mesh__Attachment picture = MESH__ATTACHMENT__INIT, *pictures[] = { &picture };
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.forwarded = &from;
    from.sender = ann;
    from.sender_name = name;
    from.ts_ms = 5;
    expect_event(&entry, "\"forwarded\":{\"sender\":\"ann\",\"sender_name\":\"Ann\",\"ts_ms\":5}}");
    entry.attachments = pictures;
    entry.n_attachments = 1;
    picture.width = 3;
    picture.height = 4;
    picture.preview = true;
    expect_event(&entry, "\"attachments\":[{\"width\":3,\"height\":4,\"preview\":true}]");
}

/* A message that one user hides still exists for the others, so the backend must not delete it. */
TEST(hidden_message_is_not_reported_as_deleted)
{
    char hook[] = "app", chat[] = "default/g:1", ann[] = "default/ann";
    char *users[] = { ann };
    Mesh__Entry entry = MESH__ENTRY__INIT;
    Mesh__Entry *entries[] = { &entry };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    mesh_buf out = { 0 };
    entry.seq = 7;
    entry.kind = MESH__ENTRY_KIND__ENTRY_DELETED;
    entry.sender = ann;
    entry.ref_seq = 3;
    entry.users = users;
    entry.n_users = 1;
    job.hook = hook;
    job.chat = chat;
    job.entries = entries;
    job.n_entries = 1;
    mesh_webhook_json(&job, &out);
    mesh_buf_put(&out, "", 1);
    assert_non_null(strstr((const char *)out.data, "\"kind\":\"hidden\",\"sender\":\"ann\",\"users\":[\"ann\"]"));
    mesh_buf_fini(&out);
}

/* With the members and quoted messages in the webhook body, a backend can notify users without further requests. */
TEST(body_includes_members_and_quoted_messages)
{
    char hook[] = "app", chat[] = "default/d:1", ann[] = "default/ann", bob[] = "default/bob", name[] = "Ann";
    char words[] = "at 8?", up[] = "+1";
    Mesh__Member one = MESH__MEMBER__INIT, two = MESH__MEMBER__INIT, *members[] = { &one, &two };
    Mesh__Quote quote = MESH__QUOTE__INIT, *about[] = { &quote };
    Mesh__Reaction up_1 = MESH__REACTION__INIT, *reactions[] = { &up_1 };
    Mesh__Entry entry = MESH__ENTRY__INIT, *entries[] = { &entry };
    Mesh__HookNews said = MESH__HOOK_NEWS__INIT, *news[] = { &said };
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    mesh_buf out = { 0 };
    one.user = quote.sender = ann;
    one.name = quote.sender_name = name;
    two.user = entry.sender = said.user = bob;
    quote.seq = entry.ref_seq = said.seq = 2;
    quote.body = (ProtobufCBinaryData){ strlen(words), (uint8_t *)words };
    entry.seq = 3;
    entry.kind = MESH__ENTRY_KIND__ENTRY_REACTED;
    entry.reaction = up_1.reaction = up;
    up_1.count = 4;
    entry.reactions = reactions;
    said.kind = MESH__HOOK_KIND__HOOK_UNDELIVERED;
    job.hook = hook;
    job.chat = chat;
    job.member_count = 2;
    job.members = members;
    job.about = about;
    job.entries = entries;
    job.news = news;
    job.n_members = 2;
    job.n_about = entry.n_reactions = job.n_entries = job.n_news = 1;
    mesh_webhook_json(&job, &out);
    mesh_buf_put(&out, "", 1);
#define QUOTE "\"quote\":{\"seq\":2,\"sender\":\"ann\",\"sender_name\":\"Ann\",\"body\":\"at 8?\"}"
    assert_string_equal((const char *)out.data,
                        "{\"hook\":\"app\",\"tenant\":\"default\",\"chat\":\"d:1\",\"kind\":\"direct\","
                        "\"member_count\":2,\"members\":[{\"user\":\"ann\",\"name\":\"Ann\"},{\"user\":\"bob\"}],"
                        "\"era\":\"0\",\"events\":[{\"type\":\"message\",\"seq\":3,\"message_id\":\"0\","
                        "\"kind\":\"reacted\",\"sender\":\"bob\",\"ref_seq\":2," QUOTE ",\"reaction\":\"+1\","
                        "\"reactions\":[{\"reaction\":\"+1\",\"count\":4}]},"
                        "{\"type\":\"undelivered\",\"user\":\"bob\",\"seq\":2," QUOTE "}]}");
#undef QUOTE
    mesh_buf_fini(&out);
}

static void assert_verdict(const char *response, const char *expected)
{
    char got[200];
    mesh_webhook_verdict verdict;
    mesh_err err = mesh_webhook_json_read((mesh_slice){ (const uint8_t *)response, strlen(response) }, &verdict);
    if (err != MESH_OK) {
        snprintf(got, sizeof got, "invalid: %s", verdict.invalid);
    } else if (verdict.refuse != NULL) {
        snprintf(got, sizeof got, "refuse: %s", verdict.refuse);
    } else {
        snprintf(got, sizeof got, "allow: %s", verdict.body != NULL ? verdict.body : "unchanged");
    }
    free(verdict.body);
    free(verdict.refuse);
    assert_string_equal(got, expected);
}

TEST(null_and_empty_fields_are_absent)
{
    assert_verdict("{\"body\":null,\"refuse\":null}", "allow: unchanged");
    assert_verdict("{\"body\":\"\",\"refuse\":\"\"}", "allow: unchanged");
    assert_verdict("{\"body\":\"r***\",\"refuse\":null}", "allow: r***");
    assert_verdict("{\"body\":\"r***\",\"refuse\":\"\"}", "allow: r***");
}

TEST(a_rejection_wins_over_every_other_field)
{
    static const char *const others[] = {
        "\"body\":null",
        "\"body\":\"\"",
        "\"body\":\"text\"",
        "\"body\":7",
        "\"body\":\"\\ud83d\"",
        "\"body\":\"\\u0000\"",
        "\"body\":\"\xff\"",
        "\"score\":NaN",
        "\"score\":1e999",
        "\"a\":1,\"a\":[{},2]",
        "\"refuse\":null",
        "\"refuse\":\"\"",
        "\"a\":\"\\\"{\\\\\",\"b\":NaN",
    };
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        char response[100];
        snprintf(response, sizeof response, "{%s, \"refuse\" : \"No.\"}", others[i]);
        assert_verdict(response, "refuse: No.");
        snprintf(response, sizeof response, "{\"refuse\":\"No.\",%s}", others[i]);
        assert_verdict(response, "refuse: No.");
    }
    assert_verdict("{\"refuse\":\"cut \\ud83d\"}", "refuse: ");
}

TEST(an_invalid_response_has_a_reason)
{
    static const char *const malformed[] = {
        "ok", "[]", "{\"refuse\":\"No\\", "{\"a\":{\"refuse\":\"No.\"},\"b\":NaN}", "{\"a\":\"refuse\",\"b\":NaN}",
    };
    for (size_t i = 0; i < sizeof malformed / sizeof *malformed; i++) {
        assert_verdict(malformed[i], "invalid: the response is not a valid JSON object with unique keys");
    }
    assert_verdict("{\"refuse\":true}", "invalid: `refuse` in the response must be a string or null");
    assert_verdict("{\"body\":7}", "invalid: `body` in the response must be a string or null");
}

TEST(moderation_response_may_echo_a_large_integer)
{
    const char text[] = "{\"metadata\":{\"id\":18446744073709551615}}";
    mesh_webhook_verdict verdict;
    assert_int_equal(mesh_webhook_json_read((mesh_slice){ (const uint8_t *)text, strlen(text) }, &verdict), MESH_OK);
    assert_null(verdict.refuse);
}

static void put_ref_as_url(const void *arg, const Mesh__Attachment *file, mesh_buf *url)
{
    (void)arg;
    mesh_buf_puts(url, file->ref);
}

TEST(moderation_gets_no_url_for_an_encrypted_file)
{
    static char chat[] = "default/g:1", user[] = "default/ann", ref[] = "file";
    Mesh__Attachment file = MESH__ATTACHMENT__INIT;
    Mesh__Send send = MESH__SEND__INIT;
    file.ref = ref;
    send.chat = chat;
    send.user = user;
    send.attachments = (Mesh__Attachment *[]){ &file };
    send.n_attachments = 1;
    MESH_MSG(msg, SEND, send, &send);
    for (send.epoch = 0; send.epoch < 2; send.epoch++) {
        mesh_buf body = { 0 };
        mesh_webhook_json_moderation("judge", &msg, &(mesh_webhook_signer){ put_ref_as_url, NULL }, &body);
        mesh_buf_put(&body, "", 1);
        assert_int_equal(strstr((const char *)body.data, "\"url\":\"file\"") != NULL, send.epoch == 0);
        mesh_buf_fini(&body);
    }
}
