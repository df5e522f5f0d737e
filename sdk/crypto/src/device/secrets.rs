//! A user's secrets: the cross-signing keys and, with a recovery key, the keys of the backup and the dehydrated device.
//! The server stores them sealed with the recovery key, as a compact JWE.
use super::format::user_id_of;
use crate::encoding::{
    Cipher, Key, NONCE_BYTES, from_base64url, key_from_base64url, random, random_text, to_base64url,
};
use crate::error::{Error, Result};
use crate::json::object_of;
use crate::wire::KeyDirectory;
use matrix_sdk_crypto::OlmMachine;
use matrix_sdk_crypto::store::types::BackupDecryptionKey;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use zeroize::Zeroizing;

const TAG_BYTES: usize = 16;

pub struct RecoveryKey(Key);

impl RecoveryKey {
    pub fn generate() -> Self {
        Self(Zeroizing::new(random()))
    }

    /// Ignores white space.
    pub fn parse(text: &str) -> Result<Self> {
        let key = key_from_base64url(&Zeroizing::new(text.replace(char::is_whitespace, "")));
        key.map(Self).ok_or_else(|| Error::invalid("a recovery key must be 32 bytes in base64url"))
    }

    pub fn text(&self) -> String {
        to_base64url(self.0.as_slice())
    }

    fn seal(&self, plain: &Value) -> String {
        let header = to_base64url(r#"{"alg":"dir","enc":"A256GCM"}"#);
        let sealed = Cipher::new(&self.0).seal(&header, Zeroizing::new(plain.to_string()).as_bytes());
        let (nonce, rest) = sealed.split_at(NONCE_BYTES);
        let (ciphertext, tag) = rest.split_at(rest.len() - TAG_BYTES);
        format!("{header}..{}", [nonce, ciphertext, tag].map(to_base64url).join("."))
    }

    fn open(&self, sealed: &str) -> Option<Secrets> {
        let [header, "", nonce, ciphertext, tag] = sealed.split('.').collect::<Vec<_>>()[..] else { return None };
        let algorithms = object_of(&String::from_utf8(from_base64url(header)?).ok()?);
        if algorithms["alg"] != "dir" || algorithms["enc"] != "A256GCM" {
            return None;
        }
        let parts = [from_base64url(nonce)?, from_base64url(ciphertext)?, from_base64url(tag)?];
        serde_json::from_slice(&Cipher::new(&self.0).open(header, &parts.concat())?).ok()
    }
}

#[derive(Clone, Default, Deserialize, Serialize)]
#[serde(default)]
pub struct Secrets {
    /// The public cross-signing keys, as the directory has them.
    pub identity: String,
    /// The private cross-signing keys.
    pub bundle: Value,
    /// The private backup keys, newest first. This and the later fields are set only with a recovery key.
    pub backups: Vec<String>,
    pub dehydration: String,
    /// The fields above, encrypted with the recovery key.
    pub sealed: Option<String>,
    /// The recovery key, on the device that generated it.
    pub generated: Option<String>,
}

impl Secrets {
    /// `old_backups` are the backup keys from before a reset.
    pub async fn create(user: &str, key: Option<&RecoveryKey>, old_backups: Vec<String>) -> Result<Self> {
        let machine = OlmMachine::new(&user_id_of(user), "bootstrap".into()).await;
        let keys = machine.bootstrap_cross_signing(true).await?.upload_signing_keys_req;
        let identity = json!({
            "master_key": keys.master_key,
            "self_signing_key": keys.self_signing_key,
            "user_signing_key": keys.user_signing_key,
        })
        .to_string();
        let bundle = json!(machine.store().export_secrets_bundle().await?);
        let Some(key) = key else { return Ok(Self { identity, bundle, ..Self::default() }) };
        let backups = [vec![BackupDecryptionKey::from_bytes(&random()).to_base64()], old_backups].concat();
        let dehydration = random_text::<32>();
        let plain = json!({ "identity": identity, "bundle": bundle, "backups": backups, "dehydration": dehydration });
        Ok(Self { identity, bundle, backups, dehydration, sealed: Some(key.seal(&plain)), generated: None })
    }

    /// A malformed key and a different key give the same error, because they have the same remedy.
    pub fn open(own: &KeyDirectory, key: Option<&RecoveryKey>) -> Result<Self> {
        let message = match key.and_then(|key| key.open(&own.sealed)) {
            Some(secrets) if secrets.identity == own.identity => {
                return Ok(Self { sealed: Some(own.sealed.clone()), ..secrets });
            }
            _ if own.has_recovery() => "this is not the user's current recovery key",
            _ => "the user has no recovery key",
        };
        Err(Error::new("wrong_recovery_key", message))
    }

    pub fn has_recovery(&self) -> bool {
        self.sealed.is_some()
    }
}

/// The part of the secrets that a notification's handler needs. It cannot sign or unlock a device.
#[derive(Deserialize, Serialize)]
pub struct PreviewKeys {
    pub backups: Vec<String>,
    pub dehydration: String,
}

impl PreviewKeys {
    pub fn text_of(secrets: Secrets) -> Option<String> {
        let Secrets { backups, dehydration, sealed, .. } = secrets;
        sealed.map(|_| to_base64url(json!(Self { backups, dehydration }).to_string()))
    }

    pub fn parse(text: &str) -> Result<Self> {
        let keys = from_base64url(text).and_then(|json| serde_json::from_slice(&json).ok());
        keys.ok_or_else(|| Error::invalid("keys: must come from the event preview_keys"))
    }
}
