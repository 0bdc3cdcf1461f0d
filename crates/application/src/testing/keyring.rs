//! A keyring without cryptography or randomness. All its instances open each other's values.

use crate::ports::{KeyFault, Keyring, RenewedSeed, RootKeyNames, RootKeys, SeedState, ValueCipher};
use async_trait::async_trait;
use domain::{Digest, ProjectName, ProjectSeed, WrappedSeed};
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Debug, Default)]
pub struct FakeKeyring {
    counter: Arc<AtomicU64>,
    root_key: AtomicU64,
}

impl FakeKeyring {
    /// Makes the root key `fake-NUMBER` the current one. The first has the number 0.
    pub fn set_root_key(&self, number: u64) {
        self.root_key.store(number, Ordering::Relaxed);
    }

    fn current(&self) -> String {
        format!("fake-{}", self.root_key.load(Ordering::Relaxed))
    }
}

/// Writes a digest of seed, place and body, then the body: a counter and the text, in hexadecimal digits.
struct FakeCipher {
    seed: String,
    earlier: Vec<String>,
    counter: Arc<AtomicU64>,
}

#[async_trait]
impl Keyring for FakeKeyring {
    async fn create(&self, project: &ProjectName, _: &[&WrappedSeed]) -> Result<WrappedSeed, KeyFault> {
        self.generate(project, &self.current()).await
    }

    async fn renew(&self, row: &ProjectSeed, root_key: &str) -> Result<RenewedSeed, KeyFault> {
        Ok(RenewedSeed { seed: self.generate(&row.project, root_key).await?, previous: row.seed.id.clone() })
    }

    async fn cipher(&self, row: &ProjectSeed) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        let earlier = row.earlier.iter().map(|seed| seed.wrapped.clone()).collect();
        Ok(Arc::new(FakeCipher { seed: row.seed.id.clone(), earlier, counter: self.counter.clone() }))
    }

    fn dry_run_cipher(&self) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        Ok(Arc::new(FakeCipher { seed: String::new(), earlier: Vec::new(), counter: self.counter.clone() }))
    }
}

#[async_trait]
impl RootKeys for FakeKeyring {
    fn names(&self) -> RootKeyNames {
        RootKeyNames {
            current: Some(self.current()),
            usable: vec![self.current()],
            ..RootKeyNames::default()
        }
    }

    async fn reload(&self) {}

    async fn follow(&self, _: &[&ProjectSeed]) {}

    fn state(&self, _: &ProjectSeed) -> SeedState {
        SeedState::Open
    }

    async fn retry(&self, _: &ProjectSeed) -> SeedState {
        SeedState::Open
    }

    async fn rewrap(&self, row: &ProjectSeed, root_key: &str) -> Result<WrappedSeed, KeyFault> {
        Ok(WrappedSeed { root_key: root_key.to_owned(), ..row.seed.clone() })
    }

    async fn generate(&self, project: &ProjectName, root_key: &str) -> Result<WrappedSeed, KeyFault> {
        let id = format!("{project}-{}", self.counter.fetch_add(1, Ordering::Relaxed));
        Ok(WrappedSeed { wrapped: id.clone(), id, root_key: root_key.to_owned() })
    }
}

impl FakeCipher {
    fn seeds(&self) -> impl Iterator<Item = &String> {
        self.earlier.iter().chain([&self.seed])
    }
}

fn tag_of(seed: &str, place: &[u8], body: &str) -> String {
    Digest::of(&[seed.as_bytes(), place, body.as_bytes()]).to_string()
}

impl ValueCipher for FakeCipher {
    fn seal(&self, place: &[u8], plaintext: &str) -> Result<String, KeyFault> {
        let mut body = format!("{:016x}", self.counter.fetch_add(1, Ordering::Relaxed));
        for byte in plaintext.bytes() {
            write!(body, "{byte:02x}").expect("a string takes any text");
        }
        Ok(tag_of(&self.seed, place, &body) + &body)
    }

    fn open(&self, place: &[u8], sealed: &str) -> Option<String> {
        let (tag, body) = sealed.split_at_checked(64)?;
        self.seeds().find(|seed| tag == tag_of(seed, place, body))?;
        let bytes = (16..body.len()).step_by(2).map(|at| u8::from_str_radix(body.get(at..at + 2)?, 16).ok());
        String::from_utf8(bytes.collect::<Option<_>>()?).ok()
    }

    fn keyed(&self, digest: &Digest) -> Digest {
        Digest::of(&[self.seed.as_bytes(), &digest.0])
    }

    fn has_keyed(&self, digest: &Digest, keyed: &Digest) -> bool {
        self.seeds().any(|seed| Digest::of(&[seed.as_bytes(), &digest.0]) == *keyed)
    }
}
