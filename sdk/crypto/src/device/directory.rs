//! Loads users' public keys from the server into the crate.
//!
//! Each directory's version is stored with the crate's copy of its keys, so that a later start need not download them
//! again. Versions are only compared for equality, because a restore of the server takes them back.
use super::format::{room_id_of, user_id_of};
use super::{Context, identities};
use crate::error::{Error, Result, unless_no_access};
use crate::host::{Host, wall_ms};
use crate::json::{object_of, patch, raw};
use crate::store::folder_of;
use crate::wire::{KeyDirectories, KeyDirectory};
use matrix_sdk_crypto::{OlmMachine, UserIdentity};
use ruma::TransactionId;
use ruma::api::client::keys::get_keys::v3::Response;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::rc::Rc;

const UPDATE_ATTEMPTS: u32 = 10;
/// The versions, and the users, of one `keys.query`.
const KNOWN_MAX: usize = 200;
/// The life of a stored version. It limits the effect of a server that once sent wrong keys under the right version.
const STORED_MS: u64 = 7 * 24 * 3600 * 1000;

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

/// Names the row with the members for whom this device last prepared a message.
pub fn recipients_name_of(chat: &str) -> String {
    format!("recipients/{}", room_id_of(chat))
}

#[derive(Deserialize, Serialize)]
pub struct Loaded {
    user: String,
    pub version: Option<String>,
    pub has_keys: bool,
    pub devices: Vec<String>,
    fetched_ms: u64,
    #[serde(skip)]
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
    /// The directories of earlier runs. Each moves to `loaded` when the server confirms its version.
    stored: HashMap<String, Loaded>,
    folder: String,
    loads: u64,
    machine: OlmMachine,
    context: Rc<Context>,
}

impl Directory {
    pub fn open(machine: OlmMachine, context: Rc<Context>) -> Result<Self> {
        let folder = format!("{}/directory", folder_of(machine.device_id().as_str()));
        let rows: Vec<Loaded> = context.store.list(&folder)?;
        let mut directory = Self { loaded: HashMap::new(), stored: HashMap::new(), folder, loads: 0, machine, context };
        for row in rows {
            if wall_ms().abs_diff(row.fetched_ms) < STORED_MS {
                directory.stored.insert(row.user.clone(), row);
            } else {
                directory.forget(&row.user)?;
            }
        }
        Ok(directory)
    }

    fn name_of(&self, user: &str) -> String {
        format!("{}/{}", self.folder, user_id_of(user))
    }

    /// The next query downloads the user's keys, whatever their version.
    pub fn forget(&mut self, user: &str) -> Result<()> {
        self.loaded.remove(user);
        self.stored.remove(user);
        self.context.store.remove(&self.name_of(user))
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
        let fields = json!({ "chat": chat, "users": users, "known": self.known_versions(chat, users)? });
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

    /// Returns the versions of `users`, or else of the chat's last recipients, or else of the most recent users.
    fn known_versions(&self, chat: &str, users: Option<&[&str]>) -> Result<Vec<Value>> {
        let wanted: Option<BTreeSet<String>> = match users {
            Some(users) => Some(users.iter().map(|&user| user.into()).collect()),
            None => self.context.store.get(&recipients_name_of(chat))?,
        };
        let is_wanted = |user: &str| wanted.as_ref().is_none_or(|wanted| wanted.contains(user));
        let all = self.loaded.values().chain(self.stored.values());
        let mut known: Vec<_> = all.filter(|one| one.version.is_some() && is_wanted(&one.user)).collect();
        known.sort_by_key(|one| Reverse((one.last_use, one.fetched_ms)));
        Ok(known.iter().take(KNOWN_MAX).map(|one| json!({ "user": one.user, "version": one.version })).collect())
    }

    /// Updates the keys of senders, given as chat and user. If a chat is inaccessible, its senders stay unverified.
    pub async fn query_senders(&mut self, senders: Vec<(&str, &str)>) -> Result<()> {
        let mut by_chat = BTreeMap::<_, BTreeSet<_>>::new();
        for (chat, sender) in senders.into_iter().filter(|(chat, _)| !chat.is_empty()) {
            by_chat.entry(chat).or_default().insert(sender);
        }
        for (chat, senders) in by_chat {
            for batch in Vec::from_iter(senders).chunks(KNOWN_MAX) {
                unless_no_access(self.query(chat, Some(batch)).await.map(drop))?;
            }
        }
        Ok(())
    }

    /// `request` is the crate's request that this answers.
    pub async fn load_own(&mut self, request: Option<&TransactionId>) -> Result<()> {
        let own = fetch_own(&self.context.host).await?;
        self.load(&[own], request).await
    }

    pub async fn load_if_changed(&mut self, directory: KeyDirectory) -> Result<()> {
        if directory.version.as_deref() == self.version_of(&directory.user) {
            return Ok(());
        }
        self.load(&[directory], None).await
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
        let are_imported = changed.is_empty() || self.import(&changed, request).await.is_ok();
        for one in changed {
            let is_imported = are_imported || self.import(&[one], request).await.is_ok();
            self.pin(&one.user).await?;
            self.record(one, is_imported)?;
        }
        self.loads += 1;
        for one in directories {
            if let Some(confirmed) = self.stored.remove(&one.user) {
                self.loaded.insert(one.user.clone(), confirmed);
            }
            self.loaded.entry(one.user.clone()).and_modify(|loaded| loaded.last_use = self.loads);
        }
        Ok(())
    }

    /// The next start downloads a directory again if the crate has rejected it.
    fn record(&mut self, directory: &KeyDirectory, is_imported: bool) -> Result<()> {
        let KeyDirectory { user, version, identity, devices, .. } = directory;
        let loaded = Loaded {
            user: user.clone(),
            version: version.clone(),
            has_keys: !identity.is_empty() && !devices.is_empty(),
            devices: devices.iter().map(|device| device.id.clone()).collect(),
            fetched_ms: wall_ms(),
            last_use: 0,
        };
        self.forget(user)?;
        if is_imported {
            self.context.store.put(&self.name_of(user), &loaded)?;
        }
        self.loaded.insert(user.clone(), loaded);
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
