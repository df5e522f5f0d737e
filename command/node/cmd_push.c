/* `parley push keys` generates a Web Push (VAPID) key. `parley push check` verifies the configured push credentials
 * (see push/check.c). */
#include "command/node/cmd_push.h"
#include "command/node/account.h"

#include <stdio.h>

#include "command/node/args.h"
#include "command/node/data.h"
#include "mesh/os/log.h"
#include "mesh/os/loop.h"
#include "push/check.h"
#include "push/web_keys.h"

int cmd_push_keys(int argc, char **argv)
{
    const char *path = NULL;
    const cmd_option options[] = { { NULL, NULL, NULL, NULL } };
    const cmd_args args = {
        "parley push keys FILE",
        "Generates a VAPID key for Web Push and UnifiedPush, saves it in FILE and prints the public key.\n"
        "If FILE exists, the new key is added first. Older keys are kept for the devices that registered with them.",
        options,
        &path,
        1,
        1
    };
    int code;
    push_web_keys keys = { .n = 0 };
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    cmd_account_begin(path);
    const char *wrong = push_web_keys_add(path, &keys);
    if (wrong) {
        cmd_args_fail("%s: %s", path, wrong);
    } else {
        printf("%s\n", keys.list[0].text);
        (void)fprintf(stderr,
                      "%s contains %zu %s. In the config, set push.web_key_file to this file and push.web_public_key "
                      "to the key printed above.\n",
                      path, keys.n, keys.n == 1 ? "key" : "keys");
    }
    push_web_keys_fini(&keys);
    return wrong ? 1 : 0;
}

int cmd_push_check(int argc, char **argv)
{
    const char *dir = "data";
    const cmd_option options[] = {
        { "data", "DIR", "cluster data directory (default: data)", &dir },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = {
        "parley push check [--data DIR]",
        "Verifies that Apple (APNs) and Firebase (FCM) accept the configured credentials. No device is notified.",
        options,
        NULL,
        0,
        0
    };
    int code;
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    mesh_conf *conf = cmd_data_conf_of(dir);
    if (!conf) {
        return 1;
    }
    mesh_loop_signals();
    int wrong = push_check_run(conf, stdout);
    mesh_conf_destroy(&conf);
    if (wrong < 0) {
        cmd_args_fail("no push credentials are configured (see the push section of `parley config defaults`)");
    }
    return wrong == 0 ? 0 : 1;
}
