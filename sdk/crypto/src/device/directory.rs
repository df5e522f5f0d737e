//! Loads users' public keys from the server into the crate.
use super::format::user_id_of;
use super::{Context, identities};
use crate::error::{Error, Result, unless_no_access};
use crate::host::Host;
use crate::json::{object_of, patch, raw};
use crate::wire::{KeyDirectories, KeyDirectory};
use matrix_sdk_crypto::{OlmMachine, UserIdentity};
use ruma::TransactionId;
use ruma::api::client::keys::get_keys::v3::Response;
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

const UPDATE_ATTEMPTS: u32 = 10;
/// The versions, and the users, of one `keys.query`.
const KNOWN_MAX: usize = 200;

pub async fn fetch_own(host: &Host) -> Result<KeyDirectory> {
    let KeyDirectories { members, .. } = host.ask("keys.query", json!({})).await?;
    members.into_iter().next().ok_or_else(|| Error::new("malformed_reply", "keys.query has returned no directory"))
}

/// Changes the user's directory with compare-and-set, and starts again after a conflict. `change` is told whether this
/// is the last attempt. It returns the fields of `keys.set`, or nothing if no change is needed.
pub async fn update_own(
    host: &Host,
    mut change: impl AsyncFnMut(&KeyDirectory, bool) -> Result<Option<Value>>,
) -> Result<()> {
    let mut attempts = 0;
    loop {
        attempts += 1;
        let own = fetch_own(host).await?;
        let Some(fields) = change(&own, attempts == UPDATE_ATTEMPTS).await? else { return Ok(()) };
        match host.perform("keys.set", patch(fields, json!({ "previous": own.version }))).await {
            Err(error) if error.is("conflict") && attempts < UPDATE_ATTEMPTS => continue,
            result => return result,
        }
    }
}

pub struct Loaded {
    pub version: Option<String>,
    pub has_keys: bool,
    pub devices: Vec<String>,
    last_use: u64,
}

pub struct SignedDevice {
    pub id: String,
    /// The Curve25519 key.
    pub key: String,
    pub is_dehydrated: bool,
}

pub struct Members {
    pub epoch: Option<String>,
    pub users: Vec<String>,
}

pub struct Directory {
    /// By user.
    pub loaded: HashMap<String, Loaded>,
    loads: u64,
    machine: OlmMachine,
    context: Rc<Context>,
}

impl Directory {
    pub fn new(machine: OlmMachine, context: Rc<Context>) -> Self {
        Self { loaded: HashMap::new(), loads: 0, machine, context }
    }

    pub fn version_of(&self, user: &str) -> Option<&str> {
        self.loaded.get(user)?.version.as_deref()
    }

    pub fn has_keys(&self, user: &str) -> bool {
        self.loaded.get(user).is_some_and(|loaded| loaded.has_keys)
    }

    pub fn devices_of(&self, user: &str) -> &[String] {
        self.loaded.get(user).map_or(&[], |loaded| &loaded.devices)
    }

    /// Updates the keys of a chat's members, or of the named current or former members.
    pub async fn query(&mut self, chat: &str, users: Option<&[&str]>) -> Result<Members> {
        let fields = json!({ "chat": chat, "users": users, "known": self.known_versions(users) });
        let host = &self.context.host;
        let KeyDirectories { epoch, mut members, mut next } = host.ask("keys.query", fields.clone()).await?;
        while !next.is_empty() {
            let page: KeyDirectories = host.ask("keys.query", patch(fields.clone(), json!({ "after": next }))).await?;
            members.extend(page.members);
            next = page.next;
        }
        self.load(&members, None).await?;
        Ok(Members { epoch, users: members.into_iter().map(|member| member.user).collect() })
    }

    fn known_versions(&self, users: Option<&[&str]>) -> Vec<Value> {
        let is_wanted = |user: &str| users.is_none_or(|users| users.contains(&user));
        let mut known: Vec<_> =
            self.loaded.iter().filter(|(user, one)| one.version.is_some() && is_wanted(user)).collect();
        known.sort_by_key(|(_, one)| Reverse(one.last_use));
        known.iter().take(KNOWN_MAX).map(|(user, one)| json!({ "user": user, "version": one.version })).collect()
    }

    /// Updates the keys of senders, given as chat and user. If a chat is inaccessible, its senders stay unverified.
    pub async fn query_senders(&mut self, senders: Vec<(&str, &str)>) -> Result<()> {
        let mut by_chat = BTreeMap::<_, BTreeSet<_>>::new();
        for (chat, sender) in senders.into_iter().filter(|(chat, _)| !chat.is_empty()) {
            by_chat.entry(chat).or_default().insert(sender);
        }
        for (chat, senders) in by_chat {
            let senders: Vec<_> = senders.into_iter().take(KNOWN_MAX).collect();
            unless_no_access(self.query(chat, Some(&senders)).await.map(drop))?;
        }
        Ok(())
    }

    /// `request` is the crate's request that this answers.
    pub async fn load_own(&mut self, request: Option<&TransactionId>) -> Result<()> {
        let own = fetch_own(&self.context.host).await?;
        self.load(&[own], request).await
    }

    pub async fn load(&mut self, directories: &[KeyDirectory], request: Option<&TransactionId>) -> Result<()> {
        let changed: Vec<_> = directories.iter().filter(|one| !one.unchanged).collect();
        // The crate would adopt the other identity, and give keys to its devices.
        let is_foreign = |one: &&KeyDirectory| {
            one.user == self.context.user && self.context.secrets().is_some_and(|own| own.identity != one.identity)
        };
        if changed.iter().any(is_foreign) {
            return Err(Error::stale_device());
        }
        // One malformed directory may fail the whole call, so they are then passed singly.
        let request = request.unwrap_or("unsolicited".into());
        if !changed.is_empty() && self.import(&changed, request).await.is_err() {
            for one in &changed {
                let _ = self.import(&[one], request).await;
            }
        }
        for one in changed {
            self.pin(&one.user).await?;
            let devices: Vec<_> = one.devices.iter().map(|device| device.id.clone()).collect();
            let has_keys = !one.identity.is_empty() && !devices.is_empty();
            self.loaded
                .insert(one.user.clone(), Loaded { version: one.version.clone(), has_keys, devices, last_use: 0 });
        }
        self.loads += 1;
        for one in directories {
            self.loaded.entry(one.user.clone()).and_modify(|loaded| loaded.last_use = self.loads);
        }
        Ok(())
    }

    async fn import(&self, directories: &[&KeyDirectory], request: &TransactionId) -> Result<()> {
        let mut response = Response::new();
        for one in directories {
            let (user, identity) = (user_id_of(&one.user), object_of(&one.identity));
            let devices =
                one.devices.iter().map(|device| Ok((device.id.as_str().into(), raw(&object_of(&device.keys))?)));
            response.device_keys.insert(user.clone(), devices.collect::<Result<_>>()?);
            for (name, keys) in [
                ("master_key", &mut response.master_keys),
                ("self_signing_key", &mut response.self_signing_keys),
                ("user_signing_key", &mut response.user_signing_keys),
            ] {
                if let Some(key) = identity.get(name) {
                    keys.insert(user.clone(), raw(key)?);
                }
            }
        }
        Ok(self.machine.mark_request_as_sent(request, &response).await?)
    }

    /// Pins the identity that the crate has accepted, which may differ from the server's last response. The crate uses
    /// the first of several master keys, so the pin has all of them.
    async fn pin(&self, user: &str) -> Result<()> {
        let master = match self.machine.get_identity(&user_id_of(user), None).await? {
            Some(UserIdentity::Own(identity)) => identity.master_key().clone(),
            Some(UserIdentity::Other(identity)) => identity.master_key().clone(),
            None => return Ok(()),
        };
        let keys: Vec<_> = master.keys().iter().map(|(_, key)| key.to_base64()).collect();
        identities::observe(&self.context, user, keys.join(" "))
    }

    /// Returns the device if the user's identity has signed it, and it is not this device.
    pub async fn signed_device(&self, user: &str, id: &str) -> Result<Option<SignedDevice>> {
        if user == self.context.user && id == self.machine.device_id() {
            return Ok(None);
        }
        let device = self.machine.get_device(&user_id_of(user), id.into(), None).await?;
        Ok(device.filter(|device| device.is_cross_signed_by_owner()).and_then(|device| {
            let key = device.curve25519_key()?.to_base64();
            Some(SignedDevice { id: id.into(), key, is_dehydrated: device.is_dehydrated() })
        }))
    }

    pub async fn signed_devices(&self, user: &str) -> Result<Vec<SignedDevice>> {
        let mut signed = Vec::new();
        for id in self.devices_of(user) {
            signed.extend(self.signed_device(user, id).await?);
        }
        Ok(signed)
    }
}
