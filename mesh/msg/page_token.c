/* Formats and parses the page tokens of chat lists. */
#include "mesh/msg/page_token.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "mesh/base/id.h"

#define DIGITS_MAX 19 /* a longer number could overflow */
#define TOKEN_MAX (DIGITS_MAX + 1 + MESH_ID_MAX)

char *mesh_page_token_format(mesh_arena *arena, mesh_page_token token)
{
    char text[TOKEN_MAX + 1];
    if (token.imported != NULL) {
        snprintf(text, sizeof text, "%" PRIu64 ".%s", token.position, token.imported);
    } else {
        snprintf(text, sizeof text, "%" PRIu64, token.position);
    }
    return mesh_arena_strdup(arena, text);
}

bool mesh_page_token_parse(const char *text, mesh_page_token *token)
{
    size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > DIGITS_MAX || strlen(text) > TOKEN_MAX) {
        return false;
    }
    token->position = strtoull(text, NULL, 10);
    token->imported = text[digits] == '.' ? text + digits + 1 : NULL;
    return token->position > 0 && (token->imported != NULL || text[digits] == '\0');
}
