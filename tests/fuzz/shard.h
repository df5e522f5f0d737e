/* The input of fuzz_shard.c. Its first byte is the number of the shard. Each chunk after it (see fuzz_chunk) is a step
 * and its data. */
#ifndef TESTS_FUZZ_SHARD_H
#define TESTS_FUZZ_SHARD_H

typedef enum fuzz_shard_step {
    FUZZ_SHARD_ROUTER,   /* the data is a message from the router */
    FUZZ_SHARD_OPERATOR, /* a message from the operator */
    FUZZ_SHARD_WAIT,     /* one second passes for each byte */
    FUZZ_SHARD_LOW_DISK, /* the disk is low until the next start */
    FUZZ_SHARD_RESTART,
    /* Each of these stops the store, and writes the data as a row. The next other step starts the store again. */
    FUZZ_SHARD_TENANT_VERSION,
    FUZZ_SHARD_TENANT_BUCKET,
    FUZZ_SHARD_INDEX_FILL,
    FUZZ_SHARD_APPLIED,           /* without an index, it keeps the stored index and term */
    FUZZ_SHARD_SEARCH_CHECKPOINT, /* without a scope, it keeps the stored one */
    FUZZ_SHARD_SEARCH_JOURNAL,
    FUZZ_SHARD_GENERATION,
    FUZZ_SHARD_RECONCILIATION, /* with shard 0 */
    FUZZ_SHARD_RETENTION,      /* of messages */
    /* The same, for an empty row whose key has the chat ID in the data, or that chat's tenant and slot. */
    FUZZ_SHARD_INDEX_KEY,
    FUZZ_SHARD_LISTED_KEY,
    FUZZ_SHARD_STEPS
} fuzz_shard_step;

#endif
