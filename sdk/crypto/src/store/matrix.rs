//! The store of one `OlmMachine`. Its rows are in the folder `olm/DEVICE`, except for the Megolm keys.
//!
//! `matrix-sdk-sqlite` commits an Olm session, the keys that it has decrypted and the account separately, so a kill
//! between them would lose the keys. This store opens no transaction, and is part of the step's.
use super::Store;
use crate::error::Error;
use async_trait::async_trait;
use matrix_sdk_crypto::olm::{
    InboundGroupSession, OlmMessageHash, OutboundGroupSession, PrivateCrossSigningIdentity, SenderDataType, Session,
};
use matrix_sdk_crypto::store::CryptoStore;
use matrix_sdk_crypto::store::types::{
    BackupKeys, Changes, DehydratedDeviceKey, PendingChanges, RoomKeyCounts, RoomKeyWithheldEntry,
    RoomPendingKeyBundleDetails, RoomSettings, StoredRoomKeyBundleData,
};
use matrix_sdk_crypto::vodozemac::Curve25519PublicKey;
use matrix_sdk_crypto::{
    Account, CryptoStoreError, DeviceData, GossipRequest, SecretInfo, TrackedUser, UserIdentityData,
};
use ruma::events::secret::request::SecretName;
use ruma::{DeviceId, OwnedDeviceId, OwnedUserId, RoomId, TransactionId, UserId};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::collections::HashMap;
use zeroize::Zeroizing;

type Result<T> = crate::error::Result<T>;

pub fn folder_of(device: &str) -> String {
    format!("olm/{device}")
}

pub struct OlmStore {
    store: Store,
    folder: String,
    user: OwnedUserId,
    device: OwnedDeviceId,
    keeps_outbound: bool,
}

impl std::fmt::Debug for OlmStore {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.write_str(&self.folder)
    }
}

impl From<Error> for CryptoStoreError {
    fn from(error: Error) -> Self {
        Self::Backend(error.message.into())
    }
}

fn unused<T>() -> Result<T> {
    Err(Error::new("internal", "the key file does not implement this part of CryptoStore"))
}

impl OlmStore {
    /// Without `keeps_outbound`, no outbound Megolm session is stored, so a rollback cannot reuse a message key.
    pub fn open(store: Store, user: &UserId, device: &str, keeps_outbound: bool) -> Result<Self> {
        let folder = folder_of(device);
        if !keeps_outbound {
            store.remove_folder(&format!("{folder}/outbound"))?;
        }
        Ok(Self { store, folder, user: user.into(), device: device.into(), keeps_outbound })
    }

    fn get<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        self.store.get(&format!("{}/{name}", self.folder))
    }

    fn list<T: DeserializeOwned>(&self, folder: &str) -> Result<Vec<T>> {
        self.store.list(&format!("{}/{folder}", self.folder))
    }

    fn put(&self, name: &str, value: &impl Serialize) -> Result<()> {
        self.store.put(&format!("{}/{name}", self.folder), value)
    }

    fn remove(&self, name: &str) -> Result<()> {
        self.store.remove(&format!("{}/{name}", self.folder))
    }
}

/// The crate may ask for any sender key. Its slashes are replaced, so that a part of a key is no folder.
fn sessions_of(sender_key: &str) -> String {
    format!("session/{}", sender_key.replace('/', "_"))
}

#[async_trait]
impl CryptoStore for OlmStore {
    type Error = Error;

    async fn load_account(&self) -> Result<Option<Account>> {
        self.store.checked(self.get("account")?.map(Account::from_pickle).transpose())
    }

    async fn load_identity(&self) -> Result<Option<PrivateCrossSigningIdentity>> {
        self.store.checked(self.get("identity")?.map(PrivateCrossSigningIdentity::from_pickle).transpose())
    }

    async fn save_pending_changes(&self, changes: PendingChanges) -> Result<()> {
        changes.account.map_or(Ok(()), |account| self.put("account", &account.pickle()))
    }

    async fn save_changes(&self, changes: Changes) -> Result<()> {
        if let Some(identity) = changes.private_identity {
            self.put("identity", &identity.pickle().await)?;
        }
        for session in changes.sessions {
            let folder = sessions_of(&session.sender_key().to_base64());
            self.put(&format!("{folder}/{}", session.session_id()), &session.pickle().await)?;
        }
        for session in changes.outbound_group_sessions.iter().filter(|_| self.keeps_outbound) {
            self.put(&format!("outbound/{}", session.room_id()), &session.pickle().await)?;
        }
        for device in changes.devices.new.iter().chain(&changes.devices.changed) {
            self.put(&format!("device/{}/{}", device.user_id(), device.device_id()), device)?;
        }
        for device in &changes.devices.deleted {
            self.remove(&format!("device/{}/{}", device.user_id(), device.device_id()))?;
        }
        for identity in changes.identities.new.iter().chain(&changes.identities.changed) {
            self.put(&format!("user/{}", identity.user_id()), identity)?;
        }
        for request in changes.key_requests {
            self.put(&format!("request/{}", request.request_id), &request)?;
        }
        self.save_inbound_group_sessions(changes.inbound_group_sessions, None).await
    }

    async fn save_inbound_group_sessions(&self, keys: Vec<InboundGroupSession>, _: Option<&str>) -> Result<()> {
        for key in &keys {
            self.store.put_megolm(key).await?;
        }
        Ok(())
    }

    async fn get_sessions(&self, sender_key: &str) -> Result<Option<Vec<Session>>> {
        let pickles = self.list(&sessions_of(sender_key))?;
        if pickles.is_empty() {
            return Ok(None);
        }
        let own = self.get_own_device().await?;
        let restore = |pickle| self.store.checked(Session::from_pickle(own.as_device_keys().clone(), pickle));
        pickles.into_iter().map(restore).collect::<Result<_>>().map(Some)
    }

    async fn get_outbound_group_session(&self, room: &RoomId) -> Result<Option<OutboundGroupSession>> {
        let Some(pickle) = self.get(&format!("outbound/{room}"))? else { return Ok(None) };
        let keys = self.load_account().await?.ok_or_else(Error::stale_device)?.identity_keys();
        self.store.checked(OutboundGroupSession::from_pickle(self.device.clone(), keys.into(), pickle)).map(Some)
    }

    async fn get_inbound_group_session(&self, room: &RoomId, session: &str) -> Result<Option<InboundGroupSession>> {
        self.store.megolm(room, session)
    }

    async fn get_inbound_group_sessions_for_device_batch(
        &self,
        sender_key: Curve25519PublicKey,
        sender_type: SenderDataType,
        after: Option<String>,
        limit: usize,
    ) -> Result<Vec<InboundGroupSession>> {
        self.store.megolm_from(&sender_key.to_base64(), sender_type, &after.unwrap_or_default(), limit.try_into()?)
    }

    async fn load_tracked_users(&self) -> Result<Vec<TrackedUser>> {
        self.list("tracked")
    }

    async fn save_tracked_users(&self, users: &[(&UserId, bool)]) -> Result<()> {
        for &(user, dirty) in users {
            self.put(&format!("tracked/{user}"), &TrackedUser { user_id: user.into(), dirty })?;
        }
        Ok(())
    }

    async fn get_device(&self, user: &UserId, device: &DeviceId) -> Result<Option<DeviceData>> {
        self.get(&format!("device/{user}/{device}"))
    }

    async fn get_user_devices(&self, user: &UserId) -> Result<HashMap<OwnedDeviceId, DeviceData>> {
        let devices = self.list::<DeviceData>(&format!("device/{user}"))?;
        Ok(devices.into_iter().map(|device| (device.device_id().into(), device)).collect())
    }

    async fn get_own_device(&self) -> Result<DeviceData> {
        self.get_device(&self.user, &self.device).await?.ok_or_else(Error::stale_device)
    }

    async fn get_user_identity(&self, user: &UserId) -> Result<Option<UserIdentityData>> {
        self.get(&format!("user/{user}"))
    }

    async fn get_outgoing_secret_requests(&self, id: &TransactionId) -> Result<Option<GossipRequest>> {
        self.get(&format!("request/{id}"))
    }

    async fn get_secret_request_by_info(&self, info: &SecretInfo) -> Result<Option<GossipRequest>> {
        Ok(self.list::<GossipRequest>("request")?.into_iter().find(|request| request.info.as_key() == info.as_key()))
    }

    async fn get_unsent_secret_requests(&self) -> Result<Vec<GossipRequest>> {
        Ok(self.list::<GossipRequest>("request")?.into_iter().filter(|request| !request.sent_out).collect())
    }

    async fn delete_outgoing_secret_requests(&self, id: &TransactionId) -> Result<()> {
        self.remove(&format!("request/{id}"))
    }

    async fn get_custom_value(&self, key: &str) -> Result<Option<Vec<u8>>> {
        self.get(&format!("value/{key}"))
    }

    async fn set_custom_value(&self, key: &str, value: Vec<u8>) -> Result<()> {
        self.put(&format!("value/{key}"), &value)
    }

    async fn remove_custom_value(&self, key: &str) -> Result<()> {
        self.remove(&format!("value/{key}"))
    }

    // The crate reads the following, but parley never stores them.

    /// The hashes would grow without end. They only select the error for a replayed message, which never decrypts.
    async fn is_message_known(&self, _: &OlmMessageHash) -> Result<bool> {
        Ok(false)
    }

    async fn get_withheld_info(&self, _: &RoomId, _: &str) -> Result<Option<RoomKeyWithheldEntry>> {
        Ok(None)
    }

    async fn load_backup_keys(&self) -> Result<BackupKeys> {
        Ok(BackupKeys::default())
    }

    async fn get_room_settings(&self, _: &RoomId) -> Result<Option<RoomSettings>> {
        Ok(None)
    }

    // The following belong to features of the crate that parley does not call, such as its own backup.

    async fn get_inbound_group_sessions(&self) -> Result<Vec<InboundGroupSession>> {
        unused()
    }

    async fn get_inbound_group_sessions_by_room_id(&self, _: &RoomId) -> Result<Vec<InboundGroupSession>> {
        unused()
    }

    async fn inbound_group_session_counts(&self, _: Option<&str>) -> Result<RoomKeyCounts> {
        unused()
    }

    async fn inbound_group_sessions_for_backup(&self, _: &str, _: usize) -> Result<Vec<InboundGroupSession>> {
        unused()
    }

    async fn mark_inbound_group_sessions_as_backed_up(&self, _: &str, _: &[(&RoomId, &str)]) -> Result<()> {
        unused()
    }

    async fn reset_backup_state(&self) -> Result<()> {
        unused()
    }

    async fn get_withheld_sessions_by_room_id(&self, _: &RoomId) -> Result<Vec<RoomKeyWithheldEntry>> {
        unused()
    }

    async fn load_dehydrated_device_pickle_key(&self) -> Result<Option<DehydratedDeviceKey>> {
        unused()
    }

    async fn delete_dehydrated_device_pickle_key(&self) -> Result<()> {
        unused()
    }

    async fn get_secrets_from_inbox(&self, _: &SecretName) -> Result<Vec<Zeroizing<String>>> {
        unused()
    }

    async fn delete_secrets_from_inbox(&self, _: &SecretName) -> Result<()> {
        unused()
    }

    async fn get_received_room_key_bundle_data(
        &self,
        _: &RoomId,
        _: &UserId,
    ) -> Result<Option<StoredRoomKeyBundleData>> {
        unused()
    }

    async fn get_pending_key_bundle_details_for_room(&self, _: &RoomId) -> Result<Option<RoomPendingKeyBundleDetails>> {
        unused()
    }

    async fn get_all_rooms_pending_key_bundles(&self) -> Result<Vec<RoomPendingKeyBundleDetails>> {
        unused()
    }

    async fn has_downloaded_all_room_keys(&self, _: &RoomId) -> Result<bool> {
        unused()
    }

    async fn try_take_leased_lock(&self, _: u32, _: &str, _: &str) -> Result<Option<u64>> {
        unused()
    }

    async fn next_batch_token(&self) -> Result<Option<String>> {
        unused()
    }

    async fn close(&self) -> Result<()> {
        unused()
    }

    async fn reopen(&self) -> Result<()> {
        unused()
    }

    async fn get_size(&self) -> Result<Option<usize>> {
        unused()
    }
}
