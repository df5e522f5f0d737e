/* A simulated device that keeps a copy of a channel's log, following the rules for clients in
 * docs/reference/channel-posts.md. */
#include "tests/random/channel_model.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "mesh/base/num.h"

void channel_log_append(channel_log *log, const Client__Message *m, const char *text)
{
    assert(m->seq == log->head + 1 && m->seq < CHANNEL_ENTRIES && m->ref_seq < m->seq);
    channel_entry *entry = &log->entries[++log->head];
    entry->message_id = m->message_id;
    entry->post = m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT;
    channel_entry *target = entry->post ? entry : &log->entries[m->ref_seq];
    if (m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED) {
        target->deleted = true;
        target->tag[0] = '\0';
    } else if (!target->deleted && (entry->post || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED)) {
        snprintf(target->tag, sizeof target->tag, "%.*s", (int)strcspn(text, "]") + 1, text);
    }
}

static void hear(channel_viewer *v, uint64_t seq)
{
    assert(seq < CHANNEL_ENTRIES);
    v->first_heard[seq] = v->first_heard[seq] ? v->first_heard[seq] : sim_now(v->client->s);
}

static void receive(channel_viewer *v, Client__Message *const *messages, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        hear(v, messages[i]->seq);
        v->wanted = mesh_max(v->wanted, messages[i]->seq);
        if (messages[i]->seq == v->log.head + 1) {
            channel_log_append(&v->log, messages[i], messages[i]->body);
        }
    }
}

static void on_posts(channel_viewer *v, const Client__Posts *posts)
{
    for (size_t i = 0; i < posts->n_messages; i++) {
        if (posts->messages[i]->seq != v->streamed + 1 + i) {
            sim_violation(v->client->s, "channel: %s got the live entry %" PRIu64 " after %" PRIu64, v->client->name,
                          posts->messages[i]->seq, v->streamed + i);
        }
    }
    receive(v, posts->messages, posts->n_messages);
    hear(v, posts->last_seq);
    v->streamed = posts->last_seq;
    v->wanted = mesh_max(v->wanted, posts->last_seq);
}

/* Handles an inbox item, which is a chat entry or a channel notice. A notice only reports the channel's last seq, and
 * the device fetches no posts for it. A subscriber's copy of the chat therefore depends on live delivery alone. */
static void on_inbox(channel_viewer *v, Client__Message *m)
{
    if (m->notice) {
        hear(v, m->notice->last_seq);
    } else {
        receive(v, &m, 1);
    }
    bool roster = m->notice && m->notice->reason == CLIENT__NOTICE_REASON__NOTICE_REASON_ROSTER;
    if (v->focused && (roster || m->kind == CLIENT__ENTRY_KIND__ENTRY_KIND_RULES)) {
        channel_viewer_focus(v, true);
    }
}

static void fetch_gap(channel_viewer *v)
{
    if (v->wanted > v->log.head && (!v->fetch || v->fetch->state != OP_WAITING)) {
        sim_op *op = sim_history(v->client, v->chat, 0, v->log.head, v->log.head == 0, 200);
        op->keep = true;
        v->fetch = op;
        v->wanted = 0; /* so that a denied history request is not repeated */
    }
}

static void observe(void *observer, const Client__Event *e)
{
    channel_viewer *v = observer;
    if (e->body_case == CLIENT__EVENT__BODY_WELCOME && v->focused) {
        channel_viewer_focus(v, true);
    } else if (e->body_case == CLIENT__EVENT__BODY_POSTS) {
        on_posts(v, e->posts);
    } else if (e->body_case == CLIENT__EVENT__BODY_MESSAGE) {
        on_inbox(v, e->message);
    } else if (e->body_case == CLIENT__EVENT__BODY_PAGE) {
        if (e->page->oldest_available > v->log.head + 1) { /* the entries in between have expired */
            v->log.head = e->page->oldest_available - 1;
        }
        receive(v, e->page->messages, e->page->n_messages);
        v->wanted = mesh_max(v->wanted, e->page->has_more ? e->page->last_seq : 0);
    }
    fetch_gap(v);
}

void channel_viewer_focus(channel_viewer *v, bool on)
{
    v->focused = on;
    if (v->client->state >= SIM_WELCOME) {
        sim_focus(v->client, v->chat, on);
    }
}

void channel_viewer_start(channel_viewer *v, sim_client *c, const char *chat)
{
    v->client = c;
    v->chat = chat;
    c->observe = observe;
    c->observer = v;
}
