//! Reads untrusted JSON. As in the protocol, a field that is absent or has the wrong type counts as empty.
use crate::error::Result;
use ruma::serde::Raw;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

pub fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns an empty object for anything but an object.
pub fn object_of(text: &str) -> Value {
    Value::Object(serde_json::from_str::<Map<_, _>>(text).unwrap_or_default())
}

/// Converts through text, because some of the crates' types borrow from their input.
pub fn cast<T: DeserializeOwned>(value: &Value) -> Result<T> {
    Ok(serde_json::from_str(&value.to_string())?)
}

pub fn raw<T>(value: &impl Serialize) -> Result<Raw<T>> {
    Ok(Raw::from_json(serde_json::value::to_raw_value(value)?))
}

/// Sets the fields of `changes` in an object, and removes those that are null.
pub fn patch(mut object: Value, changes: Value) -> Value {
    if let (Value::Object(fields), Value::Object(changes)) = (&mut object, changes) {
        for (name, value) in changes {
            match value {
                Value::Null => fields.remove(&name),
                value => fields.insert(name, value),
            };
        }
    }
    object
}

/// Removes the fields that are null, at any depth.
pub fn remove_nulls(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(remove_nulls),
        Value::Object(fields) => {
            fields.retain(|_, field| !field.is_null());
            fields.values_mut().for_each(remove_nulls);
        }
        _ => (),
    }
}

/// Parses the host's JSON. The strings of Dart, Kotlin and JavaScript can have unpaired surrogates, which become
/// U+FFFD.
pub fn parse_lossy<T: DeserializeOwned>(json: &str) -> serde_json::Result<T> {
    serde_json::from_str(json).or_else(|_| serde_json::from_str(&without_lone_surrogates(json)))
}

/// The parser reserves a name, and rejects all JSON in which an object starts with it. Any user can put that name into
/// metadata.
pub fn without_reserved_names(json: &str) -> String {
    json.replace("\"$serde_json::private::", "\"\u{fffd}serde_json::private::")
}

fn without_lone_surrogates(json: &str) -> String {
    const ESCAPE: usize = r"\ud800".len();
    let unit_of = |text: &str| u16::from_str_radix(text.strip_prefix(r"\u")?.get(..4)?, 16).ok();
    let (mut clean, mut rest) = (String::with_capacity(json.len()), json);
    while let Some(start) = rest.find('\\') {
        clean.push_str(&rest[..start]);
        rest = &rest[start..];
        let (length, replacement) = match (unit_of(rest), rest.get(ESCAPE..).and_then(unit_of)) {
            (Some(0xd800..0xdc00), Some(0xdc00..0xe000)) => (2 * ESCAPE, None),
            (Some(0xd800..0xe000), _) => (ESCAPE, Some("\u{fffd}")),
            _ if rest.starts_with(r"\\") => (2, None),
            _ => (1, None),
        };
        clean.push_str(replacement.unwrap_or(&rest[..length]));
        rest = &rest[length..];
    }
    clean + rest
}
