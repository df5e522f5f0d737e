//! The plaintext inside an encrypted message. The server cannot validate it, so both ends do. Its names are in camel
//! case, unlike those of the entries and requests.
use crate::json::{list, patch, text};
use serde_json::{Map, Value, json};

/// The host's JSON must be able to hold the metadata a few levels down, within the parser's limit of 128.
const METADATA_DEPTH: u32 = 100;

#[derive(Clone, Copy)]
enum Kind {
    Text,
    Flag,
    /// A number that every SDK can represent.
    Count(u64),
    Metadata,
}

const LARGE: Kind = Kind::Count((1 << 53) - 1);
const PIXELS: Kind = Kind::Count(i32::MAX as u64);

/// A field's name in an entry, its name in a payload, and its type.
type Field = (&'static str, &'static str, Kind);

const CONTENT: &[Field] = &[
    ("body", "body", Kind::Text),
    ("content_type", "contentType", Kind::Text),
    ("metadata", "metadata", Kind::Metadata),
];
const FORWARDED: &[Field] = &[
    ("sender", "sender", Kind::Text),
    ("sender_name", "senderName", Kind::Text),
    ("sender_alias", "senderAlias", Kind::Flag),
    ("via", "via", Kind::Text),
    ("ts_ms", "tsMs", LARGE),
];
const FILE: &[Field] = &[
    ("ref", "ref", Kind::Text),
    ("key", "key", Kind::Text),
    ("name", "name", Kind::Text),
    ("content_type", "contentType", Kind::Text),
    ("size", "size", LARGE),
    ("width", "width", PIXELS),
    ("height", "height", PIXELS),
    ("preview", "preview", Kind::Flag),
];

#[derive(Clone, Copy)]
enum Form {
    Entry,
    Payload,
}

impl Form {
    fn name(self, in_entry: &'static str, in_payload: &'static str) -> &'static str {
        match self {
            Self::Entry => in_entry,
            Self::Payload => in_payload,
        }
    }
}

fn is_shallow(value: &Value, depth: u32) -> bool {
    match value {
        Value::Array(items) => depth > 0 && items.iter().all(|item| is_shallow(item, depth - 1)),
        Value::Object(fields) => depth > 0 && fields.values().all(|field| is_shallow(field, depth - 1)),
        _ => true,
    }
}

/// Returns the listed fields that have the right type and, as in the protocol, are not empty.
fn pick(source: &Value, fields: &[Field], from: Form, to: Form) -> Value {
    let mut picked = Map::new();
    for &(in_entry, in_payload, kind) in fields {
        let value = &source[from.name(in_entry, in_payload)];
        let is_valid = match kind {
            Kind::Text => !text(value).is_empty(),
            Kind::Flag => *value == true,
            Kind::Count(max) => value.as_u64().is_some_and(|count| (1..=max).contains(&count)),
            Kind::Metadata => {
                value.as_object().is_some_and(|keys| !keys.is_empty()) && is_shallow(value, METADATA_DEPTH)
            }
        };
        if is_valid {
            picked.insert(to.name(in_entry, in_payload).into(), value.clone());
        }
    }
    picked.into()
}

fn convert(source: &Value, from: Form, to: Form) -> Value {
    let files = list(&source[from.name("attachments", "files")]).iter().map(|file| pick(file, FILE, from, to));
    let files: Vec<_> = files.filter(|file| file.get("ref").is_some()).collect();
    let forwarded = source["forwarded"].is_object().then(|| pick(&source["forwarded"], FORWARDED, from, to));
    let files = (!files.is_empty()).then_some(files);
    patch(pick(source, CONTENT, from, to), json!({ to.name("attachments", "files"): files, "forwarded": forwarded }))
}

/// Returns the fields of a message that are encrypted.
pub fn content_of(message: &Value) -> Value {
    convert(message, Form::Entry, Form::Entry)
}

/// `binding` has `from`, and `id` or `seq`.
pub fn payload_of(message: &Value, binding: Value) -> Value {
    patch(convert(message, Form::Entry, Form::Payload), binding)
}

/// Returns the content, or nothing if the payload names another entry. Megolm accepts a copied ciphertext.
pub fn open(payload: &Value, entry: &Value) -> Option<Value> {
    let is_edit = entry["kind"] == "edited";
    let is_bound = if payload["seq"].is_null() || payload["seq"] == 0 {
        !is_edit && !text(&payload["id"]).is_empty() && payload["id"] == entry["client_msg_id"]
    } else {
        payload["seq"] == entry[if is_edit { "ref_seq" } else { "seq" }]
    };
    let content = || patch(json!({ "content_type": "text/plain" }), convert(payload, Form::Payload, Form::Entry));
    (is_bound && payload["from"] == text(&entry["sender"])).then(content)
}
