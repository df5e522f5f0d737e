/* The files of a backup other than its databases (store/recovery/backup.h):
 *
 *   cluster.conf       the config, unchanged
 *   files/NAME         certificates. NAME is the setting that refers to the file, such as edge.tls_cert.
 *   secrets/NAME       all other files of the config. NAME is a setting, hook.WEBHOOK, node.NODE or media.key.
 *   media/             the uploaded files, laid out as in media.dir
 *   cold/              the segments of cold storage, laid out as in cold.dir
 *   contents           one line for each of the above, and for each thing that the backup lacks:
 *                        file <64 hex> PATH     BLAKE2b of the file, and its path in the backup
 *                        missing TEXT
 *                        media                  the server stored uploads in a directory
 *
 * The manifest has the digest of `contents`. Files have mode 0600 and directories 0700. */
#ifndef CMD_CONTENTS_H
#define CMD_CONTENTS_H

#include <stdio.h>

#include "mesh/os/file.h"
#include "store/recovery/backup.h"

#define CMD_CONTENTS_LIST "contents"
#define CMD_CONTENTS_CONF "cluster.conf"
#define CMD_CONTENTS_MEDIA_KEY "secrets/media.key"
#define CMD_CONTENTS_UNREAD_MEDIA "some or all uploaded files" /* start of a `missing` text */
#define CMD_CONTENTS_DAMAGED "missing or damaged" /* its end, if the files are damaged rather than out of reach */
#define CMD_CONTENTS_DRAFT ".part-copy"           /* suffix of a copy in progress */

/* The starts of the `missing` texts about cold storage. A date follows the second. */
#define CMD_CONTENTS_UNREAD_COLD "segments of cold storage"
#define CMD_CONTENTS_COLD_UNTIL "old messages: the bucket cold.s3_url keeps them at least until "
/* The same for uploaded files. */
#define CMD_CONTENTS_MEDIA_UNTIL "uploaded files: they are in the bucket media.s3_url, which keeps them at least until "
#define CMD_CONTENTS_DATE sizeof "2030-01-31"

typedef enum cmd_contents_kind { CMD_CONTENTS_FILE, CMD_CONTENTS_MISSING, CMD_CONTENTS_MEDIA } cmd_contents_kind;

typedef struct cmd_contents_line {
    cmd_contents_kind kind;
    const char *text;   /* a file's path in the backup, or what is missing */
    const char *digest; /* files only */
} cmd_contents_line;

/* Formats a path and returns out. A path that is too long becomes empty, which matches no file. */
char *cmd_contents_path(char out[MESH_FILE_PATH], const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns "files" or "secrets": the directory for the file that a setting refers to. Returns NULL if the setting does
 * not refer to a file. */
const char *cmd_contents_dir_of(const mesh_setting *setting);
/* Formats the UTC date that is `days` from today, and returns out. */
char *cmd_contents_date(char out[CMD_CONTENTS_DATE], int64_t days);

/* Computes the digest of a regular file. Returns false and sets errno on error. */
bool cmd_contents_digest(const char *path, char hex[STORE_BACKUP_HEX]);
/* Copies a regular file. The copy keeps the modification time, because the retention of uploads depends on it. Creates
 * the parent directories of `to` and replaces `to` atomically, but does not sync. Stores the file's digest in `hex`.
 * Sets errno on error. Without `follow`, `from` must not be a symbolic link. Errors: MESH_NOT_FOUND if `from` cannot be
 * read for any reason; MESH_IO if `to` cannot be written. */
mesh_err cmd_contents_copy(const char *from, bool follow, const char *to, char hex[STORE_BACKUP_HEX]);
/* Writes the line of the existing file dir/name to a `contents` file. Returns false and sets errno on error. */
bool cmd_contents_add(FILE *list, const char *dir, const char *name);
/* Syncs the file system that contains dir, which is much faster than syncing many small files. Returns false after
 * printing an error. */
bool cmd_contents_sync(const char *dir);

/* Calls `visit` for each line of dir/contents, and stops when `visit` returns false. Returns false in that case, or
 * after printing an error. */
bool cmd_contents_each(const char *dir, bool (*visit)(void *arg, const cmd_contents_line *line), void *arg);
/* Verifies the `contents` file and every file that it lists. A file that was deleted from secrets/ is only reported as
 * missing, so that the secrets can be kept elsewhere. Prints what is missing. Returns false after printing an error. */
bool cmd_contents_check(const store_backup *backup, const char *dir);
/* Only prints what is missing, for files that need no verification. */
bool cmd_contents_print_missing(const char *dir);
enum { CMD_CONTENTS_LACKS_MEDIA = 1, CMD_CONTENTS_LACKS_COLD = 2 };
/* Prints an error if the backup lacks segments, or uploaded files that were not left out on purpose, and returns the
 * flags for them. Such a backup can still be restored. With `decrypt`, also verifies every block in cold/. */
unsigned cmd_contents_lacks(const store_backup *backup, const char *dir, bool decrypt);

#endif
