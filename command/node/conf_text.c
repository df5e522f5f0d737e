/* Edits config text by blocks. A block is a line and the following lines that are indented further. mesh/conf/conf.h
 * describes the syntax. */
#include "command/node/conf_text.h"

#include <stdio.h>
#include <string.h>

#define INDENT 4
#define DEPTH 3 /* as in hook.app.url */
#define NAME_END " \t\n=#"
#define NAME_SIZE 256

/* Returns the line's indentation in spaces. A tab advances to the next level. */
static size_t indent_of(const char *line)
{
    size_t n = 0;
    for (; *line == ' ' || *line == '\t'; line++) {
        n += *line == ' ' ? 1 : INDENT - n % INDENT;
    }
    return n;
}

static const char *name_of(const char *line)
{
    return line + strspn(line, " \t");
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return *line == '\n' ? line + 1 : line;
}

static bool is_blank(const char *line)
{
    return strchr("\n#", *name_of(line)) != NULL;
}

/* Returns the end of the last non-blank line in the block that starts at `head`. */
static const char *block_end(const char *head)
{
    const char *end = next_line(head);
    for (const char *line = end; *line != '\0'; line = next_line(line)) {
        if (!is_blank(line) && indent_of(line) <= indent_of(head)) {
            break;
        }
        end = is_blank(line) ? end : next_line(line);
    }
    return end;
}

/* Returns the line that defines a dotted name such as edge.port, or NULL. Searches from `line` to `end`. The first part
 * of the name must be indented by `indent` spaces. */
static const char *find_in(const char *line, const char *end, size_t indent, const char *name)
{
    size_t n = strcspn(name, ".");
    for (; line < end; line = next_line(line)) {
        if (indent_of(line) != indent || strcspn(name_of(line), NAME_END) != n ||
            strncmp(name_of(line), name, n) != 0) {
            continue;
        }
        const char *found =
            name[n] == '\0' ? line : find_in(next_line(line), block_end(line), indent + INDENT, name + n + 1);
        if (found != NULL) { /* otherwise continue, because a section may appear several times */
            return found;
        }
    }
    return NULL;
}

static const char *find(const char *text, const char *name)
{
    return find_in(text, text + strlen(text), 0, name);
}

bool cmd_conf_text_get(const char *text, const char *name, char value[MESH_SETTING_MAX + 1])
{
    const char *line = find(text, name);
    const char *at = line != NULL ? line + strcspn(line, "=#\n") : "";
    at = *at == '=' ? at + 1 + strspn(at + 1, " \t") : "";
    bool quoted = *at == '"' || *at == '\'';
    size_t n = quoted ? strcspn(at + 1, *at == '"' ? "\"\n" : "'\n") : strcspn(at, "#\n");
    while (!quoted && n > 0 && (at[n - 1] == ' ' || at[n - 1] == '\t')) {
        n--;
    }
    snprintf(value, MESH_SETTING_MAX + 1, "%.*s", (int)n, at + quoted);
    return line != NULL;
}

/* Replaces the block called `name` with `lines`. If there is no such block, appends `lines` to the parent block. */
static void put_block(mesh_buf *text, const char *name, mesh_slice lines)
{
    char parent[NAME_SIZE];
    const char *all = (const char *)text->data, *old = find(all, name);
    snprintf(parent, sizeof parent, "%.*s", (int)(strrchr(name, '.') - name), name);
    const char *head = find(all, parent);
    const char *at = old != NULL ? old : head != NULL ? block_end(head) : all + strlen(all);
    mesh_buf out = { 0 };
    mesh_buf_put(&out, all, (size_t)(at - all));
    if (at > all && at[-1] != '\n') {
        mesh_buf_puts(&out, "\n");
    }
    if (head == NULL) {
        mesh_buf_printf(&out, "%s\n", parent);
    }
    mesh_buf_put(&out, lines.data, lines.size);
    if (lines.data[lines.size - 1] != '\n') {
        mesh_buf_puts(&out, "\n");
    }
    const char *rest = old != NULL ? block_end(old) : at;
    mesh_buf_put(&out, rest, strlen(rest) + 1);
    mesh_buf_fini(text);
    *text = out;
}

void cmd_conf_text_set(mesh_buf *text, const char *name, const char *value)
{
    char old[MESH_SETTING_MAX + 1];
    if (cmd_conf_text_get((const char *)text->data, name, old) && strcmp(old, value) == 0) {
        return;
    }
    const char *key = strrchr(name, '.');
    char quote = strchr(value, '"') != NULL ? '\'' : '"';
    mesh_buf line = { 0 };
    mesh_buf_printf(&line, "%*s%s = %c%s%c\n", key == strchr(name, '.') ? INDENT : 2 * INDENT, "", key + 1, quote,
                    value, quote);
    put_block(text, name, mesh_buf_slice(&line));
    mesh_buf_fini(&line);
}

void cmd_conf_text_remove(mesh_buf *text, const char *name)
{
    const char *all = (const char *)text->data, *line = find(all, name);
    if (line != NULL) {
        const char *rest = block_end(line);
        text->size -= (size_t)(rest - line);
        memmove(text->data + (line - all), rest, strlen(rest) + 1);
    }
}

void cmd_conf_text_merge(mesh_buf *text, const char *from)
{
    const char *section = "";
    for (const char *line = from; *line != '\0'; line = next_line(line)) {
        char name[NAME_SIZE];
        size_t indent = indent_of(line);
        section = indent == 0 && !is_blank(line) ? line : section;
        if (indent != INDENT || is_blank(line)) {
            continue;
        }
        int n = snprintf(name, sizeof name, "%.*s.%.*s", (int)strcspn(section, NAME_END), section,
                         (int)strcspn(name_of(line), NAME_END), name_of(line));
        bool is_placement = strncmp(name, "node.", 5) == 0 || strcmp(name, "edge.host") == 0 ||
                            strcmp(name, "cluster.home_regions") == 0;
        if (n < NAME_SIZE && !is_placement && find((const char *)text->data, name) == NULL) {
            put_block(text, name, (mesh_slice){ (const uint8_t *)line, (size_t)(block_end(line) - line) });
        }
    }
}

/* Appends the lines of `text` that `other` lacks, each below the heads of its blocks. With `by_value`, that includes
 * the settings whose values differ. */
static void put_lacking(const char *text, const char *other, bool by_value, mesh_buf *out)
{
    const char *heads[DEPTH] = { "", "", "" };
    size_t printed = 0; /* the number of leading heads that `out` already has */
    for (const char *line = text; *line != '\0'; line = next_line(line)) {
        const size_t depth = indent_of(line) / INDENT;
        if (is_blank(line) || depth >= DEPTH) {
            continue;
        }
        heads[depth] = line;
        printed = printed < depth ? printed : depth;
        char name[NAME_SIZE] = "", ours[MESH_SETTING_MAX + 1], theirs[MESH_SETTING_MAX + 1];
        for (size_t i = 0; i <= depth; i++) {
            const size_t n = strlen(name);
            snprintf(name + n, sizeof name - n, "%s%.*s", i > 0 ? "." : "", (int)strcspn(name_of(heads[i]), NAME_END),
                     name_of(heads[i]));
        }
        if (cmd_conf_text_get(other, name, theirs) &&
            (!by_value || (cmd_conf_text_get(text, name, ours) && strcmp(ours, theirs) == 0))) {
            continue;
        }
        for (; printed <= depth; printed++) {
            mesh_buf_printf(out, "%.*s\n", (int)strcspn(heads[printed], "\n"), heads[printed]);
        }
    }
}

void cmd_conf_text_diff(const char *old, const char *next, mesh_buf *added, mesh_buf *removed)
{
    put_lacking(next, old, true, added);
    put_lacking(old, next, false, removed);
    mesh_buf_put(added, "", 1);
    mesh_buf_put(removed, "", 1);
}
