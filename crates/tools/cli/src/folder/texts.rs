//! The files that `guardian.yaml` declares as texts. The key of a text is its whole path, with the extension.

use guardian_toolkit::failure::{Failure, Result};
use serde::{Deserialize, Serialize};
use std::path::Path;

/// Characters of a key besides letters, digits and the slash.
pub const KEY_MARKS: &str = "._:@+~-";
const KEY_BYTES_MAX: usize = 255;
const KEY_RULE: &str = "a key has up to 255 ASCII letters, digits and `._:@+~-`, and each part between slashes begins \
    and ends with a letter or a digit";

/// Patterns for paths inside the folder of an environment. A `*` stands for any characters, also for slashes.
#[derive(Clone, Debug, Default, Deserialize, PartialEq, Serialize)]
#[serde(transparent)]
pub struct TextPatterns(Vec<String>);

impl TextPatterns {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn matches(&self, name: &str) -> bool {
        self.0.iter().any(|pattern| fits(pattern, name))
    }

    /// The patterns that match none of these names.
    pub fn unused(&self, names: &[&String]) -> Vec<&String> {
        self.0.iter().filter(|pattern| !names.iter().any(|name| fits(pattern, name))).collect()
    }

    /// Refuses a pattern that no key can match, such as `nginx/`, `./a.conf` or `*.{conf,cfg}`.
    pub fn check(&self, manifest: &Path) -> Result {
        let Some(pattern) = self.0.iter().find(|pattern| !is_key(&pattern.replace('*', "x"))) else {
            return Ok(());
        };
        Err(Failure::usage(format!("{}: no key can match `{pattern}` in `texts`", manifest.display()))
            .detail(KEY_RULE)
            .advise(
                "write a path inside an environment's folder, with * as the only wildcard, as in `nginx/*`",
            ))
    }
}

/// The line of `guardian.yaml` that declares a text.
pub fn declaration(name: &str) -> String {
    format!("texts: [\"{name}\"]")
}

pub fn is_key(name: &str) -> bool {
    let is_word = |letter: char| letter.is_ascii_alphanumeric();
    let is_part = |part: &str| {
        part.starts_with(is_word)
            && part.ends_with(is_word)
            && part.chars().all(|letter| is_word(letter) || KEY_MARKS.contains(letter))
    };
    name.len() <= KEY_BYTES_MAX && name.split('/').all(is_part)
}

/// Fails if a text cannot keep its name. Under another name, the file that includes it would not find it.
pub fn require_key(name: &str, path: &Path) -> Result {
    if is_key(name) {
        return Ok(());
    }
    Err(Failure::usage(format!("{} is declared as a text, but `{name}` cannot be a key", path.display()))
        .detail(KEY_RULE)
        .advise("rename or remove the file, or narrow the pattern in `texts`"))
}

fn fits(pattern: &str, name: &str) -> bool {
    let Some((start, rest)) = pattern.split_once('*') else { return pattern == name };
    let (middle, end) = rest.rsplit_once('*').unwrap_or(("", rest));
    let inner = name.strip_prefix(start).and_then(|rest| rest.strip_suffix(end));
    inner
        .and_then(|inner| middle.split('*').try_fold(inner, |rest, part| Some(rest.split_once(part)?.1)))
        .is_some()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_star_stands_for_any_characters() {
        for (pattern, name, expected) in [
            ("haproxy.cfg", "haproxy.cfg", true),
            ("haproxy.cfg", "old/haproxy.cfg", false),
            ("nginx/*", "nginx/sites-enabled/default", true),
            ("nginx/**", "nginx/a", true),
            ("nginx/*", "nginx.conf", false),
            ("*.conf", "conf.d/a.conf", true),
            ("*.conf", "a.conf.yaml", false),
            ("*/rules/*.yml", "prometheus/rules/a.yml", true),
            ("*/rules/*.yml", "prometheus/a.yml", false),
            ("a*a", "a", false),
        ] {
            assert_eq!(fits(pattern, name), expected, "{pattern}: {name}");
        }
    }

    #[test]
    fn a_pattern_that_no_key_can_match_is_refused() {
        let check = |pattern: &str| TextPatterns(vec![pattern.to_owned()]).check(Path::new("guardian.yaml"));
        for pattern in ["nginx/", "./a.conf", "/etc/*", "*.{conf,cfg}", "a?.conf", ".htaccess", ""] {
            assert!(check(pattern).is_err(), "{pattern}");
        }
        assert!(check("*").is_ok() && check("*/conf.d/*.conf").is_ok());
    }
}
