//! Converts between the entries and requests that the host knows, and their encrypted form.
pub mod entry;
mod fields;
pub mod incoming;
pub mod outgoing;
mod payload;
mod quotes;
pub mod refetch;

use std::cell::{Cell, RefCell};
use std::time::Instant;

#[derive(Default)]
pub struct State {
    pub refetch: refetch::Schedule,
    /// When a `decrypt` first waited for the device to load.
    loading_since: Cell<Option<Instant>>,
    /// The chat in which the user last typed, and the time at which its key was shared.
    prepared: RefCell<Option<(String, Instant)>>,
}
