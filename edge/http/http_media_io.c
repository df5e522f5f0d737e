/* Blocking socket and disk I/O for file uploads and downloads. */
#include "edge/http/http_media_io.h"

#include <errno.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <unistd.h>

#include "edge/media/media_damage.h"
#include "edge/media/media_resume.h"
#include "mesh/base/num.h"

#define BUFFER ((size_t)64 * 1024) /* bytes per socket read */
/* A chunked upload may send at most this many bytes per byte of file content. The limit stops a client from sending
 * mostly framing. An upload without padding, extensions or trailers is always within the limit: even a one-byte chunk
 * takes only 6 bytes. */
#define CHUNKED_FACTOR 8

static edge_media_end fail(edge_http_media_io *m, mesh_err err)
{
    m->err = err;
    return err == MESH_OK ? EDGE_MEDIA_DONE : EDGE_MEDIA_FAILED;
}

static edge_media_end of_socket(ssize_t n)
{
    return n < 0 && (errno == EAGAIN || errno == EINTR) ? EDGE_MEDIA_WAIT : EDGE_MEDIA_LOST;
}

/* Updates the file's record, and returns the error for the download. */
static mesh_err note_health(edge_http_media_io *m, edge_media_health health)
{
    if (health >= EDGE_MEDIA_MISSING || m->is_recorded) {
        const bool is_damaged = edge_media_damage_note(m->dir, m->link.id, health) >= EDGE_MEDIA_MISSING;
        m->record_changed = is_damaged != m->is_recorded;
        m->is_recorded = is_damaged;
    }
    switch (health) {
    case EDGE_MEDIA_INTACT:
        return MESH_OK;
    case EDGE_MEDIA_ABSENT:
    case EDGE_MEDIA_MISSING:
        return MESH_NOT_FOUND;
    case EDGE_MEDIA_UNCHECKED:
        return MESH_IO;
    default:
        return MESH_CORRUPT;
    }
}

static edge_media_end locate_piece(edge_http_media_io *m)
{
    return fail(m, edge_media_resume_offset(m->dir, m->link.id, m->link.size, &m->offset));
}

static edge_media_end open_piece(edge_http_media_io *m)
{
    if (m->is_resumable) {
        return fail(m, edge_media_resume_open(m->dir, m->link.id, m->link.size, &m->part));
    }
    if (m->link.upload) {
        return fail(m, edge_media_dir_begin(m->dir, m->link.id, m->link.size, &m->part));
    }
    const edge_media_health health = edge_media_sum_open(m->dir, m->link.id, &m->file);
    m->is_recorded = edge_media_damage_is_recorded(m->dir, m->link.id);
    return health == EDGE_MEDIA_INTACT ? EDGE_MEDIA_DONE : fail(m, note_health(m, health));
}

/* Verifies the block at m->verified. Earlier results do not count for a file that has since been found damaged. */
static edge_media_health verify_block(edge_http_media_io *m)
{
    if (m->is_recorded) {
        return edge_media_sum_verify(&m->file, &m->verified);
    }
    return edge_media_verified_check(m->recent, m->link.id, &m->file, &m->verified, mesh_clock_now().mono);
}

static edge_media_end verify_piece(edge_http_media_io *m)
{
    if (!m->is_recorded) {
        m->verified = m->span.from;
    }
    const edge_media_health health = verify_block(m);
    if (health == EDGE_MEDIA_INTACT && m->is_recorded && m->verified < m->file.size) {
        return EDGE_MEDIA_MORE;
    }
    return fail(m, note_health(m, health));
}

static mesh_err write_all(edge_http_media_io *m, const uint8_t *bytes, size_t size)
{
    if (m->is_resumable) {
        const uint64_t at = m->span.from;
        m->span.from += size;
        return edge_media_resume_write(m->dir, &m->part, at, (mesh_slice){ bytes, size });
    }
    for (size_t done = 0; done < size;) {
        ssize_t n = write(m->part.fd, bytes + done, size - done);
        if (n < 0 && errno != EINTR) {
            return errno == ENOSPC || errno == EDQUOT ? MESH_NO_SPACE : MESH_IO;
        }
        done += n > 0 ? (size_t)n : 0;
    }
    m->span.from += size;
    return MESH_OK;
}

/* Decodes and writes the next bytes of a chunked upload. */
static edge_media_end write_chunks(edge_http_media_io *m, mesh_slice bytes)
{
    size_t used;
    m->received += bytes.size;
    m->chunks.max = (size_t)(m->span.to - m->span.from);
    mesh_err decoded = edge_http_body_consume(&m->chunks, bytes, &used);
    mesh_err err = write_all(m, m->chunks.bytes.data, m->chunks.bytes.size);
    mesh_buf_fini(&m->chunks.bytes);
    if (err != MESH_OK) {
        return fail(m, err);
    }
    if (decoded == MESH_AGAIN && m->received <= CHUNKED_FACTOR * m->span.to + BUFFER) {
        return EDGE_MEDIA_MORE;
    }
    return decoded == MESH_OK && (m->is_resumable || m->span.from == m->span.to) ? EDGE_MEDIA_DONE
                                                                                 : EDGE_MEDIA_BAD_BODY;
}

static edge_media_end receive_chunks(edge_http_media_io *m)
{
    uint8_t bytes[BUFFER];
    edge_media_end end = write_chunks(m, m->early);
    m->early = (mesh_slice){ 0 };
    for (size_t done = 0; end == EDGE_MEDIA_MORE && done < EDGE_MEDIA_PIECE;) {
        ssize_t n = recv(m->fd, bytes, sizeof bytes, 0);
        if (n <= 0) {
            return of_socket(n);
        }
        end = write_chunks(m, (mesh_slice){ bytes, (size_t)n });
        done += (size_t)n;
    }
    return end;
}

static edge_media_end receive_piece(edge_http_media_io *m)
{
    if (m->chunked) {
        return receive_chunks(m);
    }
    uint8_t bytes[BUFFER];
    mesh_err err = write_all(m, m->early.data, mesh_min(m->early.size, (size_t)(m->span.to - m->span.from)));
    m->early = (mesh_slice){ 0 };
    for (size_t done = 0; err == MESH_OK && done < EDGE_MEDIA_PIECE && m->span.from < m->span.to;) {
        ssize_t n = recv(m->fd, bytes, mesh_min(sizeof bytes, (size_t)(m->span.to - m->span.from)), 0);
        if (n <= 0) {
            return of_socket(n);
        }
        err = write_all(m, bytes, (size_t)n);
        done += (size_t)n;
    }
    return err != MESH_OK ? fail(m, err) : m->span.from < m->span.to ? EDGE_MEDIA_MORE : EDGE_MEDIA_DONE;
}

static edge_media_end finish_piece(edge_http_media_io *m)
{
    if (!m->is_resumable) {
        return fail(m, edge_media_sum_finish(m->dir, m->link.id, &m->part));
    }
    edge_media_dir_drop(m->dir, &m->part);
    const edge_media_end end = locate_piece(m);
    return end == EDGE_MEDIA_DONE && m->offset < m->span.from ? fail(m, MESH_NOT_FOUND) : end;
}

static edge_media_end respond_piece(edge_http_media_io *m)
{
    edge_media_dir_drop(m->dir, &m->part); /* a client that retries a rejected upload at once needs its space */
    while (m->sent < m->reply.size) {
        ssize_t n = send(m->fd, m->reply.data + m->sent, m->reply.size - m->sent, MSG_NOSIGNAL);
        if (n < 0) {
            return of_socket(n);
        }
        m->sent += (size_t)n;
    }
    return EDGE_MEDIA_DONE;
}

static edge_media_end send_piece(edge_http_media_io *m)
{
    if (m->span.from == m->verified && note_health(m, verify_block(m)) != MESH_OK) {
        return EDGE_MEDIA_LOST;
    }
    const uint64_t to = mesh_min(m->span.to, m->verified);
    for (size_t done = 0; done < EDGE_MEDIA_PIECE && m->span.from < to;) {
        off_t from = (off_t)m->span.from;
        size_t want = mesh_min(EDGE_MEDIA_PIECE - done, (size_t)(to - m->span.from));
        ssize_t n = sendfile(m->fd, m->file.fd, &from, want);
        if (n <= 0) { /* sendfile returns 0 if the file is shorter than expected */
            return of_socket(n);
        }
        m->span.from += (uint64_t)n;
        done += (size_t)n;
    }
    return m->span.from < m->span.to ? EDGE_MEDIA_MORE : EDGE_MEDIA_DONE;
}

static edge_media_end linger_piece(edge_http_media_io *m)
{
    uint8_t discard[BUFFER];
    for (size_t done = 0; done < EDGE_MEDIA_PIECE;) {
        ssize_t n = recv(m->fd, discard, sizeof discard, 0);
        if (n <= 0) {
            return of_socket(n);
        }
        done += (size_t)n;
    }
    return EDGE_MEDIA_MORE;
}

static edge_media_end close_piece(edge_http_media_io *m)
{
    edge_media_dir_drop(m->dir, &m->part);
    edge_media_sum_close(&m->file);
    return EDGE_MEDIA_DONE;
}

edge_media_end edge_http_media_io_work(edge_http_media_io *m)
{
    static edge_media_end (*const pieces[])(edge_http_media_io *) = {
        [EDGE_MEDIA_OPEN] = open_piece,       [EDGE_MEDIA_RECEIVE] = receive_piece, [EDGE_MEDIA_FINISH] = finish_piece,
        [EDGE_MEDIA_RESPOND] = respond_piece, [EDGE_MEDIA_SEND] = send_piece,       [EDGE_MEDIA_LINGER] = linger_piece,
        [EDGE_MEDIA_VERIFY] = verify_piece,   [EDGE_MEDIA_CLOSE] = close_piece,     [EDGE_MEDIA_LOCATE] = locate_piece,
    };
    return pieces[m->stage](m);
}
