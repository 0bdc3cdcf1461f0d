//! Prints the server's warnings about changes on standard error.

use crate::output::note;
use parking_lot::Mutex;
use std::collections::BTreeSet;

static PRINTED: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
static PRINTED_CODES: Mutex<BTreeSet<String>> = Mutex::new(BTreeSet::new());
static OMITTED_CODES: Mutex<BTreeSet<&str>> = Mutex::new(BTreeSet::new());

tokio::task_local! {
    static SILENCE: ();
}

/// Prints each warning once, although a command may try its change before it makes it.
pub fn print(code: &str, message: &str) {
    let is_omitted = OMITTED_CODES.lock().contains(code);
    if is_omitted || SILENCE.try_with(|()| ()).is_ok() {
        return;
    }
    PRINTED_CODES.lock().insert(code.to_owned());
    if PRINTED.lock().insert(message.to_owned()) {
        note(&format!("warning: {message}"));
    }
}

/// Whether a warning with this code has been printed.
pub fn has_printed(code: &str) -> bool {
    PRINTED_CODES.lock().contains(code)
}

/// Leaves out the warnings with this code from now on, because the command says the same in its own words.
pub fn omit(code: &'static str) {
    OMITTED_CODES.lock().insert(code);
}

/// Prints no warning of this work.
pub async fn silently<T>(work: impl Future<Output = T>) -> T {
    SILENCE.scope((), work).await
}
