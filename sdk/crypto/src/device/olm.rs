//! One `OlmMachine`, and the Olm messages that it sends. The crate does no I/O: it returns Matrix requests, which this
//! module performs as `keys.*` requests. `mailbox.rs` has the other direction.
use super::Context;
use super::directory::{Directory, update_own};
use super::format::{upload_of, user_id_of};
use super::secrets::Secrets;
use crate::error::{Error, Result};
use crate::json::{cast, object_of, patch};
use crate::store::OlmStore;
use crate::wire::{ClaimedKey, DeviceAddress, KeysClaimed, KeysSent};
use matrix_sdk_crypto::types::requests::{AnyOutgoingRequest, OutgoingRequest, ToDeviceRequest};
use matrix_sdk_crypto::{CollectStrategy, EncryptionSettings, OlmMachine, OlmMachineBuilder};
use ruma::api::client::keys::{claim_keys, upload_keys, upload_signatures};
use ruma::api::client::to_device::send_event_to_device;
use ruma::{OneTimeKeyAlgorithm, TransactionId, UInt};
use serde_json::{Value, json};
use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;
use std::sync::Arc;

const CLAIM_DEVICES: usize = 250;
/// Below the server's 256 KiB.
const SEND_BYTES: usize = 200 * 1024;
/// The crate adds this field to each Olm message, only for its own logs.
const TRACE_ID: &str = "org.matrix.msgid";
/// The number of one-time keys that the crate keeps on the server.
pub const FULL_STOCK: u32 = 50;

/// A to-device message.
#[derive(Clone)]
pub struct Addressed {
    pub to: DeviceAddress,
    pub kind: String,
    pub content: Value,
}

impl Addressed {
    pub fn new(user: &str, device: &str, kind: &str, content: Value) -> Self {
        Self { to: DeviceAddress::new(user, device), kind: kind.into(), content }
    }
}

pub struct Posted {
    pub stored: Vec<Addressed>,
    /// All messages for a mailbox that has refused one.
    pub refused: Vec<Addressed>,
    /// True if a recipient's devices have changed meanwhile.
    pub is_stale: bool,
}

pub struct Olm {
    pub id: String,
    /// The Ed25519 key.
    pub key: String,
    pub machine: OlmMachine,
    pub directory: Directory,
    pub context: Rc<Context>,
}

pub fn stock_of(count: u32) -> BTreeMap<OneTimeKeyAlgorithm, UInt> {
    BTreeMap::from([(OneTimeKeyAlgorithm::SignedCurve25519, count.into())])
}

impl Olm {
    /// Opens a stored device, or creates it.
    pub async fn open(id: &str, context: &Rc<Context>) -> Result<Self> {
        let user = user_id_of(&context.user);
        let store = OlmStore::open(context.store.clone(), &user, id, context.keeps_sessions)?;
        let machine = Box::pin(OlmMachineBuilder::new(&user, id.into()).with_crypto_store(store).build()).await?;
        let key = machine.identity_keys().ed25519.to_base64();
        let directory = Directory::open(machine.clone(), context.clone())?;
        Ok(Self { id: id.into(), key, machine, directory, context: context.clone() })
    }

    pub async fn import_secrets(&self, secrets: &Secrets) -> Result<()> {
        Ok(self.machine.store().import_secrets_bundle(&cast(&secrets.bundle)?).await?)
    }

    /// Generates a new device's public keys, for `keys.set`. If that request fails, discard the device.
    pub async fn first_upload(&self) -> Result<Value> {
        self.receive(Vec::new(), 0).await?; // creates the fallback key
        let (id, upload) = self.machine.upload_device_keys().await?.ok_or_else(Error::stale_device)?;
        self.machine.mark_request_as_sent(&id, &upload_keys::v3::Response::new(stock_of(FULL_STOCK))).await?;
        let device = json!({ "id": self.id, "keys": json!(upload.device_keys).to_string() });
        Ok(patch(device, upload_of(&upload.one_time_keys, &upload.fallback_keys)))
    }

    /// Performs a request that concerns only the user's own devices. Repair sends its own messages to peers.
    pub async fn submit(&mut self, request: &OutgoingRequest) -> Result<()> {
        let id = request.request_id();
        match request.request() {
            AnyOutgoingRequest::KeysQuery(_) => self.directory.load_own(Some(id)).await,
            AnyOutgoingRequest::ToDeviceRequest(request) => {
                self.send(request, None, std::slice::from_ref(&self.context.user)).await.map(drop)
            }
            AnyOutgoingRequest::SignatureUpload(request) => {
                self.publish_signatures(&json!(request.signed_keys)).await?;
                Ok(self.machine.mark_request_as_sent(id, &upload_signatures::v3::Response::new()).await?)
            }
            AnyOutgoingRequest::KeysUpload(upload) => {
                let page = self.sync_request(upload_of(&upload.one_time_keys, &upload.fallback_keys)).await?;
                Ok(self.machine.mark_request_as_sent(id, &upload_keys::v3::Response::new(stock_of(page.count))).await?)
            }
            AnyOutgoingRequest::KeysClaim(_) | AnyOutgoingRequest::RoomMessage(_) => Ok(()),
        }
    }

    /// Adds the identity's signature to a device that was approved.
    async fn publish_signatures(&self, signed: &Value) -> Result<()> {
        let me = self.machine.user_id().as_str();
        let with_signature = |id: &str, keys: &str| {
            let (added, device) = (&signed[me].get(id)?["signatures"][me], object_of(keys));
            let signatures = patch(patch(json!({}), device["signatures"][me].clone()), added.clone());
            Some(json!({ "id": id, "keys": patch(device, json!({ "signatures": { me: signatures } })).to_string() }))
        };
        update_own(&self.context.host, async |own, _| {
            let put: Vec<_> =
                own.devices.iter().filter_map(|device| with_signature(&device.id, &device.keys)).collect();
            Ok((!put.is_empty()).then(|| json!({ "put": put })))
        })
        .await
    }

    /// Starts Olm sessions with the members' devices that have none. `chat` allows the requests.
    pub async fn connect(&self, chat: Option<&str>, members: &[String]) -> Result<()> {
        let users: BTreeMap<_, _> = members.iter().map(|user| (user_id_of(user), user)).collect();
        let Some((id, request)) = self.machine.get_missing_sessions(users.keys().map(|id| &**id)).await? else {
            return Ok(());
        };
        let wanted = request.one_time_keys.iter().filter_map(|(id, devices)| Some((users.get(id)?, devices)));
        let devices = wanted.flat_map(|(user, devices)| devices.keys().map(|id| DeviceAddress::new(user, id.as_str())));
        self.claim(chat, &devices.collect::<Vec<_>>(), Some(&id)).await
    }

    /// Starts a new Olm session with each device that has a one-time key.
    pub async fn claim(&self, chat: Option<&str>, all: &[DeviceAddress], id: Option<&TransactionId>) -> Result<()> {
        let request = |devices| self.context.host.request("keys.claim", json!({ "chat": chat, "devices": devices }));
        let mut response = claim_keys::v3::Response::new(BTreeMap::new());
        for request in all.chunks(CLAIM_DEVICES).map(request).collect::<Vec<_>>() {
            for ClaimedKey { user, device, key } in request.reply::<KeysClaimed>().await?.keys {
                if let Ok(key) = serde_json::from_str(&key) {
                    response.one_time_keys.entry(user_id_of(&user)).or_default().insert(device.into(), key);
                }
            }
        }
        if !response.one_time_keys.is_empty() {
            self.machine.mark_request_as_sent(id.unwrap_or("unsolicited".into()), &response).await?;
        }
        Ok(())
    }

    /// Encrypts an empty event. Returns nothing if there is no Olm session with the device.
    pub async fn encrypt(&self, to: &DeviceAddress, kind: &str) -> Result<Option<Value>> {
        let device = self.machine.get_device(&user_id_of(&to.user), to.device.as_str().into(), None).await?;
        let Some(device) = device else { return Ok(None) };
        Ok(device.encrypt_event_raw(kind, &json!({}), CollectStrategy::AllDevices).await.ok().map(|event| json!(event)))
    }

    /// Encrypts the key of the chat's Megolm session for the members' cross-signed devices that lack it.
    pub async fn share(
        &self,
        room: &ruma::RoomId,
        members: &[String],
        settings: EncryptionSettings,
    ) -> Result<Vec<Arc<ToDeviceRequest>>> {
        let users: Vec<_> = members.iter().map(|user| user_id_of(user)).collect();
        let settings = EncryptionSettings { sharing_strategy: CollectStrategy::IdentityBasedStrategy, ..settings };
        Ok(Box::pin(self.machine.share_room_key(room, users.iter().map(|id| &**id), settings)).await?)
    }

    /// Performs one of the crate's to-device requests, as far as it is for `members`.
    pub async fn send(&self, request: &ToDeviceRequest, chat: Option<&str>, members: &[String]) -> Result<Posted> {
        let posted = self.post(chat, messages_of(request, members)).await?;
        self.machine.mark_request_as_sent(&request.txn_id, &send_event_to_device::v3::Response::new()).await?;
        Ok(posted)
    }

    /// Writes to mailboxes. One request has all messages of a user.
    pub async fn post(&self, chat: Option<&str>, messages: Vec<Addressed>) -> Result<Posted> {
        let request = |to| self.context.host.request("keys.send", json!({ "chat": chat, "to": to }));
        let (mut full, mut is_stale) = (HashSet::new(), false);
        for request in self.batches_of(&messages).into_iter().map(request).collect::<Vec<_>>() {
            let sent: KeysSent = request.reply().await?;
            full.extend(sent.full);
            is_stale |= !sent.changed.is_empty();
        }
        let (refused, stored) = messages.into_iter().partition(|message| full.contains(&message.to));
        Ok(Posted { stored, refused, is_stale })
    }

    /// Returns the field `to` of each `keys.send`.
    fn batches_of(&self, messages: &[Addressed]) -> Vec<Vec<Value>> {
        let mut by_user = BTreeMap::<_, (usize, Vec<_>)>::new();
        for Addressed { to, kind, content } in messages {
            let body = body_of(kind, content.clone());
            let (bytes, bodies) = by_user.entry(&to.user).or_default();
            *bytes += body.len();
            bodies.push(json!({ "device": to.device, "body": body }));
        }
        let mut batches = Vec::<(usize, Vec<_>)>::new();
        for (user, (bytes, bodies)) in by_user {
            let recipient = json!({ "user": user, "version": self.directory.version_of(user), "messages": bodies });
            match batches.last_mut() {
                Some((total, batch)) if *total + bytes <= SEND_BYTES => {
                    *total += bytes;
                    batch.push(recipient);
                }
                _ => batches.push((bytes, vec![recipient])),
            }
        }
        batches.into_iter().map(|(_, batch)| batch).collect()
    }
}

fn body_of(kind: &str, mut content: Value) -> String {
    if let Some(fields) = content.as_object_mut() {
        fields.remove(TRACE_ID);
    }
    json!({ "type": kind, "content": content }).to_string()
}

pub fn messages_of(request: &ToDeviceRequest, members: &[String]) -> Vec<Addressed> {
    let (kind, mut messages) = (request.event_type.to_string(), Vec::new());
    // No client uses the crate's notices that a key was withheld, and they would fill mailboxes.
    for user in members.iter().filter(|_| kind != "m.room_key.withheld") {
        for (device, content) in request.messages.get(&user_id_of(user)).into_iter().flatten() {
            messages.push(Addressed::new(user, &device.to_string(), &kind, object_of(content.json().get())));
        }
    }
    messages
}
