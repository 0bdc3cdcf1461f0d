//! Leak detection. If `GUARDIAN_LEAKS_DIR` is set, every secret of a run is written to that folder. So is every text
//! that must not contain a secret: logs, metrics, errors, and the responses to reads. `scripts/leaks` then searches the
//! texts for the secrets.

use crate::Answer;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::HashSet;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The environment variable with the folder.
const FOLDER: &str = "GUARDIAN_LEAKS_DIR";
/// Secret members of JSON bodies.
const MEMBERS: [&str; 12] = [
    "access_token",
    "challenge",
    "csrf_token",
    "current_password",
    "invitation",
    "new_password",
    "password",
    "recovery_code",
    "recovery_codes",
    "refresh_token",
    "secret",
    "token",
];
/// The prefix of an API key. `KEY_BYTES_MIN` tells a whole key from the shorter part of it that may be displayed.
const KEY_PREFIX: &str = "gdn_";
const KEY_BYTES_MIN: usize = 24;
/// The prefix of a sealed value. Every reader of its config gets this ciphertext, also in a member named `password`.
const SEALED_PREFIX: &str = "guardian:secret:v1:";
/// Minimum length of a secret: a shorter text could be in a log by chance.
const SECRET_BYTES_MIN: usize = 12;
/// Maximum size of a response that is searched.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

static DIR: LazyLock<Option<PathBuf>> = LazyLock::new(|| {
    let folder = PathBuf::from(std::env::var_os(FOLDER)?);
    fs::create_dir_all(&folder).expect("the folder for leaks can be created");
    Some(folder)
});
static SECRETS: LazyLock<Mutex<HashSet<String>>> = LazyLock::new(Mutex::default);

/// The path of a node's log: in `GUARDIAN_LEAKS_DIR` if that is set, otherwise in the node's own folder.
pub(crate) fn log_file(folder: &Path) -> PathBuf {
    let own = folder.join("node.log");
    let Some(dir) = &*DIR else { return own };
    let names = own.ancestors().skip(1).take(3).filter_map(Path::file_name).filter_map(OsStr::to_str);
    dir.join(format!("{}.log", names.collect::<Vec<_>>().join("-")))
}

/// Records a secret.
pub(crate) fn secret(text: &str) {
    let Some(dir) = &*DIR else { return };
    let text = text.trim();
    if text.len() < SECRET_BYTES_MIN || text.contains('\n') {
        return;
    }
    if SECRETS.lock().insert(text.to_owned()) {
        append(dir, "secrets", text);
    }
}

/// Records each line of the private key files of a new cluster as a secret.
pub(crate) fn secrets_below(folder: &Path) {
    if DIR.is_none() {
        return;
    }
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        let path = entry.path();
        if path.is_dir() {
            secrets_below(&path);
        } else if path.extension().is_some_and(|extension| extension == "key") || is_private(&path) {
            let text = fs::read_to_string(&path).unwrap_or_default();
            text.lines().filter(|line| !line.starts_with("-----")).for_each(secret);
        }
    }
}

fn is_private(path: &Path) -> bool {
    let name = path.file_name().and_then(OsStr::to_str).unwrap_or_default();
    name.ends_with("key.pem") || name.starts_with("signing-")
}

/// Records the secrets of a request body.
pub(crate) fn request(body: &Value) {
    if DIR.is_some() {
        inside(body, false);
    }
}

/// If a response is meant to contain secrets, records them. Stores any other response, for `scripts/leaks` to search.
pub(crate) fn answer(method: &str, answer: &Answer) {
    let Some(dir) = &*DIR else { return };
    if answer.body.len() > ANSWER_BYTES_MAX {
        return;
    }
    if answer.status < 400 && method != "GET" {
        if let Ok(body) = serde_json::from_slice(&answer.body) {
            inside(&body, false);
        }
        return;
    }
    append(dir, "answers", &String::from_utf8_lossy(&answer.body));
}

fn inside(value: &Value, is_secret: bool) {
    match value {
        Value::String(text) if !text.starts_with(SEALED_PREFIX) => {
            let key = text.starts_with(KEY_PREFIX) && text.len() >= KEY_BYTES_MIN;
            if is_secret || key {
                secret(text);
            }
        }
        Value::Array(items) => items.iter().for_each(|item| inside(item, is_secret)),
        Value::Object(members) => {
            members.iter().for_each(|(name, item)| inside(item, MEMBERS.contains(&name.as_str())));
        }
        _ => {}
    }
}

fn append(dir: &Path, kind: &str, line: &str) {
    static WRITING: Mutex<()> = Mutex::new(());
    let _turn = WRITING.lock();
    let path = dir.join(format!("{}.{kind}", std::process::id()));
    let mut file =
        File::options().create(true).append(true).open(path).expect("a file for leaks can be opened");
    writeln!(file, "{line}").expect("a file for leaks is writable");
}
