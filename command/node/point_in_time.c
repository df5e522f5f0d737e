/* Reads the parts of a time (date, time of day, zone) in any order, and then checks that they name one instant. */
#include "command/node/point_in_time.h"

#include <ctype.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <time.h>

#define EXAMPLE "2030-01-31 14:04"
#define DIGITS "0123456789"
#define BLANKS " \t\r\n"
#define NONE (-1)
#define WORD_SIZE 16

enum { MINUTE = 60, HOUR = 60 * MINUTE, DAY = 24 * HOUR, OFFSET_MAX = 14 * HOUR };

typedef struct parser {
    const char *text, *at;
    time_t now;
    char *why;
    size_t why_size;
    /* The parts that the text has, or NONE. January is 1, and Sunday is 0. */
    int year, month, day, weekday, days_ago, hour, minute, second, ms, pm;
    bool has_offset;
    int offset;           /* seconds east of UTC */
    char zone[WORD_SIZE]; /* an abbreviation, or empty */
} parser;

static const char *const months[] = { "January", "February",  "March",   "April",    "May",      "June", "July",
                                      "August",  "September", "October", "November", "December", NULL };
static const char *const weekdays[] = { "Sunday",   "Monday", "Tuesday",  "Wednesday",
                                        "Thursday", "Friday", "Saturday", NULL };

/* Only abbreviations with one meaning. BST, CDT, CST, IST and PST, for example, have several. */
static const struct {
    const char *name;
    int hours;
} zones[] = { { "Z", 0 },     { "UT", 0 },    { "UTC", 0 },   { "GMT", 0 },  { "WET", 0 },  { "WEST", 1 },
              { "CET", 1 },   { "CEST", 2 },  { "EET", 2 },   { "EEST", 3 }, { "MSK", 3 },  { "SAST", 2 },
              { "HKT", 8 },   { "SGT", 8 },   { "JST", 9 },   { "KST", 9 },  { "AWST", 8 }, { "AEST", 10 },
              { "AEDT", 11 }, { "NZST", 12 }, { "NZDT", 13 }, { "EST", -5 }, { "EDT", -4 }, { "MST", -7 },
              { "MDT", -6 },  { "PDT", -7 } };

static const struct {
    const char *name;
    int seconds;
} units[] = { { "seconds", 1 },  { "secs", 1 },   { "minutes", MINUTE }, { "mins", MINUTE },
              { "hours", HOUR }, { "hrs", HOUR }, { "days", DAY },       { "weeks", 7 * DAY } };

/* Writes the text and the reason to `why`, and returns false. */
__attribute__((format(printf, 2, 3))) static bool reject(const parser *p, const char *format, ...)
{
    char reason[256];
    va_list args;
    va_start(args, format);
    vsnprintf(reason, sizeof reason, format, args);
    va_end(args);
    snprintf(p->why, p->why_size, "\"%.64s\" %s", p->text, reason);
    return false;
}

static bool reject_form(const parser *p)
{
    return reject(p, "is not a time; type one like \"" EXAMPLE "\", \"2030-01-31T13:04:30Z\", \"yesterday 14:04\" or "
                     "\"10 minutes ago\"");
}

/* ---- Reading ---- */

static size_t count_digits(const parser *p)
{
    return strspn(p->at, DIGITS);
}

static void skip(parser *p, const char *characters)
{
    p->at += strspn(p->at, characters);
}

static bool take(parser *p, char c)
{
    bool found = *p->at == c;
    p->at += found;
    return found;
}

/* Reads between min and max digits, at most 9. */
static bool take_number(parser *p, size_t min, size_t max, int *number_p)
{
    size_t n = 0;
    for (*number_p = 0; n < max && isdigit((unsigned char)*p->at); n++) {
        *number_p = *number_p * 10 + (*p->at++ - '0');
    }
    return n >= min;
}

/* Reads the digits of a fraction of a second, and returns whole milliseconds. */
static int take_fraction(parser *p)
{
    int ms = 0;
    for (int scale = 100; isdigit((unsigned char)*p->at); scale /= 10) {
        ms += scale * (*p->at++ - '0');
    }
    return ms;
}

/* Reads letters, and drops the periods of "p.m." and "Dec.". */
static void take_word(parser *p, char word[WORD_SIZE])
{
    size_t n = 0;
    while (n < WORD_SIZE - 1 && isalpha((unsigned char)*p->at)) {
        word[n++] = *p->at++;
        take(p, '.');
    }
    word[n] = '\0';
}

/* Returns the index of the name that starts with the word, or NONE. */
static int find_name(const char *const *names, const char *word)
{
    for (int i = 0; strlen(word) >= 3 && names[i] != NULL; i++) {
        if (strncasecmp(names[i], word, strlen(word)) == 0) {
            return i;
        }
    }
    return NONE;
}

/* Returns false if the text has already given this part. */
static bool set_once(int *part_p, int value)
{
    bool first = *part_p == NONE;
    *part_p = value;
    return first;
}

/* Reads 14:04, 14:04:30 or 14:04:30.123. */
static bool read_time(parser *p)
{
    if (p->hour != NONE || !take_number(p, 1, 2, &p->hour) || !take(p, ':') || !take_number(p, 2, 2, &p->minute)) {
        return false;
    }
    if (take(p, ':')) {
        if (!take_number(p, 2, 2, &p->second)) {
            return false;
        }
        if ((*p->at == '.' || *p->at == ',') && isdigit((unsigned char)p->at[1])) {
            p->at++;
            p->ms = take_fraction(p);
        }
    }
    return count_digits(p) == 0;
}

/* Reads 20300131, 20300131T1404 or 20300131T140430. The T is optional. */
static bool read_compact(parser *p)
{
    bool ok = p->year == NONE && p->month == NONE && p->day == NONE && take_number(p, 4, 4, &p->year) &&
              take_number(p, 2, 2, &p->month) && take_number(p, 2, 2, &p->day);
    take(p, 'T');
    size_t n = count_digits(p);
    if (!ok || (n != 4 && n != 6)) {
        return ok && n <= 2;
    }
    ok = p->hour == NONE && take_number(p, 2, 2, &p->hour) && take_number(p, 2, 2, &p->minute) &&
         take_number(p, 0, 2, &p->second);
    p->ms = n == 6 && take(p, '.') ? take_fraction(p) : 0;
    return ok;
}

/* Reads 2030-01-31, 31/01/2030, 01/31/2030 or 31/Jan/2030, with any of three separators. Sets *ambiguous_p if the day
 * and the month could be swapped; the day is then taken to be first. */
static bool read_date(parser *p, bool *ambiguous_p)
{
    bool year_first = count_digits(p) == 4;
    int first;
    if (p->year != NONE || p->month != NONE || p->day != NONE || !take_number(p, 1, year_first ? 4 : 2, &first)) {
        return false;
    }
    char separator = *p->at++, name[WORD_SIZE];
    take_word(p, name);
    p->month = find_name(months, name) + 1;
    if ((name[0] == '\0' ? !take_number(p, 1, 2, &p->month) : p->month == 0) || !take(p, separator)) {
        return false;
    }
    if (year_first) {
        p->year = first;
        return take_number(p, 1, 2, &p->day) && count_digits(p) == 0;
    }
    bool month_first = name[0] == '\0' && p->month > 12;
    p->day = month_first ? p->month : first;
    p->month = month_first ? first : p->month;
    *ambiguous_p = name[0] == '\0' && p->day <= 12 && p->day != p->month;
    bool ok = take_number(p, 4, 4, &p->year) && count_digits(p) == 0;
    take(p, ':'); /* as in the access log of a web server */
    return ok;
}

/* Reads +01:00, +0100, +01 or +1. */
static bool read_offset(parser *p)
{
    int sign = *p->at++ == '-' ? -1 : 1, hours, minutes = 0;
    if (p->has_offset || !take_number(p, 1, count_digits(p) == 3 ? 1 : 2, &hours) ||
        ((take(p, ':') || count_digits(p) > 0) && !take_number(p, 2, 2, &minutes))) {
        return false;
    }
    p->has_offset = true;
    p->offset = sign * (hours * HOUR + minutes * MINUTE);
    return minutes < 60 && abs(p->offset) <= OFFSET_MAX && count_digits(p) == 0;
}

static bool is_meridiem(const char *word)
{
    return strcasecmp(word, "am") == 0 || strcasecmp(word, "pm") == 0;
}

/* Reads a year, the hour of "2 pm", or a day such as 31 or 31st. */
static bool read_number(parser *p)
{
    int number;
    if (count_digits(p) == 4) {
        return take_number(p, 4, 4, &number) && set_once(&p->year, number);
    }
    if (!take_number(p, 1, 2, &number) || count_digits(p) > 0) {
        return false;
    }
    parser ahead = *p;
    char word[WORD_SIZE];
    skip(&ahead, BLANKS);
    take_word(&ahead, word);
    if (is_meridiem(word)) {
        return set_once(&p->hour, number);
    }
    if (strlen(word) == 2 && strcasestr("st nd rd th", word) != NULL) {
        p->at = ahead.at;
    }
    return set_once(&p->day, number);
}

static bool read_word(parser *p)
{
    char word[WORD_SIZE];
    take_word(p, word);
    if (strcasecmp(word, "T") == 0 || strcasecmp(word, "at") == 0) {
        return true;
    }
    if (is_meridiem(word)) {
        return set_once(&p->pm, strcasecmp(word, "pm") == 0);
    }
    if (strcasecmp(word, "today") == 0 || strcasecmp(word, "yesterday") == 0) {
        return set_once(&p->days_ago, strcasecmp(word, "yesterday") == 0);
    }
    if (find_name(months, word) != NONE) {
        return set_once(&p->month, find_name(months, word) + 1);
    }
    if (find_name(weekdays, word) != NONE) {
        return set_once(&p->weekday, find_name(weekdays, word));
    }
    bool is_zone = word[0] != '\0' && p->zone[0] == '\0' && p->hour != NONE;
    memcpy(p->zone, word, sizeof word);
    return is_zone;
}

static bool read_part(parser *p, bool *ambiguous_p)
{
    size_t n = count_digits(p);
    char next = p->at[n];
    if (n >= 8) {
        return read_compact(p);
    }
    if (n > 0 && next == ':') {
        return read_time(p);
    }
    if (n > 0) {
        return next == '-' || next == '/' || next == '.' ? read_date(p, ambiguous_p) : read_number(p);
    }
    if (next == '+' || next == '-') {
        return p->hour != NONE && read_offset(p);
    }
    if (next == '(' && p->has_offset && strchr(p->at, ')') != NULL) { /* a comment, as in "+0100 (CET)" */
        p->at = strchr(p->at, ')') + 1;
        return true;
    }
    return read_word(p);
}

static bool read_parts(parser *p)
{
    bool ambiguous = false;
    for (skip(p, BLANKS "["); *p->at != '\0'; skip(p, BLANKS ",_]")) {
        if (!read_part(p, &ambiguous)) {
            return reject_form(p);
        }
    }
    if (ambiguous) {
        return reject(p, "is ambiguous; type the date as %04d-%02d-%02d or %04d-%02d-%02d", p->year, p->month, p->day,
                      p->year, p->day, p->month);
    }
    bool has_date = p->month != NONE && p->day != NONE;
    if (has_date ? p->days_ago != NONE : p->year != NONE || p->month != NONE || p->day != NONE || p->weekday != NONE) {
        return reject_form(p);
    }
    if (p->hour == NONE) {
        return has_date || p->days_ago != NONE ? reject(p, "has no time of day; add one, as in \"" EXAMPLE "\"")
                                               : reject_form(p);
    }
    if (p->hour > 23 || p->minute > 59 || p->second > 59 || (p->pm != NONE && (p->hour < 1 || p->hour > 12))) {
        return reject(p, "has an invalid time of day; type one from 00:00 to 23:59:59");
    }
    p->hour = p->pm == NONE ? p->hour : p->hour % 12 + 12 * p->pm;
    return true;
}

/* Reads Unix time in seconds, milliseconds, microseconds or nanoseconds. The number of digits gives the unit. */
static bool read_unix_time(parser p, mesh_ms *wall_p)
{
    take(&p, '@');
    size_t n = count_digits(&p);
    int high, low;
    if ((n != 10 && n != 13 && n != 16 && n != 19) || !take_number(&p, 5, 5, &high) || !take_number(&p, 5, 5, &low)) {
        return false;
    }
    if (n == 10) {
        take(&p, '.');
    }
    *wall_p = ((mesh_ms)high * 100000 + low) * 1000 + take_fraction(&p);
    skip(&p, BLANKS);
    return *p.at == '\0';
}

/* Reads "now", "10 minutes ago", "an hour ago" or "1h30m ago". */
static bool read_age(parser p, mesh_ms *age_p)
{
    char word[WORD_SIZE];
    for (*age_p = 0;;) {
        int count;
        if (!take_number(&p, 1, 6, &count)) {
            take_word(&p, word);
            if (strcasecmp(word, "a") != 0 && strcasecmp(word, "an") != 0) {
                skip(&p, BLANKS);
                return *p.at == '\0' && strcasecmp(word, *age_p == 0 ? "now" : "ago") == 0;
            }
            count = 1;
        }
        skip(&p, BLANKS);
        take_word(&p, word);
        size_t i = 0, n_units = sizeof units / sizeof *units;
        while (i < n_units && strncasecmp(units[i].name, word, strlen(word)) != 0) {
            i++;
        }
        *age_p += i < n_units ? (mesh_ms)count * units[i].seconds * 1000 : 0;
        if (word[0] == '\0' || i == n_units || *age_p > (mesh_ms)p.now * 1000) {
            return false;
        }
        skip(&p, BLANKS ",");
    }
}

/* ---- Resolving ---- */

static struct tm local_at(time_t time)
{
    struct tm tm = { 0 };
    localtime_r(&time, &tm);
    return tm;
}

/* Turns an abbreviation with one meaning into an offset. Any other stays, and must be that of this host's zone. */
static bool resolve_zone(parser *p)
{
    for (size_t i = 0; p->zone[0] != '\0' && i < sizeof zones / sizeof *zones; i++) {
        if (strcasecmp(zones[i].name, p->zone) != 0) {
            continue;
        }
        if (p->has_offset && zones[i].hours != 0 && p->offset != zones[i].hours * HOUR) { /* "UTC+1" is valid */
            return reject(p, "has two different time zones; type only the offset, as in \"" EXAMPLE " +01:00\"");
        }
        p->offset = p->has_offset ? p->offset : zones[i].hours * HOUR;
        p->has_offset = true;
    }
    return true;
}

/* Completes the date, and returns the date and time as if they were in UTC. */
static bool resolve_date(parser *p, time_t *civil_p)
{
    time_t today = p->now + (p->has_offset ? p->offset : local_at(p->now).tm_gmtoff) - (p->days_ago == 1 ? DAY : 0);
    struct tm tm;
    gmtime_r(&today, &tm);
    if (p->month == NONE) {
        p->month = tm.tm_mon + 1;
        p->day = tm.tm_mday;
    }
    if (p->year == NONE) { /* as in syslog: the last time that this date occurred */
        bool passed = p->month * 100 + p->day <= (tm.tm_mon + 1) * 100 + tm.tm_mday;
        p->year = tm.tm_year + 1900 - !passed;
    }
    tm = (struct tm){ .tm_year = p->year - 1900, .tm_mon = p->month - 1, .tm_mday = p->day };
    *civil_p = timegm(&tm) + (p->hour * HOUR + p->minute * MINUTE + p->second);
    if (p->year < 1971 || tm.tm_mon != p->month - 1 || tm.tm_mday != p->day) {
        return reject(p, "has an invalid date; type the year, the month and the day, as in \"" EXAMPLE "\"");
    }
    if (p->weekday != NONE && p->weekday != tm.tm_wday) {
        return reject(p, "has the wrong weekday, because %04d-%02d-%02d is a %s; correct the date or omit the weekday",
                      p->year, p->month, p->day, weekdays[tm.tm_wday]);
    }
    return true;
}

static const char *format_offset(char out[WORD_SIZE], long offset)
{
    int minutes = abs((int)offset) / MINUTE;
    snprintf(out, WORD_SIZE, "%c%02d:%02d", offset < 0 ? '-' : '+', minutes / 60, minutes % 60);
    return out;
}

/* Finds the offset of this host's zone at a local time. Near a daylight saving change, there are two candidates. */
static bool resolve_local(parser *p, time_t civil)
{
    long offsets[] = { local_at(civil - DAY).tm_gmtoff, local_at(civil + DAY).tm_gmtoff };
    size_t n_candidates = offsets[0] == offsets[1] ? 1 : 2, n_valid = 0;
    for (size_t i = 0; i < n_candidates; i++) {
        struct tm tm = local_at(civil - offsets[i]);
        if (tm.tm_gmtoff == offsets[i] && (p->zone[0] == '\0' || strcasecmp(p->zone, tm.tm_zone) == 0)) {
            p->offset = (int)offsets[i];
            n_valid++;
        }
    }
    if (n_valid == 1) {
        return true;
    }
    if (n_valid == 0 && p->zone[0] != '\0') {
        return reject(p,
                      "has the time zone %s, which is unknown or has several meanings; type the offset from UTC, as "
                      "in \"" EXAMPLE " +01:00\"",
                      p->zone);
    }
    char before[WORD_SIZE], after[WORD_SIZE];
    return reject(p,
                  "%s in this host's time zone, because the clocks change; add %s for the time before the change, "
                  "or %s for the time after it",
                  n_valid == 0 ? "does not occur" : "occurs twice", format_offset(before, offsets[0]),
                  format_offset(after, offsets[1]));
}

bool cmd_point_in_time_parse(const char *text, mesh_ms now_wall, mesh_ms *wall_p, char *why, size_t why_size)
{
    text += strspn(text, BLANKS);
    parser p = { .text = text, .at = text, .now = now_wall / 1000, .why_size = why_size };
    p.why = why;
    p.year = p.month = p.day = p.weekday = p.days_ago = p.hour = p.pm = NONE;
    mesh_ms age;
    if (read_age(p, &age)) {
        *wall_p = now_wall - age;
        return true;
    }
    if (read_unix_time(p, wall_p)) {
        return true;
    }
    tzset();
    if (!read_parts(&p) || !resolve_zone(&p)) {
        return false;
    }
    bool only_time = p.month == NONE && p.days_ago == NONE;
    time_t civil;
    if (!resolve_date(&p, &civil) || (!p.has_offset && !resolve_local(&p, civil))) {
        return false;
    }
    *wall_p = (mesh_ms)(civil - p.offset) * 1000 + p.ms;
    if (only_time && *wall_p > now_wall) {
        return reject(&p,
                      "is still to come today; add \"yesterday\", a date or a time zone, as in \"" EXAMPLE " UTC\"");
    }
    return true;
}

char *cmd_point_in_time_format(char out[CMD_POINT_IN_TIME_SIZE], mesh_ms wall)
{
    time_t seconds = wall / 1000;
    struct tm tm = { 0 };
    gmtime_r(&seconds, &tm);
    size_t n = strftime(out, CMD_POINT_IN_TIME_SIZE, "%Y-%m-%dT%H:%M:%S", &tm);
    snprintf(out + n, CMD_POINT_IN_TIME_SIZE - n, ".%03uZ", (unsigned)((uint64_t)wall % 1000));
    return out;
}
