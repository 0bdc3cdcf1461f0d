//! What the search looks for: the secrets, every plain digest with which a guess could be tested, and the controls.

use super::script::Step;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE, Engine as _};
use domain::Digest;
use serde_json::Value;
use std::collections::{BTreeMap, HashSet};

/// Only this many first bytes of a secret and of a digest are searched, so that shortened ones are found too.
const SECRET_BYTES: usize = 12;
const DIGEST_BYTES: usize = 8;

#[derive(Clone)]
pub enum Meaning {
    Leak(String),
    Control(String),
}

pub struct Needle {
    pub meaning: Meaning,
    pub encoding: &'static str,
    bytes: Vec<u8>,
}

pub struct Needles {
    /// The values by name.
    secrets: BTreeMap<String, String>,
    known: HashSet<Vec<u8>>,
    /// By the [`bucket`] of their first four bytes: there are thousands, and one pass must find them all.
    buckets: Vec<Vec<Needle>>,
}

impl Default for Needles {
    fn default() -> Self {
        let buckets = (0..=u16::MAX).map(|_| Vec::new()).collect();
        Self { secrets: BTreeMap::new(), known: HashSet::new(), buckets }
    }
}

impl Needles {
    /// The value of the secret with this name. It needs no escaping in any format.
    pub fn secret(&mut self, name: &str) -> String {
        let letters = Digest::of(&[b"canary", name.as_bytes()]).0.map(|byte| char::from(b'a' + byte % 26));
        let value = String::from_iter(letters);
        self.add(&value.as_bytes()[..SECRET_BYTES], &Meaning::Leak(format!("the plaintext of ${name}")));
        self.secrets.insert(name.to_owned(), value.clone());
        self.add_digest(&value, "the value", Digest::of(&[value.as_bytes()]));
        value
    }

    pub fn add_control(&mut self, text: &str) {
        self.add(text.as_bytes(), &Meaning::Control(text.to_owned()));
    }

    pub fn add_request(&mut self, step: &Step) {
        self.add_digest(&step.body, "a request with", request_digest(step));
        self.add_digests(&step.body);
    }

    /// Adds the digests of a body, and of each JSON value in it, that contain a secret.
    pub fn add_digests(&mut self, body: &str) {
        let mut values: Vec<Value> =
            body.lines().filter_map(|line| serde_json::from_str(line).ok()).collect();
        while let Some(value) = values.pop() {
            let text = value.to_string();
            self.add_digest(&text, "a JSON text with", Digest::of(&[text.as_bytes()]));
            match value {
                Value::Array(items) => values.extend(items),
                Value::Object(members) => values.extend(members.into_values()),
                _ => {}
            }
        }
        self.add_digest(body, "a body with", Digest::of(&[body.as_bytes()]));
    }

    pub fn find(&self, text: &[u8]) -> Vec<&Needle> {
        let mut found = Vec::new();
        let mut rest = text;
        let buckets = self.buckets.as_slice();
        while let [_, tail @ ..] = rest {
            if let needles @ [_, ..] = buckets[bucket(rest)].as_slice() {
                found.extend(needles.iter().filter(|needle| rest.starts_with(&needle.bytes)));
            }
            rest = tail;
        }
        found
    }

    /// Does nothing unless `text` contains a secret.
    fn add_digest(&mut self, text: &str, kind: &str, digest: Digest) {
        if let Some((name, _)) = self.secrets.iter().find(|(_, value)| text.contains(*value)) {
            self.add(&digest.0[..DIGEST_BYTES], &Meaning::Leak(format!("the SHA-256 of {kind} ${name}")));
        }
    }

    fn add(&mut self, bytes: &[u8], meaning: &Meaning) {
        for (encoding, bytes) in encodings(bytes) {
            if self.known.insert(bytes.clone()) {
                self.buckets[bucket(&bytes)].push(Needle { meaning: meaning.clone(), encoding, bytes });
            }
        }
    }
}

/// The digest by which an idempotency key recognises a request without secrets.
pub fn request_digest(step: &Step) -> Digest {
    let header = |name| step.headers.get(name).map_or("", String::as_str);
    let parts = [
        &step.method,
        &step.path,
        header("if-match"),
        header("if-none-match"),
        header("content-type"),
        &step.body,
    ];
    Digest::of(&[parts.join("\0").as_bytes()])
}

fn bucket(bytes: &[u8]) -> usize {
    let [a, b, c, d, ..] = *bytes else { return 0 };
    (a as usize * 29_791 + b as usize * 961 + c as usize * 31 + d as usize) & 0xffff
}

fn encodings(bytes: &[u8]) -> Vec<(&'static str, Vec<u8>)> {
    let list = format!("{bytes:?}").replace(['[', ']'], "");
    let mut all = vec![
        ("raw", bytes.to_vec()),
        ("hex", hex::encode(bytes).into()),
        ("hex", hex::encode_upper(bytes).into()),
        ("list of bytes", list.replace(' ', "").into()),
        ("list of bytes", list.into()),
    ];
    // In a longer text, the bytes begin at one of three offsets. The characters at both ends depend on the neighbours.
    for offset in 0..3_usize {
        let shifted = [&[0, 0][..offset], bytes].concat();
        for alphabet in [BASE64_STANDARD, BASE64_URL_SAFE] {
            all.push((
                "base64",
                alphabet.encode(&shifted)[(offset * 8).div_ceil(6)..shifted.len() * 8 / 6].into(),
            ));
        }
    }
    all
}
