//! Hides the values that look like passwords, so that a diff or a preview can show the rest of a document. In a text, it
//! hides only their lines.

use crate::node::{decoded, quoted};
use crate::suspect_lines::{CommentSearch, StringSuspicion, SuspectLine, examine_string};
use crate::{JsonMember, JsonNode};
use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};

const HIDDEN: &str = "(hidden)";
const CHANGED: &str = "(hidden, changed)";

/// Masks the documents of one config. Its results are compact JSON with the same structure.
#[derive(Clone, Copy, Debug)]
pub struct PasswordMask<'a> {
    /// The name of the values that are in no object.
    pub key: &'a str,
    /// How the strings begin that are no plaintext.
    pub ciphertext_prefix: &'a str,
}

impl PasswordMask<'_> {
    /// Whether a text has a word that a mask puts in place of a password.
    pub fn is_in(text: &str) -> bool {
        text.contains(HIDDEN) || text.contains(CHANGED)
    }

    /// The document with `(hidden)` in place of each password.
    pub fn document(self, document: &JsonNode<'_>) -> String {
        self.after(None, document)
    }

    /// As [`Self::document`], but a password that differs from that of the earlier document is `(hidden, changed)`. So
    /// two documents that differ still do when they are masked.
    pub fn after(self, earlier: Option<&JsonNode<'_>>, document: &JsonNode<'_>) -> String {
        let mut out = String::new();
        self.write(self.key, document, earlier, &mut out);
        out
    }

    fn write(self, name: &str, node: &JsonNode<'_>, earlier: Option<&JsonNode<'_>>, out: &mut String) {
        match node {
            JsonNode::Scalar(json) => {
                let earlier =
                    if let Some(JsonNode::Scalar(earlier)) = earlier { Some(*earlier) } else { None };
                let shown = self.scalar(name, json, earlier, out.is_empty());
                out.push_str(&shown.map_or(Cow::Borrowed(*json), |text| Cow::Owned(quoted(&text))));
            }
            JsonNode::Array(items) => {
                let earlier =
                    if let Some(JsonNode::Array(earlier)) = earlier { earlier.as_slice() } else { &[] };
                out.push('[');
                for (at, item) in items.iter().enumerate() {
                    out.push_str(if at == 0 { "" } else { "," });
                    self.write(name, item, earlier.get(at), out);
                }
                out.push(']');
            }
            JsonNode::Object(members) => {
                let earlier: BTreeMap<_, _> = match earlier {
                    Some(JsonNode::Object(earlier)) => {
                        earlier.iter().map(|member| (member.name(), &member.value)).collect()
                    }
                    _ => BTreeMap::new(),
                };
                out.push('{');
                for (at, member) in members.iter().enumerate() {
                    out.extend([if at == 0 { "" } else { "," }, &*member.written, ":"]);
                    let own = member.name();
                    let paired = if own == "value" { pair_name(members) } else { None };
                    self.write(
                        paired.as_deref().unwrap_or(&own),
                        &member.value,
                        earlier.get(&own).copied(),
                        out,
                    );
                }
                out.push('}');
            }
        }
    }

    /// The string to show; `None` if the value has no password.
    fn scalar(self, name: &str, json: &str, earlier: Option<&str>, is_document: bool) -> Option<String> {
        let text = plain(json);
        let found = self.examine(name, &text, is_document)?;
        let old_text = earlier.filter(|earlier| *earlier != json).map(plain);
        let old = old_text.as_ref().and_then(|old| self.examine(name, old, is_document));

        Some(match (found, old) {
            (StringSuspicion::Whole(_), None) => HIDDEN.to_owned(),
            (StringSuspicion::Whole(_), Some(_)) => CHANGED.to_owned(),
            (StringSuspicion::Lines(lines), Some(StringSuspicion::Lines(old))) => {
                without_passwords(&text, &lines, &old)
            }
            (StringSuspicion::Lines(lines), _) => without_passwords(&text, &lines, &[]),
        })
    }

    /// Comments count too, because a real password may have been commented out.
    fn examine<'t>(self, name: &str, text: &'t str, is_document: bool) -> Option<StringSuspicion<'t>> {
        if text.starts_with(self.ciphertext_prefix) || is_label(text) {
            return None;
        }
        let found = examine_string(name, text, is_document, CommentSearch::Include);
        (!matches!(&found, StringSuspicion::Lines(lines) if lines.is_empty())).then_some(found)
    }
}

fn plain(json: &str) -> Cow<'_, str> {
    if json.starts_with('"') { decoded(json) } else { Cow::Borrowed(json) }
}

/// Whether another mask has put the text there, as `(secret changed)`.
fn is_label(text: &str) -> bool {
    let words = text.strip_prefix('(').and_then(|rest| rest.strip_suffix(')'));
    words.is_some_and(|words| words.chars().all(|c| c.is_ascii_lowercase() || matches!(c, ' ' | ',')))
}

/// The name of the value in `{"name": …, "value": …}`.
fn pair_name<'m>(members: &'m [JsonMember<'_>]) -> Option<Cow<'m, str>> {
    match &members.iter().find(|member| member.name() == "name")?.value {
        JsonNode::Scalar(json) => Some(plain(json)),
        JsonNode::Array(_) | JsonNode::Object(_) => None,
    }
}

/// Lines with the same start are compared with the earlier ones in their order.
fn without_passwords(text: &str, lines: &[SuspectLine<'_>], earlier: &[SuspectLine<'_>]) -> String {
    let mut passwords = BTreeMap::<&str, VecDeque<&str>>::new();
    for line in earlier {
        passwords.entry(line.lead).or_default().push_back(line.value);
    }

    let mut shown = String::new();
    let mut done = 0;
    for line in lines {
        let old = passwords.get_mut(line.lead).and_then(VecDeque::pop_front);
        let label = if old.is_some_and(|old| old != line.value) { CHANGED } else { HIDDEN };
        shown.extend([&text[done..line.offset], label]);
        // A private key keeps its lines, so that the later ones keep their numbers.
        for inner in line.value.split_inclusive('\n').filter(|inner| inner.ends_with('\n')) {
            shown.extend([if inner.ends_with("\r\n") { "\r\n" } else { "\n" }, HIDDEN]);
        }
        done = line.offset + line.value.len();
    }
    shown + &text[done..]
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parse;

    fn masked(key: &str, earlier: &str, document: &str) -> String {
        let mask = PasswordMask { key, ciphertext_prefix: "sealed:" };
        mask.after(parse(earlier).as_ref(), &parse(document).expect("JSON"))
    }

    #[test]
    fn only_the_passwords_of_a_document_are_hidden() {
        let document = |password: &str, other: &str| {
            let members = format!(r#""pwd":"{password}","token":"(secret)","secret":"sealed:AA","n":1.10"#);
            format!(
                r#"{{{members},"passwords":["{other}"],"env":[{{"value":"{other}","name":"DB_PASSWORD"}}]}}"#
            )
        };
        assert_eq!(masked("a", &document("one", "x"), &document("two", "x")), document(CHANGED, HIDDEN));
        assert_eq!(masked("db/password", "null", r#""one""#), quoted(HIDDEN));
    }

    #[test]
    fn only_the_passwords_of_a_text_are_hidden() {
        let key = ["BEGIN", "END"].map(|edge| format!("-----{edge} EC PRIVATE KEY-----")).join("\nAA\n");
        let text = |first: &str, second: &str| {
            quoted(&format!("# password = old\npassword = {first}\nport 1\npassword = {second}\n{key}\n"))
        };
        let lines = "# password = (hidden)\npassword = (hidden)\nport 1\npassword = (hidden, changed)\n";
        let expected = quoted(&format!("{lines}{}", "(hidden)\n".repeat(3)));
        assert_eq!(masked("a", &text("one", "two"), &text("one", "one")), expected);
    }
}
