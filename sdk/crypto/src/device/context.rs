//! What the parts of the device share, and what `decrypt` may use while another call holds the device.
use super::reader::Reader;
use super::secrets::{RecoveryKey, Secrets};
use super::status::Status;
use crate::error::{Error, Result};
use crate::host::Host;
use crate::store::Store;
use serde::{Deserialize, Serialize};
use std::cell::RefCell;

const STATE: &str = "device";

#[derive(Clone)]
pub struct Options {
    pub user: String,
    /// The `device` of `hello`.
    pub login: String,
    pub recovery: Recovery,
    /// Megolm sessions continue after a restart.
    pub keeps_sessions: bool,
}

/// Where the recovery key of a new user comes from.
#[derive(Clone, Copy, Default, Deserialize, PartialEq)]
#[serde(rename_all = "snake_case")]
pub enum Recovery {
    #[default]
    Generated,
    /// The application knows the key, which also unlocks a new device.
    Provided,
    Disabled,
}

/// The stored device. A difference in `key`, `era`, `login` or `counter` reveals a wipe, a restore or a rollback.
#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct State {
    pub user: String,
    pub device: Option<String>,
    /// The device's Ed25519 key.
    pub key: Option<String>,
    pub era: Option<String>,
    pub login: String,
    pub counter: u64,
    /// The last mailbox message that was processed, until the server has confirmed its deletion.
    pub ack: Option<String>,
    pub secrets: Option<Secrets>,
    /// A registration whose outcome is not known yet.
    pub next: Option<Registration>,
}

#[derive(Clone, Deserialize, Serialize)]
pub struct Registration {
    pub device: String,
    pub secrets: Option<Secrets>,
}

pub struct Context {
    pub host: Host,
    pub store: Store,
    pub user: String,
    pub login: String,
    pub recovery: Recovery,
    pub keeps_sessions: bool,
    pub status: Status,
    pub reader: Reader,
    state: RefCell<State>,
}

impl Context {
    pub fn new(host: &Host, store: Store, Options { user, login, recovery, keeps_sessions }: Options) -> Result<Self> {
        let state = store.get(STATE)?.unwrap_or_else(|| State { user: user.clone(), ..State::default() });
        if state.user != user {
            return Err(Error::new("wrong_user", format!("the key file belongs to {}, not to {user}", state.user)));
        }
        store.put(STATE, &state)?; // binds a new file to its user and its store key
        let (status, reader) = (Status::new(host), Reader::default());
        let state = RefCell::new(state);
        Ok(Self { host: host.clone(), store, user, login, recovery, keeps_sessions, status, reader, state })
    }

    pub fn state(&self) -> State {
        self.state.borrow().clone()
    }

    pub fn secrets(&self) -> Option<Secrets> {
        self.state.borrow().secrets.clone()
    }

    pub fn has_secrets(&self) -> bool {
        self.state.borrow().secrets.is_some()
    }

    pub fn save(&self, change: impl FnOnce(&mut State)) -> Result<()> {
        let mut state = self.state.borrow_mut();
        change(&mut state);
        self.store.put(STATE, &*state)
    }

    /// Asks the application for the recovery key, if it has one.
    pub async fn provided_key(&self) -> Result<Option<RecoveryKey>> {
        if self.recovery != Recovery::Provided {
            return Ok(None);
        }
        let reply: serde_json::Value = self.host.ask("recovery_key", serde_json::json!({})).await?;
        RecoveryKey::parse(crate::json::text(&reply["key"])).map(Some)
    }
}
