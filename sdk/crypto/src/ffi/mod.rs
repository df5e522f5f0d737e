//! The functions of `include/parley_crypto.h`. This folder has all of the library's unsafe code. A panic must not leave
//! these functions, because that would abort the app.
mod jni;

use crate::library::Library;
use std::ffi::{CStr, CString, c_char, c_void};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::ptr::null_mut;
use std::sync::{Mutex, PoisonError};
use zeroize::{Zeroize, Zeroizing};

/// A `Library` is not `Send`, because its parts share `Rc`s. None of those is reachable from outside it, so it can move
/// between threads as a whole.
type Core = Mutex<Library>;

const PANICKED: &str = r#"[{"error":{"name":"crashed","code":0,"message":"the encryption library has failed"}}]"#;

#[unsafe(no_mangle)]
pub extern "C" fn parley_crypto_new() -> *mut c_void {
    match catch_unwind(Library::new) {
        Ok(Ok(library)) => Box::into_raw(Box::new(Core::new(library))).cast(),
        _ => null_mut(),
    }
}

/// # Safety
/// `core` must be an open result of `parley_crypto_new`, and not null.
unsafe fn step(core: *mut c_void, input: &[u8]) -> Zeroizing<String> {
    // SAFETY: The caller guarantees a live instance, and the mutex serializes its use.
    let mut library = unsafe { &*core.cast::<Core>() }.lock().unwrap_or_else(PoisonError::into_inner);
    Zeroizing::new(catch_unwind(AssertUnwindSafe(|| library.step(input))).unwrap_or_else(|_| PANICKED.into()))
}

/// # Safety
/// `core` must be null or an open result of `parley_crypto_new`. `json` must be null or end with NUL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn parley_crypto_step(core: *mut c_void, json: *const c_char) -> *mut c_char {
    if core.is_null() || json.is_null() {
        return null_mut();
    }
    // SAFETY: Neither is null, and the caller guarantees the rest.
    let output = unsafe { step(core, CStr::from_ptr(json).to_bytes()) };
    CString::new(output.as_bytes()).unwrap_or_default().into_raw() // JSON escapes NUL
}

/// # Safety
/// `text` must be null or an unmodified result of `parley_crypto_step` that has not been released.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn parley_crypto_free(text: *mut c_char) {
    if !text.is_null() {
        // SAFETY: The pointer comes from `CString::into_raw`.
        unsafe { CString::from_raw(text) }.into_bytes().zeroize();
    }
}

/// # Safety
/// `core` must be null or an open result of `parley_crypto_new` that no other thread uses.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn parley_crypto_close(core: *mut c_void) {
    if !core.is_null() {
        // SAFETY: The pointer comes from `Box::into_raw`, and this is its last use.
        let core = unsafe { Box::from_raw(core.cast::<Core>()) };
        let _ = catch_unwind(AssertUnwindSafe(|| drop(core)));
    }
}
