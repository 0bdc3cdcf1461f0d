//! The syntax of the scripts. An indented line continues the previous one, and `#` begins a line of comment.
//!
//! | Line | Meaning |
//! |---|---|
//! | `let NAME TEXT` | sets `$NAME`. A name that begins with `secret_` needs no `let`: it is a new secret |
//! | `node INDEX` | sends the following requests to this node |
//! | `await NAME TEXT` | waits until the stream, or the webhook with this path, has received the text |
//! | `CALLER STATUS METHOD PATH [BODY]` | a request with the credential `$CALLER`; `\n` in the body is a line break |
//!
//! A line with `<a,b>` is played once with each alternative. A request takes options, each after a vertical bar:
//!
//! | Option | Meaning |
//! |---|---|
//! | `name: value` | a header |
//! | `keyed` | with a new `Idempotency-Key` |
//! | `has TEXT` | the response must contain the text |
//! | `eventually` | repeats the request until the response is as expected |
//! | `keep NAME POINTER` | sets `$NAME` to this part of the response |
//! | `stream NAME` | the response is read in the background |
//! | `reveals` | the response may contain secrets. Only for the caller `holder`; all other responses are searched |

use std::collections::BTreeMap;
use testkit::{fresh_name, workspace};

/// A request, and what is expected of its response.
#[derive(Default)]
pub struct Step {
    pub caller: String,
    pub status: u16,
    pub method: String,
    pub path: String,
    pub body: String,
    pub headers: BTreeMap<String, String>,
    pub texts: Vec<String>,
    /// Pointers by the name of their variable.
    pub kept: BTreeMap<String, String>,
    pub stream: Option<String>,
    pub is_repeated: bool,
    pub reveals: bool,
}

impl Step {
    pub fn parse(line: &str) -> Self {
        let mut parts = line.split(" | ");
        let mut words = parts.next().unwrap_or_default().splitn(5, ' ');
        let [caller, status, method, path, body] =
            std::array::from_fn(|_| words.next().unwrap_or_default().to_owned());
        let status = status.parse().unwrap_or_else(|_| panic!("no status: {line}"));
        let mut step =
            Self { caller, status, method, path, body: body.replace("\\n", "\n"), ..Self::default() };
        if !step.body.is_empty() {
            step.set_header("content-type", "application/json");
        }
        for option in parts {
            match first_word(option) {
                ("keyed", "") => step.set_header("idempotency-key", &fresh_name("key")),
                ("has", text) => step.texts.push(text.to_owned()),
                ("eventually", "") => step.is_repeated = true,
                ("keep", rest) => {
                    let (name, pointer) = first_word(rest);
                    step.kept.insert(name.to_owned(), pointer.to_owned());
                }
                ("stream", name) => step.stream = Some(name.to_owned()),
                ("reveals", "") if step.caller == "holder" => step.reveals = true,
                (name, value) if name.ends_with(':') => step.set_header(name.trim_end_matches(':'), value),
                _ => panic!("bad option {option}: {line}"),
            }
        }
        step
    }

    fn set_header(&mut self, name: &str, value: &str) {
        self.headers.insert(name.to_owned(), value.to_owned());
    }
}

/// The lines of a script, each after its file and number.
pub fn lines(script: &str) -> Vec<(String, String)> {
    let file = workspace().join(format!("tests/cluster/canary/{script}.txt"));
    let mut lines: Vec<(String, String)> = Vec::new();
    for (line, number) in std::fs::read_to_string(file).expect("the script exists").lines().zip(1..) {
        match (line.trim_start(), lines.last_mut()) {
            (text, _) if text.is_empty() || text.starts_with('#') => {}
            (text, Some((_, last))) if text != line => {
                last.extend([if text.starts_with('|') { " " } else { "" }, text]);
            }
            _ => lines.push((format!("{script}.txt:{number}"), line.to_owned())),
        }
    }
    lines
}

/// The line with every combination of its alternatives.
pub fn alternatives(line: &str) -> Vec<String> {
    let Some((before, rest)) = line.split_once('<') else { return vec![line.to_owned()] };
    let (list, after) = rest.split_once('>').unwrap_or_else(|| panic!("no end of the alternatives: {line}"));
    list.split(',').flat_map(|choice| alternatives(&format!("{before}{choice}{after}"))).collect()
}

/// The first word and the rest.
pub fn first_word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}
