/* Tests parsing of S3 bucket listings and of the object names that record file usage, without a bucket. */
#include "edge/media/media_s3_list.h"
#include "tests/fixtures/fixture.h"

#define ID "6b2c36afm098423e2de53e654019f91f"
#define OTHER "6b2c36afm098423e2de53e654019f920"

TEST(object_names_are_extracted_from_a_listing)
{
    char name[MESH_S3_NAME_SIZE];
    mesh_slice xml =
        text("<?xml version=\"1.0\"?><ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>a.b</Key>"
             "<Size>1</Size></Contents><Contents><Key></Key></Contents><Contents><Key>half");
    assert_true(mesh_s3_list_is_truncated(xml));
    assert_true(mesh_s3_list_next(&xml, name));
    assert_string_equal(name, "a.b");
    assert_true(mesh_s3_list_next(&xml, name));
    assert_string_equal(name, "");
    assert_false(mesh_s3_list_next(&xml, name));
    assert_false(mesh_s3_list_is_truncated(text("")));
    mesh_buf far = { 0 };
    mesh_buf_puts(&far, "<Key>");
    memset(mesh_buf_grow(&far, MESH_S3_NAME_SIZE), 'x', MESH_S3_NAME_SIZE);
    mesh_buf_puts(&far, "</Key>");
    xml = mesh_buf_slice(&far);
    /* An overlong name that parley did not create is truncated. The prefix is enough to continue the listing. */
    assert_true(mesh_s3_list_next(&xml, name));
    assert_true(strlen(name) > MESH_S3_NAME_SIZE - 8);
    assert_false(mesh_s3_list_next(&xml, name));
    mesh_buf_fini(&far);
}

/* The next page of a listing starts after the last name of the current page. If that name stayed escaped, the next page
 * could start too early, and the listing would never end. */
TEST(xml_entities_in_names_are_decoded)
{
    static const char *const names[][2] = {
        { "cats&amp;dogs/1.png", "cats&dogs/1.png" },
        { "&lt;a b=&quot;&#39;&apos;&#x22;&gt;", "<a b=\"''\">" },
        { "&#233;&#x20ac;&#x1F600;&#xD;", "\u00e9\u20ac\U0001F600\r" },
        { "a&b;&amp&#;&#x;&#0;&#x110000;&", "a&b;&amp&#;&#x;&#0;&#x110000;&" },
    };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char xml[128], name[MESH_S3_NAME_SIZE];
        snprintf(xml, sizeof xml, "<Key>%s</Key>", names[i][0]);
        mesh_slice rest = text(xml);
        assert_true(mesh_s3_list_next(&rest, name));
        assert_string_equal(name, names[i][1]);
        assert_false(mesh_s3_list_next(&rest, name));
    }
}

TEST(usage_record_round_trips_through_its_name)
{
    char name[MESH_S3_NAME_SIZE];
    edge_media_metadata file = { 0 };
    const edge_media_use uses[] = {
        { .id = ID, .chat = { "default/d:x.y_z" }, .sender = { "default/ann" }, .client_msg_id = "m.1" },
        { .id = ID, .chat = { "default/d:x.y_z" }, .seq = 18 }, /* the format of an earlier release */
    };
    static const char *const names[] = { ID ".named.0.default~d:x.y_z~default~ann~m.1",
                                         ID ".named.18.default~d:x.y_z" };
    for (size_t i = 0; i < 2; i++) {
        edge_media_s3_list_put_use(&uses[i], name);
        assert_string_equal(name, names[i]);
        assert_true(edge_media_s3_list_add(&file, name));
        assert_int_equal(file.n_uses, i + 1);
        assert_memory_equal(&file.uses[i], &uses[i], sizeof *uses);
    }
    assert_false(file.exists || file.is_unreadable);
    edge_media_s3_list_put_gone(ID, 1798059697108, name);
    assert_true(edge_media_s3_list_add(&file, name));
    assert_int_equal(file.unreferenced_at, 1798059697000);
}

TEST(sender_with_separator_characters_survives_the_marker_name)
{
    char name[MESH_S3_NAME_SIZE];
    edge_media_metadata file = { 0 };
    const edge_media_use use = { .id = ID, .chat = { "t/c" }, .sender = { "t/~a/b%2F|+" }, .client_msg_id = "m" };
    edge_media_s3_list_put_use(&use, name);
    assert_string_equal(name, ID ".named.0.t~c~t~%7Ea%2Fb%252F%7C%2B~m");
    assert_true(edge_media_s3_list_add(&file, name));
    assert_false(file.is_unreadable);
    assert_string_equal(file.uses[0].sender.s, use.sender.s);
}

/* A listing resumes after the name that a reference encodes to, so that must be the name in the bucket. */
TEST(marker_names_of_all_releases_round_trip)
{
    static const char *const names[] = { ID ".named.0.t~c~t~a%5Cb%40c~m", ID ".named.0.t~c~t~a%5Cb@c~m",
                                         ID ".named.0.t~c~t~a\\b@c~m" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        char name[MESH_S3_NAME_SIZE];
        edge_media_metadata file = { 0 };
        assert_true(edge_media_s3_list_add(&file, names[i]));
        assert_false(file.is_unreadable);
        assert_string_equal(file.uses[0].sender.s, "t/a\\b@c");
        edge_media_s3_list_put_use(&file.uses[0], name);
        assert_string_equal(name, names[i]);
    }
}

TEST(marker_name_has_no_path_segment_of_more_than_255_bytes)
{
    edge_media_use use = { .id = ID };
    snprintf(use.chat.s, sizeof use.chat.s, "%032d/%064d", 0, 0);
    snprintf(use.client_msg_id, sizeof use.client_msg_id, "%064d", 0);
    snprintf(use.sender.s, sizeof use.sender.s, "%032d/", 0);
    for (size_t n = 0; n < MESH_USER_ID_MAX; n++) {
        char name[MESH_S3_NAME_SIZE];
        edge_media_metadata file = { 0 };
        use.sender.s[33 + n] = '/';
        edge_media_s3_list_put_use(&use, name);
        for (const char *at = name; *at != '\0'; at++) {
            assert_true(strcspn(at, "/") <= 255);
        }
        assert_true(edge_media_s3_list_add(&file, name));
        assert_false(file.is_unreadable);
        assert_memory_equal(&file.uses[0], &use, sizeof use);
    }
}

static edge_media_metadata read(const char *const *ends, size_t n)
{
    edge_media_metadata file = { 0 };
    char name[MESH_S3_NAME_SIZE];
    for (size_t i = 0; i < n; i++) {
        snprintf(name, sizeof name, "%s%s", ID, ends[i]);
        assert_true(edge_media_s3_list_add(&file, name));
    }
    return file;
}

TEST(file_is_referenced_unless_all_messages_were_rejected)
{
    static const char *const ends[] = { "", ".sent.1", ".refused.2", ".sent.3" };
    static const bool named[] = { false, true, false, true };
    for (size_t i = 0; i < 4; i++) {
        edge_media_metadata file = read(ends, i + 1);
        assert_int_equal(edge_media_retention_is_referenced(&file), named[i]);
        assert_true(file.exists);
    }
}

/* If a usage record cannot be parsed, the messages that use the file are unknown, so the file is neither checked nor
 * deleted. */
TEST(unreadable_usage_records_keep_the_file)
{
    static const char *const broken[] = { ".named.",
                                          ".named.0.default~c",
                                          ".named.x.default~c",
                                          ".named.7.c",
                                          ".named.7",
                                          ".named.7.default~a~b",
                                          ".named.-.~",
                                          ".named.0.default~c~default~ann",
                                          ".named.0.default~c~default~ann~m~n",
                                          ".named.0.default~c~default~CORP/ann~m",
                                          ".named.0.default~c~default~~ann~m",
                                          ".named.0.default~c~default~ann~m/n" };
    for (size_t i = 0; i < sizeof broken / sizeof *broken; i++) {
        edge_media_metadata file = read(&broken[i], 1);
        assert_true(edge_media_retention_is_referenced(&file));
        assert_true(file.is_unreadable);
    }
}

TEST(unrelated_objects_are_ignored)
{
    static const char *const others[] = {
        "",      "parley.sweep", "photos/1.png", OTHER,      ID "x",
        ID "/x", "6b2c36af",     ID ".png",      ID ".sent", "d41d8cd98f00b204e9800998ecf8427e.png"
    };
    edge_media_metadata file = { 0 };
    assert_true(edge_media_s3_list_add(&file, ID));
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        assert_false(edge_media_s3_list_add(&file, others[i]));
        edge_media_metadata none = { 0 };
        assert_int_equal(edge_media_s3_list_add(&none, others[i]), strcmp(others[i], OTHER) == 0);
    }
}
