//! A keyring without cryptography or randomness. All its instances open each other's values.

use crate::ports::{KeyFault, Keyring, ValueCipher};
use async_trait::async_trait;
use domain::{Digest, ProjectName, WrappedSeed};
use std::fmt::Write as _;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

#[derive(Debug, Default)]
pub struct FakeKeyring {
    counter: Arc<AtomicU64>,
}

/// Writes a digest of seed, place and body, then the body: a counter and the text, in hexadecimal digits.
struct FakeCipher {
    seed: String,
    counter: Arc<AtomicU64>,
}

#[async_trait]
impl Keyring for FakeKeyring {
    async fn create(&self, project: &ProjectName, _: &[&WrappedSeed]) -> Result<WrappedSeed, KeyFault> {
        let id = format!("{project}-{}", self.counter.fetch_add(1, Ordering::Relaxed));
        Ok(WrappedSeed { wrapped: id.clone(), id, root_key: "fake".to_owned() })
    }

    async fn cipher(&self, _: &ProjectName, seed: &WrappedSeed) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        Ok(Arc::new(FakeCipher { seed: seed.id.clone(), counter: self.counter.clone() }))
    }

    fn trial(&self) -> Result<Arc<dyn ValueCipher>, KeyFault> {
        Ok(Arc::new(FakeCipher { seed: String::new(), counter: self.counter.clone() }))
    }
}

impl FakeCipher {
    fn tag(&self, place: &[u8], body: &str) -> String {
        Digest::of(&[self.seed.as_bytes(), place, body.as_bytes()]).to_string()
    }
}

impl ValueCipher for FakeCipher {
    fn seal(&self, place: &[u8], plaintext: &str) -> Result<String, KeyFault> {
        let mut body = format!("{:016x}", self.counter.fetch_add(1, Ordering::Relaxed));
        for byte in plaintext.bytes() {
            write!(body, "{byte:02x}").expect("a string takes any text");
        }
        Ok(self.tag(place, &body) + &body)
    }

    fn open(&self, place: &[u8], sealed: &str) -> Option<String> {
        let (_, body) = sealed.split_at_checked(64).filter(|(tag, body)| *tag == self.tag(place, body))?;
        let bytes = (16..body.len()).step_by(2).map(|at| u8::from_str_radix(body.get(at..at + 2)?, 16).ok());
        String::from_utf8(bytes.collect::<Option<_>>()?).ok()
    }

    fn keyed(&self, digest: &Digest) -> Digest {
        Digest::of(&[self.seed.as_bytes(), &digest.0])
    }
}
