//! Hides the passwords in the lines of texts, so that a preview can show the other lines.

use super::mask::{MaskedTexts, is_ciphertext};
use super::suspect::named_leaves;
use exact_json::{CommentSearch, StringSuspicion, SuspectLine, examine_string};
use guardian_client::api::Document;
use serde_json::Value;
use std::collections::{BTreeMap, VecDeque};

/// The passwords of an earlier text in their order, by the start of their lines.
type EarlierPasswords = BTreeMap<String, VecDeque<String>>;

/// Masks two versions of a config. A line whose password has changed still differs afterwards.
pub fn masked_texts(key: &str, before: Option<&Document>, after: Option<&Document>) -> MaskedTexts {
    let mut masked = MaskedTexts::default();
    let mut earlier = BTreeMap::<String, EarlierPasswords>::new();

    each_text(key, before, |pointer, text, lines| {
        let passwords = earlier.entry(pointer.clone()).or_default();
        let shown = without_passwords(text, lines, |line| {
            passwords.entry(line.lead.to_owned()).or_default().push_back(line.value.to_owned());
            "(hidden)"
        });
        masked.before.insert(pointer, shown);
    });

    each_text(key, after, |pointer, text, lines| {
        let mut passwords = earlier.remove(&pointer).unwrap_or_default();
        let shown = without_passwords(text, lines, |line| {
            let old = passwords.get_mut(line.lead).and_then(VecDeque::pop_front);
            if old.is_some_and(|old| old != line.value) { "(hidden, changed)" } else { "(hidden)" }
        });
        masked.after.insert(pointer, shown);
    });
    masked
}

/// Calls `each` with the pointer, the text and the suspect lines of every text that has some. Comments count too,
/// because a real password may have been commented out.
fn each_text(key: &str, document: Option<&Document>, mut each: impl FnMut(String, &str, &[SuspectLine<'_>])) {
    let leaves = document.into_iter().flat_map(|document| named_leaves(key, document));
    for (name, leaf) in leaves.filter(|(_, leaf)| !is_ciphertext(&leaf.json)) {
        let text = leaf.plain();
        if let StringSuspicion::Lines(lines) =
            examine_string(&name, &text, leaf.path.is_empty(), CommentSearch::Include)
            && !lines.is_empty()
        {
            each(leaf.pointer(), &text, &lines);
        }
    }
}

/// The text as JSON, with a label in place of each password.
fn without_passwords(
    text: &str,
    lines: &[SuspectLine<'_>],
    mut label: impl FnMut(&SuspectLine<'_>) -> &'static str,
) -> String {
    let mut shown = String::new();
    let mut done = 0;
    for line in lines {
        shown.extend([&text[done..line.offset], label(line)]);
        // A private key keeps its lines, so that the later ones keep their numbers.
        for inner in line.value.split_inclusive('\n').filter(|inner| inner.ends_with('\n')) {
            shown.extend([if inner.ends_with("\r\n") { "\r\n" } else { "\n" }, "(hidden)"]);
        }
        done = line.offset + line.value.len();
    }
    Value::from(shown + &text[done..]).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_passwords_of_a_text_are_hidden() {
        let key = ["BEGIN", "END"].map(|edge| format!("-----{edge} EC PRIVATE KEY-----")).join("\nAA\n");
        let text = |first: &str, second: &str| {
            let text = format!("# password = old\npassword = {first}\nport 1\npassword = {second}\n{key}\n");
            Document::from_value(&[text]).expect("JSON")
        };
        let masked = masked_texts("a", Some(&text("one", "two")), Some(&text("one", "one")));

        let shown = |second: &str| {
            let lines = format!("# password = (hidden)\npassword = (hidden)\nport 1\npassword = {second}\n");
            Value::from(lines + &"(hidden)\n".repeat(3)).to_string()
        };
        assert_eq!(masked.before["/0"], shown("(hidden)"));
        assert_eq!(masked.after["/0"], shown("(hidden, changed)"));
    }
}
