//! The metrics and labels that a `PromQL` query names.

/// A selected metric.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct Selector {
    /// The name of the metric or of the recorded series.
    pub metric: String,
    /// The selected labels and their possible values. The values are empty if the pattern is not a list of words.
    pub labels: Vec<(String, Vec<String>)>,
}

/// The names in a query.
#[derive(Clone, Debug, Default, Eq, PartialEq)]
pub struct Names {
    /// The selected metrics.
    pub selectors: Vec<Selector>,
    /// The labels of `by`, `without`, `on` and similar.
    pub grouping: Vec<String>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
enum Token {
    Word(String),
    Text(String),
    Mark(char),
}

/// The words, strings and punctuation of a query, except numbers and bracketed ranges.
fn tokens(query: &str) -> Vec<Token> {
    let mut found = Vec::new();
    let mut rest = query;
    while let Some(first) = rest.chars().next() {
        let is_word = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == ':';
        let length = match first {
            '"' | '\'' => {
                let end = rest[1..].find(first).expect("a closed string");
                found.push(Token::Text(rest[1..=end].to_owned()));
                end + 2
            }
            '[' => rest.find(']').expect("a closed range") + 1,
            c if is_word(c) => {
                let end = rest.find(|c: char| !is_word(c)).unwrap_or(rest.len());
                if !c.is_ascii_digit() {
                    found.push(Token::Word(rest[..end].to_owned()));
                }
                end
            }
            c => {
                if !c.is_whitespace() {
                    found.push(Token::Mark(c));
                }
                c.len_utf8()
            }
        };
        rest = &rest[length..];
    }
    found
}

/// The names in a query.
pub fn names(query: &str) -> Names {
    let tokens = tokens(query);
    let mut names = Names::default();
    let mut at = 0;
    while at < tokens.len() {
        let token = &tokens[at];
        let next = tokens.get(at + 1);
        at += 1;
        let Token::Word(word) = token else { continue };
        let is_list = next == Some(&Token::Mark('('));
        match word.as_str() {
            "by" | "without" | "on" | "ignoring" | "group_left" | "group_right" => {
                let list = tokens[at..].iter().take_while(|token| is_list && **token != Token::Mark(')'));
                let list: Vec<&Token> = list.collect();
                at += list.len();
                names.grouping.extend(list.into_iter().filter_map(|token| match token {
                    Token::Word(label) => Some(label.clone()),
                    _ => None,
                }));
            }
            "and" | "or" | "unless" | "offset" | "bool" => {}
            // A function or an aggregation.
            _ if is_list || matches!(next, Some(Token::Word(next)) if next == "by" || next == "without") => {}
            _ => {
                let braces = next == Some(&Token::Mark('{'));
                let inside: Vec<Token> = tokens[at..]
                    .iter()
                    .take_while(|token| braces && **token != Token::Mark('}'))
                    .cloned()
                    .collect();
                at += inside.len();
                names.selectors.push(Selector { metric: word.clone(), labels: labels(&inside) });
            }
        }
    }
    names
}

/// The labels between braces, such as `status=~"500|503"`.
fn labels(inside: &[Token]) -> Vec<(String, Vec<String>)> {
    let mut found = Vec::new();
    for token in inside {
        match token {
            Token::Word(label) => found.push((label.clone(), Vec::new())),
            Token::Text(text) if text.split('|').all(|word| word.chars().all(is_plain)) => {
                if let Some((_, values)) = found.last_mut() {
                    values.extend(text.split('|').map(str::to_owned));
                }
            }
            Token::Text(_) | Token::Mark(_) => {}
        }
    }
    found
}

fn is_plain(c: char) -> bool {
    c.is_ascii_alphanumeric() || c == '_' || c == '-'
}

#[test]
fn the_names_of_a_query_are_found() {
    let query = "sum by (job, le) (rate(a_bucket{x=\"1|2\", y=~\".+\"}[5m])) / on (job) count without (z) (b:c) > 0.5";
    let found = names(query);
    let selector = |metric: &str, labels: &[(&str, &[&str])]| Selector {
        metric: metric.to_owned(),
        labels: labels
            .iter()
            .map(|(label, values)| ((*label).to_owned(), values.iter().map(ToString::to_string).collect()))
            .collect(),
    };
    assert_eq!(
        found.selectors,
        [selector("a_bucket", &[("x", &["1", "2"]), ("y", &[])]), selector("b:c", &[])]
    );
    assert_eq!(found.grouping, ["job", "le", "job", "z"]);
}
