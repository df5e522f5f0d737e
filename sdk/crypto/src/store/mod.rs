//! The key file: a SQLite database whose values are encrypted with the store key. The library wraps each step in one
//! transaction.
//!
//! `matrix-sdk-crypto` ignores some errors of its store, and continues. So any failure closes the database, which
//! undoes the step and fails its commit.
mod file;
mod matrix;
mod megolm;

use crate::encoding::Cipher;
use crate::error::{Error, Result};
pub use file::{Location, erase, exists};
pub use matrix::{OlmStore, folder_of};
use ruma::OwnedRoomId;
use rusqlite::{Connection, ErrorCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use zeroize::Zeroizing;

const EIO: i32 = 5;
const ENXIO: i32 = 6;

type Plain = Zeroizing<Vec<u8>>;

#[derive(Clone)]
pub struct Store(Arc<(Cipher, Mutex<State>)>);

struct State {
    connection: std::result::Result<Connection, Failure>,
    /// The Megolm sessions that were written since `take_arrivals`.
    arrivals: Vec<(OwnedRoomId, String)>,
}

#[derive(Clone)]
struct Failure {
    message: String,
    /// Opening the file again would not help.
    is_damage: bool,
}

type Attempt<T> = std::result::Result<T, Failure>;

impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Self {
        // SQLite also reports a read that has failed with EIO or ENXIO as corruption. Only `errno` tells them apart.
        let cause = std::io::Error::last_os_error();
        let is_corrupt =
            matches!(error.sqlite_error_code(), Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase));
        if is_corrupt && matches!(cause.raw_os_error(), Some(EIO | ENXIO)) {
            return Self { message: cause.to_string(), is_damage: false };
        }
        let is_damage =
            is_corrupt || matches!(error, rusqlite::Error::InvalidColumnType(..) | rusqlite::Error::Utf8Error(..));
        Self { message: error.to_string(), is_damage }
    }
}

impl Store {
    fn new(cipher: Cipher, connection: Attempt<Connection>) -> Self {
        Self(Arc::new((cipher, Mutex::new(State { connection, arrivals: Vec::new() }))))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.1.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn with<T>(&self, work: impl FnOnce(&Connection) -> Attempt<T>) -> Result<T> {
        let result = self.state().connection.as_ref().map_err(Failure::clone).and_then(work);
        result.map_err(|failure| self.fail(failure))
    }

    fn fail(&self, failure: Failure) -> Error {
        let error = Error::new("storage", format!("the key file has failed: {}", failure.message));
        let mut state = self.state();
        if state.connection.is_ok() {
            state.connection = Err(failure);
        }
        error
    }

    pub fn is_damaged(&self) -> bool {
        matches!(self.state().connection, Err(Failure { is_damage: true, .. }))
    }

    /// Releases the file, although other parts may still hold this store. An open transaction is undone.
    pub fn close(&self) {
        self.fail(Failure { message: "it is closed".into(), is_damage: false });
    }

    pub fn begin(&self) -> Result<()> {
        self.with(|db| Ok(db.execute_batch("BEGIN")?))
    }

    pub fn commit(&self) -> Result<()> {
        self.with(|db| Ok(db.execute_batch("COMMIT")?))
    }

    /// Encrypts a value. The name is authenticated, so that rows cannot be swapped.
    ///
    /// Returns nothing for a value that could not be parsed again, because each read of it would fail the store. A peer
    /// can cause that, with public keys that are nested almost as deeply as the parser allows.
    fn seal(&self, name: &str, value: &impl Serialize) -> Result<Option<Vec<u8>>> {
        let plain = self.checked(serde_json::to_vec(value)).map(Zeroizing::new)?;
        Ok(serde_json::from_slice::<serde_json::Value>(&plain).is_ok().then(|| self.0.0.seal(name, &plain)))
    }

    /// Runs a query for names and sealed values, and decrypts the values.
    fn select(&self, sql: &str, parameters: &[&dyn rusqlite::ToSql]) -> Result<Vec<Plain>> {
        self.with(|db| {
            let mut statement = db.prepare_cached(sql)?;
            let rows = statement.query_map(parameters, |row| Ok((row.get(0)?, row.get(1)?)))?;
            rows.map(|row| {
                let (name, sealed): (String, Vec<u8>) = row?;
                let damage = || Failure { message: format!("the row {name} is damaged"), is_damage: true };
                self.0.0.open(&name, &sealed).ok_or_else(damage)
            })
            .collect()
        })
    }

    fn execute(&self, sql: &str, parameters: &[&dyn rusqlite::ToSql]) -> Result<()> {
        self.with(|db| Ok(db.prepare_cached(sql)?.execute(parameters).map(drop)?))
    }

    /// Fails the store if a value cannot be converted.
    fn checked<T>(&self, result: std::result::Result<T, impl std::fmt::Display>) -> Result<T> {
        result.map_err(|error| self.fail(Failure { message: error.to_string(), is_damage: false }))
    }

    fn parse<T: DeserializeOwned>(&self, rows: Vec<Plain>) -> Result<Vec<T>> {
        rows.iter().map(|plain| self.checked(serde_json::from_slice(plain))).collect()
    }

    pub fn get<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>> {
        Ok(self.parse(self.select("SELECT name, value FROM rows WHERE name = ?", &[&name])?)?.pop())
    }

    /// Returns the values whose names start with `folder` and a slash. The character after the slash is `0`.
    pub fn list<T: DeserializeOwned>(&self, folder: &str) -> Result<Vec<T>> {
        self.parse(
            self.select("SELECT name, value FROM rows WHERE name >= ?1 || '/' AND name < ?1 || '0'", &[&folder])?,
        )
    }

    pub fn put(&self, name: &str, value: &impl Serialize) -> Result<()> {
        let Some(sealed) = self.seal(name, value)? else { return Ok(()) };
        self.execute("REPLACE INTO rows VALUES (?, ?)", &[&name, &sealed])
    }

    pub fn remove(&self, name: &str) -> Result<()> {
        self.execute("DELETE FROM rows WHERE name = ?", &[&name])
    }

    pub fn remove_folder(&self, folder: &str) -> Result<()> {
        self.execute("DELETE FROM rows WHERE name >= ?1 || '/' AND name < ?1 || '0'", &[&folder])
    }

    /// Deletes the Olm state of all devices but one.
    pub fn remove_other_devices(&self, kept: Option<&str>) -> Result<()> {
        let sql =
            "DELETE FROM rows WHERE name >= 'olm/' AND name < 'olm0' AND NOT (name >= ?1 || '/' AND name < ?1 || '0')";
        self.execute(sql, &[&matrix::folder_of(kept.unwrap_or_default())])
    }
}
