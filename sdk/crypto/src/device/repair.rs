//! The recipient's side of a key that did not arrive: replaces broken Olm sessions, and reminds senders of missing
//! keys.
use super::format::PROBE;
use super::mailbox::Received;
use super::olm::{Addressed, Olm};
use super::reader::Ciphertext;
use crate::backoff::Backoff;
use crate::error::{Result, unless_no_access};
use crate::json::{object_of, text};
use crate::store::Store;
use crate::wire::DeviceAddress;
use matrix_sdk_common::deserialized_responses::{AlgorithmInfo, ProcessedToDeviceEvent};
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::time::{Duration, Instant};

pub const REMINDER: &str = "parley.keys_wanted";
const DUMMY: &str = "m.dummy";
const RETRY: Backoff = Backoff::from_millis(4000, 3600 * 1000);
/// Unfinished repairs, wanted sessions and remembered reminders, each.
const LIST_MAX: usize = 1000;
/// The row with the repairs that no mailbox has accepted yet.
const BROKEN: &str = "broken";
/// The row with the sessions whose sender has been reminded.
const REMINDED: &str = "reminded";

/// A device whose Olm session was broken, and a chat whose keys that session carried.
#[derive(Clone, Deserialize, PartialEq, Serialize)]
pub struct Peer {
    pub chat: String,
    pub to: DeviceAddress,
    /// The Curve25519 key.
    pub key: String,
}

#[derive(Default)]
pub struct Repair {
    /// The attempts, and the time of the next one, by Curve25519 key. A success also counts as an attempt.
    backoffs: HashMap<String, (u32, Instant)>,
    /// The chat and the sender, by session.
    wanted: BTreeMap<String, (String, String)>,
}

/// Stores the newest entries of a list.
fn save_list(store: &Store, name: &str, list: &[impl Serialize]) -> Result<()> {
    store.put(name, &&list[list.len().saturating_sub(LIST_MAX)..])
}

fn load_broken(store: &Store) -> Result<Vec<Peer>> {
    Ok(store.get(BROKEN)?.unwrap_or_default())
}

/// Handles a mailbox page before it is acknowledged. Returns the peers that may have lost this device's keys.
pub async fn review(olm: &mut Olm, messages: &[Received], results: &[ProcessedToDeviceEvent]) -> Result<Vec<Peer>> {
    let (mut broken, mut repaired) = (HashSet::new(), HashSet::new());
    for result in results {
        match result {
            ProcessedToDeviceEvent::UnableToDecrypt { encrypted_event, .. } => {
                broken.insert(text(&object_of(encrypted_event.json().get())["content"]["sender_key"]).to_owned());
            }
            ProcessedToDeviceEvent::Decrypted { raw, encryption_info }
                if object_of(raw.json().get())["type"] == DUMMY =>
            {
                if let AlgorithmInfo::OlmV1Curve25519AesSha2 { curve25519_public_key_base64: key } =
                    &encryption_info.algorithm_info
                {
                    repaired.insert(key.clone());
                }
            }
            _ => (),
        }
    }
    // An unreadable message may be a repair that this device decrypted just before it stopped.
    let peers = peers_of(olm, messages, &(&broken | &repaired)).await?;
    let added: Vec<_> = peers.iter().filter(|peer| broken.contains(&peer.key)).cloned().collect();
    if !added.is_empty() {
        let mut all = load_broken(&olm.context.store)?;
        all.retain(|peer| !added.contains(peer));
        save_list(&olm.context.store, BROKEN, &[all, added].concat())?;
    }
    Ok(peers)
}

/// Returns the cross-signed devices with these Curve25519 keys, once for each chat in which they sent a message.
async fn peers_of(olm: &mut Olm, messages: &[Received], keys: &HashSet<String>) -> Result<Vec<Peer>> {
    let sent = messages.iter().filter(|one| !one.chat.is_empty() && keys.contains(one.sender_key()));
    let sent: BTreeSet<_> = sent.map(|one| (&*one.chat, &*one.sender, one.sender_key())).collect();
    olm.directory.query_senders(sent.iter().map(|&(chat, sender, _)| (chat, sender)).collect()).await?;
    let mut peers = Vec::new();
    for (chat, user, key) in sent {
        if let Some(device) = olm.directory.signed_devices(user).await?.into_iter().find(|device| device.key == key) {
            peers.push(Peer { chat: chat.into(), to: DeviceAddress::new(user, &device.id), key: device.key });
        }
    }
    Ok(peers)
}

impl Repair {
    /// Notes messages whose keys are neither in the mailbox nor in the backup.
    pub fn want(&mut self, messages: &[&Ciphertext]) {
        for Ciphertext { chat, sender, session, .. } in messages {
            if self.wanted.len() < LIST_MAX {
                self.wanted.insert(session.clone(), (chat.clone(), sender.clone()));
            }
        }
    }

    /// Sends one device's repairs and one sender's reminder. Returns the delay until the next round, if one is needed.
    pub async fn round(&mut self, olm: &mut Olm) -> Result<Option<Duration>> {
        self.remind(olm).await?;
        let now = Instant::now();
        self.backoffs.retain(|_, (_, due_at)| now <= *due_at + RETRY.cap);
        let broken = load_broken(&olm.context.store)?;
        let delay_of = |peer: &Peer| self.backoffs.get(&peer.key).map_or(Duration::ZERO, |(_, due_at)| *due_at - now);
        let Some(key) = broken.iter().find(|peer| delay_of(peer).is_zero()).map(|peer| peer.key.clone()) else {
            return Ok(if self.wanted.is_empty() { broken.iter().map(delay_of).min() } else { Some(Duration::ZERO) });
        };
        let (attempts, due_at) = self.backoffs.entry(key.clone()).or_insert((0, now));
        *due_at = now + RETRY.next(attempts);
        let (peers, mut left): (Vec<_>, Vec<_>) = broken.into_iter().partition(|peer| peer.key == key);
        let mut is_claimed = false;
        for peer in peers {
            if unless_no_access(Box::pin(try_repair(olm, &peer, &mut is_claimed)).await)? {
                left.push(peer);
            }
        }
        if is_claimed {
            olm.advance_counter().await?;
        }
        save_list(&olm.context.store, BROKEN, &left)?;
        Ok(Some(Duration::ZERO))
    }

    /// Reminds one sender, once per session.
    async fn remind(&mut self, olm: &mut Olm) -> Result<()> {
        let Some(first) = self.wanted.values().next().cloned() else { return Ok(()) };
        let reminded: Vec<String> = olm.context.store.get(REMINDED)?.unwrap_or_default();
        let sessions = self.wanted.extract_if(.., |_, origin| *origin == first).map(|(session, _)| session);
        let sessions: Vec<_> = sessions.filter(|session| !reminded.contains(session)).collect();
        if sessions.is_empty() {
            return Ok(());
        }
        let (chat, sender) = first;
        olm.directory.query_senders(vec![(&chat, &sender)]).await?;
        let devices = olm.directory.signed_devices(&sender).await?.into_iter().filter(|device| !device.is_dehydrated);
        let messages = devices.map(|device| Addressed::new(&sender, &device.id, REMINDER, json!({}))).collect();
        unless_no_access(olm.post(Some(&chat), messages).await.map(drop))?;
        save_list(&olm.context.store, REMINDED, &[reminded, sessions].concat())
    }
}

/// Returns true if the repair must be tried again. The crate's own repair covers only a session that it has had for an
/// hour, and does not know which chat allows the requests. One new session serves all chats of the device.
async fn try_repair(olm: &mut Olm, Peer { chat, to, .. }: &Peer, is_claimed: &mut bool) -> Result<bool> {
    olm.directory.query(chat, Some(&[&to.user])).await?;
    if olm.directory.signed_device(&to.user, &to.device).await?.is_none() {
        return Ok(false);
    }
    let is_refused = async |kind, content| -> Result<bool> {
        Ok(!olm.post(Some(chat), vec![Addressed::new(&to.user, &to.device, kind, content)]).await?.refused.is_empty())
    };
    if is_refused(PROBE, json!({})).await? {
        return Ok(true);
    }
    if !*is_claimed {
        olm.claim(Some(chat), std::slice::from_ref(to), None).await?;
        *is_claimed = true;
    }
    match olm.encrypt(to, DUMMY).await? {
        Some(content) => is_refused("m.room.encrypted", content).await,
        None => Ok(true),
    }
}
