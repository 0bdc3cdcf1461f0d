//! Finds the suspected values of a document, and tells which of them are almost certainly credentials.

use crate::JsonNode;
use crate::node::decoded;
use crate::suspect_lines::{CommentSearch, StringSuspicion, SuspectLine, examine_string};
use crate::suspicion::{Suspicion, embedded_passwords};
use crate::visit::visit;

/// Values that only stand for a password or label its field, without case and separators.
const STAND_INS: &[&str] = &[
    "todo",
    "tbd",
    "fixme",
    "na",
    "nil",
    "unset",
    "notset",
    "undefined",
    "unused",
    "empty",
    "default",
    "auto",
    "example",
    "dummy",
    "hidden",
    "string",
    "password",
    "passwort",
    "kennwort",
    "motdepasse",
    "contraseña",
    "senha",
    "wachtwoord",
    "apikey",
];
/// Any value with one of these parts is such a stand-in.
const STAND_IN_PARTS: &[&str] =
    &["changeme", "changethis", "replaceme", "replacewith", "placeholder", "redacted", "tobeset", "xxxxxxxx"];
/// How references to a value that is kept elsewhere begin, in lower case.
const REFERENCE_STARTS: &[&str] = &[
    "${",
    "%(",
    "!secret ",
    "env:",
    "ref:",
    "secret:",
    "secrets/",
    "ssm:",
    "projects/",
    "@microsoft.keyvault(",
];

/// A value of a document that should probably be secret.
#[derive(Clone, Copy, Debug)]
pub struct SuspectValue<'a> {
    pub pointer: &'a str,
    /// The pointer that leads through objects only: its own, or that of the outermost array around it.
    pub sealable: &'a str,
    /// The line of a text, from 1; `None` if the whole value is suspected.
    pub line: Option<usize>,
    /// The value, or the rest of its line.
    pub text: &'a str,
    pub reason: Suspicion,
    /// Whether it is no placeholder, reference, number or label either.
    pub is_credential: bool,
}

/// Calls `each` for the suspected values in their written order, except those that another tool has encrypted. `key` is
/// the name of the document itself.
pub fn visit_suspects(key: &str, document: &JsonNode<'_>, each: &mut dyn FnMut(SuspectValue<'_>)) {
    let mut array: Option<String> = None;
    // In `{"name": …, "value": …}`, the first member names the second.
    let mut pair_name = None;
    visit(document, None, &mut |place| {
        let pointer = place.pointer;
        array
            .take_if(|outer| !pointer.strip_prefix(outer.as_str()).is_some_and(|rest| rest.starts_with('/')));
        let named = pair_name.take().filter(|_| place.name == "value");
        if place.name == "name" {
            pair_name = place.scalars().next().map(String::from);
        }
        let values = match place.value {
            JsonNode::Array(items) if place.is_leaf() => items.as_slice(),
            JsonNode::Array(_) => {
                array.get_or_insert_with(|| pointer.to_owned());
                return;
            }
            other => std::slice::from_ref(other),
        };

        let name = named.as_deref().unwrap_or(if pointer.is_empty() { key } else { place.name });
        let sealable = array.as_deref().unwrap_or(pointer);
        let is_document = matches!(document, JsonNode::Scalar(_));
        for value in values {
            let JsonNode::Scalar(json) = value else { continue };
            let is_string = json.starts_with('"');
            let text = if is_string { decoded(json) } else { (*json).into() };
            match examine_string(name, &text, is_document, CommentSearch::Skip) {
                StringSuspicion::Whole(reason) if reason.is_encrypted() => {}
                StringSuspicion::Whole(reason) => {
                    let is_credential = is_string && is_certain(name, &text, reason);
                    each(SuspectValue { pointer, sealable, line: None, text: &text, reason, is_credential });
                }
                StringSuspicion::Lines(lines) => {
                    for line in &lines {
                        each(SuspectValue {
                            pointer,
                            sealable,
                            line: Some(line.number),
                            text: line.value,
                            reason: line.reason,
                            is_credential: is_certain_line(line),
                        });
                    }
                }
            }
        }
    });
}

fn is_certain_line(line: &SuspectLine<'_>) -> bool {
    if line.reason != Suspicion::Name {
        return is_certain("", line.value, line.reason);
    }
    let is_separator = |letter: char| !letter.is_ascii_alphanumeric() && letter != '_';
    let name = line.lead.rsplit(is_separator).find(|word| !word.is_empty()).unwrap_or_default();
    let value = match line.value.strip_prefix(['"', '\'']) {
        Some(quoted) => quoted.split(['"', '\'']).next(),
        None => line.value.split([' ', '\t', ';', ',', '<']).next(),
    };
    is_certain(name, value.unwrap_or_default(), Suspicion::Name)
}

fn is_certain(name: &str, value: &str, reason: Suspicion) -> bool {
    match reason {
        Suspicion::Cipher | Suspicion::Encrypted => false,
        Suspicion::PrivateKey => !value.contains("..."),
        Suspicion::Token => !is_stand_in(value),
        Suspicion::Url => embedded_passwords(value).any(|password| !is_stand_in(password)),
        Suspicion::Name => !is_stand_in(value) && !is_setting(&letters(name), value),
    }
}

/// The letters and digits of a text, in lower case.
fn letters(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Whether the value is a placeholder, or says where the password is.
fn is_stand_in(value: &str) -> bool {
    let lower = value.trim().to_lowercase();
    let plain = letters(value);
    let is_variable =
        value.contains('_') && value.chars().all(|letter| letter.is_ascii_uppercase() || letter == '_');
    is_variable
        || plain.chars().all(|letter| letter == 'x')
        || STAND_INS.contains(&plain.as_str())
        || STAND_IN_PARTS.iter().any(|part| plain.contains(part))
        || lower.strip_prefix("your").is_some_and(|rest| rest.starts_with(['-', '_', ' ']))
        || REFERENCE_STARTS.iter().any(|start| lower.starts_with(start))
}

/// Whether the value is a number, a duration, a sentence or a name, although its own name is that of a secret.
fn is_setting(name: &str, value: &str) -> bool {
    let is_password =
        ["password", "passwd", "passphrase", "pass", "pwd", "pw"].iter().any(|end| name.ends_with(end));
    let unit = value.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let is_number = unit.is_empty() && !is_password;
    let is_duration = unit.len() < value.len() && ["ms", "s", "m", "h", "d"].contains(&unit);
    let is_sentence = value.contains(' ')
        && value.starts_with(char::is_uppercase)
        && !value.contains(|letter: char| letter.is_ascii_digit());

    // `token` may be a currency or a kind of header, and `secret` may name a Secret of Kubernetes.
    let is_words = value.chars().all(|letter| letter.is_ascii_alphabetic() || "-_.".contains(letter));
    let is_word = name.ends_with("token") && value.len() <= "bearer".len();
    let names_secret = ["secret", "credentials"].contains(&name)
        && ["-secret", "-secrets", "-credentials", "-tls"].iter().any(|end| value.ends_with(end));
    is_number || is_duration || is_sentence || (is_words && (is_word || names_secret))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The sealable pointers of the credentials.
    fn credentials(json: &str) -> Vec<String> {
        let mut found = Vec::new();
        visit_suspects("db", &crate::parse(json).expect("JSON"), &mut |suspect| {
            found.extend(suspect.is_credential.then(|| suspect.sealable.to_owned()));
        });
        found
    }

    #[test]
    fn a_credential_is_found_with_the_pointer_that_seals_it() {
        for (json, pointer) in [
            (r#"{"db":{"password":"hunter2"}}"#, "/db/password"),
            (r#"{"DB_PASSWORD":"12345678"}"#, "/DB_PASSWORD"),
            (r#"{"SMTP_PW":"12345678"}"#, "/SMTP_PW"),
            (r#"{"chat":"https://discord.com/api/webhooks/1234567890/a1b2c3d4e5"}"#, "/chat"),
            (r#"{"JWT_SECRET":"supersecret"}"#, "/JWT_SECRET"),
            (r#"{"api_token":"correct horse"}"#, "/api_token"),
            (r#"{"urls":["amqp://app:hunter2@mq"]}"#, "/urls"),
            (r#"{"env":[{"name":"DB_PASSWORD","value":"hunter2"}]}"#, "/env"),
            (r#"{"a":[{"b":[{}]}],"ab":{"pwd":"hunter2"}}"#, "/ab/pwd"),
            (r#""port 1\nrequirepass \"hunter2\"\n""#, ""),
        ] {
            assert_eq!(credentials(json), [pointer], "{json}");
        }
    }

    #[test]
    fn placeholders_references_numbers_and_labels_are_no_credentials() {
        for json in [
            r#"{"password":"CHANGE_ME"}"#,
            r#"{"password":"your-password-here"}"#,
            r#"{"password":"xxx"}"#,
            r#"{"password":"${DB_PASSWORD:local}"}"#,
            r#"{"password":"DB_PASSWORD"}"#,
            r#"{"password":"env:PW"}"#,
            r#"{"password":"{cipher}AQ"}"#,
            r#"{"password":123456}"#,
            r#"{"password":"Mot de passe"}"#,
            r#"{"forgot_password":"Passwort vergessen?"}"#,
            r#"{"password_min_length":"twelve"}"#,
            r#"{"MAX_TOKEN":"100000"}"#,
            r#"{"refresh_token":"30d"}"#,
            r#"{"token":"USDC"}"#,
            r#"{"PW":"Palau"}"#,
            r#"{"secret":"db-credentials"}"#,
            r#"{"url":"postgres://user:password@db"}"#,
            r#""port 1\nrequirepass changeme\n""#,
        ] {
            assert_eq!(credentials(json), [""; 0], "{json}");
        }
    }
}
