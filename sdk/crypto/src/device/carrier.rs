//! The format of Megolm keys that are sent after their messages. The crate shares a session only from its current
//! index, so these keys are exported instead. They are encrypted with a single-use Megolm session, the carrier, because
//! a dehydrated device discards everything in an Olm message except a new session's key.
use super::format::{CARRIER, PROBE, open_event, open_with, room_id_of, seal_event};
use super::mailbox::Received;
use super::olm::{Addressed, Olm, messages_of};
use crate::error::Result;
use crate::json::{cast, list, text};
use matrix_sdk_crypto::olm::ExportedRoomKey;
use matrix_sdk_crypto::vodozemac::megolm::{InboundGroupSession, SessionConfig};
use matrix_sdk_crypto::{EncryptionSettings, OlmMachine};
use serde_json::{Value, json};

const PROOF: &str = "parley.proof";
/// A to-device message has at most 8,192 bytes.
const KEYS_PER_MESSAGE: usize = 3;

/// An exported key has no signature, and a forged one would displace the real one. The proof is a message of the
/// session that names its owner. Only the owner can write it, and only the real key decrypts it.
pub async fn create_proof(olm: &Olm, chat: &str) -> Result<String> {
    seal_event(&olm.machine, chat, PROOF, &json!({ "from": olm.context.user })).await
}

/// Returns the devices that have room and an Olm session. Without this test, each futile attempt would leave a carrier
/// in the store and a gap in the Olm session. Returns nothing if all mailboxes are full.
pub async fn reachable(olm: &Olm, chat: &str, user: &str, devices: &[String]) -> Result<Option<Vec<String>>> {
    let probes = devices.iter().map(|device| Addressed::new(user, device, PROBE, json!({})));
    let stored = olm.post(Some(chat), probes.collect()).await?.stored;
    if stored.is_empty() {
        return Ok(devices.is_empty().then(Vec::new));
    }
    olm.connect(Some(chat), &[user.into()]).await?;
    let mut found = Vec::new();
    for Addressed { to, .. } in stored {
        if olm.encrypt(&to, PROBE).await?.is_some() {
            found.push(to.device);
        }
    }
    Ok(Some(found))
}

/// Sends keys, each as `{proof, key}`, to reachable devices. Returns the devices that have stored all of them.
pub async fn send_keys(olm: &Olm, chat: &str, user: &str, devices: &[String], keys: &[Value]) -> Result<Vec<String>> {
    let (room, members) = (room_id_of(CARRIER), [user.to_owned()]);
    olm.machine.discard_room_key(&room).await?;
    let requests = olm.share(&room, &members, EncryptionSettings::default()).await?;
    let mut parcels = Vec::new();
    for some in keys.chunks(KEYS_PER_MESSAGE) {
        parcels.push(json!({ "body": seal_event(&olm.machine, CARRIER, CARRIER, &json!({ "keys": some })).await? }));
    }
    let mut reached = Vec::new();
    let carriers = requests.iter().flat_map(|request| messages_of(request, &members));
    for carrier in carriers.filter(|carrier| devices.contains(&carrier.to.device)) {
        let device = carrier.to.device.clone();
        let messages = parcels.iter().map(|parcel| Addressed::new(user, &device, CARRIER, parcel.clone()));
        let posted = olm.post(Some(chat), [carrier].into_iter().chain(messages).collect()).await?;
        if !posted.stored.is_empty() && !posted.is_stale {
            reached.push(device);
        }
    }
    Ok(reached)
}

/// Imports the keys on a mailbox page. The crate must have processed the page, which also has the carriers.
pub async fn receive_keys(machine: &OlmMachine, messages: &[Received]) -> Result<()> {
    for message in messages.iter().filter(|message| message.kind == CARRIER) {
        if let Ok(parcel) = open_event(machine, CARRIER, &message.sender, text(&message.content["body"]), CARRIER).await
        {
            machine.store().import_exported_room_keys(proven_keys(message, &parcel.content), |_, _| ()).await?;
        }
    }
    Ok(())
}

/// Returns the keys of a decrypted parcel that belong to the sender and the chat of its mailbox message.
pub fn proven_keys(message: &Received, parcel: &Value) -> Vec<ExportedRoomKey> {
    let proven = |one: &Value| {
        let key = ExportedRoomKey { forwarding_curve25519_key_chain: Vec::new(), ..cast(&one["key"]).ok()? };
        let mut session = InboundGroupSession::import(&key.session_key, SessionConfig::version_1());
        let proof = open_with(&mut session, &message.chat, text(&one["proof"]), PROOF).ok()?;
        // The crate does not check that the ID is the session's public key.
        let is_named = key.session_id == session.session_id() && key.room_id == room_id_of(&message.chat);
        (is_named && proof["from"] == message.sender).then_some(key)
    };
    list(&parcel["keys"]).iter().take(KEYS_PER_MESSAGE).filter_map(proven).collect()
}
