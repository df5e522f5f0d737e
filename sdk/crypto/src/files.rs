//! Encrypts and decrypts files. Each file has its own key, which travels in the message's payload. A file is given by
//! the paths `from` and `to`, or as base64 in `data`.
use crate::calls::Arguments;
use crate::error::{Error, Result};
use crate::json::patch;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use matrix_sdk_crypto::{AttachmentDecryptor, AttachmentEncryptor};
use serde_json::{Value, json};
use std::fs::{self, File};
use std::io::{self, Cursor, Read};

/// A browser decrypts a file in memory, and refuses a larger one.
const FILE_BYTES: u64 = 25 * 1024 * 1024;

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

fn undecryptable(cause: &dyn std::error::Error) -> Error {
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
