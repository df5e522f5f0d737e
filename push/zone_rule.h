/* POSIX TZ rules such as "CET-1CEST,M3.5.0,M10.5.0/3". A zone file ends with one, for times after its last transition.
 * Internal to push/zone.c. Reference: RFC 9636, 3.3.1. */
#ifndef PUSH_ZONE_RULE_H
#define PUSH_ZONE_RULE_H

#include <stdbool.h>
#include <stdint.h>

#define PUSH_ZONE_RULE_MAX 100 /* maximum length of a rule, in bytes */

typedef struct push_zone_day { /* start or end of daylight saving time */
    /* The POSIX date format. 'M': month, week and weekday. 'J': day of the year from 1 to 365, not counting 29
     * February. 'n': day of the year from 0 to 365, counting 29 February. */
    char form;
    int month, week, day;
    /* Local time of the clock change, in seconds after midnight, as shown by the clock before the change. It may be
     * negative. */
    int32_t time;
} push_zone_day;

typedef struct push_zone_rule {
    int32_t standard, summer; /* UTC offsets of standard and daylight saving time, in seconds */
    bool has_summer;
    push_zone_day begin, end; /* daylight saving period; begin is after end in the southern hemisphere */
} push_zone_rule;

bool push_zone_rule_parse(const char *text, push_zone_rule *rule);
int32_t push_zone_rule_offset(const push_zone_rule *rule, int64_t utc);

#endif
