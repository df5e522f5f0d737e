/* Suggests a name by its edit distance from the word that the user typed. */
#include "command/node/suggest.h"

#include <string.h>

#include "mesh/text/edit_distance.h"

void cmd_suggest_consider(cmd_suggest *suggest, const char *name)
{
    size_t typed_size = strlen(suggest->typed), name_size = strlen(name);
    if (typed_size > CMD_SUGGEST_MAX || name_size > CMD_SUGGEST_MAX) {
        return;
    }
    size_t distance = mesh_edit_distance(suggest->typed, name);
    /* Allow one edit per three typed letters. If the user typed at least three letters and the name starts with them,
     * allow any distance. */
    size_t allowed = typed_size >= 3 && strncmp(suggest->typed, name, typed_size) == 0 ? name_size : typed_size / 3;
    if (distance <= allowed && (suggest->best == NULL || distance < suggest->distance)) {
        suggest->best = name;
        suggest->distance = distance;
    }
}
