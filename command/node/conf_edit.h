/* Changes one setting in the text of a config file and preserves every other byte. */
#ifndef CMD_CONF_EDIT_H
#define CMD_CONF_EDIT_H

#include "mesh/buf.h"

/* Appends a copy of text to out, with section.key set to "value". An existing line is replaced; otherwise a line is
 * inserted after the section header. A missing section is added at the end. */
void cmd_conf_edit(const char *text, const char *section, const char *key, const char *value, mesh_buf *out);

#endif
