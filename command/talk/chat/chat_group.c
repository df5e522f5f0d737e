/* Group commands of `parley chat`: create, rename and leave a group, and manage its members, roles and rules. */
#include <string.h>

#include "command/talk/chat/chat_priv.h"

/* Maximum number of @user arguments: one more than the group size limit. A list that is too long therefore still
 * exceeds the limit after parsing, and the server rejects it. Otherwise it would be silently truncated here. */
#define USERS_MAX 1001

size_t talk_chat_parse_users(char *text, char **users, size_t max)
{
    size_t n = 0;
    char *first = strchr(text, '@');
    if (!first) {
        return 0;
    }
    char *state = NULL;
    for (char *word = strtok_r(first, " ", &state); word && n < max; word = strtok_r(NULL, " ", &state)) {
        users[n++] = word[0] == '@' ? word + 1 : word;
    }
    *first = '\0';
    for (size_t end = strlen(text); end > 0 && text[end - 1] == ' '; end--) {
        text[end - 1] = '\0';
    }
    return n;
}

bool talk_chat_users_valid(talk_chat *chat, char **users, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (!mesh_id_user_valid(users[i])) {
            talk_chat_fail(chat, "invalid user ID '%s'", users[i]);
            return false;
        }
    }
    return true;
}

static bool create_chat(talk_chat *chat, char *rest, bool channel)
{
    char *users[USERS_MAX];
    size_t n = talk_chat_parse_users(rest, users, USERS_MAX);
    if (!rest[0]) {
        talk_chat_fail(chat, "usage: /%s NAME @user @user ...", channel ? "channel" : "new");
    } else if (talk_chat_users_valid(chat, users, n)) {
        char msg_id[33];
        talk_users_check(chat, users, n);
        client_session_msg_id(chat->session, msg_id);
        Client__ChatCreate create = CLIENT__CHAT_CREATE__INIT;
        create.client_msg_id = msg_id;
        create.name = rest;
        create.channel = channel;
        create.members = users;
        create.n_members = n;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_CREATE;
        r.chat_create = &create;
        talk_chat_request(chat, &r, TALK_PENDING_NEW, rest, msg_id);
    }
    return true;
}

bool talk_chat_do_new(talk_chat *chat, char *rest)
{
    return create_chat(chat, rest, false);
}

bool talk_chat_do_channel(talk_chat *chat, char *rest)
{
    return create_chat(chat, rest, true);
}

/* Parses the @user arguments of a command for the open chat. Returns their count, or 0 after printing an error. */
static size_t parse_members(talk_chat *chat, char *rest, char *users[USERS_MAX], const char *command)
{
    size_t n = talk_chat_parse_users(rest, users, USERS_MAX);
    if (n == 0) {
        talk_chat_fail(chat, "usage: %s @user ...", command);
    }
    return n > 0 && talk_chat_need_open(chat) && talk_chat_users_valid(chat, users, n) ? n : 0;
}

bool talk_chat_do_add(talk_chat *chat, char *rest)
{
    char *users[USERS_MAX];
    char msg_id[33];
    Client__ChatAdd add = CLIENT__CHAT_ADD__INIT;
    add.n_members = parse_members(chat, rest, users, "/add");
    if (add.n_members > 0) {
        talk_users_check(chat, users, add.n_members);
        client_session_msg_id(chat->session, msg_id);
        add.chat = chat->open;
        add.client_msg_id = msg_id;
        add.members = users;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_ADD;
        r.chat_add = &add;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/add", msg_id);
    }
    return true;
}

bool talk_chat_do_remove(talk_chat *chat, char *rest)
{
    char *users[USERS_MAX];
    char msg_id[33];
    Client__ChatRemove remove = CLIENT__CHAT_REMOVE__INIT;
    remove.n_members = parse_members(chat, rest, users, "/remove");
    if (remove.n_members > 0) {
        client_session_msg_id(chat->session, msg_id);
        remove.chat = chat->open;
        remove.client_msg_id = msg_id;
        remove.members = users;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_REMOVE;
        r.chat_remove = &remove;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/remove", msg_id);
    }
    return true;
}

bool talk_chat_do_leave(talk_chat *chat, char *rest)
{
    (void)rest;
    if (talk_chat_need_open(chat)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        Client__ChatLeave leave = CLIENT__CHAT_LEAVE__INIT;
        leave.chat = chat->open;
        leave.client_msg_id = msg_id;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_LEAVE;
        r.chat_leave = &leave;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/leave", msg_id);
        /* Close the chat: a former member cannot write to a group, and writing to a direct chat
         * would rejoin it. */
        talk_chat_set_open(chat, "");
    }
    return true;
}

bool talk_chat_do_rename(talk_chat *chat, char *rest)
{
    if (!rest[0]) {
        talk_chat_fail(chat, "usage: /rename NAME");
    } else if (talk_chat_need_open(chat)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        Client__ChatUpdate update = CLIENT__CHAT_UPDATE__INIT;
        update.chat = chat->open;
        update.client_msg_id = msg_id;
        update.name = rest;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_UPDATE;
        r.chat_update = &update;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/rename", msg_id);
    }
    return true;
}

/* Returns ROLE_NONE if the name is unknown. */
static Client__Role find_role(const char *name)
{
    static const struct {
        const char *name;
        Client__Role role;
    } roles[] = { { "owner", CLIENT__ROLE__ROLE_OWNER },
                  { "admin", CLIENT__ROLE__ROLE_ADMIN },
                  { "member", CLIENT__ROLE__ROLE_MEMBER } };
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
        if (strcmp(roles[i].name, name) == 0) {
            return roles[i].role;
        }
    }
    return CLIENT__ROLE__ROLE_NONE;
}

/* Parses a rule such as "write admin" into `rules`. Returns false if the text is not such a rule. */
static bool parse_role_rule(const char *rest, Client__ChatRules *rules)
{
    const struct {
        const char *word;
        Client__Role *role;
    } all[] = {
        { "write", &rules->post }, { "add", &rules->add }, { "rename", &rules->rename }, { "pin", &rules->pin }
    };
    size_t size = strcspn(rest, " ");
    Client__Role role = rest[size] ? find_role(rest + size + 1) : CLIENT__ROLE__ROLE_NONE;
    size_t i = 0;
    while (i < sizeof all / sizeof *all && (strlen(all[i].word) != size || strncmp(all[i].word, rest, size) != 0)) {
        i++;
    }
    if (i == sizeof all / sizeof *all || role == CLIENT__ROLE__ROLE_NONE) {
        return false;
    }
    *all[i].role = role;
    return true;
}

/* Like parse_role_rule, for the rules `join`, `read`, `grow` and `listed`. */
static bool parse_access_rule(const char *rest, Client__ChatRules *rules)
{
    if (strcmp(rest, "join anyone") == 0 || strcmp(rest, "join members") == 0) {
        rules->join = strstr(rest, "anyone") ? CLIENT__ACCESS__ACCESS_ANYONE : CLIENT__ACCESS__ACCESS_MEMBERS;
    } else if (strcmp(rest, "read anyone") == 0 || strcmp(rest, "read members") == 0) {
        rules->read = strstr(rest, "anyone") ? CLIENT__ACCESS__ACCESS_ANYONE : CLIENT__ACCESS__ACCESS_MEMBERS;
    } else if (strcmp(rest, "grow on") == 0 || strcmp(rest, "grow off") == 0) {
        rules->grow = strstr(rest, "off") ? CLIENT__SWITCH__SWITCH_OFF : CLIENT__SWITCH__SWITCH_ON;
    } else if (strcmp(rest, "listed on") == 0 || strcmp(rest, "listed off") == 0) {
        rules->listed = strstr(rest, "off") ? CLIENT__SWITCH__SWITCH_OFF : CLIENT__SWITCH__SWITCH_ON;
    } else {
        return false;
    }
    return true;
}

bool talk_chat_do_rules(talk_chat *chat, char *rest)
{
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    if (!parse_role_rule(rest, &rules) && !parse_access_rule(rest, &rules)) {
        talk_chat_fail(
            chat,
            "usage: /rules write|add|rename|pin owner|admin|member, join|read anyone|members, or grow|listed on|off");
    } else if (talk_chat_need_open(chat)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        rules.chat = chat->open;
        rules.client_msg_id = msg_id;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_RULES;
        r.chat_rules = &rules;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/rules", msg_id);
    }
    return true;
}

bool talk_chat_do_role(talk_chat *chat, char *rest)
{
    char *end = strchr(rest, ' ');
    Client__ChatRole role = CLIENT__CHAT_ROLE__INIT;
    role.role = end ? find_role(end + 1) : CLIENT__ROLE__ROLE_NONE;
    if (rest[0] != '@' || role.role == CLIENT__ROLE__ROLE_NONE) {
        talk_chat_fail(chat, "usage: /role @user owner|admin|member");
        return true;
    }
    *end = '\0';
    char *user = rest + 1;
    if (talk_chat_need_open(chat) && talk_chat_users_valid(chat, &user, 1)) {
        char msg_id[33];
        client_session_msg_id(chat->session, msg_id);
        role.chat = chat->open;
        role.client_msg_id = msg_id;
        role.user = user;
        Client__Request r = CLIENT__REQUEST__INIT;
        r.body_case = CLIENT__REQUEST__BODY_CHAT_ROLE;
        r.chat_role = &role;
        talk_chat_request(chat, &r, TALK_PENDING_EDIT, "/role", msg_id);
    }
    return true;
}
