/* Finds the environment variables that were probably meant as settings, but have no effect. */
#include <string.h>

#include "mesh/base/num.h"
#include "mesh/conf/conf_priv.h"
#include "mesh/conf/environment.h"
#include "mesh/text/edit_distance.h"
#include "mesh/text/utf8.h"

#define PREFIX "PARLEY_"
#define PREFIX_SIZE (sizeof PREFIX - 1)
#define NAME_SIZE 201
#define TYPOS_MAX 2
#define LETTERS_PER_TYPO 7
#define SUGGESTIONS_MAX 3
#define FAR SIZE_MAX

/* Returns true if text, the part of a variable name after PARLEY_, begins with a section name and '_'. */
static bool of_a_section(const char *text)
{
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        size_t n = strcspn(setting->name, ".");
        if (strncasecmp(text, setting->name, n) == 0 && text[n] == '_') {
            return true;
        }
    }
    return false;
}

static bool is_variable_of(const char *name, const char *setting)
{
    char variable[MESH_VARIABLE_SIZE];
    mesh_environment_name(setting, variable);
    return strcmp(name, variable) == 0;
}

/* A retired setting counts, because loading the config checks its value. */
static bool is_setting(const char *name)
{
    const mesh_setting *setting;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        if (is_variable_of(name, setting->name)) {
            return true;
        }
    }
    for (const mesh_retired *retired = mesh_conf_retired; retired->name != NULL; retired++) {
        if (is_variable_of(name, retired->name)) {
            return true;
        }
    }
    return false;
}

/* Scripts and backends use these names to locate the server or the program. */
static bool is_common(const char *text)
{
    static const char *const names[] = { "DIR", "HOST", "NAME", "PATH", "PORT" };
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(text, names[i]) == 0) {
            return true;
        }
    }
    return false;
}

/* Returns the number of typos in `text`, or FAR. Both names lack the prefix. `text` may omit the section, and also
 * further leading words if at least two words remain. */
static size_t distance_to(const char *text, const char *variable)
{
    const char *key = strchr(variable, '_') + 1;
    const size_t typos = mesh_min(mesh_edit_distance(text, variable), mesh_edit_distance(text, key));
    for (const char *rest = strchr(key, '_'); rest != NULL; rest = strchr(rest + 1, '_')) {
        if (strchr(text, '_') != NULL && strcasecmp(text, rest + 1) == 0) {
            return 0;
        }
    }
    return typos <= mesh_min(strlen(text) / LETTERS_PER_TYPO, (size_t)TYPOS_MAX) ? typos : FAR;
}

/* Appends the variables of the nearest settings, if any is near. */
static void suggest_settings(const char *text, mesh_buf *out)
{
    const mesh_setting *setting;
    size_t best = FAR, n = 0;
    for (unsigned i = 0; (setting = mesh_conf_setting(i)) != NULL; i++) {
        char variable[MESH_VARIABLE_SIZE];
        mesh_environment_name(setting->name, variable);
        const size_t distance = distance_to(text, variable + PREFIX_SIZE);
        if (distance < best) {
            best = distance;
            n = 0;
            mesh_buf_clear(out);
        }
        if (distance == best && best != FAR && n < SUGGESTIONS_MAX) {
            mesh_buf_printf(out, "%s%s", n > 0 ? " or " : "", variable);
            n++;
        }
    }
}

static void suggest_hook(const char *text, mesh_buf *out)
{
    static const char *const sections[] = { "HOOKS_", "WEBHOOK_", "WEBHOOKS_" };
    for (size_t i = 0; i < sizeof sections / sizeof *sections; i++) {
        char hook[MESH_NODE_NAME_MAX + 1];
        const size_t n = strlen(sections[i]);
        if (strncmp(text, sections[i], n) == 0 && mesh_conf_hook_variables_split(text + n, hook) != NULL) {
            mesh_buf_printf(out, PREFIX "HOOK_%s", text + n);
        }
    }
}

/* Returns true, with the warning in `what`, if the variable deserves one. */
static bool check_variable(const char *name, const char *value, char *what, size_t size)
{
    const char *text = name + PREFIX_SIZE;
    if (mesh_environment_is_service(name, value)) {
        mesh_utf8_format(what, size, "%s: ignored, because it holds the address of a Kubernetes Service", name);
        return is_setting(name);
    }
    /* Loading the config checks the variables of webhooks. */
    if (is_setting(name) || is_common(text) || strncmp(text, "HOOK_", 5) == 0) {
        return false;
    }
    if (of_a_section(text)) {
        mesh_utf8_format(what, size, "%s: this environment variable does not match any setting", name);
        return true;
    }
    mesh_buf near = { 0 };
    suggest_settings(text, &near);
    if (near.size == 0) {
        suggest_hook(text, &near);
    }
    const bool is_near = near.size > 0;
    if (is_near) {
        mesh_utf8_format(what, size, "%s: this environment variable does not match any setting; did you mean %.*s?",
                         name, (int)near.size, (const char *)near.data);
    }
    mesh_buf_fini(&near);
    return is_near;
}

size_t mesh_conf_check_environment(char *const *environment, mesh_conf_problem *problem, void *arg)
{
    size_t found = 0;
    for (; *environment != NULL; environment++) {
        const char *entry = *environment;
        const size_t size = strcspn(entry, "=");
        char name[NAME_SIZE], what[512];
        if (strncmp(entry, PREFIX, PREFIX_SIZE) != 0) {
            continue;
        }
        (void)snprintf(name, sizeof name, "%.*s", (int)mesh_min(size, sizeof name - 1), entry);
        if (check_variable(name, entry[size] == '=' ? entry + size + 1 : "", what, sizeof what)) {
            problem(arg, what);
            found++;
        }
    }
    return found;
}
