/* Queues HTTP requests and WebSocket messages whose token has an unknown signing key, while the edge fetches the
 * identity provider's keys (the JWK Set). */
#include "edge/core/key_wait.h"

#include <stdlib.h>
#include <string.h>

#include "edge/limit/auth_throttle.h"
#include "edge/session/core_state.h"
#include "mesh/base/alloc.h"

typedef struct held {
    TAILQ_ENTRY(held) link;
    edge_api_request call; /* for a WebSocket message, `caller` is 0 and only `body` is set */
    edge_session_id session;
    /* True if this input arrived while a key fetch was already running. That fetch may have started before the provider
     * published the token's key. */
    bool late;
    size_t size;
    uint8_t bytes[];
} held;

struct edge_key_wait {
    TAILQ_HEAD(, held) queue;
    size_t n, bytes;
    mesh_ms until;
    edge_key_fetch fetch;
    bool releasing;
};

void edge_key_wait_init(edge_core *core)
{
    core->key_wait = mesh_alloc(sizeof *core->key_wait);
    TAILQ_INIT(&core->key_wait->queue);
}

static void drop(struct edge_key_wait *wait, held *h)
{
    TAILQ_REMOVE(&wait->queue, h, link);
    wait->n--;
    wait->bytes -= h->size;
    free(h);
}

void edge_key_wait_fini(edge_core *core)
{
    for (held *h = TAILQ_FIRST(&core->key_wait->queue), *next; h != NULL; h = next) {
        next = TAILQ_NEXT(h, link);
        free(h);
    }
    free(core->key_wait);
}

void edge_key_wait_set_fetch(edge_core *core, edge_key_fetch fetch)
{
    core->key_wait->fetch = fetch;
}

bool edge_key_wait_is_open(const edge_core *core)
{
    return core->key_wait->fetch != EDGE_KEY_FETCH_NONE && !core->key_wait->releasing && !core->draining;
}

static mesh_slice copy(held *h, mesh_slice from)
{
    uint8_t *to = h->bytes + h->size;
    if (from.size > 0) {
        memcpy(to, from.data, from.size);
    }
    h->size += from.size;
    return (mesh_slice){ to, from.size };
}

static bool hold(const mesh_turn *turn, edge_core *core, const edge_api_request *call, edge_session_id session)
{
    struct edge_key_wait *wait = core->key_wait;
    size_t size = call->name.size + call->query.size + call->token.size + call->last_event.size + call->body.size;
    if (wait->n >= EDGE_KEY_WAIT_MAX || wait->bytes + size > EDGE_KEY_WAIT_BYTES_MAX) {
        return false;
    }
    held *h = mesh_alloc(sizeof *h + size);
    h->call = *call;
    h->call.name = copy(h, call->name);
    h->call.query = copy(h, call->query);
    h->call.token = copy(h, call->token);
    h->call.last_event = copy(h, call->last_event);
    h->call.body = copy(h, call->body);
    h->session = session;
    h->late = wait->fetch == EDGE_KEY_FETCH_RUNNING;
    core->key_missing = core->key_missing || !h->late;
    if (wait->n++ == 0) {
        wait->until = turn->now.mono + EDGE_KEY_WAIT_MS;
    }
    wait->bytes += size;
    TAILQ_INSERT_TAIL(&wait->queue, h, link);
    return true;
}

static bool has_to_wait(const mesh_turn *turn, const edge_core *core, uint64_t address, const char *token)
{
    return token != NULL && edge_key_wait_is_open(core) && edge_auth_throttle_allows(core, address, token, turn->now) &&
           edge_jwt_needs_new_key(&core->token_rules, token, turn->now.wall);
}

bool edge_key_wait_hold_call(const mesh_turn *turn, edge_core *core, const edge_api_request *call, const char *token)
{
    return has_to_wait(turn, core, call->address, token) && hold(turn, core, call, 0);
}

bool edge_key_wait_hold_first(const mesh_turn *turn, edge_core *core, edge_session *s, const Client__Request *first,
                              mesh_slice frames)
{
    const char *token = NULL;
    if (first->body_case == CLIENT__REQUEST__BODY_HELLO && s->state == EDGE_HELLO) {
        token = first->hello->token[0] != '\0' ? first->hello->token : s->token;
    } else if (first->body_case == CLIENT__REQUEST__BODY_REFRESH && s->state != EDGE_HELLO) {
        token = first->refresh->token;
    }
    s->waits_for_key = s->web == NULL && has_to_wait(turn, core, s->address, token) &&
                       hold(turn, core, &(edge_api_request){ .body = frames }, s->id);
    return s->waits_for_key;
}

void edge_key_wait_hold_more(const mesh_turn *turn, edge_core *core, edge_session *s, mesh_slice frames)
{
    if (s->state != EDGE_CLOSED && !hold(turn, core, &(edge_api_request){ .body = frames }, s->id)) {
        edge_session_close(turn, core, s, EDGE_CLOSE_FLOOD);
    }
}

void edge_key_wait_forget(edge_core *core, uint64_t caller)
{
    held *h = TAILQ_FIRST(&core->key_wait->queue);
    while (h != NULL && h->call.caller != caller) {
        h = TAILQ_NEXT(h, link);
    }
    if (h != NULL) {
        drop(core->key_wait, h);
    }
}

mesh_ms edge_key_wait_turn(const mesh_turn *turn, edge_core *core, edge_key_wait_release *release)
{
    struct edge_key_wait *wait = core->key_wait;
    if (wait->n > 0 && wait->fetch == EDGE_KEY_FETCH_RUNNING && turn->now.mono < wait->until && !core->draining) {
        return wait->until;
    }
    wait->releasing = true;
    for (held *h = TAILQ_FIRST(&wait->queue), *next; h != NULL; h = next) {
        next = TAILQ_NEXT(h, link);
        bool key_missing = core->key_missing;
        release(turn, core, &h->call, h->session);
        /* If the token's signing key is still unknown, `release` sets key_missing to trigger another key fetch. That
         * helps only if the input arrived during the last fetch (`late`), because that fetch may predate the key. For
         * all other input, another fetch would not find the key either, so restore key_missing. */
        if (!h->late) {
            core->key_missing = key_missing;
        }
        drop(wait, h);
    }
    wait->releasing = false;
    return MESH_NEVER;
}
