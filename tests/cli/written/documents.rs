//! Documents that are hard to write in other formats: fixed lists of awkward values, and seeded random mixtures.

use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::Value;
use std::collections::BTreeMap;

/// The number of all documents. An agent follows at most this many single keys.
const DOCUMENTS: usize = 100;

/// Texts that look like other types or like syntax, separated by spaces. Every format can express each of them.
const WORDS: &str = "NO no off On y N yes ~ null NULL true False 22:22 1:30.5 0o7 010 08 0x1F 0b11 -0b1 1_000 1,000 1e3 \
    1E+3 1.10 .5 5. +1 -0 ._ _1 .inf -.INF .NaN 1.2.3 2026-03-01 2026-3-1t1:02:03Z 12:30:45 << = - --- ... -a ? : a: a:b # \
    a#b &a *a !a !!str | > % @a ` [ ] { } , [a] {} ' '' \" \"\"\" $ $$ $A $(a) `a` \\ \\\\ \\n \\u0041 a\\b a=b a.b ; \
    export ü ÿ 日本 😀 a 10s $__toml_private_datetime";
/// Texts with white space and characters that are not printable. Every format can express each of them.
const SPACES: &[&str] = &[
    "",
    " ",
    " a",
    "a ",
    "a: b",
    "a #b",
    "- a",
    "? a",
    "\t",
    "a\tb",
    "\u{1}",
    "\u{8}",
    "\u{b}",
    "\u{c}",
    "\u{1b}",
    "\u{1c}",
    "\u{7f}",
    "\u{85}",
    "\u{9f}",
    "\u{a0}",
    "\u{2028}",
    "\u{2029}",
    "\u{3000}",
    "\u{feff}",
    "2001-12-14 21:59:43.10 -5",
];
/// Texts that some format refuses.
const HARD: &[&str] = &[
    "\n",
    "a\nb",
    "a\n",
    "a\n\n",
    "\na",
    " a\nb\n",
    "\ta\n\tb",
    "a \nb",
    "a\n\n  b\n# c\n---\n...\n",
    "a\\\nb",
    "\r",
    "a\r\nb",
    "a\rb",
    "\0",
    "${HOME}",
    "${",
    "it's \"a\" #1",
    "'a'\nB='b'",
    "\u{fffe}",
    "\u{fdd0}",
    "\u{10ffff}",
];
const NUMBERS: &str = "0 -0 -0.0 1 -1 1.0 1.10 0.1 1e3 1E3 1e+3 1.5e3 -2e-7 1.0e+03 0e0 1e300 5e-324 2147483648 \
    9007199254740993 9223372036854775807 -9223372036854775808 0.30000000000000004";
/// Numbers that do not fit into 64 bits.
const LARGE: &[&str] = &[
    "9223372036854775808",
    "100000000000000000000",
    "-123456789012345678901234567890",
    "0.12345678901234567890123",
];

/// The JSON texts of all documents.
pub fn all(seed: u64) -> Vec<String> {
    let easy: Vec<&str> = WORDS.split(' ').chain(SPACES.iter().copied()).collect();
    let mut documents = vec![texts(&easy), "{}".to_owned(), r#"{"a":{},"b":[],"":{"c":1}}"#.to_owned()];
    documents.extend(HARD.iter().map(|&text| texts(&[text])));
    documents
        .push(object(NUMBERS.split(' ').enumerate().map(|(at, text)| (format!("n{at}"), text.to_owned()))));
    let fraction = format!("0.{}", "3".repeat(1100));
    documents.extend(LARGE.iter().chain([&fraction.as_str()]).map(|text| format!(r#"{{"n":{text}}}"#)));
    // Around the longest key of YAML, and across the buffers of readers.
    let long = ["k".repeat(1000), "k".repeat(1025), "ü".repeat(600), "😀".repeat(1100), "a😀".repeat(1100)];
    documents.push(texts(&long.each_ref().map(String::as_str)));
    // Around the longest line of Docker.
    documents.extend([65_533, 65_534].map(|bytes| format!(r#"{{"v":"{}"}}"#, "x".repeat(bytes))));
    let mut generator = Generator { random: StdRng::seed_from_u64(seed), easy };
    documents.resize_with(DOCUMENTS, || generator.object(0));
    documents
}

/// A document that has each text as a value and as a name.
fn texts(texts: &[&str]) -> String {
    let member =
        |(at, text): (usize, &&str)| (format!("t{at}"), object([((*text).to_owned(), quoted(text))]));
    object(texts.iter().enumerate().map(member))
}

fn object(members: impl IntoIterator<Item = (String, String)>) -> String {
    let members: Vec<String> =
        members.into_iter().map(|(name, json)| format!("{}:{json}", quoted(&name))).collect();
    format!("{{{}}}", members.join(","))
}

fn quoted(text: &str) -> String {
    Value::from(text).to_string()
}

struct Generator {
    random: StdRng,
    easy: Vec<&'static str>,
}

impl Generator {
    fn object(&mut self, depth: usize) -> String {
        let mut members = BTreeMap::new();
        for at in 0..self.random.random_range(1..5) {
            // Most names at the root start with a letter, as those of variables must.
            let start =
                if depth == 0 && self.random.random_ratio(19, 20) { format!("k{at}") } else { String::new() };
            members.insert(start + &self.text(), self.value(depth + 1));
        }
        object(members.into_iter().rev())
    }

    fn value(&mut self, depth: usize) -> String {
        match self.random.random_range(0..if depth < 4 { 50 } else { 40 }) {
            0 => "null".to_owned(),
            1 => self.choose(LARGE),
            2..5 => self.choose(&["true", "false", "[]", "{}"]),
            5..10 => self.choose(&NUMBERS.split(' ').collect::<Vec<_>>()),
            10..40 => quoted(&self.text()),
            40..45 => self.object(depth),
            _ => {
                let items: Vec<String> =
                    (0..self.random.random_range(1..4)).map(|_| self.value(depth + 1)).collect();
                format!("[{}]", items.join(","))
            }
        }
    }

    fn text(&mut self) -> String {
        let mut text = String::new();
        for _ in 0..self.random.random_range(1..4) {
            let pieces = if self.random.random_ratio(1, 20) { HARD } else { self.easy.as_slice() };
            text.push_str(pieces.choose(&mut self.random).expect("a piece"));
        }
        text
    }

    fn choose(&mut self, texts: &[&str]) -> String {
        (*texts.choose(&mut self.random).expect("a text")).to_owned()
    }
}
