//! The life of a device: its registration, unlocking, replacement and removal.
use super::context::{Registration, State};
use super::directory::{fetch_own, update_own};
use super::olm::Olm;
use super::publication::Publication;
use super::{Context, Device, Options, Recovery, RecoveryKey, Secrets, backup};
use crate::encoding::random_text;
use crate::error::{Error, Result};
use crate::host::{Host, wall_ms};
use crate::store::Store;
use crate::wire::KeyDirectory;
use serde_json::json;
use std::rc::Rc;

/// Per user, without the dehydrated device.
const DEVICES_MAX: usize = 10;
/// The minimum time between two returns that evict another device.
const RETURN_MS: u64 = 3600 * 1000;

impl Device {
    /// Compares the device with the server. Continues as this device if that is safe, and otherwise replaces or locks
    /// it.
    pub async fn check(&mut self) -> Result<()> {
        self.needs_lookup = true;
        let own = fetch_own(&self.context.host).await?;
        self.open_interrupted(&own).await?;
        self.has_recovery = own.has_recovery();
        self.is_registered = self.is_intact(&own);
        self.review_secrets(&own)?;
        let State { secrets, next, .. } = self.context.state();
        match secrets {
            // A registration that timed out may still take effect.
            _ if own.identity.is_empty() => {
                self.register_user(&own, secrets.or(next.and_then(|next| next.secrets))).await?
            }
            None => self.unlock_with_provided_key(&own).await?,
            Some(secrets) if own.evicted => self.return_after_eviction(&own, secrets).await?,
            Some(secrets) if !self.is_registered => self.register(&own, Some(secrets)).await?,
            Some(_) => self.registered()?.olm.directory.load_if_changed(own).await?, // saves the sync a download
        }
        if self.is_registered {
            return Box::pin(self.exchange()).await;
        }
        self.report();
        Ok(())
    }

    fn is_intact(&self, own: &KeyDirectory) -> bool {
        let state = self.context.state();
        let listed = state.device.and_then(|id| own.device(&id));
        listed.is_some_and(|listed| listed.counter <= state.counter)
            && (state.era, &state.login) == (own.era.clone(), &self.context.login)
            && self.current.as_ref().is_some_and(|current| state.key.as_ref() == Some(&current.olm.key))
    }

    /// Opens a device that was published but not saved, so that its successor inherits the keys in its mailbox.
    async fn open_interrupted(&mut self, own: &KeyDirectory) -> Result<()> {
        let Some(published) = self.context.state().next.and_then(|next| own.device(&next.device)) else {
            return Ok(());
        };
        let olm = Olm::open(&published.id, &self.context).await?;
        if !published.keys.contains(&olm.key) {
            return Ok(());
        }
        self.context.save(|state| {
            (state.device, state.key) = (Some(olm.id.clone()), Some(olm.key.clone()));
            (state.era, state.ack) = (None, None);
        })?;
        self.adopt(olm);
        Ok(())
    }

    /// Forgets the secrets after a removal, or a reset on another device.
    pub(super) fn review_secrets(&self, own: &KeyDirectory) -> Result<()> {
        let State { device, era, secrets, next, .. } = self.context.state();
        let is_listed = own.devices.iter().any(|device| device.login == self.context.login);
        // A registration has succeeded, but its response was lost. An earlier attempt had another device ID.
        let has_succeeded = |next: &Registration| {
            let has_identity = next.secrets.as_ref().is_some_and(|secrets| secrets.identity == own.identity);
            own.device(&next.device).is_some() || (is_listed && has_identity)
        };
        if let Some(next) = next.filter(has_succeeded) {
            return self.context.save(|state| state.secrets = next.secrets);
        }
        // After a rollback, the server lists a later device of the same installation.
        let is_removed =
            !own.evicted && own.era == era && !is_listed && device.and_then(|id| own.device(&id)).is_none();
        if secrets.is_some_and(|secrets| is_removed || (!own.identity.is_empty() && own.identity != secrets.identity)) {
            self.context.save(|state| (state.secrets, state.next) = (None, None))?;
        }
        Ok(())
    }

    async fn register_user(&mut self, own: &KeyDirectory, known: Option<Secrets>) -> Result<()> {
        let secrets = match known {
            Some(secrets) => secrets,
            None => self.new_secrets(self.context.provided_key().await?).await?,
        };
        self.register(own, Some(secrets)).await
    }

    async fn unlock_with_provided_key(&mut self, own: &KeyDirectory) -> Result<()> {
        // A device that is removed while it runs must not undo that at once.
        if !own.has_recovery() || self.held_identity.as_ref() == Some(&own.identity) {
            return Ok(());
        }
        let Some(key) = self.context.provided_key().await? else { return Ok(()) };
        match Secrets::open(own, Some(&key)) {
            Ok(secrets) => self.register(own, Some(secrets)).await?,
            Err(error) => self.problem = Some(error),
        }
        Ok(())
    }

    /// The pause keeps eleven running devices from evicting each other without end. A directory with room needs none,
    /// as after a password reset, which evicts every device.
    async fn return_after_eviction(&mut self, own: &KeyDirectory, secrets: Secrets) -> Result<()> {
        if own.devices.iter().filter(|device| !device.is_dehydrated()).count() < DEVICES_MAX {
            return self.register(own, Some(secrets)).await;
        }
        let message = "the user has more than 10 active devices; log out on one, and restart this one";
        self.problem = Some(Error::new("evicted", message));
        if self.returned_ms.is_none_or(|time| wall_ms().abs_diff(time) >= RETURN_MS) {
            self.register(own, Some(secrets)).await?;
            self.returned_ms = Some(wall_ms());
        }
        Ok(())
    }

    /// Without `key`, generates a recovery key, unless recovery is disabled.
    pub(super) async fn new_secrets(&self, key: Option<RecoveryKey>) -> Result<Secrets> {
        let Context { host, user, recovery, .. } = &*self.context;
        let generated = (key.is_none() && *recovery != Recovery::Disabled).then(RecoveryKey::generate);
        let key = key.as_ref().or(generated.as_ref());
        let backups = self.context.secrets().filter(|_| key.is_some()).map(|old| old.backups).unwrap_or_default();
        let secrets = Box::pin(Secrets::create(user, key, backup::inherited_keys(host, backups).await)).await?;
        Ok(Secrets { generated: generated.map(|key| key.text()), ..secrets })
    }

    /// Becomes a new device. It inherits the Megolm keys, but no Olm state, which may have been used already. A device
    /// without `secrets` waits for approval.
    pub(super) async fn register(&mut self, own: &KeyDirectory, secrets: Option<Secrets>) -> Result<()> {
        let (context, State { device, key, .. }) = (self.context.clone(), self.context.state());
        context.store.remove_other_devices(device.as_deref())?;
        context.store.mark_none_backed_up()?; // the server may have lost them
        let mut olm = Olm::open(&random_text::<9>(), &context).await?;
        context.save(|state| state.next = Some(Registration { device: olm.id.clone(), secrets: secrets.clone() }))?;
        if let Some(secrets) = &secrets {
            olm.import_secrets(secrets).await?;
        }
        let publication = Publication {
            expected: &own.identity,
            secrets: secrets.as_ref(),
            device: Some(olm.first_upload().await?),
            predecessor: self.current.as_mut().map(|old| &mut old.olm).filter(|old| key.as_ref() == Some(&old.key)),
        };
        Box::pin(publication.publish(&mut olm)).await?;
        (self.is_registered, self.problem) = (true, None);
        self.has_recovery = secrets.as_ref().is_some_and(Secrets::has_recovery);
        let (user, login, era) = (context.user.clone(), context.login.clone(), own.era.clone());
        let (device, key) = (Some(olm.id.clone()), Some(olm.key.clone()));
        context.save(|state| *state = State { user, login, era, device, key, secrets, ..State::default() })?;
        context.store.remove_other_devices(Some(&olm.id))?;
        self.adopt(olm);
        Ok(())
    }
}

/// Publishes an identity whose only device is the dehydrated one. Returns false if the user has an identity.
pub async fn provision(host: &Host, user: &str, key: &RecoveryKey) -> Result<bool> {
    let own = fetch_own(host).await?;
    if own.user != user {
        return Err(Error::new("wrong_user", format!("the token is for {}, not for {user}", own.user)));
    }
    if !own.identity.is_empty() {
        return Ok(false);
    }
    let options =
        Options { user: user.into(), login: String::new(), recovery: Recovery::Provided, keeps_sessions: false };
    let mut olm = Olm::open("provision", &Rc::new(Context::new(host, Store::in_memory(), options)?)).await?;
    let secrets = Secrets::create(user, Some(key), Vec::new()).await?;
    olm.import_secrets(&secrets).await?;
    match (Publication { secrets: Some(&secrets), ..Publication::default() }).publish(&mut olm).await {
        Err(error) if error.is("stale_device") => Ok(false),
        result => result.map(|()| true),
    }
}

/// Removes an installation's device from the user's directory. It would otherwise receive keys, and take the place of a
/// device that is in use.
pub async fn log_out(host: &Host, login: &str) -> Result<()> {
    update_own(host, async |own, _| {
        let remove: Vec<_> =
            own.devices.iter().filter(|device| device.login == login).map(|device| &device.id).collect();
        Ok((!remove.is_empty()).then(|| json!({ "remove": remove })))
    })
    .await
}
