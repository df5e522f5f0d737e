/* The input of fuzz_cold_history.c. Each chunk is a step: its number, three bytes A, B and C, and a text. The chat has
 * four members, and A's two low bits select the one who acts. */
#ifndef TESTS_FUZZ_COLD_HISTORY_H
#define TESTS_FUZZ_COLD_HISTORY_H

typedef enum fuzz_history_step {
    /* Sends the text after the first line, C * C * C ms after the previous message. The first line is the ID. Without
     * one, the ID is a ULID whose time differs by (B - 128) * 5 s. Bit 2 of A adds a file. */
    FUZZ_HISTORY_SEND,
    FUZZ_HISTORY_FILL,    /* repeats that with ULIDs until a block of the search index is full */
    FUZZ_HISTORY_RETRY,   /* repeats the request of the message at 256 * B + C */
    FUZZ_HISTORY_EDIT,    /* replaces the text of that message */
    FUZZ_HISTORY_INDEX,   /* builds the missing filters */
    FUZZ_HISTORY_OFFLOAD, /* offloads A % 128 + 1 entries, from 256 * B + C on */
    FUZZ_HISTORY_PACK,    /* offloads A % 4 + 1 filters, from that of block B on */
    FUZZ_HISTORY_ALTER,   /* replaces filter A in upload B, if that is a pack, with the text */
    FUZZ_HISTORY_RECALL,  /* recalls upload B; if A is odd, a pack counts as lost */
    /* Searches for the first line, without the words of the second. Bit 2 of A asks for a file, and bit 3 for the
     * member as sender. The higher bits are the limit. The messages at 2 * B and 2 * C give the range of times. */
    FUZZ_HISTORY_SEARCH,
    FUZZ_HISTORY_EXPORT,   /* reads the history as the member's export does */
    FUZZ_HISTORY_FINALIZE, /* raises the shard from feature level 12 */
    FUZZ_HISTORY_STEPS
} fuzz_history_step;

#endif
