//! The certificates in the folder that `guardian init` created: lists and renews them.

use crate::authority_files::{AuthorityFiles, replace};
use crate::cluster_files::{SETTINGS_FILE, existing_settings, read_settings};
use crate::http_certificate::{self, chain};
use adapter_pki::certificate::{Certificate, format_time};
use adapter_system::SystemClock;
use anyhow::ensure;
use application::ports::Clock as _;
use domain::{ClusterId, Timestamp};
use rustls_pki_types::CertificateDer;
use std::fs;
use std::path::{Path, PathBuf};

/// The files for peers, in the folder of a member.
pub(super) const TRUSTED_FILE: &str = "tls/ca.pem";
pub(super) const CERT_FILE: &str = "tls/cert.pem";
const KEY_FILE: &str = "tls/key.pem";

/// The certificates of a cluster.
#[derive(Debug)]
pub(super) struct PkiFiles {
    pub(super) dir: PathBuf,
    pub(super) peer_authority: AuthorityFiles,
    pub(super) https_authority: AuthorityFiles,
    /// The sorted names of the members that have a subfolder.
    pub(super) members: Vec<String>,
    pub(super) now: Timestamp,
}

impl PkiFiles {
    /// Opens the folder. Needs no private key.
    pub(super) fn open(dir: &Path) -> anyhow::Result<Self> {
        let (settings, _) = existing_settings(dir)?;
        let mut members = Vec::new();
        for entry in fs::read_dir(dir)? {
            let entry = entry?;
            if entry.path().join(CERT_FILE).is_file() {
                members.push(entry.file_name().to_string_lossy().into_owned());
            }
        }
        members.sort();
        Ok(Self {
            dir: dir.to_owned(),
            peer_authority: AuthorityFiles::of_members(dir, ClusterId::parse(&settings.cluster.id)?),
            https_authority: http_certificate::authority(dir)?,
            members,
            now: SystemClock.now(),
        })
    }

    /// Every certificate with its expiry, one per line.
    pub(super) fn list(&self) -> anyhow::Result<Vec<String>> {
        let mut lines = Vec::new();
        for (files, suffix) in [(&self.peer_authority, ""), (&self.https_authority, " (HTTPS)")] {
            for (at, authority) in files.certificates()?.into_iter().enumerate() {
                let name = if at == 0 { "authority" } else { "former authority" };
                lines.push(line(&format!("{name}{suffix}"), &[authority])?);
            }
        }
        for member in &self.members {
            lines.push(line(member, &chain(&self.file(member, CERT_FILE))?)?);
            let https = self.file(member, http_certificate::CERT_FILE);
            if https.is_file() {
                lines.push(line(&format!("{member} (HTTPS)"), &chain(&https)?)?);
            }
        }
        Ok(lines)
    }

    /// Issues new certificates and keys for these members, or for all members if the list is empty. Returns their
    /// names. Writes nothing unless all can be issued.
    pub(super) fn renew(&self, members: &[String]) -> anyhow::Result<Vec<String>> {
        let renewed: &[String] = if members.is_empty() { &self.members } else { members };
        let authority = self.peer_authority.load(self.now)?;
        let mut writes = Vec::new();
        for member in renewed {
            ensure!(
                self.members.contains(member),
                "{} has no folder for the member {member}",
                self.dir.display()
            );
            let own = authority.issue(member)?;
            writes.push((self.file(member, KEY_FILE), own.key_pem));
            writes.push((self.file(member, CERT_FILE), own.cert_pem));

            if self.https_issuer(member)?.is_some() {
                let own =
                    http_certificate::issue(&self.dir, &read_settings(&self.file(member, SETTINGS_FILE))?)?;
                writes.push((self.file(member, http_certificate::KEY_FILE), own.key_pem));
                writes.push((self.file(member, http_certificate::CERT_FILE), own.cert_pem));
            }
        }

        for (path, text) in writes {
            replace(&path, &text)?;
        }
        Ok(renewed.to_vec())
    }

    /// The authority (PEM) of a member's HTTPS certificate, if Guardian issued it.
    pub(super) fn https_issuer(&self, member: &str) -> anyhow::Result<Option<String>> {
        http_certificate::issuer(&self.dir, &self.dir.join(member))
    }

    pub(super) fn file(&self, member: &str, name: &str) -> PathBuf {
        self.dir.join(member).join(name)
    }
}

fn line(name: &str, chain: &[CertificateDer<'_>]) -> anyhow::Result<String> {
    Ok(format!("{name:<24} expires {}", format_time(Certificate::first(chain)?.not_after)))
}
