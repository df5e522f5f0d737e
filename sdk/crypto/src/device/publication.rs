//! Publishes devices, a new dehydrated device and, if it is new, the identity. One request does all of this, so that
//! senders never find the user without a device.
use super::directory::update_own;
use super::olm::Olm;
use super::secrets::Secrets;
use super::{backup, dehydrated};
use crate::error::{Error, Result};
use crate::json::{patch, text};
use crate::wire::KeyDirectory;
use serde_json::{Value, json};

/// The backup survives a reset only if the new secrets inherit its keys.
pub fn clears_backup(own: &KeyDirectory, before: Option<&Secrets>, after: &Secrets) -> bool {
    own.has_recovery() && !(before.is_some_and(Secrets::has_recovery) && after.has_recovery())
}

#[derive(Default)]
pub struct Publication<'a> {
    /// The identity that the server must still have.
    pub expected: &'a str,
    /// Absent for a device that waits for approval.
    pub secrets: Option<&'a Secrets>,
    /// A new device.
    pub device: Option<Value>,
    /// The device that it replaces, whose mailbox may still have keys.
    pub predecessor: Option<&'a mut Olm>,
}

impl Publication<'_> {
    pub async fn publish(mut self, olm: &mut Olm) -> Result<()> {
        let context = olm.context.clone();
        let new_secrets = self.secrets.filter(|secrets| secrets.identity != self.expected);
        let old_secrets = if new_secrets.is_some() { context.secrets() } else { self.secrets.cloned() };
        let mut put = Vec::from_iter(self.device.clone());
        if let Some(secrets) = self.secrets.filter(|secrets| secrets.has_recovery()) {
            put.push(Box::pin(dehydrated::create(olm, secrets)).await?);
        }
        let mut drain = dehydrated::Drain::default();
        let change = async |own: &KeyDirectory, is_last_attempt: bool| {
            if put.first().is_some_and(|device| own.device(text(&device["id"])).is_some()) {
                return Ok(None); // an earlier attempt has succeeded
            }
            if own.identity != self.expected {
                return Err(Error::stale_device());
            }
            // These fields make `keys.set` fail if another key has arrived in the mailbox since.
            let mut read = match &mut self.predecessor {
                Some(old) => json!({ "drained": old.peek_own().await?, "drained_device": old.id }),
                None => json!({}),
            };
            // The last attempt does not wait for a quiet mailbox, or a peer who keeps sending could prevent a login.
            if own.has_recovery() || is_last_attempt {
                read = match old_secrets.as_ref().filter(|secrets| secrets.has_recovery()) {
                    Some(secrets) => json!({ "drained": drain.read(olm, secrets, own).await? }),
                    None => json!({}),
                };
            }
            let is_backed_up = backup::upload(&context, old_secrets.as_ref()).await?.is_none();
            Ok(match new_secrets {
                Some(new) => {
                    let clear = clears_backup(own, old_secrets.as_ref(), new);
                    let fields = json!({ "identity": new.identity, "sealed": new.sealed, "clear_backup": clear });
                    Some(patch(patch(read, fields), json!({ "put": put })))
                }
                None if is_backed_up && !is_last_attempt => Some(patch(read, json!({ "put": put }))),
                // The old dehydrated device keeps its keys.
                None => self.device.as_ref().map(|device| json!({ "put": [device] })),
            })
        };
        Box::pin(update_own(&context.host, change)).await
    }
}
