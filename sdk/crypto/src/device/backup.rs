//! The backup of Megolm keys on the server, which the recovery key unlocks.
use super::Context;
use super::format::{CARRIER, room_id_of};
use super::olm::Olm;
use super::secrets::Secrets;
use crate::error::{Error, Result};
use crate::host::Host;
use crate::json::{object_of, text};
use crate::wire::{BackupKey, KeysRestored};
use matrix_sdk_crypto::backups::MegolmV1BackupKey;
use matrix_sdk_crypto::olm::{BackedUpRoomKey, ExportedRoomKey, InboundGroupSession};
use matrix_sdk_crypto::store::types::BackupDecryptionKey;
use serde_json::json;
use std::collections::BTreeMap;
use zeroize::Zeroizing;

/// The crate requires a version. parley has one backup per user.
const VERSION: &str = "1";
const KEYS_PER_REQUEST: usize = 100;
/// A reset in release 1.1.0 keeps only 11 earlier keys.
const BACKUP_KEYS: usize = 10;

fn public_key_of(secret: &str) -> Result<MegolmV1BackupKey> {
    Ok(BackupDecryptionKey::from_base64(secret)?.megolm_v1_public_key())
}

async fn seal(key: InboundGroupSession, public_key: &MegolmV1BackupKey) -> Result<BackupKey> {
    let (session, index) = (key.session_id().into(), key.first_known_index());
    Ok(BackupKey { session, index, data: json!(public_key.encrypt(key).await?.session_data).to_string() })
}

/// A key that was backed up before a reset needs an older backup key.
pub fn open(data: &str, backups: &[String]) -> Option<BackedUpRoomKey> {
    let data = object_of(data);
    let [ephemeral, mac, ciphertext] = ["ephemeral", "mac", "ciphertext"].map(|name| text(&data[name]));
    backups.iter().find_map(|secret| {
        let plain = BackupDecryptionKey::from_base64(secret).ok()?.decrypt_v1(ephemeral, mac, ciphertext).ok()?;
        serde_json::from_str(&Zeroizing::new(plain)).ok()
    })
}

/// Uploads the keys that are not in the backup yet. The public key comes from the secrets, never from the server.
/// Returns the server's refusal, because a full backup is reported but stops nothing else.
pub async fn upload(context: &Context, secrets: Option<&Secrets>) -> Result<Option<Error>> {
    let Some(secret) = secrets.and_then(|secrets| secrets.backups.first()) else { return Ok(None) };
    let (public_key, carrier) = (public_key_of(secret)?, room_id_of(CARRIER));
    loop {
        let batch = context.store.megolm_for_backup(KEYS_PER_REQUEST as u32)?;
        if batch.is_empty() {
            return Ok(None);
        }
        let mut keys = Vec::new();
        // No message needs a carrier.
        for key in batch.iter().filter(|key| key.room_id() != carrier) {
            keys.push(seal(key.clone(), &public_key).await?);
        }
        match store(&context.host, keys).await {
            Err(error) if error.is_refusal() => return Ok(Some(error)),
            other => other?,
        }
        batch.iter().try_for_each(|key| context.store.mark_backed_up(key))?;
    }
}

async fn store(host: &Host, keys: Vec<BackupKey>) -> Result<()> {
    if keys.is_empty() { Ok(()) } else { host.perform("keys.backup", json!({ "keys": keys })).await }
}

pub async fn fetch(host: &Host, sessions: &[&str]) -> Result<Vec<BackupKey>> {
    Ok(host.ask::<KeysRestored>("keys.restore", json!({ "sessions": sessions })).await?.keys)
}

/// Imports keys from the backup. `wanted` maps session IDs to chats.
pub async fn restore(olm: &Olm, wanted: BTreeMap<&str, &str>) -> Result<()> {
    let Some(secrets) = olm.context.secrets().filter(Secrets::has_recovery) else { return Ok(()) };
    for sessions in wanted.keys().copied().collect::<Vec<_>>().chunks(KEYS_PER_REQUEST) {
        let export = |BackupKey { session, data, .. }| {
            let (room, key) = (room_id_of(wanted.get(&*session)?), open(&data, &secrets.backups)?);
            Some(ExportedRoomKey::from_backed_up_room_key(room, session, key))
        };
        let keys = fetch(&olm.context.host, sessions).await?.into_iter().filter_map(export).collect();
        olm.machine.store().import_room_keys(keys, Some(VERSION), |_, _| ()).await?;
    }
    Ok(())
}

/// Returns all entries of the backup, and its limits.
pub async fn list(host: &Host) -> Result<KeysRestored> {
    let mut all: KeysRestored = host.ask("keys.restore", json!({ "list": true })).await?;
    while !all.next.is_empty() {
        let page: KeysRestored = host.ask("keys.restore", json!({ "list": true, "after": all.next })).await?;
        all.entries.extend(page.entries);
        all.next = page.next;
    }
    Ok(all)
}

/// Returns the backup keys that the secrets after a reset must inherit. The sealed secrets have a size limit, so a long
/// list is reduced to its newest key, but only after all of the backup has been encrypted for that key. If that fails,
/// the next reset tries again, because this one may be urgent.
pub async fn inherited_keys(host: &Host, mut backups: Vec<String>) -> Vec<String> {
    if backups.len() >= BACKUP_KEYS && encrypt_again(host, &backups[0], &backups[1..]).await.is_ok() {
        backups.truncate(1);
    }
    backups
}

async fn encrypt_again(host: &Host, newest: &str, older: &[String]) -> Result<()> {
    let public_key = public_key_of(newest)?;
    for entries in list(host).await?.entries.chunks(KEYS_PER_REQUEST) {
        let mut keys = Vec::new();
        for stored in fetch(host, &entries.iter().map(|entry| &*entry.session).collect::<Vec<_>>()).await? {
            let Some(key) = open(&stored.data, older) else { continue };
            // The crate needs a room, but the backup names none.
            let key = ExportedRoomKey::from_backed_up_room_key(room_id_of(""), stored.session.clone(), key);
            let Ok(key) = InboundGroupSession::from_export(&key) else { continue };
            keys.push(BackupKey { data: seal(key, &public_key).await?.data, ..stored });
        }
        store(host, keys).await?;
    }
    Ok(())
}
