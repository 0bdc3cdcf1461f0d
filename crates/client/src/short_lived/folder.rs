//! The folder in which a host keeps its private key and its enrolment.

use super::join_token::{JoinToken, pem, pem_contents};
use super::read_token;
use crate::error::Error;
use crate::private_file;
use aws_lc_rs::encoding::AsDer as _;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair as _};
use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use guardian_api::{EnrolBody, EnrolledInstanceBody, Secret};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::fs::{self, DirBuilder};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

const KEY_FILE: &str = "key.pem";
const RECORD_FILE: &str = "enrolment.json";

/// A folder with the key pair of a host and its enrolment, readable by its owner only. The private key never leaves it.
#[derive(Clone, Debug)]
pub struct EnrolmentFolder {
    path: PathBuf,
}

#[derive(Deserialize, Serialize)]
struct EnrolmentRecord {
    instance: EnrolledInstanceBody,
    /// The digest of the join token.
    spent: String,
    /// The certificate authorities that the token pinned, in PEM.
    ca: Option<String>,
}

impl EnrolmentFolder {
    /// The folder at this path. It is created with the key.
    pub fn new(path: impl Into<PathBuf>) -> Self {
        Self { path: path.into() }
    }

    /// The enrolment as the server confirmed it; `None` before that. It may have been deregistered since.
    pub fn enrolment(&self) -> Result<Option<EnrolledInstanceBody>, Error> {
        Ok(self.record()?.map(|record| record.instance))
    }

    /// The body for `POST /api/v1/auth/enrol`. The key pair is made and stored first, so that a retry after a lost
    /// response has the same key.
    pub(super) fn request(&self, token: &JoinToken, instance: &str) -> Result<EnrolBody, Error> {
        let path = self.path.join(KEY_FILE);
        let public_key = || {
            if !path.try_exists()? {
                self.create_key(&path)?;
            }
            let der = read_key(&path)?.public_key().as_der().map_err(io::Error::other)?;
            Ok(pem("PUBLIC KEY", der.as_ref()))
        };
        let public_key = public_key().map_err(|error| private_file::error(&path, error))?;
        Ok(EnrolBody::new(token.secret(), instance, public_key))
    }

    /// Stores the response to [`Self::request`].
    pub(super) fn store(&self, token: &JoinToken, instance: EnrolledInstanceBody) -> Result<(), Error> {
        let record = EnrolmentRecord { instance, spent: token.mark(), ca: token.pinned_ca() };
        let path = self.path.join(RECORD_FILE);
        let text = serde_json::to_vec_pretty(&record);
        let written = text.map_err(io::Error::from).and_then(|text| private_file::replace(&path, &text));
        written.map_err(|error| private_file::error(&path, error))
    }

    /// A fresh proof that this host has its key, for a token or a client certificate.
    pub fn assertion(&self) -> Result<Secret, Error> {
        let missing = || private_file::error(&self.path, io::Error::other("it has no enrolment"));
        let subject = self.enrolment()?.ok_or_else(missing)?.subject;
        let path = self.path.join(KEY_FILE);
        let key = read_key(&path).map_err(|error| private_file::error(&path, error))?;
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs();
        let part = |value: Value| URL_SAFE_NO_PAD.encode(value.to_string());
        let message =
            [json!({"alg": "EdDSA", "typ": "JWT"}), json!({"sub": subject, "iat": now})].map(part).join(".");
        Ok(format!("{message}.{}", URL_SAFE_NO_PAD.encode(key.sign(message.as_bytes()))).into())
    }

    pub(super) fn pinned_ca(&self) -> Result<Option<String>, Error> {
        Ok(self.record()?.and_then(|record| record.ca))
    }

    /// The join token in a file, unless this host has spent it. An enrolled host does not need the file.
    pub(super) fn unspent_token(&self, file: &Path) -> Result<Option<JoinToken>, Error> {
        let token = read_token(file).and_then(|text| {
            JoinToken::parse(text.expose())
                .map_err(|error| private_file::error(file, io::Error::other(error)))
        });
        match self.record()? {
            Some(record) => Ok(token.ok().filter(|token| token.mark() != record.spent)),
            None => token.map(Some),
        }
    }

    fn record(&self) -> Result<Option<EnrolmentRecord>, Error> {
        let path = self.path.join(RECORD_FILE);
        match private_file::read(&path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            text => text
                .and_then(|text| Ok(serde_json::from_str(&text)?))
                .map_err(|error| private_file::error(&path, error)),
        }
    }

    /// Never replaces a key: of two processes that start together, both use that of the first.
    fn create_key(&self, path: &Path) -> io::Result<()> {
        let mut builder = DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        builder.recursive(true).create(&self.path)?;
        let der = Ed25519KeyPair::generate().and_then(|key| key.to_pkcs8v1()).map_err(io::Error::other)?;
        let new = self.path.join(format!("key-{}.new", std::process::id()));
        private_file::replace(&new, pem("PRIVATE KEY", der.as_ref()).as_bytes())?;
        let linked = fs::hard_link(&new, path);
        fs::remove_file(&new)?;
        match linked {
            Err(error) if error.kind() != ErrorKind::AlreadyExists => Err(error),
            // The key must outlast a power cut before the token is spent on it.
            _ if cfg!(unix) => fs::File::open(&self.path)?.sync_all(),
            _ => Ok(()),
        }
    }
}

fn read_key(path: &Path) -> io::Result<Ed25519KeyPair> {
    let der = pem_contents("PRIVATE KEY", &private_file::read(path)?).next();
    let key = der.and_then(|der| Ed25519KeyPair::from_pkcs8_maybe_unchecked(&der).ok());
    key.ok_or_else(|| io::Error::other("it has no Ed25519 private key in PEM"))
}
