/* Media types with optional parameters, such as "audio/ogg; codecs=opus" (RFC 9110, 8.3.1). */
#ifndef MESH_MEDIA_TYPE_H
#define MESH_MEDIA_TYPE_H

#include <stdbool.h>
#include <stddef.h>

/* Returns the length of "type/subtype" at the start of text. Returns 0 if there is none, or if it is followed by
 * anything other than parameters. */
size_t mesh_media_type_essence(const char *text);
/* Returns true if text is the media type `essence`, ignoring case and parameters. */
bool mesh_media_type_is(const char *text, const char *essence);

#endif
