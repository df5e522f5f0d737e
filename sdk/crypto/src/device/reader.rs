//! Decrypts with the keys at hand. It never waits for the host, so it can run while another call holds the device.
use super::format::{MESSAGE, Opened, Unreadable, open_event, room_id_of};
use super::{Context, identities};
use crate::error::Result;
use matrix_sdk_crypto::OlmMachine;
use matrix_sdk_crypto::olm::SenderData;
use serde_json::Value;
use std::cell::RefCell;
use std::collections::HashSet;

const CHECKED_MAX: usize = 10_000;

#[derive(Clone)]
pub struct Ciphertext {
    pub chat: String,
    pub sender: String,
    pub session: String,
    pub body: String,
}

pub struct Decrypted {
    /// The caller must compare it with the entry.
    pub payload: Value,
    pub is_unverified: bool,
}

#[derive(Default)]
pub struct Reader {
    machine: RefCell<Option<OlmMachine>>,
    /// The sessions whose sender's keys were reloaded, because the sender seemed unverified.
    checked: RefCell<HashSet<String>>,
}

impl Reader {
    pub(super) fn use_machine(&self, machine: &OlmMachine) {
        self.machine.replace(Some(machine.clone()));
        self.checked.take();
    }

    pub(super) fn mark_checked(&self, messages: &[&Ciphertext]) {
        let mut checked = self.checked.borrow_mut();
        if checked.len() > CHECKED_MAX {
            checked.clear();
        }
        checked.extend(messages.iter().map(|message| message.session.clone()));
    }

    /// True if `Device::fetch_keys` may improve the result.
    pub fn needs_keys(&self, message: &Ciphertext, result: &Opened<Decrypted>) -> bool {
        match result {
            Ok(decrypted) => decrypted.is_unverified && !self.checked.borrow().contains(&message.session),
            Err(reason) => *reason == Unreadable::NoKey,
        }
    }
}

impl Context {
    pub async fn decrypt(&self, message: &Ciphertext) -> Opened<Decrypted> {
        let machine = self.reader.machine.borrow().clone().ok_or(Unreadable::NoKey)?;
        let event = open_event(&machine, &message.chat, &message.sender, &message.body, MESSAGE).await?;
        let is_verified = event.is_signed && self.trusts_signer(message).unwrap_or(false);
        Ok(Decrypted { payload: event.content, is_unverified: !is_verified })
    }

    /// The crate accepts the signature of any identity that the sender has had, even of a forged one.
    fn trusts_signer(&self, message: &Ciphertext) -> Result<bool> {
        let pin = identities::get(self, &message.sender)?;
        let doubted = identities::doubted(self, &message.sender)?;
        if pin.changed || doubted.is_empty() {
            return Ok(!pin.changed);
        }
        let key = self.store.megolm(&room_id_of(&message.chat), &message.session)?;
        Ok(match key.map(|key| key.sender_data) {
            Some(SenderData::SenderUnverified(signer) | SenderData::SenderVerified(signer)) => {
                let signer = signer.master_key.to_base64();
                signer == pin.identity || !doubted.contains(&signer)
            }
            _ => false,
        })
    }
}
