/* Tests the comparison of config texts, with which a command tells the operator how to edit a mounted config. */
#include "command/node/conf_text.h"
#include "tests/fixtures/test.h"

TEST(diff_has_the_changed_lines_below_their_heads)
{
    mesh_buf added = { 0 }, removed = { 0 };
    cmd_conf_text_diff("backup\n    dir = a\n    keep_days = 3\n"
                       "hook\n    x\n        url = u\n    y\n        url = u\n",
                       "# comment\nbackup\n    keep_days = \"3\"\n    s3_url = b\n    create = off\n"
                       "hook\n    x\n        url = u\n    y\n        url = v\nmedia\n    dir = m",
                       &added, &removed);
    assert_string_equal((char *)added.data,
                        "backup\n    s3_url = b\n    create = off\nhook\n    y\n        url = v\nmedia\n    dir = m\n");
    assert_string_equal((char *)removed.data, "backup\n    dir = a\n");
    mesh_buf_fini(&added);
    mesh_buf_fini(&removed);
}
