/* Tracks the received messages for which the program made requests that are still pending. Advances the saved inbox
 * position (p->committed) as those requests complete. */
#include "libparley/pending.h"

#include <errno.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "libparley/parley_priv.h"
#include "mesh/base/alloc.h"

#define PLACE_BYTES (LIBPARLEY_CURSOR_SIZE - 1)
#define TENANT_RECORD "tenant "

static void append(libparley_list *list, libparley_pending *entry)
{
    *(list->last ? &list->last->next : &list->first) = entry;
    list->last = entry;
}

static libparley_pending *take_first(libparley_list *list)
{
    libparley_pending *entry = list->first;
    list->first = entry->next;
    list->last = list->first ? list->last : NULL;
    entry->next = NULL;
    return entry;
}

static void destroy(libparley_pending *entry)
{
    free(entry->item);
    free(entry);
}

void libparley_pending_fini(parley *p)
{
    while (p->pending.first) {
        destroy(take_first(&p->pending));
    }
    while (p->saved_messages.first) {
        destroy(take_first(&p->saved_messages));
    }
}

/* ---- the file ---- */

static void write_line(parley *p, const mesh_buf *line)
{
    ssize_t n = pwrite(p->state_fd, line->data, line->size, (off_t)p->state_end);
    if (n == (ssize_t)line->size) {
        p->state_end += line->size;
    } else {
        p->state_errno = n < 0 ? errno : ENOSPC;
    }
}

/* Appends the message to the state file. Returns false if the file would exceed its size limit. */
static bool write_message(parley *p, libparley_pending *entry)
{
    mesh_buf line = { 0 };
    size_t hex = 2 * entry->item->size + 1; /* includes the NUL, which is replaced by the newline */
    if (p->saved_tenant[0] == '\0') {
        mesh_buf_printf(&line, TENANT_RECORD "%s\n", p->tenant);
    }
    mesh_buf_printf(&line, "+%llu ", (unsigned long long)++p->last_record_number);
    sodium_bin2hex((char *)mesh_buf_grow(&line, hex), hex, entry->item->frame, entry->item->size);
    line.data[line.size - 1] = '\n';
    bool room = p->state_end + line.size <= LIBPARLEY_LATE_MAX;
    if (room) {
        entry->number = p->last_record_number;
        memcpy(p->saved_tenant, p->tenant, sizeof p->tenant);
        write_line(p, &line);
        /* Flush the message to disk now. The saved inbox position is about to move past the message, after which the
         * server will not resend it. */
        if (p->state_errno == 0 && fdatasync(p->state_fd) != 0) {
            p->state_errno = errno;
        }
    }
    mesh_buf_fini(&line);
    return room;
}

static void write_answered(parley *p, uint64_t number)
{
    mesh_buf line = { 0 };
    if (p->saved_messages.first) {
        mesh_buf_printf(&line, "-%llu\n", (unsigned long long)number);
        write_line(p, &line);
        mesh_buf_fini(&line);
    } else if (ftruncate(p->state_fd, PLACE_BYTES) == 0) { /* no saved messages remain */
        p->state_end = PLACE_BYTES;
        p->saved_tenant[0] = '\0';
    } else {
        p->state_errno = errno;
    }
}

static libparley_pending *find_before(const parley *p, uint64_t number, libparley_pending **before_p)
{
    libparley_pending *entry = p->saved_messages.first;
    for (*before_p = NULL; entry && entry->number != number; entry = entry->next) {
        *before_p = entry;
    }
    return entry;
}

/* Removes the record from the list of saved messages. */
static void forget(parley *p, uint64_t number)
{
    libparley_pending *before, *entry = find_before(p, number, &before);
    if (entry) {
        *(before ? &before->next : &p->saved_messages.first) = entry->next;
        p->saved_messages.last = entry->next ? p->saved_messages.last : before;
        destroy(entry);
    }
}

static void read_message(parley *p, uint64_t number, const char *hex, size_t size)
{
    ProtobufCMessage *event;
    libparley_item *item = mesh_alloc(sizeof *item + size / 2);
    if (sodium_hex2bin(item->frame, size / 2, hex, size, NULL, &item->size, NULL) == 0 &&
        mesh_wire_unpack(&client__event__descriptor, (mesh_slice){ item->frame, item->size }, p->arena, &event) ==
            MESH_OK &&
        ((Client__Event *)event)->body_case == CLIENT__EVENT__BODY_MESSAGE) {
        libparley_pending *entry = mesh_alloc(sizeof *entry);
        entry->number = item->number = number;
        entry->item = item;
        append(&p->saved_messages, entry);
    } else {
        free(item);
    }
    mesh_arena_reset(p->arena);
}

static void read_line(parley *p, const char *line, size_t size)
{
    char *end;
    uint64_t number = strtoull(line + 1, &end, 10);
    if (line[0] == '-') {
        forget(p, number);
    } else if (line[0] == '+' && *end == ' ') {
        read_message(p, number, end + 1, size - (size_t)(end + 1 - line));
    } else if (strncmp(line, TENANT_RECORD, strlen(TENANT_RECORD)) == 0) {
        snprintf(p->saved_tenant, sizeof p->saved_tenant, "%s", line + strlen(TENANT_RECORD));
    }
    p->last_record_number = number > p->last_record_number ? number : p->last_record_number;
}

bool libparley_pending_load(parley *p)
{
    p->state_end = PLACE_BYTES;
    off_t size = lseek(p->state_fd, 0, SEEK_END);
    if (size <= PLACE_BYTES) {
        return size >= 0;
    }
    size = size < LIBPARLEY_LATE_MAX ? size : LIBPARLEY_LATE_MAX;
    char *text = mesh_alloc((size_t)size);
    ssize_t n = pread(p->state_fd, text, (size_t)size, PLACE_BYTES);
    char *line = text, *end;
    while (n > 0 && (end = memchr(line, '\n', (size_t)(text + n - line))) != NULL) {
        *end = '\0';
        read_line(p, line, (size_t)(end - line));
        p->state_end += (size_t)(end + 1 - line);
        line = end + 1;
    }
    /* Truncate a partial last line left by a crash, so that it does not corrupt the next record. */
    bool done = n >= 0 && (line == text + n || ftruncate(p->state_fd, (off_t)p->state_end) == 0);
    free(text);
    return done;
}

/* ---- pending messages ---- */

void libparley_pending_redeliver(parley *p)
{
    for (libparley_pending *entry = p->saved_messages.first; entry; entry = entry->next) {
        if (entry->item) {
            libparley_put(p, entry->item);
            entry->item = NULL;
        }
    }
}

static bool answered(const parley *p, const libparley_pending *entry)
{
    return client_session_oldest(p->session, entry->first) > entry->last;
}

/* Updates the messages saved in the state file after the program has handled an event. For a redelivered message,
 * records the range of requests that the program just made. Removes each saved message whose requests now all have
 * responses. */
static void settle_saved_messages(parley *p, uint64_t newest)
{
    uint64_t number = p->current->number, id = p->unpacked->id;
    for (libparley_pending *entry = p->saved_messages.first, *next; entry; entry = next) {
        next = entry->next;
        if (number != 0 && entry->number == number) {
            entry->first = p->last_request_id + 1;
            entry->last = newest;
        } else if (id == 0 || id < entry->first || id > entry->last) {
            continue;
        }
        if (answered(p, entry)) {
            uint64_t done = entry->number;
            forget(p, done);
            write_answered(p, done);
        }
    }
}

static void add_pending(parley *p, uint64_t newest)
{
    libparley_pending *entry = mesh_alloc(sizeof *entry);
    entry->first = p->last_request_id + 1;
    entry->last = newest;
    entry->since = uv_now(&p->loop);
    if (p->current && p->unpacked->body_case == CLIENT__EVENT__BODY_MESSAGE) {
        entry->item = p->current;
        p->current = NULL;
    }
    append(&p->pending, entry);
}

/* Lets the saved inbox position move past the oldest event whose requests are still pending. Two conditions must hold:
 * the event has waited for LIBPARLEY_LATE_MS, and at least LIBPARLEY_UNACKED_MAX entries are unacknowledged. If the
 * event is a message and there is a state file, the message is first copied to that file. Returns false if the event
 * must keep waiting. */
static bool skip_late(parley *p)
{
    libparley_pending *entry = p->pending.first;
    if (p->place.cursor.inbox_seq - p->committed.cursor.inbox_seq < LIBPARLEY_UNACKED_MAX ||
        uv_now(&p->loop) - entry->since < LIBPARLEY_LATE_MS) {
        return false;
    }
    if (!entry->item || p->state_fd < 0) {
        destroy(take_first(&p->pending));
        return true;
    }
    if (!write_message(p, entry)) {
        return false;
    }
    free(entry->item);
    entry->item = NULL;
    append(&p->saved_messages, take_first(&p->pending));
    return true;
}

/* Returns the delay in ms until the oldest pending message should be checked again, or 0 if there is none. */
static uint64_t wait_ms(const parley *p)
{
    if (!p->pending.first) {
        return 0;
    }
    uint64_t now = uv_now(&p->loop), due = p->pending.first->since + LIBPARLEY_LATE_MS;
    /* If the event is already overdue, skip_late() has just declined to skip it. Check it again after another full
     * interval. */
    return due > now ? due - now : LIBPARLEY_LATE_MS;
}

uint64_t libparley_pending_settle(parley *p)
{
    uint64_t newest = client_session_newest(p->session);
    uv_update_time(&p->loop);
    if (p->current && p->saved_messages.first) {
        settle_saved_messages(p, newest);
    }
    if (newest > p->last_request_id && !(p->current && p->current->number)) {
        add_pending(p, newest);
    }
    p->last_request_id = newest;
    if (p->pending.last) {
        p->pending.last->place = p->place;
    }
    while (p->pending.first) {
        libparley_cursor place = p->pending.first->place;
        if (answered(p, p->pending.first)) {
            destroy(take_first(&p->pending));
        } else if (!skip_late(p)) {
            break;
        }
        p->committed = place;
    }
    if (!p->pending.first) {
        p->committed = p->place;
    }
    p->committed.attempt = p->place.attempt;
    client_session_ack_up_to(p->session, p->committed.cursor.inbox_seq);
    return wait_ms(p);
}
