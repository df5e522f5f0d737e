/* Parses one line of an IRC log in any of the formats listed in irc.h. The timestamp identifies the format; the rest of
 * the line gives the kind, nick and text. */
#include <ctype.h>
#include <string.h>

#include "command/talk/replay/irc.h"

typedef enum log_form {
    FORM_BRACKETS, /* Ubuntu, ZNC */
    FORM_PLAIN,    /* irssi */
    FORM_TABS,     /* WeeChat */
    FORM_MONTH     /* HexChat */
} log_form;

static mesh_slice cut(mesh_slice s, size_t from)
{
    return (mesh_slice){ s.data + from, s.size - from };
}

/* Returns the offset of `what` in s, or s.size if it is not found. */
static size_t find(mesh_slice s, const char *what)
{
    size_t n = strlen(what);
    const uint8_t *at = s.size >= n ? memmem(s.data, s.size, what, n) : NULL;
    return at ? (size_t)(at - s.data) : s.size;
}

static bool starts(mesh_slice s, const char *what)
{
    size_t n = strlen(what);
    return s.size >= n && memcmp(s.data, what, n) == 0;
}

/* ---- timestamps ---- */

/* Returns true if s starts with the pattern `shape`, in which 0 matches any digit. */
static bool looks_like(mesh_slice s, const char *shape)
{
    size_t n = strlen(shape);
    bool same = s.size >= n;
    for (size_t i = 0; i < n && same; i++) {
        same = shape[i] == '0' ? isdigit(s.data[i]) != 0 : s.data[i] == (uint8_t)shape[i];
    }
    return same;
}

static size_t clock_size(mesh_slice s)
{
    return looks_like(s, "00:00:00") ? 8 : looks_like(s, "00:00") ? 5 : 0;
}

/* Returns the length of a leading date such as "Dec 25 ", with the month name in any language, or 0. */
static size_t month_size(mesh_slice s)
{
    size_t word = find(s, " ");
    bool letters = word >= 2 && word <= 10 && word < s.size;
    for (size_t i = 0; i < word && letters; i++) {
        letters = isalpha(s.data[i]) || s.data[i] >= 0x80 || s.data[i] == '.';
    }
    return letters && looks_like(cut(s, word), " 00 ") ? word + 4 : 0;
}

/* Consumes the leading timestamp and detects the log format. Returns false if there is no timestamp. */
static bool take_stamp(mesh_slice *line, log_form *form_p)
{
    mesh_slice s = *line;
    bool brackets = starts(s, "[");
    s = cut(s, brackets ? 1 : 0);
    size_t date = looks_like(s, "0000-00-00 ") ? 11 : 0;
    size_t month = date == 0 && !brackets ? month_size(s) : 0;
    s = cut(s, date + month);
    size_t size = clock_size(s);
    const char *end = brackets ? "] " : date > 0 && starts(cut(s, size), "\t") ? "\t" : " ";
    if (size == 0 || !starts(cut(s, size), end)) {
        return false;
    }
    *form_p = brackets ? FORM_BRACKETS : month > 0 ? FORM_MONTH : end[0] == '\t' ? FORM_TABS : FORM_PLAIN;
    *line = cut(s, size + strlen(end));
    return true;
}

/* ---- events ---- */

/* Parses a rename. Every other event is skipped. */
static void parse_event(mesh_slice text, talk_irc_line *out)
{
    static const char renamed[] = " is now known as ";
    *out = (talk_irc_line){ .kind = TALK_IRC_SKIP };
    while (text.size > 0 && text.data[text.size - 1] == ' ') {
        text.size--;
    }
    size_t at = find(text, renamed);
    /* The text before " is now known as " must be a single nick. If that text contains a space, the line is another
     * kind of event that merely contains the phrase. */
    bool rename = at > 0 && at < text.size && find((mesh_slice){ text.data, at }, " ") == at;
    if (rename && text.size > at + sizeof renamed - 1) {
        *out = (talk_irc_line){ TALK_IRC_RENAME, { text.data, at }, cut(text, at + sizeof renamed - 1) };
    }
}

/* Distinguishes events from actions in a HexChat log, where both start with "*", by matching known event phrases. */
static bool is_event(mesh_slice text)
{
    static const char *const whole[] = { "Now talking ", "Topic for ", "You are now ", "Disconnected ", "Channel " };
    static const char *const after_nick[] = { " is now known as ", " has joined",    " has quit ",
                                              " has left ",        " has kicked ",   " has changed ",
                                              " sets mode ",       " sets ban ",     " sets chann",
                                              " removes ban ",     " removes chann", " gives channel ",
                                              " gives voi",        " removes voice " };
    for (size_t i = 0; i < sizeof whole / sizeof *whole; i++) {
        if (starts(text, whole[i])) {
            return true;
        }
    }
    mesh_slice rest = cut(text, find(text, " "));
    if (starts(rest, " (") && find(rest, "@") < find(rest, ")")) { /* nick (user@host) has joined */
        return true;
    }
    for (size_t i = 0; i < sizeof after_nick / sizeof *after_nick; i++) {
        if (starts(rest, after_nick[i])) {
            return true;
        }
    }
    return false;
}

/* ---- messages ---- */

/* Strips the channel mode prefix, such as "@" for operators, that irssi, WeeChat and HexChat write before a nick. irssi
 * writes a space for users without a mode. */
static mesh_slice without_mode(mesh_slice nick)
{
    while (nick.size > 1 && strchr(" @+%&~!", nick.data[0]) != NULL) {
        nick = cut(nick, 1);
    }
    return nick;
}

static void set_line(talk_irc_line *out, talk_irc_kind kind, mesh_slice nick, mesh_slice text)
{
    *out = (talk_irc_line){ text.size > 0 ? kind : TALK_IRC_SKIP, nick, text };
}

/* Parses the rest of a line, starting at the nick: "nick>" for a message, or "nick" for an action. A space and the text
 * may follow. */
static mesh_err parse_speech(log_form form, talk_irc_kind kind, mesh_slice s, talk_irc_line *out)
{
    bool text = kind == TALK_IRC_TEXT;
    size_t end = find(s, text ? ">" : " ");
    mesh_slice nick = { s.data, end };
    if (end == 0 || (text && end == s.size)) {
        return MESH_MALFORMED;
    }
    s = cut(s, text ? end + 1 : end);
    if (s.size > 0 && s.data[0] != ' ' && s.data[0] != '\t') {
        return MESH_MALFORMED;
    }
    set_line(out, kind, form == FORM_BRACKETS ? nick : without_mode(nick), cut(s, s.size > 0 ? 1 : 0));
    return MESH_OK;
}

/* Parses a WeeChat line: a nick or event marker, a tab, and the text. */
static mesh_err parse_tabs(mesh_slice s, talk_irc_line *out)
{
    static const char *const events[] = { "-->", "<--", "--", "=!=", "" };
    size_t tab = find(s, "\t");
    mesh_slice who = { s.data, tab };
    if (tab == s.size) {
        return MESH_MALFORMED;
    }
    s = cut(s, tab + 1);
    for (size_t i = 0; i < sizeof events / sizeof *events; i++) {
        if (who.size == strlen(events[i]) && starts(who, events[i])) {
            parse_event(s, out);
            return MESH_OK;
        }
    }
    who = without_mode(who);
    if (who.size == 1 && who.data[0] == '*') {
        return parse_speech(FORM_TABS, TALK_IRC_ACTION, s, out);
    }
    set_line(out, TALK_IRC_TEXT, who, s);
    return MESH_OK;
}

mesh_err talk_irc_parse(mesh_slice line, talk_irc_line *out)
{
    /* irssi and HexChat markers for log start, log end and day change */
    static const char *const lone[] = { "--- ", "**** " };
    log_form form;
    *out = (talk_irc_line){ .kind = TALK_IRC_SKIP };
    if (starts(line, "===")) {
        parse_event(cut(line, starts(line, "=== ") ? 4 : line.size), out);
        return MESH_OK;
    }
    if (starts(line, lone[0]) || starts(line, lone[1])) {
        return MESH_OK;
    }
    if (!take_stamp(&line, &form)) {
        return MESH_MALFORMED;
    }
    if (form == FORM_TABS) {
        return parse_tabs(line, out);
    }
    while (starts(line, " ")) {
        line = cut(line, 1);
    }
    if (starts(line, "<")) {
        return parse_speech(form, TALK_IRC_TEXT, cut(line, 1), out);
    }
    if (starts(line, "*** ") || starts(line, "-!- ")) { /* ZNC, irssi */
        parse_event(cut(line, 4), out);
        return MESH_OK;
    }
    if (starts(line, "* ") || starts(line, "*\t")) {
        line = cut(line, 2);
        if (form == FORM_MONTH && is_event(line)) {
            parse_event(line, out);
            return MESH_OK;
        }
        return parse_speech(form, TALK_IRC_ACTION, line, out);
    }
    return starts(line, "-") || (form == FORM_PLAIN && starts(line, "!")) ? MESH_OK : MESH_MALFORMED; /* notices */
}
