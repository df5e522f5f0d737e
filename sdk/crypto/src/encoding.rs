//! Base64, randomness and AES-GCM, in the forms that several modules need.
use aes_gcm::aead::{Aead, Payload};
use aes_gcm::{Aes256Gcm, KeyInit};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use base64::{Engine, alphabet};
use zeroize::Zeroizing;

pub const NONCE_BYTES: usize = 12;

pub type Key = Zeroizing<[u8; 32]>;

const BASE64URL: GeneralPurpose = GeneralPurpose::new(
    &alphabet::URL_SAFE,
    GeneralPurposeConfig::new()
        .with_encode_padding(false)
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

pub fn to_base64url(bytes: impl AsRef<[u8]>) -> String {
    BASE64URL.encode(bytes)
}

pub fn from_base64url(text: &str) -> Option<Vec<u8>> {
    BASE64URL.decode(text).ok()
}

pub fn key_from_base64url(text: &str) -> Option<Key> {
    Zeroizing::new(from_base64url(text)?).as_slice().try_into().ok().map(Zeroizing::new)
}

pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the system provides no randomness");
    bytes
}

/// Returns `N` random bytes in base64url.
pub fn random_text<const N: usize>() -> String {
    to_base64url(random::<N>())
}

/// Returns a ULID for `client_msg_id`. The server needs no deduplication hash for a cold entry whose ID has its time.
pub fn new_message_id(server_time_ms: u64) -> String {
    const DIGITS: &[u8; 32] = b"0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    let time = (0..10).rev().map(|place| server_time_ms >> (5 * place));
    time.chain(random::<16>().map(u64::from)).map(|digit| char::from(DIGITS[(digit & 31) as usize])).collect()
}

pub struct Cipher(Aes256Gcm);

impl Cipher {
    pub fn new(key: &Key) -> Self {
        Self(Aes256Gcm::new((&**key).into()))
    }

    /// Returns a random nonce, the ciphertext and the tag. `context` is authenticated, but not included.
    pub fn seal(&self, context: &str, plain: &[u8]) -> Vec<u8> {
        let nonce = random::<NONCE_BYTES>();
        let sealed = self.0.encrypt(&nonce.into(), Payload { msg: plain, aad: context.as_bytes() });
        [&nonce[..], &sealed.expect("the plaintext is shorter than 64 GiB")].concat()
    }

    pub fn open(&self, context: &str, sealed: &[u8]) -> Option<Zeroizing<Vec<u8>>> {
        let (nonce, msg) = sealed.split_first_chunk::<NONCE_BYTES>()?;
        self.0.decrypt(&(*nonce).into(), Payload { msg, aad: context.as_bytes() }).ok().map(Zeroizing::new)
    }
}
