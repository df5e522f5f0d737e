/* What fuzz_archive.c and its seeds share.
 *
 * An input is the byte of a command, followed by chunks (fuzz_chunk). Each chunk is an object of the archive: its name,
 * a space, and its plain bytes (store/archive/object.h). The target seals them, unless the name starts with "!". */
#ifndef TESTS_FUZZ_ARCHIVE_H
#define TESTS_FUZZ_ARCHIVE_H

typedef enum fuzz_archive_command {
    FUZZ_ARCHIVE_RESUME, /* finds the position at which an archiver continues */
    FUZZ_ARCHIVE_LIST,
    FUZZ_ARCHIVE_CHECK,
    FUZZ_ARCHIVE_RESTORE,
    FUZZ_ARCHIVE_RESTORE_AT, /* to FUZZ_ARCHIVE_CUT_MS */
    FUZZ_ARCHIVE_COMMANDS
} fuzz_archive_command;

#define FUZZ_ARCHIVE_CUT_MS 1700000000000

#endif
