//! Deletes keys from the backup. The user's shard cannot tell which keys are still needed, so a device compares the
//! backup with the session IDs in the history of all encrypted chats. That needs no decryption, and delays no message.
use crate::backoff::Backoff;
use crate::device::backup;
use crate::device::format::session_of;
use crate::error::{Error, Result};
use crate::host::{Host, wall_ms};
use crate::json::{number, text};
use crate::keyring::Keyring;
use crate::wire::{BackupEntry, ChatList, KeysRestored, Page, Summary};
use serde_json::json;
use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::time::Instant;

const DAY_MS: u64 = 24 * 3600 * 1000;
/// Twice the life of a session: a more recent key may still get messages.
const RECENT_MS: u64 = 14 * DAY_MS;
/// Even a full backup keeps this many recent keys without a message.
const RECENT_KEPT: usize = 1000;
/// A full backup shrinks to this share of its limits.
const FILL_PERCENT: u64 = 90;
const ROUTINE_MS: u64 = 30 * DAY_MS;
/// A longer history is read only for a full backup, or on request.
const ROUTINE_ENTRIES: u64 = 50_000;
const REMOVE_BATCH: usize = 1000;
const RETRY: Backoff = Backoff::from_millis(5000, 3600 * 1000);
/// The row with the time of the last routine cleanup.
const CLEANED: &str = "cleaned";

#[derive(Default)]
pub struct Attempts {
    failures: u32,
    retry_at: Option<Instant>,
}

/// The newest message of a session.
struct Use {
    chat: String,
    seq: u64,
    ts_ms: u64,
}

/// By session.
type Uses = HashMap<String, Use>;

/// The task that cleans the backup if it is full or due, whenever the device has updated it.
pub async fn keep_clean(keyring: Rc<Keyring>) {
    let status = &keyring.context.status;
    loop {
        let seen = status.reports();
        keyring.context.host.until(|| status.reports() != seen).await;
        if status.has_backup() && keyring.cleaner.is_idle() {
            let _ = Box::pin(clean_if_due(&keyring)).await; // the status still reports a full backup
        }
    }
}

async fn clean_if_due(keyring: &Keyring) -> Result<()> {
    let context = &keyring.context;
    let mut attempts = keyring.cleaner.turn(&context.host).await;
    if attempts.retry_at.is_some_and(|time| Instant::now() < time) {
        return Ok(());
    }
    if !context.status.is_backup_full() {
        let last_ms: Option<u64> = context.store.get(CLEANED)?;
        if last_ms.is_some_and(|time| wall_ms().abs_diff(time) < ROUTINE_MS) {
            return Ok(());
        }
        context.store.put(CLEANED, &wall_ms())?;
        if last_ms.is_none() {
            return Ok(());
        }
    }
    attempts.run(keyring, ROUTINE_ENTRIES).await.map(drop)
}

/// Cleans a full backup without a backoff. If that fails, the status keeps its error.
pub async fn make_room(keyring: &Keyring) {
    if keyring.context.status.is_backup_full() {
        let mut attempts = keyring.cleaner.turn(&keyring.context.host).await;
        if keyring.context.status.is_backup_full() {
            let _ = attempts.run(keyring, u64::MAX).await;
        }
    }
}

/// Returns the number of deleted keys. Deletes nothing unless it could read the whole history.
pub async fn clean(keyring: &Keyring) -> Result<usize> {
    keyring.cleaner.turn(&keyring.context.host).await.run(keyring, u64::MAX).await
}

impl Attempts {
    async fn run(&mut self, keyring: &Keyring, max_entries: u64) -> Result<usize> {
        let result = Box::pin(delete_keys(keyring, max_entries)).await;
        if result.is_ok() && !keyring.context.status.is_backup_full() {
            self.failures = 0;
        }
        self.retry_at = Some(Instant::now() + RETRY.next(&mut self.failures));
        result
    }
}

async fn delete_keys(keyring: &Keyring, max_entries: u64) -> Result<usize> {
    let (host, status) = (&keyring.context.host, &keyring.context.status);
    let start_ms = wall_ms().min(host.server_time_ms()); // the server's clock overrules a fast one
    let chats = encrypted_chats(host).await?;
    if !status.is_backup_full() && chats.iter().map(|chat| chat.last.seq).fold(0, u64::saturating_add) > max_entries {
        return Ok(0);
    }
    let backup = backup::list(host).await?; // before the scan, which would miss the messages of later keys
    let mut uses = Uses::new();
    for Summary { chat, role, .. } in &chats {
        match scan(host, chat, &mut uses).await {
            Err(error) if error.is_no_access() && role.as_ref().is_none_or(|role| role == "none") => (),
            other => other?,
        }
    }
    let (mut doomed, excess) = select_keys(&backup, &uses, start_ms);
    if status.is_backup_full() && !excess.is_empty() {
        let messages = excess.iter().filter_map(|entry| uses.get(&entry.session));
        let newest: BTreeMap<_, _> =
            messages.map(|Use { chat, seq, .. }| (chat, json!({ "chat": chat, "seq": seq }))).collect();
        host.emit("keys_dropped", json!({ "count": excess.len(), "chats": Vec::from_iter(newest.values()) }));
        doomed.extend(excess);
    }
    for entries in doomed.chunks(REMOVE_BATCH) {
        host.perform("keys.backup", json!({ "remove": Vec::from_iter(entries.iter().map(|entry| &entry.session)) }))
            .await?;
    }
    if status.is_backup_full() {
        keyring.with_device(async |device| device.sync().await).await?;
    }
    Ok(doomed.len())
}

/// Selects the keys that no message can need, and those that must also go to make room, oldest first.
fn select_keys<'a>(backup: &'a KeysRestored, uses: &Uses, now_ms: u64) -> (Vec<&'a BackupEntry>, Vec<&'a BackupEntry>) {
    let is_used = |entry: &&BackupEntry| uses.contains_key(&entry.session);
    let is_obsolete =
        |entry: &&BackupEntry| !is_used(entry) && (1..now_ms.saturating_sub(RECENT_MS)).contains(&entry.stored_ms);
    let (obsolete, mut kept): (Vec<_>, Vec<_>) = backup.entries.iter().partition(is_obsolete);
    kept.sort_by_key(|entry| uses.get(&entry.session).map_or(entry.stored_ms, |message| message.ts_ms));
    let (mut keys, mut bytes) = (kept.len() as u64, kept.iter().map(|entry| u64::from(entry.size)).sum::<u64>());
    let (used, mut recent): (Vec<_>, Vec<_>) = kept.into_iter().partition(is_used);
    recent.truncate(recent.len().saturating_sub(RECENT_KEPT));
    let fits = |amount: u64, limit: u32| amount * 100 <= u64::from(limit) * FILL_PERCENT;
    let mut excess = Vec::new();
    for entry in recent.into_iter().chain(used) {
        if fits(keys, backup.max_keys) && fits(bytes, backup.max_bytes) {
            break;
        }
        (keys, bytes) = (keys - 1, bytes - u64::from(entry.size));
        excess.push(entry);
    }
    (obsolete, excess)
}

/// Reports what a reset is about to delete. A list that cannot be read must not prevent the reset, or the report.
pub async fn report_reset(host: &Host) {
    let count = backup::list(host).await.map(|backup| backup.entries.len()).ok();
    let summaries = encrypted_chats(host).await.ok();
    let with_messages = summaries.iter().flatten().filter(|summary| summary.last.seq > 0);
    let chats: Vec<_> = with_messages.map(|summary| json!({ "chat": summary.chat, "seq": summary.last.seq })).collect();
    if count != Some(0) || summaries.is_none() || !chats.is_empty() {
        host.emit("keys_dropped", json!({ "count": count.unwrap_or(0), "chats": chats, "reset": true }));
    }
}

/// A new message moves a chat to the pages that were already read, so the start of a long list is read again.
async fn encrypted_chats(host: &Host) -> Result<Vec<Summary>> {
    let mut found = BTreeMap::new();
    let (mut since, mut newest) = (0, 0);
    let mut position: Option<(u64, Option<String>)> = None;
    loop {
        let (before, token) = position.clone().unzip();
        let page: ChatList = host.ask("chats", json!({ "before": before, "page_token": token, "limit": 100 })).await?;
        if page.incomplete {
            return Err(Error::new("unsupported", "the user has too many chats to list, so no key can be deleted"));
        }
        if page.chats.iter().any(|summary| summary.unavailable) {
            return Err(Error::new("offline", "a part of the chat list is unavailable"));
        }
        let [first, last] = [page.chats.first(), page.chats.last()].map(|one| one.map_or(0, |one| one.inbox_seq));
        found.extend(page.chats.into_iter().filter(|one| one.encrypted).map(|one| (one.chat.clone(), one)));
        if position.is_none() {
            newest = first;
        }
        if page.has_more && last > since {
            position = Some((last, page.next_page_token));
        } else if position.take().is_some() {
            since = newest;
        } else {
            return Ok(found.into_values().collect());
        }
    }
}

async fn scan(host: &Host, chat: &str, uses: &mut Uses) -> Result<()> {
    let mut before = None;
    loop {
        let page: Page = host.ask("history", json!({ "chat": chat, "before": before, "limit": 200 })).await?;
        for message in &page.messages {
            let Some(session) = session_of(text(&message["body"])) else { continue };
            let (seq, ts_ms) = (number(&message["seq"]), number(&message["ts_ms"]));
            if uses.get(session).is_none_or(|known| known.ts_ms <= ts_ms) {
                uses.insert(session.into(), Use { chat: chat.into(), seq, ts_ms });
            }
        }
        if !page.has_more {
            return Ok(());
        }
        let oldest = page.messages.first().ok_or_else(|| Error::new("offline", "the history is incomplete"))?;
        before = Some(number(&oldest["seq"]));
    }
}
