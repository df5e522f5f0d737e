//! Sends the keys that `missed.rs` has recorded, when their recipients can receive them.
use super::directory::SignedDevice;
use super::format::room_id_of;
use super::identities::{self, Identity};
use super::missed::{Missed, Recipient, Row};
use super::olm::Olm;
use super::{backup, carrier};
use crate::error::Result;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

const SESSIONS_PER_ATTEMPT: usize = 30;

/// A session, and the entry of its row that is served.
type Claim = (String, Recipient);

/// Tries one chat, because sends wait for this. Returns the delay until the next round, unless no key waits.
pub async fn round(olm: &mut Olm, missed: &mut Missed) -> Result<Option<Duration>> {
    missed.enforce_limit()?;
    if let Some(chat) = missed.next_chat() {
        Attempt { olm, missed, chat: &chat, ignores_pauses: false }.run().await?;
    }
    Ok(missed.next_round())
}

/// Sends all keys of the chat whose recipients can receive them now.
pub async fn flush(olm: &mut Olm, missed: &mut Missed, chat: &str) -> Result<()> {
    missed.wake(chat);
    while missed.is_woken(chat) {
        Attempt { olm, missed, chat, ignores_pauses: true }.run().await?;
    }
    Ok(())
}

struct Attempt<'a> {
    olm: &'a mut Olm,
    missed: &'a mut Missed,
    chat: &'a str,
    ignores_pauses: bool,
}

impl Attempt<'_> {
    async fn run(&mut self) -> Result<()> {
        if !self.missed.begin_attempt(self.chat) {
            return Ok(());
        }
        match Box::pin(self.serve_members()).await {
            Err(error) if error.is("not_found") => self.missed.give_up_chat(self.chat),
            Err(error) if error.is("denied") => self.missed.set_denied(self.chat, true),
            Err(error) if error.is_refusal() => Err(error),
            result => result.inspect_err(|_| self.missed.retry_soon(self.chat)),
        }
    }

    async fn serve_members(&mut self) -> Result<()> {
        let members = self.olm.directory.query(self.chat, None).await?.users;
        self.missed.set_denied(self.chat, false)?;
        let waiting = self.waiting_users();
        for user in members.iter().filter(|user| waiting.contains(*user)) {
            if self.olm.directory.has_keys(user) && (self.ignores_pauses || !self.missed.pauses.has(user)) {
                self.serve(user).await?;
            }
        }
        Ok(())
    }

    fn waiting_users(&self) -> BTreeSet<String> {
        self.missed.rows(self.chat).iter().flat_map(|row| &row.to).map(|one| one.user.clone()).collect()
    }

    async fn serve(&mut self, user: &str) -> Result<()> {
        let pin = identities::get(&self.olm.context, user)?;
        let signed = self.olm.directory.signed_devices(user).await?;
        if pin.changed || signed.is_empty() {
            return Ok(());
        }
        self.adopt_identity(&pin)?;
        let mut by_targets = BTreeMap::<_, Vec<Claim>>::new();
        for row in self.missed.rows(self.chat) {
            // Without this comparison, a server could refuse keys today and collect them with a forged identity later.
            for one in row.to.iter().filter(|one| one.user == user && (one.identity == pin.identity || pin.verified)) {
                by_targets.entry(targets_of(one, &signed)).or_default().push((row.session.clone(), one.clone()));
            }
        }
        let (mut has_given_up, mut are_all_full) = (false, !by_targets.is_empty());
        for (targets, claims) in by_targets {
            let Some(devices) = carrier::reachable(self.olm, self.chat, user, &targets).await? else { continue };
            are_all_full = false;
            has_given_up |= self.deliver(user, &targets, &devices, &claims).await?;
        }
        if are_all_full {
            return self.missed.pauses.refused(user);
        }
        self.missed.pauses.end(|other| other == user)?;
        if has_given_up || !self.waiting_users().contains(user) {
            self.missed.report(self.chat, [user].into(), if has_given_up { "dropped" } else { "sent" });
        }
        Ok(())
    }

    /// Binds the keys of a user who had no identity to the first one that is seen.
    fn adopt_identity(&mut self, pin: &Identity) -> Result<()> {
        let is_unbound = |one: &Recipient| one.user == pin.user && one.identity.is_empty();
        let rows = self.missed.rows(self.chat).into_iter().filter(|row| row.to.iter().any(is_unbound));
        for mut row in rows.cloned().collect::<Vec<_>>() {
            row.to.iter_mut().filter(|one| is_unbound(one)).for_each(|one| one.identity.clone_from(&pin.identity));
            self.missed.save(row)?;
        }
        Ok(())
    }

    /// Returns true if it has given up, because a key or its recipient no longer exists. `devices` are the reachable
    /// targets.
    async fn deliver(&mut self, user: &str, targets: &[String], devices: &[String], all: &[Claim]) -> Result<bool> {
        if devices.is_empty() && !targets.is_empty() {
            return Ok(false);
        }
        let claims = &all[..all.len().min(SESSIONS_PER_ATTEMPT)];
        let keys = self.keys_of(claims).await?;
        let found: Vec<_> = keys.iter().flatten().cloned().collect();
        let reached = carrier::send_keys(self.olm, self.chat, user, devices, &found).await?;
        if reached.is_empty() && !targets.is_empty() {
            return Ok(false);
        }
        self.olm.advance_counter().await?;
        let left: Vec<_> = targets.iter().filter(|device| !reached.contains(device)).cloned().collect();
        for ((session, served), key) in claims.iter().zip(&keys) {
            let Some(mut row) = self.missed.row(self.chat, session) else { continue };
            row.to.retain(|other| other != served);
            if key.is_some() && !left.is_empty() {
                row.to.push(Recipient { devices: Some(left.clone()), ..served.clone() });
            }
            self.missed.save(row)?;
        }
        if all.len() > claims.len() {
            self.missed.wake(self.chat);
        }
        Ok(targets.is_empty() || found.len() < keys.len())
    }

    /// Returns `{proof, key}` for each claim whose key still exists. A rebuilt key file may have lost some.
    async fn keys_of(&self, claims: &[Claim]) -> Result<Vec<Option<Value>>> {
        let (store, room) = (&self.olm.context.store, room_id_of(self.chat));
        let lost = claims.iter().filter(|(session, _)| matches!(store.megolm(&room, session), Ok(None)));
        backup::restore(self.olm, lost.map(|(session, _)| (&**session, self.chat)).collect()).await?;
        let mut keys = Vec::new();
        for (session, _) in claims {
            keys.push(match (self.missed.row(self.chat, session), store.megolm(&room, session)?) {
                (Some(Row { proof, .. }), Some(key)) => Some(json!({ "proof": proof, "key": key.export().await })),
                _ => None,
            });
        }
        Ok(keys)
    }
}

/// A device that is gone passes its claim to the user's other devices only if they share history, through a recovery
/// key.
fn targets_of(recipient: &Recipient, signed: &[SignedDevice]) -> Vec<String> {
    let all = signed.iter().map(|device| device.id.clone());
    let Some(devices) = &recipient.devices else { return all.collect() };
    let listed: Vec<_> = all.clone().filter(|id| devices.contains(id)).collect();
    if listed.len() < devices.len() && signed.iter().any(|device| device.is_dehydrated) {
        all.collect()
    } else {
        listed
    }
}
