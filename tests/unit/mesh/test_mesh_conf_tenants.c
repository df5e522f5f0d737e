/* Tests per-tenant limits in the configuration: parsing, validation and dumping. */
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"
#include "mesh/conf/family_limits.h"
#include "mesh/version.h"
#include "tests/fixtures/test.h"

#define KEY "cluster\n    hash_key = \"000102030405060708090a0b0c0d0e0f\"\n    tenants = \"default acme\"\n"
#define ACME KEY "tenant\n    acme\n"

static char why[512];

static mesh_err load(mesh_conf *conf, const char *text)
{
    char path[] = "/tmp/parley-conf-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    (void)close(fd);
    why[0] = '\0';
    mesh_err err = mesh_conf_load(conf, path, why, sizeof why);
    assert_string_equal(mesh_conf_path(conf), err == MESH_OK ? path : mesh_conf_path(conf));
    (void)unlink(path);
    return err;
}

static void expect_acme(const mesh_conf *conf)
{
    assert_int_equal(mesh_conf_tenant(conf, "acme", MESH_TENANT_SOCKETS), 2000);
    assert_int_equal(mesh_conf_tenant(conf, "acme", MESH_TENANT_CHATS), 0);
    assert_int_equal(mesh_conf_tenant(conf, "acme", MESH_TENANT_INVITATIONS), 100000);
    assert_int_equal(mesh_conf_tenant(conf, "default", MESH_TENANT_SOCKETS), MESH_TENANT_UNSET);
    assert_int_equal(mesh_conf_tenant(conf, "default", MESH_TENANT_CHATS), 5000);
    assert_int_equal(mesh_conf_tenant(conf, "acme", MESH_TENANT_BACKEND_CREATES), 1);
    assert_int_equal(mesh_conf_tenant(conf, "acme", MESH_TENANT_CHANGE_NAME), 0);
    assert_int_equal(mesh_conf_tenant(conf, "default", MESH_TENANT_BACKEND_CREATES), 0);
    assert_int_equal(mesh_conf_tenant(conf, "default", MESH_TENANT_CHANGE_NAME), 1);
    assert_string_equal(mesh_conf_tenant_name(conf, 0), "acme");
    assert_null(mesh_conf_tenant_name(conf, 1));
}

TEST(tenant_limits_override_the_global_ones)
{
    mesh_conf *conf = mesh_conf_new(), *again = mesh_conf_new();
    assert_int_equal(load(conf, ACME "        sockets = 2000\n        new_chats = 0\n"
                                     "        create_chats = backend\n        change_name = off\n"),
                     MESH_OK);
    expect_acme(conf);
    char *text = NULL;
    size_t size;
    FILE *to = open_memstream(&text, &size);
    mesh_conf_dump(conf, to);
    (void)fclose(to);
    assert_int_equal(load(again, text), MESH_OK);
    expect_acme(again);
    free(text);
    mesh_conf_destroy(&conf);
    mesh_conf_destroy(&again);
}

static void assert_rejected(const char *text, const char *reason)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, text), MESH_MALFORMED);
    if (strstr(why, reason) == NULL) {
        fail_msg("\"%s\" does not contain \"%s\"", why, reason);
    }
    mesh_conf_destroy(&conf);
}

TEST(invalid_tenant_limits_are_rejected)
{
    assert_rejected(ACME "        chats = 1\n", "tenant acme: chats: unknown key");
    assert_rejected(ACME "        sockets = 0\n", "tenant acme: sockets: invalid value");
    assert_rejected(ACME "        create_chats = 1\n", "tenant acme: create_chats: invalid value");
    assert_rejected(ACME "        rate = -1\n", "tenant acme: rate: invalid value");
    assert_rejected(ACME "        lookups = 199\n", "tenant acme: lookups: invalid value");
    assert_rejected(ACME "        user_mib = 5 MiB\n", "tenant acme: user_mib: invalid value");
    assert_rejected(ACME "        rate = 1\n        rate = 2\n", "tenant acme: rate: given twice");
    assert_rejected(ACME "        rate = 1\n    acme\n        rate = 2\n", "tenant acme given twice");
    assert_rejected(KEY "tenant\n    Acme\n        rate = 1\n", "invalid tenant name");
}

static void count_problem(void *arg, const char *what)
{
    *(unsigned *)arg += strcmp(what, "tenant other: not listed in cluster.tenants") == 0;
}

TEST(limits_for_an_unknown_tenant_are_reported)
{
    unsigned found = 0;
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set_tenant(conf, "default", "rate", "5"), MESH_OK);
    assert_int_equal(mesh_conf_set_tenant(conf, "other", "rate", "5"), MESH_OK);
    (void)mesh_conf_check(conf, count_problem, &found);
    assert_int_equal(found, 1);
    mesh_conf_destroy(&conf);
}

TEST(a_family_has_the_valid_tenants_that_extend_its_prefix)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set(conf, "cluster.tenants", "default org-*"), MESH_OK);
    assert_true(mesh_conf_has_tenant(conf, "org-1"));
    assert_true(mesh_conf_has_tenant(conf, "org-*"));
    assert_false(mesh_conf_lists_tenant(conf, "org-1"));
    assert_true(mesh_conf_in_family(conf, "org-1/ann"));
    assert_false(mesh_conf_in_family(conf, "default"));
    const char *outside[] = { "", "org", "org-", "org-A", "org-1*", "org-1/ann", "org-0123456789012345678901234567-" };
    for (size_t i = 0; i < sizeof outside / sizeof *outside; i++) {
        assert_false(mesh_conf_has_tenant(conf, outside[i]));
    }
    const char *invalid[] = { "*", "*-org", "org-**", "o*g", "Org-*" };
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_int_equal(mesh_conf_set(conf, "cluster.tenants", invalid[i]), MESH_MALFORMED);
    }
    mesh_conf_destroy(&conf);
}

TEST(an_exact_name_overrides_single_limits_of_its_family)
{
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, KEY "tenant\n    org-big\n        rate = 9\n"
                                    "    org-*\n        rate = 5\n        sockets = 7\n"),
                     MESH_OK);
    assert_int_equal(mesh_conf_tenant(conf, "org-1", MESH_TENANT_RATE), 5);
    assert_int_equal(mesh_conf_tenant_of(conf, "org-big/ann", MESH_TENANT_RATE), 9);
    assert_int_equal(mesh_conf_tenant(conf, "org-big", MESH_TENANT_SOCKETS), 7);
    assert_int_equal(mesh_conf_tenant(conf, "default", MESH_TENANT_SOCKETS), MESH_TENANT_UNSET);
    mesh_conf_destroy(&conf);
}

static void count_overlap(void *arg, const char *what)
{
    *(unsigned *)arg += strstr(what, "overlap") != NULL;
}

TEST(overlapping_families_are_reported)
{
    unsigned found = 0;
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set(conf, "cluster.tenants", "org-eu-* team-* org-big org-*"), MESH_OK);
    (void)mesh_conf_check(conf, count_overlap, &found);
    assert_int_equal(found, 1);
    mesh_conf_destroy(&conf);
}

static void keep_about_families(void *arg, const char *what)
{
    if (strstr(what, "famil") != NULL || strstr(what, "tenant org-") != NULL) {
        mesh_buf_printf(arg, "%.32s|", what);
    }
}

TEST(webhooks_of_a_family_are_checked)
{
    mesh_buf found = { 0 };
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, KEY "hook\n"
                                    "    a\n        url = http://a/\n        secret_file = s\n"
                                    "        events = message\n        tenant = team-*\n"
                                    "    b\n        url = http://a/\n        secret_file = s\n"
                                    "        events = message\n        tenant = org-1\n"),
                     MESH_OK);
    assert_int_equal(mesh_conf_set(conf, "cluster.tenants", "default org-*"), MESH_OK);
    assert_int_equal(mesh_conf_set(conf, "edge.stream_messages", "anyone"), MESH_OK);
    (void)mesh_conf_check(conf, keep_about_families, &found);
    mesh_conf_check_streams(conf, keep_about_families, &found);
    mesh_buf_put(&found, "", 1);
    assert_string_equal((const char *)found.data, "hook a: the family team-* is not|tenant org-1: a user can stream |");
    mesh_buf_fini(&found);
    mesh_conf_destroy(&conf);
}

TEST(the_list_of_tenants_holds_512_bytes)
{
    char list[MESH_SETTING_MAX + 2] = "";
    mesh_conf *conf = mesh_conf_new();
    for (size_t i = 0; i < 512; i++) {
        list[i] = i % 9 == 8 ? ' ' : 'a';
    }
    assert_int_equal(mesh_conf_set(conf, "cluster.tenants", list), MESH_OK);
    list[512] = ' ';
    assert_int_not_equal(mesh_conf_set(conf, "cluster.tenants", list), MESH_OK);
    mesh_conf_destroy(&conf);
}

static void count_warning(void *arg, const char *what)
{
    assert_non_null(strstr(what, "tenant org-*: "));
    ++*(unsigned *)arg;
}

TEST(family_without_protection_causes_warnings)
{
    static const char *const settings[][2] = { { "rate", "0" }, { "user_mib", "0" }, { "sockets", "50000" } };
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(mesh_conf_set(conf, "cluster.tenants", "default team-* org-*"), MESH_OK);
    for (unsigned i = 0; i < 3; i++) {
        unsigned found = 0;
        assert_int_equal(mesh_conf_set_tenant(conf, "team-big", settings[i][0], settings[i][1]), MESH_OK);
        assert_int_equal(mesh_conf_set_tenant(conf, "org-*", settings[i][0], settings[i][1]), MESH_OK);
        mesh_family_limits_check(conf, count_warning, &found);
        assert_int_equal(found, i + 1);
    }
    mesh_conf_destroy(&conf);
}

TEST(plans_are_validated_and_survive_a_dump)
{
    char *text = NULL;
    size_t size = 0;
    mesh_conf *conf = mesh_conf_new(), *copy = mesh_conf_new();
    assert_int_equal(load(conf, KEY "plan\n    empty\n    pro\n        rate = 0\ntenant\n    acme\n        rate = 5\n"),
                     MESH_OK);
    FILE *to = open_memstream(&text, &size);
    mesh_conf_dump(conf, to);
    fclose(to);
    assert_int_equal(load(copy, text), MESH_OK);
    assert_true(mesh_conf_has_plan(copy, "empty"));
    assert_int_equal(mesh_conf_plan(copy, "pro", "other", MESH_TENANT_RATE), 0);
    assert_int_equal(mesh_conf_plan(copy, "pro", "acme", MESH_TENANT_RATE), MESH_TENANT_UNSET);
    assert_rejected(KEY "plan\n    rate = 5\n", "must be indented below the name of a plan");
    assert_rejected(KEY "plan\n    Pro\n", "plan Pro: a name has");
    assert_rejected(KEY "plan\n    pro\n    pro\n", "plan pro given twice");
    assert_rejected(KEY "plan\n    pro\n        speed = 5\n", "plan pro: speed: unknown key");
    for (unsigned i = 2; i <= MESH_TENANTS_MAX; i++) {
        char name[16];
        snprintf(name, sizeof name, "plan-%u", i);
        assert_int_equal(mesh_conf_set_plan(conf, name, NULL, NULL), i < MESH_TENANTS_MAX ? MESH_OK : MESH_FULL);
    }
    free(text);
    mesh_conf_destroy(&conf);
    mesh_conf_destroy(&copy);
}

static void keep_note(void *notes, const char *note)
{
    mesh_buf_printf(notes, "%s\n", note);
}

/* Returns what `parley config check` says of the settings without effect. The text is valid until the next call. */
static const char *ineffective(const char *text)
{
    static char said[2048];
    mesh_buf lines = { 0 };
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, text), MESH_OK);
    (void)mesh_conf_check_ineffective(conf, keep_note, &lines);
    mesh_buf_put(&lines, "", 1);
    snprintf(said, sizeof said, "%s", (const char *)lines.data);
    mesh_buf_fini(&lines);
    mesh_conf_destroy(&conf);
    return said;
}

TEST(retired_setting_always_loads_and_only_its_unsafe_value_is_reported)
{
    assert_string_equal(ineffective(KEY "edge\n    auto_admin_port = off\nstore\n    blocks_everywhere = on\n"
                                        "tenant\n    default\n        guests_inherit_last = on\n"
                                        "plan\n    pro\n        blocks_everywhere = on\n"),
                        "");
    assert_string_equal(ineffective(KEY "media\n    s3_clean = 0\n"), "");
    assert_string_equal(ineffective(KEY "media\n    s3_clean = 1\n"), "");
    static const char *const rows[][2] = {
        { KEY "edge\n    auto_admin_port = on\n", "edge.auto_admin_port: " },
        { KEY "edge\n    strict_fields = false\n", "edge.strict_fields: " },
        { KEY "store\n    blocks_everywhere = on\n    blocks_everywhere = off\n", "store.blocks_everywhere: " },
        { ACME "        blocks_everywhere = off\n", "tenant acme: blocks_everywhere: " },
        { KEY "plan\n    pro\n        guests_inherit_last = 0\n", "plan pro: guests_inherit_last: " },
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        const char *said = ineffective(rows[i][0]);
        assert_memory_equal(said, rows[i][1], strlen(rows[i][1]));
        assert_non_null(strstr(said, "is retired"));
    }
}

TEST(open_sign_up_implies_known_users)
{
    static const char *const rows[][2] = { { "off", "any" }, { "known", "any" }, { "on", "known" } };
    mesh_conf *conf = mesh_conf_new();
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        assert_int_equal(mesh_conf_set(conf, "cluster.accounts", rows[i][0]), MESH_OK);
        assert_int_equal(mesh_conf_set(conf, "cluster.users", "any"), MESH_OK);
        assert_string_equal(mesh_conf_str(conf, "cluster.users"), rows[i][1]);
        assert_int_equal(mesh_conf_int(conf, "cluster.users"), strcmp(rows[i][1], "known") == 0);
    }
    mesh_conf_destroy(&conf);
    assert_string_equal(ineffective(KEY "    accounts = on\n"), "");
    assert_non_null(strstr(ineffective(KEY "    users = any\n    accounts = on\n"), "cluster.users: 'any' has no"));
}

#define TENANTS(list) "cluster\n    hash_key = 000102030405060708090a0b0c0d0e0f\n    tenants = \"" list "\"\n"
#define PROVIDER "edge\n    token_jwks_url = \"https://id.example/keys\"\n"

TEST(provider_needs_a_list_unless_one_tenant_is_named)
{
    assert_string_equal(ineffective(TENANTS("acme org-* acme") PROVIDER), "");
    assert_string_equal(ineffective(TENANTS("a b") PROVIDER "    token_jwks_url_tenants = *\n"), "");
    assert_non_null(strstr(ineffective(TENANTS("a b") PROVIDER), "edge.token_jwks_url_tenants: "));
    assert_non_null(strstr(ineffective(TENANTS("org-*") PROVIDER), "edge.token_jwks_url_tenants: "));
}

TEST(unmoderated_depends_on_the_webhooks_of_the_tenant_and_gets_a_note_about_downgrades)
{
#define HOOK "hook\n    app\n        url = https://app.example/\n        secret_file = k\n        tenant = a\n"
#define SITE TENANTS("a b") HOOK "        events = \"message versions\"\n"
#define VALUE "encrypt_chats = unmoderated\n"
    static const char *const texts[] = {
        SITE "edge\n    " VALUE,
        SITE "tenant\n    a\n        " VALUE "    b\n        " VALUE,
        SITE "plan\n    pro\n        " VALUE,
    };
    const mesh_tenant_limit limit = MESH_TENANT_BACKEND_ENCRYPTS;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        mesh_conf *conf = mesh_conf_new();
        assert_int_equal(load(conf, texts[i]), MESH_OK);
        const bool by_plan = mesh_conf_has_plan(conf, "pro");
        assert_int_equal(by_plan ? mesh_conf_plan(conf, "pro", "a", limit) : mesh_conf_tenant(conf, "a", limit), 1);
        assert_int_equal(by_plan ? mesh_conf_plan(conf, "pro", "b", limit) : mesh_conf_tenant(conf, "b", limit), 0);
        mesh_buf notes = { 0 };
        mesh_conf_check_downgrade(conf, mesh_conf_new_settings, keep_note, &notes);
        mesh_buf_put(&notes, "", 1);
        assert_non_null(strstr((const char *)notes.data, "remove `encrypt_chats = unmoderated` before a downgrade"));
        assert_int_equal(mesh_conf_set(conf, "edge.create_chats", "unmoderated"), MESH_MALFORMED);
        mesh_buf_fini(&notes);
        mesh_conf_destroy(&conf);
    }
}

TEST(each_use_of_a_new_setting_gets_a_note_about_downgrades)
{
    static const char *const new_settings[] = { "store.group_presence", "store.check_days", NULL };
    mesh_buf notes = { 0 };
    mesh_conf *conf = mesh_conf_new();
    assert_int_equal(load(conf, KEY "store\n    group_presence = on\n    follow_addressees = on\n"
                                    "tenant\n    default\n        group_presence = off\n"),
                     MESH_OK);
    mesh_conf_check_downgrade(conf, new_settings, keep_note, &notes);
    mesh_buf_put(&notes, "", 1);
    assert_string_equal(
        (const char *)notes.data,
        "remove store.group_presence before a downgrade to " MESH_PREVIOUS_VERSION ", which rejects it\n"
        "remove tenant default: group_presence before a downgrade to " MESH_PREVIOUS_VERSION ", which rejects it\n");
    mesh_buf_fini(&notes);
    mesh_conf_destroy(&conf);
}
