//! An encryption device. This file has its daily work: it reads the mailbox, encrypts, and fetches keys.
//! `registration.rs` and `methods.rs` have the rest of `Device`.
mod approvals;
pub mod backup;
pub mod carrier;
mod context;
mod dehydrated;
pub mod directory;
pub mod format;
mod identities;
mod kept;
pub mod mailbox;
mod megolm;
mod methods;
mod missed;
mod olm;
mod pauses;
mod publication;
mod reader;
mod registration;
mod repair;
mod resend;
mod secrets;
mod status;
pub mod wanted;

use crate::error::{Error, Result};
use approvals::Approvals;
pub use context::{Context, Options, Recovery};
use mailbox::{Owner, Received};
use megolm::Megolm;
use missed::Missed;
use olm::Olm;
use publication::Publication;
pub use reader::{Ciphertext, Decrypted};
pub use registration::{log_out, provision};
use repair::Repair;
use secrets::Secrets;
pub use secrets::{PreviewKeys, RecoveryKey};
use serde_json::{Value, json};
pub use status::Readiness;
use status::Report;
use std::rc::Rc;
use std::time::Duration;

/// The dehydrated device is replaced when its mailbox has this many messages.
const DEHYDRATED_WAITING: u32 = 500;
/// Enough pages for a full mailbox. The limit keeps a flood from blocking sends.
const SYNC_ROUNDS: u32 = 60;

/// The parts that end when the device replaces itself.
struct Current {
    olm: Olm,
    megolm: Megolm,
    repair: Repair,
    approvals: Approvals,
}

pub struct Device {
    context: Rc<Context>,
    current: Option<Current>,
    missed: Missed,
    is_registered: bool,
    has_recovery: bool,
    /// True until the wanted sessions were looked up in the backup, on this connection and with these secrets.
    needs_lookup: bool,
    /// When the device last returned after an eviction.
    returned_ms: Option<u64>,
    /// The identity that this device has held since it started.
    held_identity: Option<String>,
    /// Why the device is locked, or why the backup fails.
    problem: Option<Error>,
}

fn locked() -> Error {
    Error::new("locked", "this device is locked; unlock or approve it first")
}

impl Device {
    /// Loads the stored device. Needs no connection.
    pub async fn open(context: Rc<Context>) -> Result<Self> {
        let mut device = Self {
            missed: Missed::load(&context)?,
            context,
            current: None,
            is_registered: false,
            has_recovery: false,
            needs_lookup: true,
            returned_ms: None,
            held_identity: None,
            problem: None,
        };
        if let Some(id) = device.context.state().device {
            device.adopt(Olm::open(&id, &device.context).await?);
        }
        Ok(device)
    }

    fn adopt(&mut self, olm: Olm) {
        self.context.reader.use_machine(&olm.machine);
        self.needs_lookup = true;
        self.current = Some(Current {
            olm,
            megolm: Megolm::default(),
            repair: Repair::default(),
            approvals: Approvals::default(),
        });
    }

    fn registered(&mut self) -> Result<&mut Current> {
        self.current.as_mut().filter(|_| self.is_registered).ok_or_else(locked)
    }

    fn unlocked(&mut self) -> Result<(&mut Current, &mut Missed)> {
        let current = self.current.as_mut().filter(|_| self.is_registered && self.context.has_secrets());
        Ok((current.ok_or_else(locked)?, &mut self.missed))
    }

    fn report(&mut self) {
        let secrets = self.context.secrets().filter(|_| self.is_registered);
        let state = if secrets.is_some() { Readiness::Ready } else { Readiness::Locked };
        if let Some(secrets) = &secrets {
            self.held_identity = Some(secrets.identity.clone());
        }
        // The backup's requests are well-formed, so this error has no other cause.
        let is_backup_full = secrets.is_some() && self.problem.as_ref().is_some_and(|error| error.is("invalid"));
        let report = Report { state, recovery: self.has_recovery, error: self.problem.clone(), is_backup_full };
        self.context.status.report(report, secrets.and_then(PreviewKeys::text_of));
    }

    // ---- the mailbox ----

    /// Processes the mailbox, and updates the backup.
    pub async fn sync(&mut self) -> Result<()> {
        if self.is_registered { Box::pin(self.exchange()).await } else { Box::pin(self.check()).await }
    }

    async fn exchange(&mut self) -> Result<()> {
        let current = self.current.as_mut().ok_or_else(locked)?;
        let waiting = Box::pin(current.empty_mailbox(&mut self.missed)).await?;
        Box::pin(current.approvals.advance(&mut current.olm)).await?;
        if let Some(secrets) = self.context.secrets() {
            self.problem = backup::upload(&self.context, Some(&secrets)).await?;
            if self.problem.is_none() && secrets.has_recovery() && waiting >= DEHYDRATED_WAITING {
                let publication =
                    Publication { expected: &secrets.identity, secrets: Some(&secrets), ..Default::default() };
                Box::pin(publication.publish(&mut current.olm)).await?;
            }
        } else {
            adopt_secrets(&mut current.olm).await?;
        }
        self.report();
        if self.needs_lookup {
            let sample = wanted::sample(&self.context.store)?;
            let wanted = sample.iter().map(|(session, chat)| (&**session, &**chat)).collect();
            backup::restore(&self.registered()?.olm, wanted).await?;
            self.needs_lookup = false;
        }
        Ok(())
    }

    // ---- messages ----

    /// Checks the recipients again before the chat's next message. Without `chat`, ends all sessions.
    pub fn refresh(&mut self, chat: Option<&str>) {
        match (&mut self.current, chat) {
            (Some(current), Some(chat)) => {
                current.megolm.refresh(chat);
                self.missed.wake(chat); // this user may have left or returned
            }
            (Some(current), None) => current.megolm = Megolm::default(),
            (None, _) => (),
        }
    }

    /// Shares the key of the chat's next message. Fails with `not_encrypted` if the server has lost the conversion.
    pub async fn prepare(&mut self, chat: &str) -> Result<()> {
        let (Current { olm, megolm, .. }, missed) = self.unlocked()?;
        if megolm.is_prepared(chat) {
            return Ok(());
        }
        let epoch = Box::pin(megolm.share(olm, chat)).await?;
        missed.wake_unless_paused(chat);
        let synced = self.sync().await; // advances the counter and the backup
        let megolm = &mut self.registered()?.megolm;
        synced.inspect_err(|_| megolm.end(chat))?;
        megolm.confirm(chat, epoch)
    }

    /// Returns the fields `epoch` and `body` of a request.
    pub async fn encrypt(&mut self, chat: &str, payload: &Value) -> Result<Value> {
        self.prepare(chat).await?;
        let (Current { olm, megolm, .. }, missed) = self.unlocked()?;
        megolm.encrypt(olm, missed, chat, payload).await
    }

    /// Fetches what `decrypt` lacks. Unless the sender has recorded a key as missed, the mailbox or the backup has it.
    pub async fn fetch_keys(&mut self, messages: &[Ciphertext]) -> Result<()> {
        self.unlocked()?;
        let context = self.context.clone();
        if !sort_out(&context, messages).await.keyless.is_empty() {
            self.sync().await?;
        }
        let Current { olm, repair, .. } = self.registered()?;
        let keyless = sort_out(&context, messages).await.keyless;
        backup::restore(olm, keyless.iter().map(|one| (&*one.session, &*one.chat)).collect()).await?;
        let Lacking { keyless, unverified } = sort_out(&context, messages).await;
        wanted::add(&context.store, &keyless)?;
        repair.want(&keyless);
        olm.directory.query_senders(unverified.iter().map(|one| (&*one.chat, &*one.sender)).collect()).await?;
        context.reader.mark_checked(&unverified);
        Ok(())
    }

    /// Sends the chat's missed keys now. Call it before the user leaves, because a former member cannot.
    pub async fn flush(&mut self, chat: &str) -> Result<()> {
        let (current, missed) = self.unlocked()?;
        resend::flush(&mut current.olm, missed, chat).await
    }

    pub fn chats_with_missed_keys(&self) -> Vec<String> {
        self.missed.chats()
    }

    /// Sends some missed keys, repairs and reminders. Returns the delay until the next call, if one is needed.
    pub async fn resend(&mut self) -> Result<Option<Duration>> {
        let (Current { olm, repair, .. }, missed) = self.unlocked()?;
        let delays = [repair.round(olm).await?, resend::round(olm, missed).await?];
        Ok(delays.into_iter().flatten().min())
    }
}

impl Current {
    /// Also performs the crate's requests. Returns the number of messages that wait for the dehydrated device.
    async fn empty_mailbox(&mut self, missed: &mut Missed) -> Result<u32> {
        let olm = &mut self.olm;
        let mut page = olm.sync_request(json!({})).await?;
        for _ in 0..SYNC_ROUNDS {
            if page.version.as_deref() != olm.directory.version_of(&olm.context.user) {
                olm.directory.load_own(None).await?;
            }
            let messages: Vec<_> = page.messages.drain(..).map(Received::from).collect();
            let results = olm.read(&messages, Owner::This(page.count)).await?;
            for reminder in messages.iter().filter(|message| message.kind == repair::REMINDER) {
                missed.pauses.end(|user| user == reminder.sender)?;
                missed.wake(&reminder.chat);
            }
            for peer in repair::review(olm, &messages, &results).await? {
                self.megolm.end(&peer.chat);
                kept::remove(olm, &peer.chat)?;
                missed.lost(&peer)?;
            }
            if !messages.is_empty() {
                olm.context.save(|state| state.ack = page.last.take())?;
            }
            for request in olm.machine.outgoing_requests().await? {
                Box::pin(olm.submit(&request)).await?;
            }
            if messages.is_empty() {
                break;
            }
            page = olm.sync_request(json!({})).await?;
        }
        Ok(page.dehydrated_waiting)
    }
}

/// Stores the cross-signing keys once an approving device has sent them.
async fn adopt_secrets(olm: &mut Olm) -> Result<()> {
    let own = directory::fetch_own(&olm.context.host).await?;
    olm.directory.load(std::slice::from_ref(&own), None).await?; // the crate drops private keys of another identity
    match olm.machine.store().export_secrets_bundle().await {
        Ok(bundle) if !own.identity.is_empty() && !own.has_recovery() => {
            let secrets = Secrets { identity: own.identity, bundle: json!(bundle), ..Secrets::default() };
            olm.context.save(|state| state.secrets = Some(secrets))
        }
        _ => Ok(()),
    }
}

#[derive(Default)]
struct Lacking<'a> {
    keyless: Vec<&'a Ciphertext>,
    unverified: Vec<&'a Ciphertext>,
}

async fn sort_out<'a>(context: &Context, messages: &'a [Ciphertext]) -> Lacking<'a> {
    let mut lacking = Lacking::default();
    for message in messages {
        match context.decrypt(message).await {
            result if !context.reader.needs_keys(message, &result) => (),
            Ok(_) => lacking.unverified.push(message),
            Err(_) => lacking.keyless.push(message),
        }
    }
    lacking
}
