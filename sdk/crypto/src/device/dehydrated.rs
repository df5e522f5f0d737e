//! The dehydrated device, which receives keys while the user has no other device.
use super::format::upload_of;
use super::mailbox::Owner;
use super::olm::Olm;
use super::secrets::Secrets;
use crate::encoding::from_base64url;
use crate::error::Result;
use crate::json::{object_of, patch, raw};
use crate::wire::KeyDirectory;
use matrix_sdk_crypto::dehydrated_devices::RehydratedDevice;
use matrix_sdk_crypto::store::types::DehydratedDeviceKey;
use serde_json::{Value, json};

fn key_of(secrets: &Secrets) -> Result<DehydratedDeviceKey> {
    Ok(DehydratedDeviceKey::from_slice(&from_base64url(&secrets.dehydration).unwrap_or_default())?)
}

/// Creates a dehydrated device, for `keys.set`.
pub async fn create(olm: &Olm, secrets: &Secrets) -> Result<Value> {
    let device = olm.machine.dehydrated_devices().create().await?;
    let upload = device.keys_for_upload(String::new(), &key_of(secrets)?).await?;
    let (keys, dehydrated) = (upload.device_keys.json().get(), upload.device_data.json().get());
    let fields = json!({ "id": upload.device_id, "keys": keys, "dehydrated": dehydrated });
    Ok(patch(fields, upload_of(&upload.one_time_keys, &upload.fallback_keys)))
}

/// Reads the dehydrated device's keys. A repeated read takes only the newer messages, so that a login can catch up with
/// busy chats.
#[derive(Default)]
pub struct Drain {
    id: String,
    device: Option<RehydratedDevice>,
    last: Option<String>,
}

impl Drain {
    /// Returns `drained` for `keys.set`.
    pub async fn read(&mut self, olm: &mut Olm, secrets: &Secrets, own: &KeyDirectory) -> Result<Option<String>> {
        let Some(listed) = own.dehydrated() else { return Ok(None) };
        if self.id != listed.id {
            let (devices, data) = (olm.machine.dehydrated_devices(), raw(&object_of(&listed.dehydrated))?);
            let device = Box::pin(devices.rehydrate(&key_of(secrets)?, listed.id.as_str().into(), data)).await.ok();
            *self = Self { id: listed.id.clone(), device, last: None };
        }
        let owner = self.device.as_ref().map_or(Owner::Damaged, Owner::Dehydrated);
        self.last = olm.peek(&self.id, owner, self.last.clone()).await?;
        Ok(self.last.clone())
    }
}
