//! Has the host fetch its placeholders again when that can help. A message with `no_key` waits until a key of its chat
//! arrives, so a reconnect costs no request.
use super::entry::reasons_of;
use crate::backoff::Backoff;
use crate::device::{Readiness, wanted};
use crate::error::Result;
use crate::host::Host;
use crate::json::{list, number, text};
use crate::keyring::Keyring;
use crate::wire::Page;
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::rc::Rc;
use std::time::Instant;

const RETRY: Backoff = Backoff::from_millis(100, 10_000);
const PAGE: u64 = 200;
/// This row is set once the key file knows the sessions of all placeholders, which may be older than the file.
const TRACKED: &str = "tracked";

#[derive(Default)]
pub struct Schedule {
    due_at: Cell<Option<Instant>>,
    attempts: Cell<u32>,
    /// The chats for which a key has arrived since the current round began.
    arrived: RefCell<HashSet<String>>,
    /// The running calls of `decrypt`, whose placeholders the host has not stored yet.
    decryptions: RefCell<BTreeSet<u64>>,
    last_decryption: Cell<u64>,
}

pub struct Decryption<'a>(&'a Schedule, u64);

impl Drop for Decryption<'_> {
    fn drop(&mut self) {
        self.0.decryptions.borrow_mut().remove(&self.1);
    }
}

impl Schedule {
    pub fn soon(&self) {
        self.due_at.set(None);
        self.attempts.set(0);
        self.later();
    }

    /// Schedules a round with a backoff, unless one is scheduled.
    pub fn later(&self) {
        if self.due_at.get().is_none() {
            self.due_at.set(Some(Instant::now() + RETRY.delay(self.attempts.get())));
            self.attempts.update(|count| count.saturating_add(1));
        }
    }

    pub fn begin_decryption(&self) -> Decryption<'_> {
        self.last_decryption.update(|id| id + 1);
        self.decryptions.borrow_mut().insert(self.last_decryption.get());
        Decryption(self, self.last_decryption.get())
    }

    async fn earlier_decryptions(&self, host: &Host) {
        let last = self.last_decryption.get();
        host.until(|| self.decryptions.borrow().first().is_none_or(|&oldest| oldest > last)).await;
    }
}

/// The task that notices a wanted key within the step that stores it, and a change of the device's state.
pub async fn watch_arrivals(keyring: Rc<Keyring>) {
    let (context, schedule) = (&keyring.context, &keyring.messages.refetch);
    let mut readiness = Readiness::Loading;
    loop {
        context.host.until(|| context.store.has_arrivals() || context.status.readiness() != readiness).await;
        let due = wanted::review_arrivals(&context.store).unwrap_or_default(); // a failure undoes the step
        if std::mem::replace(&mut readiness, context.status.readiness()) != readiness || !due.is_empty() {
            schedule.soon();
        }
        schedule.arrived.borrow_mut().extend(due);
    }
}

pub async fn keep_refetching(keyring: Rc<Keyring>) {
    let (context, schedule) = (&keyring.context, &keyring.messages.refetch);
    let host = &context.host;
    loop {
        let is_possible = || host.is_online() && context.status.readiness() != Readiness::Loading;
        host.until(|| is_possible() && schedule.due_at.get().is_some_and(|time| host.is_due(time))).await;
        schedule.due_at.set(None);
        if !round(&keyring).await.unwrap_or(false) {
            schedule.later();
        } else if schedule.due_at.get().is_none() {
            schedule.attempts.set(0);
        }
    }
}

/// Returns false if a chat has failed.
async fn round(keyring: &Keyring) -> Result<bool> {
    let (context, schedule) = (&keyring.context, &keyring.messages.refetch);
    let (due, is_tracked) = (wanted::due_chats(&context.store)?, context.store.get(TRACKED)?.unwrap_or(false));
    schedule.arrived.take();
    schedule.earlier_decryptions(&context.host).await;
    let Page { messages, .. } = context.host.ask("placeholders", json!({})).await?;
    let is_ready = context.status.readiness() == Readiness::Ready;
    let mut chats: BTreeMap<&str, Vec<&Value>> = due.iter().map(|chat| (&**chat, Vec::new())).collect();
    for message in &messages {
        let (chat, reasons) = (text(&message["chat"]), reasons_of(message));
        let is_undecided =
            reasons == ["", ""] || reasons.contains(&"waiting") || (is_ready && reasons.contains(&"locked"));
        if is_undecided || !is_tracked || due.iter().any(|one| one == chat) {
            chats.entry(chat).or_default().push(message);
        }
    }
    let mut is_complete = true;
    for (chat, placeholders) in chats {
        match refetch_chat(keyring, chat, &placeholders).await {
            Err(error) if !error.is_no_access() => is_complete = false,
            _ if schedule.arrived.borrow().contains(chat) => (),
            _ => wanted::confirm_refetch(&context.store, chat)?,
        }
    }
    if is_complete && !is_tracked {
        context.store.put(TRACKED, &true)?;
    }
    Ok(is_complete)
}

/// The server has the current version of each message and quote, so no edits need to be replayed.
async fn refetch_chat(keyring: &Keyring, chat: &str, placeholders: &[&Value]) -> Result<()> {
    let mut seqs: BTreeSet<_> = placeholders.iter().map(|one| number(&one["seq"])).collect();
    while let Some(&last) = seqs.last() {
        let first = seqs.range(last.saturating_sub(PAGE - 1)..).next().unwrap_or(&last);
        let fields = json!({ "chat": chat, "before": last.saturating_add(1), "limit": last - first + 1 });
        let reply: Value = keyring.context.host.ask("refetch", fields).await?;
        let fetched: BTreeSet<_> = list(&reply["seqs"]).iter().map(number).collect();
        // The page does not replace a message that has changed during the request, so the next round looks again.
        if placeholders.iter().any(|one| reasons_of(one).contains(&"waiting") && fetched.contains(&number(&one["seq"])))
        {
            keyring.messages.refetch.later();
        }
        seqs.retain(|seq| fetched.first().is_some_and(|oldest| seq < oldest) && *seq < last);
    }
    Ok(())
}
