//! The root keys of a node, in files and in a key service: finds them by name, and wraps seeds. Remembers no seed.

use super::cipher::{FileRootKey, KeyBytes, owner, random};
use super::files::RootKeyFiles;
use super::{RootKeySources, locked};
use application::ports::{KeyService, RootKeyFault, RootKeyNames};
use aws_lc_rs::digest::{SHA256, digest};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use domain::WrappedSeed;
use parking_lot::Mutex;
use secrecy::ExposeSecret as _;
use secrecy::zeroize::Zeroizing;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;

/// Interval of the tests of a key service. They find an expired token before a restart does.
const TEST_INTERVAL: Duration = Duration::from_mins(1);
/// Pause before a key service that failed is called again.
pub(super) const OUTAGE_PAUSE: Duration = Duration::from_secs(2);

pub(super) enum RootKey {
    File(Arc<FileRootKey>),
    Service(Arc<dyn KeyService>),
}

impl RootKey {
    /// Wraps a seed, and proves that the result can be unwrapped: a token may permit only encryption.
    pub(super) async fn wrap(
        &self,
        project: &str,
        id: &str,
        seed: &KeyBytes,
    ) -> Result<WrappedSeed, RootKeyFault> {
        let owner = owner(project, id);
        let (root_key, wrapped) = match self {
            Self::File(key) => (key.name.clone(), key.wrap(&owner, seed)),
            Self::Service(service) => {
                let bound = Zeroizing::new([&seed[..], digest(&SHA256, &owner).as_ref()].concat());
                let (version, wrapped) = service.encrypt(&STANDARD.encode(&*bound).into()).await?;
                (format!("{}@v{version}", service.name()), wrapped)
            }
        };
        let wrapped = WrappedSeed { id: id.to_owned(), root_key, wrapped };
        if self.unwrap(project, &wrapped).await? == *seed { Ok(wrapped) } else { Err(mismatch(&wrapped)) }
    }

    pub(super) async fn unwrap(&self, project: &str, seed: &WrappedSeed) -> Result<KeyBytes, RootKeyFault> {
        let owner = owner(project, &seed.id);
        let bytes = match self {
            Self::File(key) => key.unwrap(&owner, &seed.wrapped),
            Self::Service(service) => {
                let encoded = service.decrypt(&seed.wrapped).await?;
                let bound = Zeroizing::new(STANDARD.decode(encoded.expose_secret()).unwrap_or_default());
                let bytes = bound.strip_suffix(digest(&SHA256, &owner).as_ref());
                bytes.and_then(|bytes| bytes.try_into().ok()).map(Zeroizing::new)
            }
        };
        bytes.ok_or_else(|| mismatch(seed))
    }
}

fn mismatch(seed: &WrappedSeed) -> RootKeyFault {
    RootKeyFault::Mismatch(format!("the root key {} does not unwrap the seed", seed.root_key))
}

/// The last test of the key service.
struct ServiceTest {
    /// The name of the key, with its newest version.
    result: Result<String, RootKeyFault>,
    /// What the last successful test wrapped.
    sample: Option<WrappedSeed>,
    next_at: Instant,
}

pub(super) struct RootKeySet {
    sources: RootKeySources,
    files: Mutex<RootKeyFiles>,
    test: Mutex<Option<ServiceTest>>,
}

impl RootKeySet {
    pub(super) fn new(sources: RootKeySources) -> Self {
        Self { files: Mutex::new(RootKeyFiles::read(&sources.folder)), test: Mutex::default(), sources }
    }

    pub(super) fn find(&self, name: &str) -> Result<RootKey, RootKeyFault> {
        if let Some(service) = &self.sources.service
            && RootKeyNames::is_same(service.name(), name)
        {
            return Ok(RootKey::Service(service.clone()));
        }
        let key = locked(&self.files).keys.iter().map(|(_, key)| key).find(|key| key.name == name).cloned();
        key.map(RootKey::File)
            .ok_or_else(|| RootKeyFault::Mismatch(format!("the root key {name} is missing")))
    }

    /// The key service, if it has the current key.
    pub(super) fn wrapping_service(&self) -> Option<&Arc<dyn KeyService>> {
        self.sources.service.as_ref().filter(|_| !self.sources.prefers_files)
    }

    /// The names of all keys, whether or not the service works, the current one first.
    pub(super) fn configured(&self) -> Vec<String> {
        let mut names: Vec<String> = locked(&self.files).names().map(|(_, name)| name.to_owned()).collect();
        if let Some(service) = &self.sources.service {
            names.insert(if self.sources.prefers_files { names.len() } else { 0 }, service.name().to_owned());
        }
        names
    }

    pub(super) fn names(&self) -> RootKeyNames {
        let mut all = self.configured();
        let mut faults = locked(&self.files).faults.clone();
        let service = self.sources.service.as_ref().map(|service| service.name());
        match locked(&self.test).as_ref().map(|test| &test.result) {
            Some(Ok(versioned)) => {
                all.iter_mut()
                    .filter(|name| Some(name.as_str()) == service)
                    .for_each(|name| name.clone_from(versioned));
            }
            Some(Err(fault)) => faults.push(fault.to_string()),
            None => {}
        }
        let current = all.first().cloned();
        // The service has a version only after a successful test.
        all.retain(|name| Some(name.as_str()) != service);
        RootKeyNames { current, usable: all, faults }
    }

    pub(super) async fn read_files(&self) {
        let folder = self.sources.folder.clone();
        let Ok(new) = tokio::task::spawn_blocking(move || RootKeyFiles::read(&folder)).await else { return };
        let mut files = locked(&self.files);
        if !files.names().eq(new.names()) {
            tracing::info!(keys = ?new, "root keys changed");
        }
        *files = new;
    }

    pub(super) fn is_test_due(&self) -> bool {
        locked(&self.test).as_ref().is_none_or(|test| test.next_at <= Instant::now())
    }

    /// Tests the key service. Returns whether it has lost the key of the last successful test: a new key of the same
    /// name would otherwise go unnoticed.
    pub(super) async fn test_service(&self) -> bool {
        let Some(key) = self.sources.service.clone().map(RootKey::Service) else { return false };
        let earlier = locked(&self.test).as_ref().and_then(|test| test.sample.clone());
        let mut result = key.wrap("", "", &random()).await;
        let mut has_lost = false;
        if let Some(earlier) = earlier.as_ref().filter(|_| result.is_ok()) {
            match key.unwrap("", earlier).await {
                Ok(_) => {}
                Err(RootKeyFault::Mismatch(_)) => has_lost = true,
                Err(outage) => result = Err(outage),
            }
        }
        *locked(&self.test) = Some(ServiceTest {
            next_at: Instant::now() + if result.is_ok() { TEST_INTERVAL } else { OUTAGE_PAUSE },
            sample: result.clone().ok().or(earlier),
            result: result.map(|sample| sample.root_key),
        });
        has_lost
    }
}
