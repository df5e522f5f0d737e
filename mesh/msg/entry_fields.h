/* The field table: what each path does with each field of a chat entry. It has a row for each field of mesh.Entry and
 * of client.Message, and a column for each path.
 *
 * The server's paths are written by hand, because old log entries replay through some of them.
 * tests/unit/mesh/test_mesh_entry_fields.c sets each field in turn, runs the path, and compares the result with the
 * cell. The webhooks' schemas read the table, and scripts/generate/message-fields.mjs generates the lists of the SDKs
 * and of `undo` from it.
 *
 * A dot means that the path leaves the field alone, or that its output lacks the field. In the first seven columns,
 * `x` means that the path removes the field or a part of it, and `h` that the field stays but clients no longer get it.
 *
 *   del    The message is deleted, or disappears.
 *   exp    Retention expires the entry, and keeps its row as the chat's last.
 *   era    A user in the entry is erased. That user's own messages are deleted too.
 *   row    The entry of an edit is stored. Readers get these fields from the message.
 *   held   A former member reads a message that was edited after the membership ended.
 *   expo   A user's export has another user's entry, which mentions, lists or quotes that user.
 *   list   A chat list is too large, so its last messages are shortened.
 *
 *   edit   The field is replaced by `e` an edit, `s` the end of a stream, or `x` both. `h`: that end hides it.
 *
 * In the next six columns, `x` means that the output has the field, and `~` that the field only affects others.
 *
 *   fwd    A forward of the message, as its content or in `forwarded`.
 *   quot   A quote of the message.
 *   push   The preview that the store sends to a push node.
 *   cli    The `message` frame of the client protocol.
 *   hook   A webhook's event. `L`: the field can be large, so a truncated request omits it.
 *   mod    The request of the moderation webhook, for any kind of content.
 *
 * The last three columns have no code in the server.
 *
 *   seal   `x`: in an encrypted message, a device takes the field only from the ciphertext.
 *   clr    `x`: a device keeps the field when its user clears the chat.
 *   undo   A copy by scripts/undo: `I` imports the field unchanged, `T` translates it, `A` lets the live cluster assign
 *          it, and `L` reports it as lost. Fields with a dot are never in a message of `history`. */
#ifndef MESH_ENTRY_FIELDS_H
#define MESH_ENTRY_FIELDS_H

/* clang-format off */
#define MESH_ENTRY_FIELDS(X) \
    /* ---- Identity and author ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(chat,            ".    .    .    .    .    .    .    .    .    .    .    x    .    .    .    x    A") \
    X(seq,             ".    .    .    .    .    .    .    .    .    x    x    x    x    .    .    x    A") \
    X(id,              ".    .    .    .    .    .    .    .    x    .    .    x    x    .    .    x    A") \
    X(ts_ms,           ".    .    .    .    .    .    .    .    x    .    x    x    x    .    .    x    I") \
    X(kind,            ".    .    .    .    .    .    .    .    .    .    x    x    x    x    .    .    A") \
    X(count,           ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    x    A") \
    X(client_msg_id,   ".    .    .    .    .    x    .    .    .    .    .    x    x    x    .    .    A") \
    X(sender,          ".    .    .    .    .    .    .    .    x    x    x    x    x    x    .    x    T") \
    X(sender_name,     ".    x    x    .    .    .    .    .    x    x    x    x    x    x    .    .    T") \
    X(sender_alias,    ".    .    .    .    .    .    .    .    x    x    .    x    x    .    .    .    T") \
    X(via,             "x    x    .    .    .    .    .    .    x    x    x    x    x    x    .    .    L") \
    X(by_admin,        ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    .    A") \
    X(system,          ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    .    I") \
    X(silent,          ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    x    L") \
    X(keep_unread,     ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    .    A") \
    X(imported,        ".    .    .    .    .    .    .    .    .    .    .    .    x    .    .    .    .") \
    /* ---- Content ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(content_type,    "x    x    .    .    .    .    .    .    x    .    x    x    x    x    x    .    I") \
    X(body,            "x    x    .    x    x    x    x    x    x    x    x    x    L    x    x    .    I") \
    X(attachments,     "x    x    .    .    .    x    x    .    x    .    x    x    L    x    x    .    T") \
    X(metadata,        "x    x    .    x    x    x    x    x    x    .    x    x    L    x    x    .    I") \
    X(patched_keys,    "x    x    .    x    x    x    x    x    .    .    .    x    L    .    x    .    T") \
    X(mentions,        "x    x    x    x    x    x    x    e    .    .    .    x    L    x    .    .    I") \
    X(mention_all,     "x    x    .    x    x    x    .    e    .    .    .    x    x    x    .    .    I") \
    X(quote,           "x    x    x    x    x    x    .    .    .    .    .    x    L    .    .    .    T") \
    X(forwarded,       "x    x    .    .    .    x    .    .    x    .    .    x    x    .    x    .    L") \
    X(poll,            "x    x    .    .    .    x    .    .    .    .    .    x    x    .    .    .    L") \
    X(reactions,       "x    .    .    .    x    x    x    .    .    .    .    x    L    .    .    .    T") \
    /* ---- State of a message ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(edited_ms,       "x    x    .    x    x    .    .    e    .    .    .    x    x    .    .    .    I") \
    X(edited_seq,      "x    x    .    x    .    .    .    e    .    x    .    .    .    .    .    .    .") \
    X(text_edit,       "x    x    .    x    .    .    .    e    .    .    .    x    x    .    .    .    T") \
    X(deleted,         ".    .    .    x    .    .    .    e    .    x    ~    x    x    .    .    .    T") \
    X(hidden,          ".    .    .    .    .    .    .    .    .    .    .    x    .    .    .    .    T") \
    X(withheld,        ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(expires_ms,      ".    .    .    .    .    .    .    s    .    x    ~    x    x    .    .    .    T") \
    /* ---- Threads ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(thread,          ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    T") \
    X(thread_only,     ".    x    .    .    .    .    .    .    .    .    .    x    x    x    .    .    T") \
    X(replies,         ".    .    .    .    x    x    .    .    .    .    .    x    .    .    .    .    A") \
    X(deleted_replies, ".    .    .    .    x    x    .    .    .    .    .    x    .    .    .    .    A") \
    X(last_reply_ms,   ".    .    .    .    x    x    .    .    .    .    .    x    .    .    .    .    A") \
    X(timeline_seq,    ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    /* ---- Streams ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(stream,          "h    h    .    .    .    .    .    s    .    ~    .    x    x    x    .    .    L") \
    X(pieces,          "h    h    .    .    h    .    .    h    .    .    .    x    x    .    .    .    L") \
    X(ends_stream,     ".    x    .    .    .    .    .    .    .    .    .    x    .    .    .    .    .") \
    X(piece_ms,        ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(piece_hash,      "x    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(stable_piece,    ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(rewritten,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(stream_timer,    ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(discarded,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(patched,         ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(repeats_end,     ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    /* ---- Changes to a message ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(ref_seq,         ".    x    .    .    .    .    .    .    .    .    .    x    x    x    .    .    .") \
    X(reaction,        ".    x    .    .    .    .    .    .    .    .    .    x    x    x    .    .    .") \
    X(off,             ".    x    .    .    .    .    .    .    .    .    ~    x    x    .    .    .    .") \
    X(metadata_only,   ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(disappeared,     ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(erased,          ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(moderated,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(cleaned,         ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(ref_count,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(ref_imported,    ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(ref_hidden,      ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    /* ---- Changes to the chat ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(users,           ".    x    .    .    .    x    x    .    .    .    .    x    L    x    .    .    .") \
    X(user_names,      ".    x    x    x    x    x    x    .    .    .    .    x    L    .    .    .    .") \
    X(apps,            ".    .    .    .    .    x    x    .    .    .    .    x    L    .    .    .    .") \
    X(name,            ".    x    .    .    .    .    .    .    .    .    .    x    x    x    .    .    .") \
    X(name_author,     ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(role,            ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(rules,           ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(previous_rules,  ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(chat_kind,       ".    .    .    .    .    .    .    .    .    .    .    x    .    .    .    .    .") \
    X(channel,         ".    .    .    .    .    .    .    .    .    .    .    x    x    .    .    .    .") \
    X(chat_encrypted,  ".    .    .    .    .    .    .    .    .    .    ~    x    x    .    .    .    .") \
    X(chat_deleted,    ".    x    .    .    .    .    .    .    .    .    .    x    x    .    .    x    .") \
    X(assigned,        ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(by_app,          ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    /* ---- Only in deliveries and inboxes ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(inbox_seq,       ".    .    .    .    .    .    .    .    .    .    .    x    .    .    .    .    .") \
    X(era,             ".    .    .    .    .    .    .    .    .    .    .    x    .    .    .    .    .") \
    X(channel_notice,  ".    x    .    .    .    .    .    .    .    .    ~    x    .    .    .    .    .") \
    X(thread_state,    ".    x    .    .    .    .    .    .    .    .    ~    x    .    .    .    .    .") \
    X(marks,           ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(erased_users,    ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(expired_seq,     ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(before,          ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(reference,       ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(counted,         ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(body_elsewhere,  ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(offloaded,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(expired,         ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    /* ---- Only in the chat's rows ---- */ \
    /*                  del  exp  era  row  held expo list edit fwd  quot push cli  hook mod  seal clr  undo */ \
    X(shared,          ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(plain,           ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(noted,           ".    x    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(used_ms,         ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(stored_ms,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(keep_days,       ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .") \
    X(keep_from_ms,    ".    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .    .")

/* The fields that have another *public name* in the client protocol and in webhooks. */
#define MESH_ENTRY_RENAMED(X) \
    X(id, message_id) \
    X(channel_notice, notice) \
    X(text_edit, unedited)
/* clang-format on */

typedef enum mesh_entry_path { /* the columns, in order */
                               MESH_ENTRY_PATH_DELETE,
                               MESH_ENTRY_PATH_EXPIRE,
                               MESH_ENTRY_PATH_ERASE,
                               MESH_ENTRY_PATH_EDIT_ROW,
                               MESH_ENTRY_PATH_WITHHOLD,
                               MESH_ENTRY_PATH_EXPORT,
                               MESH_ENTRY_PATH_CHAT_LIST,
                               MESH_ENTRY_PATH_EDIT,
                               MESH_ENTRY_PATH_FORWARD,
                               MESH_ENTRY_PATH_QUOTE,
                               MESH_ENTRY_PATH_PUSH,
                               MESH_ENTRY_PATH_CLIENT,
                               MESH_ENTRY_PATH_WEBHOOK,
                               MESH_ENTRY_PATH_MODERATION,
                               MESH_ENTRY_PATH_SEAL,
                               MESH_ENTRY_PATH_CLEAR,
                               MESH_ENTRY_PATH_UNDO,
                               MESH_ENTRY_PATHS
} mesh_entry_path;

/* Returns the public name of a field of mesh.Entry. */
const char *mesh_entry_fields_public_name(const char *field);
/* Returns the cell of a field, or NUL if the field has no row. */
char mesh_entry_fields_cell(const char *public_name, mesh_entry_path path);

#endif
