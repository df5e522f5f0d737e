//! Decrypts one message for a notification. The handler may run beside the app, with little memory, so this opens no
//! key file and changes nothing on the server. The key is in the backup, or else in the dehydrated device's mailbox.
//!
//! It uses vodozemac directly, because an `OlmMachine` would check and keep every key that it passes. It checks no
//! identity, so the server could forge a preview.
use crate::device::format::{CARRIER, MESSAGE, Opened, Unreadable, open_with, room_id_of};
use crate::device::mailbox::{Received, peek_page};
use crate::device::{Ciphertext, Decrypted, PreviewKeys, backup, carrier, directory};
use crate::encoding::key_from_base64url;
use crate::error::{Error, Result};
use crate::host::Host;
use crate::json::{cast, number, object_of, patch, text};
use crate::messages::entry::{ciphertext_of, is_sealed, placeholder, readable, sanitized};
use crate::wire::{MailboxMessage, Page};
use matrix_sdk_crypto::vodozemac::megolm::{ExportedSessionKey, InboundGroupSession, SessionConfig, SessionKey};
use matrix_sdk_crypto::vodozemac::olm::{self, Account, OlmMessage, Session};
use serde_json::{Value, json};
use std::collections::VecDeque;

/// The sender's Olm sessions that are kept. A sender has at most 10 devices at a time.
const SESSIONS_MAX: usize = 100;
/// How long before its message a key is looked for. Each step is one request.
const KEY_AGES_MS: [u64; 11] = [100, 250, 600, 1500, 4000, 15_000, 60_000, 300_000, 1_800_000, 10_800_000, 86_400_000];
/// A mailbox of this size is read from its start, in one request.
const FEW_MESSAGES: usize = 5;

/// Without `entry`, fetches the message.
pub async fn preview(host: &Host, keys: &str, (chat, seq): (&str, u64), entry: Option<&Value>) -> Result<Value> {
    let keys = PreviewKeys::parse(keys)?;
    let entry = match entry {
        Some(entry) => entry.clone(),
        None => fetch_entry(host, chat, seq).await?,
    };
    let entry = patch(sanitized(&entry), json!({ "chat": chat, "quote": null }));
    let Some(message) = ciphertext_of(&entry) else {
        return Ok(if is_sealed(&entry) { placeholder(entry, "invalid") } else { entry });
    };
    let sent_ms = number(&entry["ts_ms"]).max(number(&entry["edited_ms"]));
    Ok(match decrypt(host, &keys, &message, sent_ms).await? {
        Ok(payload) => readable(entry, Decrypted { payload, is_unverified: false }),
        Err(Unreadable::NoKey) => placeholder(entry, "no_key"),
        Err(Unreadable::Invalid) => placeholder(entry, "invalid"),
    })
}

async fn fetch_entry(host: &Host, chat: &str, seq: u64) -> Result<Value> {
    let page: Page = host.ask("history", json!({ "chat": chat, "before": seq.saturating_add(1), "limit": 1 })).await?;
    let entry = page.messages.into_iter().find(|entry| entry["seq"] == seq);
    entry.ok_or_else(|| Error::new("not_found", format!("the chat has no message {seq}")).with_code(202))
}

async fn decrypt(host: &Host, keys: &PreviewKeys, message: &Ciphertext, sent_ms: u64) -> Result<Opened<Value>> {
    let mut result = from_backup(host, keys, message).await?;
    if result == Err(Unreadable::NoKey) {
        result = from_mailbox(host, keys, message, sent_ms).await?;
    }
    if result == Err(Unreadable::NoKey) {
        result = from_backup(host, keys, message).await?; // a device may just have moved the key there
    }
    Ok(result)
}

fn import(key: &ExportedSessionKey) -> InboundGroupSession {
    InboundGroupSession::import(key, SessionConfig::version_1())
}

async fn from_backup(host: &Host, keys: &PreviewKeys, message: &Ciphertext) -> Result<Opened<Value>> {
    let stored = backup::fetch(host, &[&message.session]).await?;
    let key = stored.first().and_then(|key| backup::open(&key.data, &keys.backups));
    let open = |key: &ExportedSessionKey| open_with(&mut import(key), &message.chat, &message.body, MESSAGE);
    Ok(key.map_or(Err(Unreadable::NoKey), |key| open(&key.session_key)))
}

/// The mailbox also has hundreds of keys that are in the backup already, and the server cannot filter it. But a key
/// that is not in the backup is usually recent, so the search starts just before the message, and goes back in steps.
async fn from_mailbox(host: &Host, keys: &PreviewKeys, message: &Ciphertext, sent_ms: u64) -> Result<Opened<Value>> {
    let own = directory::fetch_own(host).await?;
    let Some(device) = own.dehydrated() else { return Ok(Err(Unreadable::NoKey)) };
    let Some(mut mailbox) = Mailbox::open(&device.dehydrated, keys) else { return Ok(Err(Unreadable::NoKey)) };
    let mut downloaded = 0;
    for age_ms in KEY_AGES_MS {
        if device.waiting <= FEW_MESSAGES || downloaded >= device.waiting / 2 {
            break;
        }
        let page = peek_page(host, &device.id, Some(&first_id_at(sent_ms.saturating_sub(age_ms)))).await?;
        if page.messages.is_empty() {
            continue;
        }
        downloaded += page.messages.len();
        // An Olm session cannot go back, so each step has a device of its own.
        let result = Mailbox::open(&device.dehydrated, keys).map(|mut fresh| fresh.search(page.messages, message));
        if let Some(result) = result.filter(|result| *result != Err(Unreadable::NoKey)) {
            return Ok(result);
        }
    }
    let mut after = None;
    loop {
        let page = peek_page(host, &device.id, after.as_deref()).await?;
        if page.messages.is_empty() {
            return Ok(Err(Unreadable::NoKey));
        }
        match mailbox.search(page.messages, message) {
            Err(Unreadable::NoKey) => after = page.last,
            result => return Ok(result),
        }
    }
}

/// The upper bits of a message ID are the time on its shard. A clock that is wrong only makes the search longer.
fn first_id_at(time_ms: u64) -> String {
    time_ms.saturating_mul(1 << 22).to_string()
}

/// The dehydrated device, as far as one sender's messages have advanced it.
struct Mailbox {
    account: Account,
    /// Oldest first.
    sessions: VecDeque<Session>,
    /// A carrier directly precedes its messages, so only the last one is needed.
    carrier: Option<InboundGroupSession>,
}

impl Mailbox {
    fn open(dehydrated: &str, keys: &PreviewKeys) -> Option<Self> {
        let (data, key) = (object_of(dehydrated), key_from_base64url(&keys.dehydration)?);
        let account = Account::from_dehydrated_device(text(&data["device_pickle"]), text(&data["nonce"]), &key).ok()?;
        Some(Self { account, sessions: VecDeque::new(), carrier: None })
    }

    /// Processes a page, and decrypts the message if the page has its key.
    fn search(&mut self, page: Vec<MailboxMessage>, message: &Ciphertext) -> Opened<Value> {
        for one in page.into_iter().filter(|one| one.sender == message.sender) {
            let Some(mut key) = self.key_in(&one.into(), &message.session) else { continue };
            match open_with(&mut key, &message.chat, &message.body, MESSAGE) {
                Err(Unreadable::NoKey) => continue, // a later message may have the session from its start
                result => return result,
            }
        }
        Err(Unreadable::NoKey)
    }

    /// Processes a message, and returns the key of `session` if the message has it.
    fn key_in(&mut self, message: &Received, session: &str) -> Option<InboundGroupSession> {
        if message.kind == CARRIER {
            let parcel = open_with(self.carrier.as_mut()?, CARRIER, text(&message.content["body"]), CARRIER).ok()?;
            let key = carrier::proven_keys(message, &parcel).into_iter().find(|key| key.session_id == session)?;
            return Some(import(&key.session_key));
        }
        let event = self.decrypt(message)?;
        let content = &event["content"];
        let is_carrier = content["room_id"] == room_id_of(CARRIER).as_str();
        if event["type"] != "m.room_key" || !(is_carrier || content["session_id"] == session) {
            return None;
        }
        let key = SessionKey::from_base64(text(&content["session_key"])).ok()?;
        let key = InboundGroupSession::new(&key, SessionConfig::version_1());
        if !is_carrier {
            return Some(key);
        }
        self.carrier = Some(key);
        None
    }

    /// A dehydrated device never answers, so it receives only pre-key messages, each of which names its Olm session.
    fn decrypt(&mut self, message: &Received) -> Option<Value> {
        let sealed: OlmMessage =
            cast(&message.content["ciphertext"][self.account.curve25519_key().to_base64()]).ok()?;
        let OlmMessage::PreKey(first) = &sealed else { return None };
        let plain = match self.sessions.iter_mut().find(|session| session.session_keys() == first.session_keys()) {
            Some(session) => session.decrypt(&sealed).ok()?,
            None => {
                let config = olm::SessionConfig::version_1();
                let created = self.account.create_inbound_session(config, first.identity_key(), first).ok()?;
                if self.sessions.len() == SESSIONS_MAX {
                    self.sessions.pop_front();
                }
                self.sessions.push_back(created.session);
                created.plaintext
            }
        };
        Some(object_of(&String::from_utf8_lossy(&plain)))
    }
}
