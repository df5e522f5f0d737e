/* The options that name an archive on the command line. Each stands for one of the settings backup.*. */
#ifndef CMD_LOCATION_H
#define CMD_LOCATION_H

#include "mesh/base/buf.h"
#include "mesh/conf/conf.h"

typedef struct cmd_location {
    const char *archive, *key;
    const char *s3_key_file, *s3_credentials, *s3_region, *s3_prefix, *s3_ca_file;
} cmd_location;

/* Rows for a table of cmd_option. */
/* clang-format off */
#define CMD_LOCATION_OPTIONS(location) \
    { "archive", "DIR|URL", "the archive: a directory, or a bucket such as https://bucket.s3.example", &(location).archive }, \
    { "key", "FILE", "file with the archive's key", &(location).key }, \
    { "s3-key-file", "FILE", "file with the bucket's access key ID and secret key, one per line", &(location).s3_key_file }, \
    { "s3-credentials", "SOURCE", "web_identity or container, instead of --s3-key-file", &(location).s3_credentials }, \
    { "s3-region", "REGION", "the bucket's region (default: us-east-1)", &(location).s3_region }, \
    { "s3-prefix", "PREFIX", "prefix of the archive's objects in the bucket", &(location).s3_prefix }, \
    { "s3-ca-file", "FILE", "PEM file with the CA certificates to trust for the bucket", &(location).s3_ca_file }
/* clang-format on */

bool cmd_location_is_given(const cmd_location *location); /* true if any option is */
/* Sets the options that are given in `conf`, and also in `text` (command/node/conf_text.h) unless that is NULL. Paths
 * become absolute, except in `text` for a file beside the config. Returns false after printing an error, also if the
 * resulting settings are incomplete. */
bool cmd_location_apply(const cmd_location *location, mesh_conf *conf, mesh_buf *text);

#endif
