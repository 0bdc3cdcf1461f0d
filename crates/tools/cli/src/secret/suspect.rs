//! Finds the values of a document that look like passwords, with the pointers that seal them.

use super::is_within;
use super::mask::is_ciphertext;
use exact_json::{CommentSearch, StringSuspicion, Suspicion, examine_string};
use guardian_client::api::Document;
use guardian_toolkit::document::{Leaf, PathStep, leaves};

/// A value that should probably be secret.
#[derive(Clone, Debug)]
pub struct Suspect {
    pub pointer: String,
    /// The pointer that seals the value: its own, or that of the list around it.
    pub sealable: String,
    /// The line of a text, from 1; `None` if the whole value is suspected.
    pub line: Option<usize>,
    pub reason: Suspicion,
}

/// The suspects of a config. Inside the secrets that the document names, only encrypted values count.
pub fn find(key: &str, document: &Document) -> Vec<Suspect> {
    let mut found = Vec::new();
    for (name, leaf) in named_leaves(key, document).into_iter().filter(|(_, leaf)| !is_ciphertext(&leaf.json))
    {
        let reasons = match examine_string(&name, &leaf.plain(), leaf.path.is_empty(), CommentSearch::Skip) {
            StringSuspicion::Whole(reason) => vec![(None, reason)],
            StringSuspicion::Lines(lines) => {
                lines.iter().map(|line| (Some(line.number), line.reason)).collect()
            }
        };

        for (line, reason) in reasons {
            let members = leaf.path.iter().take_while(|step| matches!(step, PathStep::Member(_)));
            let sealable = Leaf { path: members.cloned().collect(), json: String::new() }.pointer();
            if reason.is_encrypted() || !document.secrets().iter().any(|secret| is_within(&sealable, secret))
            {
                found.push(Suspect { pointer: leaf.pointer(), sealable, line, reason });
            }
        }
    }
    found
}

/// The leaves of a config, with the names that say whether they are passwords.
pub(super) fn named_leaves(key: &str, document: &Document) -> Vec<(String, Leaf)> {
    let mut named: Vec<(String, Leaf)> = Vec::new();
    for leaf in leaves(document, true) {
        let name = pair_name(named.last().map(|(_, previous)| previous), &leaf);
        let name = name.unwrap_or_else(|| leaf.names().last().unwrap_or(key).to_owned());
        named.push((name, leaf));
    }
    named
}

/// The pointers that seal the suspects, other than encrypted values.
pub fn sealable(suspects: &[Suspect]) -> Vec<String> {
    let plain = suspects.iter().filter(|suspect| !suspect.reason.is_encrypted());
    let mut pointers: Vec<String> = plain.map(|suspect| suspect.sealable.clone()).collect();
    pointers.dedup();
    pointers
}

/// The name of the value in `{"name": …, "value": …}`.
fn pair_name(previous: Option<&Leaf>, leaf: &Leaf) -> Option<String> {
    let previous = previous
        .filter(|sibling| sibling.names().last() == Some("name") && leaf.names().last() == Some("value"))?;
    (previous.path.split_last()?.1 == leaf.path.split_last()?.1).then(|| previous.plain())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_and_a_bare_value_are_sealed_as_a_whole() {
        let check = |key, json: &str| sealable(&find(key, &Document::new(json).expect("JSON")));
        assert_eq!(check("db/password", r#""x""#), [""]);
        assert_eq!(check("a", r#"{"u/s":[{"pwd":"x"},{"pwd":"y"}],"token":"{cipher}A"}"#), ["/u~1s"]);
        assert_eq!(check("a", r#"{"env":[{"name":"DB_PASSWORD","value":"x"}]}"#), ["/env"]);
    }
}
