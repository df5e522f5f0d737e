//! The forms of an entry in an encrypted chat: sealed, readable, or a placeholder.
use super::fields::CIPHERTEXT_FIELDS;
use super::payload;
use crate::device::format::session_of;
use crate::device::{Ciphertext, Decrypted};
use crate::json::{patch, text};
use serde_json::{Value, json};

pub const ENCRYPTED_TYPE: &str = "application/vnd.parley.encrypted";

/// Removes the fields that only this library may set.
pub fn sanitized(entry: &Value) -> Value {
    let own = json!({ "end_to_end": null, "encrypted": null, "unverified_sender": null, "undecryptable": null });
    let quote = patch(entry["quote"].clone(), json!({ "undecryptable": null }));
    patch(patch(entry.clone(), own), json!({ "quote": quote }))
}

/// An edit has no content type, so only its form tells.
pub fn is_sealed(entry: &Value) -> bool {
    let body = text(&entry["body"]);
    !body.is_empty()
        && (entry["content_type"] == ENCRYPTED_TYPE || (entry["kind"] == "edited" && session_of(body).is_some()))
}

/// Returns nothing for a malformed body, whose session ID would fail the request for the other messages' keys.
pub fn ciphertext_of(entry: &Value) -> Option<Ciphertext> {
    let [chat, sender, body] = ["chat", "sender", "body"].map(|name| text(&entry[name]).to_owned());
    let session = session_of(&body).filter(|_| is_sealed(entry))?.into();
    Some(Ciphertext { chat, sender, session, body })
}

/// Replaces all content, so that none of it can come from the server.
pub fn with_content(entry: Value, content: Value) -> Value {
    let removed = CIPHERTEXT_FIELDS.iter().map(|&name| (name, Value::Null)).collect();
    patch(patch(patch(entry, removed), content), json!({ "end_to_end": true }))
}

pub fn placeholder(entry: Value, reason: &str) -> Value {
    with_content(entry, json!({ "content_type": ENCRYPTED_TYPE, "undecryptable": reason }))
}

pub fn readable(entry: Value, Decrypted { payload, is_unverified }: Decrypted) -> Value {
    match payload::open(&payload, &entry) {
        Some(content) => {
            with_content(entry, patch(content, json!({ "unverified_sender": is_unverified.then_some(true) })))
        }
        None => placeholder(entry, "invalid"),
    }
}

/// The placeholders of earlier releases have no reason.
pub fn is_placeholder(entry: &Value) -> bool {
    entry["undecryptable"].is_string() || (entry["content_type"] == ENCRYPTED_TYPE && entry["end_to_end"] != true)
}

/// Returns why the entry and its quote are unreadable. A reason is empty for a readable part.
pub fn reasons_of(entry: &Value) -> [&str; 2] {
    [text(&entry["undecryptable"]), text(&entry["quote"]["undecryptable"])]
}
