//! Folders of Spring Cloud Config with the application `web`, written out or random.

use rand::RngExt as _;
use rand::rngs::StdRng;
use rand::seq::IndexedRandom as _;
use std::collections::{BTreeMap, BTreeSet};

/// The texts of files by their names.
pub type SpringTree = BTreeMap<String, String>;

/// Each tree begins with `#### NAME`, and each of its files with `==> NAME`.
const WRITTEN: &str = include_str!("trees.txt");
/// Scalars that YAML 1.1 and 1.2, or two parsers of 1.1, could read differently.
const SCALARS: &str = "yes No ON oFF y n true True tRUE ~ null Null nULL 0 -0 +7 1_000 1__0 _1 0_ 010 0_7 -017 08 0o17 \
    0b101 0b2 0b 0x1F -0x_ff 0X1F 0x 22:22 -1:30:00 1:60 01:30 1:2:3.5 0:30.5 1:30e2 1.10 1. .5 -.5 +1.5 01.5 1_0.0_1 1e3 \
    1E-2 1.5e+3 1e 1e+ 1e1_0 e3 . 1.2.3 .e3 1e999 .inf -.INF +.Inf .nan -.nan .Nan 12345678901234567890 2147483648 \
    2026-11-21 2026-11-21T10:00:00Z = 'off' \"010\" 30s 10MB";
const NAMES: [&str; 8] = [
    "db.url",
    "db.max-size",
    "db.pool",
    "db.pool.min-idle",
    "dark-mode",
    "log.level.com.shop",
    "db.read-hosts",
    "routes",
];
const VALUES: [&str; 8] = ["a", "b", "off", "1_000", "1.10", "", "null", "${x:1}"];
const CONDITIONS: [&str; 8] =
    ["prod", "qa", "!prod", "prod & eu", "qa, eu", "(prod | qa) & !eu", "!(qa|default)", "default"];

pub fn written() -> BTreeMap<String, SpringTree> {
    let mut trees = BTreeMap::new();
    for tree in WRITTEN.split("#### ").skip(1) {
        let mut parts = tree.split("==> ");
        let name = parts.next().and_then(|head| head.lines().next()).expect("a name");
        let files = parts.map(|file| file.split_once('\n').expect("a name and a text"));
        trees.insert(name.to_owned(), files.map(|(name, text)| (name.to_owned(), text.to_owned())).collect());
    }
    let scalars: Vec<_> = SCALARS.split(' ').zip(0..).map(|(text, at)| format!("v{at}: {text}")).collect();
    trees.insert("scalars".to_owned(), [("web.yml".to_owned(), scalars.join("\n"))].into());
    trees
}

pub fn random(random: &mut StdRng) -> SpringTree {
    let mut tree = SpringTree::new();
    for application in ["application", "web"] {
        for profile in ["", "-default", "-qa", "-prod", "-eu"] {
            for extension in ["yaml", "yml", "properties"] {
                if random.random_bool(if profile.is_empty() { 0.5 } else { 0.2 }) {
                    let is_yaml = extension != "properties";
                    let sections: Vec<_> =
                        (0..random.random_range(1..4)).map(|_| section(random, is_yaml)).collect();
                    let text = sections.join(if is_yaml { "---\n" } else { "#---\n" });
                    tree.insert(format!("{application}{profile}.{extension}"), text);
                }
            }
        }
    }
    let first = ["", "spring.profiles.group.qa: [prod, eu]\n", "spring.profiles.include: eu\n"];
    let shared = tree.entry("application.yml".to_owned()).or_default();
    *shared = format!("{}---\n{shared}", pick(random, &first));
    tree
}

fn section(random: &mut StdRng, is_yaml: bool) -> String {
    let mut lines = Vec::new();
    let mut keys = BTreeSet::new();
    if random.random_bool(0.4) {
        let condition = pick(random, &CONDITIONS);
        let value = if is_yaml { format!(" '{condition}'") } else { condition.to_owned() };
        lines.push(format!("spring.config.activate.on-profile:{value}"));
    }
    for name in NAMES {
        if !random.random_bool(0.35) {
            continue;
        }
        let parts: Vec<String> = name.split('.').map(|part| spelled(random, part)).collect();
        let mut values = Vec::new();
        for at in 0..random.random_range(1..4) {
            match name {
                "db.read-hosts" => values.push((format!("[{at}]"), pick(random, &["x", "y", "z"]))),
                "routes" => values.push((format!("[{at}].{}", pick(random, &["id", "uri"])), "r")),
                _ => values = vec![(String::new(), pick(random, &VALUES))],
            }
        }
        let (head, nested) = parts.split_at(random.random_range(1..=parts.len()));
        if !is_yaml || !keys.insert(head.join(".")) {
            keys.insert(parts.join("."));
            lines.extend(values.iter().map(|(rest, value)| format!("{}{rest}: {value}", parts.join("."))));
            continue;
        }
        let mut text = head.join(".") + ":";
        for (part, depth) in nested.iter().zip(1..) {
            text = format!("{text}\n{}{part}:", "  ".repeat(depth));
        }
        for (rest, value) in values {
            text = match rest.split_once(']') {
                None => format!("{text} {value}"),
                Some((_, "")) => format!("{text}\n        - {value}"),
                Some((_, member)) => format!("{text}\n        - {}: {value}", &member[1..]),
            };
        }
        lines.push(text);
    }
    lines.join("\n") + "\n"
}

/// `max-size`, `max_size` or `maxSize`.
fn spelled(random: &mut StdRng, part: &str) -> String {
    match (part.split_once('-'), random.random_range(0..3)) {
        (Some((first, second)), 0) => format!("{first}_{second}"),
        (Some((first, second)), 1) => format!("{first}{}{}", second[..1].to_uppercase(), &second[1..]),
        _ => part.to_owned(),
    }
}

fn pick<'a>(random: &mut StdRng, choices: &[&'a str]) -> &'a str {
    choices.choose(random).expect("there are choices")
}
