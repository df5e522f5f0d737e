/* `parley chat`: parses the options, picks the token and the device, and starts the shell (shell.h). */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "command/node/account.h"
#include "command/node/args.h"
#include "command/node/data.h"
#include "command/talk/chat/identity.h"
#include "command/talk/chat/shell.h"
#include "mesh/base/rand.h"
#include "mesh/os/loop.h"

/* Builds a session config that resumes at the saved inbox cursor. Each `hello` frame must have a higher attempt number
 * than the previous one. The config therefore starts above the last number saved in the state file or the lock file. */
static client_session_conf session_conf(const talk_state_file *saved, const char *token, const char *device)
{
    static const char *const features[] = { "edits", "state", "requests", "channels", "threads", NULL };
    uint64_t wall = (uint64_t)mesh_clock_now().wall;
    return (client_session_conf){ .token = token,
                                  .device = device,
                                  .software = "parley chat",
                                  .features = features,
                                  .cursor = saved->cursor,
                                  .attempt = wall > saved->attempt ? wall : saved->attempt + 1,
                                  .seed = mesh_rand_seed(),
                                  .in_order = true };
}

int cmd_chat_run(int argc, char **argv)
{
    const char *url = NULL, *port = NULL, *dir = NULL, *token = NULL, *user = NULL, *name = NULL, *device = NULL,
               *state = NULL, *linger = NULL, *json = NULL, *app = NULL, *tenant = NULL, *chat = NULL, *commands = NULL;
    const cmd_option options[] = {
        { "user", "USER", "log in as this user, with a token signed by the key in the data directory", &user },
        { "name", "NAME", "with --user: display name of the user", &name },
        { "tenant", "TENANT", "with --user: tenant that the user belongs to (default: default)", &tenant },
        { "app", NULL, "with --user: add the `app` claim, which is required to act as the user of an API key", &app },
        { "token", "TOKEN", "log in with this token (see `parley token`); @FILE reads the token from a file", &token },
        { "data", "DIR", "cluster data directory, used for its token key and port (default: data)", &dir },
        { "url", "URL", "server URL, ws://HOST[:PORT] or wss://HOST[:PORT] (default: ws://127.0.0.1:8080)", &url },
        { "port", "PORT", "connect to this port on the local host instead of a URL", &port },
        { "device", "ID", "device ID; each concurrent session needs its own (default: terminal, or pipe if piped)",
          &device },
        { "state", "FILE", "save the inbox cursor in this file and resume from it on the next start", &state },
        { "chat", "CHAT", "open this chat, given as an ID, a name or @USER; piped lines are sent to it as text",
          &chat },
        { "commands", NULL, "run piped lines that start with / as commands; use it only for trusted input", &commands },
        { "json", NULL, "read and write protocol frames as JSON lines, for bots (see docs/clients/terminal.md)",
          &json },
        { "linger", "SECONDS", "keep receiving for this long after the end of input (default: 0)", &linger },
        { NULL, NULL, NULL, NULL },
    };
    const cmd_args args = { "parley chat --user USER | --token TOKEN [options]",
                            "Runs the terminal chat client. Type /help in the client for a list of its commands.",
                            options,
                            NULL,
                            0,
                            0 };
    int code;
    int64_t seconds;
    client_url target;
    talk_state_file saved = { .fd = -1, .attempt_fd = -1 };
    if (cmd_args_parse(&args, argc, argv, &code) < 0) {
        return code;
    }
    cmd_account_end(); /* the chat client writes only the caller's own files */
    if ((user == NULL) == (token == NULL)) {
        return cmd_args_fail("exactly one of --user and --token is required (usage: %s)", args.usage);
    }
    if (app != NULL && user == NULL) {
        return cmd_args_fail("--app requires --user; for --token, create the token with `parley token USER --app`");
    }
    if (tenant != NULL && user == NULL) {
        return cmd_args_fail("--tenant requires --user; a token already names its tenant");
    }
    if (json != NULL && (chat != NULL || commands != NULL)) {
        return cmd_args_fail("--json cannot be combined with --chat or --commands");
    }
    if (chat != NULL && chat[0] == '\0') {
        return cmd_args_fail("--chat is empty: give a chat's ID or name, or @USER");
    }
    if (!cmd_args_tenant(tenant)) {
        return CMD_EXIT_USAGE;
    }
    if (user != NULL && !mesh_id_user_valid(user)) {
        return cmd_args_fail("invalid user ID '%s': use " MESH_USER_ID_RULE, user);
    }
    if (device != NULL && !mesh_id_valid(device)) {
        return cmd_args_fail("invalid device ID '%s': use 1 to 64 characters from A-Z a-z 0-9 _ . : -", device);
    }
    if (!cmd_args_int("linger", linger, 0, 0, 1000000, &seconds) ||
        !cmd_data_target(url, port, dir ? dir : "data", &target)) {
        return CMD_EXIT_USAGE;
    }
    /* Otherwise the next file that is opened would become the input, and be sent. */
    if (fcntl(STDIN_FILENO, F_GETFD) < 0 && open("/dev/null", O_RDONLY) != STDIN_FILENO) {
        return cmd_args_fail("standard input is closed; redirect it from /dev/null");
    }
    if (state && !talk_state_file_open(&saved, state)) {
        return 1;
    }
    char *made = app    ? cmd_data_app_token(dir ? dir : "data", user, tenant, name)
                 : user ? cmd_data_token(dir ? dir : "data", user, tenant, name, CMD_TOKEN_TTL_S)
                        : talk_identity_token(token);
    if (!made) {
        return 1;
    }
    talk_device own = { .lock = -1 };
    if (device == NULL) {
        talk_identity_device(&own, user != NULL ? user : made, json || !isatty(STDIN_FILENO) ? "pipe" : "terminal");
    }
    if (state == NULL) {
        talk_state_file_open_attempt(&saved, user != NULL ? user : made, device != NULL ? device : own.id);
    }
    mesh_loop_signals();
    client_session_conf conf = session_conf(&saved, made, device != NULL ? device : own.id);
    const talk_shell_conf shell = { .url = &target,
                                    .session = &conf,
                                    .state = &saved,
                                    .json = json != NULL,
                                    .chat = chat,
                                    .commands = commands != NULL,
                                    .linger = seconds * 1000 };
    code = talk_shell_run(&shell);
    free(made);
    talk_state_file_close(&saved);
    return code;
}
