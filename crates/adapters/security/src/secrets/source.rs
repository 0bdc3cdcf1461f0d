//! The sources of secrets: files with restricted permissions, or environment values.

use super::{SECRET_BYTES_MAX, SecretFault, SecretRule};
use secrecy::zeroize::Zeroizing;
use secrecy::{ExposeSecret as _, SecretString};
use std::fs::{self, File};
use std::io::{self, Read as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The permission bits for "other" users.
const OTHERS: u32 = 0o007;

/// The source of a secret.
#[derive(Clone, Debug)]
pub enum SecretFrom {
    /// A file; surrounding whitespace is ignored.
    File(PathBuf),
    /// An environment value.
    Value(SecretString),
}

/// A secret to load.
#[derive(Clone, Debug)]
pub struct SecretSource {
    /// The setting or the variable that names the secret, for messages.
    pub setting: String,
    /// Its id, unique among secrets of its kind. For a file, this is the file name without the extension.
    pub id: String,
    pub from: SecretFrom,
}

impl SecretSource {
    /// A secret from a file.
    pub fn file(setting: &str, path: &Path) -> Self {
        let id = path.file_stem().map_or_default(|stem| stem.to_string_lossy().into_owned());
        Self {
            setting: format!("{setting} ({})", path.display()),
            id,
            from: SecretFrom::File(path.to_owned()),
        }
    }

    /// A secret from a value.
    pub fn value(setting: &str, id: &str, value: SecretString) -> Self {
        Self { setting: setting.to_owned(), id: id.to_owned(), from: SecretFrom::Value(value) }
    }

    /// Reads the secret and trims surrounding whitespace.
    pub fn read(&self) -> Result<SecretString, SecretFault> {
        match &self.from {
            SecretFrom::Value(value) => Ok(value.expose_secret().trim().to_owned().into()),
            SecretFrom::File(path) => self.read_file(path),
        }
    }

    /// Reads the secret and parses it. If `parse` refuses a text with a wrong encoding, the encoding is the cause. The
    /// encoding alone is no fault: a PEM file may have any text before its first line.
    pub(crate) fn parse<T>(
        &self,
        parse: impl FnOnce(&str) -> Result<T, SecretRule>,
    ) -> Result<T, SecretFault> {
        let secret = self.read()?;
        let text = secret.expose_secret();
        parse(text).map_err(|rule| {
            SecretFault::refused(&self.setting, SecretRule::of_encoding(text).unwrap_or(rule))
        })
    }

    fn read_file(&self, path: &Path) -> Result<SecretString, SecretFault> {
        let unreadable = |error| SecretFault::Unreadable { setting: self.setting.clone(), error };
        let file = File::open(path).map_err(unreadable)?;
        let metadata = file.metadata().map_err(unreadable)?;
        if metadata.permissions().mode() & OTHERS != 0 {
            return Err(SecretFault::refused(&self.setting, SecretRule::Exposed));
        }
        let mut bytes = Zeroizing::new(Vec::new());
        file.take(SECRET_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(unreadable)?;
        if bytes.len() as u64 > SECRET_BYTES_MAX {
            return Err(SecretFault::refused(&self.setting, SecretRule::NotText));
        }
        let text = std::str::from_utf8(&bytes)
            .map_err(|_| SecretFault::refused(&self.setting, SecretRule::NotUtf8))?;
        Ok(text.trim().to_owned().into())
    }
}

/// The sources of all secrets. In each list the last one is the newest and is used for new data.
#[derive(Clone, Debug, Default)]
pub struct SecretSources {
    /// The keys that sign access tokens.
    pub signing_keys: Vec<SecretSource>,
    /// The peppers of password hashes.
    pub peppers: Vec<SecretSource>,
    /// The keys that encrypt second factors and derive the successors of refresh tokens.
    pub cluster_keys: Vec<SecretSource>,
    /// Ids of secrets to use for new data in place of the newest. This lets an operator keep an old secret in use until
    /// all nodes have the new secret.
    pub in_use: Vec<String>,
}

impl SecretSources {
    /// The secret files in a folder, ordered by number: `signing-*.pem`, `pepper-*.key`, `cluster-*.key`, as
    /// [`super::create_secrets`] names them.
    pub fn in_folder(setting: &str, folder: &Path) -> io::Result<Self> {
        let mut names: Vec<(u64, PathBuf)> = Vec::new();
        for entry in fs::read_dir(folder)? {
            let path = entry?.path();
            let stem = path.file_stem().map_or_default(|stem| stem.to_string_lossy().into_owned());
            let number = stem.rsplit_once('-').and_then(|(_, number)| number.parse().ok());
            names.push((number.unwrap_or(0), path));
        }
        names.sort();
        let of = |beginning: &str, extension: &str| {
            let fits = |path: &Path| {
                let name = path.file_name().map(|name| name.to_string_lossy().into_owned());
                path.extension().is_some_and(|actual| actual == extension)
                    && name.is_some_and(|name| name.starts_with(beginning))
            };
            let fitting = names.iter().filter(|(_, path)| fits(path));
            fitting.map(|(_, path)| SecretSource::file(setting, path)).collect()
        };
        Ok(Self {
            signing_keys: of("signing-", "pem"),
            peppers: of("pepper-", "key"),
            cluster_keys: of("cluster-", "key"),
            in_use: Vec::new(),
        })
    }

    /// The same sources, with the secrets listed in `in_use` moved to the end.
    pub(crate) fn ordered(&self) -> Result<Self, SecretFault> {
        let mut ordered = self.clone();
        for id in &self.in_use {
            let mut found = false;
            for list in [&mut ordered.signing_keys, &mut ordered.peppers, &mut ordered.cluster_keys] {
                if let Some(place) = list.iter().position(|source| source.id == *id) {
                    let source = list.remove(place);
                    list.push(source);
                    found = true;
                }
            }
            if !found {
                let rule = SecretRule::UnknownId(id.clone());
                return Err(SecretFault::refused("identity.secrets_in_use", rule));
            }
        }
        Ok(ordered)
    }
}
