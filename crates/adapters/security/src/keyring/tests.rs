//! The keyring with real files, and with a key service that counts its calls.

use super::*;
use crate::new_symmetric_key;
use domain::Revision;
use secrecy::{ExposeSecret as _, SecretString};
use std::fs;
use std::os::unix::fs::PermissionsExt as _;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use tempfile::TempDir;
use tokio::task::JoinSet;

/// Encrypts nothing. Decryption takes a second, and ten seconds to fail.
#[derive(Default)]
struct CountingService {
    decryptions: AtomicU64,
    is_down: AtomicBool,
}

#[async_trait]
impl KeyService for CountingService {
    fn name(&self) -> &'static str {
        "transit:test"
    }

    async fn encrypt(&self, plaintext: &SecretString) -> Result<(u64, String), RootKeyFault> {
        Ok((1, plaintext.expose_secret().to_owned()))
    }

    async fn decrypt(&self, ciphertext: &str) -> Result<SecretString, RootKeyFault> {
        self.decryptions.fetch_add(1, SeqCst);
        let is_down = self.is_down.load(SeqCst);
        sleep(Duration::from_secs(if is_down { 10 } else { 1 })).await;
        if is_down {
            Err(RootKeyFault::Outage("vault.test is down".to_owned()))
        } else {
            Ok(ciphertext.into())
        }
    }
}

fn add_key(folder: &TempDir, number: u32, mode: u32) -> PathBuf {
    let path = folder.path().join(RootKeyFiles::file_name(number));
    fs::write(&path, new_symmetric_key().expect("a key")).expect("written");
    fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("a mode");
    path
}

fn started(folder: &TempDir, service: Option<&Arc<CountingService>>) -> Arc<NodeKeyring> {
    let service = service.map(|service| service.clone() as _);
    let sources = RootKeySources { service, ..RootKeySources::in_folder(folder.path().to_owned()) };
    Arc::new(NodeKeyring::new(sources, None))
}

fn name(text: &str) -> ProjectName {
    ProjectName::parse(text).expect("a name")
}

async fn created(keyring: &NodeKeyring, project: &str, others: &[&WrappedSeed]) -> ProjectSeed {
    let seed = keyring.create(&name(project), others).await.expect("a seed");
    ProjectSeed {
        project: name(project),
        seed,
        since: Revision(1),
        revision: Revision(1),
        earlier: Vec::new(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_seed_is_bound_to_its_project_and_id() {
    let folder = TempDir::new().expect("a folder");
    add_key(&folder, 1, 0o600);
    for service in [None, Some(&Arc::default())] {
        let warm = started(&folder, service);
        let row = created(&warm, "shop", &[]).await;
        assert!(started(&folder, service).cipher(&row).await.is_ok());
        for keyring in [warm, started(&folder, service)] {
            assert!(keyring.cipher(&ProjectSeed { project: name("other"), ..row.clone() }).await.is_err());
            let renamed = WrappedSeed { id: "other".to_owned(), ..row.seed.clone() };
            assert!(keyring.cipher(&ProjectSeed { seed: renamed, ..row.clone() }).await.is_err());
        }
    }
}

#[tokio::test]
async fn new_seeds_get_the_key_in_use_and_deleted_ones_are_forgotten() {
    let folder = TempDir::new().expect("a folder");
    let old = add_key(&folder, 9, 0o600);
    let keyring = started(&folder, None);
    let row = created(&keyring, "shop", &[]).await;
    add_key(&folder, 10, 0o600);
    keyring.follow(&[&row]).await;
    assert_ne!(keyring.names().current.as_ref(), Some(&row.seed.root_key), "10 is newer than 9");
    assert_eq!(created(&keyring, "next", &[&row.seed]).await.seed.root_key, row.seed.root_key);
    fs::remove_file(old).expect("removed");
    keyring.follow(&[&row]).await;
    assert!(matches!(keyring.state(&row), SeedState::MemoryOnly(_)));
    assert!(keyring.create(&name("next"), &[&row.seed]).await.is_err());
    keyring.follow(&[]).await;
    assert!(keyring.state(&row).is_lost());
}

#[test]
fn an_unusable_file_is_not_the_same_as_no_key() {
    let folder = TempDir::new().expect("a folder");
    assert_eq!(started(&folder, None).dry_run_cipher().err(), Some(KeyFault::NotConfigured));
    add_key(&folder, 1, 0o644);
    fs::write(add_key(&folder, 2, 0o600), "c2hvcnQ=").expect("written");
    let keyring = started(&folder, None);
    assert!(matches!(keyring.dry_run_cipher(), Err(KeyFault::Unavailable(_))));
    let faults = keyring.names().faults;
    assert!(faults[0].contains("at least 32 bytes") && faults[1].contains("chmod"), "{faults:?}");
}

/// Fifty reads at once. Returns how many succeeded, and the decryptions since the last count.
async fn read(keyring: &Arc<NodeKeyring>, row: &ProjectSeed, service: &CountingService) -> (usize, u64) {
    let mut reads = JoinSet::new();
    let began = tokio::time::Instant::now();
    for (keyring, row) in std::iter::repeat_n((keyring.clone(), row.clone()), 50) {
        reads.spawn(async move { keyring.cipher(&row).await.err() });
    }
    let faults: Vec<KeyFault> = reads.join_all().await.into_iter().flatten().collect();
    assert!(began.elapsed() < UNWRAP_WAIT + Duration::from_secs(1));
    assert!(faults.iter().all(|fault| !fault.to_string().contains("vault.test")), "{faults:?}");
    (50 - faults.len(), service.decryptions.swap(0, SeqCst))
}

#[tokio::test(start_paused = true)]
async fn reads_share_one_attempt_and_only_the_job_retries() {
    let folder = TempDir::new().expect("a folder");
    let service = Arc::new(CountingService::default());
    let first = started(&folder, Some(&service));
    let row = created(&first, "shop", &[]).await;
    let other = created(&first, "other", &[]).await;
    service.decryptions.store(0, SeqCst);
    assert_eq!(read(&started(&folder, Some(&service)), &row, &service).await, (50, 1));

    service.is_down.store(true, SeqCst);
    let keyring = started(&folder, Some(&service));
    assert_eq!(read(&keyring, &row, &service).await, (0, 1));
    sleep(Duration::from_mins(1)).await;
    assert_eq!(read(&keyring, &row, &service).await, (0, 0), "the failure is remembered");
    keyring.follow(&[&row, &other]).await;
    assert_eq!(read(&keyring, &other, &service).await, (0, 2), "one seed, and the test of the service");
    assert!(!keyring.state(&other).is_lost(), "an outage is no loss");

    service.is_down.store(false, SeqCst);
    sleep(roots::OUTAGE_PAUSE).await;
    keyring.follow(&[&row, &other]).await;
    assert_eq!(service.decryptions.swap(0, SeqCst), 3, "both seeds, and the test");
    keyring.follow(&[&row, &other]).await;
    assert_eq!(read(&keyring, &other, &service).await, (50, 0));
}

/// The row after a rotation to the newest root key.
async fn rotated(keyring: &NodeKeyring, row: &ProjectSeed) -> ProjectSeed {
    keyring.reload().await;
    let RenewedSeed { seed, previous } =
        keyring.renew(row, &keyring.names().current.expect("a key")).await.expect("a seed");
    row.renewed(seed, previous, row.revision.next())
}

#[tokio::test]
async fn a_root_key_opens_all_earlier_values_and_no_later_one() {
    let folder = TempDir::new().expect("a folder");
    let mut file = add_key(&folder, 1, 0o600);
    let keyring = started(&folder, None);
    let mut row = created(&keyring, "shop", &[]).await;
    let request = Digest([7; 32]);
    let mut stolen = Vec::new();
    let mut written = Vec::new();
    for number in 2..6 {
        let thief = started(&folder, None);
        stolen.push(thief.cipher(&row).await.expect("only the newest key is needed"));
        let cipher = keyring.cipher(&row).await.expect("a cipher");
        written.push((cipher.seal(b"here", "7").expect("sealed"), cipher.keyed(&request)));

        fs::remove_file(&file).expect("removed");
        file = add_key(&folder, number, 0o600);
        let next = rotated(&keyring, &row).await;
        keyring.follow(&[&next]).await;
        assert!(keyring.cipher(&row).await.is_ok(), "a request that began before the rotation");
        assert!(thief.cipher(&next).await.is_err());
        row = next;
    }

    for (theft, cipher) in stolen.iter().enumerate() {
        for (write, (sealed, keyed)) in written.iter().enumerate() {
            assert_eq!(cipher.open(b"here", sealed).as_deref(), (write <= theft).then_some("7"));
            assert_eq!(cipher.has_keyed(&request, keyed), write <= theft);
            assert_eq!(cipher.open(b"there", sealed), None);
        }
        assert!(stolen[..theft].iter().all(|other| other.keyed(&request) != cipher.keyed(&request)));
    }
}

#[tokio::test(start_paused = true)]
async fn earlier_seeds_need_no_call_and_their_damage_is_reported() {
    let folder = TempDir::new().expect("a folder");
    let service = Arc::new(CountingService::default());
    let first = started(&folder, Some(&service));
    let mut row = created(&first, "shop", &[]).await;
    for _ in 0..3 {
        row = rotated(&first, &row).await;
    }
    service.decryptions.store(0, SeqCst);
    assert_eq!(read(&started(&folder, Some(&service)), &row, &service).await, (50, 1));

    row.earlier.swap(0, 1);
    let keyring = started(&folder, Some(&service));
    assert!(keyring.cipher(&row).await.is_err());
    assert!(keyring.state(&row).is_lost());
}
