/* The input of fuzz_replicas.c. Each chunk (see fuzz_chunk) is a step, a bitmap of the three stores, and data. A bitmap
 * of 0 selects the leader. */
#ifndef TESTS_FUZZ_REPLICAS_H
#define TESTS_FUZZ_REPLICAS_H

/* With this bit in the bitmap, the stores do not run after the step, so the next write shares its log entry. */
#define FUZZ_REPLICAS_HOLD 8

typedef enum fuzz_replicas_step {
    FUZZ_REPLICAS_ROUTER,   /* the data is a message from the router */
    FUZZ_REPLICAS_OPERATOR, /* a message from the operator */
    FUZZ_REPLICAS_BAD_ROWS, /* a BadRows from the next store */
    FUZZ_REPLICAS_RESULT,   /* a CheckResult, which replaces all later ones of these stores, except for their index */
    FUZZ_REPLICAS_WAIT,     /* one second passes for each byte */
    /* Each of these restarts the stores, and writes a row while they are stopped. */
    FUZZ_REPLICAS_CHECK_ROW,
    FUZZ_REPLICAS_FINDINGS_ROW,
    /* The data is a table's letter, a number N, and a value. That replaces the table's row N, unless it decodes. */
    FUZZ_REPLICAS_SPOIL,
    FUZZ_REPLICAS_STEPS
} fuzz_replicas_step;

#endif
