/* Seeds that are not protobuf messages: JSON requests, configs, tokens, JWKS, HTTP requests, IRC logs, push inputs and
 * LevelDB files. */
#include "client.pb-c.h"
#include "edge/codec/codec.h"
#include "mesh/msg/owner.h"
#include "store.pb-c.h"
#include "store/kv/key.h"
#include "tests/fuzz/seeds.h"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define HASH "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff"
#define REGIONS "cluster\n    hash_key = 00112233445566778899aabbccddeeff\n"
#define NODE(name, role, port, region, key)                                                                            \
    "    " name "\n        role = " role "\n        endpoint = tcp://127.0.0.1:" port "\n        region = " region     \
    "\n        public_key = " key "q:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7\n"
#define REGION_NODES                                                                                                   \
    "node\n" NODE("router1", "router", "7001", "east", "a") NODE("store1", "store", "7101", "east", "b")               \
        NODE("store2", "store", "7102", "west", "c")

static void text(const char *s)
{
    seeds_put(s, strlen(s));
}

void seeds_texts(const char *dir)
{
    seeds_begin(dir, "client_json");
    text("{\"type\":\"ping\",\"id\":1}\n{\"type\":\"ping\"}");
    text("{\"type\":\"send\",\"id\":1,\"to\":\"bob\",\"to\":\"cyd\",\"client_msg_id\":\"a\",\"body\":\"x\"}");
    text("{\"type\":\"send\",\"id\":9007199254740993,\"chat\":\"a\",\"body\":\"\\u0000\\ud800\"}");
    text("[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[[");
    text("{\"type\":\"hello\",\"id\":1,\"device\":\"d\",\"cursor\":{\"era\":\"18446744073709551615\",\"inbox_seq\":"
         "1e400}}");
    text("{\"type\":\"state\",\"state\":\"inactive\"}\n\n\xff\xfe\n{}\nnull\n42");

    seeds_begin(dir, "conf");
    text("cluster\n    name = \"demo\"\n    hash_key = \"00112233445566778899aabbccddeeff\"\n    tenants = \"default "
         "x\"\n"
         "node\n    edge1\n        role = edge\n        public_key = rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7\n"
         "    store1\n        role = store\n        endpoint = tcp://127.0.0.1:7101\n"
         "        public_key = D:)Q[IlAW!ahhC2ac:9*A}h:p?([4%wOTJ%JR%cs\n        shard = 0\n"
         "edge\n    port = 8080\n    rate = 5\n");
    text("cluster\n    hash_key = \"00112233445566778899aabbccddeeff\"\n    hash_key = \"00\"\n");
    text("cluster\n  name = x\n\tname = \"\n=\n    =\n#\n");
    text("node\n    a\n        role = nothing\n    a\n        shard = 99999999999999999999\n");
    text("cluster\n    hash_key = 00112233445566778899aabbccddeeff\n    listen_host = \"::\"\n    later = 1\n"
         "tenant\n    default\n        later = 1\n");
    text("cluster\n    hash_key = 00112233445566778899aabbccddeeff\n    tenants = \"org-* org-eu-* a\"\n"
         "tenant\n    org-*\n        rate = 5\n    org-1\n        rate = 9\n"
         "hook\n    a\n        url = http://a/\n        secret_file = s\n        events = message\n        tenant = "
         "org-*\n"
         "    b\n        url = http://a/\n        secret_file = s\n        events = read\n        tenant = org-1\n");
    text("cluster\n    hash_key = 00112233445566778899aabbccddeeff\nstore\n    keep_days = 7\n"
         "edge\n    origins = http://a\n"
         "tenant\n    default\n        rate = 5\n"
         "\fcluster\n    hash_key = 00112233445566778899aabbccddeeff\n"
         "edge\n    origins = 'http://b http://c' # two\n    rate = 9\n");
    text("cluster\n    hash_key = 00112233445566778899aabbccddeeff\nedge\n    login_url = https://a/login\n"
         "plan\n    free\n    pro\n        rate = 9\n        encrypted_members = 300\n        list_chats = backend\n"
         "\fcluster\n    hash_key = 00112233445566778899aabbccddeeff\n"
         "plan\n    free\n        guests_inherit_last = on\n    old\n");
    text(REGIONS "    home_regions = \"east west\"\n" REGION_NODES "store\n    check_days = 1\n");
    text(REGIONS REGION_NODES "tenant\n    default\n        blocks_everywhere = on\n");
    text(REGIONS "    accounts = on\n    users = any\n    tenants = \"a b\"\n"
                 "edge\n    strict_fields = off\n    token_jwks_file = keys\nmedia\n    s3_clean = 1\n"
                 "    s3_url = http://a/bucket\n    s3_key_file = key\n"
                 "tenant\n    a\n        blocks_everywhere = off\n");

    seeds_begin(dir, "crashes");
    text("1699990000\n1699999000\n1699999900\n");
    text("1699999900\nstopped\n");

    seeds_begin(dir, "token");
    text("1{\"alg\":\"HS256\",\"typ\":\"JWT\"}\n{\"sub\":\"ann\",\"exp\":1700003600,\"name\":\"Ann\",\"tenant\":"
         "\"default\"}");
    text("1{\"alg\":\"HS256\"}\n{\"sub\":\"ann\",\"exp\":1e300,\"nbf\":-1}");
    text("1{\"alg\":\"none\"}\n{\"sub\":\"ann\",\"exp\":1700003600}");
    text("1{\"alg\":\"HS512\"}\n{\"sub\":\"../ann\",\"exp\":\"soon\"}");
    text("eyJhbGciOiJub25lIn0.eyJzdWIiOiJhbm4ifQ.");
    text("..");
    text("1{\"alg\":\"HS256\"}\n{\"sub\":\"ann\",\"exp\":1700003600,\"tenant\":\"org-1\","
         "\"rights\":[\"parley-guest\"]}");
    text("1{\"alg\":\"HS256\",\"typ\":\"application/parley-agent+jwt\"}\n{\"sub\":\"ann\",\"exp\":1700003600,"
         "\"iat\":1700000000,\"jti\":\"a\",\"act\":{\"sub\":\"helper\"},\"rights\":\"read send\",\"chats\":[\"g\"]}");
    text("2{\"alg\":\"HS256\",\"typ\":\"at+jwt\"}\n{\"sub\":\"ann\",\"exp\":1700003600,\"iss\":\"https://id.example\","
         "\"client\":{\"id\":\"parley\"},\"profile\":{\"name\":\"Ann\"},\"access.my\":1,"
         "\"access\":{\"my.app\":{\"roles\":[\"read_only\"]}}}");

    seeds_begin(dir, "tenant");
    text("default org-*|org-1|#family all org-* app send,read 2026-01-31 " HASH "\n#reserved team-*/app\n");
    text("org-* a|org-|one org- app send,read 2026-01-31 " HASH "\n# a comment\n#family b\n");
    text("a b234567890123456789012345678901*|b2345678901234567890123456789012|#reserved b*/app\n#reserved a/old");
    text("* a** *a a*b A|a/b|");

    seeds_begin(dir, "jwks");
    text("{\"keys\":[{\"kty\":\"RSA\",\"n\":\"36HTkZo1vH7kLk3eaIYkoizOektZDWOcoA75QxGEMttsgcS4eqSXgt6q6LlaaN_"
         "nAIesL0LPkD4xD_9XghAZdWihif9gRxiQKYjLdWaBDVW9-v12v7Cok0EptAbuBMpOzIvj4Q1HfA4Z4DrNBiuwWohUgCW9HRdhkNH_"
         "AnxD1sTo8k672QNDklRVMprTnZJGi_Omu1RrySw3Aqht1kyPOtg32KsiDwJgod7VhjW4dC_jnnS1jnP_"
         "KAg8i4TUBHUWDr5SKsGnmFIlxqrCH0b_3BCIsOaPpnM3A3O6hMuGfE8siE2na0L1QNGSYBYk_PlD8NINfBoUA20eMKwffDv2-Q\",\"e\":"
         "\"AQAB\",\"kid\":\"RS256-1\"},{\"kty\":\"EC\",\"x\":\"eWA6x5zlKm1uBxgK7lZAFx4nmwd2H8wlc-LuSW0uuFA\",\"y\":"
         "\"x5lIj613_EB5utjJYbckCMUbS3LH-XpIYpd7AObagnE\",\"crv\":\"P-256\",\"kid\":\"ES256-1\"},{\"crv\":\"Ed25519\","
         "\"x\":\"eAPHGs5ZvQ8aaz0xjQtCdDaHbg0mk7uOdj5jH4RdGVI\",\"kty\":\"OKP\",\"kid\":\"EdDSA-1\"}]}");
    text("{\"keys\":[{\"kty\":\"oct\",\"kid\":\"old\",\"alg\":\"HS256\",\"use\":\"sig\",\"k\":"
         "\"MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY\"}]}");
    text("{\"keys\":[{\"kty\":\"RSA\",\"e\":\"AA\",\"n\":\"\"},{\"kty\":\"EC\",\"crv\":\"P-256\",\"x\":\"AA\",\"y\":1},"
         "{\"kty\":\"OKP\",\"crv\":\"Ed25519\",\"x\":[]},null]}");
    text("[]");
    seeds_begin(dir, "irc");
    text("[12:00] <ann> hello\n[12:01] * ann waves\n=== ann is now known as bob\n[12:02] <bob> hi\n=== cyd has joined "
         "#x\n");
    text("=== a is now known as a\n[12:00] <a[b]\\`^{|}> \xc3\xa9 x\n");
    text("[99:99] <> \n[12:00] <x>\n[12:00] <x> \xff\n");
    text("a.5bb.5d");

    static const char zone[] = "zTZif2\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\0"
                               "\0\0\0\0\0\0"
                               "TZif2\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\0\1\0\0\0\1\0\0\0\0"
                               "\0\0\0\0\1\0\0\0\0\0\0\16\20\0\0\nCET-1CEST,M3.5.0,M10.5.0/3\n";
    seeds_begin(dir, "push");
    seeds_put(zone, sizeof zone - 1);
    text("rCET-1CEST,M3.5.0,M10.5.0/3");
    text("r<-03>3<-02>,J60/-1,300/24:30:10");
    text("1{\"reason\":\"Unregistered\",\"timestamp\":1760000000000}");
    text("2{\"error\":{\"status\":\"NOT_FOUND\",\"details\":[{\"errorCode\":\"UNREGISTERED\"},{\"fieldViolations\":[{"
         "\"field\":\"message.token\"}]}]}}");
    text("3{\"errno\":108}");
    text("3{\"error\":\"invalid_grant\",\"error\":1e999}");
    text("ahttps://push.example:8443/send/a?b=c");
    text("a" HASH);

    seeds_begin(dir, "push_template");
    text("{{{sender} {chat} {count} {metadata.a}{metadata.b}: {text}{text}\n{text} "
         "\"€€€€€€€€€€€€\"\n{\"a\":\"x\",\"b\":1.5}");
    text("{\"*\":{\"sound\":\"a\",\"category\":\"b\",\"android_channel\":\"c\",\"mutable_content\":false}}");
    text("{\"default\":{\"templates\":{\"pt\":{\"title\":\"{chat}\",\"group_body\":\"{text}\"},\"*\":{}}}}\nhi\n{}\npt_"
         "BR");
    text("{\"def*\":{\"sound\":\"a\"},\"org-*\":{}}");
    text("{\"default\":{\"templates\":{\"zh-Hant\":{},\"zh\":{}}}}\nhi\n{}\nzh-TW");

    seeds_begin(dir, "search");
    text("\"new york\" 1.2.3 www.a.b/c\nNew, York 1.2.3 www.a.b/c");
    text("«用 zoom» łodz 🙏\n用Zoom Łódź🙏");
    text("c# 10:30 \"a b\nnew york\" 1.");
    text("@ann a@b\nhi @ann, a@b");

    seeds_begin(dir, "head");
    text("GET /v1/ws HTTP/1.1\r\nHost: localhost:8080\r\nUpgrade: websocket\r\nConnection: keep-alive, Upgrade\r\n"
         "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n"
         "Sec-WebSocket-Protocol: parley.v1.json, token.a.b.c\r\nOrigin: http://localhost:8080\r\n\r\n");
    text("GET / HTTP/1.1\r\nHost: x\r\nIf-None-Match: \"a\"\r\n\r\nmore");
    text("GET /?token=x HTTP/1.1\r\nHost: x\r\nHost: y\r\n\r\n");
    text("POST / HTTP/1.0\nContent-Length: 5\r\n folded\r\n\r\nhello");
    text("GET / HTTP/1.1\r\nHost: [::1]:80\r\nAccept-Encoding: br, *;q=0.0, x-gzip ; q=0.5\r\n\r\n");

    seeds_begin(dir, "http");
    text("POST /v1/send HTTP/1.1\r\nHost: x\r\nContent-Length: 43\r\n\r\n"
         "{\"to\":\"bob\",\"client_msg_id\":\"a\",\"body\":\"x\"}"
         "GET /v1/history?chat=g&limit=5&from_start=true HTTP/1.1\r\nHost: x\r\n\r\n");
    text("POST /v1/poll HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n"
         "20\r\n{\"type\":\"hello\",\"device\":\"tab\"}\n\r\n0\r\n\r\n"
         "POST /v1/poll HTTP/1.1\r\nHost: x\r\nContent-Length: 23\r\n\r\n{\"type\":\"ping\",\"id\":1}\n");
    text("GET /v1/who?chat=%00&seq=-1 HTTP/1.1\r\nHost: x\r\n\r\n");
    text("GET /v1/events?device=tab&lastEventId=1 HTTP/1.1\r\nHost: x\r\n\r\n"
         "GET /v1/events?device=tab HTTP/1.1\r\nHost: x\r\nAccept-Encoding: gzip\r\n\r\n");
    text("POST /v1/send HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer family\r\nContent-Length: 60\r\n\r\n"
         "{\"tenant\":\"org-1\",\"to\":\"app\",\"client_msg_id\":\"a\",\"body\":\"x\"}"
         "GET /v1/reports?tenant=org-2 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer family\r\n\r\n"
         "GET /v1/chats?tenant=default HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer family\r\n\r\n"
         "GET /v1/chats?tenant=org-* HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer family\r\n\r\n"
         "GET /v1/chats HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer family\r\n\r\n");
}

void seeds_formats(const char *dir)
{
    seeds_begin(dir, "address");
    text("\xef\xbb\xbfws://[::1]:8080/v1/ws, wss://chat.example\nws://[::ffff:127.0.0.1]");
    text("[fe80::1%lo]:7101 localhost:0,65535,,https://[::1]:9000/bucket team/a.b/");

    seeds_begin(dir, "container");
    text("chat-edge2.example|PARLEY_EDGE_PORT=tcp://127.0.0.1:80\nPARLEY_EDGE_PORT_80_TCP_ADDR=x\nPARLEY_EDGE_RATE=5"
         "|1073741824\n|0::/pod/a\n");
    text("edge|PARLEY_EDGE_PROT=1\nPARLEY_EDGE_TRUSTED_PROXIES=::1/128\nPARLEY_CLUSTER_TENANTS=a b"
         "|max\n|3:cpu:/\n4:memory:/a/b\n");
    text("edge|PARLEY_HOOK_MY_APP_URL=http://a/\nPARLEY_HOOK_MY_APP_SECRET_FILE=s\nPARLEY_HOOK_MY_APP_EVENTS=message\n"
         "PARLEY_HOOK_MY_APP_TENANT=org-*\nPARLEY_HOOK_B_URL=x\nPARLEY_HOOK_C=1\nPARLEY_WEBHOOK_D_URL=x\n"
         "PARLEY_KEEP_DAYZ=1||");
    text("edge|PARLEY_EDGE_STRICT_FIELDS=off\nPARLEY_MEDIA_S3_CLEAN=1||");

    seeds_begin(dir, "metadata");
    text("{\"a\":1,\"b\":[{\"c\":\"},\\\"\"}],\"d\":19.99}\n{\"a\":null,\"e\":{}}\n{\"a\":1.0,\"e\":null}");
    text("{\"a\": 18446744073709551616,\"\":1e300}\n{\"a\\\\\":-9223372036854775809,\"\\u00e9\":true}\n{\"a\":2}");

    char object[MESH_OWNER_TEXT_SIZE], both[2 * MESH_OWNER_TEXT_SIZE];
    mesh_owner_format((mesh_owner_record){ .value = 7, .written_ms = 1800000000000 }, object);
    (void)snprintf(both, sizeof both, "%s|%s", object, object);
    seeds_begin(dir, "owner");
    text(both);
}

void seeds_times(const char *dir)
{
    seeds_begin(dir, "time");
    text("2030-01-31T13:04:30.123Z");
    text("Thu, 31st Jan. 2030 2:04 p.m. +0100 (CET)");
    text("[31/Jan/2030:14:04:30 -05:00]");
    text("20300131T140430.5 UTC+1");
    text("01/02/2030 14:04");
    text("2030-10-27 02:30");
    text("yesterday at 2 am XDT");
    text("an hour, 30m ago");
    text("@1896098400.25");
    text("soon");
}

void seeds_wals(const char *dir)
{
    /* Each seed is a byte of flags followed by log records. Flag 1 makes fuzz_wal.c correct the records' checksums. */
    static const char full[] = "\1\0\0\0\0\5\0\1hello";
    static const char pieces[] = "\1\0\0\0\0\3\0\2abc\0\0\0\0\3\0\3def\0\0\0\0\3\0\4ghi";
    static const char orphan[] = "\1\0\0\0\0\3\0\3def\0\0\0\0\3\0\1ghi";
    static const char torn[] = "\1\0\0\0\0\3\0\1abc\0\0\0\0\377\0\1gh";
    static const char wrong[] = "\0\1\2\3\4\3\0\1abc";
    static const char edit[] = "\3\0\0\0\0\41\0\1\1\32leveldb.BytewiseComparator\2\7\3\11\4\52\11\0";
    /* Adds the table files 5 and 6, and deletes file 7. A key is a letter and LevelDB's 8 bytes. */
    static const char tables[] = "\3\0\0\0\0\63\0\1"
                                 "\7\1\5\100\11a12345678\11b12345678\7\1\6\100\11b12345678\11c12345678\6\1\7";
    seeds_begin(dir, "wal");
    seeds_put(full, sizeof full - 1);
    seeds_put(pieces, sizeof pieces - 1);
    seeds_put(orphan, sizeof orphan - 1);
    seeds_put(torn, sizeof torn - 1);
    seeds_put(wrong, sizeof wrong - 1);
    seeds_put(edit, sizeof edit - 1);
    seeds_put("\1\0\0\0\0\0\0\0\0\0\0\0\0", 13);
    seeds_put(tables, sizeof tables - 1);
}

void seeds_tables(const char *dir)
{
    static const char *const ids[] = { "01HF7YAT00ABCDEFGHJKMNPQRS", "7ZZZZZZZZZABCDEFGHJKMNPQRS", "plain",
                                       "018bcfe5-6800-7abc-8def-0123456789ab", "018BCFE568017ABC8DEF0123456789AB" };
    /* The flags of fuzz_table.c for each row. The keys repeat after ten rows. */
    static const char flags[][15] = { { 2, 2, 2, 2, 2, 2, 2, 2, 2, 14, 1, 1, 0, 0, 1 },
                                      { 8, 0, 0, 0, 0, 0, 0, 0, 0, 12, 1, 1, 1, 4, 0 } };
    mesh_buf out = { 0 };
    seeds_begin(dir, "table");
    for (size_t seed = 0; seed < sizeof flags / sizeof *flags; seed++) {
        for (size_t row = 0; row < sizeof *flags; row++) {
            store_key key;
            if (row % 2 == 0) {
                store_key_dedupe(&key, 1, "t/chat", "t/ann", ids[row % 5]);
            } else {
                store_key_entry(&key, 1, row % 5 < 2 ? "t/chat" : "t/other", 14 + row % 5);
            }
            seeds_chunk(&out, &flags[seed][row], key.data, key.size);
        }
        seeds_put_buf(&out);
    }
    seeds_chunk(&out, "\20", "\60\1\377\1", 4); /* damages the footer */
    seeds_put_buf(&out);
    text("2 6d0a00\n");
    Store__AppliedRow applied = STORE__APPLIED_ROW__INIT;
    applied.level = STORE_GROUP_LEVEL;
    mesh_wire_pack(&applied, &out);
    seeds_put_buf(&out);
    mesh_buf_fini(&out);
}
