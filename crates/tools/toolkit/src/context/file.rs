//! The file with the contexts: `config.toml` in `$XDG_CONFIG_HOME/guardian`, or the file that `GUARDIAN_CONFIG` names.
//! It contains no secrets: API keys and sessions are in files of their own.

use crate::failure::{Failure, Result};
use crate::replacement::replace;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::env;
use std::fs::{self, File, TryLockError};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;
use std::time::Duration;

/// The variable with the path of the file.
const CONFIG: &str = "GUARDIAN_CONFIG";
const FILE: &str = "config.toml";
/// Maximum number of attempts to lock the file while another process changes it.
const LOCK_ATTEMPTS: u32 = 250;
const LOCK_PAUSE: Duration = Duration::from_millis(20);

#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Contexts {
    /// The context that is used when no other one is named.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub current: Option<String>,
    /// The contexts by name.
    #[serde(default)]
    pub contexts: BTreeMap<String, Context>,
}

/// The servers, defaults and credential that commands use.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Context {
    /// The URLs of the nodes.
    #[serde(default)]
    pub servers: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub project: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub environment: Option<String>,
    /// A file with an API key. A relative path is resolved against the folder of the context file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub api_key_file: Option<PathBuf>,
    /// A file with the CA certificates to trust (PEM). The path is resolved like `api_key_file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca_file: Option<PathBuf>,
    /// A file with a client certificate and its key (PEM). The path is resolved like `api_key_file`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_certificate_file: Option<PathBuf>,
}

/// The parsed context file.
#[derive(Clone, Debug)]
pub struct ContextFile {
    path: PathBuf,
    pub content: Contexts,
    /// The file lock, held until the last clone is dropped. Only set if the file was read for a change.
    _lock: Option<Arc<File>>,
}

impl ContextFile {
    /// Reads the file. A missing file counts as empty, unless `GUARDIAN_CONFIG` names it.
    pub fn read() -> Result<Self> {
        let path = path()?;
        if env::var_os(CONFIG).is_some() && !path.exists() {
            let missing = Failure::usage(format!("{CONFIG} names {}, which does not exist", path.display()));
            return Err(missing.advise("create it with `guardian context set`"));
        }
        Self::open(path)
    }

    /// Locks and reads the file for a change. A missing file counts as empty. Other writers wait until the returned
    /// value is dropped, so no change is lost.
    pub fn read_for_change() -> Result<Self> {
        Self::open_for_change(path()?)
    }

    fn open_for_change(path: PathBuf) -> Result<Self> {
        Self::empty(path.clone()).create_folder()?;
        let failed = |error| Failure::io(format_args!("cannot change {}", path.display()), &error);
        let lock = lock(&path.with_extension("lock")).map_err(failed)?;
        Ok(Self { _lock: Some(Arc::new(lock)), ..Self::open(path)? })
    }

    /// Reads the file at a path. A missing file counts as empty.
    fn open(path: PathBuf) -> Result<Self> {
        let display_path = path.display();
        let content = match user_files::fs::read_to_string(&path) {
            Ok(text) => user_files::deserialize(&text, user_files::Syntax::Toml)
                .map_err(|error| Failure::usage(format!("{display_path} is not valid: {error}")))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => Contexts::default(),
            Err(error) => return Err(Failure::usage(format!("cannot read {display_path}: {error}"))),
        };
        Ok(Self { path, content, _lock: None })
    }

    /// A context file at this path, without any contexts.
    pub fn empty(path: PathBuf) -> Self {
        Self { path, content: Contexts::default(), _lock: None }
    }

    pub fn write(&self) -> Result {
        let failed =
            |error: io::Error| Failure::io(format_args!("cannot write {}", self.path.display()), &error);
        let text = toml::to_string(&self.content).map_err(io::Error::other).map_err(failed)?;
        self.create_folder()?;
        replace(&self.path, &text).map_err(failed)
    }

    /// Creates the folder of the file, with access for its owner only.
    pub fn create_folder(&self) -> Result {
        use std::os::unix::fs::DirBuilderExt as _;
        let folder = self.folder();
        let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(folder);
        made.map_err(|error| Failure::io(format_args!("cannot create {}", folder.display()), &error))
    }

    /// Resolves a path relative to the folder of the context file.
    pub fn resolve(&self, path: &Path) -> PathBuf {
        self.folder().join(path)
    }

    /// The file with the session of a context.
    pub fn session(&self, context: &str) -> PathBuf {
        self.resolve(Path::new(&format!("{context}.session.json")))
    }

    fn folder(&self) -> &Path {
        self.path.parent().unwrap_or(Path::new("."))
    }

    /// Looks up a context by name. The error suggests a similar name.
    pub fn get(&self, name: &str) -> Result<&Context> {
        self.content.contexts.get(name).ok_or_else(|| {
            let names = self.content.contexts.keys().map(String::as_str);
            let missing = Failure::usage(format!("there is no context `{name}`"));
            missing.advise(crate::suggest::similar(name, names).map_or_else(
                || "see the contexts: guardian context list".to_owned(),
                |similar| format!("did you mean `{similar}`?"),
            ))
        })
    }
}

/// Stores a context in the file at `path`. Programs that start a cluster use this to make the cluster known to client
/// commands. Other contexts stay unchanged. The new one becomes the current context if there is none.
pub fn store_context(path: &Path, name: &str, context: Context) -> io::Result<()> {
    let stored = ContextFile::open_for_change(path.to_owned()).and_then(|mut file| {
        file.content.contexts.insert(name.to_owned(), context);
        file.content.current.get_or_insert_with(|| name.to_owned());
        file.write()
    });
    stored.map_err(|failure| io::Error::other(failure.message().to_owned()))
}

/// The path of the file.
fn path() -> Result<PathBuf> {
    env::var_os(CONFIG).map(PathBuf::from).or_else(default_path).ok_or_else(|| {
        let missing = Failure::usage("there is no home folder for the contexts");
        missing.advise(format!("set {CONFIG} to the path of a file"))
    })
}

/// Waits until no other process has the lock. Dropping the returned file releases the lock.
fn lock(path: &Path) -> io::Result<File> {
    let file = File::create(path)?;
    for _ in 0..LOCK_ATTEMPTS {
        match file.try_lock() {
            Ok(()) => return Ok(file),
            Err(TryLockError::WouldBlock) => thread::sleep(LOCK_PAUSE),
            Err(TryLockError::Error(error)) => return Err(error),
        }
    }
    Err(io::Error::new(io::ErrorKind::TimedOut, "another process has been changing it for too long"))
}

fn default_path() -> Option<PathBuf> {
    let folder = env::var_os("XDG_CONFIG_HOME").filter(|folder| !folder.is_empty()).map(PathBuf::from);
    let folder = folder.or_else(|| Some(PathBuf::from(env::var_os("HOME")?).join(".config")))?;
    Some(folder.join("guardian").join(FILE))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn concurrent_changes_are_all_stored() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("guardian").join(FILE);
        thread::scope(|scope| {
            for name in 0..16 {
                let path = &path;
                scope.spawn(move || store_context(path, &name.to_string(), Context::default()));
            }
        });
        assert_eq!(ContextFile::open(path).expect("the file").content.contexts.len(), 16);
    }
}
