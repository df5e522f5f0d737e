/* Tests contacts, presence visibility and status at the edge: the resulting mesh messages and client events. */
#include "tests/fixtures/edge/edge.h"

#include "edge/session/core_state.h"
#include "mesh/msg/content_check.h"
#include "mesh/version.h"

static char *borrowed(const char *s)
{
    return (char *)(uintptr_t)s;
}

/* Sends the request, completes it, and returns the StateSet that went to the user's store. */
static const Mesh__StateSet *request_change(world *w, edge_session_id id, const char *frame)
{
    send_json(w, id, "{\"id\":5,\"type\":%s}", frame);
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_STATE_SET);
    assert_string_equal(msg->key, "default/alice");
    assert_string_equal(msg->state_set->user, "default/alice");
    done(w, msg->corr);
    assert_string_equal(read_output(w, id), "{\"type\":\"done\",\"id\":5}\n");
    return msg->state_set;
}

EDGE_TEST(contacts_go_to_the_users_store)
{
    world *w = *state;
    edge_session_id id = login(w);
    const Mesh__StateSet *set = request_change(w, id, "\"contact.add\",\"user\":\"bob\",\"name\":\"Bobby\"");
    assert_int_equal(set->op, MESH__STATE_OP__STATE_CONTACT);
    assert_string_equal(set->person, "default/bob");
    assert_string_equal(set->name, "Bobby");
    assert_int_equal(set->number, 1);
    set = request_change(w, id, "\"contact.remove\",\"user\":\"bob\"");
    assert_int_equal(set->op, MESH__STATE_OP__STATE_CONTACT);
    assert_int_equal(set->number, 0);
}

EDGE_TEST(contacts_are_listed)
{
    world *w = *state;
    edge_session_id id = login(w);
    send_json(w, id, "{\"id\":5,\"type\":\"contacts\",\"after\":\"al\",\"limit\":7}");
    const Mesh__Msg *msg = edge_only(w, ROUTER1, MESH__MSG__BODY_CONTACTS);
    assert_string_equal(msg->key, "default/alice");
    assert_string_equal(msg->contacts->after, "default/al");
    assert_int_equal(msg->contacts->limit, 7);
    Mesh__Contact people[2] = { MESH__CONTACT__INIT, MESH__CONTACT__INIT };
    Mesh__Contact *all[2] = { &people[0], &people[1] };
    people[0].user = borrowed("default/bob");
    people[0].name = borrowed("Bobby");
    people[1].user = borrowed("default/eve");
    Mesh__ContactList list = MESH__CONTACT_LIST__INIT;
    list.n_contacts = 2;
    list.contacts = all;
    list.has_more = true;
    MESH_MSG(reply, CONTACT_LIST, contact_list, &list);
    answer(w, ROUTER1, msg->corr, &reply);
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"contacts\",\"id\":5,\"contacts\":[{\"user\":\"bob\",\"name\":\"Bobby\"},"
                        "{\"user\":\"eve\"}],\"has_more\":true}\n");
}

EDGE_TEST(audience_and_status_go_to_the_users_store)
{
    world *w = *state;
    edge_session_id id = login(w);
    const Mesh__StateSet *set =
        request_change(w, id,
                       "\"audience\",\"online\":{\"to\":\"contacts\",\"except\":[\"eve\",\"dan\","
                       "\"eve\"]}");
    assert_int_equal(set->op, MESH__STATE_OP__STATE_AUDIENCE);
    assert_int_equal(set->audience->online->to, MESH__CIRCLE__CIRCLE_CONTACTS);
    assert_int_equal(set->audience->online->n_except, 2); /* sorted, without duplicates */
    assert_string_equal(set->audience->online->except[0], "default/dan");
    assert_string_equal(set->audience->online->except[1], "default/eve");
    assert_int_equal(set->audience->last_seen->to, MESH__CIRCLE__CIRCLE_KNOWN);
    set = request_change(w, id, "\"status\",\"show\":\"busy\",\"text\":\"at lunch\",\"until_ms\":77");
    assert_int_equal(set->op, MESH__STATE_OP__STATE_STATUS);
    assert_int_equal(set->status->show, MESH__STATUS_SHOW__STATUS_BUSY);
    assert_string_equal(set->status->text, "at lunch");
    assert_int_equal(set->status->until_ms, 77);
}

/* ---- the state feed ---- */

static void send_update(world *w, edge_session_id id, uint64_t state_seq, Mesh__StateItem *item)
{
    Mesh__StateNews n = MESH__STATE_NEWS__INIT;
    item->state_seq = n.head = state_seq;
    n.user = borrowed("default/alice");
    n.era = ERA;
    n.before = state_seq - 1;
    n.items = &item;
    n.n_items = 1;
    n.sessions = &id;
    n.n_sessions = 1;
    MESH_MSG(msg, STATE_NEWS, state_news, &n);
    feed_mesh(w, ROUTER1, &msg);
}

EDGE_TEST(changes_are_sent_as_state_events)
{
    world *w = *state;
    edge_session_id id = open_socket(w, EDGE_JSON, w->token);
    send_json(w, id,
              "{\"type\":\"hello\",\"id\":1,\"device\":\"new\",\"features\":[\"state\"],\"cursor\":{\"era\":\"" ERA_TEXT
              "\"}}");
    attached(w, ROUTER1, (attached_as){ 0 });
    read_output(w, id);
    Mesh__StateItem item = MESH__STATE_ITEM__INIT;
    Mesh__Contact contact = MESH__CONTACT__INIT;
    contact.user = borrowed("default/bob");
    contact.off = true;
    item.contact = &contact;
    send_update(w, id, 1, &item);
    assert_string_equal(read_output(w, id), "{\"type\":\"state\",\"era\":\"" ERA_TEXT
                                            "\",\"state_seq\":1,\"contacts\":[{\"user\":\"bob\",\"off\":true}]}\n");
    Mesh__Audience audience = MESH__AUDIENCE__INIT;
    Mesh__Shown online = MESH__SHOWN__INIT;
    char *except[] = { borrowed("default/eve") };
    online.to = MESH__CIRCLE__CIRCLE_CONTACTS;
    online.except = except;
    online.n_except = 1;
    audience.online = &online;
    item.contact = NULL;
    item.audience = &audience;
    send_update(w, id, 2, &item);
    assert_string_equal(read_output(w, id),
                        "{\"type\":\"state\",\"era\":\"" ERA_TEXT "\",\"state_seq\":2,\"audience\":{\"online\":"
                        "{\"to\":\"contacts\",\"except\":[\"eve\"]},\"last_seen\":{\"to\":\"known\"}}}\n");
    Mesh__Status status = MESH__STATUS__INIT;
    status.show = MESH__STATUS_SHOW__STATUS_AWAY;
    status.since_ms = 5;
    item.audience = NULL;
    item.status = &status;
    send_update(w, id, 3, &item);
    assert_string_equal(read_output(w, id), "{\"type\":\"state\",\"era\":\"" ERA_TEXT
                                            "\",\"state_seq\":3,\"status\":{\"show\":\"away\"}}\n");
}

/* A user who hides their last seen time may not see other users' last seen times. The edge must therefore track this
 * setting, even if the client did not request the `state` feature. */
EDGE_TEST(edge_tracks_whether_the_user_hides_last_seen)
{
    world *w = *state;
    edge_session_id id = login(w);
    const edge_session *s = mesh_table_get(w->core->sessions, mesh_table_u64(&id));
    Mesh__StateItem item = MESH__STATE_ITEM__INIT;
    Mesh__Audience audience = MESH__AUDIENCE__INIT;
    Mesh__Shown last_seen = MESH__SHOWN__INIT;
    assert_false(s->hides_last_seen);
    last_seen.to = MESH__CIRCLE__CIRCLE_NOBODY;
    audience.last_seen = &last_seen;
    item.audience = &audience;
    send_update(w, id, 5, &item);
    assert_true(s->hides_last_seen);
    last_seen.to = MESH__CIRCLE__CIRCLE_CONTACTS;
    send_update(w, id, 4, &item); /* an outdated update is ignored */
    assert_true(s->hides_last_seen);
    send_update(w, id, 6, &item);
    assert_false(s->hides_last_seen);
    assert_string_equal(read_output(w, id), "");
}

EDGE_TEST(a_status_passes_on_only_its_changed_fields)
{
    static const char frame[] = "\"status\",\"show\":\"busy\",\"text\":\"known\",\"changed\":[\"show\"]";
    world *w = *state;
    edge_session_id id = login(w);
    const Mesh__StateSet *set = request_change(w, id, frame);
    assert_true(set->changed->show);
    assert_false(set->changed->text);
    assert_string_equal(set->status->text, "");
}

/* ---- invalid input ---- */

static void assert_rejected(world *w, edge_session_id id, const char *frame)
{
    send_json(w, id, "{\"id\":5,\"type\":%s}", frame);
    assert_error(w, id, 5, FAULT_INVALID);
    assert_mesh_idle(w);
}

EDGE_TEST(invalid_contact_requests_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    assert_rejected(w, id, "\"contact.add\"");
    assert_rejected(w, id, "\"contact.add\",\"user\":\"alice\"");
    assert_rejected(w, id, "\"contact.add\",\"user\":\"b ob\"");
    assert_rejected(w, id, "\"contact.add\",\"user\":\"bob\",\"name\":\"a\\nb\"");
    assert_rejected(
        w, id,
        "\"contact.add\",\"user\":\"bob\",\"name\":\"12345678901234567890123456789012345678901234567890123456789"
        "012345\"");
    assert_rejected(w, id, "\"contact.remove\",\"user\":\"alice\"");
    assert_rejected(w, id, "\"contacts\",\"after\":\"a b\"");
    assert_rejected(w, id, "\"contacts\",\"limit\":201");
}

EDGE_TEST(invalid_audiences_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    char frame[4096];
    size_t at =
        (size_t)snprintf(frame, sizeof frame, "\"audience\",\"last_seen\":{\"to\":\"nobody\",\"except\":[\"u\"");
    for (int i = 0; i < MESH_EXCEPT_MAX; i++) {
        at += (size_t)snprintf(frame + at, sizeof frame - at, ",\"u%d\"", i);
    }
    snprintf(frame + at, sizeof frame - at, "]}");
    assert_rejected(w, id, frame);
    assert_rejected(w, id, "\"audience\",\"online\":{\"except\":[\"\"]}");
    send_json(w, id, "{\"id\":5,\"type\":\"audience\",\"online\":{\"to\":\"friends\"}}");
    assert_error(w, id, 5, FAULT_INVALID);
    assert_mesh_idle(w);
}

EDGE_TEST(invalid_statuses_are_rejected)
{
    world *w = *state;
    edge_session_id id = login(w);
    char frame[MESH_STATUS_MAX + 64];
    snprintf(frame, sizeof frame, "\"status\",\"text\":\"%0*d\"", MESH_STATUS_MAX + 1, 0);
    assert_rejected(w, id, frame);
    assert_rejected(w, id, "\"status\",\"text\":\"a\\u0007\"");
    send_json(w, id, "{\"id\":5,\"type\":\"status\",\"show\":\"asleep\"}");
    assert_error(w, id, 5, FAULT_INVALID);
    assert_mesh_idle(w);
}
