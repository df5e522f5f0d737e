//! Stores the sessions for which neither the mailbox nor the backup had a key. When one of them arrives, its chat is
//! due until the host has fetched the chat's unreadable messages again.
use super::format::room_id_of;
use super::reader::Ciphertext;
use crate::encoding::random;
use crate::error::Result;
use crate::store::Store;
use ruma::RoomId;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

const CHAT_SESSIONS: usize = 1000;
/// The sessions that are looked up in the backup per connection.
const LOOKUPS: usize = 300;

#[derive(Default, Deserialize, Serialize)]
struct Row {
    chat: String,
    /// Oldest first.
    sessions: Vec<String>,
}

fn name_of(room: &RoomId) -> String {
    format!("wanted/{room}")
}

fn due_name_of(chat: &str) -> String {
    format!("due/{}", room_id_of(chat))
}

pub fn add(store: &Store, messages: &[&Ciphertext]) -> Result<()> {
    for chat in messages.iter().map(|message| &message.chat).collect::<BTreeSet<_>>() {
        let name = name_of(&room_id_of(chat));
        let mut sessions = store.get::<Row>(&name)?.unwrap_or_default().sessions;
        let before = sessions.len();
        for message in messages.iter().filter(|message| message.chat == *chat) {
            if !sessions.contains(&message.session) {
                sessions.push(message.session.clone());
            }
        }
        if sessions.len() > before {
            sessions.drain(..sessions.len().saturating_sub(CHAT_SESSIONS));
            store.put(&name, &Row { chat: chat.clone(), sessions })?;
        }
    }
    Ok(())
}

/// Compares the keys that the store has received with the wanted ones. Returns the chats that have become due.
pub fn review_arrivals(store: &Store) -> Result<Vec<String>> {
    let mut by_room = BTreeMap::<_, BTreeSet<_>>::new();
    for (room, session) in store.take_arrivals() {
        by_room.entry(room).or_default().insert(session);
    }
    let mut due = Vec::new();
    for (room, arrived) in by_room {
        let name = name_of(&room);
        let Some(mut row) = store.get::<Row>(&name)? else { continue };
        if row.sessions.extract_if(.., |session| arrived.contains(session)).count() > 0 {
            if row.sessions.is_empty() { store.remove(&name) } else { store.put(&name, &row) }?;
            store.put(&due_name_of(&row.chat), &row.chat)?;
            due.push(row.chat);
        }
    }
    Ok(due)
}

pub fn due_chats(store: &Store) -> Result<Vec<String>> {
    store.list("due")
}

pub fn confirm_refetch(store: &Store, chat: &str) -> Result<()> {
    store.remove(&due_name_of(chat))
}

/// Selects sessions, with their chats, to look up in the backup, to which another device may have added them. The start
/// is random, so that short-lived processes also cover a long list.
pub fn sample(store: &Store) -> Result<Vec<(String, String)>> {
    let pairs_of = |Row { chat, sessions }| sessions.into_iter().map(move |session| (session, chat.clone()));
    let mut all: Vec<_> = store.list("wanted")?.into_iter().flat_map(pairs_of).collect();
    let start = usize::from_le_bytes(random()) % all.len().max(1);
    all.rotate_left(start);
    all.truncate(LOOKUPS);
    Ok(all)
}
