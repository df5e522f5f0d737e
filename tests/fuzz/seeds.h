/* Helpers for writing fuzz seeds (seeds.c), and the seed generators in the seeds_*.c files. */
#ifndef TESTS_FUZZ_SEEDS_H
#define TESTS_FUZZ_SEEDS_H

#include "client.pb-c.h"
#include "mesh/version.h"
#include "mesh/wire/wire.h"

/* Starts a corpus: the next inputs are written to DIR/NAME/00, 01, ... Any failure ends the program. */
void seeds_begin(const char *dir, const char *name);
void seeds_skip_to(unsigned n);
void seeds_put(const void *bytes, size_t n);
void seeds_put_buf(mesh_buf *b); /* also empties the buffer */

/* Appends a chunk in the format of fuzz_chunk: the byte at `head` (unless it is NULL), then `bytes`. */
void seeds_chunk(mesh_buf *out, const char *head, const void *bytes, size_t n);
void seeds_chunk_msg(mesh_buf *out, const char *head, const Mesh__Msg *msg);

/* Each of these three visits the requests of one stage in the life of a group, and needs the stages before it. */
typedef void seeds_visit(void *arg, const Mesh__Msg *msg);
void seeds_log_group(seeds_visit *visit, void *arg);
void seeds_log_thread(seeds_visit *visit, void *arg);
void seeds_log_removals(seeds_visit *visit, void *arg);
void seeds_log_entry(uint64_t stamp, const Mesh__Msg *msg, mesh_buf *entry); /* replaces the contents of `entry` */

void seeds_texts(const char *dir);
void seeds_times(const char *dir);
void seeds_archives(const char *dir);
void seeds_formats(const char *dir);
void seeds_http(const char *dir);
void seeds_wals(const char *dir);
void seeds_tables(const char *dir);
void seeds_cold_blocks(const char *dir);
void seeds_cold_histories(const char *dir);
void seeds_keys(const char *dir);
void seeds_tenant_sync(mesh_buf *out, const char *head); /* appends chunks that announce and send a tenant table */
void seeds_empty_stores(mesh_buf *out);                  /* appends chunks that make the store bootstrap its group */
void seeds_replicas(mesh_buf *out); /* this function and those below it write complete seed files */
void seeds_followers(mesh_buf *out);
void seeds_entries(mesh_buf *out);
void seeds_shards(const char *dir, mesh_buf *out);
void seeds_row_checks(const char *dir, mesh_buf *out);
void seeds_restores(const char *dir, mesh_buf *out);
void seeds_operators(const char *dir, mesh_buf *out);
void seeds_requests(const char *dir, mesh_buf *out);
void seeds_confirmed(const char *dir, mesh_buf *out);
void seeds_sockets(const char *dir, mesh_buf *out);
void seeds_states(const char *dir, mesh_buf *out);

#endif
