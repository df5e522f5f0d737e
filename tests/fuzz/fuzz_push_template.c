/* Fuzzes notification templates. The input is up to four lines: a styles file or a bare template, the message's text,
 * its metadata, and the user's locale. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/alloc.h"
#include "mesh/text/utf8.h"
#include "push/apns.h"
#include "push/json.h"
#include "push/template.h"
#include "push/web.h"
#include "tests/fuzz/fuzz.h"

static const char *next_line(char **rest)
{
    return *rest ? strsep(rest, "\n") : "";
}

static void render(const char *pattern, const push_template_values *values, char *out, size_t size)
{
    bool valid = push_template_render(pattern, values, out, size);
    assert(valid == push_template_is_valid(pattern)); /* values never act as syntax */
    assert(strlen(out) < size && mesh_utf8_valid((const uint8_t *)out, strlen(out), NULL));
}

static void check_sizes(const push_payload *note)
{
    mesh_buf out = { 0 };
    push_json_web(note, &out);
    assert(out.size <= PUSH_WEB_LARGE);
    mesh_buf_clear(&out);
    push_json_apns(note, &out);
    assert(out.size <= PUSH_APNS_PAYLOAD_MAX);
    mesh_buf_fini(&out);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char why[PUSH_STYLE_WHY];
    push_styles *styles = push_style_parse((mesh_slice){ data, size }, why);
    assert((styles != NULL) == (why[0] == '\0'));
    push_style_destroy(&styles);

    char *input = mesh_alloc(MESH_UTF8_REPAIRED_MAX(size) + 1), *rest = input;
    (void)mesh_utf8_repair(data, size, size, (uint8_t *)input);
    const char *first = next_line(&rest);
    const char *text = next_line(&rest);
    const push_template_values values = { text, text, text, "1", next_line(&rest) };
    styles = push_style_parse((mesh_slice){ (const uint8_t *)first, strlen(first) }, why);
    push_payload note = { .style = push_style_find(styles, "default/ann", next_line(&rest), size % 2 == 0) };
    render(note.style.title ? note.style.title : first, &values, note.title, sizeof note.title);
    render(note.style.body ? note.style.body : first, &values, note.body, sizeof note.body);
    check_sizes(&note);
    push_style_destroy(&styles);
    free(input);
    return 0;
}
