/* Tests the content of push notifications, and that they leak no private data. */
#include "mesh/text/utf8.h"
#include "push/json.h"
#include "push/payload.h"
#include "push/template.h"
#include "push/text.h"
#include "tests/fixtures/push/push.h"

#define TTL (7 * 24 * 3600 * 1000LL)

static push_payload make(push_fixture *f, bool previews)
{
    push_payload note;
    push_count count = push_policy_count(&f->job, f->now.wall);
    push_payload_build(&f->job, &count, &f->devices[0], NULL, previews, TTL, f->now.wall, &note);
    return note;
}

TEST(body_is_a_localized_message_count)
{
    static char german[] = "de-AT";
    push_fixture *f = push_fixture_new();
    assert_string_equal(make(f, true).body, "New message");
    f->wishes.locale = german;
    f->chat.messages = 5;
    assert_string_equal(make(f, true).body, "5 neue Nachrichten");
    f->chat.messages = f->chat.mentions = 1;
    assert_string_equal(make(f, true).body, "Du wurdest erwähnt");
    f->job.test = true; /* a test notification from an operator */
    assert_string_equal(make(f, true).body, "Du wurdest erwähnt");
    f->job.n_chats = 0;
    assert_string_equal(make(f, true).body, "Benachrichtigungen funktionieren");
    assert_string_equal(make(f, true).chat, "");
}

TEST(every_language_has_every_text)
{
    static const char *const locales[] = { "en", "de", "fr", "es", "it", "pt-BR", "nl",
                                           "pl", "ru", "uk", "tr", "ja", "zh",    "zh_TW" };
    char english[100], out[100];
    for (size_t i = 0; i < sizeof locales / sizeof *locales; i++) {
        for (push_text_kind kind = 0; kind < PUSH_TEXTS; kind++) {
            push_text_print("en", kind, 47, 83, english, sizeof english);
            push_text_print(locales[i], kind, 47, 83, out, sizeof out);
            assert_true(i == 0 || strcmp(out, english) != 0);
            assert_true((strstr(english, "47") != NULL) == (strstr(out, "47") != NULL));
            assert_true((strstr(english, "83") != NULL) == (strstr(out, "83") != NULL));
            assert_null(strchr(out, '{'));
        }
    }
    push_text_print("xx", PUSH_TEXT_MANY, 47, 1, out, sizeof out);
    assert_string_equal(out, "47 new messages");
    push_text_print("", PUSH_TEXT_MANY, 47, 1, out, 5);
    assert_string_equal(out, "47 n");
}

static const char *template_for(const char *templates, const char *locale)
{
    static char body[32];
    char file[256], why[PUSH_STYLE_WHY];
    snprintf(file, sizeof file, "{\"*\":{\"templates\":{\"*\":{\"body\":\"any\"},%s}}}", templates);
    push_styles *styles = push_style_parse(text(file), why);
    assert_non_null(styles);
    snprintf(body, sizeof body, "%s", push_style_find(styles, "default/ann", locale, false).body);
    push_style_destroy(&styles);
    return body;
}

TEST(chinese_texts_and_templates_follow_the_script)
{
    static const struct {
        const char *locale;
        bool is_traditional;
    } cases[] = { { "zh", false },          { "zh-CN", false },    { "zh-SG", false }, { "zh-Hans-HK", false },
                  { "zh_HK_#Hans", false }, { "zh-TW", true },     { "zh_HK", true },  { "ZH-mo", true },
                  { "zh-Hant", true },      { "zh-Hant-US", true } };
    static const char scripts[] = "\"zh-Hans\":{\"body\":\"Hans\"},\"zh-Hant\":{\"body\":\"Hant\"}";
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        const bool is_traditional = cases[i].is_traditional;
        char out[100];
        push_text_print(cases[i].locale, PUSH_TEXT_ONE, 1, 1, out, sizeof out);
        assert_string_equal(out, is_traditional ? "新訊息" : "新消息");
        assert_string_equal(template_for(scripts, cases[i].locale), is_traditional ? "Hant" : "Hans");
        assert_string_equal(template_for("\"zh\":{\"body\":\"zh\"}", cases[i].locale), is_traditional ? "any" : "zh");
    }
    assert_string_equal(template_for("\"zh-TW\":{\"body\":\"TW\"}", "zh_TW"), "TW");
}

TEST(preview_requires_server_setting_user_setting_and_plain_text)
{
    static char name[] = "Team", bob[] = "Bob", sealed[] = "application/encrypted", plain[] = "text/plain";
    push_fixture *f = push_fixture_new();
    f->chat.name = name;
    f->entry.sender_name = bob;
    f->entry.content_type = plain;
    f->wishes.previews = true;
    assert_string_equal(make(f, true).title, "Team");
    assert_string_equal(make(f, true).body, "Bob: canary");
    f->entry.via = "Helper";
    assert_string_equal(make(f, true).body, "Bob (🤖 Helper): canary");
    assert_string_equal(make(f, false).body, "New message");
    assert_string_equal(make(f, false).title, "");
    f->entry.content_type = sealed;
    assert_string_equal(make(f, true).body, "New message");
    f->entry.content_type = plain;
    /* In a muted chat, only a mention causes a notification. The mention may be in an older message, so the text of the
     * newest message is not shown. */
    f->chat.muted_until_ms = UINT64_MAX;
    f->chat.mentions = 1;
    assert_string_equal(make(f, true).body, "You were mentioned");
    f->chat.muted_until_ms = 0;
    f->wishes.previews = false;
    assert_string_equal(make(f, true).title, "");
}

TEST(a_file_without_text_is_previewed_by_its_name)
{
    static char name[] = "cat.png";
    static Mesh__Attachment file = MESH__ATTACHMENT__INIT, *files[] = { &file };
    push_fixture *f = push_fixture_new();
    file.name = name;
    f->job.default_previews = true;
    f->entry.body.len = 0;
    f->entry.attachments = files;
    f->entry.n_attachments = 1;
    assert_string_equal(make(f, false).body, "📎 cat.png");
}

TEST(the_longest_preview_fits_every_service)
{
    static char body[5000], name[600];
    mesh_buf out = { 0 };
    push_fixture *f = push_fixture_new();
    for (int shift = 0; shift < 3; shift++) {
        memset(body, '"', sizeof body); /* a quote takes two bytes in JSON */
        for (size_t i = (size_t)shift; i + 3 < sizeof body; i += 3) {
            memcpy(body + i, "\xe2\x82\xac", 3);
        }
        memset(name, '\\', sizeof name - 1);
        f->chat.name = name;
        f->wishes.previews = true;
        f->entry.body = (ProtobufCBinaryData){ sizeof body - 4, (uint8_t *)body };
        f->entry.body.len -= (f->entry.body.len - (size_t)shift) % 3;
        push_payload note = make(f, true);
        assert_true(strlen(note.body) > PUSH_PAYLOAD_BODY_MAX - 3);
        assert_true(mesh_utf8_valid((const uint8_t *)note.body, strlen(note.body), NULL));
        memset(note.body, '"', PUSH_PAYLOAD_BODY_MAX);
        push_json_web(&note, &out);
        assert_true(out.size <= 2000);
        mesh_buf_clear(&out);
    }
    mesh_buf_fini(&out);
}

TEST(ids_are_hashed_in_payloads)
{
    char one[PUSH_PAYLOAD_HASH + 1], other[PUSH_PAYLOAD_HASH + 1];
    mesh_buf out = { 0 };
    push_fixture *f = push_fixture_new();
    push_payload note = make(f, false);
    push_payload_hash("phone", "g:team", one);
    push_payload_hash("tablet", "g:team", other);
    assert_string_equal(note.chat, one);
    assert_string_not_equal(one, other);
    /* The expected value is the start of the output of: printf 'phone\0g:team' | sha256sum */
    assert_string_equal(one, "d264068f7b1241217066f7a0eccacd2b");
    push_json_apns(&note, &out);
    push_json_fcm(&note, "token:1", false, PUSH_FIXTURE_START, &out);
    push_json_web(&note, &out);
    mesh_buf_put(&out, "", 1);
    assert_null(strstr((char *)out.data, "team"));
    assert_null(strstr((char *)out.data, "ann"));
    assert_null(strstr((char *)out.data, "canary"));
    mesh_buf_fini(&out);
}

TEST(fcm_data_message_over_budget_has_no_collapse_key)
{
    push_payload note = make(push_fixture_new(), false);
    note.data_only = true;
    for (int over = 0; over < 2; over++) {
        mesh_buf out = { 0 };
        note.over_budget = over;
        push_json_fcm(&note, "token:1", false, PUSH_FIXTURE_START, &out);
        mesh_buf_put(&out, "", 1);
        assert_int_equal(strstr((char *)out.data, "collapse_key") == NULL, over);
        mesh_buf_fini(&out);
    }
}

TEST(template_keeps_every_digit_of_a_large_integer)
{
    const push_template_values values = { "", "", "", "", "{\"id\":18446744073709551615,\"n\":7}" };
    char text[64];
    assert_true(push_template_render("{metadata.id} {metadata.n}", &values, text, sizeof text));
    assert_string_equal(text, "18446744073709551615 7");
}

TEST(every_kind_of_payload_names_the_tenant_of_a_family)
{
    mesh_buf out = { 0 };
    push_payload note = make(push_fixture_new(), true);
    strcpy(note.tenant, "org-1");
    for (unsigned kind = 0; kind < 6; kind++) {
        note.silent = kind == 1 || kind == 3;
        note.data_only = kind == 4;
        if (kind < 2) {
            push_json_apns(&note, &out);
        } else if (kind < 5) {
            push_json_fcm(&note, "token", false, PUSH_FIXTURE_START, &out);
        } else {
            push_json_web(&note, &out);
        }
        mesh_buf_put(&out, "", 1);
        assert_non_null(strstr((const char *)out.data, "\"tenant\":\"org-1\""));
        mesh_buf_clear(&out);
    }
    mesh_buf_fini(&out);
}
