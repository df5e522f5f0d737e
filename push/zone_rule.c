/* Parses POSIX TZ rules and computes daylight saving time. */
#include "push/zone_rule.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DAY 86400

/* ---- date arithmetic, in days since 1970-01-01 ---- */

static bool is_leap(int64_t year)
{
    return (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
}

static int64_t first_day(int64_t year)
{
    int64_t y = year - 1;
    return 365 * (year - 1970) + (y / 4 - y / 100 + y / 400) - 477; /* 477 leap days before 1970 */
}

static int64_t year_of(int64_t days)
{
    int64_t year = 1970 + days / 366;
    while (first_day(year + 1) <= days) {
        year++;
    }
    while (first_day(year) > days) {
        year--;
    }
    return year;
}

static int weekday_of(int64_t days) /* 0 is Sunday */
{
    return (int)(((days + 4) % 7 + 7) % 7);
}

/* Returns the number of days from January 1 to the first day of `month` (1 to 12). Month 13 gives the length of the
 * year. */
static int month_start(int64_t year, int month)
{
    static const int starts[] = { 0, 31, 59, 90, 120, 151, 181, 212, 243, 273, 304, 334, 365 };
    return starts[month - 1] + (month > 2 && is_leap(year));
}

static int64_t day_of(const push_zone_day *day, int64_t year)
{
    int64_t start = first_day(year);
    if (day->form == 'J') {
        return start + day->day - 1 + (day->day > 59 && is_leap(year));
    }
    if (day->form == 'n') {
        return start + day->day;
    }
    int64_t first = start + month_start(year, day->month);
    int64_t found = first + (day->day - weekday_of(first) + 7) % 7 + 7 * (day->week - 1);
    /* Week 5 means the last such weekday of the month, which may be only the fourth. */
    return found >= start + month_start(year, day->month + 1) ? found - 7 : found;
}

int32_t push_zone_rule_offset(const push_zone_rule *rule, int64_t utc)
{
    if (!rule->has_summer) {
        return rule->standard;
    }
    int64_t local = utc + rule->standard;
    int64_t year = year_of((local - (local % DAY + DAY) % DAY) / DAY);
    int64_t begin = day_of(&rule->begin, year) * DAY + rule->begin.time - rule->standard;
    int64_t end = day_of(&rule->end, year) * DAY + rule->end.time - rule->summer;
    bool summer = begin < end ? utc >= begin && utc < end : utc >= begin || utc < end;
    return summer ? rule->summer : rule->standard;
}

/* ---- parsing: each function advances *p past the text that it consumed ---- */

static bool skip_name(const char **p)
{
    const char *start = *p;
    if (*start == '<') {
        *p = strchr(start, '>');
        if (*p == NULL) {
            return false;
        }
        (*p)++;
        return *p - start >= 5;
    }
    while (isalpha((unsigned char)**p)) {
        (*p)++;
    }
    return *p - start >= 3;
}

static bool read_number(const char **p, int min, int max, int *out)
{
    if (!isdigit((unsigned char)**p)) {
        return false;
    }
    char *end;
    long value = strtol(*p, &end, 10);
    *p = end;
    *out = (int)(value > max ? max + 1 : value);
    return *out >= min && *out <= max;
}

/* Parses [+-]hours[:minutes[:seconds]] into seconds. */
static bool read_time(const char **p, int32_t *out)
{
    int sign = **p == '-' ? -1 : 1;
    int hours, minutes = 0, seconds = 0;
    if (**p == '-' || **p == '+') {
        (*p)++;
    }
    if (!read_number(p, 0, 167, &hours)) {
        return false;
    }
    if (**p == ':' && ((*p)++, !read_number(p, 0, 59, &minutes))) {
        return false;
    }
    if (**p == ':' && ((*p)++, !read_number(p, 0, 59, &seconds))) {
        return false;
    }
    *out = sign * (hours * 3600 + minutes * 60 + seconds);
    return true;
}

static bool read_char(const char **p, char c)
{
    bool found = **p == c;
    *p += found;
    return found;
}

static bool read_day(const char **p, push_zone_day *day)
{
    bool ok;
    if (!read_char(p, ',')) {
        return false;
    }
    if (read_char(p, 'M')) {
        day->form = 'M';
        ok = read_number(p, 1, 12, &day->month) && read_char(p, '.') && read_number(p, 1, 5, &day->week) &&
             read_char(p, '.') && read_number(p, 0, 6, &day->day);
    } else if (read_char(p, 'J')) {
        day->form = 'J';
        ok = read_number(p, 1, 365, &day->day);
    } else {
        day->form = 'n';
        ok = read_number(p, 0, 365, &day->day);
    }
    day->time = 2 * 3600;
    return ok && (!read_char(p, '/') || read_time(p, &day->time));
}

bool push_zone_rule_parse(const char *text, push_zone_rule *rule)
{
    int32_t west; /* POSIX offsets are positive west of Greenwich */
    *rule = (push_zone_rule){ 0 };
    if (!skip_name(&text) || !read_time(&text, &west)) {
        return false;
    }
    rule->standard = -west;
    rule->has_summer = *text != '\0';
    if (!rule->has_summer) {
        return true;
    }
    rule->summer = rule->standard + 3600;
    if (!skip_name(&text)) {
        return false;
    }
    if (*text != ',') {
        if (!read_time(&text, &west)) {
            return false;
        }
        rule->summer = -west;
    }
    return read_day(&text, &rule->begin) && read_day(&text, &rule->end) && *text == '\0';
}
