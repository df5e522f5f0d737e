/* Folds text for searches. */
#include "mesh/text_fold.h"

#include <utf8proc.h>

#include "mesh/alloc.h"

char *mesh_text_fold(const char *text)
{
    utf8proc_uint8_t *folded = NULL;
    utf8proc_ssize_t size =
        utf8proc_map((const utf8proc_uint8_t *)text, 0, &folded,
                     UTF8PROC_NULLTERM | UTF8PROC_DECOMPOSE | UTF8PROC_COMPAT | UTF8PROC_CASEFOLD | UTF8PROC_STRIPMARK);
    return size >= 0 ? (char *)folded : mesh_strdup(text);
}
