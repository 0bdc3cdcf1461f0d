//! The two files of a certificate authority in the folder of a cluster: its private key, and its certificate followed by
//! those of former authorities that are still trusted. Either file may be lost.

use crate::private_file::OWNER_ONLY;
use adapter_pki::{ClusterCa, Credentials, certificate};
use anyhow::{Context as _, ensure};
use domain::{ClusterId, Timestamp};
use operating_system::files;
use rustls_pki_types::CertificateDer;
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::os::unix::fs::{MetadataExt as _, fchown};
use std::path::{Path, PathBuf};

/// The files of the members' authority, or of that for HTTPS.
#[derive(Debug)]
pub(crate) struct AuthorityFiles {
    dir: PathBuf,
    /// The id in the name of the authority.
    id: ClusterId,
    pub(crate) cert_file: PathBuf,
    pub(crate) key_file: PathBuf,
}

impl AuthorityFiles {
    /// The authority with this certificate file in the folder `dir` of a cluster.
    pub(crate) fn new(dir: &Path, cert_file: &str, id: ClusterId) -> Self {
        let cert_file = dir.join(cert_file);
        Self { dir: dir.to_owned(), id, key_file: cert_file.with_extension("key"), cert_file }
    }

    pub(crate) fn of_members(dir: &Path, cluster_id: ClusterId) -> Self {
        Self::new(dir, "ca/ca.pem", cluster_id)
    }

    /// The text of the certificates; `None` if the file is lost. Fails without the folder `ca`, which is usually not
    /// lost but kept offline.
    pub(crate) fn pem(&self) -> anyhow::Result<Option<String>> {
        ensure!(
            self.dir.join("ca").is_dir(),
            "{0}/ca is missing. Put it back if you keep it offline. If it is lost, create it as an empty folder, and \
             replace the authorities with `guardian pki rotate --https --cluster {0}`",
            self.dir.display()
        );
        read_if_present(&self.cert_file)
    }

    /// The certificates, the newest first; none if the file is lost.
    pub(crate) fn certificates(&self) -> anyhow::Result<Vec<CertificateDer<'static>>> {
        let Some(pem) = self.pem()? else { return Ok(Vec::new()) };
        Ok(certificate::chain(&self.cert_file, pem.as_bytes())?)
    }

    /// The authority; `None` if a file is lost, or if the key is not that of the newest certificate.
    pub(crate) fn find(&self, now: Timestamp) -> anyhow::Result<Option<ClusterCa>> {
        let Some(cert_pem) = self.pem()? else { return Ok(None) };
        let Some(key_pem) = read_if_present(&self.key_file)? else { return Ok(None) };
        Ok(ClusterCa::load(&self.id, &cert_pem, &key_pem, now).ok().filter(ClusterCa::has_matching_key))
    }

    /// The authority. The error says what to do about a lost key.
    pub(crate) fn load(&self, now: Timestamp) -> anyhow::Result<ClusterCa> {
        self.find(now)?.with_context(|| {
            format!(
                "{} is missing, or is not the key of the first certificate in {}. If either file is lost, replace \
                 the authorities with `guardian pki rotate --https --cluster {}`, which needs no old key",
                self.key_file.display(),
                self.cert_file.display(),
                self.dir.display()
            )
        })
    }

    /// A new authority that also lists these certificates. It is not stored yet.
    pub(crate) fn successor(&self, former_pem: &str, now: Timestamp) -> anyhow::Result<ClusterCa> {
        Ok(ClusterCa::replacing(&self.id, former_pem, now)?)
    }

    /// Writes both files. After an interruption the key does not match, so the rotation repeats its first step.
    pub(crate) fn store(&self, authority: &ClusterCa) -> anyhow::Result<()> {
        let Credentials { cert_pem, key_pem } = authority.credentials();
        replace(&self.key_file, &key_pem)?;
        if self.cert_file.exists() {
            return replace(&self.cert_file, &cert_pem);
        }
        // Unlike a key, the certificate is for everybody to read.
        fs::write(&self.cert_file, cert_pem)
            .with_context(|| format!("{} cannot be written", self.cert_file.display()))
    }

    /// A warning for whoever issues a certificate during a rotation.
    pub(crate) fn rotation_warning(&self) -> anyhow::Result<Option<String>> {
        Ok((self.certificates()?.len() > 1).then(|| {
            format!(
                "`guardian pki rotate` is not finished: new certificates work only for those who already trust the \
                 current {}",
                self.cert_file.display()
            )
        }))
    }
}

pub(crate) fn read(path: &Path) -> anyhow::Result<String> {
    user_files::fs::read_to_string(path).with_context(|| format!("{} cannot be read", path.display()))
}

fn read_if_present(path: &Path) -> anyhow::Result<Option<String>> {
    match fs::symlink_metadata(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        _ => read(path).map(Some),
    }
}

/// Replaces a file atomically. Preserves the owner and the permissions, so that the node can read the file. A missing
/// file is created for its owner only.
pub(crate) fn replace(path: &Path, text: &str) -> anyhow::Result<()> {
    let replaced = files::replace(path, OWNER_ONLY, |new| {
        if path.try_exists()? {
            let old = fs::metadata(path)?;
            fchown(&*new, Some(old.uid()), Some(old.gid()))?;
            new.set_permissions(old.permissions())?;
        }
        new.write_all(text.as_bytes())
    });
    replaced.with_context(|| format!("{} cannot be replaced", path.display()))
}
