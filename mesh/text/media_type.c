/* Separates a media type from its parameters. */
#include "mesh/text/media_type.h"

#include <string.h>
#include <strings.h>

size_t mesh_media_type_essence(const char *text)
{
    size_t n = strcspn(text, "; ");
    const char *slash = memchr(text, '/', n);
    char next = text[n + strspn(text + n, " ")];
    return slash != NULL && slash != text && slash != text + n - 1 && (text[n] == '\0' || next == ';') ? n : 0;
}

bool mesh_media_type_is(const char *text, const char *essence)
{
    size_t n = strlen(essence);
    return mesh_media_type_essence(text) == n && strncasecmp(text, essence, n) == 0;
}
