//! The server's quote of an encrypted message is truncated ciphertext, so this builds the quote from the quoted
//! message.
use super::incoming::{KEY_WAIT, Place, decrypt_bodies, place_of, stored};
use crate::device::format::session_of;
use crate::host::Request;
use crate::json::{number, patch, text};
use crate::keyring::Keyring;
use crate::wire::Page;
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;

/// The server cuts a quote at the same place.
const QUOTE_BYTES: usize = 200;

/// Returns the place of the quoted message, if the entry's quote cannot be used.
fn quoted_place(entry: &Value) -> Option<Place> {
    let body = text(&entry["quote"]["body"]);
    let is_sealed = !body.is_empty() && (entry["end_to_end"] == true || session_of(body).is_some());
    is_sealed.then(|| (text(&entry["chat"]).into(), number(&entry["quote"]["seq"])))
}

fn with_quote(entry: Value, fields: Value) -> Value {
    let quote = patch(entry["quote"].clone(), fields);
    patch(entry, json!({ "quote": quote }))
}

/// Removes the text of a quote that cannot be used.
pub fn hide(entry: Value) -> Value {
    if quoted_place(&entry).is_some() {
        with_quote(entry, json!({ "body": "", "undecryptable": "waiting" }))
    } else {
        entry
    }
}

/// `batch` has been decrypted, but the host has not stored it yet.
pub async fn rebuild(keyring: &Rc<Keyring>, batch: Vec<Value>) -> Vec<Value> {
    let absent =
        batch.iter().filter_map(|entry| quoted_place(entry).filter(|place| newest(&batch, entry, place).is_none()));
    let found = Box::pin(find(keyring, absent.collect())).await;
    // An edit has its text even if the user has deleted the message for themselves, so check the stored message.
    let is_edit = |one: &Value| one["kind"] == "edited";
    let edited = batch
        .iter()
        .filter_map(|entry| quoted_place(entry).filter(|place| newest(&batch, entry, place).is_some_and(is_edit)));
    let originals = stored(&keyring.context.host, &edited.collect()).await;
    let rebuild = |entry: &Value| {
        let Some(place) = quoted_place(entry) else { return entry.clone() };
        let quoted = newest(&batch, entry, &place).or(found.get(&place)).unwrap_or(&Value::Null);
        let deletes = |one: &Value| one["kind"] == "deleted" && one["chat"] == place.0 && one["ref_seq"] == place.1;
        // The message may have been deleted for this user only.
        let is_deleted = |one: &Value| one["deleted"] == true;
        if is_deleted(quoted) || originals.get(&place).is_some_and(is_deleted) || batch.iter().any(deletes) {
            return with_quote(entry.clone(), json!({ "body": "", "deleted": true }));
        }
        let body = text(&quoted["body"]);
        let body = &body[..body.floor_char_boundary(QUOTE_BYTES)];
        with_quote(entry.clone(), json!({ "body": body, "undecryptable": quoted["undecryptable"] }))
    };
    batch.iter().map(rebuild).collect()
}

/// Returns the newest version of the quoted message in the batch.
fn newest<'a>(batch: &'a [Value], entry: &Value, (chat, seq): &Place) -> Option<&'a Value> {
    let has_text = |one: &&Value| match text(&one["kind"]) {
        "edited" => one["ref_seq"] == *seq && one["off"] != true && number(&one["seq"]) < number(&entry["seq"]),
        _ => one["seq"] == *seq,
    };
    batch.iter().filter(|one| one["chat"] == *chat).filter(has_text).max_by_key(|one| number(&one["edited_ms"]))
}

/// Takes messages from the host's storage, or else from the server.
async fn find(keyring: &Rc<Keyring>, places: BTreeSet<Place>) -> HashMap<Place, Value> {
    let host = &keyring.context.host;
    let mut found = stored(host, &places).await;
    let request = |(chat, seq): &Place| {
        host.request("history", json!({ "chat": chat, "before": seq.saturating_add(1), "limit": 1 }))
    };
    let requests: Vec<(&Place, Request)> =
        places.iter().filter(|place| !found.contains_key(place)).map(|place| (place, request(place))).collect();
    host.wait(KEY_WAIT, || requests.iter().all(|(_, request)| request.is_answered())).await;
    let mut fetched = Vec::new();
    for (place, request) in requests {
        let reply = if request.is_answered() { Some(request.reply::<Page>().await) } else { None };
        let reason = match reply {
            Some(Ok(page)) => {
                fetched.extend(page.messages.into_iter().filter(|one| place_of(one) == *place));
                continue;
            }
            Some(Err(error)) if error.is_no_access() => "no_key",
            _ => "waiting",
        };
        found.insert(place.clone(), json!({ "undecryptable": reason }));
    }
    found.extend(decrypt_bodies(keyring, &fetched).await.into_iter().map(|one| (place_of(&one), one)));
    found
}
