//! Renders files from Jinja templates. All values are from one revision. A missing value is an error.

use crate::follow::ConfigsByKey;
use exact_json::{JsonNode, NESTING_MAX};
use minijinja::syntax::SyntaxConfig;
use minijinja::value::ValueKind;
use minijinja::{AutoEscape, Environment, UndefinedBehavior, Value, context, escape_formatter};
use std::collections::BTreeMap;
use std::error::Error as _;
use std::fs;
use std::path::PathBuf;

/// Maximum number of instructions in one rendering; 64 bytes of text count as one instruction. The limit aborts
/// templates that do not terminate.
const FUEL: u64 = 1_000_000;

/// A template in a file. The file is read again for each rendering, so it can be edited while the agent runs.
#[derive(Debug)]
pub struct Template {
    path: PathBuf,
}

impl Template {
    pub fn new(path: PathBuf) -> Self {
        Self { path }
    }

    /// Renders the template with these configs. In the template, `configs["web"].port` is a value of the config `web`.
    pub fn render(&self, configs: &ConfigsByKey) -> Result<Vec<u8>, String> {
        let path = self.path.display();
        let source =
            fs::read_to_string(&self.path).map_err(|error| format!("cannot read {path}: {error}"))?;
        let text = render(&source, configs).map_err(|reason| format!("{path}: {reason}"))?;
        Ok(text.into_bytes())
    }
}

fn render(source: &str, configs: &ConfigsByKey) -> Result<String, String> {
    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    let mut syntax = SyntaxConfig::builder();
    syntax.keep_trailing_newline(true);
    environment.set_syntax(syntax.build().map_err(|error| error.to_string())?);
    // Write booleans and null as `true`, `false` and `null`, like JSON and most configuration formats.
    environment.set_formatter(|out, state, value| match value.kind() {
        ValueKind::Bool => out.write_str(if value.is_true() { "true" } else { "false" }).map_err(Into::into),
        ValueKind::None => out.write_str("null").map_err(Into::into),
        _ => escape_formatter(out, state, value),
    });
    environment.set_fuel(Some(FUEL));
    let values: BTreeMap<String, Value> = configs
        .iter()
        .map(|(key, config)| {
            let text = exact_json::compact(config.content.as_str(), NESTING_MAX).unwrap_or_default();
            (key.clone(), exact_json::parse(&text).map_or(Value::UNDEFINED, |node| value(&node)))
        })
        .collect();
    environment.render_str(source, context! { configs => values }).map_err(|error| {
        let line = error.line().map(|line| format!("line {line}: ")).unwrap_or_default();
        let detail = error.detail().map(|detail| format!(": {detail}")).unwrap_or_default();
        let cause = error.source().map(|cause| format!(": {cause}")).unwrap_or_default();
        format!("{line}{}{detail}{cause}", error.kind())
    })
}

/// Converts JSON to a template value. A number that no type can represent exactly becomes a string.
fn value(node: &JsonNode<'_>) -> Value {
    match node {
        JsonNode::Scalar("null") => Value::from(()),
        JsonNode::Scalar("true") => Value::from(true),
        JsonNode::Scalar("false") => Value::from(false),
        JsonNode::Scalar(text) if text.starts_with('"') => {
            Value::from(serde_json::from_str::<String>(text).unwrap_or_default())
        }
        JsonNode::Scalar(text) => {
            let whole = text.parse::<i128>().map(Value::from);
            let exact = |number: &f64| node.equals(&JsonNode::Scalar(&format!("{number:e}")));
            whole.unwrap_or_else(|_| {
                let number = text.parse::<f64>().ok().filter(exact);
                number.map_or_else(|| Value::from(*text), Value::from)
            })
        }
        JsonNode::Array(items) => items.iter().map(value).collect(),
        JsonNode::Object(members) => {
            let members = members.iter().map(|member| (member.name().into_owned(), value(&member.value)));
            Value::from(members.collect::<BTreeMap<String, Value>>())
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::follow::config;
    use guardian_client::api::Document;
    use std::sync::Arc;

    fn check(source: &str, expected: Result<&str, &str>) {
        let text = r#"{"port": 80, "hosts": ["a", "b"], "price": 1.5, "large": 0.12345678901234567890123, "on": true}"#;
        let mut web = config("web", 1);
        web.content = Document::new(text).expect("JSON");
        let configs =
            [("web".to_owned(), Arc::new(web)), ("db.main".to_owned(), Arc::new(config("db.main", 7)))];
        match (render(source, &configs.into()), expected) {
            (Ok(text), Ok(expected)) => assert_eq!(text, expected),
            (Err(reason), Err(part)) => assert!(reason.contains(part), "{reason}"),
            (rendered, _) => panic!("{source}: {rendered:?}"),
        }
    }

    #[test]
    fn values_keep_their_text() {
        check("listen {{ configs.web.port }};\n", Ok("listen 80;\n"));
        check("{{ configs['db.main'] + 1 }} {{ configs.web.price }} {{ configs.web.on }}", Ok("8 1.5 true"));
        check("{% for host in configs.web.hosts %}{{ host }};{% endfor %}", Ok("a;b;"));
        check(
            "{{ configs.web.large }} {{ configs.web.hosts | tojson }}",
            Ok("0.12345678901234567890123 [\"a\", \"b\"]"),
        );
    }

    #[test]
    fn a_fault_names_its_line() {
        check("a\n{{ configs.web.prot }}", Err("line 2: undefined value"));
        check("{{ configs.wep.port }}", Err("line 1: undefined value"));
        check("{% for %}", Err("line 1: syntax error"));
    }

    #[test]
    fn a_template_that_does_not_terminate_is_aborted() {
        check("{% for a in range(10000) %}{% for b in range(10000) %}x{% endfor %}{% endfor %}", Err("fuel"));
    }
}
