//! The device's status, and the events that report its changes.
use crate::error::Error;
use crate::host::Host;
use serde::Serialize;
use serde_json::json;
use std::cell::{Cell, RefCell};

#[derive(Clone, Copy, Default, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Readiness {
    #[default]
    Loading,
    Locked,
    Ready,
}

#[derive(Clone, Default, Serialize)]
pub struct Report {
    pub state: Readiness,
    /// True if the user has a recovery key.
    pub recovery: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<Error>,
    #[serde(skip)]
    pub is_backup_full: bool,
}

pub struct Status {
    host: Host,
    last: RefCell<Report>,
    reports: Cell<u64>,
    /// The last detail of the event `preview_keys`.
    preview_keys: RefCell<Option<Option<String>>>,
}

impl Status {
    pub fn new(host: &Host) -> Self {
        Self { host: host.clone(), last: RefCell::default(), reports: Cell::new(0), preview_keys: RefCell::default() }
    }

    pub fn readiness(&self) -> Readiness {
        self.last.borrow().state
    }

    pub fn error(&self) -> Option<Error> {
        self.last.borrow().error.clone()
    }

    pub fn has_backup(&self) -> bool {
        self.readiness() == Readiness::Ready && self.last.borrow().recovery
    }

    pub fn is_backup_full(&self) -> bool {
        self.last.borrow().is_backup_full
    }

    /// Increases whenever the device has compared itself with the server, and updated the backup.
    pub fn reports(&self) -> u64 {
        self.reports.get()
    }

    pub fn report(&self, report: Report, preview_keys: Option<String>) {
        self.reports.update(|count| count + 1);
        if self.preview_keys.replace(Some(preview_keys.clone())).as_ref() != Some(&preview_keys) {
            self.host.emit("preview_keys", json!({ "keys": preview_keys }));
        }
        self.set(report);
    }

    pub fn failed(&self, error: &Error) {
        let last = self.last.borrow().clone();
        self.set(Report { error: Some(error.clone()), ..last });
    }

    pub fn crashed(&self, error: &Error) {
        let last = self.last.take(); // the host may not have seen it, so the event is emitted in any case
        self.set(Report { state: Readiness::Loading, error: Some(error.clone()), ..last });
    }

    fn set(&self, report: Report) {
        let (detail, becomes_ready) = (json!(report), report.state == Readiness::Ready);
        let before = self.last.replace(report);
        if detail != json!(before) {
            self.host.emit("status", detail);
        }
        if becomes_ready && before.state != Readiness::Ready {
            self.host.emit("resume", json!({}));
        }
    }
}
