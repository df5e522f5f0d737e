//! The program around the library, as a task sees it. It answers requests, receives events and keeps the timer.
mod queue;
mod scheduler;

use crate::error::{Error, Result};
use crate::json;
pub use queue::Queue;
use scheduler::Scheduler;
use serde::de::{DeserializeOwned, IgnoredAny};
use serde_json::{Value, json};
use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::ops::Deref;
use std::rc::Rc;
use std::time::{Duration, Instant, SystemTime};

#[derive(Clone, Default)]
pub struct Host(Rc<Exchange>);

#[derive(Default)]
pub struct Exchange {
    /// What this step returns if its transaction commits.
    outputs: RefCell<Vec<Value>>,
    /// The open requests, with the JSON of their replies.
    replies: RefCell<HashMap<u64, Option<Result<String>>>>,
    last_request: Cell<u64>,
    scheduler: Scheduler,
    is_online: Cell<bool>,
    /// The server's time minus the device's time.
    skew_ms: Cell<i64>,
}

/// Gives access to `spawn`, `until` and `is_due`.
impl Deref for Host {
    type Target = Scheduler;

    fn deref(&self) -> &Scheduler {
        &self.0.scheduler
    }
}

impl Host {
    pub fn output(&self, item: Value) {
        self.0.outputs.borrow_mut().push(item);
    }

    pub fn take_outputs(&self) -> Vec<Value> {
        self.0.outputs.take()
    }

    pub fn emit(&self, event: &str, detail: Value) {
        self.output(json!({ "event": event, "detail": detail }));
    }

    /// Starts a request. It leaves only after the step has been committed. Fields that are null are omitted.
    pub fn request(&self, kind: &str, mut fields: Value) -> Request {
        self.0.last_request.update(|id| id + 1);
        let id = self.0.last_request.get();
        json::remove_nulls(&mut fields);
        self.0.replies.borrow_mut().insert(id, None);
        self.output(json!({ "id": id, "ask": kind, "fields": fields }));
        Request { host: self.clone(), id }
    }

    pub async fn ask<T: DeserializeOwned>(&self, kind: &str, fields: Value) -> Result<T> {
        self.request(kind, fields).reply().await
    }

    /// Like `ask`, for a request whose reply has no use.
    pub async fn perform(&self, kind: &str, fields: Value) -> Result<()> {
        self.request(kind, fields).reply::<IgnoredAny>().await.map(drop)
    }

    /// Ignores the reply to a request that has been abandoned.
    pub fn answer(&self, id: u64, reply: Result<String>) {
        if let Some(slot) = self.0.replies.borrow_mut().get_mut(&id) {
            slot.get_or_insert(reply);
        }
    }

    /// Waits for a condition, but not longer than `limit`.
    pub async fn wait(&self, limit: Duration, condition: impl Fn() -> bool) {
        let end = Instant::now() + limit;
        self.until(|| condition() || self.is_due(end)).await
    }

    /// Returns false if the work fails, or has not ended in time. It continues in that case.
    pub async fn succeeds_within(&self, limit: Duration, work: impl Future<Output = Result<()>> + 'static) -> bool {
        let outcome = Rc::new(Cell::new(None));
        let report = outcome.clone();
        self.spawn(async move { report.set(Some(work.await.is_ok())) });
        self.wait(limit, || outcome.get().is_some()).await;
        outcome.get() == Some(true)
    }

    pub fn is_online(&self) -> bool {
        self.0.is_online.get()
    }

    pub fn connected(&self, server_time_ms: Option<i64>) {
        self.0.is_online.set(true);
        self.0.skew_ms.set(server_time_ms.map_or(0, |time| time.saturating_sub_unsigned(wall_ms())));
    }

    pub fn disconnected(&self) {
        self.0.is_online.set(false);
    }

    pub fn server_time_ms(&self) -> u64 {
        wall_ms().saturating_add_signed(self.0.skew_ms.get())
    }
}

/// The device's time, in ms since the Unix epoch.
pub fn wall_ms() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |time| time.as_millis() as u64)
}

/// A request that the host has been asked to perform.
pub struct Request {
    host: Host,
    id: u64,
}

impl Request {
    pub fn is_answered(&self) -> bool {
        matches!(self.host.0.replies.borrow().get(&self.id), Some(Some(_)))
    }

    pub async fn reply<T: DeserializeOwned>(self) -> Result<T> {
        json::parse_lossy(&self.text().await?)
            .map_err(|error| Error::new("malformed_reply", format!("the reply to a request is malformed: {error}")))
    }

    async fn text(self) -> Result<String> {
        self.host.until(|| self.is_answered()).await;
        self.host.0.replies.borrow_mut().remove(&self.id).flatten().expect("the request has been answered")
    }
}

impl Drop for Request {
    fn drop(&mut self) {
        self.host.0.replies.borrow_mut().remove(&self.id);
    }
}
