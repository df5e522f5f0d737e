/* Combines the verdict of the chat's shard with each recipient's devices, sessions and push results. */
#include "command/operator/message_why.h"

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "command/node/point_in_time.h"
#include "command/operator/json.h"
#include "command/operator/message_lookup.h"
#include "command/operator/push_why.h"
#include "command/operator/sessions.h"
#include "mesh/base/num.h"

#define RECIPIENTS_MAX 200 /* of all messages together */
#define VERDICT(name) MESH__DELIVERY_VERDICT__VERDICT_##name

static const struct {
    const char *text;
    bool is_in_inbox; /* the message goes to a member's inbox, so it can have push results */
} verdicts[] = {
    [VERDICT(NONE)] = { "unknown: the store runs a newer release than this command", false },
    [VERDICT(READ)] = { "read: the user's read position has reached the message", true },
    [VERDICT(DELIVERED)] = { "delivered: a device has acknowledged the message, or has since reloaded its chats",
                             true },
    [VERDICT(WAITING)] = { "waiting: no device has acknowledged the message", true },
    [VERDICT(NEVER_LOGGED_IN)] = { "never logged in: no device has connected with this ID; check its spelling", false },
    [VERDICT(REQUEST)] = { "pending request: the user has not accepted this chat", true },
    [VERDICT(BLOCKED)] = { "blocked: the user had blocked the sender; do not reveal this to the sender", false },
    [VERDICT(LEFT)] = { "left: the user had left or declined the chat, or had been removed", false },
    [VERDICT(AWAY)] = { "blocked or left: the user had done one of these; do not reveal this to the sender", false },
    [VERDICT(NOT_MEMBER)] = { "not a member then: the user joined later, or never", false },
    [VERDICT(NOTIFIED)] = { "notified: the subscriber was sent a notice, or has loaded the post", false },
    [VERDICT(NOT_NOTIFIED)] = { "not notified: the subscriber gets the post on opening the channel", false },
    [VERDICT(NOT_SUBSCRIBED)] = { "not subscribed: the user has left the channel, or never joined it", false },
    [VERDICT(ERASED)] = { "erased: the user's data has been erased", false },
    [VERDICT(SENDER)] = { "sender: the user sent this message", false },
    [VERDICT(APP)] = { "app: the user of an API key gets messages by webhook; run `parley hooks`", false },
    [VERDICT(BANNED)] = { "banned: the user cannot connect until the ban from the tenant ends", true },
    [VERDICT(SUSPENDED)] = { "suspended: the user cannot connect while the tenant is suspended", true },
};

/* ---- one recipient ---- */

/* Completes the verdict of the chat's shard with the report of the user's shard, which may be NULL. */
static Mesh__DeliveryVerdict refine(Mesh__DeliveryVerdict verdict, const Mesh__DeliveryReport *user, uint64_t seq)
{
    if ((size_t)verdict >= sizeof verdicts / sizeof *verdicts) {
        return VERDICT(NONE);
    }
    if (user == NULL) {
        return verdict;
    }
    if (user->n_devices == 0 && user->erased) {
        return VERDICT(ERASED);
    }
    if (verdict != VERDICT(WAITING)) {
        return verdict;
    }
    for (size_t i = 0; i < user->n_devices; i++) {
        /* The receipt is on its way to the chat's shard, or was dropped there during a block. */
        if (user->appended_seq >= seq && user->devices[i]->backlog == 0) {
            return VERDICT(DELIVERED);
        }
    }
    if (user->banned || user->suspended) {
        return user->banned ? VERDICT(BANNED) : VERDICT(SUSPENDED);
    }
    return user->n_devices == 0 ? VERDICT(NEVER_LOGGED_IN) : verdict;
}

static void print_session(FILE *to, const json_t *routers, const char *device)
{
    for (size_t i = 0; i < json_array_size(routers); i++) {
        const json_t *sessions = json_array_get(routers, i);
        for (size_t k = 0; k < json_array_size(sessions); k++) {
            const char *id, *edge, *state, *activity;
            if (json_unpack(json_array_get(sessions, k), "{s:s,s:s,s:s,s:s}", "device", &id, "edge", &edge, "state",
                            &state, "activity", &activity) == 0 &&
                strcmp(id, device) == 0) {
                fprintf(to, "connected to %s (%s, %s)\n", edge, state, activity);
                return;
            }
        }
    }
    fputs("no session\n", to);
}

static void print_devices(FILE *to, const cmd_cluster *cluster, const char *id, const Mesh__DeliveryReport *user)
{
    mesh_buf text = { 0 };
    cmd_sessions(cluster->op, cluster->view, id, &text);
    json_t *routers = json_loadb((const char *)text.data, text.size, 0, NULL);
    for (size_t i = 0; i < user->n_devices; i++) {
        const Mesh__DeliveryDevice *device = user->devices[i];
        char used[CMD_POINT_IN_TIME_SIZE];
        fprintf(to, "    device %s: last used %s, backlog %" PRIu64 ", ", device->device,
                cmd_point_in_time_format(used, (mesh_ms)device->used_ms), device->backlog);
        print_session(to, routers, device->device);
    }
    json_decref(routers);
    mesh_buf_fini(&text);
}

static void print_recipient(FILE *to, cmd_message_lookup *lookup, cmd_message_ref *ref,
                            const Mesh__DeliveryRecipient *recipient, mesh_arena *arena)
{
    Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
    query.step = MESH__DELIVERY_STEP__DELIVERY_DEVICES;
    query.user = recipient->user;
    query.chat = ref->chat.s;
    query.seq = ref->seq;
    const Mesh__DeliveryReport *user = cmd_message_lookup_query(lookup, &query, arena);
    const Mesh__DeliveryVerdict verdict = refine(recipient->verdict, user, ref->seq);
    fprintf(to, "  %s  %s%s\n", recipient->user, verdicts[verdict].text,
            recipient->subscriber && verdict == VERDICT(READ) ? ", or the user subscribed later" : "");
    if (user == NULL) {
        fputs("    the user's shard could not be read\n", to);
        return;
    }
    if (verdict == VERDICT(WAITING) && user->appended_seq < ref->seq) {
        fputs("    the message has not reached the user's inbox; run `parley cluster status`\n", to);
    }
    if (user->n_devices == 0) {
        return;
    }
    print_devices(to, &lookup->requests->cluster, recipient->user, user);
    if (verdicts[verdict].is_in_inbox && !recipient->subscriber && user->push != NULL) {
        cmd_push_why_summarize(user->push, "    push: ", to);
    }
}

/* ---- one message ---- */

static void print_missing(FILE *to, const Mesh__DeliveryReport *report, uint64_t seq)
{
    if (report == NULL) {
        fputs("the chat could not be read\n", to);
    } else if (report->first_seq == 0) {
        fputs("the chat does not exist, or has been deleted\n", to);
    } else if (seq > report->last_seq) {
        fprintf(to, "the chat ends at seq %" PRIu64 "\n", report->last_seq);
    } else if (seq < report->first_seq) {
        fputs("the message has expired, or was deleted with its chat\n", to);
    } else {
        fputs("the entry is missing; run `parley doctor`\n", to);
    }
}

static void print_entry(FILE *to, const Mesh__Entry *entry)
{
    char stored[CMD_POINT_IN_TIME_SIZE];
    fprintf(to, "sent %s by %s", cmd_point_in_time_format(stored, (mesh_ms)entry->ts_ms), entry->sender);
    if (entry->client_msg_id[0] != '\0') {
        fprintf(to, ", client_msg_id %s", entry->client_msg_id);
    }
    fputc('\n', to);
    if (entry->kind != MESH__ENTRY_KIND__ENTRY_TEXT) {
        fputs("  This entry is not a message, but a change to the chat or to a message.\n", to);
    }
    if (entry->deleted) {
        fputs("  The message has been deleted, or has disappeared.\n", to);
    }
    if (entry->thread_only) {
        fputs("  The reply is shown only in its thread. Whether it was read is not reported.\n", to);
    }
    if (entry->chat_encrypted) {
        fputs("  The chat is end-to-end encrypted: delivered does not mean decrypted.\n", to);
    }
}

/* Returns the number of recipients that it has printed. */
static size_t print_message(FILE *to, cmd_message_lookup *lookup, cmd_message_ref *ref, size_t limit)
{
    mesh_qid recipient = lookup->question->to;
    Mesh__DeliveryQuery query = MESH__DELIVERY_QUERY__INIT;
    query.step = MESH__DELIVERY_STEP__DELIVERY_RECIPIENTS;
    query.user = recipient.s;
    query.chat = ref->chat.s;
    query.seq = ref->seq;
    query.limit = (uint32_t)limit;
    mesh_arena *arena = mesh_arena_new();
    const Mesh__DeliveryReport *report = cmd_message_lookup_query(lookup, &query, arena);
    size_t n = 0;
    fprintf(to, "%s seq %" PRIu64 ": ", ref->chat.s, ref->seq);
    if (report == NULL || report->n_entries == 0) {
        print_missing(to, report, ref->seq);
    } else {
        print_entry(to, report->entries[0]);
        for (; n < mesh_min(report->n_recipients, limit); n++) {
            print_recipient(to, lookup, ref, report->recipients[n], arena);
        }
        if (report->has_more) {
            fprintf(to, "  Only %zu recipients are shown. To see another, name that recipient.\n", n);
        } else if (n == 0) {
            fputs("  The chat has no other members.\n", to);
        }
    }
    mesh_arena_destroy(&arena);
    return n;
}

/* ---- a sender's messages ---- */

static void print_heading(FILE *to, const cmd_message_lookup *lookup)
{
    const cmd_message_question *question = lookup->question;
    const time_t seconds = question->wall / 1000;
    const size_t total = lookup->n_found + lookup->n_omitted;
    char utc[CMD_POINT_IN_TIME_SIZE], local[64] = "";
    struct tm tm = { 0 };
    tzset();
    localtime_r(&seconds, &tm);
    strftime(local, sizeof local, "%H:%M %Z", &tm);
    fprintf(to, "Found %zu %s from %s within %d minutes of %s (%s on this host).\n", total,
            total == 1 ? "message" : "messages", question->from.s, CMD_MESSAGE_LOOKUP_MINUTES,
            cmd_point_in_time_format(utc, question->wall), local);
    if (lookup->n_omitted > 0) {
        fprintf(to, "Only the %zu nearest to that time are shown.\n", lookup->n_found);
    }
}

/* A user ID may contain any punctuation, so it is formatted as in the log and then quoted for the shell. */
static void print_log_query(FILE *to, const char *user)
{
    const bool is_quoted = strpbrk(user, "\"=\\") != NULL;
    fputs("\nIf the message is not listed, check the time zone, and search the edges' logs for a rejection:\n"
          "  journalctl -u 'parley*' | grep -E 'event=(send_rejected|request_slow|request_log_limited|token_refused) ' "
          "| grep -F ' user=",
          to);
    fputs(is_quoted ? "\"" : "", to);
    for (const char *c = user; *c != '\0'; c++) {
        if (*c == '\'') {
            fputs("'\\'", to);
        } else if (*c == '"' || *c == '\\') {
            fputc('\\', to);
        }
        fputc(*c, to);
    }
    fputs(is_quoted ? "\" '\n" : " '\n", to);
}

static void print_search(FILE *to, cmd_message_lookup *lookup)
{
    cmd_message_lookup_search(lookup);
    print_heading(to, lookup);
    size_t left = RECIPIENTS_MAX;
    for (size_t i = 0; i < lookup->n_found; i++) {
        fputc('\n', to);
        left -= print_message(to, lookup, &lookup->found[i], left / (lookup->n_found - i));
    }
    print_log_query(to, lookup->question->from.s);
}

bool cmd_message_why_print(cmd_user *requests, const cmd_message_question *question, FILE *to)
{
    cmd_message_lookup lookup = { .requests = requests, .question = question };
    if (question->seq != 0) {
        cmd_message_ref ref = { .chat = question->chat, .seq = question->seq };
        print_message(to, &lookup, &ref, RECIPIENTS_MAX);
    } else {
        print_search(to, &lookup);
    }
    if (lookup.problem[0] != '\0') {
        fprintf(to, "\nThis result is incomplete: %s.\n", lookup.problem);
    }
    return lookup.problem[0] == '\0';
}
