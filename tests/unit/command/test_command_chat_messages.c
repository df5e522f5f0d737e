/* Tests replies, edits, reactions and read receipts in the terminal client: input, requests and output. */
#include "mesh/base/rand.h"
#include "tests/fixtures/client/terminal.h"

TEST_WITH(commands_apply_to_the_last_or_a_numbered_message, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    const Client__Request *r = terminal_type(d, "/reply fine");
    assert_int_equal(r->body_case, CLIENT__REQUEST__BODY_SEND);
    assert_int_equal(r->send->reply_to, 1);
    assert_string_equal(r->send->body, "fine");
    terminal_ack(d, r->id, 2);
    assert_recorded(&d->f, "00:00 #2 \xe2\x9c\x93\n");
    r = terminal_type(d, "/edit very fine");
    assert_int_equal(r->body_case, CLIENT__REQUEST__BODY_MESSAGE_EDIT);
    assert_int_equal(r->message_edit->seq, 2); /* the user's own last message, not bob's */
    terminal_ack(d, r->id, 3);
    r = terminal_type(d, "/react -+1");
    assert_int_equal(r->message_react->seq, 1);
    assert_string_equal(r->message_react->reaction, "+1");
    assert_true(r->message_react->off);
    terminal_ack(d, r->id, 4);
    r = terminal_type(d, "/delete #1 me");
    assert_int_equal(r->message_delete->seq, 1);
    assert_true(r->message_delete->for_me);
    terminal_ack(d, r->id, 5);
    r = terminal_type(d, "/pin");
    assert_int_equal(r->message_pin->seq, 2); /* the last message */
    terminal_ack(d, r->id, 6);
    r = terminal_type(d, "/forward #1 @cat");
    assert_int_equal(r->send->forward->seq, 1);
    assert_string_equal(r->send->to, "cat");
    terminal_ack(d, r->id, 7);
    assert_recorded(&d->f, "(forwarded)\n");
    r = terminal_type(d, "/role @bob admin");
    assert_int_equal(r->chat_role->role, CLIENT__ROLE__ROLE_ADMIN);
    terminal_ack(d, r->id, 8);
    r = terminal_type(d, "/report too early");
    assert_int_equal(r->report->seq, 1);
    assert_string_equal(r->report->reason, "too early");
    terminal_done(d, r->id);
    assert_recorded(&d->f, "(reported)\n");
    r = terminal_type(d, "/mute");
    assert_int_equal(r->body_case, CLIENT__REQUEST__BODY_CHAT_MUTE);
    assert_true(r->chat_mute->until_ms > 0);
    terminal_done(d, r->id);
    r = terminal_type(d, "/mute 2h");
    assert_int_equal(r->chat_mute->until_ms, talk_chat_server_time(d->chat) + 2 * 3600000);
    terminal_done(d, r->id);
    r = terminal_type(d, "/rules write admin");
    assert_int_equal(r->chat_rules->post, CLIENT__ROLE__ROLE_ADMIN);
    assert_int_equal(r->chat_rules->add, CLIENT__ROLE__ROLE_NONE); /* the `add` rule is left unchanged */
}

TEST_WITH(invalid_commands_print_an_error, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    assert_null(terminal_type(d, "/reply hello"));
    assert_recorded(&d->f, "! no chat is open (/list, /open CHAT or /open @user)\n");
    terminal_open_with_a_message(d);
    assert_null(terminal_type(d, "/edit mine")); /* the user has no message in this chat */
    assert_recorded(&d->f, "! no message selected: specify one with #N\n");
    assert_null(terminal_type(d, "/delete #1 you"));
    assert_recorded(&d->f, "! usage: /delete [#N] [me]\n");
    assert_null(terminal_type(d, "/rules writ admin"));
    assert_recorded(
        &d->f,
        "! usage: /rules write|add|rename|pin owner|admin|member, join|read anyone|members, or grow|listed on|off\n");
}

TEST_WITH(edits_reactions_and_deletions_are_printed, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__Message m = terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED, "at nine?");
    m.ref_seq = 1;
    terminal_receive(d, m);
    m = terminal_message(3, CLIENT__ENTRY_KIND__ENTRY_KIND_REACTED, "");
    m.ref_seq = 1;
    m.reaction = "+1";
    terminal_receive(d, m);
    /* an entry that is private to another user */
    terminal_receive(d, terminal_message(4, CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN, ""));
    m = terminal_message(5, CLIENT__ENTRY_KIND__ENTRY_KIND_DELETED, "");
    m.ref_seq = 1;
    terminal_receive(d, m);
    assert_recorded(&d->f, "00:00 -- bob edited #1: at nine?\n00:00 -- bob: +1 to #1\n00:00 -- bob deleted #1\n");
}

TEST_WITH(streamed_message_is_shown_when_it_ends, terminal_setup_pipe, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__Message m = terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "");
    m.stream = CLIENT__STREAM_STATE__STREAM_STATE_OPEN;
    terminal_receive(d, m);
    m = terminal_message(3, CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED, "It was");
    m.ref_seq = 2;
    m.stream = CLIENT__STREAM_STATE__STREAM_STATE_INTERRUPTED;
    m.ends_stream = true;
    terminal_receive(d, m);
    assert_recorded(&d->f, "00:00 bob: (still writing)\n00:00 -- bob wrote #2: It was (interrupted)\n");
}

TEST_WITH(repeated_end_of_a_stream_is_not_shown_as_an_edit, terminal_setup_pipe, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    for (unsigned edited = 0; edited < 2; edited++) {
        Client__Message m = terminal_message(2 + edited, CLIENT__ENTRY_KIND__ENTRY_KIND_EDITED, "Done");
        m.ref_seq = 1;
        m.stream = CLIENT__STREAM_STATE__STREAM_STATE_FINISHED;
        m.edited_ms = edited ? 5000 : 0;
        terminal_receive(d, m);
    }
    assert_recorded(&d->f, "00:00 -- bob edited #1: Done\n");
}

/* Scripts parse the output on a pipe, so it must not include the #N message numbers that a terminal shows. */
TEST_WITH(pipe_output_has_no_message_numbers, terminal_setup_pipe, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__Quote quote = CLIENT__QUOTE__INIT;
    quote.seq = 1;
    Client__Message m = terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "fine");
    m.quote = &quote;
    terminal_receive(d, m);
    assert_recorded(&d->f, "00:00 bob: fine\n");
}

TEST_WITH(seen_command_lists_read_receipts, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    const Client__Request *r = terminal_type(d, "/seen #1");
    assert_int_equal(r->who->seq, 1);
    Client__WhoHas cat = CLIENT__WHO_HAS__INIT, dan = CLIENT__WHO_HAS__INIT;
    cat.user = "cat";
    cat.delivered = cat.read = true;
    dan.user = "dan";
    dan.delivered = true;
    Client__WhoHas *users[] = { &cat, &dan };
    Client__WhoList list = CLIENT__WHO_LIST__INIT;
    list.n_users = 2;
    list.users = users;
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = r->id;
    event.body_case = CLIENT__EVENT__BODY_WHO;
    event.who = &list;
    input(&d->f, &event);
    assert_recorded(&d->f, "  @cat  read\n  @dan  delivered\n");
}

TEST_WITH(chat_list_shows_the_receipt_of_the_last_message, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    Client__Message last = terminal_message(4, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "bye");
    last.sender = "me"; /* the fixture's own user */
    Client__Summary summary = CLIENT__SUMMARY__INIT, *list[] = { &summary };
    summary.chat = summary.name = CHAT;
    summary.last = &last;
    Client__ChatState own = CLIENT__CHAT_STATE__INIT;
    own.chat = CHAT;
    static const char *const fates[] = { "", " (delivered)", " (read)" };
    for (unsigned i = 0; i < 3; i++) {
        char want[100];
        own.others_delivered_seq = i >= 1 ? 4 : 3;
        own.others_read_seq = i >= 2 ? 4 : 3;
        terminal_receive_state(d, &own, i + 1);
        talk_chat_show_list(d->chat, list, 1, false, true);
        snprintf(want, sizeof want, "chats:\n  1  %s  00:00 me: bye%s\n", CHAT, fates[i]);
        assert_recorded(&d->f, want);
    }
}

TEST_WITH(chat_list_shows_chat_flags, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    Client__Summary summary = CLIENT__SUMMARY__INIT, *list[] = { &summary };
    summary.chat = summary.name = CHAT;
    summary.unread = 2;
    summary.mentions = 1;
    Client__ChatState own = CLIENT__CHAT_STATE__INIT;
    own.chat = CHAT;
    own.pinned = own.archived = own.marked_unread = true;
    own.muted_until_ms = 1; /* the mute has expired */
    terminal_receive_state(d, &own, 1);
    Client__Message now = terminal_message(1, CLIENT__ENTRY_KIND__ENTRY_KIND_UNKNOWN, "");
    now.ts_ms = 2;
    terminal_receive(d, now);
    talk_chat_show_list(d->chat, list, 1, false, true);
    assert_recorded(&d->f, "chats:\n  1  " CHAT " (2 new, you are mentioned) (pinned) (archived) (marked as unread)\n");
}

TEST_WITH(message_request_is_accepted_or_declined, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__ChatState own = CLIENT__CHAT_STATE__INIT;
    own.chat = CHAT;
    own.request = true;
    terminal_receive_state(d, &own, 1);
    terminal_receive_state(d, &own, 2); /* a repeated update does not announce the request again */
    assert_recorded(&d->f, "(" CHAT " is a message request: /open " CHAT ", then /accept, /decline or /block)\n");
    const Client__Request *r = terminal_type(d, "/accept");
    assert_int_equal(r->chat_answer->verdict, CLIENT__CHAT_VERDICT__CHAT_VERDICT_ACCEPT);
    terminal_done(d, r->id);
    r = terminal_type(d, "/decline");
    assert_int_equal(r->chat_answer->verdict, CLIENT__CHAT_VERDICT__CHAT_VERDICT_DECLINE);
    terminal_done(d, r->id);
    /* After /decline the client closes the chat, because an accidental message would accept the request. */
    assert_null(terminal_type(d, "hello"));
    assert_recorded(&d->f, "(accepted)\n(declined)\n! no chat is open (/list, /open CHAT or /open @user)\n");
}

TEST_WITH(users_are_blocked_and_unblocked, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    const Client__Request *r = terminal_type(d, "/block @zed");
    assert_string_equal(r->block->user, "zed");
    terminal_done(d, r->id);
    r = terminal_type(d, "/unblock");
    Client__BlockList list = CLIENT__BLOCK_LIST__INIT;
    char *users[] = { (char *)"zed" };
    list.users = users;
    list.n_users = 1;
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = r->id;
    event.body_case = CLIENT__EVENT__BODY_BLOCKS;
    event.blocks = &list;
    input(&d->f, &event);
    r = terminal_type(d, "/unblock @zed");
    assert_true(r->block->off);
    terminal_done(d, r->id);
    snprintf(talk_chat_room(d->chat, CHAT)->peer, MESH_ID_MAX, "zed");
    (void)terminal_type(d, "/open " CHAT);
    r = terminal_type(d, "/unblock");
    assert_string_equal(r->block->user, "zed");
    assert_true(r->block->off);
    terminal_done(d, r->id);
    assert_int_equal(terminal_type(d, "/leave")->body_case, CLIENT__REQUEST__BODY_CHAT_LEAVE);
    assert_null(terminal_type(d, "hello?")); /* the chat is closed */
    assert_recorded(&d->f, "(blocked)\nblocked:\n  @zed\n(unblocked)\n-- " CHAT
                           " --\n(unblocked)\n! no chat is open (/list, /open CHAT or /open @user)\n");
}

TEST_WITH(at_sign_mentions_a_user, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    const Client__Request *r = terminal_type(d, "@bob, ask me@home or @cat.");
    assert_int_equal(r->send->n_mentions, 2);
    assert_string_equal(r->send->mentions[0], "bob");
    assert_string_equal(r->send->mentions[1], "cat");
}

static void typing_is(const terminal *d, const char *want)
{
    mesh_buf text = { 0 };
    talk_chat_put_bar(d->chat, &text);
    mesh_buf_put(&text, "", 1);
    assert_string_equal((const char *)text.data, want);
    mesh_buf_fini(&text);
}

TEST_WITH(typing_indicator_is_shown_until_the_message_arrives, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    char *users[] = { (char *)"bob" };
    Client__TypingNow typing = CLIENT__TYPING_NOW__INIT;
    typing.chat = CHAT;
    typing.users = users;
    Client__Event event = CLIENT__EVENT__INIT;
    event.body_case = CLIENT__EVENT__BODY_TYPING;
    event.typing = &typing;
    for (unsigned i = 0; i < 4; i++) {
        typing.n_users = i % 2;
        input(&d->f, &event);
        typing_is(d, i % 2 ? "@bob is typing" : "");
    }
    terminal_receive(d, terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "well"));
    typing_is(d, "");
    input(&d->f, &event);
    (void)terminal_type(d, "/open @cat");
    typing_is(d, "");
}

TEST_WITH(quotes_forwards_roles_and_rules_are_shown, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__Quote quote = CLIENT__QUOTE__INIT;
    quote.seq = 1;
    quote.body = "at eight, where the river meets the old town wall?";
    Client__Message m = terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "fine");
    m.quote = &quote;
    terminal_receive(d, m);
    Client__Forwarded from = CLIENT__FORWARDED__INIT;
    from.sender = "cat";
    m = terminal_message(3, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "news");
    m.forwarded = &from;
    m.edited_ms = 1;
    terminal_receive(d, m);
    char *users[] = { (char *)"dan" };
    m = terminal_message(4, CLIENT__ENTRY_KIND__ENTRY_KIND_ROLE, "");
    m.users = users;
    m.n_users = 1;
    m.role = CLIENT__ROLE__ROLE_ADMIN;
    terminal_receive(d, m);
    Client__ChatRules rules = CLIENT__CHAT_RULES__INIT;
    rules.post = CLIENT__ROLE__ROLE_MEMBER;
    rules.add = rules.rename = CLIENT__ROLE__ROLE_ADMIN;
    rules.pin = CLIENT__ROLE__ROLE_OWNER;
    m = terminal_message(5, CLIENT__ENTRY_KIND__ENTRY_KIND_RULES, "");
    m.rules = &rules;
    terminal_receive(d, m);
    rules.keep_days = 30;
    m.seq++;
    terminal_receive(d, m);
    rules = (Client__ChatRules)CLIENT__CHAT_RULES__INIT; /* the rules of a direct chat */
    m.seq++;
    terminal_receive(d, m);
    rules.keep_days = 1;
    m.seq++;
    terminal_receive(d, m);
    assert_recorded(
        &d->f, "00:00 #2 bob (to #1 \"at eight, where the river meets the old ...\"): fine\n"
               "00:00 #3 bob (forwarded from cat): news (edited)\n"
               "00:00 -- bob made dan an admin\n"
               "00:00 -- bob changed the permissions: write: all, add members: admins, rename: admins, pin: the owner\n"
               "00:00 -- bob changed the permissions: write: all, add members: admins, rename: admins, pin: the owner,"
               " messages are kept for 30 days\n"
               "00:00 -- bob changed the rules: messages are kept for the server's retention period\n"
               "00:00 -- bob changed the rules: messages are kept for 1 day\n");
}

/* The file name contains a right-to-left override, which would make "gpj.exe" appear as "exe.jpg". The client prints
 * "·" in its place. */
TEST_WITH(attachment_name_is_sanitized, terminal_setup_tty, terminal_teardown)
{
    terminal *d = *state;
    terminal_open_with_a_message(d);
    Client__Attachment file = CLIENT__ATTACHMENT__INIT, *files[] = { &file };
    file.name = "\xe2\x80\xaegpj.exe";
    file.ref = "f:1";
    Client__Message m = terminal_message(2, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, "look");
    m.attachments = files;
    m.n_attachments = 1;
    terminal_receive(d, m);
    assert_recorded(&d->f, "00:00 #2 bob: look\n      attached: \xc2\xb7gpj.exe f:1\n");
}

/* ---- each message is shown once ---- */

#define WRITTEN 15 /* number of messages from bob; all fit in one page */

typedef struct reader {
    terminal *d;
    mesh_rand rand;
    unsigned written, came, shown[WRITTEN + 1];
    uint64_t asked; /* ID of the pending history request, or 0 */
} reader;

static void count_shown(reader *r)
{
    for (const char *at = r->d->f.recorded; (at = strstr(at, ": m")) != NULL; at++) {
        r->shown[strtoul(at + 3, NULL, 10)]++;
    }
    r->d->f.recorded[0] = '\0';
}

static void page_comes(reader *r, unsigned upto)
{
    Client__Message all[WRITTEN], *messages[WRITTEN];
    char texts[WRITTEN][16];
    Client__Page page = CLIENT__PAGE__INIT;
    page.chat = CHAT;
    page.messages = messages;
    for (; page.n_messages < upto; page.n_messages++) {
        size_t i = page.n_messages;
        snprintf(texts[i], sizeof texts[i], "m%u", (unsigned)i + 1);
        all[i] = terminal_message(i + 1, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, texts[i]);
        messages[i] = &all[i];
    }
    Client__Event event = CLIENT__EVENT__INIT;
    event.id = r->asked;
    event.body_case = CLIENT__EVENT__BODY_PAGE;
    event.page = &page;
    input(&r->d->f, &event);
    r->asked = 0;
}

static void message_comes(reader *r)
{
    char text[16];
    snprintf(text, sizeof text, "m%u", ++r->came);
    terminal_receive(r->d, terminal_message(r->came, CLIENT__ENTRY_KIND__ENTRY_KIND_TEXT, text));
}

static void something_happens(reader *r)
{
    switch (mesh_rand_below(&r->rand, 5)) {
    case 0:
        r->written += r->written < WRITTEN;
        break;
    case 1:
    case 2:
        if (r->came < r->written) {
            message_comes(r);
        }
        break;
    case 3:
        if (r->asked) {
            page_comes(r, r->written);
        }
        break;
    default:
        if (!r->asked) {
            bool there = mesh_rand_below(&r->rand, 2) == 0;
            const Client__Request *asks = terminal_type(r->d, there ? "/open " CHAT : "/open @cat");
            r->asked = there ? asks->id : 0;
        }
        break;
    }
    count_shown(r);
}

/* Interleaves live messages, history pages and switches to another chat at random. */
static void each_is_shown_once(int (*sit)(void **state))
{
    void *state = NULL;
    for (uint64_t seed = 1; seed <= 300; seed++) {
        assert_int_equal(sit(&state), 0);
        reader r = { .d = state, .rand = { seed } };
        for (unsigned i = 0; i < 40; i++) {
            something_happens(&r);
        }
        if (r.asked) {
            page_comes(&r, r.written);
        }
        while (r.came < r.written) {
            message_comes(&r);
        }
        count_shown(&r);
        if (r.written > 0) {
            r.asked = terminal_type(r.d, "/open " CHAT)->id;
            page_comes(&r, r.written);
        }
        count_shown(&r);
        for (unsigned i = 1; i <= r.written; i++) {
            if (r.shown[i] != 1) {
                fail_msg("seed %llu: message %u of %u is shown %u times", (unsigned long long)seed, i, r.written,
                         r.shown[i]);
            }
        }
        terminal_teardown(&state);
    }
}

TEST(pipe_prints_each_message_once)
{
    each_is_shown_once(terminal_setup_pipe);
}

TEST(terminal_prints_each_message_once)
{
    each_is_shown_once(terminal_setup_tty);
}
