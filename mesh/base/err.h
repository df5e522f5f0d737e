/* The error type used throughout the program.
 *
 * Three kinds of failure are kept apart:
 * - A failure of the environment (disk, network, limit) returns a mesh_err.
 * - Invalid input from a peer or client returns MESH_MALFORMED. The message is counted and dropped.
 * - A bug in our own code fails an assert. Asserts are enabled in release builds too.
 *
 * Running out of memory is fatal (mesh/base/alloc.c), so allocation never returns NULL. */
#ifndef MESH_ERR_H
#define MESH_ERR_H

/* A caller must use every mesh_err, or cast it to void. cppcheck cannot parse the attribute, so lint leaves it out. */
#ifndef MESH_NODISCARD
#define MESH_NODISCARD [[nodiscard]]
#endif

typedef enum MESH_NODISCARD mesh_err {
    MESH_OK = 0,
    MESH_AGAIN,       /* no result yet; retry later */
    MESH_FULL,        /* a limit was reached; nothing changed */
    MESH_STALE,       /* the input is older than the current state; nothing changed */
    MESH_MALFORMED,   /* invalid input */
    MESH_NOT_FOUND,   /* does not exist or is not accessible; the caller cannot tell which */
    MESH_DENIED,      /* the object exists, but the operation is not permitted */
    MESH_CONFLICT,    /* the same key already exists with different content */
    MESH_TOO_BIG,     /* exceeds a documented size limit */
    MESH_IO,          /* disk or network failure */
    MESH_CORRUPT,     /* data on disk differs from what was written */
    MESH_NO_SPACE,    /* the disk is full, or its free space is below the configured minimum */
    MESH_CLOSED,      /* the object was closed or its peer disconnected */
    MESH_UNSUPPORTED, /* unsupported version or feature */
    MESH_ERRS
} mesh_err;

/* Returns the lower-case name of err, such as "not_found", for log lines and error messages. The result is static, and
 * never NULL. */
const char *mesh_err_name(mesh_err err);

/* Marks a result that is never safe to ignore, such as that of a durable write, a verification or a decryption. gcc
 * accepts no cast to void for it. */
#define MESH_MUST __attribute__((warn_unused_result))

#endif
