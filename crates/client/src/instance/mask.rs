//! Masks secret values in the messages of an application. It prevents accidents; it cannot stop an application that
//! wants to reveal a value.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use guardian_api::Document;
use percent_encoding::{NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};
use std::fmt::Write as _;

/// Parts of a value are masked from this length on, because programs shorten and wrap what they quote.
const FRAGMENT_BYTES: usize = 6;
/// The number of documents that are remembered for each key.
const DOCUMENTS_MAX: usize = 16;
/// Deleted configs without secrets are forgotten, except for at least this many recent ones.
const DELETED_KEYS_MIN: usize = 1024;
const MASK: &str = "***";

/// The secret values that an application has got.
#[derive(Clone, Debug, Default)]
pub struct SecretMask {
    secret: BTreeMap<String, VecDeque<Document>>,
    /// The documents without secrets, with the number of the call that last passed their key.
    public: BTreeMap<String, (u64, VecDeque<Document>)>,
    calls: u64,
    /// The most configs that one call has passed.
    configs_max: usize,
}

impl SecretMask {
    /// Remembers a document, if it has secret values. The 16 that were passed last are kept for each key.
    pub fn learn(&mut self, key: &str, document: &Document) {
        if !document.secrets().is_empty() {
            remember(self.secret.entry(key.to_owned()).or_default(), document);
        }
    }

    /// Remembers all configs that an application gets. Once there is a secret, the text of the others is remembered too:
    /// it is not masked as a part of a secret, which would confirm a writer's guess.
    pub fn learn_all<'a>(&mut self, configs: impl IntoIterator<Item = (&'a str, &'a Document)>) {
        let (plain, sealed): (Vec<_>, Vec<_>) =
            configs.into_iter().partition(|(_, document)| document.secrets().is_empty());
        for (key, document) in sealed {
            self.learn(key, document);
        }
        if self.secret.is_empty() {
            return;
        }
        self.calls += 1;
        self.configs_max = self.configs_max.max(plain.len());
        for (key, document) in plain {
            let (call, known) = self.public.entry(key.to_owned()).or_default();
            *call = self.calls;
            remember(known, document);
        }
        let kept = self.configs_max + DELETED_KEYS_MIN;
        if self.public.len() > 2 * kept {
            let mut calls: Vec<u64> = self.public.values().map(|(call, _)| *call).collect();
            calls.sort_unstable();
            self.public.retain(|_, (call, _)| *call >= calls[calls.len() - kept]);
        }
    }

    /// The text with `***` for each secret value, and for each part of one that has at least 6 bytes. It ignores the
    /// case of ASCII letters, and finds Base64, hex, and the escapes of JSON, URLs, HTML, Python and shells.
    pub fn apply(&self, text: &str) -> String {
        let lower = text.to_ascii_lowercase();
        let mut fragments: HashMap<&[u8], Vec<usize>> = HashMap::new();
        for (at, fragment) in lower.as_bytes().windows(FRAGMENT_BYTES).enumerate() {
            fragments.entry(fragment).or_default().push(at);
        }

        let mut is_secret = vec![false; text.len()];
        let mut suspects = HashMap::new();
        for form in self.values().iter().flat_map(|value| encodings(value)) {
            for (at, _) in lower.match_indices(&form) {
                is_secret[at..at + form.len()].fill(true);
            }
            let parts = form.as_bytes().windows(FRAGMENT_BYTES);
            suspects.extend(parts.filter_map(|part| fragments.remove_entry(part)));
        }

        // A writer could otherwise put guesses into a config, and learn a secret byte by byte from what is masked.
        // This reads all configs, which only a text with a suspect part is worth.
        if !suspects.is_empty() {
            for public in self.public_texts() {
                for part in public.as_bytes().windows(FRAGMENT_BYTES) {
                    if let Some(places) = suspects.get_mut(part) {
                        places.clear();
                    }
                }
            }
        }
        for at in suspects.into_values().flatten() {
            is_secret[at..at + FRAGMENT_BYTES].fill(true);
        }

        let mut masked = String::new();
        for (at, character) in text.char_indices() {
            if !is_secret[at] {
                masked.push(character);
            } else if !masked.ends_with(MASK) {
                masked.push_str(MASK);
            }
        }
        masked
    }

    /// All that is known and not secret, in lower case.
    fn public_texts(&self) -> impl Iterator<Item = String> {
        let plain = self.public.values().flat_map(|(_, known)| known).map(whole_text);
        let keys = self.public.keys().chain(self.secret.keys()).map(|key| key.to_ascii_lowercase());
        self.secret.values().flatten().filter_map(public_text).chain(plain).chain(keys)
    }

    fn values(&self) -> BTreeSet<String> {
        let mut values = BTreeSet::new();
        for document in self.secret.values().flatten() {
            let Ok(root) = document.parse::<Value>() else {
                // It is too deep or has too large a number, so all its parts count as secret.
                values.extend(document.as_str().split(['"', ':', ',', '[', ']', '}']).map(str::to_owned));
                continue;
            };
            for value in document.secrets().iter().filter_map(|pointer| root.pointer(pointer)) {
                collect_texts(value, &mut values);
            }
        }
        values
    }
}

fn remember(known: &mut VecDeque<Document>, document: &Document) {
    // An unchanged document shares its text, which is then not read.
    let is_shared = |last: &Document| std::ptr::eq(last.as_str(), document.as_str());
    if known.front().is_some_and(|last| is_shared(last) && last.secrets() == document.secrets()) {
        return;
    }
    known.retain(|other| other != document);
    known.push_front(document.clone());
    known.truncate(DOCUMENTS_MAX);
}

/// A document as it is written, and its strings without escapes, in lower case. It may be too deep for a parser.
fn whole_text(document: &Document) -> String {
    let mut text = document.as_str().to_owned();
    let mut rest = document.as_str();
    while let Some(start) = rest.find('"') {
        let mut strings = serde_json::Deserializer::from_str(&rest[start..]).into_iter::<String>();
        let length = if let Some(Ok(string)) = strings.next() {
            text.extend(["\0", &string]);
            strings.byte_offset()
        } else {
            1
        };
        rest = &rest[start + length..];
    }
    text.to_ascii_lowercase()
}

/// The texts of a document that are not secret, in lower case.
fn public_text(document: &Document) -> Option<String> {
    let mut root = document.parse::<Value>().ok()?;
    for pointer in document.secrets() {
        root.pointer_mut(pointer)?.take();
    }
    let mut texts = BTreeSet::new();
    collect_texts(&root, &mut texts);
    Some(texts.into_iter().collect::<Vec<_>>().join("\0").to_ascii_lowercase())
}

/// The names of members in a sealed object are secret too.
fn collect_texts(value: &Value, texts: &mut BTreeSet<String>) {
    match value {
        Value::Array(items) => items.iter().for_each(|item| collect_texts(item, texts)),
        Value::Object(members) => {
            texts.extend(members.keys().cloned());
            members.values().for_each(|member| collect_texts(member, texts));
        }
        Value::String(text) => texts.extend([text.clone(), text.trim().to_owned()]),
        other => texts.extend([other.to_string()]),
    }
}

/// The usual ways to write a value, in lower case.
fn encodings(value: &str) -> BTreeSet<String> {
    let json = json_escaped(value);
    let mut forms = vec![value.to_owned(), json_escaped(&json), value.as_bytes().escape_ascii().to_string()];
    let mut ascii = String::new();
    let mut hex = String::new();
    // Writing to a `String` cannot fail.
    for unit in json.encode_utf16() {
        let _ = match u8::try_from(unit) {
            Ok(byte @ ..0x80) => ascii.write_char(byte.into()),
            _ => write!(ascii, "\\u{unit:04x}"),
        };
    }
    let _ = value.bytes().try_for_each(|byte| write!(hex, "{byte:02x}"));
    let for_scripts = json.replace('&', r"\u0026").replace('<', r"\u003c").replace('>', r"\u003e");
    forms.extend([json.replace('/', r"\/"), for_scripts, json, ascii, hex]);
    forms.extend(["''", r"'\''"].map(|quote| value.replace('\'', quote)));
    forms.push(value.replace('\\', r"\\").replace('\'', r"\'"));
    let html = value.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;").replace('"', "&quot;");
    forms.extend(["'", "&#39;", "&#x27;", "&apos;"].map(|quote| html.replace('\'', quote)));
    for kept in ["", "-._~", "-._~/", "-._*", "-._~!*'()"] {
        let mut url = utf8_percent_encode(value, NON_ALPHANUMERIC).to_string();
        for byte in kept.bytes() {
            url = url.replace(&format!("%{byte:02X}"), &char::from(byte).to_string());
        }
        forms.extend([url.replace("%20", "+"), url]);
    }
    // Within a longer text, such as `user:password`, the value begins at any of three offsets.
    for bytes in (0..3).filter_map(|skipped| value.as_bytes().get(skipped..)) {
        for encoded in [STANDARD.encode(bytes), STANDARD.encode(&bytes[..bytes.len() / 3 * 3])] {
            forms.extend([encoded.replace('+', "-").replace('/', "_"), encoded]);
        }
    }
    forms.iter().map(|form| form.to_ascii_lowercase()).collect()
}

fn json_escaped(value: &str) -> String {
    let quoted = Value::from(value).to_string();
    quoted[1..quoted.len() - 1].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn check(secret: impl Into<Value>, text: &str, expected: &str) {
        let mut mask = SecretMask::default();
        for secret in [secret.into(), json!("its successor")] {
            let document = Document::from_value(&json!({"user": "public", "secret": secret})).expect("JSON");
            mask.learn("db", &document.with_secrets(vec!["/secret".to_owned()]));
        }
        assert_eq!(mask.apply(text), expected);
    }

    #[test]
    fn values_and_their_parts_are_masked() {
        check("hunter2", "public: HUNTER2 is wrong", "public: *** is wrong");
        check("correct horse battery staple", "input='correct h...y staple'", "input='***...***'");
        check(json!({"pin": [4711]}), "pin is 4711", "*** is ***");
        check("", "nothing", "nothing");
        check("republican", "user public, key republican", "user public, key ***");
    }

    #[test]
    fn a_guess_in_another_config_is_not_confirmed() {
        let secret = Document::new(r#""swordfish42""#).expect("JSON").with_secrets(vec![String::new()]);
        for json in [r#""swordf swordg""#, r#"{"n":1e999,"sw\u006frdf swordg":1}"#] {
            let guesses = Document::new(json).expect("JSON");
            let mut mask = SecretMask::default();
            mask.learn_all([("a", &guesses), ("db", &secret)]);
            mask.learn_all([("a", &Document::new("1").expect("JSON"))]);
            assert_eq!(mask.apply("swordf swordg, swordfish42, fish42"), "swordf swordg, ***, ***");
        }
    }

    #[test]
    fn deleted_configs_are_forgotten() {
        let plain = Document::new("1").expect("JSON");
        let mut mask = SecretMask::default();
        mask.learn("db", &plain.clone().with_secrets(vec![String::new()]));
        for number in 0..3 * DELETED_KEYS_MIN {
            mask.learn_all([("stays", &plain), (&number.to_string(), &plain)]);
        }
        assert!(mask.public.contains_key("stays") && !mask.public.contains_key("0"));
    }

    #[test]
    fn encoded_values_are_masked() {
        for text in [
            r#"p\"ä &'/-"#,
            r#"p\"\u00e4 &'/-"#,
            r#"p"ä &\'/-"#,
            r#"p"ä &'\''/-"#,
            "p%22%C3%A4+%26%27%2F-",
            "p&quot;ä &amp;&#x27;/-",
            "7022c3a42026272f2d",
            "cCLDpCAmJy8t",
        ] {
            check("p\"ä &'/-", text, "***");
        }
        check("hunter7", "Basic dXNlcjpodW50ZXI3", "Basic dXNlcjpo***");
    }
}
