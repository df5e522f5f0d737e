//! The table of the keys that decrypt messages. It belongs to no Olm device, so a new device inherits it. Whether a key
//! is in the backup is a column, so that one statement can change that for all keys.
use super::Store;
use crate::error::Result;
use matrix_sdk_crypto::olm::{InboundGroupSession, PickledInboundGroupSession, SenderDataType};
use matrix_sdk_crypto::vodozemac::megolm::SessionOrdering;
use ruma::{OwnedRoomId, RoomId};
use rusqlite::{OptionalExtension, ToSql};

fn name_of(room: &RoomId, session: &str) -> String {
    format!("{room}/{session}")
}

/// Orders copies by what they prove about their sender. An imported key can never prove anything.
fn trust_of(key: &InboundGroupSession) -> (u8, bool) {
    (key.sender_data_type() as u8, !key.has_been_imported())
}

/// Combines the earlier ratchet with the more trusted sender. Returns nothing if `new` improves neither, or if it
/// contradicts `stored`, as a key does that another member passes off as their own.
async fn merge(stored: &InboundGroupSession, new: &InboundGroupSession) -> Result<Option<InboundGroupSession>> {
    let is_more_trusted = trust_of(new) > trust_of(stored);
    let (ratchet, sender) = match (new.compare_ratchet(stored).await, is_more_trusted) {
        (SessionOrdering::Unconnected, _) => return Ok(None),
        (SessionOrdering::Better, true) => (new, new),
        (SessionOrdering::Better, false) => (new, stored),
        (_, true) => (stored, new),
        (_, false) => return Ok(None),
    };
    let PickledInboundGroupSession { pickle, backed_up, .. } = ratchet.pickle().await;
    let merged = PickledInboundGroupSession { pickle, backed_up, ..sender.pickle().await };
    Ok(Some(InboundGroupSession::from_pickle(merged)?))
}

impl Store {
    /// Merges a key with the stored copy. The crate does that too, but neither for the keys of a dehydrated device nor
    /// for two copies on one mailbox page.
    pub async fn put_megolm(&self, key: &InboundGroupSession) -> Result<()> {
        let merged = match self.megolm(key.room_id(), key.session_id())? {
            Some(stored) => merge(&stored, key).await?,
            None => Some(key.clone()),
        };
        if let Some(merged) = merged {
            self.write_megolm(&merged).await?;
        }
        self.state().arrivals.push((key.room_id().into(), key.session_id().into()));
        Ok(())
    }

    async fn write_megolm(&self, key: &InboundGroupSession) -> Result<()> {
        let name = name_of(key.room_id(), key.session_id());
        let Some(sealed) = self.seal(&name, &key.pickle().await)? else { return Ok(()) };
        self.execute(
            "REPLACE INTO megolm VALUES (?, ?, ?, ?, ?, ?, ?)",
            &[
                &name,
                &sealed,
                &key.session_id(),
                &key.first_known_index(),
                &key.sender_key().to_base64(),
                &(key.sender_data_type() as u8),
                &key.backed_up(),
            ],
        )
    }

    pub fn has_arrivals(&self) -> bool {
        !self.state().arrivals.is_empty()
    }

    /// Returns the rooms and session IDs of the keys that were written since the last call.
    pub fn take_arrivals(&self) -> Vec<(OwnedRoomId, String)> {
        std::mem::take(&mut self.state().arrivals)
    }

    pub fn megolm(&self, room: &RoomId, session: &str) -> Result<Option<InboundGroupSession>> {
        Ok(self.select_megolm("name = ?", &[&name_of(room, session)])?.pop())
    }

    /// Returns a page of a device's keys, in the order of their session IDs.
    pub(super) fn megolm_from(
        &self,
        sender_key: &str,
        sender_type: SenderDataType,
        after: &str,
        limit: u32,
    ) -> Result<Vec<InboundGroupSession>> {
        let condition = "sender_key = ? AND sender_type = ? AND session > ? ORDER BY session LIMIT ?";
        self.select_megolm(condition, &[&sender_key, &(sender_type as u8), &after, &limit])
    }

    pub fn megolm_for_backup(&self, limit: u32) -> Result<Vec<InboundGroupSession>> {
        self.select_megolm("is_backed_up = 0 LIMIT ?", &[&limit])
    }

    pub fn mark_backed_up(&self, key: &InboundGroupSession) -> Result<()> {
        self.execute("UPDATE megolm SET is_backed_up = 1 WHERE name = ?", &[&name_of(key.room_id(), key.session_id())])
    }

    pub fn mark_none_backed_up(&self) -> Result<()> {
        self.execute("UPDATE megolm SET is_backed_up = 0 WHERE is_backed_up != 0", &[])
    }

    fn select_megolm(&self, condition: &str, parameters: &[&dyn ToSql]) -> Result<Vec<InboundGroupSession>> {
        let rows = self.select(&format!("SELECT name, value FROM megolm WHERE {condition}"), parameters)?;
        let restore = |pickle| {
            let key = self.checked(InboundGroupSession::from_pickle(pickle))?;
            match self.is_backed_up(&key)? {
                true => key.mark_as_backed_up(),
                false => key.reset_backup_state(),
            }
            Ok(key)
        };
        self.parse(rows)?.into_iter().map(restore).collect()
    }

    fn is_backed_up(&self, key: &InboundGroupSession) -> Result<bool> {
        self.with(|db| {
            let mut statement = db.prepare_cached("SELECT is_backed_up FROM megolm WHERE name = ?")?;
            let flag = statement.query_row([name_of(key.room_id(), key.session_id())], |row| row.get(0));
            Ok(flag.optional()? == Some(true))
        })
    }
}
