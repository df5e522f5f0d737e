//! Converts between parley's IDs and messages and the Matrix forms that the crate expects.
use crate::encoding::to_base64url;
use crate::error::Result;
use crate::json::{list, object_of, raw, text};
use matrix_sdk_common::deserialized_responses::{VerificationLevel, VerificationState};
use matrix_sdk_crypto::vodozemac::megolm::{DecryptionError, InboundGroupSession, MegolmMessage};
use matrix_sdk_crypto::{DecryptionSettings, MegolmError, OlmMachine, TrustRequirement};
use ruma::{OwnedRoomId, OwnedUserId};
use serde::Serialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

pub const MESSAGE: &str = "parley.message";
/// A to-device message that only tests whether a mailbox has room.
pub const PROBE: &str = "parley.probe";
/// Takes the place of the chat ID in a session that carries other sessions' keys. It is also the type of its messages.
pub const CARRIER: &str = "parley.keys";

/// A stricter requirement would reject restored keys, and keys from devices that have since logged out.
pub const TRUST: DecryptionSettings =
    DecryptionSettings { sender_device_trust_requirement: TrustRequirement::Untrusted };

/// Matrix IDs exclude characters that parley allows. The hashed IDs are signed, so this mapping must never change.
pub fn hash_of(id: &str) -> String {
    to_base64url(Sha256::digest(id))
}

pub fn user_id_of(user: &str) -> OwnedUserId {
    format!("@{}:parley", hash_of(user)).try_into().expect("base64url is valid in a user ID")
}

pub fn room_id_of(chat: &str) -> OwnedRoomId {
    format!("!{}:parley", hash_of(chat)).try_into().expect("base64url is valid in a room ID")
}

/// Returns the session ID of a message's `body`, if that has the form of a ciphertext.
pub fn session_of(body: &str) -> Option<&str> {
    let is_base64 = |part: &str| part.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+/".contains(&byte));
    let (session, ciphertext) = body.split_once('.')?;
    (session.len() == 43 && is_base64(session) && !ciphertext.is_empty() && is_base64(ciphertext)).then_some(session)
}

/// Returns the key fields of `keys.set` and `keys.sync` for one of the crate's uploads.
pub fn upload_of(one_time_keys: &impl Serialize, fallback_keys: &impl Serialize) -> Value {
    let split = |keys: Value| -> Value {
        keys.as_object().into_iter().flatten().map(|(id, key)| json!({ id: key }).to_string()).collect()
    };
    json!({ "one_time_keys": split(json!(one_time_keys)), "fallback_key": list(&split(json!(fallback_keys))).first() })
}

/// Encrypts an event with the chat's current Megolm session, in the form of a message's `body`.
pub async fn seal_event(machine: &OlmMachine, chat: &str, kind: &str, content: &Value) -> Result<String> {
    let sealed = machine.encrypt_room_event_raw(&room_id_of(chat), kind, &raw(content)?).await?;
    let sealed = object_of(sealed.content.json().get());
    Ok(format!("{}.{}", text(&sealed["session_id"]), text(&sealed["ciphertext"])))
}

pub struct Event {
    pub content: Value,
    /// True if the key came from a device that the sender's identity has signed.
    pub is_signed: bool,
}

#[derive(Clone, Copy, PartialEq)]
pub enum Unreadable {
    NoKey,
    Invalid,
}

pub type Opened<T> = std::result::Result<T, Unreadable>;

/// Decrypts an event with the stored keys. An event of another type or sender is invalid.
pub async fn open_event(machine: &OlmMachine, chat: &str, sender: &str, body: &str, kind: &str) -> Opened<Event> {
    let (session, ciphertext) = body.split_once('.').ok_or(Unreadable::Invalid)?;
    let event = json!({
        "type": "m.room.encrypted",
        "event_id": "$unused",
        "origin_server_ts": 0,
        "sender": user_id_of(sender),
        "content": { "algorithm": "m.megolm.v1.aes-sha2", "session_id": session, "ciphertext": ciphertext },
    });
    let event = raw(&event).map_err(|_| Unreadable::Invalid)?;
    let plain = Box::pin(machine.decrypt_room_event(&event, &room_id_of(chat), &TRUST)).await;
    let plain = plain.map_err(|error| match error {
        MegolmError::MissingRoomKey(_) => Unreadable::NoKey,
        MegolmError::Decryption(error) => reason_of(&error),
        _ => Unreadable::Invalid,
    })?;
    let is_signed = match plain.encryption_info.verification_state {
        VerificationState::Unverified(VerificationLevel::MismatchedSender) => return Err(Unreadable::Invalid),
        VerificationState::Verified | VerificationState::Unverified(VerificationLevel::UnverifiedIdentity) => true,
        VerificationState::Unverified(_) => false,
    };
    Ok(Event { content: content_of(plain.event.json().get(), chat, kind)?, is_signed })
}

/// Decrypts an event with a key that is in no store, and that names no sender.
pub fn open_with(key: &mut InboundGroupSession, chat: &str, body: &str, kind: &str) -> Opened<Value> {
    let (_, ciphertext) = body.split_once('.').filter(|(id, _)| *id == key.session_id()).ok_or(Unreadable::Invalid)?;
    let message = MegolmMessage::from_base64(ciphertext).map_err(|_| Unreadable::Invalid)?;
    let plain = key.decrypt(&message).map_err(|error| reason_of(&error))?;
    content_of(&String::from_utf8_lossy(&plain.plaintext), chat, kind)
}

fn reason_of(error: &DecryptionError) -> Unreadable {
    if matches!(error, DecryptionError::UnknownMessageIndex(..)) { Unreadable::NoKey } else { Unreadable::Invalid }
}

fn content_of(event: &str, chat: &str, kind: &str) -> Opened<Value> {
    let mut event = object_of(event);
    let is_expected = event["type"] == kind && event["room_id"] == room_id_of(chat).as_str();
    is_expected.then(|| event["content"].take()).ok_or(Unreadable::Invalid)
}
