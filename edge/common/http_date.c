/* Formats the Date header. It does not use strftime, whose day and month names depend on the locale. */
#include "edge/common/http_date.h"

#include <time.h>

void edge_http_date_put(mesh_ms wall, mesh_buf *out)
{
    static const char *const days[] = { "Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat" };
    static const char *const months[] = { "Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                          "Jul", "Aug", "Sep", "Oct", "Nov", "Dec" };
    time_t seconds = (time_t)(wall / 1000);
    struct tm t;
    if (gmtime_r(&seconds, &t) != NULL) {
        mesh_buf_printf(out, "Date: %s, %02d %s %04d %02d:%02d:%02d GMT\r\n", days[t.tm_wday], t.tm_mday,
                        months[t.tm_mon], t.tm_year + 1900, t.tm_hour, t.tm_min, t.tm_sec);
    }
}
