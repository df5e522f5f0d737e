//! Reads mailboxes, and stores the keys in them.
use super::carrier;
use super::format::{TRUST, user_id_of};
use super::olm::{FULL_STOCK, Olm, stock_of};
use crate::error::{Error, Result};
use crate::host::Host;
use crate::json::{object_of, patch, raw, text};
use crate::wire::{KeysMailbox, MailboxMessage};
use matrix_sdk_common::deserialized_responses::ProcessedToDeviceEvent;
use matrix_sdk_crypto::EncryptionSyncChanges;
use matrix_sdk_crypto::dehydrated_devices::RehydratedDevice;
use ruma::events::AnyToDeviceEvent;
use ruma::serde::Raw;
use serde_json::{Value, json};

/// A message from a mailbox. `kind` and `content` are untrusted.
pub struct Received {
    pub sender: String,
    /// Empty in a message from one of the user's own devices that belongs to no chat.
    pub chat: String,
    pub kind: String,
    pub content: Value,
}

impl From<MailboxMessage> for Received {
    fn from(MailboxMessage { sender, chat, body }: MailboxMessage) -> Self {
        let mut event = object_of(&body);
        Self { sender, chat, kind: text(&event["type"]).into(), content: event["content"].take() }
    }
}

impl Received {
    /// The Curve25519 key of the device that claims to have sent this Olm message.
    pub fn sender_key(&self) -> &str {
        text(&self.content["sender_key"])
    }
}

/// The device that a mailbox belongs to.
#[derive(Clone, Copy)]
pub enum Owner<'a> {
    /// This device, with the number of its one-time keys on the server.
    This(u32),
    Dehydrated(&'a RehydratedDevice),
    /// A dehydrated device that cannot be opened. It must not prevent every login.
    Damaged,
}

/// Returns the next page of any of the user's mailboxes, without deleting from it.
pub async fn peek_page(host: &Host, device: &str, after: Option<&str>) -> Result<KeysMailbox> {
    match host.ask("keys.sync", json!({ "device": device, "after": after })).await {
        Err(error) if error.is("not_found") => Ok(KeysMailbox::default()), // another login has just replaced the device
        other => other,
    }
}

impl Olm {
    /// The counter is committed before the request leaves. A higher counter on the server therefore proves that the key
    /// file was rolled back. The request also deletes the messages that have been processed, even before a restart.
    pub async fn sync_request(&self, fields: Value) -> Result<KeysMailbox> {
        self.context.save(|state| state.counter += 1)?;
        let state = self.context.state();
        let fields = patch(fields, json!({ "device": self.id, "counter": state.counter, "ack": state.ack }));
        let page = self.context.host.ask("keys.sync", fields).await;
        let page = page.map_err(|error| match error.name.as_str() {
            "not_found" | "conflict" => Error::stale_device(),
            _ => error,
        })?;
        if state.ack.is_some() {
            self.context.save(|state| state.ack = None)?;
        }
        Ok(page)
    }

    /// Call it after using Olm sessions outside a sync, so that a rollback to an earlier state is detected.
    pub async fn advance_counter(&self) -> Result<()> {
        self.sync_request(json!({})).await.map(drop)
    }

    /// Reads a mailbox without deleting from it. Returns the ID of the last message.
    pub async fn peek(&mut self, device: &str, owner: Owner<'_>, mut after: Option<String>) -> Result<Option<String>> {
        // This device already has the keys that it sent, and they can be most of the dehydrated device's mailbox.
        let own_key = self.machine.identity_keys().curve25519.to_base64();
        loop {
            let page = peek_page(&self.context.host, device, after.as_deref()).await?;
            if page.messages.is_empty() {
                return Ok(after);
            }
            let foreign = page.messages.into_iter().map(Received::from).filter(|one| one.sender_key() != own_key);
            self.read(&foreign.collect::<Vec<_>>(), owner).await?;
            after = page.last;
        }
    }

    pub async fn peek_own(&mut self) -> Result<Option<String>> {
        self.peek(&self.id.clone(), Owner::This(FULL_STOCK), None).await
    }

    /// Stores the keys on a mailbox page. The Olm state and the keys change within one step.
    pub async fn read(&mut self, messages: &[Received], owner: Owner<'_>) -> Result<Vec<ProcessedToDeviceEvent>> {
        // The crate checks a key's sender on arrival, so it needs the sender's identity first.
        let is_new =
            |one: &&Received| one.sender != self.context.user && !self.directory.loaded.contains_key(&one.sender);
        let senders = messages.iter().filter(is_new).map(|one| (&*one.chat, &*one.sender)).collect();
        self.directory.query_senders(senders).await?;
        let event_of = |one: &Received| {
            raw(&json!({ "type": one.kind, "content": one.content, "sender": user_id_of(&one.sender) }))
        };
        let events = messages.iter().map(event_of).collect::<Result<_>>()?;
        let results = match owner {
            Owner::This(stock) => self.receive(events, stock).await?,
            Owner::Dehydrated(device) => Box::pin(device.receive_events(events, &TRUST)).await.map(|_| Vec::new())?,
            Owner::Damaged => Vec::new(),
        };
        carrier::receive_keys(&self.machine, messages).await?;
        Ok(results)
    }

    pub async fn receive(&self, events: Vec<Raw<AnyToDeviceEvent>>, stock: u32) -> Result<Vec<ProcessedToDeviceEvent>> {
        let changes = EncryptionSyncChanges {
            to_device_events: events,
            changed_devices: &Default::default(),
            one_time_keys_counts: &stock_of(stock),
            unused_fallback_keys: Some(&[]), // without it, the crate neither creates nor rotates the fallback key
            next_batch_token: None,
        };
        Ok(Box::pin(self.machine.receive_sync_changes(changes, &TRUST)).await?.0)
    }
}
