//! Supervises the device: lends it to one call at a time, keeps it in step with the server, and retries after failures.
use crate::backoff::Backoff;
use crate::device::{Context, Device, Options, Readiness};
use crate::error::{Error, Result};
use crate::host::{Host, Queue};
use crate::json::text;
use crate::store::Store;
use crate::{cleaner, messages};
use serde_json::Value;
use std::cell::{Cell, RefCell};
use std::collections::HashSet;
use std::rc::Rc;
use std::time::{Duration, Instant};

/// The calls that may wait for the device.
const CALLS_MAX: u32 = 1000;
const RETRY: Backoff = Backoff::from_millis(200, 30_000);
/// The pause before each round of resent keys.
const RESEND_PAUSE: Duration = Duration::from_millis(100);
const RESEND_RETRY: Duration = Duration::from_secs(4);
/// Errors that need a change of the application, the server or the token, so callers do not wait for a retry.
const PERMANENT: [&str; 5] = ["unsupported", "unknown_type", "invalid", "denied", "closed"];

pub struct Keyring {
    pub context: Rc<Context>,
    pub messages: messages::State,
    pub cleaner: Queue<cleaner::Attempts>,
    device: Queue<Device>,
    waiting_calls: Cell<u32>,
    is_started: Cell<bool>,
    needs_update: Cell<bool>,
    needs_check: Cell<bool>,
    /// The chats whose recipients must be checked before the device's next use. `None` stands for all chats.
    outdated: RefCell<HashSet<Option<String>>>,
    resend_at: Cell<Option<Instant>>,
    /// How often the host has given up its connection, and the last reason.
    abandoned: RefCell<(u64, Error)>,
}

impl Keyring {
    pub async fn open(host: &Host, store: Store, options: Options) -> Result<Rc<Self>> {
        let context = Rc::new(Context::new(host, store, options)?);
        Ok(Rc::new(Self {
            device: Queue::new(Device::open(context.clone()).await?),
            context,
            messages: messages::State::default(),
            cleaner: Queue::new(cleaner::Attempts::default()),
            waiting_calls: Cell::new(0),
            is_started: Cell::new(false),
            needs_update: Cell::new(true),
            needs_check: Cell::new(true),
            outdated: RefCell::default(),
            resend_at: Cell::new(None),
            abandoned: RefCell::default(),
        }))
    }

    pub fn start(&self) {
        self.is_started.set(true);
    }

    pub fn is_started(&self) -> bool {
        self.is_started.get()
    }

    pub fn connected(&self) {
        self.check();
        self.messages.refetch.soon();
    }

    /// Fails the calls that wait for the first connection.
    pub fn abandon(&self, reason: Error) {
        self.abandoned.replace_with(|(count, _)| (*count + 1, reason));
    }

    /// Reacts to a frame of the inbox.
    pub fn received(&self, frame: &Value) {
        match text(&frame["type"]) {
            "resync" => {
                self.check();
                self.refresh(None); // it may have skipped changes of membership
            }
            "state" if frame["keys"] == true => self.needs_update.set(true),
            _ if matches!(text(&frame["kind"]), "added" | "removed" | "left") => self.refresh(frame["chat"].as_str()),
            _ => (),
        }
    }

    /// Compares the device with the server, which may have removed it or been restored from a backup.
    fn check(&self) {
        self.needs_check.set(true);
        self.needs_update.set(true);
    }

    /// Checks the recipients again before the chat's next message. Without `chat`, ends all sessions.
    pub fn refresh(&self, chat: Option<&str>) {
        if self.context.status.readiness() == Readiness::Ready {
            self.outdated.borrow_mut().insert(chat.map(String::from));
            self.resend_after(Duration::ZERO);
        }
    }

    /// Returns nothing while the device is loading, and may still succeed.
    pub fn load_outcome(&self) -> Option<Result<Readiness>> {
        match self.context.status.readiness() {
            Readiness::Loading => {
                self.context.status.error().filter(|error| PERMANENT.contains(&&*error.name)).map(Err)
            }
            readiness => Some(Ok(readiness)),
        }
    }

    /// Starts the device, and waits until it is locked or ready.
    pub async fn loaded(&self) -> Result<Readiness> {
        self.start();
        let before = self.abandoned.borrow().0;
        self.context.host.until(|| self.load_outcome().is_some() || self.abandoned.borrow().0 != before).await;
        self.load_outcome().unwrap_or_else(|| Err(self.abandoned.borrow().1.clone()))
    }

    /// Returns the recovery key if this device generated it. A stored key needs no connection.
    pub async fn generated_key(&self) -> Result<Option<String>> {
        if !self.context.has_secrets() {
            self.loaded().await?;
        }
        Ok(self.context.secrets().and_then(|secrets| secrets.generated))
    }

    /// Uses the device once it has loaded, after all earlier calls.
    pub async fn with_device<T>(&self, work: impl AsyncFnOnce(&mut Device) -> Result<T>) -> Result<T> {
        if self.waiting_calls.get() >= CALLS_MAX {
            let error = Error::new("busy", format!("{CALLS_MAX} calls wait for the encryption device"));
            return Err(Error { after_ms: Some(1000), ..error });
        }
        self.waiting_calls.update(|count| count + 1);
        let result = match self.loaded().await {
            Ok(_) => self.run(work).await,
            Err(error) => Err(error),
        };
        self.waiting_calls.update(|count| count - 1);
        self.resend_after(Duration::ZERO);
        result
    }

    async fn run<T>(&self, work: impl AsyncFnOnce(&mut Device) -> Result<T>) -> Result<T> {
        let mut device = self.device.turn(&self.context.host).await;
        for chat in self.outdated.take() {
            device.refresh(chat.as_deref());
        }
        let result = Box::pin(work(&mut device)).await; // the box keeps the callers' futures small
        if result.as_ref().is_err_and(|error| error.is("stale_device") || error.is("offline")) {
            self.check();
        }
        result
    }

    /// The task that reads the mailbox. Notices are merged until it has its turn.
    pub async fn keep_updated(self: Rc<Self>) {
        let host = &self.context.host;
        let (mut failures, mut retry_at) = (0, None);
        loop {
            let is_wanted = || self.needs_update.get() || retry_at.is_some_and(|time| host.is_due(time));
            host.until(|| self.is_started() && host.is_online() && is_wanted()).await;
            let Err(error) = Box::pin(self.update()).await else {
                (failures, retry_at) = (0, None);
                self.resend_after(Duration::ZERO);
                continue;
            };
            if !error.is("stale_device") {
                self.context.status.failed(&error);
            }
            self.needs_check.set(true);
            let delay = RETRY.next(&mut failures);
            retry_at = Some(Instant::now() + if failures == 1 { Duration::ZERO } else { delay });
        }
    }

    async fn update(&self) -> Result<()> {
        let mut device = self.device.turn(&self.context.host).await;
        self.needs_update.set(false);
        if self.needs_check.take() { device.check().await } else { device.sync().await }
    }

    fn resend_after(&self, delay: Duration) {
        let time = Instant::now() + RESEND_PAUSE + delay;
        self.resend_at.set(Some(self.resend_at.get().map_or(time, |earlier| earlier.min(time))));
    }

    /// The task that sends missed keys, repairs and reminders.
    pub async fn keep_resending(self: Rc<Self>) {
        let Context { host, status, .. } = &*self.context;
        loop {
            let is_possible = || host.is_online() && status.readiness() == Readiness::Ready;
            host.until(|| is_possible() && self.resend_at.get().is_some_and(|time| host.is_due(time))).await;
            self.resend_at.set(None);
            if let Some(delay) = self.run(async |device| device.resend().await).await.unwrap_or(Some(RESEND_RETRY)) {
                self.resend_after(delay);
            }
        }
    }
}
