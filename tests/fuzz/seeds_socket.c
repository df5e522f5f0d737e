/* Seeds for the socket, link and backup targets, and log entries that fuzz_grow expands. */
#include <stdio.h>
#include <string.h>

#include "tests/fuzz/seeds.h"

static void chunk_text(mesh_buf *out, const char *how, const char *text)
{
    seeds_chunk(out, how, text, strlen(text));
}

static void put_sockets(const char *dir, mesh_buf *out)
{
    seeds_begin(dir, "socket");
    chunk_text(out, "\0", "GET /index.html HTTP/1.1\r\nHost: a\r\n\r\n");
    seeds_put_buf(out);
    chunk_text(out, "\0", "GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n");
    seeds_put_buf(out);
    chunk_text(out, "\x9d", "{\"type\":\"ping\",\"id\":2}"); /* upgrade, hello, a text frame */
    chunk_text(out, "\x98", "{\"type\":\"send\",\"id\":3,\"to\":\"bob\",\"client_msg_id\":\"m\",\"body\":\"hi\"}");
    chunk_text(out, "\x89", "\x03\xe8 bye");
    seeds_put_buf(out);
    chunk_text(out, "\x9d", "{}");
    chunk_text(out, "\x9a", "x"); /* 600 KB in one frame */
    seeds_put_buf(out);
    chunk_text(out, "\x1d", "{");
    chunk_text(out, "\x0a", " "); /* 600 KB in fragments */
    chunk_text(out, "\x0a", " ");
    seeds_put_buf(out);
    chunk_text(out, "\x9b", "\x08\x01");
    chunk_text(out, "\xa8", "\x02\x08\x01");
    seeds_put_buf(out);
    chunk_text(out, "\xaf", "\x02\x08\x01"); /* upgrade, hello and a binary frame in protobuf */
    seeds_put_buf(out);
}

static void put_manifests(const char *dir, mesh_buf *out)
{
    static const char text[] = "parley-backup 1\nversion 0.1.0\ntime 2030-01-31T12:00:00Z\ncluster parley\n"
                               "hash_key 00112233445566778899aabbccddeeff\ntenants default\ndata_format 2\nshards 2\n"
                               "shard 0 index 1234 era 0123456789abcdef rows 99 bytes 9999 digest "
                               "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff\n";
    seeds_begin(dir, "backup");
    mesh_buf_printf(out, "\1%send 00\n", text);
    seeds_put_buf(out);
    mesh_buf_printf(out, "\1%sfinding 0 bad row: table entry\nend 00\n", text);
    seeds_put_buf(out);
    mesh_buf_printf(out, " %send ab", text); /* the digest is truncated */
    seeds_put_buf(out);
}

static void put_links(const char *dir, mesh_buf *out)
{
    mesh_buf frame = { 0 };
    Mesh__NodePing ping = MESH__NODE_PING__INIT;
    MESH_MSG(msg, NODE_PING, node_ping, &ping);
    mesh_frame_put(&frame, &msg);
    Mesh__Stats stats = MESH__STATS__INIT;
    MESH_MSG(ask, STATS, stats, &stats);
    mesh_frame_put(&frame, &ask);
    Mesh__NodeHello hello = MESH__NODE_HELLO__INIT;
    hello.node = "edge2";
    hello.role = "edge";
    hello.cluster = "parley";
    hello.boot = 5;
    hello.max_version = 2;
    hello.level = STORE_GROUP_LEVEL;
    MESH_MSG(first, NODE_HELLO, node_hello, &hello);
    seeds_begin(dir, "link");
    seeds_chunk(out, "\2", frame.data, frame.size);
    seeds_chunk(out, "\3", frame.data, frame.size);
    seeds_put_buf(out);
    mesh_frame_put(&frame, &first);
    seeds_chunk(out, "\0", frame.data, frame.size);
    seeds_chunk(out, "\1", frame.data, frame.size);
    seeds_put_buf(out);
    mesh_buf_fini(&frame);
}

/* Writes log entries that create a group of a thousand members and send a megabyte of text that was never validated. */
static void put_large(const char *dir, mesh_buf *out)
{
    static uint8_t body[] = { 0xfe, 0xff, 0xff, 'x', 0xff };
    char *members[] = { "*" };
    mesh_buf entry = { 0 }, frame = { 0 };
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = "default/ann";
    create.chat = "default/g:1";
    create.client_msg_id = "c";
    create.members = members;
    create.n_members = 1;
    MESH_MSG(make, CHAT_CREATE, chat_create, &create);
    make.key = create.chat;
    Mesh__Send send = MESH__SEND__INIT;
    send.user = create.user;
    send.chat = create.chat;
    send.client_msg_id = "m";
    send.body = (ProtobufCBinaryData){ sizeof body, body };
    MESH_MSG(say, SEND, send, &send);
    say.key = create.chat;
    seeds_begin(dir, "log_entry");
    seeds_skip_to(50);
    for (int i = 0; i < 2; i++) {
        mesh_buf_clear(&frame);
        mesh_buf_clear(&entry);
        mesh_frame_put(&frame, i == 0 ? &make : &say);
        mesh_buf_put(&entry, "\0\0\0\0\0\1\0\0", 8);
        mesh_buf_put(&entry, frame.data, frame.size);
        seeds_chunk(out, NULL, entry.data, entry.size);
    }
    seeds_put_buf(out);
    mesh_buf_fini(&entry);
    mesh_buf_fini(&frame);
}

void seeds_sockets(const char *dir, mesh_buf *out)
{
    put_sockets(dir, out);
    put_manifests(dir, out);
    put_links(dir, out);
    put_large(dir, out);
}
