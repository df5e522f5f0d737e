//! The table of the keys that decrypt messages. It belongs to no Olm device, so a new device inherits it. Whether a key
//! is in the backup is a column, so that one statement can change that for all keys.
use super::Store;
use crate::error::Result;
use matrix_sdk_crypto::olm::{InboundGroupSession, SenderDataType};
use ruma::{OwnedRoomId, RoomId};
use rusqlite::{OptionalExtension, ToSql};

fn name_of(room: &RoomId, session: &str) -> String {
    format!("{room}/{session}")
}

impl Store {
    /// Keeps a stored key that opens more messages. The crate does not compare the keys of a dehydrated device.
    pub async fn put_megolm(&self, key: &InboundGroupSession) -> Result<()> {
        let name = name_of(key.room_id(), key.session_id());
        let Some(sealed) = self.seal(&name, &key.pickle().await)? else { return Ok(()) };
        self.execute(
            "REPLACE INTO megolm SELECT ?1, ?2, ?3, ?4, ?5, ?6, ?7
                WHERE NOT EXISTS (SELECT 1 FROM megolm WHERE name = ?1 AND first_index < ?4)",
            &[
                &name,
                &sealed,
                &key.session_id(),
                &key.first_known_index(),
                &key.sender_key().to_base64(),
                &(key.sender_data_type() as u8),
                &key.backed_up(),
            ],
        )?;
        self.state().arrivals.push((key.room_id().into(), key.session_id().into()));
        Ok(())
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
