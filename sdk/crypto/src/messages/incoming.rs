//! Decrypts inbox entries, history pages and chat summaries before the host stores them. An unreadable message becomes
//! a placeholder with its reason, so it does not block the inbox. `refetch.rs` tries it again.
use super::entry::{
    ciphertext_of, is_placeholder, is_sealed, placeholder, readable, reasons_of, sanitized, with_content,
};
use super::{payload, quotes};
use crate::device::Readiness;
use crate::device::format::Unreadable;
use crate::host::Host;
use crate::json::{number, patch, text};
use crate::keyring::Keyring;
use crate::wire::Page;
use serde_json::{Value, json};
use std::collections::{BTreeSet, HashMap};
use std::rc::Rc;
use std::time::{Duration, Instant};

pub const KEY_WAIT: Duration = Duration::from_secs(2);
/// A starting device gets longer, once, so that a bot receives its backlog decrypted.
const LOAD_WAIT: Duration = Duration::from_secs(15);

/// A message's chat and `seq`.
pub type Place = (String, u64);

pub fn place_of(entry: &Value) -> Place {
    (text(&entry["chat"]).into(), number(&entry["seq"]))
}

pub async fn decrypt(keyring: &Rc<Keyring>, entries: &[Value]) -> Vec<Value> {
    let refetch = &keyring.messages.refetch;
    let _running = refetch.begin_decryption();
    let entries = quotes::rebuild(keyring, decrypt_bodies(keyring, entries).await).await;
    if entries.iter().any(|entry| reasons_of(entry).contains(&"waiting")) {
        refetch.later();
    }
    entries
}

/// Returns the result of `decrypt` while the key file is unavailable.
pub fn all_waiting(entries: &[Value]) -> Value {
    let waiting = |entry| quotes::hide(if is_sealed(&entry) { placeholder(entry, "waiting") } else { entry });
    json!({ "entries": entries.iter().map(sanitized).map(waiting).collect::<Vec<_>>() })
}

pub async fn decrypt_bodies(keyring: &Rc<Keyring>, entries: &[Value]) -> Vec<Value> {
    let context = &keyring.context;
    let entries: Vec<_> = entries.iter().map(sanitized).collect();
    if entries.iter().any(is_sealed) {
        wait_for_device(keyring).await;
    }
    let (mut results, mut lacking) = (Vec::new(), Vec::new());
    for (index, entry) in entries.iter().enumerate() {
        let Some(message) = ciphertext_of(entry) else {
            results.push(Err(Unreadable::Invalid));
            continue;
        };
        results.push(context.decrypt(&message).await);
        if context.reader.needs_keys(&message, &results[index]) {
            lacking.push((index, message));
        }
    }
    let mut is_final = false;
    if !lacking.is_empty() && context.status.readiness() == Readiness::Ready {
        let (keyring, messages) = (keyring.clone(), Vec::from_iter(lacking.iter().map(|(_, one)| one.clone())));
        let fetch = async move { keyring.with_device(async |device| device.fetch_keys(&messages).await).await };
        is_final = context.host.succeeds_within(KEY_WAIT, fetch).await;
        for (index, message) in &lacking {
            results[*index] = context.decrypt(message).await;
        }
    }
    let keyless = match context.status.readiness() {
        Readiness::Locked => "locked",
        _ if is_final => "no_key",
        _ => "waiting",
    };
    let convert = |(entry, result)| match result {
        _ if !is_sealed(&entry) => entry,
        Ok(decrypted) => readable(entry, decrypted),
        Err(Unreadable::NoKey) => placeholder(entry, keyless),
        Err(Unreadable::Invalid) => placeholder(entry, "invalid"),
    };
    keep_earlier_texts(&context.host, entries.into_iter().zip(results).map(convert).collect(), keyless).await
}

async fn wait_for_device(keyring: &Keyring) {
    let (host, since) = (&keyring.context.host, &keyring.messages.loading_since);
    keyring.start();
    let start = since.get().unwrap_or_else(Instant::now);
    since.set(Some(start));
    host.until(|| keyring.load_outcome().is_some() || host.is_due(start + LOAD_WAIT)).await;
}

/// Asks the host for the messages that it has stored. A failure counts as none.
pub async fn stored(host: &Host, places: &BTreeSet<Place>) -> HashMap<Place, Value> {
    if places.is_empty() {
        return HashMap::new();
    }
    let places: Vec<_> = places.iter().map(|(chat, seq)| json!({ "chat": chat, "seq": seq })).collect();
    let page: Page = host.ask("stored", json!({ "places": places })).await.unwrap_or_default();
    page.messages.into_iter().filter(|one| !is_placeholder(one)).map(|one| (place_of(&one), one)).collect()
}

/// Keeps the text that was decrypted earlier, if the device has lost the key since.
async fn keep_earlier_texts(host: &Host, entries: Vec<Value>, keyless: &str) -> Vec<Value> {
    let is_keyless = |entry: &Value| entry["undecryptable"] == keyless;
    let stored = stored(host, &entries.iter().filter(|entry| is_keyless(entry)).map(place_of).collect()).await;
    let is_same = |old: &Value, entry: &Value| {
        old["end_to_end"] == true
            && number(&old["edited_ms"]) == number(&entry["edited_ms"])
            && ["sender", "message_id"].iter().all(|name| old[name] == entry[name])
    };
    let keep = |entry: Value| match stored.get(&place_of(&entry)) {
        Some(old) if is_keyless(&entry) && is_same(old, &entry) => {
            let flags = json!({ "undecryptable": null, "unverified_sender": old["unverified_sender"] });
            patch(with_content(entry, payload::content_of(old)), flags)
        }
        _ => entry,
    };
    entries.into_iter().map(keep).collect()
}
