//! The methods with which an application manages the user's keys and devices.
use super::directory::{fetch_own, update_own};
use super::identities::{self, Identity};
use super::olm::Olm;
use super::publication::clears_backup;
use super::{Device, RecoveryKey, Secrets};
use crate::error::{Error, Result};
use crate::wire::DeviceKeys;
use serde_json::{Value, json};

impl Device {
    pub async fn unlock(&mut self, key: &str) -> Result<()> {
        let own = fetch_own(&self.context.host).await?;
        let secrets = Secrets::open(&own, RecoveryKey::parse(key).ok().as_ref())?;
        if !self.is_registered || self.context.secrets().is_none_or(|held| held.identity != own.identity) {
            self.register(&own, Some(secrets)).await?;
        }
        self.sync().await
    }

    /// Returns the new recovery key. `report_loss` runs before the backup and the dehydrated device are deleted.
    pub async fn reset(&mut self, key: Option<RecoveryKey>, report_loss: impl AsyncFnOnce()) -> Result<Option<String>> {
        let own = fetch_own(&self.context.host).await?;
        self.review_secrets(&own)?;
        let given = key.as_ref().map(RecoveryKey::text);
        let secrets = self.new_secrets(key).await?;
        if clears_backup(&own, self.context.secrets().as_ref(), &secrets) {
            report_loss().await;
        }
        let key = given.or_else(|| secrets.generated.clone());
        self.register(&own, Some(secrets)).await?;
        self.sync().await?;
        Ok(key)
    }

    pub async fn devices(&mut self) -> Result<Vec<Value>> {
        let (own, this) = ([fetch_own(&self.context.host).await?], self.context.state().device);
        self.with_directory(async |olm| {
            olm.directory.load(&own, None).await?;
            let known = olm.machine.get_user_devices(olm.machine.user_id(), None).await?;
            let describe = |DeviceKeys { id, used_ms, .. }: &DeviceKeys| {
                let approved = known.get(id.as_str().into()).is_some_and(|device| device.is_cross_signed_by_owner());
                json!({ "id": id, "used_ms": used_ms, "current": this.as_ref() == Some(id), "approved": approved })
            };
            Ok(own[0].devices.iter().filter(|device| !device.is_dehydrated()).map(describe).collect())
        })
        .await
    }

    pub async fn remove_device(&mut self, id: &str) -> Result<()> {
        // A device that is not listed may have been evicted, and must not come back either.
        update_own(&self.context.host, async |own, _| {
            Ok((!own.device(id).is_some_and(DeviceKeys::is_dehydrated)).then(|| json!({ "remove": [id] })))
        })
        .await?;
        self.refresh(None); // the chats' epochs may not have changed yet
        self.check().await
    }

    pub async fn request_approval(&mut self) -> Result<String> {
        let own = fetch_own(&self.context.host).await?;
        if self.context.has_secrets() {
            return Err(Error::invalid("this device is already unlocked"));
        }
        if own.has_recovery() {
            return Err(Error::invalid("the user has a recovery key; call unlock()"));
        }
        if !self.is_registered {
            self.register(&own, None).await?;
        }
        self.sync().await?;
        let current = self.registered()?;
        current.approvals.request(&mut current.olm).await
    }

    pub async fn answer_approval(&mut self, id: &str, accept: bool) -> Result<()> {
        let current = self.registered()?;
        current.approvals.answer(&mut current.olm, id, accept).await?;
        self.sync().await
    }

    /// `chats` are the chats that the user may be in.
    pub async fn identity(&mut self, user: &str, chats: &[String]) -> Result<Identity> {
        self.with_directory(async |Olm { directory, context, .. }| {
            directory.forget(user)?;
            if user == context.user {
                directory.load_own(None).await?;
            }
            for chat in chats {
                if directory.version_of(user).is_none() {
                    directory.query_senders(vec![(chat, user)]).await?;
                }
            }
            identities::get(context, user)
        })
        .await
    }

    pub async fn verify(&mut self, user: &str, chats: &[String], identity: &str) -> Result<()> {
        let pin = self.identity(user, chats).await?;
        if pin.identity != identity {
            return Err(Error::new("conflict", format!("this is not the current identity of {user}")));
        }
        self.context.host.emit("resume", json!({}));
        identities::put(&self.context, &Identity { verified: true, changed: false, ..pin })
    }

    /// Public keys need a machine to check their signatures. A device that was never unlocked uses a temporary one,
    /// which the next registration deletes.
    async fn with_directory<T>(&mut self, read: impl AsyncFnOnce(&mut Olm) -> Result<T>) -> Result<T> {
        match &mut self.current {
            Some(current) => read(&mut current.olm).await,
            None => read(&mut Olm::open("temporary", &self.context).await?).await,
        }
    }
}
