/* Test driver that runs the real push node (push/gateway.h and its core) without a cluster, and so without links to
 * stores. The driver reads one JSON job per line from standard input and writes one line of delivery results per job to
 * standard output. Settings come from the environment (PARLEY_PUSH_...).
 *
 * Example job:
 *   {"corr":1,"user":"ann","badge":3,"devices":[{"device":"phone","platform":"apns","token":"ab12",...}],
 *    "chats":[{"chat":"c1","messages":2,"text":"hello",...}]}
 *
 * An empty line requests the metrics. At the end of the input, the driver finishes the jobs in flight and exits. */
#include <errno.h>
#include <fcntl.h>
#include <jansson.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "mesh/os/log.h"
#include "mesh/os/loop.h"
#include "mesh/wire/wire.h"
#include "push/gateway.h"

typedef struct stand {
    mesh_loop *loop;
    mesh_out *out;
    push_gateway *gateway;
    mesh_arena *arena;
    mesh_buf input;
    bool ended;
} stand;

static char *text_of(const json_t *object, const char *name)
{
    const char *text = json_string_value(json_object_get(object, name));
    return (char *)(text ? text : "");
}

static uint64_t number_of(const json_t *object, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(object, name));
}

static ProtobufCBinaryData bytes_of(stand *s, const json_t *object, const char *name)
{
    const char *text = text_of(object, name);
    ProtobufCBinaryData data = { 0, mesh_arena_alloc(s->arena, strlen(text) + 1) };
    sodium_base642bin(data.data, strlen(text) + 1, text, strlen(text), NULL, &data.len, NULL,
                      sodium_base64_VARIANT_URLSAFE_NO_PADDING);
    return data;
}

static Mesh__PushDevice *read_device(stand *s, const json_t *from)
{
    Mesh__PushDevice *device = mesh_arena_alloc(s->arena, sizeof *device);
    Mesh__PushTarget *target = mesh_arena_alloc(s->arena, sizeof *target);
    const char *platform = text_of(from, "platform");
    mesh__push_device__init(device);
    mesh__push_target__init(target);
    device->device = text_of(from, "device");
    device->number = number_of(from, "number");
    device->rang_ms = number_of(from, "rang_ms");
    device->unseen = (uint32_t)number_of(from, "unseen");
    device->registered_ms = number_of(from, "registered_ms");
    device->refusals = (uint32_t)number_of(from, "refusals");
    device->refused_since_ms = number_of(from, "refused_since_ms");
    device->target = target;
    target->platform = strcmp(platform, "apns") == 0  ? MESH__PUSH_PLATFORM__PUSH_APNS
                       : strcmp(platform, "fcm") == 0 ? MESH__PUSH_PLATFORM__PUSH_FCM
                                                      : MESH__PUSH_PLATFORM__PUSH_WEB;
    target->token = text_of(from, "token");
    target->app = text_of(from, "app");
    target->sandbox = json_is_true(json_object_get(from, "sandbox"));
    target->endpoint = text_of(from, "endpoint");
    target->p256dh = bytes_of(s, from, "p256dh");
    target->auth = bytes_of(s, from, "auth");
    target->key = text_of(from, "key");
    return device;
}

static Mesh__PushChat *read_chat(stand *s, const json_t *from)
{
    Mesh__PushChat *chat = mesh_arena_alloc(s->arena, sizeof *chat);
    Mesh__Entry *entry = mesh_arena_alloc(s->arena, sizeof *entry);
    mesh__push_chat__init(chat);
    mesh__entry__init(entry);
    chat->chat = text_of(from, "chat");
    chat->name = text_of(from, "name");
    chat->messages = (uint32_t)number_of(from, "messages");
    chat->mentions = (uint32_t)number_of(from, "mentions");
    chat->muted_until_ms = number_of(from, "muted_until_ms");
    chat->last = entry;
    entry->kind = MESH__ENTRY_KIND__ENTRY_TEXT;
    entry->sender = text_of(from, "sender");
    entry->sender_name = text_of(from, "sender_name");
    entry->content_type = text_of(from, "content_type");
    entry->ts_ms = number_of(from, "ts_ms");
    entry->ts_ms = entry->ts_ms ? entry->ts_ms : (uint64_t)mesh_clock_now().wall;
    entry->body = (ProtobufCBinaryData){ strlen(text_of(from, "text")), (uint8_t *)text_of(from, "text") };
    return chat;
}

static void take_job(stand *s, const json_t *from, mesh_time now)
{
    Mesh__PushJob job = MESH__PUSH_JOB__INIT;
    Mesh__PushWishes wishes = MESH__PUSH_WISHES__INIT;
    const json_t *devices = json_object_get(from, "devices");
    const json_t *chats = json_object_get(from, "chats");
    const json_t *wished = json_object_get(from, "wishes");
    mesh_arena_reset(s->arena);
    job.user = text_of(from, "user");
    job.upto = number_of(from, "upto");
    job.badge = (uint32_t)number_of(from, "badge");
    job.clear = json_is_true(json_object_get(from, "clear"));
    job.n_devices = json_array_size(devices);
    job.devices = mesh_arena_alloc(s->arena, (job.n_devices + 1) * sizeof(Mesh__PushDevice *));
    for (size_t i = 0; i < job.n_devices; i++) {
        job.devices[i] = read_device(s, json_array_get(devices, i));
    }
    job.n_chats = json_array_size(chats);
    job.chats = mesh_arena_alloc(s->arena, (job.n_chats + 1) * sizeof(Mesh__PushChat *));
    for (size_t i = 0; i < job.n_chats; i++) {
        job.chats[i] = read_chat(s, json_array_get(chats, i));
    }
    wishes.zone = text_of(wished, "zone");
    wishes.locale = text_of(wished, "locale");
    wishes.previews = json_is_true(json_object_get(wished, "previews"));
    job.wishes = &wishes;
    MESH_MSG(msg, PUSH_JOB, push_job, &job);
    msg.corr = number_of(from, "corr");
    mesh_buf packed = { 0 };
    mesh_wire_pack(&msg, &packed);
    push_core_job(push_gateway_core(s->gateway), 0, &msg, mesh_buf_slice(&packed), now, s->out);
    mesh_buf_fini(&packed);
}

static void print_stats(stand *s)
{
    mesh_buf text = { 0 };
    push_core_print_stats(push_gateway_core(s->gateway), "stand", &text);
    json_t *line = json_pack("{s:s%}", "stats", (const char *)text.data, text.size);
    (void)json_dumpf(line, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(line);
    mesh_buf_fini(&text);
}

static void read_lines(stand *s, mesh_time now)
{
    char room[65536];
    ssize_t n;
    while ((n = read(STDIN_FILENO, room, sizeof room)) > 0) {
        mesh_buf_put(&s->input, room, (size_t)n);
    }
    s->ended = s->ended || n == 0;
    size_t used = 0;
    const uint8_t *end;
    while (s->input.size > used && (end = memchr(s->input.data + used, '\n', s->input.size - used)) != NULL) {
        size_t size = (size_t)(end - s->input.data) - used;
        json_t *line = json_loadb((const char *)s->input.data + used, size, 0, NULL);
        if (line) {
            take_job(s, line, now);
        } else {
            print_stats(s);
        }
        json_decref(line);
        used += size + 1;
    }
    mesh_buf_shift(&s->input, used);
}

static void print_fates(const Mesh__Msg *msg)
{
    static const char *const verdicts[] = { "none", "sent", "held", "dropped", "removed" };
    const Mesh__PushFates *fates = msg->push_fates;
    json_t *list = json_array();
    for (size_t i = 0; i < fates->n_fates; i++) {
        const Mesh__PushFate *fate = fates->fates[i];
        json_array_append_new(list, json_pack("{s:s, s:I, s:s, s:s, s:I, s:b}", "device", fate->device, "number",
                                              (json_int_t)fate->number, "verdict", verdicts[fate->verdict], "reason",
                                              fate->reason, "until_ms", (json_int_t)fate->until_ms, "refused",
                                              (int)fate->refused));
    }
    json_t *line = json_pack("{s:I, s:s, s:I, s:I, s:o}", "corr", (json_int_t)msg->corr, "user", fates->user, "upto",
                             (json_int_t)fates->upto, "at_ms", (json_int_t)fates->at_ms, "fates", list);
    (void)json_dumpf(line, stdout, JSON_COMPACT);
    putchar('\n');
    json_decref(line);
}

static void print_out(stand *s)
{
    mesh_peer peer;
    mesh_buf frame;
    while (mesh_out_take(s->out, &peer, &frame)) {
        mesh_frame_reader reader;
        Mesh__Msg *msg;
        mesh_arena_reset(s->arena);
        mesh_err err = mesh_frame_open(&reader, mesh_buf_slice(&frame));
        while (err == MESH_OK && mesh_frame_next(&reader, s->arena, &msg, NULL) == MESH_OK) {
            print_fates(msg);
        }
        mesh_buf_fini(&frame);
    }
    (void)fflush(stdout);
}

static mesh_ms turn(void *arg, mesh_time now)
{
    stand *s = arg;
    push_core *core = push_gateway_core(s->gateway);
    if (!s->ended) {
        read_lines(s, now);
    }
    mesh_ms next = push_core_turn(core, now, s->out);
    push_gateway_send(s->gateway, now);
    print_out(s);
    if (s->ended) {
        mesh_loop_unwatch_fd(s->loop, STDIN_FILENO);
        if (push_core_is_idle(core)) {
            mesh_loop_stop(s->loop);
        }
    }
    return next;
}

int main(void)
{
    static stand s;
    mesh_conf *conf = mesh_conf_new();
    char why[200];
    mesh_log_setup("stand", MESH_INFO);
    mesh_loop_signals();
    if (mesh_conf_load(conf, "/dev/null", why, sizeof why) != MESH_OK) {
        (void)fprintf(stderr, "%s\n", why);
        return 1;
    }
    s.out = mesh_out_new(1);
    s.arena = mesh_arena_new();
    s.loop = mesh_loop_new(turn, &s);
    if (push_gateway_new(s.loop, conf, s.out, &s.gateway) != MESH_OK) {
        return 1;
    }
    (void)fcntl(STDIN_FILENO, F_SETFL, fcntl(STDIN_FILENO, F_GETFL) | O_NONBLOCK);
    mesh_loop_watch_fd(s.loop, STDIN_FILENO);
    mesh_loop_run(s.loop);
    push_gateway_destroy(&s.gateway);
    mesh_loop_destroy(&s.loop);
    mesh_out_destroy(&s.out);
    mesh_arena_destroy(&s.arena);
    mesh_buf_fini(&s.input);
    mesh_conf_destroy(&conf);
    return 0;
}
