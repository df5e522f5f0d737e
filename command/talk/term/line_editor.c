/* Line editor of `parley chat`, used when both stdin and stdout are a terminal. Input is fed to libedit one character
 * at a time, so the event loop never blocks on the user.
 *
 * draw.c renders the line instead of libedit, which drops zero-width characters such as combining accents, Indic vowel
 * signs and emoji joiners. To print output, the editor erases the input line and redraws it below the output. */
#include "command/talk/term/line_editor.h"

#include <errno.h>
#include <histedit.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>
#include <wchar.h>

#include "command/talk/term/draw.h"
#include "mesh/base/alloc.h"

#define COLUMNS 80 /* fallback if the terminal does not report its width */
#define CTRL_C '\x03'
#define CTRL_D '\x04'
#define CLEAR "\x1b[H\x1b[2J"
/* Escape sequences for bracketed paste and for focus reporting, which signals when the window gains or loses focus. */
#define ENABLE_REPORTS "\x1b[?2004h\x1b[?1004h"
#define DISABLE_REPORTS "\x1b[?1004l\x1b[?2004l"
#define FOCUS_IN "\x1b[I"
#define FOCUS_OUT "\x1b[O"
#define PASTE_BEGINS "\x1b[200~"
#define PASTE_ENDS "\x1b[201~"
#define PASTE_MAX_BYTES (1024u * 1024) /* A paste is cut off at this size even without an end marker. */

struct talk_line_editor {
    EditLine *el;
    FILE *nowhere; /* /dev/null, which receives libedit's output */
    History *history;
    mesh_buf typed; /* input bytes that libedit has not consumed yet */
    char *prompt, *above;
    talk_draw drawn;
    const char *page_up;
    bool pasting;     /* input is pasted text, not key presses */
    bool paged;       /* Page Up was pressed */
    bool cleared;     /* Ctrl+L was pressed */
    bool cancelled;   /* Ctrl+C was pressed */
    mesh_buf choices; /* tab completion candidates to display */
    bool left;        /* the terminal window has lost focus */
    talk_line_editor_complete *complete;
    void *arg;
};

static talk_line_editor *edit_of(EditLine *el)
{
    void *edit = NULL;
    el_get(el, EL_CLIENTDATA, &edit);
    return edit;
}

/* Chooses whether Ctrl+C is read as a key or raises SIGINT. Must be reapplied whenever libedit resets the terminal
 * mode. */
static void take_ctrl_c(bool take)
{
    struct termios mode;
    if (tcgetattr(STDIN_FILENO, &mode) == 0) {
        mode.c_cc[VINTR] = take ? _POSIX_VDISABLE : CTRL_C;
        tcsetattr(STDIN_FILENO, TCSANOW, &mode);
    }
}

/* ---- screen ---- */

static int width_of(void)
{
    struct winsize size = { 0 };
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : COLUMNS;
}

static talk_view view_of(const talk_line_editor *edit)
{
    const LineInfo *line = el_line(edit->el);
    return (talk_view){ .above = edit->above,
                        .prompt = edit->prompt,
                        .text = line->buffer,
                        .size = (size_t)(line->lastchar - line->buffer),
                        .cursor = (size_t)(line->cursor - line->buffer) };
}

static void show(mesh_buf *out)
{
    fwrite(out->data, 1, out->size, stdout);
    fflush(stdout);
    mesh_buf_fini(out);
}

static void redraw(talk_line_editor *edit, const char *text)
{
    mesh_buf out = { 0 };
    talk_view view = view_of(edit);
    talk_draw_erase(&edit->drawn, &out);
    mesh_buf_puts(&out, edit->cleared ? CLEAR : "");
    edit->cleared = false;
    mesh_buf_puts(&out, text);
    talk_draw_put(&edit->drawn, &view, width_of(), &out);
    show(&out);
}

void talk_line_editor_print(talk_line_editor *edit, const char *text)
{
    redraw(edit, text);
}

void talk_line_editor_set_prompt(talk_line_editor *edit, const char *prompt, const char *above)
{
    if (strcmp(prompt, edit->prompt) != 0 || strcmp(above, edit->above) != 0) {
        free(edit->prompt);
        free(edit->above);
        edit->prompt = mesh_strdup(prompt);
        edit->above = mesh_strdup(above);
        redraw(edit, "");
    }
}

void talk_line_editor_resized(talk_line_editor *edit)
{
    talk_view view = view_of(edit);
    el_resize(edit->el);
    talk_draw_resized(&edit->drawn, &view, width_of());
    redraw(edit, "");
}

void talk_line_editor_resumed(talk_line_editor *edit)
{
    /* Restore the terminal mode by switching it off and on again in libedit. Only switching it on would have no effect,
     * because libedit assumes that the mode is still set. */
    el_set(edit->el, EL_PREP_TERM, 0);
    el_set(edit->el, EL_PREP_TERM, 1);
    take_ctrl_c(true);
    edit->drawn = (talk_draw){ 0 };
    redraw(edit, ENABLE_REPORTS);
}

void talk_line_editor_finish(talk_line_editor *edit)
{
    (void)edit;
    take_ctrl_c(false);
}

/* ---- keys ---- */

/* Moves the cursor one glyph to the left (by = -1) or right (by = 1). */
static unsigned char move(EditLine *el, int by)
{
    const LineInfo *line = el_line(el);
    size_t size = (size_t)(line->lastchar - line->buffer), at = (size_t)(line->cursor - line->buffer);
    int n = 0;
    if (at == (by < 0 ? 0 : size)) {
        return CC_ERROR;
    }
    do {
        at += (size_t)by;
        n += at == size || ((unsigned char)line->buffer[at] & 0xc0) != 0x80;
    } while (!talk_draw_is_glyph_start(line->buffer, size, at));
    el_cursor(el, n * by);
    return CC_CURSOR;
}

static unsigned char on_left(EditLine *el, int key)
{
    (void)key;
    return move(el, -1);
}

static unsigned char on_right(EditLine *el, int key)
{
    (void)key;
    return move(el, 1);
}

/* libedit's input callback: consumes the next character of the buffered input. Returns 0 if no complete character has
 * arrived yet. */
static int next_char(EditLine *el, wchar_t *c)
{
    mesh_buf *typed = &edit_of(el)->typed;
    mbstate_t state = { 0 };
    size_t n = typed->size ? mbrtowc(c, (const char *)typed->data, typed->size, &state) : (size_t)-2;
    while (n == (size_t)-1 && typed->size > 0) { /* Skip bytes that are invalid in the terminal's encoding. */
        mesh_buf_shift(typed, 1);
        state = (mbstate_t){ 0 };
        n = typed->size ? mbrtowc(c, (const char *)typed->data, typed->size, &state) : (size_t)-2;
    }
    if (n == (size_t)-2) {
        return 0;
    }
    mesh_buf_shift(typed, n ? n : 1);
    return 1;
}

static unsigned char on_tab(EditLine *el, int key)
{
    (void)key;
    talk_line_editor *edit = edit_of(el);
    const LineInfo *line = el_line(el);
    mesh_buf text = { 0 }, rest = { 0 };
    mesh_buf_put(&text, line->buffer, (size_t)(line->cursor - line->buffer));
    mesh_buf_put(&text, "", 1);
    edit->complete(edit->arg, (const char *)text.data, &rest, &edit->choices);
    mesh_buf_put(&rest, "", 1);
    bool done = rest.size > 1 && el_insertstr(el, (const char *)rest.data) == 0;
    mesh_buf_fini(&text);
    mesh_buf_fini(&rest);
    return done ? CC_REFRESH : CC_ERROR;
}

static unsigned char on_page_up(EditLine *el, int key)
{
    (void)key;
    edit_of(el)->paged = true;
    return CC_NORM;
}

static unsigned char on_clear(EditLine *el, int key)
{
    (void)key;
    edit_of(el)->cleared = true;
    return CC_NORM;
}

static unsigned char on_cancel(EditLine *el, int key)
{
    (void)key;
    edit_of(el)->cancelled = true;
    return CC_NORM;
}

static unsigned char on_window(EditLine *el, int key)
{
    edit_of(el)->left = key == FOCUS_OUT[2];
    return CC_NORM;
}

static unsigned char on_paste(EditLine *el, int key)
{
    (void)key;
    edit_of(el)->pasting = true;
    return CC_NORM;
}

/* Inserts pasted text into the line once all of it has arrived, so that a multi-line paste stays one message. */
static void take_paste(talk_line_editor *edit)
{
    static const char end[] = PASTE_ENDS;
    size_t mark = sizeof end - 1, n = 0;
    mesh_buf *typed = &edit->typed;
    while (n + mark <= typed->size && memcmp(typed->data + n, end, mark) != 0) {
        n++;
    }
    bool whole = n + mark <= typed->size;
    if (!whole && typed->size < PASTE_MAX_BYTES) {
        return;
    }
    mesh_buf text = { 0 };
    for (size_t i = 0; i < n; i++) {
        uint8_t c = typed->data[i];
        bool breaks = c == '\r' || (c == '\n' && (i == 0 || typed->data[i - 1] != '\r'));
        c = breaks ? TALK_DRAW_BREAK : c == '\t' ? ' ' : c;
        mesh_buf_put(&text, &c, breaks || c >= ' ');
    }
    mesh_buf_put(&text, "", 1);
    (void)el_insertstr(edit->el, (const char *)text.data); /* fails only if the text is empty */
    mesh_buf_fini(&text);
    mesh_buf_shift(typed, whole ? n + mark : typed->size);
    edit->pasting = false;
}

/* Returns the length of the escape sequence at the start of the input, 0 if there is none, or SIZE_MAX if it is
 * incomplete. */
static size_t sequence_size(const mesh_buf *typed)
{
    const uint8_t *p = typed->data;
    if (typed->size < 2 || p[0] != '\x1b' || (p[1] != '[' && p[1] != 'O')) {
        return 0;
    }
    size_t i = 2;
    while (i < typed->size && p[1] == '[' && p[i] >= ' ' && p[i] < '@') {
        i++;
    }
    return i < typed->size ? i + 1 : SIZE_MAX;
}

/* Replaces the escape sequence at the start of the input with one that libedit knows, because libedit would insert part
 * of an unknown sequence as text. Sequences of unknown keys are dropped. Modifier keys are ignored, except that Ctrl or
 * Alt with the left or right arrow moves by one word. Returns false if the sequence is incomplete. */
static bool take_sequence(mesh_buf *typed)
{
    static const char known[] = "ABCDHFIO", known_tilde[] = "134578";
    size_t size = sequence_size(typed);
    if (size == 0 || size == SIZE_MAX) {
        return size == 0;
    }
    uint8_t last = typed->data[size - 1], first = typed->data[2];
    bool is_word =
        memchr(typed->data, ';', size) != NULL && typed->data[size - 2] != '2' && (last == 'C' || last == 'D');
    bool is_tilde = last == '~' && strchr(known_tilde, first) != NULL && (size == 4 || typed->data[3] == ';');
    bool is_paste = size == sizeof PASTE_BEGINS - 1 && memcmp(typed->data, PASTE_BEGINS, size) == 0;
    if (is_paste || (size == 3 && strchr(known, last) != NULL) || (size == 4 && is_tilde)) {
        return true;
    }
    char alone[5] = "";
    if (is_word) {
        snprintf(alone, sizeof alone, "\x1b%c", last == 'C' ? 'f' : 'b');
    } else if (is_tilde) {
        snprintf(alone, sizeof alone, "\x1b[%c~", first);
    } else if (last != '~' && strchr(known, last) != NULL) {
        snprintf(alone, sizeof alone, "\x1b[%c", last);
    }
    mesh_buf_shift(typed, size - strlen(alone)); /* The replacement is never longer than the original. */
    memcpy(typed->data, alone, strlen(alone));
    return true;
}

/* ---- lifecycle ---- */

static void bind_keys(EditLine *el)
{
    static const struct {
        /* Name of the editor function. It is a wide string, because el_set leaks memory when it converts a narrow
         * one. */
        const wchar_t *name;
        unsigned char (*run)(EditLine *el, int key);
        const char *word; /* the same name as a narrow string */
        const char *keys[3];
    } all[] = {
        { L"complete", on_tab, "complete", { "^I" } },
        { L"page-up", on_page_up, "page-up", { "\\e[5~" } },
        { L"empty-screen", on_clear, "empty-screen", { "^L" } },
        { L"cancel", on_cancel, "cancel", { "^C" } },
        { L"paste", on_paste, "paste", { PASTE_BEGINS } },
        { L"window", on_window, "window", { FOCUS_IN, FOCUS_OUT } },
        { L"left", on_left, "left", { "^B", "\\e[D", "\\eOD" } },
        { L"right", on_right, "right", { "^F", "\\e[C", "\\eOC" } },
    };
    el_set(el, EL_EDITOR, "emacs");
    for (size_t i = 0; i < sizeof all / sizeof *all; i++) {
        el_wset(el, EL_ADDFN, all[i].name, all[i].name, all[i].run);
        for (size_t k = 0; k < sizeof all[i].keys / sizeof *all[i].keys && all[i].keys[k]; k++) {
            el_set(el, EL_BIND, all[i].keys[k], all[i].word, NULL);
        }
    }
    /* Rebind the keys whose default libedit commands display a prompt. That prompt would be invisible, because
     * libedit's output is discarded. */
    el_set(el, EL_BIND, "^R", "ed-search-prev-history", NULL);
    el_set(el, EL_BIND, "^S", "ed-search-next-history", NULL);
    el_set(el, EL_BIND, "\\ex", "ed-ignore", NULL);
    el_set(el, EL_BIND, "\\eX", "ed-ignore", NULL);
}

talk_line_editor *talk_line_editor_new(talk_line_editor_complete *complete, const char *page_up, void *arg)
{
    FILE *nowhere = fopen("/dev/null", "we");
    if (!nowhere) {
        return NULL;
    }
    talk_line_editor *edit = mesh_alloc(sizeof *edit);
    edit->nowhere = nowhere;
    edit->complete = complete;
    edit->page_up = page_up;
    edit->arg = arg;
    HistEvent event;
    setlocale(LC_CTYPE, "");
    if (MB_CUR_MAX == 1) {
        setlocale(LC_CTYPE, "C.UTF-8"); /* Messages are UTF-8. */
    }
    edit->prompt = mesh_strdup("> ");
    edit->above = mesh_strdup("");
    edit->history = history_init();
    history(edit->history, &event, H_SETSIZE, TALK_LINE_EDITOR_HISTORY);
    history(edit->history, &event, H_SETUNIQUE, 1);
    edit->el = el_init_fd("parley", stdin, nowhere, nowhere, STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO);
    el_set(edit->el, EL_CLIENTDATA, edit);
    bind_keys(edit->el);
    el_set(edit->el, EL_HIST, history, edit->history);
    el_set(edit->el, EL_GETCFN, next_char);
    el_set(edit->el, EL_UNBUFFERED, 1);
    take_ctrl_c(true);
    redraw(edit, ENABLE_REPORTS);
    return edit;
}

void talk_line_editor_destroy(talk_line_editor **edit_p)
{
    talk_line_editor *edit = *edit_p;
    if (!edit) {
        return;
    }
    mesh_buf out = { 0 };
    talk_draw_erase(&edit->drawn, &out);
    mesh_buf_puts(&out, DISABLE_REPORTS);
    show(&out);
    el_set(edit->el, EL_UNBUFFERED, 0);
    el_end(edit->el);
    history_end(edit->history);
    fclose(edit->nowhere);
    mesh_buf_fini(&edit->typed);
    mesh_buf_fini(&edit->choices);
    free(edit->prompt);
    free(edit->above);
    free(edit);
    *edit_p = NULL;
}

/* ---- lines ---- */

/* Adds the line to the history that the arrow keys recall. */
static void remember(talk_line_editor *edit, const char *line, size_t size)
{
    HistEvent event;
    char *copy = mesh_alloc(size + 1);
    memcpy(copy, line, size);
    if (size > 0) {
        history(edit->history, &event, H_ENTER, copy);
    }
    free(copy);
}

static void begin_line(talk_line_editor *edit)
{
    el_set(edit->el, EL_UNBUFFERED, 0);
    el_set(edit->el, EL_UNBUFFERED, 1);
    take_ctrl_c(true);
}

/* Submits the line and leaves it on the screen, without the status line above it. */
static void finish_line(talk_line_editor *edit, const char *line, size_t size, mesh_buf *lines)
{
    mesh_buf out = { 0 };
    mesh_buf_put(lines, line, size);
    remember(edit, line, size - 1);
    talk_view view = view_of(edit); /* invalidates `line` */
    view.size = size - 1;
    talk_draw_erase(&edit->drawn, &out);
    talk_draw_finished(&view, width_of(), &out);
    show(&out);
    begin_line(edit);
}

/* Discards the current line after Ctrl+C. Returns false if it was empty. */
static bool cancel_line(talk_line_editor *edit)
{
    talk_view view = view_of(edit);
    edit->cancelled = false;
    remember(edit, view.text, view.size);
    begin_line(edit);
    return view.size > 0;
}

/* Processes one key. Returns false if the user ended the input. */
static bool take_key(talk_line_editor *edit, mesh_buf *lines)
{
    int n = 0;
    const char *line = el_gets(edit->el, &n);
    if (line && n > 0 && line[n - 1] == '\n') {
        finish_line(edit, line, (size_t)n, lines);
    }
    if (edit->cancelled) {
        return cancel_line(edit);
    }
    return !(line && n == 1 && line[0] == CTRL_D);
}

bool talk_line_editor_read(talk_line_editor *edit, mesh_buf *lines)
{
    ssize_t got = read(STDIN_FILENO, mesh_buf_grow(&edit->typed, 4096), 4096);
    edit->typed.size -= 4096 - (got > 0 ? (size_t)got : 0);
    if (got <= 0) {
        return got < 0 && (errno == EINTR || errno == EAGAIN);
    }
    size_t left;
    do {
        left = edit->typed.size;
        if (edit->pasting) {
            take_paste(edit);
        } else if (take_sequence(&edit->typed) && edit->typed.size > 0 && !take_key(edit, lines)) {
            return false;
        }
    } while (edit->typed.size > 0 && edit->typed.size < left);
    if (edit->paged) {
        edit->paged = false;
        mesh_buf_puts(lines, edit->page_up);
        mesh_buf_puts(lines, "\n");
    }
    mesh_buf_put(&edit->choices, "", 1);
    redraw(edit, (const char *)edit->choices.data);
    mesh_buf_clear(&edit->choices);
    return true;
}

bool talk_line_editor_lost_focus(const talk_line_editor *edit)
{
    return edit->left;
}

char talk_line_editor_first(const talk_line_editor *edit)
{
    const LineInfo *line = el_line(edit->el);
    return line->lastchar > line->buffer ? line->buffer[0] : '\0';
}
