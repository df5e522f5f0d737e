/* The input of fuzz_restore.c. Each chunk (see fuzz_chunk) is a byte that selects a row, and the row's value. */
#ifndef TESTS_FUZZ_RESTORE_H
#define TESTS_FUZZ_RESTORE_H

typedef enum fuzz_restore_row {
    /* Shard 0 has a chat. */
    FUZZ_RESTORE_APPLIED_0,
    FUZZ_RESTORE_CHAT,
    FUZZ_RESTORE_MEMBER,
    FUZZ_RESTORE_ENTRY, /* with the next seq */
    /* Shard 1 has the chat's member. */
    FUZZ_RESTORE_APPLIED_1,
    FUZZ_RESTORE_USER,
    FUZZ_RESTORE_USER_CHAT,
    FUZZ_RESTORE_STATE,
    FUZZ_RESTORE_ROWS
} fuzz_restore_row;

#endif
