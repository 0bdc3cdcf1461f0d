//! Finds the lines of a text, such as `redis.conf`, that have a password. It knows no syntax, but looks for a name that
//! a value follows, and judges the two like a member of a document. It prefers a miss to a false alarm.

use crate::suspicion::{Suspicion, suspicion};

/// Settings for a password that [`suspicion`] does not know by their names.
const PASSWORD_NAMES: &[&str] = &["requirepass", "masterauth", "rootpw", "bindpw", "authpass", "psk"];
/// First words of lines in which a plain word such as `password` names a setting, and is not part of a sentence.
const ACCOUNT_WORDS: &[&str] = &["user", "username", "machine", "server"];
const COMMENT_MARKS: &[&str] = &["#", ";", "//", "/*", "* ", "-- ", "<!--"];
const QUOTES: [char; 2] = ['"', '\''];
/// The bytes after a name that are examined. Without a bound, a long line of names would take quadratic time.
const VALUE_BYTES_MAX: usize = 200;

/// A line with a password, or all lines of a private key.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct SuspectLine<'a> {
    /// The number of the first line, from 1.
    pub number: usize,
    /// The position of `value` in the text, in bytes.
    pub offset: usize,
    /// The line before the password.
    pub lead: &'a str,
    /// The password, and the rest of its line.
    pub value: &'a str,
    pub reason: Suspicion,
}

/// Whether a search includes the lines that are comments. Shipped files have examples of passwords in them.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum CommentSearch {
    Skip,
    Include,
}

/// What is suspected in a string.
#[derive(Debug)]
pub enum StringSuspicion<'a> {
    Whole(Suspicion),
    /// Empty for an ordinary string.
    Lines(Vec<SuspectLine<'a>>),
}

/// Examines a value with this name. A string with a line break is searched line by line, and so is a whole document.
pub fn examine_string<'a>(
    name: &str,
    value: &'a str,
    is_document: bool,
    comments: CommentSearch,
) -> StringSuspicion<'a> {
    let has_lines = value.contains('\n');
    let is_one_value = |reason: &Suspicion| {
        !has_lines || reason.is_encrypted() || value.starts_with("-----BEGIN ") || is_secret_name(name)
    };

    match suspicion(name, value).filter(is_one_value) {
        Some(reason) => StringSuspicion::Whole(reason),
        None if has_lines || is_document => StringSuspicion::Lines(suspect_lines(value, comments)),
        None => StringSuspicion::Lines(Vec::new()),
    }
}

fn suspect_lines(text: &str, comments: CommentSearch) -> Vec<SuspectLine<'_>> {
    let mut found = Vec::new();
    let mut lines = text.split_inclusive('\n').zip(1..);
    let last_key_end = text.rfind("-----END ");
    let mut end = 0;

    while let Some((line, number)) = lines.next() {
        let start = end;
        end += line.len();
        let words = line.trim_start_matches('\u{feff}').trim_start();
        if comments == CommentSearch::Skip && COMMENT_MARKS.iter().any(|mark| words.starts_with(mark)) {
            continue;
        }

        let key = line.find("-----BEGIN ").filter(|at| {
            line.contains("PRIVATE KEY") && last_key_end.is_some_and(|key_end| key_end > start + at)
        });
        let mut last = line;
        while key.is_some()
            && !last.contains("-----END ")
            && let Some((next, _)) = lines.next()
        {
            end += next.len();
            last = next;
        }

        let key = key.map(|at| (at, Suspicion::PrivateKey));
        let places = [key, named_password(line), suspect_word(line)].into_iter().flatten();
        // The earliest place has the others in its rest of the line.
        if let Some((at, reason)) = places.min_by_key(|(at, _)| *at).or_else(|| suspect_as_value(line)) {
            let offset = start + at;
            let value = text[offset..end].trim_end_matches(['\r', '\n']);
            found.push(SuspectLine { number, offset, lead: &line[..at], value, reason });
        }
    }
    found
}

/// Judges a whole line like a value of a document, so that a text gets every warning that its lines would get.
fn suspect_as_value(line: &str) -> Option<(usize, Suspicion)> {
    let reason = suspicion("", line).filter(|reason| !reason.is_encrypted() && !passes_variable(line))?;
    Some((0, reason))
}

/// Whether a parameter only passes a value on, as `?token=$arg_token` does in nginx.
fn passes_variable(text: &str) -> bool {
    text.contains("=$") && !text.contains('@')
}

/// The position of the first word that is a token, or an address with a password.
fn suspect_word(line: &str) -> Option<(usize, Suspicion)> {
    let is_part = |letter: char| !letter.is_whitespace() && !QUOTES.contains(&letter);
    runs(line, is_part).find_map(|(at, word)| {
        let word = word.trim_end_matches([';', ',']);
        let assigned = word.split_once('=').map_or("", |(_, value)| value);
        let is_token = [word, assigned].iter().any(|part| suspicion("", part) == Some(Suspicion::Token));
        let is_address = word.contains("://") && !passes_variable(word);

        if is_token {
            Some((at, Suspicion::Token))
        } else {
            (is_address && suspicion("", word) == Some(Suspicion::Url)).then_some((at, Suspicion::Url))
        }
    })
}

/// The position of the first value that follows the name of a password.
fn named_password(line: &str) -> Option<(usize, Suspicion)> {
    let is_part = |letter: char| letter.is_ascii_alphanumeric() || matches!(letter, '_' | '-' | '.');
    let (first_at, first) = runs(line, is_part).next()?;

    let found = runs(line, is_part).find_map(|(at, name)| {
        let end = at + name.len();
        let rest = &line[end..line.floor_char_boundary(end + VALUE_BYTES_MAX)];
        let value = match (first, name) {
            // HAProxy, and the users and the sentinels of Redis.
            ("stats", "auth") => rest.split_once(':')?.1,
            ("user", "on") => rest.split_once(" >")?.1,
            ("sentinel", "auth-pass") => rest.trim_start().split_once(' ')?.1,
            (_, "Basic" | "Bearer") if line[..at].ends_with(QUOTES) && rest.starts_with(' ') => {
                rest.trim_start()
            }
            _ if !is_secret_name(name) => return None,
            _ => assigned_value(&line[..at], rest).or_else(|| {
                let is_setting = name.contains(['_', '-']) || ACCOUNT_WORDS.contains(&first);
                argument(name, rest, at == first_at, is_setting)
            })?,
        };
        is_password(value).then_some(end + rest.len() - value.len())
    });
    found.map(|at| (at, Suspicion::Name))
}

/// The text after `name =`, `"name":`, `'name' =>`, `<name>` or `define('name',`.
fn assigned_value<'a>(before: &str, rest: &'a str) -> Option<&'a str> {
    let signs: &[&str] = if before.ends_with('<') {
        &[">"]
    } else if before.trim_end_matches(QUOTES).ends_with("define(") {
        &[","]
    } else {
        &["=>", ":=", "=", ":"]
    };
    let rest = rest.trim_start_matches(['"', '\'', ']']).trim_start();
    let value = signs.iter().find_map(|sign| rest.strip_prefix(sign))?;
    // In an address such as `http://token:8080`, the name is that of a host or a user.
    (!before.ends_with('/')).then(|| value.trim_start())
}

/// The text after a name and a space. Sentences have that form too, so a plain word counts only at the start of a line,
/// in lower case, and with a single value.
fn argument<'a>(name: &str, rest: &'a str, is_first: bool, is_setting: bool) -> Option<&'a str> {
    let value = rest.strip_prefix([' ', '\t'])?.trim_start();
    let is_single =
        value.starts_with(QUOTES) || value.split_whitespace().nth(1).is_none_or(|word| word.starts_with('#'));
    let is_directive = is_first && is_single && name.starts_with(|letter: char| letter.is_ascii_lowercase());
    // As in `proxy_pass backend;` of nginx.
    let is_upstream = name.ends_with("_pass") && value.contains(';');
    ((is_setting || is_directive) && !is_upstream).then_some(value)
}

/// Whether a text begins with a value that is neither a placeholder nor code that fetches the password.
fn is_password(text: &str) -> bool {
    let value = match text.chars().next().filter(|first| QUOTES.contains(first)) {
        Some(quote) => text[1..].split(quote).next().unwrap_or_default(),
        None if text.starts_with(['!', '*', '&', '#', '%', '{', '<', '-']) => return false,
        None => {
            let word = text.split([' ', '\t', '\r', '\n', '"', '\'', '<']).next().unwrap_or_default();
            if word.contains(['(', '[']) {
                return false;
            }
            word.trim_end_matches([';', ','])
        }
    };

    // A hash such as `$6$…` has more of these signs.
    let is_variable = value.starts_with('$') && !value.starts_with("${") && !value[1..].contains('$');
    let is_macro =
        value.contains('_') && value.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_');
    let is_file = value == "files" || matches!(value.rsplit_once('.'), Some((_, "key" | "pem")));

    !(is_variable || is_macro || is_file)
        && value.contains(char::is_alphanumeric)
        && suspicion("password", value).is_some_and(|reason| !reason.is_encrypted())
}

fn is_secret_name(name: &str) -> bool {
    suspicion(name, "x").is_some() || PASSWORD_NAMES.iter().any(|known| name.eq_ignore_ascii_case(known))
}

/// The longest parts of a line that have only such letters, with their positions.
fn runs(line: &str, is_part: fn(char) -> bool) -> impl Iterator<Item = (usize, &str)> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let start = end + line[end..].find(is_part)?;
        end = line[start..].find(|letter| !is_part(letter)).map_or(line.len(), |length| start + length);
        Some((start, &line[start..end]))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_password_is_found_in_the_syntaxes_of_common_programs() {
        for line in [
            "requirepass hunter2",
            "masterauth \"hunter2 and more\"",
            "user app on >hunter2 ~* +@all",
            "sentinel auth-pass main hunter2",
            "\tstats auth admin:hunter2",
            "  user admin insecure-password hunter2 groups ops",
            "fastcgi_param DB_PASSWORD hunter2;",
            "proxy_set_header Authorization \"Basic hunter2\";",
            "password = hunter2 # of the database",
            "password hunter2",
            "password=!hunter2",
            "export DB_PASS='hunter2'",
            "    bearer_token: hunter2",
            "{\"port\": 1, \"clientSecret\": \"hunter2\"}",
            "$db['password'] = 'hunter2';",
            "define('DB_PASSWORD', 'hunter2');",
            "<password>hunter2</password>",
            "app = host=db password=hunter2 port=5432",
            "proxy_pass ftp://app:hunter2@db/;",
            "url = amqp://app:hunter2@db password=hunter2",
        ] {
            let text = format!("größe 1\r\n\r\n{line}\r\nport 1\r\n");
            let found = suspect_lines(&text, CommentSearch::Skip);
            let [suspect] = found[..] else { panic!("{line}: {found:?}") };
            assert_eq!(suspect.number, 3, "{line}");
            assert_eq!(format!("{}{}", suspect.lead, suspect.value), line);
            assert!(!text[..suspect.offset].contains("hunter2"), "{line}");
        }
    }

    #[test]
    fn examples_references_and_sentences_are_no_passwords() {
        for line in [
            "# requirepass foobared",
            "; url = amqp://app:example@db",
            "requirepass \"\"",
            "requirepass ${REDIS_PASSWORD}",
            "proxy_pass backend;",
            "fastcgi_pass unix:/run/php/php-fpm.sock;",
            "proxy_set_header X-Token $cookie_token;",
            "proxy_pass ftp://token:8080/?token=$arg_token;",
            "ssl_certificate_key /etc/ssl/private/site.key;",
            "password_file: /run/secrets/db",
            "password: {{ vault_password }}",
            "password: !secret db",
            "password = getenv('DB_PASSWORD')",
            "PasswordAuthentication no",
            "passwd: files",
            "password required pam_unix.so",
            "Enter your password below",
            "Password reset",
        ] {
            assert_eq!(suspect_lines(line, CommentSearch::Skip), [], "{line}");
        }
        assert_eq!(suspect_lines("# requirepass foobared", CommentSearch::Include).len(), 1);
    }

    #[test]
    fn a_private_key_is_one_finding_with_all_its_lines() {
        let key = ["BEGIN", "END"].map(|edge| format!("-----{edge} EC PRIVATE KEY-----")).join("\nAA\n");
        let text = format!("<key>\n{key}\n</key>\npassword x\n");
        let found = suspect_lines(&text, CommentSearch::Skip);
        let found: Vec<_> = found.iter().map(|line| (line.number, line.value, line.reason)).collect();
        assert_eq!(found, [(2, key.as_str(), Suspicion::PrivateKey), (6, "x", Suspicion::Name)]);

        let alone = examine_string("pem", &key, false, CommentSearch::Skip);
        assert!(matches!(alone, StringSuspicion::Whole(Suspicion::PrivateKey)), "{alone:?}");
    }
}
