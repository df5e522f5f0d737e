/* Tests editing of configuration files and shell quoting. */
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/conf_edit.h"
#include "command/node/paths.h"
#include "tests/fixtures/test.h"

static void assert_edit(const char *before, const char *after)
{
    mesh_buf out = { 0 };
    cmd_conf_edit(before, "cluster", "hash_key", "new", &out);
    mesh_buf_put(&out, "", 1);
    assert_string_equal((const char *)out.data, after);
    mesh_buf_fini(&out);
}

TEST(edit_changes_only_one_setting)
{
    assert_edit("# a\ncluster\n    name = x\n    hash_key = \"old\"  # b\n    tenants = y\nedge\n    hash_key = z\n",
                "# a\ncluster\n    name = x\n    hash_key = \"new\"\n    tenants = y\nedge\n    hash_key = z\n");
    assert_edit("\xef\xbb\xbf"
                "cluster\r\n    hash_key=old\r\nedge\r\n",
                "\xef\xbb\xbf"
                "cluster\r\n    hash_key = \"new\"\r\nedge\r\n");
    assert_edit("edge\n    port = 1\ncluster # here\n    hash_key_2 = 1\n",
                "edge\n    port = 1\ncluster # here\n    hash_key = \"new\"\n    hash_key_2 = 1\n");
    assert_edit("edge\n    port = 1", "edge\n    port = 1\ncluster\n    hash_key = \"new\"\n");
    assert_edit("cluster", "cluster\n    hash_key = \"new\"\n");
    assert_edit("", "cluster\n    hash_key = \"new\"\n");
}

TEST(words_are_quoted_where_a_shell_needs_it)
{
    static const char *const pairs[][2] = {
        { "/srv/parley-1", "/srv/parley-1" },
        { "", "''" },
        { "a b", "'a b'" },
        { "it's", "'it'\\''s'" },
        { "~/$HOME", "'~/$HOME'" },
        { "Gr\xc3\xb6\xc3\x9f"
          "e",
          "'Gr\xc3\xb6\xc3\x9f"
          "e'" },
    };
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        char *word = cmd_paths_quote(pairs[i][0]);
        assert_string_equal(word, pairs[i][1]);
        free(word);
    }
}
