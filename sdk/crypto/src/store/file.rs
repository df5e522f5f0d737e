//! Opens, rebuilds and deletes the key file.
use super::{Attempt, Failure, Store};
use crate::encoding::{Cipher, Key, random};
use crate::error::{Error, Result};
use rusqlite::types::Value;
use rusqlite::{Connection, ErrorCode, OpenFlags, params_from_iter};
use std::io::ErrorKind;
use zeroize::Zeroizing;

const FORMAT: u32 = 1;

// The exclusive lock refuses a second instance. With `fullfsync`, a commit also survives a power loss on Apple devices.
const SETTINGS: &str = "
    PRAGMA busy_timeout = 0;
    PRAGMA locking_mode = EXCLUSIVE;
    PRAGMA journal_mode = WAL;
    PRAGMA synchronous = FULL;
    PRAGMA fullfsync = ON;
    PRAGMA secure_delete = ON;
    PRAGMA temp_store = MEMORY;
    PRAGMA wal_autocheckpoint = 200;
    PRAGMA journal_size_limit = 1000000;";

// In both tables, the first two columns are the name and the value that it authenticates.
const SCHEMA: &str = "
    BEGIN;
    CREATE TABLE rows (name TEXT PRIMARY KEY, value BLOB NOT NULL);
    CREATE TABLE megolm (name TEXT PRIMARY KEY, value BLOB NOT NULL, session TEXT, first_index INTEGER,
        sender_key TEXT, sender_type INTEGER, is_backed_up INTEGER);
    CREATE INDEX megolm_by_sender ON megolm (sender_key, sender_type, session);
    CREATE INDEX megolm_for_backup ON megolm (is_backed_up) WHERE is_backed_up = 0;
    PRAGMA user_version = 1;
    COMMIT;";

pub struct Location {
    pub path: String,
    pub key: Key,
}

impl Store {
    pub fn in_memory() -> Self {
        Self::new(Cipher::new(&Zeroizing::new(random())), connect(":memory:"))
    }

    /// A store that could not be opened fails its first use.
    pub fn open(location: &Location) -> Self {
        Self::new(Cipher::new(&location.key), connect(&location.path))
    }

    /// Rejects a file that this library or this key cannot read. One damaged row must not look like a wrong key.
    pub fn check(&self) -> Result<()> {
        let format = self.with(|db| Ok(format_of(db)?))?;
        if format > FORMAT {
            let message = format!("the key file has the format {format} of a later release; this one reads {FORMAT}");
            return Err(Error::new("unsupported", message));
        }
        let rows: Vec<(String, Vec<u8>)> = self.with(|db| {
            let mut statement = db.prepare("SELECT name, value FROM rows LIMIT 10")?;
            Ok(statement.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?.collect::<rusqlite::Result<_>>()?)
        })?;
        if rows.is_empty() || rows.iter().any(|(name, sealed)| self.0.0.open(name, sealed).is_some()) {
            return Ok(());
        }
        Err(wrong_store_key())
    }
}

fn wrong_store_key() -> Error {
    Error::new("wrong_store_key", "the key file was written with another store key")
}

fn format_of(db: &Connection) -> rusqlite::Result<u32> {
    db.query_row("PRAGMA user_version", [], |row| row.get(0))
}

fn connect(path: &str) -> Attempt<Connection> {
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let db = Connection::open_with_flags(path, flags)?;
    db.execute_batch(SETTINGS)?;
    if format_of(&db)? == 0 {
        db.execute_batch(SCHEMA)?;
    }
    Ok(db)
}

/// What the store key has made of the rows of a damaged file.
#[derive(Clone, Copy, Eq, Ord, PartialEq, PartialOrd)]
enum Found {
    NoRow,
    NoneDecrypts,
    SomeDecrypt,
}

impl Location {
    /// Replaces a damaged file with one that has its readable rows. The Olm state is left out, because a part of it is
    /// worse than none. The device then replaces itself.
    ///
    /// Only a row that decrypts proves that the store key is right. Without that proof, the old file is never deleted.
    pub fn rebuild(&self) -> Result<()> {
        let draft = format!("{}.new", self.path);
        remove_database(&draft)?;
        let found = self.salvage(&draft).map_err(|Failure { message, .. }| {
            Error::new("storage", format!("the damaged key file cannot be rebuilt: {message}"))
        })?;
        match found {
            Found::SomeDecrypt => remove_file(&format!("{}-wal", self.path))?,
            Found::NoneDecrypts => return remove_database(&draft).and(Err(wrong_store_key())),
            Found::NoRow => self.set_aside()?,
        }
        std::fs::rename(&draft, &self.path).map_err(|error| storage_error(&self.path, &error))
    }

    /// The log moves first, so that it can never be applied to the new file.
    fn set_aside(&self) -> Result<()> {
        ["-wal", ""].iter().try_for_each(|suffix| {
            let from = format!("{}{suffix}", self.path);
            unless_absent(&from, std::fs::rename(&from, format!("{}.damaged{suffix}", self.path)))
        })
    }

    fn salvage(&self, draft: &str) -> Attempt<Found> {
        let old = match connect(&self.path) {
            Err(failure) if !failure.is_damage => return Err(failure),
            other => other.ok(),
        };
        let (new, cipher) = (connect(draft)?, Cipher::new(&self.key));
        new.execute_batch("BEGIN")?;
        let mut found = Found::NoRow;
        for table in ["rows", "megolm"] {
            // A scan ends at a damaged page, so the table is read from both ends.
            for order in ["ASC", "DESC"] {
                let Some(old) = &old else { continue };
                found = found.max(copy_rows(old, &new, &cipher, table, order)?);
            }
        }
        // Only the main file is renamed, so the log must be empty.
        new.execute_batch("COMMIT; PRAGMA wal_checkpoint(TRUNCATE);")?;
        Ok(found)
    }
}

fn copy_rows(old: &Connection, new: &Connection, cipher: &Cipher, table: &str, order: &str) -> Attempt<Found> {
    let Some(mut select) = unless_damaged(old.prepare(&format!("SELECT * FROM {table} ORDER BY rowid {order}")))?
    else {
        return Ok(Found::NoRow);
    };
    let columns = select.column_count();
    let mut insert = new.prepare(&format!("REPLACE INTO {table} VALUES ({})", vec!["?"; columns].join(", ")))?;
    let rows =
        select.query_map([], |row| (0..columns).map(|i| row.get(i)).collect::<rusqlite::Result<Vec<Value>>>())?;
    let mut found = Found::NoRow;
    for row in rows {
        let Some(row) = unless_damaged(row)? else { continue };
        let [Value::Text(name), Value::Blob(sealed), ..] = &row[..] else { continue };
        if cipher.open(name, sealed).is_none() {
            found = found.max(Found::NoneDecrypts);
            continue;
        }
        found = Found::SomeDecrypt;
        if !name.starts_with("olm/") {
            insert.execute(params_from_iter(&row))?;
        }
    }
    Ok(found)
}

/// Any other failure may be temporary, so it must end the rebuild instead of leaving out rows.
fn unless_damaged<T>(result: rusqlite::Result<T>) -> Attempt<Option<T>> {
    // A damaged schema may lack a table, for which SQLite has no code of its own.
    let lacks_table = result.as_ref().is_err_and(|error| error.sqlite_error_code() == Some(ErrorCode::Unknown));
    match result.map_err(Failure::from) {
        Err(failure) if !failure.is_damage && !lacks_table => Err(failure),
        other => Ok(other.ok()),
    }
}

/// Fails if the system cannot tell, as on a locked phone. Such a file must not look absent.
pub fn exists(path: &str) -> Result<bool> {
    std::fs::exists(path).map_err(|error| storage_error(path, &error))
}

/// Deletes a key file that is not open, and the files that belong to it.
pub fn erase(path: &str) -> Result<()> {
    remove_database(&format!("{path}.new"))?;
    remove_database(&format!("{path}.damaged"))?;
    remove_database(path)
}

fn remove_database(path: &str) -> Result<()> {
    ["-wal", "-journal", ""].iter().try_for_each(|suffix| remove_file(&format!("{path}{suffix}")))
}

fn remove_file(path: &str) -> Result<()> {
    unless_absent(path, std::fs::remove_file(path))
}

fn unless_absent(path: &str, result: std::io::Result<()>) -> Result<()> {
    match result {
        Err(error) if error.kind() != ErrorKind::NotFound => Err(storage_error(path, &error)),
        _ => Ok(()),
    }
}

fn storage_error(path: &str, error: &std::io::Error) -> Error {
    Error::new("storage", format!("{path}: {error}"))
}
