//! What a search for a text finds: values, lines of texts, and paths. Case is ignored.

use crate::{JsonNode, JsonPlace};

/// Maximum length of an excerpt, in characters.
const EXCERPT_CHARS_MAX: usize = 200;
/// The characters that an excerpt shows before a late match.
const LEAD_CHARS: usize = 40;
/// Folding and the removal of escapes shorten a path by at most this factor.
const SHRINK_FACTOR_MAX: usize = 4;

/// A text to search for.
#[derive(Clone, Debug)]
pub struct SearchText {
    folded: String,
    /// The text with dots between its steps, if it can be a path such as `pool.max`, `/pool/max` or `POOL_MAX`.
    path: Option<String>,
}

impl SearchText {
    /// The search for this text.
    pub fn new(text: &str) -> Self {
        let path = dotted(text);
        let is_path =
            path.contains('.') && text.starts_with(|first: char| first.is_alphanumeric() || first == '/');
        Self {
            folded: folded(text),
            path: Some(path).filter(|path| is_path && path.contains(char::is_alphanumeric)),
        }
    }

    /// Whether a name or a value contains the text.
    pub fn is_in(&self, text: &str) -> bool {
        folded(text).contains(&self.folded)
    }

    /// False if no place in the JSON text of the document `name` can match.
    pub fn may_be_in(&self, name: &str, document: &str) -> bool {
        // An escape may hide the text.
        if document.contains('\\') {
            return true;
        }
        let document = folded(document);
        let has_step = |step: &str| {
            step.parse::<usize>().is_ok() || document.contains(step) || folded(name).contains(step)
        };
        document.contains(&self.folded)
            || self.path.as_ref().is_some_and(|path| path.split('.').all(has_step))
    }

    /// Whether the text is a part of the path that begins with the `name` of a document, and goes on with a JSON Pointer.
    pub fn is_in_path(&self, name: &str, pointer: &str) -> bool {
        self.path.as_ref().is_some_and(|path| (dotted(name) + &dotted_pointer(pointer)).contains(path))
    }

    /// Whether the text is a part of such a path that ends in the last step of the place, or in an item of its scalars.
    pub fn leads_to(&self, name: &str, place: &JsonPlace<'_>) -> bool {
        let (Some(path), Some(last)) = (&self.path, place.pointer.rfind('/')) else { return false };

        // A parent can have a long name and many members, so only the end of its path is read.
        let start = place.pointer.floor_char_boundary(last.saturating_sub(path.len() * SHRINK_FACTOR_MAX));
        let name = if start == 0 { dotted(name) } else { String::new() };
        let parent = name + &dotted_pointer(&place.pointer[start..last]);
        let whole = format!("{parent}{}", dotted_pointer(&place.pointer[last..]));
        if whole.rfind(path.as_str()).is_some_and(|at| at + path.len() > parent.len()) {
            return true;
        }

        let (JsonNode::Array(items), Some((array, index))) = (place.value, path.rsplit_once('.')) else {
            return false;
        };
        whole.ends_with(array)
            && index.parse().is_ok_and(|index: usize| index < items.len())
            && place.is_leaf()
    }

    /// The numbers of the lines in which the text begins, from 1. A value of one line has none.
    pub fn lines<'a>(&'a self, value: &'a str) -> impl Iterator<Item = usize> {
        let first = self.folded.lines().find(|line| !line.is_empty()).unwrap_or_default();
        let has_match = value.trim_end().contains('\n') && self.is_in(value);
        let lines = (1..).zip(value.lines()).take_while(move |_| has_match);
        lines.filter(move |(_, line)| folded(line).contains(first)).map(|(number, _)| number)
    }

    /// At most 200 characters of a value, with the match if it has one.
    pub fn excerpt(&self, value: &str) -> String {
        // Folding changes lengths, so the place is counted in the characters of the value.
        let mut rest = folded(value).find(&self.folded).unwrap_or_default();
        let is_before = |letter: &char| {
            let is_before = rest > 0;
            rest = rest.saturating_sub(folded_letter(*letter).map(char::len_utf8).sum());
            is_before
        };
        let before = value.chars().take_while(is_before).count();

        let is_early = before + self.folded.chars().count() <= EXCERPT_CHARS_MAX;
        let skipped = if is_early { 0 } else { before.saturating_sub(LEAD_CHARS) };
        let mut letters = value.chars().skip(skipped);
        let shown: String = letters.by_ref().take(EXCERPT_CHARS_MAX).collect();
        let mark = |is_cut| if is_cut { "…" } else { "" };
        format!("{}{shown}{}", mark(skipped > 0), mark(letters.next().is_some()))
    }
}

/// Folds each letter by itself. `str::to_lowercase` gives a sigma another form at the end of a word.
fn folded(text: &str) -> String {
    if text.is_ascii() { text.to_ascii_lowercase() } else { text.chars().flat_map(folded_letter).collect() }
}

/// Letters with the same capital are equal, such as `σ` and `ς`, or `ß` and `ss`.
fn folded_letter(letter: char) -> impl Iterator<Item = char> {
    letter.to_lowercase().take(1).flat_map(char::to_uppercase).flat_map(char::to_lowercase)
}

/// Spring, Consul and environment variables each have their own separators.
fn dotted(path: &str) -> String {
    folded(path).replace(']', "").replace(['/', '_', '-', '['], ".")
}

fn dotted_pointer(pointer: &str) -> String {
    dotted(&pointer.replace("~1", "/").replace("~0", "~"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{parse, visit};

    #[test]
    fn case_is_ignored_wherever_a_letter_stands() {
        for (text, value) in [("ΟΔΟΣ", "ΟΔΟΣΤΡΩΜΑ"), ("σ", "ΟΔΟΣ"), ("STRASSE", "Straße"), ("izmir", "İzmir")]
        {
            assert!(SearchText::new(text).is_in(value), "{text}");
        }
        assert!(!SearchText::new("köln").is_in("Koln"));
    }

    #[test]
    fn a_path_leads_to_its_value_in_each_spelling() {
        let document = r#"{"db":{"pool":{"max":5},"read-hosts":["a","b"]},"log.level":{"root":1}}"#;
        for (text, expected) in [
            ("pool.max", "/db/pool/max"),
            ("shop.db.pool", "/db/pool"),
            ("/db/pool/max", "/db/pool/max"),
            ("DB_POOL_MAX", "/db/pool/max"),
            ("db.read-hosts[1]", "/db/read-hosts"),
            ("log.level.root", "/log.level/root"),
            ("db.max", ""),
            ("hosts[2]", ""),
        ] {
            let wanted = SearchText::new(text);
            let mut found = String::new();
            visit(&parse(document).expect("JSON"), None, &mut |place| {
                if wanted.leads_to("shop", &place) {
                    found.push_str(place.pointer);
                }
            });
            assert_eq!(found, expected, "{text}");
            assert!(wanted.may_be_in("shop", document), "{text}");
        }
    }

    #[test]
    fn a_text_has_the_lines_of_its_matches() {
        let wanted = SearchText::new("Port");
        let lines: Vec<_> = wanted.lines("port 1\r\n\nhost a\nPORT 2").collect();
        assert_eq!(lines, [1, 4]);
        assert_eq!(wanted.lines("port 1\n").count(), 0);
    }

    #[test]
    fn a_long_value_is_shown_where_it_matches() {
        let shown = SearchText::new("db.internal").excerpt(&format!("{}DB.internal;", "ß".repeat(500)));
        assert_eq!(shown, format!("…{}DB.internal;", "ß".repeat(40)));
    }
}
