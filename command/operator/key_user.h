/* Keeps commands from mistaking a person for the user of an API key (edge/handler/app_user.h), and the reverse. Both
 * checks return false after printing an error, which names the option --app. */
#ifndef CMD_KEY_USER_H
#define CMD_KEY_USER_H

#include "edge/auth/api_keys.h"
#include "mesh/conf/conf.h"

/* Checks that a new key for this tenant or family would not take over an ID that is in use. An ID that belongs to one
 * of `keys`, or did, passes. If the cluster cannot be reached, the check only prints a warning. */
bool cmd_key_user_check_free(const char *dir, const mesh_conf *conf, const edge_api_keys *keys, const char *tenant,
                             const char *user);
/* Checks that `qid` is not reserved in this host's key file. If that is unreadable, the check only prints a warning. */
bool cmd_key_user_check_person(const char *dir, const char *qid);

#endif
