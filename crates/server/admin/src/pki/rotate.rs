//! Replaces the members' authority and that for HTTPS together, one step at a time and without their private keys.
//!
//! The next step follows from the files alone, so an interrupted step is repeated. If the two authorities are at
//! different steps, the one that is behind catches up first.

use super::files::{CERT_FILE, PkiFiles, TRUSTED_FILE};
use crate::authority_files::{AuthorityFiles, read, replace};
use crate::cluster_files::{SETTINGS_FILE, read_settings};
use crate::http_certificate::{self, chain};
use adapter_pki::ClusterCa;
use adapter_pki::certificate::{self, pem_blocks};
use adapter_pki::rotation::{self, RotationStep};
use anyhow::ensure;
use domain::Timestamp;
use rustls_pki_types::CertificateDer;
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A step that was made.
#[derive(Debug)]
pub(super) struct RotationReport {
    pub(super) step: RotationStep,
    /// Whether the rotation includes an authority for HTTPS.
    pub(super) has_https: bool,
    pub(super) warnings: Vec<String>,
}

/// One authority, and what the folders of the members have from it.
struct AuthorityUse<'a> {
    files: &'a AuthorityFiles,
    chains: Vec<Vec<CertificateDer<'static>>>,
    /// The authorities (PEM) that the members rely on.
    relied_on: Vec<String>,
    /// The members' copies of the authority's certificates.
    copies: Vec<PathBuf>,
    now: Timestamp,
}

/// Runs the next step. A rotation for HTTPS needs work at every client, so it begins only `with_https`.
pub(super) fn run(files: &PkiFiles, with_https: bool) -> anyhow::Result<RotationReport> {
    ensure!(!files.members.is_empty(), "no member in {} has the file {CERT_FILE}", files.dir.display());
    let mut warnings = omissions(files)?;
    let peers = AuthorityUse::for_peers(files)?;
    let mut https = AuthorityUse::for_https(files)?;
    if !with_https
        && let Some(authority) = &https
        && authority.next_step()? == RotationStep::NewAuthority
    {
        warnings
            .push("the authority for HTTPS stays. If its key has leaked or is lost, add --https".to_owned());
        https = None;
    }

    let peer_step = peers.next_step()?;
    let https_step = https.as_ref().map(AuthorityUse::next_step).transpose()?;
    let step = match https_step {
        // The last step was interrupted between the two authorities.
        Some(RotationStep::DropFormer) if peers.files.certificates()?.len() == 1 => RotationStep::DropFormer,
        Some(https_step) => https_step.min(peer_step),
        None => peer_step,
    };

    let has_https = https.is_some();
    if has_https {
        recover_names(files)?;
    }
    let mut due = Vec::new();
    due.extend((peer_step == step).then_some(peers));
    due.extend(https.filter(|_| https_step == Some(step)));
    match step {
        RotationStep::NewAuthority => {
            for authority in &due {
                if !authority.is_usable()? {
                    let key = authority.files.key_file.display();
                    warnings.push(format!(
                        "{key} was missing or did not fit, so the rotation starts with a new key"
                    ));
                }
                authority.add_successor()?;
            }
        }
        RotationStep::NewCertificates => {
            files.renew(&[])?;
        }
        RotationStep::DropFormer => due.iter().try_for_each(AuthorityUse::drop_former)?,
    }
    Ok(RotationReport { step, has_https, warnings })
}

impl<'a> AuthorityUse<'a> {
    fn unused(files: &'a AuthorityFiles, now: Timestamp) -> Self {
        Self { files, chains: Vec::new(), relied_on: Vec::new(), copies: Vec::new(), now }
    }

    fn for_peers(files: &'a PkiFiles) -> anyhow::Result<Self> {
        let mut found = Self::unused(&files.peer_authority, files.now);
        for member in &files.members {
            let copy = files.file(member, TRUSTED_FILE);
            // A damaged copy must not spread to the other members.
            chain(&copy)?;
            found.chains.push(chain(&files.file(member, CERT_FILE))?);
            found.relied_on.extend(pem_blocks(&read(&copy)?));
            found.copies.push(copy);
        }
        Ok(found)
    }

    /// `None` if Guardian has issued no member's HTTPS certificate.
    fn for_https(files: &'a PkiFiles) -> anyhow::Result<Option<Self>> {
        let mut found = Self::unused(&files.https_authority, files.now);
        for member in &files.members {
            if let Some(issuer) = files.https_issuer(member)? {
                found.chains.push(chain(&files.file(member, http_certificate::CERT_FILE))?);
                found.relied_on.push(issuer);
            }
        }
        Ok((!found.chains.is_empty()).then_some(found))
    }

    /// The certificates in the authority's file; none if it is lost, or is a copy from before an earlier rotation,
    /// whose authorities must not be trusted again.
    fn listed(&self) -> anyhow::Result<Vec<String>> {
        let listed = pem_blocks(&self.files.pem()?.unwrap_or_default());
        let is_current = listed.iter().any(|pem| self.relied_on.contains(pem));
        Ok(if is_current { listed } else { Vec::new() })
    }

    fn is_usable(&self) -> anyhow::Result<bool> {
        Ok(!self.listed()?.is_empty() && self.files.find(self.now)?.is_some())
    }

    fn next_step(&self) -> anyhow::Result<RotationStep> {
        let authorities = self.files.certificates()?;
        let Some(newest) = authorities.first() else { return Ok(RotationStep::NewAuthority) };
        for copy in &self.copies {
            if !chain(copy)?.contains(newest) {
                return Ok(RotationStep::NewAuthority);
            }
        }
        if !self.is_usable()? {
            return Ok(RotationStep::NewAuthority);
        }
        Ok(rotation::next(&authorities, &self.chains, self.now))
    }

    fn add_successor(&self) -> anyhow::Result<()> {
        let former = self.listed()?.concat() + &self.relied_on.concat();
        self.store(&self.files.successor(&former, self.now)?)
    }

    fn drop_former(&self) -> anyhow::Result<()> {
        let mut authority = self.files.load(self.now)?;
        authority.drop_former();
        self.store(&authority)
    }

    /// The authority's own files come last, because they decide the next step.
    fn store(&self, authority: &ClusterCa) -> anyhow::Result<()> {
        for copy in &self.copies {
            replace(copy, &authority.credentials().cert_pem)?;
        }
        self.files.store(authority)
    }
}

/// Warnings about the certificates that a rotation does not replace.
fn omissions(files: &PkiFiles) -> anyhow::Result<Vec<String>> {
    let mut warnings = BTreeSet::new();
    for member in &files.members {
        let file = files.file(member, SETTINGS_FILE);
        if !file.exists() {
            continue;
        }
        let settings = read_settings(&file)?;
        let served = &settings.http.tls.cert_file;
        let is_replaced =
            served.ends_with(http_certificate::CERT_FILE) && files.https_issuer(member)?.is_some();
        if !served.is_empty() && !is_replaced {
            warnings.insert(format!(
                "{member} keeps its HTTPS certificate {served}, which is not from `guardian init --tls`. After a \
                 leak, replace it yourself"
            ));
        }
        for other in settings.cluster.members.iter().filter(|other| !files.members.contains(&other.name)) {
            warnings.insert(format!(
                "{} has no certificate in {}. If it is still a member, copy its settings and its folder tls there \
                 before you continue, or it loses contact with the others",
                other.name,
                files.dir.join(&other.name).display()
            ));
        }
    }
    Ok(warnings.into_iter().collect())
}

/// If the list of the names that all HTTPS certificates share is lost, writes it again from those certificates.
fn recover_names(files: &PkiFiles) -> anyhow::Result<()> {
    let path = files.dir.join(http_certificate::NAMES_FILE);
    if path.try_exists()? {
        return Ok(());
    }
    let mut names = BTreeSet::new();
    for member in &files.members {
        if files.https_issuer(member)?.is_some() {
            let hosts = certificate::hosts(&chain(&files.file(member, http_certificate::CERT_FILE))?)?;
            // The first is the member's own host.
            names.extend(hosts.into_iter().skip(1));
        }
    }
    replace(&path, &names.into_iter().collect::<Vec<_>>().join("\n"))
}
