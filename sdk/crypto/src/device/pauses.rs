//! Pauses the missed keys of a user whose mailboxes stay full, as those of an abandoned device do. The pauses are
//! stored, because the backoff of a chat begins again with each start. A device that returns asks for its keys.
use crate::backoff::Backoff;
use crate::error::Result;
use crate::host::wall_ms;
use crate::store::Store;
use serde::{Deserialize, Serialize};
use std::collections::HashMap;

const ROW: &str = "pauses";
/// The first pause follows this many refusals in a row.
const REFUSALS: u32 = 3;
const PAUSE: Backoff = Backoff::from_millis(3600 * 1000, 30 * 24 * 3600 * 1000);

#[derive(Default, Deserialize, Serialize)]
struct Refusals {
    count: u32,
    last_ms: u64,
}

pub struct Pauses {
    store: Store,
    by_user: HashMap<String, Refusals>,
}

impl Pauses {
    pub fn load(store: &Store) -> Result<Self> {
        Ok(Self { store: store.clone(), by_user: store.get(ROW)?.unwrap_or_default() })
    }

    pub fn has(&self, user: &str) -> bool {
        self.by_user.get(user).filter(|one| one.count >= REFUSALS).is_some_and(|one| {
            u128::from(wall_ms().abs_diff(one.last_ms)) < PAUSE.delay(one.count - REFUSALS).as_millis()
        })
    }

    /// Counts an attempt that has found only full mailboxes. One during a pause does not prolong it.
    pub fn refused(&mut self, user: &str) -> Result<()> {
        if self.has(user) {
            return Ok(());
        }
        let refusals = self.by_user.entry(user.into()).or_default();
        *refusals = Refusals { count: refusals.count + 1, last_ms: wall_ms() };
        self.store.put(ROW, &self.by_user)
    }

    /// Ends the pauses, and forgets the refusals, of the users that match.
    pub fn end(&mut self, matches: impl Fn(&str) -> bool) -> Result<()> {
        if self.by_user.extract_if(|user, _| matches(user)).count() == 0 {
            return Ok(());
        }
        self.store.put(ROW, &self.by_user)
    }
}
