//! Pins each user's identity on first use, and reports changes. The pins survive the replacement of the device.
use super::Context;
use super::format::user_id_of;
use crate::error::Result;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeSet;

#[derive(Default, Deserialize, Serialize)]
pub struct Identity {
    pub user: String,
    /// The master key, or empty if the user has none.
    pub identity: String,
    pub verified: bool,
    /// True if this identity has replaced a verified one.
    pub changed: bool,
}

fn name_of(user: &str) -> String {
    format!("identity/{}", user_id_of(user))
}

fn doubt_of(user: &str) -> String {
    format!("doubted/{}", user_id_of(user))
}

/// The master keys that have replaced a verified identity, and have gone without being verified. They may be forged.
pub fn doubted(context: &Context, user: &str) -> Result<BTreeSet<String>> {
    Ok(context.store.get(&doubt_of(user))?.unwrap_or_default())
}

pub fn get(context: &Context, user: &str) -> Result<Identity> {
    Ok(context.store.get(&name_of(user))?.unwrap_or_else(|| Identity { user: user.into(), ..Identity::default() }))
}

pub fn put(context: &Context, pin: &Identity) -> Result<()> {
    context.store.put(&name_of(&pin.user), pin)
}

/// Records the identity that the crate now uses.
pub fn observe(context: &Context, user: &str, identity: String) -> Result<()> {
    let old = get(context, user)?;
    if identity == old.identity {
        return Ok(());
    }
    let mut keys = doubted(context, user)?;
    if old.changed {
        keys.extend(old.identity.split(' ').map(String::from));
    } else {
        keys.remove(&old.identity); // it has returned, and the user has verified it
    }
    if !keys.is_empty() || old.verified {
        context.store.put(&doubt_of(user), &keys)?;
    }
    let pin = Identity { user: user.into(), identity, verified: false, changed: old.verified || old.changed };
    if !old.identity.is_empty() {
        context.host.emit("identity", json!(pin));
    }
    put(context, &pin)
}
