/* Fuzzes the parser of `parley restore --at`. The input is the text. It is parsed in a time zone with daylight saving
 * time, at an ordinary moment and during the hour that occurs twice. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/point_in_time.h"
#include "mesh/base/alloc.h"
#include "tests/fuzz/fuzz.h"

#define ZONE "XST-1XDT,M3.5.0,M10.5.0/3" /* abbreviations that the parser knows only from the host */
#define WINTER 1896098400000             /* 2030-01-31T14:00Z */
#define CLOCK_CHANGE 1919295000000       /* 2030-10-27T01:30Z */
/* The parser accepts dates in these years. */
#define START_OF_1971 31536000000
#define END_OF_9999 253402300800000

static void check(const char *text, mesh_ms now_wall)
{
    char why[512] = "", formatted[CMD_POINT_IN_TIME_SIZE];
    mesh_ms wall, again;
    if (!cmd_point_in_time_parse(text, now_wall, &wall, why, sizeof why)) {
        assert(why[0] != '\0' && strlen(why) < sizeof why - 1); /* the advice is complete */
        return;
    }
    assert(wall >= 0);
    cmd_point_in_time_format(formatted, wall);
    if (wall >= START_OF_1971 && wall < END_OF_9999) { /* a printed time must name the same instant */
        const bool is_valid = cmd_point_in_time_parse(formatted, now_wall, &again, why, sizeof why);
        assert(is_valid && again == wall);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = mesh_alloc(size + 1); /* not in an arena, where the sanitizer would miss an overrun */
    memcpy(text, data, size);
    if (setenv("TZ", ZONE, 1) != 0) {
        abort();
    }
    check(text, WINTER);
    check(text, CLOCK_CHANGE);
    free(text);
    return 0;
}
