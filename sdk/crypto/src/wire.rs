//! The server's responses, as far as the library reads them. See `proto/client.proto`. A `fixed64` is a string in JSON.
use serde::Deserialize;
use serde_json::Value;

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeyDirectories {
    pub epoch: Option<String>,
    pub members: Vec<KeyDirectory>,
    pub next: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeyDirectory {
    pub user: String,
    pub version: Option<String>,
    pub unchanged: bool,
    pub identity: String,
    pub devices: Vec<DeviceKeys>,
    pub sealed: String,
    pub era: Option<String>,
    pub evicted: bool,
}

impl KeyDirectory {
    pub fn device(&self, id: &str) -> Option<&DeviceKeys> {
        self.devices.iter().find(|device| device.id == id)
    }

    pub fn dehydrated(&self) -> Option<&DeviceKeys> {
        self.devices.iter().find(|device| device.is_dehydrated())
    }

    /// True if the user has a recovery key.
    pub fn has_recovery(&self) -> bool {
        !self.sealed.is_empty()
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct DeviceKeys {
    pub id: String,
    pub keys: String,
    pub dehydrated: String,
    pub counter: u64,
    pub waiting: usize,
    pub login: String,
    pub used_ms: u64,
}

impl DeviceKeys {
    pub fn is_dehydrated(&self) -> bool {
        !self.dehydrated.is_empty()
    }
}

#[derive(Clone, Default, Deserialize, Eq, Hash, PartialEq, serde::Serialize)]
#[serde(default)]
pub struct DeviceAddress {
    pub user: String,
    pub device: String,
}

impl DeviceAddress {
    pub fn new(user: &str, device: &str) -> Self {
        Self { user: user.into(), device: device.into() }
    }
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeysClaimed {
    pub keys: Vec<ClaimedKey>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct ClaimedKey {
    pub user: String,
    pub device: String,
    pub key: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeysSent {
    pub changed: Vec<String>,
    pub full: Vec<DeviceAddress>,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeysMailbox {
    pub messages: Vec<MailboxMessage>,
    pub last: Option<String>,
    pub count: u32,
    pub version: Option<String>,
    pub dehydrated_waiting: u32,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct MailboxMessage {
    pub sender: String,
    pub chat: String,
    pub body: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct KeysRestored {
    pub keys: Vec<BackupKey>,
    pub entries: Vec<BackupEntry>,
    pub next: String,
    pub max_keys: u32,
    pub max_bytes: u32,
}

#[derive(Default, Deserialize, serde::Serialize)]
#[serde(default)]
pub struct BackupKey {
    pub session: String,
    pub index: u32,
    pub data: String,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct BackupEntry {
    pub session: String,
    pub size: u32,
    pub stored_ms: u64,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct ChatList {
    pub chats: Vec<Summary>,
    pub has_more: bool,
    pub next_page_token: Option<String>,
    pub incomplete: bool,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Summary {
    pub chat: String,
    pub encrypted: bool,
    pub unavailable: bool,
    pub role: Option<String>,
    pub inbox_seq: u64,
    pub last: Place,
}

#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Place {
    pub seq: u64,
}

/// A page of history, or messages from the host's storage. They stay JSON, so that unknown fields pass through.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Page {
    pub messages: Vec<Value>,
    pub has_more: bool,
}
