//! Records which recipients have missed the key of one of this device's sessions. `resend.rs` sends those keys. Only
//! these records decide who gets a key. A peer's request or the server's member list never adds a recipient.
use super::format::room_id_of;
use super::pauses::Pauses;
use super::repair::Peer;
use super::{Context, identities};
use crate::backoff::Backoff;
use crate::error::Result;
use crate::host::wall_ms;
use crate::wire::DeviceAddress;
use serde::de::IgnoredAny;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;
use std::time::{Duration, Instant};

/// The sessions that may wait.
const MISSED_MAX: usize = 10_000;
const RECENT_SESSIONS: usize = 20;
const CHATS_PER_POLL: usize = 10;
const POLL: Backoff = Backoff::from_millis(4000, 3600 * 1000);

#[derive(Clone, Deserialize, PartialEq, Serialize)]
pub struct Recipient {
    pub user: String,
    /// The user's pinned identity when the message was sent, or else the first one seen since.
    pub identity: String,
    /// Absent while none of the user's devices has the key.
    pub devices: Option<Vec<String>>,
}

#[derive(Clone, Deserialize, Serialize)]
pub struct ProvenSession {
    pub session: String,
    pub proof: String,
}

#[derive(Clone, Deserialize, Serialize)]
pub struct Row {
    pub chat: String,
    pub session: String,
    pub proof: String,
    at_ms: u64,
    pub to: Vec<Recipient>,
    /// Set while this user is known not to be a member.
    is_denied: bool,
}

/// A chat's last sessions, newest first. `counts` says for each device how many of them it was sent from index 0.
#[derive(Default, Deserialize, Serialize)]
struct Recent {
    sessions: Vec<ProvenSession>,
    counts: HashMap<String, usize>,
}

#[derive(Default)]
struct Waiting {
    /// By session.
    rows: BTreeMap<String, Row>,
    attempts: u32,
    due_at: Option<Instant>,
}

impl Waiting {
    fn newest_ms(&self) -> Option<u64> {
        self.rows.values().map(|row| row.at_ms).max()
    }

    fn users(&self) -> impl Iterator<Item = &str> {
        self.rows.values().flat_map(|row| &row.to).map(|one| &*one.user)
    }

    fn is_paused(&self, pauses: &Pauses) -> bool {
        self.users().all(|user| pauses.has(user))
    }
}

pub struct Missed {
    pub pauses: Pauses,
    context: Rc<Context>,
    chats: HashMap<String, Waiting>,
    /// The chats that do not wait for a poll, in the order of their turns.
    woken: Vec<String>,
    polled_at: Option<Instant>,
}

impl Missed {
    pub fn load(context: &Rc<Context>) -> Result<Self> {
        let mut chats = HashMap::<_, Waiting>::new();
        for row in context.store.list::<Row>("missed")? {
            chats.entry(row.chat.clone()).or_default().rows.insert(row.session.clone(), row);
        }
        let mut pauses = Pauses::load(&context.store)?;
        let waiting: BTreeSet<_> = chats.values().flat_map(Waiting::users).collect();
        pauses.end(|user| !waiting.contains(user))?;
        Ok(Self { pauses, context: context.clone(), chats, woken: Vec::new(), polled_at: None })
    }

    // ---- records ----

    /// Records a session before its first message is sent. `reached` has the devices that were sent the whole session,
    /// by Curve25519 key.
    pub fn started(
        &mut self,
        chat: &str,
        session: ProvenSession,
        reached: &HashMap<String, DeviceAddress>,
        missed: &[Recipient],
    ) -> Result<()> {
        let Recent { mut sessions, counts: before } = self.recent(chat)?;
        sessions.insert(0, session.clone());
        sessions.truncate(RECENT_SESSIONS);
        let mut counts = HashMap::new();
        for (key, to) in reached {
            let holder = self.holder(&to.user, key)?;
            let count = before.get(&holder).map_or(1, |count| count + 1);
            counts.insert(holder, count);
        }
        self.context.store.put(&recent_name_of(chat), &Recent { sessions, counts })?;
        let has_room = |user: &str| reached.values().any(|to| to.user == user);
        self.pauses.end(|user| has_room(user) && !missed.iter().any(|one| one.user == user))?;
        if missed.is_empty() { Ok(()) } else { self.add(chat, vec![session], missed) }
    }

    /// Records that a device could not decrypt the keys that it was sent.
    pub fn lost(&mut self, Peer { chat, to, key }: &Peer) -> Result<()> {
        let Recent { mut sessions, counts } = self.recent(chat)?;
        let Some(&count) = counts.get(&self.holder(&to.user, key)?) else { return Ok(()) };
        sessions.truncate(count);
        let identity = identities::get(&self.context, &to.user)?.identity;
        self.add(
            chat,
            sessions,
            &[Recipient { user: to.user.clone(), identity, devices: Some(vec![to.device.clone()]) }],
        )?;
        self.pauses.end(|user| user == to.user)?;
        self.wake(chat);
        Ok(())
    }

    /// Names a device in `counts`. The name includes the identity, because a forged one could sign a real device.
    fn holder(&self, user: &str, key: &str) -> Result<String> {
        Ok(format!("{} {key}", identities::get(&self.context, user)?.identity))
    }

    fn recent(&self, chat: &str) -> Result<Recent> {
        Ok(self.context.store.get(&recent_name_of(chat))?.unwrap_or_default())
    }

    fn add(&mut self, chat: &str, sessions: Vec<ProvenSession>, missed: &[Recipient]) -> Result<()> {
        for ProvenSession { session, proof } in sessions {
            let known = self.row(chat, &session);
            let fresh = Row { chat: chat.into(), session, proof, at_ms: wall_ms(), to: Vec::new(), is_denied: false };
            let mut row = known.unwrap_or(fresh);
            row.to.retain(|old| !missed.iter().any(|new| new.user == old.user && new.devices == old.devices));
            row.to.extend_from_slice(missed);
            self.save(row)?;
        }
        self.report(chat, missed.iter().map(|one| &*one.user).collect(), "waiting");
        Ok(())
    }

    pub fn row(&self, chat: &str, session: &str) -> Option<Row> {
        self.chats.get(chat)?.rows.get(session).cloned()
    }

    /// Returns a chat's rows, oldest first.
    pub fn rows(&self, chat: &str) -> Vec<&Row> {
        let mut rows: Vec<_> = self.chats.get(chat).into_iter().flat_map(|waiting| waiting.rows.values()).collect();
        rows.sort_by_key(|row| row.at_ms);
        rows
    }

    /// Returns the chats that have rows. The one with the newest row is first, and paused ones are last.
    pub fn chats(&self) -> Vec<String> {
        let mut chats: Vec<_> = self.chats.iter().collect();
        chats.sort_by_cached_key(|(_, waiting)| (waiting.is_paused(&self.pauses), Reverse(waiting.newest_ms())));
        chats.into_iter().map(|(chat, _)| chat.clone()).collect()
    }

    /// Stores a row, or deletes it if it has no recipient left.
    pub fn save(&mut self, row: Row) -> Result<()> {
        let name = format!("missed/{}/{}", room_id_of(&row.chat), row.session);
        let rows = &mut self.chats.entry(row.chat.clone()).or_default().rows;
        if !row.to.is_empty() {
            self.context.store.put(&name, &row)?;
            rows.insert(row.session.clone(), row);
            return Ok(());
        }
        rows.remove(&row.session);
        if rows.is_empty() {
            self.chats.remove(&row.chat);
        }
        self.context.store.remove(&name)
    }

    pub fn report(&self, chat: &str, users: BTreeSet<&str>, state: &str) {
        self.context.host.emit("missed_keys", json!({ "chat": chat, "users": users, "state": state }));
    }

    fn give_up(&mut self, row: Row) -> Result<()> {
        self.report(&row.chat, row.to.iter().map(|one| &*one.user).collect(), "dropped");
        self.save(Row { to: Vec::new(), ..row })
    }

    pub fn give_up_chat(&mut self, chat: &str) -> Result<()> {
        let rows: Vec<_> = self.rows(chat).into_iter().cloned().collect();
        rows.into_iter().try_for_each(|row| self.give_up(row))
    }

    pub fn enforce_limit(&mut self) -> Result<()> {
        while self.chats.values().map(|waiting| waiting.rows.len()).sum::<usize>() > MISSED_MAX {
            let oldest = self.chats.values().flat_map(|waiting| waiting.rows.values()).min_by_key(|row| row.at_ms);
            oldest.cloned().map_or(Ok(()), |row| self.give_up(row))?;
        }
        Ok(())
    }

    /// A former member cannot reach the chat's mailboxes, so its keys are reported as dropped, once. The records stay,
    /// because the user may be added again.
    pub fn set_denied(&mut self, chat: &str, is_denied: bool) -> Result<()> {
        let changed: Vec<_> = self.rows(chat).into_iter().filter(|row| row.is_denied != is_denied).cloned().collect();
        if !changed.is_empty() {
            let users = changed.iter().flat_map(|row| &row.to).map(|one| &*one.user).collect();
            self.report(chat, users, if is_denied { "dropped" } else { "waiting" });
        }
        changed.into_iter().try_for_each(|row| self.save(Row { is_denied, ..row }))
    }

    // ---- the schedule ----

    /// Includes the chat in one of the next rounds.
    pub fn wake(&mut self, chat: &str) {
        if self.chats.contains_key(chat) && !self.is_woken(chat) {
            self.woken.push(chat.into());
        }
    }

    pub fn wake_unless_paused(&mut self, chat: &str) {
        if self.chats.get(chat).is_some_and(|waiting| !waiting.is_paused(&self.pauses)) {
            self.wake(chat);
        }
    }

    fn polled_chats(&self) -> impl Iterator<Item = (&String, &Waiting)> {
        self.chats.iter().filter(|(_, waiting)| !waiting.is_paused(&self.pauses))
    }

    pub fn is_woken(&self, chat: &str) -> bool {
        self.woken.iter().any(|one| one == chat)
    }

    /// Returns the chat whose turn it is.
    pub fn next_chat(&mut self) -> Option<String> {
        if self.polled_at.is_none_or(|time| time.elapsed() >= POLL.base) {
            self.polled_at = Some(Instant::now());
            let mut due: Vec<_> = self.polled_chats().filter(|(_, waiting)| waiting.due_at <= self.polled_at).collect();
            // On a tie, the newest is first.
            due.sort_by_cached_key(|(_, one)| (one.due_at, Reverse(one.newest_ms())));
            for chat in due.into_iter().take(CHATS_PER_POLL).map(|(chat, _)| chat.clone()).collect::<Vec<_>>() {
                self.wake(&chat);
            }
        }
        self.woken.first().cloned()
    }

    /// Schedules the attempt after this one. Returns false if no key of the chat waits.
    pub fn begin_attempt(&mut self, chat: &str) -> bool {
        self.woken.retain(|one| one != chat);
        let Some(waiting) = self.chats.get_mut(chat) else { return false };
        waiting.due_at = Some(Instant::now() + POLL.next(&mut waiting.attempts));
        true
    }

    pub fn retry_soon(&mut self, chat: &str) {
        self.chats.entry(chat.into()).and_modify(|waiting| waiting.due_at = Some(Instant::now() + POLL.base));
    }

    /// Returns the delay until the next round, unless no key waits or all are paused.
    pub fn next_round(&self) -> Option<Duration> {
        if !self.woken.is_empty() {
            return Some(Duration::ZERO);
        }
        let now = Instant::now();
        self.polled_chats().map(|(_, waiting)| (waiting.due_at.unwrap_or(now) - now).max(POLL.base)).min()
    }
}

impl Context {
    /// Reads the key file, so it does not wait for the device.
    pub fn has_missed_keys(&self) -> bool {
        self.store.list::<IgnoredAny>("missed").is_ok_and(|rows| !rows.is_empty())
    }
}

fn recent_name_of(chat: &str) -> String {
    format!("recent/{}", room_id_of(chat))
}
