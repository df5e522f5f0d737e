//! End-to-end encryption for parley's phone and Python SDKs: a port of `web/client/encryption` behind four C functions.
//!
//! ```text
//! ffi -> library -> calls -> messages, cleaner -> keyring -> device -> store
//!                         -> files, preview
//! ```
//!
//! Each of them reaches the server, the application and the clock through `host`. For the design, see
//! `docs/internals/encryption-library.md`.
#![recursion_limit = "256"] // for the nested futures of matrix-sdk-crypto

mod backoff;
mod calls;
mod cleaner;
mod device;
mod encoding;
mod error;
#[allow(unsafe_code)]
mod ffi;
mod files;
mod host;
mod json;
mod keyring;
mod library;
mod messages;
mod preview;
mod store;
mod wire;
