/* Seeds for the edge, socket and http targets: every type of request in the schema, and scenarios that take several
 * steps. They refer to the chats of tests/fuzz/cluster.h. JSON is written with single quotes here. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "edge/auth/request_types.h"
#include "edge/codec/codec.h"
#include "mesh/wire/fault.h"
#include "tests/fuzz/seeds.h"

#define REQUESTS_PER_SEED 16
#define HEX "6b2c36af9098423e2de53e654019f91f"
#define TIMES_8(s) s s s s s s s s
#define FEATURES                                                                                                       \
    "'features':['state','requests','channels','events','streams','previews','backlog','deflate','threads']"

/* CONNECTION is a user's request that has no HTTP endpoint. Those from BACKEND on can use only HTTP. */
typedef enum sender { USER, CONNECTION, GUEST, READER, BACKEND, AGENT, LIMITED_AGENT } sender;

/* The names for fuzz_cluster_credential. */
static const char *const credentials[] = {
    [USER] = "",       [CONNECTION] = "", [GUEST] = "guest",           [READER] = "reader",
    [BACKEND] = "key", [AGENT] = "agent", [LIMITED_AGENT] = "limited",
};

typedef struct request {
    sender sender;
    const char *name, *fields;
} request;

/* Valid values. A row applies to the field of that name in the messages that start with `type`. The first such row
 * counts, and a NULL value omits the field. */
static const struct {
    const char *type, *field, *value;
} samples[] = {
    { "ChatCreate", "chat", NULL },
    { "ChatLeave", "chat", "'c'" },
    { "ChatDelete", "chat", "'c'" },
    { "ChatNotify", "chat", "'c'" },
    { "ChatNotify", "notify", "'all'" },
    { "ChatConvert", "channel", "true" },
    { "ChatRemove", "members", "['cyd']" },
    { "ChatUninvite", "invite_id", "'0123456789abcdef'" },
    { "ChatRole", "role", "'admin'" },
    { "ChatRules", "rename", "'admin'" },
    { "ChatAnswer", "verdict", "'accept'" },
    { "ChatImport", "chat", "'c'" },
    { "ChatImport", "messages", "[{'as':'ann','client_msg_id':'i','ts_ms':1700000000000,'body':'old'}]" },
    { "MessageReact", "user", NULL },
    { "ReportResolve", "user", NULL },
    { "MessageDelete", "for_me", "true" },
    { "Thread", "thread", "2" },
    { "Stream", "seq", "3" },
    { "Stream", "index", "1" },
    { "Upload", "content_type", "'image/png'" },
    { "Upload", "size", "5" },
    { "Upload", "resumable", "true" },
    { "Upload", "ref", "'parley:" HEX "." HEX "'" },
    { "PushRemove", "secret", "'" HEX "'" },
    { "Download", "ref", "'parley:" HEX "." HEX "'" },
    { "ChatPreview", "invite", "'g." HEX "'" },
    { "TenantPlan", "plan", "'pro'" },
    { "UserSet", "guest", "true" },
    { "Account", "user", "'dan'" },
    { "Account", "device", "'tablet'" },
    { "KeysSet", "identity", "'key'" },
    { "KeysSet", "put", "[{'id':'phone','keys':'key','one_time_keys':['one'],'fallback_key':'two'}]" },
    { "KeysClaim", "devices", "[{'user':'ann','device':'phone'}]" },
    { "KeysSend", "to", "[{'user':'ann','messages':[{'device':'phone','body':'key'}]}]" },
    { "KeysSync", "one_time_keys", "['one','two']" },
    { "KeysSync", "counter", "1" },
    { "KeysBackup", "keys", "[{'session':'one','index':1,'data':'key'}]" },
    { "KeysRestore", "sessions", "['one']" },
    { "Keys", "chat", NULL },
    { "Keys", "users", NULL },
    { "", "chat", "'g'" },
    { "", "chats", "['c']" },
    { "", "seq", "2" },
    { "", "limit", "10" },
    { "", "user", "'bob'" },
    { "", "users", "['ann','bob']" },
    { "", "members", "['bob','cyd']" },
    { "", "mentions", "['bob']" },
    { "", "device", "'phone'" },
    { "", "name", "'lunch'" },
    { "", "prefix", "'ann'" },
    { "", "body", "'hello'" },
    { "", "text", "'hello'" },
    { "", "query", "'hello world'" },
    { "", "reaction", "'+1'" },
    { "", "tags", "['work']" },
    { "", "password", "'password'" },
    { "", "new_password", "'password'" },
};

#define GROUP(name) "'client_msg_id':'" name "','name':'" name "','metadata':{'a':1}"

/* A row without a name ends a seed. */
static const request scenarios[] = {
    { USER, "send", "'to':'bob','client_msg_id':'a','forward':{'chat':'g','seq':2}" },
    { USER, "send", "'chat':'g','client_msg_id':'long','body':'" TIMES_8(TIMES_8("enough to compress ")) "'" },
    { USER, "history", "'chat':'g'" },
    { USER, "search",
      "'chat':'g','sender':'ann','since_ms':1000000000000,'until_ms':4000000000000,'has_file':true,'exclude':'bye'" },
    { USER, "search", "'query':'hello','exclude':'a b c d e f g h i j k l m n o p q'" },
    { USER, "search", "'query':'archived'" },
    { USER, "chats", "'limit':1,'pages':3" },
    { USER, "chats", "'kind':'group'" },
    { CONNECTION, "focus", "'chat':'c'" },
    { USER, "send", "'chat':'c','client_msg_id':'b','body':'news'" },
    { BACKEND, "chat.get", "'as':'ann','chat':'c'" },
    { BACKEND, "message.edit",
      "'as':'ann','chat':'g','seq':2,'client_msg_id':'c','metadata_only':true,"
      "'metadata_patch':{'b':18446744073709551616},'if_metadata':{'a':1}" },
    { BACKEND, "report", "'as':'bob','chat':'g','seq':2,'reason':'spam'" },
    { BACKEND, "reports", "" },
    { BACKEND, "user.export", "'user':'ann'" },
    { USER, "chat.answer", "'chat':'g','verdict':'decline'" },
    { 0 },
    { USER, "send", "'chat':'g','client_msg_id':'r','body':'refuse'" },
    { USER, "send", "'chat':'g','client_msg_id':'c','body':'change'" },
    { USER, "chat.create", "'client_msg_id':'a','kind':'direct','members':['bob']" },
    { USER, "chat.create", "'client_msg_id':'k','kind':'direct','members':['app'],'encrypted':true" },
    { BACKEND, "chat.create", "'as':'ann','chat':'e','client_msg_id':'b','name':'e','encrypted':true" },
    { USER, "keys.set", "'identity':'key','put':[{'id':'phone','keys':'key','fallback_key':'two'}]" },
    { USER, "keys.query", "'chat':'e'" },
    { USER, "keys.claim", "'chat':'e','devices':[{'user':'ann','device':'phone'}]" },
    { BACKEND, "account.password", "'as':'bob','new_password':'password'" },
    { BACKEND, "user.ban", "'user':'unknown'" },
    { BACKEND, "chat.preview", "'invite':'g." HEX "'" },
    { CONNECTION, "refresh", "'token':'a.b.c'" },
    { 0 },
    { USER, "send", "'chat':'g','client_msg_id':'t','body':'reply','reply_to':2,'thread_only':true" },
    { BACKEND, "send",
      "'as':'bob','chat':'g','client_msg_id':'u','body':'reply','reply_to':2,'thread_only':true,'mentions':['ann'],"
      "'moderated':true" },
    { USER, "history", "'chat':'g','main':true" },
    { USER, "chats", "" },
    { USER, "threads", "'unread':true,'limit':1,'before':'4102444800000:2:g'" },
    { USER, "chat.threads", "'chat':'g','limit':1" },
    { USER, "chat.unread", "'chat':'g','seq':2" },
    { USER, "chat.clear", "'chat':'g','seq':2" },
    { USER, "thread.read", "'chat':'g','thread':2,'seq':4,'message_id':'1'" }, /* the ID of no message */
    { USER, "draft", "'chat':'g','body':'reply','reply_to':2,'reply_to_id':'1'" },
    { USER, "read.all", "" },
    { BACKEND, "send", "'chat':'g','client_msg_id':'k','body':'card','keep_unread':true,'metadata_patch':{'a':1}" },
    { BACKEND, "message.edit",
      "'chat':'g','client_msg_id':'l','seq':2,'metadata_only':true,'if_text_seq':2,"
      "'metadata_patch':{'parley.translations':{'de':'Text'}}" },
    { BACKEND, "chat.leave", "'as':'bob','chat':'g','client_msg_id':'v'" },
    { BACKEND, "chat.clear", "'as':'bob','chat':'g','seq':9" },
    { USER, "chat.clear", "'chat':'unknown','seq':1" },
    { BACKEND, "chat.delete", "'chat':'g','client_msg_id':'w','forget':true,'erase':true" },
    { 0 },
    { USER, "send", "'chat':'g','client_msg_id':'p','body':'poll','poll':{'options':2,'until_ms':4102444800000}" },
    { USER, "message.react", "'chat':'g','client_msg_id':'a','seq':4,'reaction':'1\\u20e3'" },
    { USER, "message.react", "'chat':'g','client_msg_id':'b','seq':4,'reaction':'2\\u20e3'" },
    { USER, "message.edit", "'chat':'g','client_msg_id':'c','seq':4,'body':'other'" },
    { USER, "chat.rules", "'chat':'g','client_msg_id':'d','join':'anyone','listed':'on'" },
    { USER, "chat.browse", "" },
    { USER, "chat.browse", "'prefix':'g'" },
    { USER, "chat.rules", "'chat':'g','client_msg_id':'e','join':'members'" },
    { 0 },
    { USER, "block", "'user':'bob'" },
    { BACKEND, "send", "'as':'bob','chat':'g','client_msg_id':'a','body':'spam','mentions':['ann']" },
    { BACKEND, "message.react", "'as':'bob','chat':'g','client_msg_id':'b','seq':2,'reaction':'+1'" },
    { USER, "message.react", "'chat':'g','client_msg_id':'c','seq':2,'reaction':'+1','off':true,'user':'bob'" },
    { USER, "send", "'chat':'c','client_msg_id':'d','body':'poll','poll':{'options':2}" },
    { BACKEND, "message.react", "'as':'bob','chat':'c','client_msg_id':'e','seq':2,'reaction':'1\\u20e3'" },
    { BACKEND, "message.react", "'as':'bob','chat':'c','client_msg_id':'f','seq':2,'reaction':'+1'" },
    { USER, "report", "'chat':'g','seq':4,'reason':'spam'" },
    { BACKEND, "report.resolve", "'user':'bob'" },
    { BACKEND, "user.ban", "'user':'bob','delete_messages':true,'delete_until_ms':4102444800000" },
    { BACKEND, "user.ban", "'user':'bob','delete_messages':true,'delete_until_ms':4102444800001" },
    { USER, "history", "'chat':'g'" },
    { 0 },
    /* Enough chats for reading ahead, for the index of pending chats, and for the second round of a guest's `card`. */
    { USER, "chat.create", GROUP("1") },
    { USER, "chat.create", GROUP("2") },
    { USER, "chat.create", GROUP("3") },
    { USER, "chat.create", GROUP("4") },
    { USER, "chat.create", GROUP("5") },
    { USER, "chat.create", GROUP("6") },
    { USER, "chat.create", GROUP("7") },
    { USER, "chat.create", GROUP("8") },
    { GUEST, "card", "'user':'bob'" },
    { USER, "search", "'query':'hello'" },
    { BACKEND, "user.export", "'user':'ann'" },
    { BACKEND, "chats", "'as':'ann','limit':2" },
    { USER, "chats", "'metadata':{'a':1}" },
    { USER, "unread", "" },
    { USER, "read.all", "" },
    { BACKEND, "send", "'as':'bob','chat':'g','client_msg_id':'a','body':'hello'" },
    { USER, "read.all", "" },
    { BACKEND, "chats", "'as':'ann','limit':2,'page_token':'s9-9'" },
    { BACKEND, "chats", "'as':'ann','limit':2,'page_token':'m1-1.c'" },
    { 0 },
    /* Restricted tokens, and the list `changed`. */
    { AGENT, "send", "'chat':'g','client_msg_id':'a','body':'for you'" },
    { AGENT, "chat.leave", "'chat':'g','client_msg_id':'b'" },
    { LIMITED_AGENT, "heads", "'chats':['g','c']" },
    { LIMITED_AGENT, "history", "'chat':'g'" },
    { USER, "settings", "'hide_read':true,'push':{'locale':'de'},'changed':['hide_read','push.locale']" },
    { USER, "audience", "'online':{'to':'known'},'changed':['online']" },
    { USER, "status", "'show':'invisible','until_ms':4102444800000,'changed':['show','until_ms']" },
    { BACKEND, "status", "'as':'ann','text':'away'" },
    { USER, "card.set", "'locale':'de','changed':['locale','none']" },
    { USER, "status", "'changed':['other']" },
    { BACKEND, "chat.import", "'chat':'c','messages':[{'as':'','client_msg_id':'i','ts_ms':1700000000000}]" },
    { BACKEND, "user.revoke", "'user':'ann','device':''" },
    { READER, "keys.set", "'identity':'key','put':[{'id':'tablet','keys':'key','fallback_key':'two'}]" },
    { READER, "keys.backup", "'remove':['one']" },
    { BACKEND, "user.revoke", "'user':'ann','jti':'reader','logged_out_ms':1800000000001" },
    { READER, "chats", "" },
    { 0 },
    /* The records of an export, and logouts. */
    { USER, "keys.set", "'identity':'key','put':[{'id':'phone','keys':'key','fallback_key':'two'}]" },
    { USER, "chat.invite", "'chat':'g'" },
    { BACKEND, "send", "'as':'bob','chat':'g','client_msg_id':'a','body':'spam'" },
    { USER, "message.react", "'chat':'g','client_msg_id':'b','seq':4,'reaction':'+1'" },
    { USER, "report", "'chat':'g','seq':4,'reason':'spam'" },
    { BACKEND, "user.revoke", "'user':'ann','device':'tablet'" },
    { READER, "chats", "" },
    { BACKEND, "user.export", "'user':'ann'" },
    { BACKEND, "user.export", "'user':'unknown'" },
    { BACKEND, "user.revoke", "'user':'ann','jti':'parley-exp-1800003600-a','until_ms':1800003600000" },
    { USER, "devices", "" },
    { USER, "device.logout", "'device':'watch'" },
    { USER, "account.logout", "'device':'laptop'" },
    { USER, "account.logout", "'all':true" },
    { GUEST, "chats", "" }, /* the edge would reuse its check of the other tokens */
    { 0 },
    /* Former members, annotations, and a deleted account with forwards. */
    { BACKEND, "send", "'as':'bob','chat':'g','client_msg_id':'a','forward':{'chat':'g','seq':2}" },
    { BACKEND, "message.edit",
      "'chat':'g','client_msg_id':'b','seq':2,'metadata_only':true,"
      "'metadata_patch':{'parley.translations':{'de':'Text'}}" },
    { USER, "message.edit", "'chat':'g','client_msg_id':'c','seq':2,'body':'other'" },
    { USER, "stream.finish", "'chat':'g','seq':3" },
    { BACKEND, "stream.finish", "'as':'ann','chat':'g','seq':3,'metadata_patch':{'a':1}" },
    { USER, "chat.remove", "'chat':'g','client_msg_id':'d','members':['cyd']" },
    { BACKEND, "message.edit", "'chat':'g','client_msg_id':'h','seq':2,'metadata_only':true,'metadata_patch':{'b':1}" },
    { BACKEND, "history", "'as':'cyd','chat':'g'" },
    { BACKEND, "chat.leave", "'as':'cyd','chat':'c','client_msg_id':'e'" },
    { BACKEND, "chat.clear", "'as':'cyd','chat':'c','seq':1" },
    { USER, "chat.convert", "'chat':'g','client_msg_id':'f','channel':true" },
    { BACKEND, "account.password", "'as':'ann','new_password':'password'" },
    { BACKEND, "account.delete", "'as':'ann'" },
    { BACKEND, "user.erase", "'user':'ann'" },
    { BACKEND, "chat.delete", "'chat':'g','client_msg_id':'g'" },
    { 0 },
};

/* ---- encodings ---- */

static mesh_buf text; /* the result of the latest encode_* call */
static unsigned last_id;

static void encode_body(const char *before, const request *r)
{
    mesh_buf_clear(&text);
    mesh_buf_printf(&text, "%s%s}", before, r->fields);
    for (size_t i = 0; i < text.size; i++) {
        text.data[i] = text.data[i] == '\'' ? '"' : text.data[i];
    }
}

static void encode_frame(const request *r, edge_codec_kind kind)
{
    char before[64], detail[128] = "";
    (void)snprintf(before, sizeof before, "{'type':'%s','id':%u%s", r->name, ++last_id, r->fields[0] ? "," : "");
    encode_body(before, r);
    mesh_arena *arena = mesh_arena_new();
    edge_codec_reader reader;
    Client__Request *decoded;
    uint64_t id;
    uint32_t fault;
    edge_codec_open(&reader, EDGE_JSON, mesh_buf_slice(&text));
    if (edge_codec_request(&reader, arena, &decoded, &id, &fault, detail, sizeof detail) != MESH_OK) {
        fprintf(stderr, "seeds: the sample of %s is invalid: %s\n", r->name, detail);
        exit(1);
    }
    mesh_buf_clear(&text);
    edge_codec_put_request(kind, decoded, &text);
    mesh_arena_destroy(&arena);
}

static void chunk_frame(mesh_buf *out, const char *head, const request *r, edge_codec_kind kind)
{
    encode_frame(r, kind);
    seeds_chunk(out, head, text.data, text.size);
}

/* Returns the name of the credential for new sessions, or NULL if the seed's latest sessions can send the request. */
static const char *next_login(const request *r, const mesh_buf *out)
{
    static const char *current;
    const char *needed = credentials[r->sender < BACKEND ? r->sender : USER];
    if (out->size > 0 && (r->sender >= BACKEND || strcmp(needed, current) == 0)) {
        return NULL;
    }
    return current = needed;
}

/* Sends the request twice, and changes or replaces the second response. */
static void put_edge(const request *r, mesh_buf *out)
{
    if (r->sender > BACKEND) {
        return;
    }
    const char *login = next_login(r, out);
    if (login != NULL) {
        seeds_chunk(out, "\3", login, strlen(login));
        chunk_frame(out, "\1", &(request){ CONNECTION, "hello", "'device':'phone'," FEATURES }, EDGE_JSON);
        chunk_frame(out, "\2", &(request){ CONNECTION, "hello", "'device':'laptop'," FEATURES }, EDGE_PROTOBUF);
    }
    Mesh__Fault fault = MESH__FAULT__INIT;
    fault.code = FAULT_DENIED;
    MESH_MSG(denied, FAULT, fault, &fault);
    Mesh__Page page = MESH__PAGE__INIT;
    page.next_before = 2;
    page.awaits_cold = true;
    MESH_MSG(cold, PAGE, page, &page);
    if (r->sender == BACKEND) {
        char before[64];
        (void)snprintf(before, sizeof before, "%s {", r->name);
        encode_body(before, r);
        seeds_chunk(out, "\4", text.data, text.size);
    } else {
        chunk_frame(out, "\1", r, EDGE_JSON);
    }
    if (strcmp(r->name, "send") == 0) {
        seeds_chunk_msg(out, "\6", &denied);
    } else if (strcmp(r->name, "search") == 0 && strstr(r->fields, "sender") != NULL) {
        seeds_chunk_msg(out, "\6", &cold);
    } else if (strcmp(r->name, "search") == 0 && strstr(r->fields, "archived") != NULL) {
        seeds_chunk_msg(out, "\16", &cold);       /* after the list of chats */
    } else if (strcmp(r->name, "members") == 0) { /* only a cluster with several shards sets these two fields */
        seeds_chunk(out, "\5", "\1\0\7\1", 4);    /* members[0].profile_elsewhere */
    } else if (strcmp(r->name, "unread") == 0) {
        seeds_chunk(out, "\5", "\4\0default/g", 11); /* to_verify[0] */
    } else {
        seeds_chunk(out, "\5", "\1\0\1a", 4);
    }
    if (r->sender == BACKEND) {
        seeds_chunk(out, "\4", text.data, text.size);
    } else {
        chunk_frame(out, "\2", r, EDGE_PROTOBUF);
    }
    if (strcmp(r->name, "user.erase") == 0) {
        seeds_chunk(out, "\xff", "", 0); /* 31 seconds pass, after which the erasure starts */
    }
}

static void put_socket(const request *r, mesh_buf *out)
{
    if (r->sender >= BACKEND) {
        return;
    }
    const char *login = next_login(r, out);
    if (login != NULL) {
        seeds_chunk(out, "\4", login, strlen(login));
    }
    chunk_frame(out, "\x98", r, EDGE_JSON); /* a text frame */
}

static void put_http(const request *r, mesh_buf *out)
{
    char hello[64] = "";
    if (r->sender == CONNECTION) {
        (void)snprintf(hello, sizeof hello, "{\"type\":\"hello\",\"device\":\"d%u\"}\n", last_id);
        encode_frame(r, EDGE_JSON);
    } else {
        encode_body("{", r);
    }
    mesh_buf_printf(out, "POST /v1/%s HTTP/1.1\r\nHost: x\r\n", r->sender == CONNECTION ? "poll" : r->name);
    if (credentials[r->sender][0] != '\0') {
        mesh_buf_printf(out, "Authorization: Bearer %s\r\n", credentials[r->sender]);
    } else {
        mesh_buf_puts(out, "Accept-Encoding: gzip\r\n");
    }
    mesh_buf_printf(out, "Content-Length: %zu\r\n\r\n%s", strlen(hello) + text.size, hello);
    mesh_buf_put(out, text.data, text.size);
}

/* ---- requests ---- */

typedef void put_request(const request *r, mesh_buf *out);

static const char *sample_value(const char *type, const char *field)
{
    for (size_t i = 0; i < sizeof samples / sizeof *samples; i++) {
        if (strncmp(type, samples[i].type, strlen(samples[i].type)) == 0 && strcmp(field, samples[i].field) == 0) {
            return samples[i].value;
        }
    }
    return NULL;
}

static void put_sample(const ProtobufCFieldDescriptor *member, put_request *put, mesh_buf *out)
{
    const ProtobufCMessageDescriptor *desc = member->descriptor;
    const edge_request_type *type = edge_request_types_get(member->id);
    char name[32], id[16];
    (void)snprintf(id, sizeof id, "'m%u'", member->id);
    (void)snprintf(name, sizeof name, "%s", member->name);
    for (char *at = name; (at = strchr(at, '_')) != NULL;) {
        *at = '.';
    }
    mesh_buf fields = { 0 };
    for (unsigned i = 0; i < desc->n_fields; i++) {
        const char *field = desc->fields[i].name;
        const char *value = strcmp(field, "client_msg_id") == 0 ? id : sample_value(desc->short_name, field);
        if (value != NULL) {
            mesh_buf_printf(&fields, "%s'%s':%s", fields.size > 0 ? "," : "", field, value);
        }
    }
    mesh_buf_put(&fields, "", 1);
    bool needs_key = ((unsigned)type->permission & ~(unsigned)EDGE_RIGHTS_USER) != 0;
    bool needs_connection = type->request_class == EDGE_REQUEST_CONNECTION;
    put(&(request){ needs_key ? BACKEND : needs_connection ? CONNECTION : USER, name, (char *)fields.data }, out);
    mesh_buf_fini(&fields);
}

static void put_corpus(const char *dir, const char *target, put_request *put, mesh_buf *out)
{
    const ProtobufCMessageDescriptor *all = &client__request__descriptor;
    seeds_begin(dir, target);
    seeds_skip_to(50);
    last_id = 0;
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
        scenarios[i].name != NULL ? put(&scenarios[i], out) : seeds_put_buf(out);
    }
    for (unsigned i = 0, n = 0; i < all->n_fields; i++) {
        unsigned id = all->fields[i].id;
        bool ends_session = id == CLIENT__REQUEST__BODY_HELLO || id == CLIENT__REQUEST__BODY_REFRESH;
        if ((all->fields[i].flags & PROTOBUF_C_FIELD_FLAG_ONEOF) != 0 && !ends_session) {
            put_sample(&all->fields[i], put, out);
            n++;
        }
        if (out->size > 0 && (n % REQUESTS_PER_SEED == 0 || i + 1 == all->n_fields)) {
            seeds_put_buf(out);
        }
    }
}

void seeds_requests(const char *dir, mesh_buf *out)
{
    put_corpus(dir, "edge", put_edge, out);
    put_corpus(dir, "socket", put_socket, out);
    put_corpus(dir, "http", put_http, out);
    mesh_buf_fini(&text);
}
