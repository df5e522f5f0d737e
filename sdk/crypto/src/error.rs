//! The one error type. It has the fields of the server's error frame, so that such an error passes through unchanged.
use serde::{Deserialize, Serialize};
use serde_json::Value;

pub type Result<T> = std::result::Result<T, Error>;

#[derive(Clone, Debug, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Error {
    pub name: String,
    /// 0 unless the server has an error of this name.
    pub code: u32,
    pub message: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after_ms: Option<u32>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chat_limit: Option<Box<Value>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub restriction: Option<Box<Value>>,
}

impl Error {
    pub fn new(name: &str, message: impl Into<String>) -> Self {
        Self { name: name.into(), message: message.into(), ..Self::default() }
    }

    pub fn with_code(self, code: u32) -> Self {
        Self { code, ..self }
    }

    pub fn invalid(message: impl Into<String>) -> Self {
        Self::new("invalid", message).with_code(103)
    }

    pub fn encryption_required(message: impl Into<String>) -> Self {
        Self::new("encryption_required", message).with_code(305)
    }

    /// The error after which the device must compare itself with the server again.
    pub fn stale_device() -> Self {
        Self::new("stale_device", "this device no longer matches the user's key directory")
    }

    pub fn is(&self, name: &str) -> bool {
        self.name == name
    }

    /// True if the server is unreachable or has asked for a retry later.
    pub fn is_offline(&self) -> bool {
        self.is("offline") || self.after_ms.is_some_and(|ms| ms > 0)
    }

    /// True if the server has rejected the request for good.
    pub fn is_refusal(&self) -> bool {
        self.code != 0 && !self.is_offline()
    }

    /// True if the chat does not exist, or the user may not read it.
    pub fn is_no_access(&self) -> bool {
        self.is("denied") || self.is("not_found")
    }
}

/// Errors of other crates that no caller can act on. `Error` itself must not implement `std::error::Error`.
impl<E: std::error::Error> From<E> for Error {
    fn from(error: E) -> Self {
        Self::new("internal", error.to_string())
    }
}

/// Treats a chat that is inaccessible, or that is not encrypted, as a chat in which there is nothing to do.
pub fn unless_no_access<T: Default>(result: Result<T>) -> Result<T> {
    match result {
        Err(error) if error.is_no_access() || error.is("invalid") => Ok(T::default()),
        other => other,
    }
}
