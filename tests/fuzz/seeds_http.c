/* Seeds for the targets that read raw HTTP: client connections, and responses of webhooks, push gateways and S3. */
#include <string.h>

#include "tests/fuzz/seeds.h"

#define SEED(literal) seeds_put(literal, sizeof(literal) - 1)

#define POST "POST /v1/send HTTP/1.1\r\nHost: x\r\n"
#define PLAIN POST "Content-Length: 2\r\n\r\n{}"
#define CHUNKED POST "Transfer-Encoding: chunked\r\n\r\n1;a=\"b\"\r\n{\r\n1\r\n}\r\n0\r\nTrailer: 1\r\n\r\n"
#define UPGRADE                                                                                                        \
    "GET /v1/ws HTTP/1.1\r\nHost: x\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"     \
    "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Protocol: parley.v1.json, token.a.b.c\r\n\r\n"
#define FRAMES                                                                                                         \
    "\x01\x81\0\0\0\0{\x89\x80\0\0\0\0\x80\x81\0\0\0\0}\x88\x82\0\0\0\0\x03\xe8" /* with a ping and a close */
#define PROXY_V2 "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc6\x33\x64\x07\xc0\0\2\2\x30\x39\0\x50"
#define FILE_ID "6b2c36af9098423e2de53e654019f91f"

/* Writes the seeds for fuzz_connection.c. In each seed, the first byte holds the flags and the second chooses the read
 * boundaries. */
static void put_connections(const char *dir)
{
    seeds_begin(dir, "connection");
    SEED("\0\0" PLAIN CHUNKED "GET /v1/chats?limit=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer a.b.c\r\n\r\n");
    SEED("\3\7PROXY TCP4 198.51.100.7 192.0.2.2 12345 80\r\n" CHUNKED UPGRADE FRAMES);
    SEED("\3\3" PROXY_V2 PLAIN UPGRADE FRAMES);
    SEED("\3\20PROXY TCP6 2001:db8::1 2001:db8::2 1 80\r\n" PLAIN
         "PUT $PUT HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 5\r\n\r\nhello");
    SEED("\0\40GET $GET HTTP/1.1\r\nHost: x\r\nRange: bytes=1-3\r\nOrigin: https://example.org\r\n\r\n");
    SEED("\1\5" POST
         "X-Forwarded-For: 198.51.100.7:1, [2001:db8::1]\r\nExpect: 100-continue\r\nContent-Length: 1\r\n\r\n1"
         "OPTIONS /v1/send HTTP/1.1\r\nHost: x\r\nOrigin: http://x\r\nAccess-Control-Request-Method: POST\r\n\r\n");
    SEED("\0\11HEAD /v1/openapi.json HTTP/1.1\r\nHost: x\r\nConnection: keep-alive\r\nAccept-Encoding: gzip\r\n\r\n"
         "GET http://x/metrics HTTP/1.0\r\n\r\n");
    SEED("\4\2GET /v1/events HTTP/1.1\r\nHost: x\r\nLast-Event-ID: 1\r\n\r\n" PLAIN);
    SEED("\10\2" UPGRADE);
    SEED("\0\1" POST "Content-Length: 2\r\n\n{}\r\n\r\n"); /* llhttp 8.1 treats the bare LF as the end of the headers */
}

static void put_webhook_job(void)
{
    Mesh__Poll poll = MESH__POLL__INIT;
    poll.options = poll.choices = 2;
    poll.until_ms = 4102444800000;
    Mesh__Entry entry = MESH__ENTRY__INIT;
    entry.kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry.body = (ProtobufCBinaryData){ 2, (uint8_t *)"hi" };
    entry.metadata = "{\"a\":18446744073709551616}";
    entry.poll = &poll;
    entry.via = "helper";
    entry.patched_keys = (char *[]){ "\"a\"" };
    entry.n_patched_keys = 1;
    Mesh__HookNews news = MESH__HOOK_NEWS__INIT;
    news.kind = MESH__HOOK_KIND__HOOK_UNDELIVERED;
    news.thread = 1;
    Mesh__Quote about = MESH__QUOTE__INIT;
    entry.seq = news.seq = about.seq = 2;
    Mesh__Member member = MESH__MEMBER__INIT;
    member.guest = true;
    entry.sender = news.user = member.user = "default/ann";
    Mesh__HookJob job = MESH__HOOK_JOB__INIT;
    job.chat = "default/g";
    job.entries = (Mesh__Entry *[]){ &entry };
    job.news = (Mesh__HookNews *[]){ &news };
    job.about = (Mesh__Quote *[]){ &about };
    job.members = (Mesh__Member *[]){ &member };
    Mesh__HookGap gap = MESH__HOOK_GAP__INIT;
    gap.first_seq = gap.last_seq = 1;
    job.gaps = (Mesh__HookGap *[]){ &gap };
    job.partials = job.entries;
    job.n_entries = job.n_news = job.n_about = job.n_members = job.n_gaps = job.n_partials = 1;
    mesh_buf packed = { 0 };
    mesh_wire_pack(&job, &packed);
    seeds_put_buf(&packed);
    mesh_buf_fini(&packed);
}

static void put_webhooks(const char *dir)
{
    seeds_begin(dir, "webhook");
    SEED("HTTP/1.1 204 No Content\r\n\r\n");
    SEED("HTTP/1.1 200 OK\r\n\r\n{\"body\":\"caf\\u00e9 \\ud83d\\ude00\\n\"}");
    SEED("HTTP/1.1 200 OK\r\n\r\n{\"body\":null,\"refuse\":\"no links\",\"more\":[1,{}]}");
    SEED("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
         "e\r\n{\"refuse\":\"x\"}\r\n0\r\n\r\n");
    SEED("HTTP/1.1 503 Busy\r\nRetry-After: 5\r\nContent-Length: 9\r\n\r\n<html>");
    put_webhook_job();
    SEED("HTTP/1.1 200 OK\r\n\r\n{\"refuse\":\"trunc");
}

static void put_gateways(const char *dir)
{
    seeds_begin(dir, "gateway");
    SEED("HTTP/1.1 201 Created\r\nTTL: 60\r\nContent-Length: 0\r\n\r\n");
    SEED("HTTP/1.1 200 OK\r\n\r\n{\"access_token\":\"abc\",\"expires_in\":3599}");
    SEED("HTTP/1.1 410 Gone\r\n\r\n{\"reason\":\"Unregistered\",\"timestamp\":1740000000000}");
    SEED("HTTP/1.1 403 Forbidden\r\nDate: Sun, 06 Nov 1994 08:49:37 GMT\r\n\r\n{\"reason\":\"ExpiredProviderToken\"}");
    SEED("HTTP/1.1 400 Bad\r\n\r\n{\"error\":{\"status\":\"INVALID_ARGUMENT\",\"details\":[{\"errorCode\":\"X\"},"
         "{\"fieldViolations\":[{\"field\":\"message.token\"}]}]}}");
    SEED("HTTP/1.1 429 Slow\r\nRetry-After: 120\r\n\r\n{\"error\":\"slow_down\"}");
    SEED("HTTP/2 1000 X\r\n\r\n"); /* libcurl 7.88 reports status 1000 */
    SEED("HTTP/1.1 503 Busy\r\nRetry-After: Thu, 09 Oct 2025 09:00:00 GMT\r\n\r\n{\"errno\":202}");
}

#define TUS "Tus-Resumable: 1.0.0\r\n"
#define AT(offset) TUS "Content-Type: application/offset+octet-stream\r\nUpload-Offset: " #offset "\r\n"

/* Writes the seeds for fuzz_upload.c. Each step starts with the number of its connection. */
static void put_uploads(const char *dir)
{
    static const char *const seeds[][6] = {
        { "0PATCH " AT(0) "Content-Length: 10\r\n\r\nhel", "0lo", "1HEAD " TUS "Origin: http://x\r\n\r\n",
          "2PATCH " AT(5) "Content-Length: 5\r\n\r\nworld", "0other", "3HEAD " TUS "\r\n" },
        { "0POST X-HTTP-Method-Override: PATCH\r\n" AT(0) "Transfer-Encoding: chunked\r\n\r\n2\r\nhe\r\n", "00\r\n\r\n",
          "0", "0PATCH " AT(1) "Content-Length: 1\r\n\r\ne", "1PATCH " AT(2) "Content-Length: 9\r\n\r\n" },
        { "0PATCH " AT(0) "Expect: 100-continue\r\nContent-Length: 10\r\n\r\n",
          "1PUT Content-Length: 10\r\n\r\nhelloworld", "0other text", "2PATCH " AT(10) "\r\n" },
    };
    mesh_buf out = { 0 };
    seeds_begin(dir, "upload");
    for (size_t i = 0; i < sizeof seeds / sizeof *seeds; i++) {
        for (size_t j = 0; j < sizeof *seeds / sizeof **seeds && seeds[i][j] != NULL; j++) {
            seeds_chunk(&out, NULL, seeds[i][j], strlen(seeds[i][j]));
        }
        seeds_put_buf(&out);
    }
    mesh_buf_fini(&out);
}

static void put_listings(const char *dir)
{
    seeds_begin(dir, "s3_list");
    SEED("<ListBucketResult><IsTruncated>true</IsTruncated><Contents><Key>" FILE_ID
         "</Key></Contents><Contents><Key>" FILE_ID
         ".named.0.default~g:1~default~ann~m1</Key></Contents></ListBucketResult>");
    SEED("<Key>" FILE_ID "</Key><Key>" FILE_ID ".gone.1800000000</Key><Key>" FILE_ID ".named.7.default~g:1</Key>");
    SEED("<Key>" FILE_ID ".sent.1</Key><Key>" FILE_ID ".refused.1</Key><Key>a&amp;&lt;&#233;&#x1f600;&#;</Key><Key>");
    /* this timestamp overflows when converted to milliseconds */
    SEED("<Key>" FILE_ID ".gone.9223372036854775807</Key>");
    SEED("<UploadId>a+b</UploadId><Part><PartNumber>1</PartNumber><ETag>&quot;a&quot;</ETag><Size>5</Size></Part>"
         "<Part><PartNumber>2</PartNumber><ETag>b</ETag><Size>2</Size></Part><IsTruncated>true</IsTruncated>");
    SEED("5 upload-id");
    SEED("<AccessKeyId>a</AccessKeyId><SecretAccessKey>b</SecretAccessKey><SessionToken>c</SessionToken>"
         "<Expiration>2030-01-31T14:04:30.5Z</Expiration>");
    SEED("{\"AccessKeyId\":\"a\",\"SecretAccessKey\":\"b\",\"Token\":\"c\","
         "\"Expiration\":\"2030-01-31T14:04:30+01:00\"}");
    SEED("<Key>" FILE_ID ".bytes.5</Key><Key>" FILE_ID ".named.7.default~/~~g:1</Key><Key>parley.test.edge1</Key>");
}

void seeds_http(const char *dir)
{
    put_connections(dir);
    put_uploads(dir);
    put_webhooks(dir);
    put_gateways(dir);
    put_listings(dir);
}
