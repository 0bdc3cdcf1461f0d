//! The files of a new cluster: its certificate authority, and a folder per member with settings, certificates and the
//! data folder. Each member's folder is self-contained and may be moved.

mod member_files;

use crate::authority_files::AuthorityFiles;
use crate::http_certificate::{self, HttpCertificateArgs};
use crate::{private_file, root_key};
use adapter_pki::ClusterCa;
use adapter_security::{ApiKeyMint, create_secrets};
use adapter_system::SystemClock;
use anyhow::{Context as _, bail};
use application::ports::{Clock as _, KeyMint as _};
use domain::ClusterId;
use domain::limits::MEMBERS_MAX;
use guardian_settings::{
    ALLOW_PLAINTEXT, IdentitySection, MemberEntry, PeerSection, Settings, SettingsError, load_with, node_id,
};
use rand::TryRng as _;
use rand::rngs::SysRng;
use std::collections::BTreeMap;
use std::fs;
use std::net::SocketAddr;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

/// The file name of a member's settings.
pub const SETTINGS_FILE: &str = "guardian.toml";
/// The name of the folder with the cluster's secrets, in each member's folder.
pub(crate) const SECRETS_FOLDER: &str = "secrets";
/// Other work on the machine must not cost the leader its leadership.
const SHARED_MACHINE_ELECTION_TIMEOUT_MS: u64 = 1500;
/// On an overloaded machine, a password hash can take longer than the default limit in every attempt.
pub(crate) const SHARED_MACHINE_REQUEST_TIMEOUT_MS: u64 = 120_000;

/// The plan of a new cluster.
#[derive(Clone, Debug)]
pub struct ClusterPlan {
    pub cluster_id: ClusterId,
    pub members: Vec<MemberPlan>,
    /// `log.format` of every member.
    pub log_format: &'static str,
    /// The identity settings of every member.
    pub identity: IdentitySection,
    /// Whether the members share one machine with builds and tests, and so need longer time limits.
    pub shares_machine: bool,
}

#[derive(Clone, Debug)]
pub struct MemberPlan {
    /// The name; also the name of its folder.
    pub name: String,
    /// `host:port` for peers.
    pub peer_addr: String,
    /// The URL for clients.
    pub api_url: String,
    /// The listen address for clients.
    pub http_listen: SocketAddr,
    /// The listen address for peers.
    pub peer_listen: SocketAddr,
}

/// A cluster id from the prefix and 32 random bits.
pub fn random_cluster_id(prefix: &str) -> anyhow::Result<ClusterId> {
    let random = SysRng.try_next_u32().context("cannot get random numbers from the OS")?;
    Ok(ClusterId::parse(&format!("{prefix}-{random:08x}"))?)
}

/// Creates all files in `dir`, which must be empty or not exist yet. Returns the secret of the administrator key; the
/// files contain only its digest. Atomic: on an error nothing is left.
pub fn create(dir: &Path, plan: &ClusterPlan) -> anyhow::Result<String> {
    create_with(dir, plan, |_, _| Ok(()))
}

/// Like [`create`], but calls `more` with the temporary folder and the secret. `more` can add files before the folder
/// is renamed to `dir`.
pub(crate) fn create_with(
    dir: &Path,
    plan: &ClusterPlan,
    more: impl FnOnce(&Path, &str) -> anyhow::Result<()>,
) -> anyhow::Result<String> {
    if fs::read_dir(dir).is_ok_and(|mut entries| entries.next().is_some()) {
        bail!("folder {} is not empty", dir.display());
    }
    let unfinished = unfinished_name(dir)?;
    let made = write_all(&unfinished, plan).and_then(|secret| {
        more(&unfinished, &secret)?;
        fs::rename(&unfinished, dir)?;
        Ok(secret)
    });
    if made.is_err() {
        // Best-effort cleanup: the original error is returned.
        let _ = fs::remove_dir_all(&unfinished);
    }
    made.with_context(|| format!("cannot create the cluster files in {}", dir.display()))
}

fn unfinished_name(dir: &Path) -> anyhow::Result<PathBuf> {
    let mut name = dir.file_name().context("the folder has no name")?.to_owned();
    name.push(format!(
        ".unfinished-{:08x}",
        SysRng.try_next_u32().context("cannot get random numbers from the OS")?
    ));
    Ok(dir.with_file_name(name))
}

fn write_all(dir: &Path, plan: &ClusterPlan) -> anyhow::Result<String> {
    for member in &plan.members {
        check_name(&member.name)?;
    }
    let ca = ClusterCa::new(&plan.cluster_id, SystemClock.now())?;
    let authority = ca.credentials();
    fs::create_dir_all(dir.join("ca"))?;
    fs::write(dir.join("ca/ca.pem"), &authority.cert_pem)?;
    private_file::create(&dir.join("ca/ca.key"), authority.key_pem.as_bytes())?;
    let admin_key = ApiKeyMint.mint();
    let ids = plan.members.iter().map(|_| node_id::random()).collect::<anyhow::Result<Vec<u64>>>()?;
    let members: Vec<MemberEntry> =
        plan.members.iter().zip(&ids).map(|(planned, id)| member_entry(planned, *id)).collect();
    let secrets = dir.join("secrets.new");
    create_secrets(&secrets).context("cannot create the secrets of the cluster")?;
    root_key::add_first(&secrets)?;
    for (planned, id) in plan.members.iter().zip(&ids) {
        copy_secrets(&secrets, &dir.join(&planned.name).join(SECRETS_FOLDER))?;
        let mut settings = Settings { identity: plan.identity.clone(), ..Settings::default() };
        set_member(&mut settings, planned, *id);
        if plan.shares_machine {
            settings.raft.election_timeout_ms = SHARED_MACHINE_ELECTION_TIMEOUT_MS;
            settings.http.request_timeout_ms = SHARED_MACHINE_REQUEST_TIMEOUT_MS;
        }
        settings.bootstrap.admin_key_sha256 = admin_key.hash.to_string();
        settings.limits.cluster_wide = true;
        plan.log_format.clone_into(&mut settings.log.format);
        settings.cluster.id = plan.cluster_id.to_string();
        settings.cluster.members.clone_from(&members);
        let file = write_member(&dir.join(&planned.name), &settings, &ca)?;
        // The caller adds TLS afterwards, and then checks the listen address.
        load_with(&file, Some(BTreeMap::new()), &[(ALLOW_PLAINTEXT.to_owned(), "true".to_owned())])?;
    }
    fs::remove_dir_all(&secrets)?;
    Ok(admin_key.secret)
}

/// Sets the id, the name and the addresses of a member.
fn set_member(settings: &mut Settings, planned: &MemberPlan, id: u64) {
    settings.node.id = id.to_string();
    settings.node.name.clone_from(&planned.name);
    "data".clone_into(&mut settings.node.data_dir);
    settings.http.listen = planned.http_listen;
    settings.peer.listen = planned.peer_listen;
}

/// Copies the secrets; each member has its own copy of the same files.
pub(crate) fn copy_secrets(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(to)?;
    fs::set_permissions(to, fs::Permissions::from_mode(0o700))?;
    for entry in fs::read_dir(from)? {
        let entry = entry?;
        // Copies the permissions too: readable by the owner only.
        fs::copy(entry.path(), to.join(entry.file_name()))?;
    }
    Ok(())
}

/// Writes a member's folder: settings, certificate, key. Returns the settings file.
fn write_member(folder: &Path, settings: &Settings, ca: &ClusterCa) -> anyhow::Result<PathBuf> {
    let own = ca.issue(&settings.node.name)?;
    fs::create_dir_all(folder.join("tls"))?;
    fs::write(folder.join("tls/ca.pem"), &ca.credentials().cert_pem)?;
    fs::write(folder.join("tls/cert.pem"), &own.cert_pem)?;
    private_file::create(&folder.join("tls/key.pem"), own.key_pem.as_bytes())?;
    let file = folder.join(SETTINGS_FILE);
    fs::write(&file, toml::to_string(settings)?)?;
    Ok(file)
}

/// Creates the folder of a new member in `dir`, a cluster folder made by [`create`]. The cluster settings and their
/// files are copied from another member's folder. Returns the member's id, and warnings about what is left to do.
pub fn add(
    dir: &Path,
    planned: &MemberPlan,
    certificate: &HttpCertificateArgs,
) -> anyhow::Result<(u64, Vec<String>)> {
    check_name(&planned.name)?;
    let folder = dir.join(&planned.name);
    if folder.exists() {
        bail!("folder {} already exists", folder.display());
    }
    let (mut settings, known) = existing_settings(dir)?;
    let cluster_id = ClusterId::parse(&settings.cluster.id)?;
    let authority = AuthorityFiles::of_members(dir, cluster_id);
    let ca = authority.load(SystemClock.now())?;
    let id = node_id::random()?;
    settings.peer = PeerSection::default();
    settings.node.peer_addr.clear();
    settings.node.api_url.clear();
    set_member(&mut settings, planned, id);
    settings.cluster.join = true;
    let taken = |member: &MemberEntry| {
        member.name == planned.name
            || member.peer_addr == planned.peer_addr
            || member.api_url == planned.api_url
    };
    // A replacement may reuse the name and the addresses of the machine that it replaces.
    settings.cluster.members.retain(|member| !taken(member));
    settings.cluster.members.truncate(MEMBERS_MAX - 1);
    settings.cluster.members.push(member_entry(planned, id));
    let unfinished = unfinished_name(&folder)?;
    let made = (|| {
        let has_issued =
            !settings.http.tls.cert_file.is_empty() && http_certificate::issuer(dir, &known)?.is_some();
        if has_issued || certificate.tls_cert.is_some() {
            certificate.write(dir, &unfinished, &mut settings)?;
        }
        let mut warnings = write_added(&known, &unfinished, settings, &ca)?;
        warnings.extend(authority.rotation_warning()?);
        warnings.extend(http_certificate::authority(dir)?.rotation_warning()?);
        fs::rename(&unfinished, &folder)?;
        anyhow::Ok((id, warnings))
    })();
    if made.is_err() {
        // Best-effort cleanup: the original error is returned.
        let _ = fs::remove_dir_all(&unfinished);
    }
    made.with_context(|| format!("cannot create the files of {}", planned.name))
}

/// Writes the folder of an added member, with copies of the files in the folder `known`. Returns warnings.
fn write_added(
    known: &Path,
    folder: &Path,
    mut settings: Settings,
    ca: &ClusterCa,
) -> anyhow::Result<Vec<String>> {
    let secrets = known.join(&settings.identity.secrets_dir);
    if secrets.is_dir() {
        copy_secrets(&secrets, &folder.join(SECRETS_FOLDER))?;
        SECRETS_FOLDER.clone_into(&mut settings.identity.secrets_dir);
    }
    let outside = member_files::copy(&mut settings, known, folder)?;
    let warning = |file: &member_files::OutsideFile| {
        format!(
            "{}: {} is not in the folder of the member, so its machine needs this file",
            file.key, file.path
        )
    };
    let mut warnings: Vec<String> = outside.iter().map(warning).collect();
    if !settings.secrets.key_dir.is_empty() {
        let keys = &settings.secrets.key_dir;
        warnings.push(format!("secrets.key_dir: the machine of the member needs the root keys in {keys}"));
    }
    let certificate = folder.join(&settings.http.tls.cert_file);
    if certificate.is_file()
        && let Err(error) = http_certificate::check_host(&certificate, &settings)
    {
        warnings
            .push(format!("http.tls.cert_file: {error}. Replace it, or repeat the command with --tls-cert"));
    }
    let file = write_member(folder, &settings, ca)?;
    match load_with(&file, Some(BTreeMap::new()), &[]) {
        Ok(_) => {}
        // Files outside the folder may exist only on the machines of the members.
        Err(SettingsError::Faults(mut faults)) => {
            faults.retain(|fault| !outside.iter().any(|file| file.key.starts_with(&fault.key)));
            if !faults.is_empty() {
                return Err(SettingsError::Faults(faults).into());
            }
        }
        Err(error) => return Err(error.into()),
    }
    Ok(warnings)
}

/// The settings and the folder of one member in `dir`: the member whose name sorts first.
pub(crate) fn existing_settings(dir: &Path) -> anyhow::Result<(Settings, PathBuf)> {
    let entries = fs::read_dir(dir).with_context(|| format!("{} cannot be read", dir.display()))?;
    let mut files: Vec<PathBuf> = entries
        .filter_map(|entry| Some(entry.ok()?.path().join(SETTINGS_FILE)))
        .filter(|file| file.is_file())
        .collect();
    files.sort();
    let file = files.first().with_context(|| format!("{} contains no member folder", dir.display()))?;
    Ok((read_settings(file)?, file.parent().unwrap_or(dir).to_owned()))
}

/// Parses a settings file, without checking it.
pub(crate) fn read_settings(file: &Path) -> anyhow::Result<Settings> {
    let what = || format!("{} cannot be read", file.display());
    toml::from_str(&user_files::fs::read_to_string(file).with_context(what)?).with_context(what)
}

/// Checks that a member name can be used as a folder name.
fn check_name(name: &str) -> anyhow::Result<()> {
    if ClusterId::parse(name).is_err() || name == "ca" {
        bail!("invalid member name {name:?}: must match {} and not be \"ca\"", ClusterId::PATTERN);
    }
    Ok(())
}

fn member_entry(planned: &MemberPlan, id: u64) -> MemberEntry {
    MemberEntry {
        id: id.to_string(),
        name: planned.name.clone(),
        peer_addr: planned.peer_addr.clone(),
        api_url: planned.api_url.clone(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    fn plan() -> ClusterPlan {
        let member = |at: u16| MemberPlan {
            name: format!("node{at}"),
            peer_addr: format!("127.0.0.1:{}", 9079 + at),
            api_url: format!("http://127.0.0.1:{}", 8079 + at),
            http_listen: SocketAddr::from(([127, 0, 0, 1], 8079 + at)),
            peer_listen: SocketAddr::from(([127, 0, 0, 1], 9079 + at)),
        };
        let cluster_id = random_cluster_id("dev").expect("an id");
        ClusterPlan {
            cluster_id,
            members: (1..=3).map(member).collect(),
            log_format: "text",
            identity: IdentitySection::default(),
            shares_machine: false,
        }
    }

    #[test]
    fn created_settings_are_valid_and_folders_can_be_moved() {
        let outer = tempfile::tempdir().expect("a folder");
        let made = outer.path().join("made");
        let moved = outer.path().join("moved");
        let secret = create(&made, &plan()).expect("files");
        fs::rename(&made, &moved).expect("moved");
        let mut ids = BTreeSet::new();
        for name in ["node1", "node2", "node3"] {
            let file = moved.join(name).join(SETTINGS_FILE);
            let settings = load_with(&file, Some(BTreeMap::new()), &[]).expect("valid settings");
            assert_eq!(Some(settings.admin_key_hash), ApiKeyMint.digest(&secret));
            assert_eq!(settings.data_dir, moved.join(name).join("data"));
            assert_eq!(settings.members.len(), 3);
            assert!(!fs::read_to_string(&file).expect("text").contains(&secret));
            ids.insert(settings.node_id);
        }
        assert_eq!(ids.len(), 3);
    }

    #[test]
    fn an_added_member_lists_the_others() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("c");
        create(&dir, &plan()).expect("files");
        let more = MemberPlan { name: "node4".to_owned(), ..plan().members[2].clone() };
        let (id, _) = add(&dir, &more, &HttpCertificateArgs::default()).expect("files");
        let file = dir.join("node4").join(SETTINGS_FILE);
        let settings = load_with(&file, Some(BTreeMap::new()), &[]).expect("valid settings");
        assert!(settings.values.cluster.join);
        assert_eq!(settings.node_id, id);
        let names: Vec<_> = settings.members.iter().map(|member| member.name.as_str()).collect();
        assert_eq!(names, ["node1", "node2", "node4"], "it has the addresses of node3");
        assert!(add(&dir, &more, &HttpCertificateArgs::default()).is_err(), "nothing is overwritten");
    }

    #[test]
    fn private_keys_are_readable_only_by_their_owner() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("c");
        create(&dir, &plan()).expect("files");
        for key in ["ca/ca.key", "node1/tls/key.pem"] {
            let mode = fs::metadata(dir.join(key)).expect("a file").permissions().mode();
            assert_eq!(mode & 0o777, 0o600, "{key}");
        }
    }

    #[test]
    fn existing_files_are_not_overwritten_and_errors_leave_no_files() {
        let outer = tempfile::tempdir().expect("a folder");
        let dir = outer.path().join("c");
        create(&dir, &plan()).expect("files");
        assert!(create(&dir, &plan()).is_err());
        let mut bad = plan();
        bad.members[1].name = "../escape".to_owned();
        assert!(create(&outer.path().join("d"), &bad).is_err());
        let left: Vec<_> =
            fs::read_dir(outer.path()).expect("entries").map(|e| e.expect("an entry").file_name()).collect();
        assert_eq!(left, ["c"]);
    }
}
