//! The certificates in the folder that `guardian init` created: lists and renews them, and replaces their authority.

use crate::cluster_files::{SETTINGS_FILE, existing_settings, read_settings};
use crate::http_certificate;
use crate::private_file;
use adapter_pki::certificate::{self, format_time, is_trusted};
use adapter_pki::rotation::{self, RotationStep};
use adapter_pki::{ClusterCa, Credentials};
use adapter_system::SystemClock;
use anyhow::{Context as _, ensure};
use application::ports::Clock as _;
use domain::{ClusterId, Timestamp};
use rustls_pki_types::CertificateDer;
use std::fs;
use std::os::unix::fs::{MetadataExt as _, chown};
use std::path::{Path, PathBuf};

/// The certificates of a cluster.
#[derive(Debug)]
pub(crate) struct PkiFiles {
    dir: PathBuf,
    ca: ClusterCa,
    /// The sorted names of the members that have a subfolder.
    members: Vec<String>,
    now: Timestamp,
}

impl PkiFiles {
    /// Opens the folder. Needs its `ca/ca.key`.
    pub(crate) fn open(dir: &Path) -> anyhow::Result<Self> {
        let (settings, _) = existing_settings(dir)?;
        let cluster_id = ClusterId::parse(&settings.cluster.id)?;
        let now = SystemClock.now();
        let ca = ClusterCa::load(&cluster_id, &read(dir, "ca/ca.pem")?, &read(dir, "ca/ca.key")?, now)?;
        let mut members = Vec::new();
        for entry in fs::read_dir(dir)? {
            let entry = entry?;
            if entry.path().join("tls/cert.pem").is_file() {
                members.push(entry.file_name().to_string_lossy().into_owned());
            }
        }
        members.sort();
        Ok(Self { dir: dir.to_owned(), ca, members, now })
    }

    /// Every certificate with its expiry, one per line.
    pub(crate) fn list(&self) -> anyhow::Result<Vec<String>> {
        let mut lines = Vec::new();
        for (at, authority) in self.authorities()?.into_iter().enumerate() {
            let name = if at == 0 { "authority" } else { "former authority" };
            lines.push(line(name, &[authority])?);
        }
        for member in &self.members {
            lines.push(line(member, &self.chain(member)?)?);
            let https = self.dir.join(member).join(http_certificate::CERT_FILE);
            if https.is_file() {
                lines.push(line(&format!("{member} (HTTPS)"), &http_certificate::chain(&https)?)?);
            }
        }
        Ok(lines)
    }

    /// Issues new certificates and keys for these members, or for all members if the list is empty. Returns their
    /// names.
    pub(crate) fn renew(&self, members: &[String]) -> anyhow::Result<Vec<String>> {
        let renewed: &[String] = if members.is_empty() { &self.members } else { members };
        for member in renewed {
            ensure!(
                self.members.contains(member),
                "{} has no folder for the member {member}",
                self.dir.display()
            );
        }
        let authorities = self.authorities()?;
        for member in renewed {
            let own = self.ca.issue(member)?;
            let chain = certificate::chain(Path::new(member), own.cert_pem.as_bytes())?;
            ensure!(
                is_trusted(&chain, &authorities[..1], self.now),
                "{0}/ca/ca.key is not the key of the first certificate in {0}/ca/ca.pem",
                self.dir.display()
            );
            let folder = self.dir.join(member).join("tls");
            replace(&folder.join("key.pem"), &own.key_pem)?;
            replace(&folder.join("cert.pem"), &own.cert_pem)?;
            self.renew_https(&self.dir.join(member))?;
        }
        Ok(renewed.to_vec())
    }

    /// Renews the certificate for clients in the folder of a member, if `guardian init --tls` has made its authority.
    fn renew_https(&self, folder: &Path) -> anyhow::Result<()> {
        if http_certificate::is_issued(&self.dir, folder) {
            let own = http_certificate::issue(&self.dir, &read_settings(&folder.join(SETTINGS_FILE))?)?;
            replace(&folder.join(http_certificate::KEY_FILE), &own.key_pem)?;
            replace(&folder.join(http_certificate::CERT_FILE), &own.cert_pem)?;
        }
        Ok(())
    }

    /// Runs the next step of the authority's rotation.
    pub(crate) fn rotate(&mut self) -> anyhow::Result<RotationStep> {
        let chains =
            self.members.iter().map(|member| self.chain(member)).collect::<anyhow::Result<Vec<_>>>()?;
        let step = rotation::next(&self.authorities()?, &chains, self.now);
        match step {
            RotationStep::NewAuthority => self.ca = self.ca.successor(self.now)?,
            RotationStep::NewCertificates => {
                self.renew(&[])?;
                return Ok(step);
            }
            RotationStep::DropFormer => self.ca.drop_former(),
        }
        let Credentials { cert_pem, key_pem } = self.ca.credentials();
        for member in &self.members {
            replace(&self.dir.join(member).join("tls/ca.pem"), &cert_pem)?;
        }
        // The next step is derived from `ca/ca.pem`. Write that file last, so that an interrupted run repeats the same
        // step. In the opposite order, an interruption would leave a new certificate without its key, and the next run
        // could not repair that.
        replace(&self.dir.join("ca/ca.key"), &key_pem)?;
        replace(&self.dir.join("ca/ca.pem"), &cert_pem)?;
        Ok(step)
    }

    fn authorities(&self) -> anyhow::Result<Vec<CertificateDer<'static>>> {
        Ok(certificate::chain(&self.dir.join("ca/ca.pem"), self.ca.credentials().cert_pem.as_bytes())?)
    }

    fn chain(&self, member: &str) -> anyhow::Result<Vec<CertificateDer<'static>>> {
        let name = format!("{member}/tls/cert.pem");
        Ok(certificate::chain(&self.dir.join(&name), read(&self.dir, &name)?.as_bytes())?)
    }
}

fn read(dir: &Path, name: &str) -> anyhow::Result<String> {
    let path = dir.join(name);
    user_files::fs::read_to_string(&path).with_context(|| format!("{} cannot be read", path.display()))
}

/// Replaces a file atomically. Preserves the owner and the permissions, so that the node can read the file.
fn replace(path: &Path, text: &str) -> anyhow::Result<()> {
    let write = || {
        let old = fs::metadata(path)?;
        let new = path.with_extension("new");
        private_file::replace(&new, text.as_bytes())?;
        chown(&new, Some(old.uid()), Some(old.gid()))?;
        fs::set_permissions(&new, old.permissions())?;
        fs::rename(&new, path)
    };
    write().with_context(|| format!("{} cannot be replaced", path.display()))
}

fn line(name: &str, chain: &[CertificateDer<'_>]) -> anyhow::Result<String> {
    let certificate = certificate::Certificate::first(chain)?;
    Ok(format!("{name:<20} expires {}", format_time(certificate.not_after)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster_files::{ClusterPlan, MemberPlan, create, random_cluster_id};
    use guardian_settings::IdentitySection;

    /// The folder of a cluster with the members `a` and `b`.
    fn cluster(dir: &Path) -> PkiFiles {
        let member = |(name, port): (&str, u16)| MemberPlan {
            name: name.to_owned(),
            peer_addr: format!("127.0.0.1:{}", port + 1000),
            api_url: format!("http://127.0.0.1:{port}"),
            http_listen: ([127, 0, 0, 1], port).into(),
            peer_listen: ([127, 0, 0, 1], port + 1000).into(),
        };
        let plan = ClusterPlan {
            cluster_id: random_cluster_id("test").expect("an id"),
            members: [("a", 8080), ("b", 8081)].map(member).to_vec(),
            log_format: "text",
            identity: IdentitySection::default(),
            shares_machine: false,
        };
        create(dir, &plan).expect("files");
        PkiFiles::open(dir).expect("the same files")
    }

    /// Whether each member trusts the certificate of each member.
    fn all_trust_each_other(files: &PkiFiles) -> bool {
        files.members.iter().all(|one| {
            let name = format!("{one}/tls/ca.pem");
            let pem = read(&files.dir, &name).expect("readable");
            let trusted = certificate::chain(Path::new(&name), pem.as_bytes()).expect("authorities");
            files
                .members
                .iter()
                .all(|other| is_trusted(&files.chain(other).expect("a certificate"), &trusted, files.now))
        })
    }

    #[test]
    fn the_authority_is_replaced_in_three_steps() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("c");
        let first = cluster(&dir).authorities().expect("an authority");
        let steps = [RotationStep::NewAuthority, RotationStep::NewCertificates, RotationStep::DropFormer];
        for (step, authorities) in steps.into_iter().zip([2, 2, 1]) {
            let mut files = PkiFiles::open(&dir).expect("files");
            assert_eq!(files.rotate().expect("a step"), step);
            assert!(all_trust_each_other(&files), "after {step:?}");
            assert_eq!(files.authorities().expect("authorities").len(), authorities);
        }
        let last = PkiFiles::open(&dir).expect("files");
        assert_ne!(last.authorities().expect("an authority"), first);
        assert_eq!(last.list().expect("certificates").len(), 3);
    }

    /// The step fails because it cannot replace one of the authority's files.
    #[test]
    fn an_interrupted_replacement_of_the_authority_is_repeated() {
        for name in ["ca/ca.key", "ca/ca.pem"] {
            let outer = tempfile::tempdir().expect("a folder");
            let dir = outer.path().join("c");
            let mut files = cluster(&dir);
            let file = dir.join(name);
            let aside = dir.join("aside");
            fs::rename(&file, &aside).expect("moved");
            files.rotate().expect_err("the file is missing");
            fs::rename(&aside, &file).expect("moved");
            for step in [RotationStep::NewAuthority, RotationStep::NewCertificates, RotationStep::DropFormer]
            {
                let mut files = PkiFiles::open(&dir).expect("files");
                assert_eq!(files.rotate().expect("a step"), step, "{name}");
                assert!(all_trust_each_other(&files), "{name}: after {step:?}");
            }
        }
    }

    #[test]
    fn only_the_named_members_are_renewed() {
        let outer = tempfile::tempdir().expect("a folder");
        let files = cluster(&outer.path().join("c"));
        let before = ["a", "b"].map(|member| files.chain(member).expect("a certificate"));
        assert_eq!(files.renew(&["b".to_owned()]).expect("renewed"), ["b"]);
        assert_eq!(files.chain("a").expect("a certificate"), before[0]);
        assert_ne!(files.chain("b").expect("a certificate"), before[1]);
        assert!(all_trust_each_other(&files));
        files.renew(&["c".to_owned()]).expect_err("not a member");
    }
}
