/* Seeds for fuzz_archive.c: the archive of one shard, for each command, and damaged versions of it. Each of its two
 * runs has a base and a log object. The second log object removes data after FUZZ_ARCHIVE_CUT_MS. */
#include <string.h>

#include "command/archive/catalog.h"
#include "command/archive/mirror_priv.h"
#include "command/backup/contents.h"
#include "store/apply/model/metrics.h"
#include "store/archive/replay.h"
#include "store/kv/kv_rows.h"
#include "tests/fuzz/archive.h"
#include "tests/fuzz/fuzz.h"
#include "tests/fuzz/seeds.h"
#include "tests/simulator/kv_mem.h"

#define ERA 5
#define START_MS (FUZZ_ARCHIVE_CUT_MS - 1000)
#define CLUSTER "cluster\n    hash_key = 00112233445566778899aabbccddeeff\n"
#define CONF                                                                                                           \
    CLUSTER "node\n    store1\n        role = store\n        endpoint = tcp://127.0.0.1:7101\n"                        \
            "        public_key = D:)Q[IlAW!ahhC2ac:9*A}h:p?([4%wOTJ%JR%cs\n"

/* The rows of a base must be those that the log leads to, so a state machine applies each entry. */
typedef struct shard {
    store_kv *kv;
    store_fsm *fsm;
    uint64_t now_ms;
    mesh_buf log;     /* the entries since the previous object */
    mesh_buf objects; /* the chunks so far */
} shard;

static void put_object(mesh_buf *out, const char *name, const void *header, mesh_slice body)
{
    mesh_buf chunk = { 0 };
    mesh_buf_printf(&chunk, "%s ", name);
    store_archive_object_pack(header, body, &chunk);
    seeds_chunk(out, NULL, chunk.data, chunk.size);
    mesh_buf_fini(&chunk);
}

static void ignore_response(void *arg, size_t at, const Mesh__Msg *msg, Mesh__Msg *answer)
{
    (void)arg, (void)at, (void)msg, (void)answer;
}

static void apply(void *arg, const Mesh__Msg *msg)
{
    shard *s = arg;
    uint8_t key[16];
    mesh_buf entry = { 0 };
    mesh_put_u64be(key, s->fsm->applied + 1);
    mesh_put_u64be(key + 8, 1);
    seeds_log_entry(++s->now_ms, msg, &entry);
    store_kv_rows_put(&s->log, (mesh_slice){ key, sizeof key }, mesh_buf_slice(&entry));
    fuzz_must(store_fsm_apply(s->fsm, s->fsm->applied + 1, 1, mesh_buf_slice(&entry), ignore_response, NULL));
    mesh_buf_fini(&entry);
}

static void start_log(shard *s)
{
    Mesh__Genesis genesis = MESH__GENESIS__INIT;
    Mesh__RingSet ring = MESH__RING_SET__INIT;
    genesis.era = ERA;
    genesis.cluster = "parley";
    ring.level = STORE_GROUP_LEVEL;
    MESH_MSG(first, GENESIS, genesis, &genesis);
    MESH_MSG(second, RING_SET, ring_set, &ring);
    apply(s, &first);
    apply(s, &second);
}

/* Writes the marker and the base of a run. The target adds the digest. */
static store_archive_run_id open_run(shard *s, uint64_t previous)
{
    const store_archive_run_id run = { 0, s->now_ms };
    mesh_buf rows = { 0 };
    bool is_complete;
    fuzz_must(store_replay_finish(s->kv));
    store_kv_view *view = store_kv_view_new(s->kv);
    fuzz_must(store_kv_view_read(view, (mesh_slice){ 0 }, UINT16_MAX, &rows, &is_complete));
    store_kv_view_destroy(&view);
    Store__ArchiveRun marker = STORE__ARCHIVE_RUN__INIT;
    Store__ArchiveBase base = STORE__ARCHIVE_BASE__INIT;
    marker.era = ERA;
    marker.previous = marker.base_run = previous;
    marker.previous_objects = previous != 0;
    base.index = s->fsm->applied;
    base.time_ms = s->now_ms;
    base.parts = 1;
    put_object(&s->objects, store_archive_object_run(run).s, &marker, (mesh_slice){ 0 });
    put_object(&s->objects, store_archive_object_part(run, 1).s, NULL, mesh_buf_slice(&rows));
    put_object(&s->objects, store_archive_object_base(run).s, &base, (mesh_slice){ 0 });
    mesh_buf_clear(&s->log);
    mesh_buf_fini(&rows);
    return run;
}

static void put_log(shard *s, store_archive_run_id run)
{
    Store__ArchivePosition last = STORE__ARCHIVE_POSITION__INIT;
    Store__ArchiveLog header = STORE__ARCHIVE_LOG__INIT;
    last.index = s->fsm->applied;
    header.after = mesh_get_u64be(s->log.data + STORE_KV_ROW_HEAD) - 1;
    header.last = &last;
    put_object(&s->objects, store_archive_object_log(run, 1, s->now_ms).s, &header, mesh_buf_slice(&s->log));
}

static void put_file(mesh_buf *out, const char *stem, char *path)
{
    Store__ArchiveFile header = STORE__ARCHIVE_FILE__INIT;
    header.path = path;
    header.size = 5;
    put_object(out, mirror_part_name(stem, header.size, 1).s, &header, fuzz_slice("hello"));
}

static void put_config(mesh_buf *out, const char *text)
{
    mesh_buf rows = { 0 };
    store_kv_rows_put(&rows, fuzz_slice(CMD_CONTENTS_CONF), fuzz_slice(text));
    store_kv_rows_put(&rows, fuzz_slice(CMD_CONTENTS_MEDIA_KEY), fuzz_slice("key"));
    store_kv_rows_put(&rows, fuzz_slice("missing"), fuzz_slice("a file"));
    put_object(out, "config/0000000000001-0001-00000000", NULL, mesh_buf_slice(&rows));
    mesh_buf_fini(&rows);
}

static void put_other_objects(mesh_buf *out, store_archive_run_id newest)
{
    put_config(out, CONF);
    put_file(out, "media-00/000000000000000000000001-", "00/upload");
    put_file(out, "cold-00/000000000000000000000002-", "0000/segment");
    Store__ArchiveHead head = STORE__ARCHIVE_HEAD__INIT;
    Store__ArchiveOwner owner = STORE__ARCHIVE_OWNER__INIT;
    head.run = head.base_run = newest.id;
    head.objects = owner.n_heads = owner.config_ms = 1;
    owner.heads = (Store__ArchiveHead *[]){ &head };
    owner.files_ms = FUZZ_ARCHIVE_CUT_MS;
    owner.has_media = owner.has_cold = true;
    put_object(out, CMD_CATALOG_OWNER, &owner, (mesh_slice){ 0 });
}

static void suspend_tenant(shard *s)
{
    Mesh__TenantSet set = MESH__TENANT_SET__INIT;
    set.name = "default";
    set.suspended = MESH__SWITCH__SWITCH_ON;
    MESH_MSG(msg, TENANT_SET, tenant_set, &set);
    apply(s, &msg);
}

static void use_code(shard *s)
{
    Mesh__Token token = MESH__TOKEN__INIT;
    token.jti = "code";
    Mesh__CodeUse use = MESH__CODE_USE__INIT;
    use.token = &token;
    use.by = "login";
    MESH_MSG(msg, CODE_USE, code_use, &use);
    msg.key = use.user = "default/ann";
    apply(s, &msg);
}

static void remove_push(shard *s)
{
    Mesh__Attach attach = MESH__ATTACH__INIT;
    attach.device = "phone";
    attach.session = 1;
    attach.fresh = true;
    attach.edge = "edge1";
    MESH_MSG(logs_in, ATTACH, attach, &attach);
    logs_in.key = attach.user = "default/ann";
    apply(s, &logs_in);
    Mesh__PushSet set = MESH__PUSH_SET__INIT;
    set.device = attach.device;
    MESH_MSG(msg, PUSH_SET, push_set, &set);
    msg.key = set.user = attach.user;
    apply(s, &msg);
}

static void create_direct_chat(shard *s, mesh_qid *chat)
{
    Mesh__ChatCreate create = MESH__CHAT_CREATE__INIT;
    create.user = "default/ann";
    create.client_msg_id = "direct";
    create.kind = MESH__CHAT_KIND__CHAT_DIRECT;
    create.members = (char *[]){ "default/bob" };
    create.n_members = 1;
    mesh_id_direct(create.user, create.members[0], chat);
    MESH_MSG(msg, CHAT_CREATE, chat_create, &create);
    msg.key = create.chat = chat->s;
    apply(s, &msg);
}

static void encrypt_chat(shard *s, char *chat)
{
    Mesh__Rules rules = MESH__RULES__INIT;
    rules.encrypted = true;
    Mesh__ChatEdit edit = MESH__CHAT_EDIT__INIT;
    edit.user = "default/ann";
    edit.client_msg_id = "encrypt";
    edit.op = MESH__EDIT_OP__EDIT_RULES;
    edit.rules = &rules;
    MESH_MSG(msg, CHAT_EDIT_MORE, chat_edit_more, &edit);
    msg.key = edit.chat = chat;
    apply(s, &msg);
}

/* Returns the second run. */
static store_archive_run_id put_runs(shard *s)
{
    start_log(s);
    const store_archive_run_id first = open_run(s, 0);
    seeds_log_group(apply, s);
    put_log(s, first);
    const store_archive_run_id second = open_run(s, first.id);
    seeds_log_thread(apply, s);
    mesh_qid direct;
    create_direct_chat(s, &direct);
    s->now_ms = FUZZ_ARCHIVE_CUT_MS;
    use_code(s);
    remove_push(s);
    encrypt_chat(s, direct.s);
    seeds_log_removals(apply, s);
    suspend_tenant(s);
    put_log(s, second);
    return second;
}

static void put_seed(fuzz_archive_command command, const mesh_buf *objects)
{
    mesh_buf out = { 0 };
    *mesh_buf_grow(&out, 1) = (uint8_t)command;
    mesh_buf_put(&out, objects->data, objects->size);
    seeds_put_buf(&out);
    mesh_buf_fini(&out);
}

/* Replaces the rows of the second base and its log object, and adds a sum without its upload and an unsealed object. */
static void put_damage(shard *s, store_archive_run_id run)
{
    static const char unsealed[] = "!" CMD_CATALOG_DAMAGE " parley-archive\1key \1\0\0\0a nonce of 24 characters"
                                   "a ciphertext and its tag";
    put_object(&s->objects, store_archive_object_part(run, 1).s, NULL, (mesh_slice){ 0 });
    put_object(&s->objects, store_archive_object_log(run, 1, s->now_ms).s, NULL, fuzz_slice("no rows"));
    put_file(&s->objects, "media-00/000000000000000000000003-", "00/lost.sum");
    seeds_chunk(&s->objects, NULL, unsealed, sizeof unsealed - 1);
}

void seeds_archives(const char *dir)
{
    char why[256];
    shard s = { .now_ms = START_MS };
    mesh_conf *conf = mesh_conf_new();
    mesh_stats *stats = store_metrics_new();
    sim_disk *disk = sim_disk_new("seeds", 1);
    fuzz_must(mesh_conf_load(conf, fuzz_file(fuzz_slice(CONF)), why, sizeof why));
    fuzz_must(store_kv_open("seeds", &(store_kv_options){ 0 }, &s.kv, why, sizeof why));
    fuzz_must(store_fsm_new(conf, 0, s.kv, stats, &s.fsm, why, sizeof why));
    const store_archive_run_id newest = put_runs(&s);
    put_other_objects(&s.objects, newest);

    seeds_begin(dir, "archive");
    for (fuzz_archive_command command = 0; command < FUZZ_ARCHIVE_COMMANDS; command++) {
        put_seed(command, &s.objects);
    }
    put_damage(&s, newest);
    put_seed(FUZZ_ARCHIVE_CHECK, &s.objects);
    put_seed(FUZZ_ARCHIVE_RESTORE, &s.objects);
    put_config(&s.objects, CLUSTER); /* without a store */
    put_seed(FUZZ_ARCHIVE_RESTORE, &s.objects);

    mesh_buf_fini(&s.log);
    mesh_buf_fini(&s.objects);
    store_fsm_destroy(&s.fsm);
    store_kv_close(&s.kv);
    sim_disk_destroy(&disk);
    mesh_stats_destroy(&stats);
    mesh_conf_destroy(&conf);
}
