//! Encrypts and decrypts files. Each file has its own key, which travels in the message's payload. A file is given by
//! the paths `from` and `to`, or as base64 in `data`.
use crate::calls::Arguments;
use crate::error::{Error, Result};
use crate::json::patch;
use aes_gcm::aes::Aes256;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use ctr::Ctr128BE;
use ctr::cipher::{KeyIvInit, StreamCipher};
use matrix_sdk_crypto::{AttachmentDecryptor, AttachmentEncryptor, MediaEncryptionInfo};
use ruma::events::room::{EncryptedFileHash, EncryptedFileHashAlgorithm, EncryptedFileInfo};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};
use std::collections::VecDeque;
use std::fs::{self, File};
use std::io::{self, Cursor, Read, Seek};

/// A browser decrypts a file in memory, and refuses a larger one.
const FILE_BYTES: u64 = 25 * 1024 * 1024;
const PART_BYTES: u64 = 256 * 1024;

pub fn encrypt(args: &Arguments) -> Result<Value> {
    let (mut source, size) = open_source(args)?;
    if size > FILE_BYTES {
        let message = format!("the file has {size} bytes; the limit in an encrypted chat is {FILE_BYTES}");
        return Err(Error::new("too_big", message).with_code(102));
    }
    let mut reader = AttachmentEncryptor::new(&mut source);
    let result = write_result(args, &mut reader)?;
    Ok(patch(result, json!({ "key": serde_json::to_string(&reader.finish())? })))
}

pub fn decrypt(args: &Arguments) -> Result<Value> {
    let (mut source, _) = open_source(args)?;
    let key = serde_json::from_str(args.text("key")?).map_err(|error| undecryptable(&error))?;
    write_result(args, &mut AttachmentDecryptor::new(&mut source, key).map_err(|error| undecryptable(&error))?)
}

/// Decrypts a file in parts, so that neither the disk nor the memory holds its whole plaintext.
pub struct Reader {
    file: File,
    cipher: Ctr128BE<Aes256>,
    /// Has seen the parts that `read` has returned.
    hasher: Sha256,
    /// For each unread part, the hash of the file up to its end. The file may change after `open` has checked it.
    checkpoints: VecDeque<[u8; 32]>,
}

impl Reader {
    /// Checks the hash of the whole file.
    pub fn open(args: &Arguments) -> Result<Self> {
        let key: MediaEncryptionInfo =
            serde_json::from_str(args.text("key")?).map_err(|error| undecryptable(&error))?;
        let (EncryptedFileInfo::V2(secret), Some(EncryptedFileHash::Sha256(expected))) =
            (&key.encryption_info, key.hashes.get(&EncryptedFileHashAlgorithm::Sha256))
        else {
            return Err(undecryptable(&"its key has an unknown version, or no SHA-256 hash"));
        };
        let mut file = File::open(args.text("from")?).map_err(error_of)?;
        let (mut hasher, mut checkpoints) = (Sha256::new(), VecDeque::new());
        for _ in 0..file.metadata().map_err(error_of)?.len().div_ceil(PART_BYTES) {
            hasher.update(read_part(&file)?);
            checkpoints.push_back(hash_of(&hasher));
        }
        if hash_of(&hasher) != *expected.as_inner() {
            return Err(undecryptable(&"its hash is wrong"));
        }
        file.rewind().map_err(error_of)?;
        let cipher = Ctr128BE::new(secret.k.as_inner().into(), secret.iv.as_inner().into());
        Ok(Self { file, cipher, hasher: Sha256::new(), checkpoints })
    }

    /// Returns the next part, which is empty at the end. Drop the reader after an error.
    pub fn read(&mut self) -> Result<Value> {
        let Some(checkpoint) = self.checkpoints.pop_front() else { return Ok(json!({ "data": "" })) };
        let mut part = read_part(&self.file)?;
        self.hasher.update(&part);
        if hash_of(&self.hasher) != checkpoint {
            return Err(undecryptable(&"it has changed since its hash was checked"));
        }
        self.cipher.apply_keystream(&mut part);
        Ok(json!({ "data": STANDARD.encode(part) }))
    }
}

fn read_part(file: &File) -> Result<Vec<u8>> {
    let mut part = Vec::with_capacity(PART_BYTES as usize);
    file.take(PART_BYTES).read_to_end(&mut part).map_err(error_of)?;
    Ok(part)
}

fn hash_of(hasher: &Sha256) -> [u8; 32] {
    hasher.clone().finalize().into()
}

fn undecryptable(cause: &dyn std::fmt::Display) -> Error {
    Error::invalid(format!("cannot decrypt the file: {cause}"))
}

/// The system never reports `Other`, but the crate does when the last read finds a wrong hash.
fn error_of(cause: io::Error) -> Error {
    match cause.kind() {
        io::ErrorKind::Other => undecryptable(&cause),
        _ => Error::new("storage", format!("cannot read or write the file: {cause}")),
    }
}

fn open_source(args: &Arguments) -> Result<(Box<dyn Read>, u64)> {
    if let Some(data) = args.optional_text("data")? {
        let bytes = STANDARD.decode(data).map_err(|error| Error::invalid(format!("data: {error}")))?;
        let size = bytes.len() as u64;
        return Ok((Box::new(Cursor::new(bytes)), size));
    }
    let file = File::open(args.text("from")?).map_err(error_of)?;
    let size = file.metadata().map_err(error_of)?.len();
    Ok((Box::new(file), size))
}

/// The file at `to` appears only when it is complete and checked.
fn write_result(args: &Arguments, reader: &mut dyn Read) -> Result<Value> {
    if args.optional_text("data")?.is_some() {
        let mut bytes = Vec::new();
        io::copy(reader, &mut bytes).map_err(error_of)?;
        return Ok(json!({ "size": bytes.len(), "data": STANDARD.encode(bytes) }));
    }
    let target = args.text("to")?;
    let draft = format!("{target}.part");
    let mut write = || {
        let mut file = File::create(&draft)?;
        let size = io::copy(reader, &mut file)?;
        file.sync_all()?;
        fs::rename(&draft, target).map(|()| json!({ "size": size }))
    };
    write().inspect_err(|_| drop(fs::remove_file(&draft))).map_err(error_of)
}
