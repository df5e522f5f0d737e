//! With the option `keep_sessions`, records each chat's Megolm session after each message, so that it can continue
//! after a restart. The crate stores the session itself, in the same step.
//!
//! A session continues only for exactly the same recipients. Its key then needs no sharing, and the records of its
//! missed recipients stay valid.
use super::directory::Members;
use super::format::{hash_of, room_id_of};
use super::olm::Olm;
use crate::error::Result;
use crate::store::folder_of;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;

/// The fields are those of `megolm::Session`.
#[derive(Deserialize, Serialize)]
pub struct Kept {
    pub id: String,
    pub audience: String,
    pub started_ms: u64,
    pub shared_ms: u64,
    pub count: u64,
}

/// A start without the option deletes the folder `outbound`.
fn name_of(olm: &Olm, chat: &str) -> String {
    format!("{}/outbound/kept/{}", folder_of(&olm.id), room_id_of(chat))
}

/// Returns a hash of the chat's epoch, its members and the versions of their directories.
pub fn audience_of(olm: &Olm, Members { epoch, users }: &Members) -> String {
    let versions: BTreeMap<_, _> = users.iter().map(|user| (user, olm.directory.version_of(user))).collect();
    hash_of(&json!([epoch, versions]).to_string())
}

pub fn save(olm: &Olm, chat: &str, kept: &Kept) -> Result<()> {
    if !olm.context.keeps_sessions {
        return Ok(());
    }
    olm.context.store.put(&name_of(olm, chat), kept)
}

pub fn remove(olm: &Olm, chat: &str) -> Result<()> {
    olm.context.store.remove(&name_of(olm, chat))
}

/// Returns the chat's record if it is for this audience, and the crate still has that session.
pub async fn load(olm: &Olm, chat: &str, audience: &str) -> Result<Option<Kept>> {
    let kept: Option<Kept> = olm.context.store.get(&name_of(olm, chat))?;
    let Some(kept) = kept.filter(|kept| kept.audience == audience) else { return Ok(None) };
    let stored = olm.machine.store().get_outbound_group_session(&room_id_of(chat)).await?;
    Ok(stored.is_some_and(|stored| stored.session_id() == kept.id && !stored.invalidated()).then_some(kept))
}
