//! Everything that the cluster stored or sent, and the search through it.

use super::needles::{Meaning, Needles};
use parking_lot::{Mutex, MutexGuard};
use reqwest::header::HeaderMap;
use std::collections::BTreeSet;
use std::io::Read as _;
use std::sync::Arc;

const ZSTD_MAGIC: &[u8] = &[0x28, 0xb5, 0x2f, 0xfd];
const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b, 0x08];

/// Where bytes were found. A number is the index of a node.
#[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
pub enum Place {
    /// A response that may contain secrets. It is not searched.
    Reveal,
    Response,
    Export,
    DownloadedBackup,
    ScheduledBackup,
    Files(usize),
    OtherFiles,
    Log(usize),
    Metrics(usize),
    Trace,
    Webhook,
    SupportBundle,
    Database,
}

struct Exhibit {
    place: Place,
    name: String,
    bytes: Vec<u8>,
}

#[derive(Default)]
pub struct Findings {
    pub leaks: BTreeSet<String>,
    pub controls: BTreeSet<(Place, String)>,
}

#[derive(Clone, Default)]
pub struct Evidence(Arc<Mutex<Vec<Exhibit>>>);

impl Evidence {
    /// Returns the number of the exhibit, for [`Self::append`].
    pub fn add(&self, place: Place, name: &str, bytes: Vec<u8>) -> usize {
        let mut all = self.exhibits();
        all.push(Exhibit { place, name: name.to_owned(), bytes });
        all.len() - 1
    }

    pub fn append(&self, number: usize, bytes: &[u8]) {
        self.exhibits()[number].bytes.extend(bytes);
    }

    /// Whether an exhibit of this name contains the text.
    pub fn has(&self, name: &str, text: &str) -> bool {
        self.exhibits()
            .iter()
            .any(|exhibit| exhibit.name == name && String::from_utf8_lossy(&exhibit.bytes).contains(text))
    }

    pub fn search(&self, needles: &Needles) -> Findings {
        let mut findings = Findings::default();
        for Exhibit { place, name, bytes } in
            self.exhibits().iter().filter(|exhibit| exhibit.place != Place::Reveal)
        {
            let mut texts = vec![bytes.clone()];
            while let Some(text) = texts.pop() {
                texts.extend(decompressed(&text));
                for needle in needles.find(&text) {
                    match &needle.meaning {
                        Meaning::Control(text) => findings.controls.insert((*place, text.clone())),
                        Meaning::Leak(what) => findings
                            .leaks
                            .insert(format!("LEAK of {what} ({}) in {place:?}: {name}", needle.encoding)),
                    };
                }
            }
        }
        findings
    }

    fn exhibits(&self) -> MutexGuard<'_, Vec<Exhibit>> {
        self.0.lock()
    }
}

/// The headers as on the wire.
pub fn head_text(headers: &HeaderMap) -> Vec<u8> {
    headers
        .iter()
        .flat_map(|(name, value)| [name.as_ref(), &b": "[..], value.as_bytes(), b"\n"].concat())
        .collect()
}

/// The content of every zstd frame and gzip member, wherever it begins, so that no file format needs to be known. An
/// error is expected: the magic number may be there by chance, and a frame may be cut. What precedes the error counts.
fn decompressed(bytes: &[u8]) -> Vec<Vec<u8>> {
    let mut texts = Vec::new();
    for magic in [ZSTD_MAGIC, GZIP_MAGIC] {
        for at in memchr::memmem::find_iter(bytes, magic) {
            let rest = &bytes[at..];
            let mut text = Vec::new();
            let _ = if magic == ZSTD_MAGIC {
                zstd::Decoder::with_buffer(rest)
                    .and_then(|frames| frames.single_frame().read_to_end(&mut text))
            } else {
                flate2::bufread::GzDecoder::new(rest).read_to_end(&mut text)
            };
            texts.push(text);
        }
    }
    texts
}

#[test]
fn encoded_and_compressed_secrets_are_found() {
    use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE, Engine as _};
    let mut needles = Needles::default();
    let secret = needles.secret("one");
    let document = format!(r#"{{"a":"{secret}"}}"#);
    needles.add_digests(&format!(r#"{{"content":{document}}}"#));
    let is_found = |bytes: &[u8]| {
        let evidence = Evidence::default();
        evidence.add(Place::Response, "test", [b"before", bytes, b"after"].concat());
        !evidence.search(&needles).leaks.is_empty()
    };
    assert!(!is_found(b"nothing"));
    assert!(is_found(format!("{:?}", secret.as_bytes()).as_bytes()));
    for shift in ["", "a", "ab"] {
        assert!(is_found(BASE64_STANDARD.encode(format!("{shift}{secret}")).as_bytes()));
    }
    for text in [&secret, &format!("\"{secret}\""), &document] {
        let digest = domain::Digest::of(&[text.as_bytes()]);
        assert!(is_found(&digest.0) && is_found(&digest.to_string().as_bytes()[..16]), "{text}");
        assert!(is_found(BASE64_URL_SAFE.encode(digest.0).as_bytes()), "{text}");
    }
    let text = format!("{:?}{secret}", (0..500).collect::<Vec<_>>());
    let mut gzip = Vec::new();
    flate2::read::GzEncoder::new(text.as_bytes(), flate2::Compression::best())
        .read_to_end(&mut gzip)
        .expect("gzip");
    for packed in [gzip, zstd::encode_all(text.as_bytes(), 3).expect("zstd")] {
        assert!(needles.find(&packed).is_empty() && is_found(&packed));
    }
}
