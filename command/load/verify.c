#include "command/load/verify.h"

#include <stdlib.h>
#include <string.h>

#include "mesh/base/array.h"

void load_verify_init(load_verify *v, uint32_t limit, uint32_t max_devices)
{
    *v = (load_verify){ .limit = limit, .words = (max_devices + 63) / 64 };
}

void load_verify_fini(load_verify *v)
{
    for (uint32_t i = 0; i < v->n_slots; i++) {
        free(v->slots[i]->seen);
        free(v->slots[i]);
    }
    free(v->slots);
}

load_message *load_verify_open(load_verify *v, uint32_t devices)
{
    load_message *m = v->free;
    if (m != NULL) {
        v->free = m->next;
    } else if (v->n_slots == v->limit) {
        return NULL;
    } else {
        MESH_ARRAY_GROW(v->slots, v->n_slots, v->cap, 1024);
        m = mesh_alloc(sizeof *m);
        m->seen = mesh_alloc(v->words * sizeof *m->seen);
        m->slot = v->n_slots;
        v->slots[v->n_slots++] = m;
    }
    *m = (load_message){
        .number = ++v->last_number, .slot = m->slot, .devices = devices, .missing = devices, .seen = m->seen
    };
    memset(m->seen, 0, v->words * sizeof *m->seen);
    v->awaiting_ack++;
    return m;
}

static void free_if_complete(load_verify *v, load_message *m)
{
    if (m->missing == 0 && (m->acked || m->closed)) {
        m->number = 0;
        m->next = v->free;
        v->free = m;
    }
}

/* Records the message's seq. Returns false if an earlier ack or delivery reported a different seq. */
static bool agree_on_seq(load_message *m, uint64_t seq)
{
    m->seq = m->seq != 0 ? m->seq : seq;
    return m->seq == seq;
}

void load_verify_acked(load_verify *v, load_message *m, uint64_t seq)
{
    m->acked = true;
    v->counts.reordered += agree_on_seq(m, seq) ? 0 : 1;
    v->awaiting_ack--;
    v->awaiting_devices += m->missing;
    free_if_complete(v, m);
}

/* The slot is not freed: an earlier attempt may have stored the message, so deliveries can still arrive. */
void load_verify_rejected(load_verify *v, load_message *m)
{
    m->closed = true;
    v->awaiting_ack--;
    v->counts.unacknowledged++;
}

const load_message *load_verify_delivered(load_verify *v, load_delivery delivery, uint64_t *last_seq)
{
    load_message *m = delivery.slot < v->n_slots ? v->slots[delivery.slot] : NULL;
    uint64_t bit = UINT64_C(1) << delivery.device % 64;
    if (m == NULL || m->number == 0 || m->number != delivery.number || delivery.device >= m->devices ||
        (m->seen[delivery.device / 64] & bit) != 0) {
        v->counts.duplicated++;
        return NULL;
    }
    m->seen[delivery.device / 64] |= bit;
    m->missing--;
    v->awaiting_devices -= m->acked && !m->closed ? 1 : 0;
    v->counts.reordered += agree_on_seq(m, delivery.seq) && delivery.seq > *last_seq ? 0 : 1;
    *last_seq = delivery.seq > *last_seq ? delivery.seq : *last_seq;
    free_if_complete(v, m);
    return m->closed ? NULL : m;
}

load_verify_counts load_verify_close(load_verify *v)
{
    load_verify_counts counts = v->counts;
    counts.lost = v->awaiting_devices;
    counts.unacknowledged += v->awaiting_ack;
    for (uint32_t i = 0; i < v->n_slots; i++) {
        v->slots[i]->closed = true;
    }
    v->counts = (load_verify_counts){ 0 };
    v->awaiting_ack = 0;
    v->awaiting_devices = 0;
    return counts;
}
