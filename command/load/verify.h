/* Verifies that each acknowledged message arrives at each device once, in the order of its chat.
 *
 * A message occupies a slot in a table until it is acknowledged and has reached all of its devices. Memory use
 * therefore depends on the backlog, not on the length of the test.
 *
 * The verifier numbers the messages itself instead of identifying them by the server's seq. It can therefore detect a
 * message that was stored twice, and an acknowledged message whose seq was reused after a failover. */
#ifndef CMD_LOAD_VERIFY_H
#define CMD_LOAD_VERIFY_H

#include <stdbool.h>
#include <stdint.h>

typedef struct load_message {
    uint64_t number; /* 1, 2, 3 ...; 0 if the slot is free */
    uint64_t seq;    /* from the first ack or delivery; 0 before that */
    uint32_t slot;
    uint32_t devices, missing; /* the devices that must receive the message, and how many of them have not */
    bool acked;
    bool closed;    /* rejected, or given up by load_verify_close */
    uint64_t *seen; /* one bit per device */
    /* The remaining fields belong to the caller, while the slot is in use. */
    struct load_message *next;
    uint64_t due_us, request;
    uint32_t chat, sender;
} load_message;

typedef struct load_verify_counts {
    uint64_t lost, duplicated, reordered; /* deliveries */
    uint64_t unacknowledged;              /* messages */
} load_verify_counts;

typedef struct load_verify {
    load_message **slots, *free;
    uint32_t n_slots, cap, limit, words;
    uint64_t last_number;
    uint64_t awaiting_ack;     /* messages that are neither acked nor closed */
    uint64_t awaiting_devices; /* outstanding deliveries of messages that are acked and not closed */
    load_verify_counts counts;
} load_verify;

/* Tracks at most `limit` messages at a time, each with at most max_devices devices. */
void load_verify_init(load_verify *v, uint32_t limit, uint32_t max_devices);
void load_verify_fini(load_verify *v);

/* Starts tracking a message. Returns NULL if all slots are in use. */
load_message *load_verify_open(load_verify *v, uint32_t devices);
/* These two functions record the server's response to a tracked message. Make at most one such call per message. After
 * load_verify_acked, the slot `m` may be reused for another message. */
void load_verify_acked(load_verify *v, load_message *m, uint64_t seq);
void load_verify_rejected(load_verify *v, load_message *m);

typedef struct load_delivery {
    uint64_t slot, number, seq;
    uint32_t device; /* the device's position in the chat, below load_message.devices */
} load_delivery;

/* Records a delivery. *last_seq is the highest seq that this device has received in this chat. Returns the message,
 * which is valid until the next load_verify_open. Returns NULL if the message is closed or the delivery is a
 * duplicate. */
const load_message *load_verify_delivered(load_verify *v, load_delivery delivery, uint64_t *last_seq);

/* Gives up on all open messages, counting them as lost or unacknowledged. Returns the counts since the last call. */
load_verify_counts load_verify_close(load_verify *v);

#endif
