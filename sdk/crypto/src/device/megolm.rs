//! Encrypts messages, and gives each session's key to the members' cross-signed devices.
use super::carrier::create_proof;
use super::directory::{Members, recipients_name_of};
use super::format::{MESSAGE, room_id_of, seal_event, session_of};
use super::identities;
use super::kept::{self, Kept};
use super::missed::{Missed, ProvenSession, Recipient};
use super::olm::Olm;
use crate::error::{Error, Result};
use crate::host::wall_ms;
use crate::wire::DeviceAddress;
use matrix_sdk_crypto::EncryptionSettings;
use serde_json::{Value, json};
use std::collections::{HashMap, HashSet};
use std::time::Duration;

const SESSION_MESSAGES: u64 = 100;
const SESSION_MS: u64 = 7 * 24 * 3600 * 1000;

#[derive(Default)]
struct Session {
    started_ms: u64,
    shared_ms: u64,
    /// The messages so far.
    count: u64,
    /// Set while all devices of that epoch have the key, or are in `missed`.
    epoch: Option<String>,
    /// The ID in the last message. The crate replaces its session after a removal.
    id: String,
    /// The devices whose mailbox has accepted the key.
    reached: HashSet<DeviceAddress>,
    /// Those reached since the last message, by Curve25519 key.
    added: HashMap<String, DeviceAddress>,
    missed: Vec<Recipient>,
    /// The recipients for whom the key was last shared, in the form of `kept::audience_of`.
    audience: String,
    /// A resumed session lacks `reached` and `missed`.
    is_resumed: bool,
}

impl Session {
    fn resume(Kept { id, audience, started_ms, shared_ms, count }: Kept) -> Self {
        Self { id, audience, started_ms, shared_ms, count, is_resumed: true, ..Self::default() }
    }

    fn to_kept(&self) -> Kept {
        let Self { started_ms, shared_ms, count, .. } = *self;
        Kept { id: self.id.clone(), audience: self.audience.clone(), started_ms, shared_ms, count }
    }

    /// True if the session may continue after a change of the recipients.
    fn can_be_shared(&self) -> bool {
        self.is_usable() && self.missed.is_empty() && !self.is_resumed
    }

    /// The crate panics if it encrypts with an expired session, and it treats a session from the future as expired. So
    /// this module ends each session first, also when the clock is set back.
    fn is_usable(&self) -> bool {
        (self.shared_ms..self.started_ms + SESSION_MS).contains(&wall_ms()) && self.count < SESSION_MESSAGES
    }

    /// Returns true if a recipient's devices have changed meanwhile.
    async fn share(&mut self, olm: &Olm, chat: &str, members: &[String]) -> Result<bool> {
        olm.connect(Some(chat), members).await?;
        let settings = EncryptionSettings {
            rotation_period: Duration::from_millis(2 * SESSION_MS),
            rotation_period_msgs: 2 * SESSION_MESSAGES,
            ..EncryptionSettings::default()
        };
        let before_ms = wall_ms();
        let requests = olm.share(&room_id_of(chat), members, settings).await?;
        self.shared_ms = self.shared_ms.max(before_ms).max(wall_ms());
        // The crate replaces its session if a device is no longer entitled to it.
        for (key, to) in std::mem::take(&mut self.added) {
            let signed = olm.directory.signed_device(&to.user, &to.device).await?;
            if members.contains(&to.user) && signed.is_some_and(|signed| signed.key == key) {
                self.added.insert(key, to);
            }
        }
        let mut is_stale = false;
        for request in requests {
            let posted = olm.send(&request, Some(chat), members).await?;
            for message in posted.stored {
                let keys = message.content["ciphertext"].as_object().into_iter().flat_map(|by_key| by_key.keys());
                self.added.extend(keys.map(|key| (key.clone(), message.to.clone())));
                self.reached.insert(message.to);
            }
            for message in posted.refused {
                self.reached.remove(&message.to);
            }
            is_stale |= posted.is_stale;
        }
        Ok(is_stale)
    }

    async fn missed_by(&self, olm: &Olm, members: &[String]) -> Result<Vec<Recipient>> {
        let mut missed = Vec::new();
        for user in members {
            let all = olm.directory.devices_of(user);
            let others: Vec<_> =
                all.iter().filter(|id| !self.reached.contains(&DeviceAddress::new(user, id))).collect();
            let mut signed = Vec::new();
            for id in &others {
                signed.extend(olm.directory.signed_device(user, id).await?.map(|device| device.id));
            }
            let is_unreached = *user != olm.context.user && others.len() == all.len();
            if is_unreached || !signed.is_empty() {
                let identity = identities::get(&olm.context, user)?.identity;
                missed.push(Recipient { user: user.clone(), identity, devices: (!is_unreached).then_some(signed) });
            }
        }
        Ok(missed)
    }
}

fn stale_keys() -> Error {
    Error::new("stale_keys", "the chat's keys changed during the send")
}

/// The sessions, by chat. By default they are not stored, so that a rollback cannot reuse a message key.
#[derive(Default)]
pub struct Megolm(HashMap<String, Session>);

impl Megolm {
    /// Checks the recipients again before the chat's next message.
    pub fn refresh(&mut self, chat: &str) {
        if let Some(session) = self.0.get_mut(chat) {
            session.epoch = None;
        }
    }

    pub fn end(&mut self, chat: &str) {
        self.0.remove(chat);
    }

    pub fn is_prepared(&self, chat: &str) -> bool {
        self.0.get(chat).is_some_and(|session| session.epoch.is_some() && session.is_usable())
    }

    /// Puts the key in the mailbox of every recipient who can receive it. The others later get the whole session, so
    /// such a session neither starts before they miss it nor continues after a change of the recipients.
    ///
    /// Returns the epoch for `confirm`, or nothing if the recipients have changed meanwhile.
    pub async fn share(&mut self, olm: &mut Olm, chat: &str) -> Result<Option<String>> {
        loop {
            let members = olm.directory.query(chat, None).await?;
            let audience = kept::audience_of(olm, &members);
            let Members { epoch, users } = members;
            let denial = || Error::new("not_encrypted", "the server denies that the chat is encrypted");
            let epoch = epoch.ok_or_else(denial)?;
            check_recipients(olm, chat, &users)?;
            report_recipients(olm, chat, &users)?;
            // A session that fails to be shared is not used again.
            let current = self.0.remove(chat).filter(Session::can_be_shared);
            if current.is_none() {
                let resumed = kept::load(olm, chat, &audience).await?.map(Session::resume);
                if let Some(session) = resumed.filter(Session::is_usable) {
                    self.0.insert(chat.into(), session);
                    return Ok(Some(epoch));
                }
                olm.machine.discard_room_key(&room_id_of(chat)).await?;
            }
            let mut session = current.unwrap_or_else(|| Session { started_ms: wall_ms(), ..Session::default() });
            session.audience = audience;
            kept::remove(olm, chat)?; // the key may now reach devices outside the recorded audience
            let is_stale = session.share(olm, chat, &users).await?;
            session.missed = session.missed_by(olm, &users).await?;
            if session.missed.is_empty() || session.count == 0 {
                self.0.insert(chat.into(), session);
                return Ok((!is_stale).then_some(epoch));
            }
        }
    }

    /// Allows messages, once the counter and the backup have been updated. A repair may have ended the session then.
    pub fn confirm(&mut self, chat: &str, epoch: Option<String>) -> Result<()> {
        self.0.get_mut(chat).ok_or_else(stale_keys)?.epoch = Some(epoch.ok_or_else(stale_keys)?);
        Ok(())
    }

    /// Returns the fields `epoch` and `body` of a request.
    pub async fn encrypt(&mut self, olm: &Olm, missed: &mut Missed, chat: &str, payload: &Value) -> Result<Value> {
        let session = self.0.get_mut(chat).filter(|session| session.is_usable()).ok_or_else(stale_keys)?;
        session.count += 1;
        let body = seal_event(&olm.machine, chat, MESSAGE, payload).await?;
        if let Some(id) = session_of(&body).filter(|id| *id != session.id) {
            let started = ProvenSession { session: id.into(), proof: create_proof(olm, chat).await? };
            missed.started(chat, started, &session.added, &session.missed)?;
            session.id = id.into();
        }
        session.added.clear();
        kept::save(olm, chat, &session.to_kept())?;
        Ok(json!({ "epoch": session.epoch, "body": body }))
    }
}

fn check_recipients(olm: &Olm, chat: &str, members: &[String]) -> Result<()> {
    for user in members.iter().filter(|user| **user != olm.context.user) {
        if identities::get(&olm.context, user)?.changed {
            return Err(Error::new("identity_changed", format!("{user} has a new identity; verify it to send")));
        }
        if chat.starts_with("d:") && !olm.directory.has_keys(user) {
            return Err(Error::new("no_keys", format!("{user} has no encryption keys yet")));
        }
    }
    Ok(())
}

fn report_recipients(olm: &Olm, chat: &str, members: &[String]) -> Result<()> {
    let name = recipients_name_of(chat);
    let before: Vec<String> = olm.context.store.get(&name)?.unwrap_or_default();
    let added: Vec<_> = members.iter().filter(|user| !before.contains(user)).collect();
    let removed: Vec<_> = before.iter().filter(|user| !members.contains(user)).collect();
    if added.is_empty() && removed.is_empty() {
        return Ok(());
    }
    olm.context.host.emit("recipients", json!({ "chat": chat, "added": added, "removed": removed }));
    olm.context.store.put(&name, &members)
}
