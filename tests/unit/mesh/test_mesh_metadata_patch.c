/* Tests how patches are spliced into metadata. The texts use ' for ". */
#include <string.h>

#include "mesh/msg/metadata_patch.h"
#include "tests/fixtures/test.h"

#define LIMIT 64

static char *json(mesh_arena *arena, const char *text)
{
    char *copy = mesh_arena_strdup(arena, text);
    for (char *at = copy; (at = strchr(at, '\'')) != NULL;) {
        *at = '"';
    }
    return copy;
}

static void check(const char *current, const char *patch, const char *expected, mesh_fault fault, const char *result)
{
    mesh_arena *arena = mesh_arena_new();
    char *metadata = json(arena, current);
    assert_int_equal(mesh_metadata_patch_apply(arena, &metadata, json(arena, patch), json(arena, expected), LIMIT),
                     fault);
    assert_string_equal(metadata, json(arena, result));
    mesh_arena_destroy(&arena);
}

TEST(patch_replaces_and_removes_top_level_keys)
{
    static const char *const cases[][3] = {
        { "", "{'a':1}", "{'a':1}" },
        { "{'a':1}", "{'a':null,'b':null}", "{}" },
        { "{'a':null}", "{}", "{'a':null}" },
        { "{'a b':1,'c':2}", "{'':0,'a':3,'d':'null'}", "{'':0,'a':3,'a b':1,'c':2,'d':'null'}" },
        { "{'a':{'b':[1,{}],'c':2},'b':3}", "{'b':{'c':null}}", "{'a':{'b':[1,{}],'c':2},'b':{'c':null}}" },
        { "{'a':'\\',}','b\\\\':'['}", "{'b\\\\':null}", "{'a':'\\',}'}" },
        { "{'a':18446744073709551615,'b':1.0e20}", "{'c':1}", "{'a':18446744073709551615,'b':1.0e20,'c':1}" },
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        check(cases[i][0], cases[i][1], "", FAULT_NONE, cases[i][2]);
    }
}

TEST(condition_compares_values)
{
    static const char *const equal[][2] = {
        { "{'b':1}", "{'a':null}" }, { "{'a':null}", "{'a':null}" },
        { "{'a':[1.0,19.989999999999998],'b':2}", "{'a':[1,19.99]}" },
    }, *const different[][2] = {
        { "", "{'a':1}" }, { "{'a':false}", "{'a':null}" }, { "{'a':'1.0'}", "{'a':'1'}" }, { "{'a':12}", "{'a':1}" },
        { "{'a':1,'b':2}", "{'a':2,'b':2}" }, { "{'a':{'b':1,'c':2}}", "{'a':{'b':1}}" },
        { "{'a':9007199254740993}", "{'a':9007199254740992}" },
    };
    for (size_t i = 0; i < sizeof equal / sizeof *equal; i++) {
        check(equal[i][0], "{}", equal[i][1], FAULT_NONE, equal[i][0]);
    }
    for (size_t i = 0; i < sizeof different / sizeof *different; i++) {
        check(different[i][0], "{'z':1}", different[i][1], FAULT_CONFLICT, different[i][0]);
    }
}

TEST(truncated_text_gives_a_result_in_braces)
{
    mesh_arena *arena = mesh_arena_new();
    char *text = json(arena, "{'':,'':,'':,'a\\\\':[{'b':'\\''}],'c':-1e]]}");
    for (size_t n = strlen(text); n > 0; text[--n] = '\0') {
        char *result = text;
        assert_int_equal(mesh_metadata_patch_apply(arena, &result, text, text, LIMIT), FAULT_NONE);
        assert_true(result[0] == '{' && result[strlen(result) - 1] == '}');
    }
    mesh_arena_destroy(&arena);
}
