//! The options of `guardian init` for TLS, the identity database and backups, and how they change the folder of each
//! member. Every file that an option names is copied into the folder, so that the folder stays self-contained.

use crate::args::assignment;
use crate::cluster_files::{MemberPlan, SETTINGS_FILE, copy_secrets, read_settings};
use crate::http_certificate::HttpCertificateArgs;
use crate::private_file;
use anyhow::{Context as _, ensure};
use backup_files::BackupFiles;
use clap::Args;
use guardian_settings::{ALLOW_PLAINTEXT, Fault, load_with};
use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

/// The address of the identity database, in the folder of a member.
const DATABASE_FILE: &str = "database.url";
/// The keys of backups, in the folder of a member.
const BACKUP_KEY_FILE: &str = "backup.key";

/// The options of `guardian init` that apply to every member.
#[derive(Args, Debug)]
pub struct InitOptions {
    /// Serves HTTPS, with certificates from a new authority. Clients must trust `ca/http-ca.pem`.
    #[arg(long, conflicts_with = "tls_cert")]
    pub tls: bool,
    /// Another name or IP address in the certificates of --tls, such as that of a load balancer. May be repeated.
    #[arg(long = "tls-name", value_name = "NAME", requires = "tls")]
    pub tls_names: Vec<String>,
    /// Uses the authority in the folder `ca` of an earlier cluster for --tls, so that its clients trust this one.
    #[arg(long, value_name = "DIR", requires = "tls")]
    pub tls_authority: Option<PathBuf>,
    /// A certificate of your own.
    #[command(flatten)]
    pub certificate: HttpCertificateArgs,
    /// File with the address of the identity database, such as `postgres://USER:PASSWORD@HOST/NAME?sslmode=verify-full`.
    /// Without a database users cannot sign in; API keys still work.
    #[arg(long, value_name = "FILE")]
    pub database_file: Option<PathBuf>,
    /// Uses the folder `secrets` of an earlier cluster instead of new secrets. Its identity database and its secret
    /// values need them.
    #[arg(long, value_name = "DIR")]
    pub secrets: Option<PathBuf>,
    /// Where the leader writes backups: the absolute path of a folder that all members share, or `s3://BUCKET/PREFIX`.
    #[arg(long, value_name = "PATH")]
    pub backup_dir: Option<String>,
    /// Encrypts backups with the keys in this file, from `guardian backup new-key`.
    #[arg(long, value_name = "FILE", requires = "backup_dir")]
    pub backup_key: Option<PathBuf>,
    /// Any other setting of every member, such as `--set backup.keep=30`. May be repeated.
    #[arg(long = "set", value_name = "SECTION.KEY=VALUE", value_parser = assignment)]
    pub overrides: Vec<(String, String)>,
}

impl InitOptions {
    /// Whether the members serve HTTPS.
    pub(crate) fn has_tls(&self) -> bool {
        self.tls || self.certificate.tls_cert.is_some()
    }

    /// Whether the members may serve plain HTTP to other machines.
    pub(crate) fn allows_plaintext(&self) -> bool {
        self.last_override(ALLOW_PLAINTEXT) == Some("true")
    }

    /// Whether the leader will write backups.
    pub(crate) fn has_backups(&self) -> bool {
        self.last_override("backup.dir").or(self.backup_dir.as_deref()).is_some_and(|place| !place.is_empty())
    }

    fn last_override(&self, key: &str) -> Option<&str> {
        self.overrides.iter().rfind(|(name, _)| name == key).map(|(_, value)| value.as_str())
    }

    /// Applies the options to the folder of a member in `dir`. Returns the warnings about its settings.
    pub(crate) fn apply(&self, dir: &Path, member: &MemberPlan) -> anyhow::Result<Vec<Fault>> {
        let folder = dir.join(&member.name);
        let file = folder.join(SETTINGS_FILE);
        let mut settings = read_settings(&file)?;
        if self.has_tls() {
            self.certificate.write(dir, &folder, &mut settings)?;
        }
        if let Some(database) = &self.database_file {
            private_file::copy(database, &folder.join(DATABASE_FILE))?;
            DATABASE_FILE.clone_into(&mut settings.identity.database_file);
        }
        if let Some(secrets) = &self.secrets {
            let own = folder.join(&settings.identity.secrets_dir);
            fs::remove_dir_all(&own)?;
            copy_secrets(secrets, &own).with_context(|| format!("{} cannot be copied", secrets.display()))?;
        }
        if let Some(place) = &self.backup_dir {
            ensure!(
                BackupFiles::is_bucket(place) || Path::new(place).is_absolute(),
                "--backup-dir must be an absolute path or s3://BUCKET/PREFIX, because all members must share it"
            );
            settings.backup.dir.clone_from(place);
        }
        if let Some(key) = &self.backup_key {
            private_file::copy(key, &folder.join(BACKUP_KEY_FILE))?;
            BACKUP_KEY_FILE.clone_into(&mut settings.backup.key_file);
        }
        fs::write(&file, toml::to_string(&settings)?)?;
        let loaded = load_with(&file, Some(BTreeMap::new()), &self.overrides)?;
        fs::write(&file, toml::to_string(&loaded.values)?)?;
        Ok(loaded.warnings())
    }
}
