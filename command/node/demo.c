/* The content of the demo. Ann and Bob, who get the login links, have no direct chat with each other, because the
 * manual's samples create that chat and show its first messages. */
#include "command/node/demo.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "command/node/data.h"
#include "command/node/demo_client.h"
#include "mesh/os/file.h"
#include "mesh/os/loop.h"

#define PHOTO_TYPE "image/jpeg"
#define PHOTO_WIDTH 960
#define PHOTO_HEIGHT 480

extern const uint8_t cmd_demo_photo[];
extern const uint32_t cmd_demo_photo_size;
__asm__(".section .rodata\n"
        ".global cmd_demo_photo, cmd_demo_photo_size\n"
        "cmd_demo_photo:\n"
        ".incbin \"command/node/demo_photo.jpg\"\n"
        ".Lphoto_end:\n"
        ".balign 4\n"
        "cmd_demo_photo_size:\n"
        ".int .Lphoto_end - cmd_demo_photo\n"
        ".previous\n");

/* ---- actions in the current chat; those that send a message return its seq ---- */

static int say(cmd_demo_client *c, const char *user, const char *body)
{
    return cmd_demo_client_call(c, user, "send", "{ss}", "body", body);
}

static void reply_in_thread(cmd_demo_client *c, const char *user, int root, const char *body)
{
    cmd_demo_client_call(c, user, "send", "{ss si sb}", "body", body, "reply_to", root, "thread_only", true);
}

static int send_photo(cmd_demo_client *c, const char *user, const char *caption)
{
    char *ref = cmd_demo_client_upload(c, user, PHOTO_TYPE, (mesh_slice){ cmd_demo_photo, cmd_demo_photo_size });
    if (ref == NULL) {
        return say(c, user, caption);
    }
    const int seq = cmd_demo_client_call(c, user, "send", "{ss s[{ss ss ss si si si}]}", "body", caption, "attachments",
                                         "ref", ref, "name", "lake.jpg", "content_type", PHOTO_TYPE, "size",
                                         (int)cmd_demo_photo_size, "width", PHOTO_WIDTH, "height", PHOTO_HEIGHT);
    free(ref);
    return seq;
}

static void react(cmd_demo_client *c, const char *user, int seq, const char *reaction)
{
    cmd_demo_client_call(c, user, "message.react", "{si ss}", "seq", seq, "reaction", reaction);
}

static void mark_read(cmd_demo_client *c, const char *user, int seq)
{
    cmd_demo_client_call(c, user, "read", "{si}", "seq", seq);
}

/* ---- the content ---- */

static void add_profiles(cmd_demo_client *c)
{
    static const struct {
        const char *id, *name;
    } users[] = {
        { "ann", "Ann Lee" },   { "bob", "Bob Okafor" }, { "carla", "Carla Ruiz" },
        { "dev", "Dev Patel" }, { "emma", "Emma Berg" },
    };
    for (size_t i = 0; i < sizeof users / sizeof *users; i++) {
        cmd_demo_client_call(c, users[i].id, "profile", "{ss}", "name", users[i].name);
    }
}

/* Ann and Bob can find this room in the directory, and join it. */
static void add_listed_room(cmd_demo_client *c)
{
    cmd_demo_client_create_chat(c, "emma", "{ss s[ss]}", "name", "Book club", "members", "carla", "dev");
    cmd_demo_client_call(c, "emma", "chat.rules", "{ss ss}", "join", "anyone", "listed", "on");
    say(c, "emma", "Welcome! This room is listed, so anyone can find it and join.");
    say(c, "carla", "This month we are reading *The Time Machine*.");
}

static void add_direct_chats(cmd_demo_client *c)
{
    cmd_demo_client_create_chat(c, "ann", "{ss s[s]}", "kind", "direct", "members", "dev");
    say(c, "ann", "Can you review my pull request?");
    mark_read(c, "dev", say(c, "ann", "It only changes `retry()`."));
    mark_read(c, "ann", say(c, "dev", "Done, it looks good to me."));

    cmd_demo_client_create_chat(c, "bob", "{ss s[s]}", "kind", "direct", "members", "dev");
    say(c, "bob", "Do you still have room in your car?");
    say(c, "dev", "Yes, two seats. I can pick you up at 8.");

    cmd_demo_client_create_chat(c, "ann", "{ss s[s]}", "kind", "direct", "members", "carla");
    say(c, "ann", "Do you have the new mockups?");
    say(c, "carla", "I’ll send them after lunch.");
}

static void add_poll(cmd_demo_client *c)
{
    const char *body = "What shall we do on Saturday?\n1️⃣ Hike to the ridge\n2️⃣ Rent canoes";
    const int poll = cmd_demo_client_call(c, "dev", "send", "{ss s{si}}", "body", body, "poll", "options", 2);
    react(c, "carla", poll, "1️⃣");
    react(c, "dev", poll, "1️⃣");
    react(c, "emma", poll, "2️⃣");
}

static void add_group(cmd_demo_client *c)
{
    cmd_demo_client_create_chat(c, "ann", "{ss s[ssss] s{ss}}", "name", "Team trip", "members", "bob", "carla", "dev",
                                "emma", "metadata", "topic", "Two days at the lake");
    const int plan = say(c, "ann", "The cabin is booked! We leave on **Friday at 8**.");
    cmd_demo_client_call(c, "ann", "message.pin", "{si}", "seq", plan);

    const int photo = send_photo(c, "carla", "The view from the porch");
    react(c, "ann", photo, "❤️");
    react(c, "emma", photo, "❤️");
    react(c, "dev", photo, "🎉");
    reply_in_thread(c, "bob", photo, "Is the water warm enough to swim?");
    reply_in_thread(c, "carla", photo, "It was 19 °C last week.");
    reply_in_thread(c, "bob", photo, "Then I’m in.");

    add_poll(c);
    const int last = say(c, "ann", "I’ll bring the coffee ☕");
    mark_read(c, "carla", last);
    mark_read(c, "dev", last);
}

static bool mark_directory(const char *dir)
{
    static const char note[] = "`parley serve --demo` has filled this directory with sample users and chats.\n";
    char *path = cmd_data_path(dir, CMD_DATA_DEMO);
    const bool ok = mesh_file_write(path, 0600, (mesh_slice){ (const uint8_t *)note, strlen(note) }) == MESH_OK;
    if (!ok) {
        fprintf(stderr, "warning: the server has no demo content: %s: %s\n", path, strerror(errno));
    }
    free(path);
    return ok;
}

void cmd_demo_fill(const char *dir, const client_url *edge)
{
    if (!mark_directory(dir)) {
        return;
    }
    cmd_demo_client client = { .dir = dir, .edge = edge };
    add_profiles(&client);
    add_listed_room(&client);
    add_direct_chats(&client);
    add_group(&client);
    if (client.problem[0] != '\0' && !mesh_loop_stopping()) {
        fprintf(stderr, "warning: the demo content is incomplete: %s\n", client.problem);
    }
}
