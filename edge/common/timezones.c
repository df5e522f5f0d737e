/* Loads time zone names from the tzdata file. If the file is missing, the edge accepts every well-formed name. Push
 * nodes use UTC for any name that they cannot resolve. */
#include "edge/common/timezones.h"

#include "mesh/os/file.h"

/* Parses one line of tzdata.zi. Returns the zone name or alias that it defines, NUL-terminated in place, or NULL if it
 * defines neither. */
static char *name_in(char *line)
{
    if (line[0] == 'Z' && line[1] == ' ') {
        line += 2;
    } else if (line[0] == 'L' && line[1] == ' ' && strchr(line + 2, ' ') != NULL) {
        line = strchr(line + 2, ' ') + 1;
    } else {
        return NULL;
    }
    line[strcspn(line, " ")] = '\0';
    return line;
}

void edge_timezones_open(edge_timezones *zones, const char *path)
{
    *zones = (edge_timezones){ 0 };
    if (mesh_file_read(path, EDGE_TIMEZONES_FILE_MAX, &zones->text) != MESH_OK) {
        return;
    }
    *mesh_buf_grow(&zones->text, 1) = 0;
    zones->names = mesh_table_new(NULL);
    char *text = (char *)zones->text.data, *text_end = text + strlen(text);
    for (char *line = text, *end; line < text_end; line = end + 1) {
        /* Find the end of the line with memchr. With strcspn or strchr, AddressSanitizer would scan the whole rest
         * of the file for every line, which is slow. */
        end = memchr(line, '\n', (size_t)(text_end - line));
        end = end != NULL ? end : text_end;
        *end = '\0';
        char *name = name_in(line);
        if (name != NULL && mesh_table_get(zones->names, mesh_table_str(name)) == NULL) {
            mesh_table_put(zones->names, mesh_table_str(name), name);
        }
    }
    if (mesh_table_size(zones->names) == 0) {
        mesh_table_destroy(&zones->names);
    }
}

void edge_timezones_close(edge_timezones *zones)
{
    if (zones->names != NULL) {
        mesh_table_destroy(&zones->names);
    }
    mesh_buf_fini(&zones->text);
}
