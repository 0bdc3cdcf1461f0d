//! Renders files from Jinja templates. All values are from one revision. A missing value is an error.

mod concatenation;
mod printing;
mod values;

use exact_json::NESTING_MAX;
use guardian_toolkit::document;
use guardian_toolkit::follow::ConfigsByKey;
use guardian_toolkit::follow::secrets::{DETAILS_WITHHELD, has_secrets};
use minijinja::syntax::SyntaxConfig;
use minijinja::{AutoEscape, Environment, Error, UndefinedBehavior, Value, context};
use std::error::Error as _;
use std::path::PathBuf;
use values::NumberTexts;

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
        let source = document::read(&self.path).map_err(|failure| failure.message().to_owned())?;
        // An editor that saves in place empties the file first.
        if source.trim().is_empty() {
            return Err(format!("{}: the template is empty", self.path.display()));
        }
        let reason = if configs.values().any(|config| has_secrets(config)) { bare_reason } else { reason };
        let text = render(&source, configs)
            .map_err(|error| format!("{}: {}", self.path.display(), reason(&error)))?;
        Ok(text.into_bytes())
    }
}

fn render(source: &str, configs: &ConfigsByKey) -> Result<String, Error> {
    let compact = |text| exact_json::compact(text, NESTING_MAX).unwrap_or_default();
    let texts: Vec<String> = configs.values().map(|config| compact(config.content.as_str())).collect();
    let documents: Vec<_> = texts.iter().map(|text| exact_json::parse(text)).collect();
    let mut numbers = NumberTexts::default();
    documents.iter().flatten().for_each(|document| numbers.add(document));
    let values =
        documents.iter().map(|node| node.as_ref().map_or(Value::UNDEFINED, |node| numbers.value(node)));
    let values = Value::from_pairs(configs.keys().cloned().zip(values));

    let mut environment = Environment::new();
    environment.set_undefined_behavior(UndefinedBehavior::Strict);
    environment.set_auto_escape_callback(|_| AutoEscape::None);
    let mut syntax = SyntaxConfig::builder();
    syntax.keep_trailing_newline(true);
    environment.set_syntax(syntax.build()?);
    environment.set_fuel(Some(FUEL));
    printing::install(&mut environment, numbers);
    let source = concatenation::with_filters(source, environment.syntax())?;
    environment.render_str(&source, context! { configs => values })
}

/// The line and the kind of an error, which quote no value.
fn summary(error: &Error) -> String {
    let line = error.line().map_or_default(|line| format!("line {line}: "));
    format!("{line}{}", error.kind())
}

fn bare_reason(error: &Error) -> String {
    format!("{} {DETAILS_WITHHELD}", summary(error))
}

fn reason(error: &Error) -> String {
    let detail = error.detail().map_or_default(|detail| format!(": {detail}"));
    let cause = error.source().map_or_default(|cause| format!(": {cause}"));
    format!("{}{detail}{cause}", summary(error))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::test_configs::config;
    use guardian_client::api::Document;
    use std::sync::Arc;

    fn check(source: &str, expected: Result<&str, &str>) {
        let text = r#"{"port": 80, "hosts": ["a", "b"], "price": 1.5, "large": 0.12345678901234567890123, "on": true,
            "version": 1.10, "huge": 1234567890123456789012345678901234567890, "nothing": null,
            "order": {"z": [true, null], "a": 2.50}, "twins": [0.5, 0.50, 0.50000000000000000001]}"#;
        let mut web = config("web", 1);
        web.content = Document::new(text).expect("JSON");
        let configs =
            [("web".to_owned(), Arc::new(web)), ("db.main".to_owned(), Arc::new(config("db.main", 7)))];
        match (render(source, &configs.into()).map_err(|error| reason(&error)), expected) {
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

    /// Checks one expression, in which `w` is the config `web`.
    fn prints(expression: &str, expected: &str) {
        check(&format!("{{% set w = configs.web %}}{{{{ {expression} }}}}"), Ok(expected));
    }

    #[test]
    fn concatenation_spells_values_as_json() {
        prints("'x=' ~ true ~ none ~ w.on ~ w.nothing ~ w.version", "x=truenulltruenull1.10");
        prints("(w.on or 1) ~ 2 * 3 ~ ((not w.on)) ~ -1 ~ 2 * (1 + 1)", "true6false-14");
        prints("'ü~' '~' ~ w.port is even ~ w.x is not defined", "ü~~truetrue");
        prints("[1 ~ (none ~ true)][0]~w.hosts[0]|upper~w.on if w.on else 1", "1nulltrueAtrue");
        check(
            "~{# ~ #}{% raw %}{{ 1 ~ true }}{% endraw %}{% set a = 1~true-%} {{a}}",
            Ok("~{{ 1 ~ true }}1true"),
        );
        check("\n{{ 1 ~ configs.wep }}", Err("line 2: undefined value"));
        check("\n{{ 1 ~ }}", Err("line 2: syntax error"));
    }

    #[test]
    fn filters_spell_values_as_json() {
        prints("w.order.z | join(',')", "true,null");
        prints("w.order.z | map('string') | first", "true");
        prints("[w] | join(attribute='on')", "true");
        prints("w.order", "{'z': [true, null], 'a': 2.50}");
        prints("w.order | items | last", "('a', 2.50)");
        prints(
            "[w.nothing | upper, w.on | trim, 'a' | replace('a', w.on), w.on | e] | join",
            "NULLtruetruetrue",
        );
        prints("'%s%% %d %5s %.1f' | format(true, true, none, w.version)", "true% 1  null 1.1");
        prints("'%(on)s %(version).3f' | format(w)", "true 1.100");
        prints("[w.on == true, w.nothing is none, not w.nothing]", "[true, true, true]");
    }

    #[test]
    fn numbers_keep_their_text_and_their_arithmetic() {
        prints("[w.version, w.version * 2, w.version > 1, w.large < 1]", "[1.10, 2.2, true, true]");
        prints("w.huge", "1234567890123456789012345678901234567890");
        prints("w.huge | float > 1", "true");
        prints("w.twins", "[0.5, 0.5, 0.50000000000000000001]");
        prints(
            "[w.order, w.large, '1'] | tojson",
            r#"[{"z": [true, null], "a": 2.50}, 0.12345678901234567890123, "1"]"#,
        );
        prints("[w.huge] | tojson(indent=1)", "[\n 1234567890123456789012345678901234567890\n]");
        check("{{ configs.web.huge * 2 }}", Err("invalid operation"));
    }

    #[test]
    fn an_empty_template_is_refused_but_not_an_empty_result() {
        let home = tempfile::tempdir().expect("a folder");
        let path = home.path().join("app.tmpl");
        let render = |source: &str| {
            std::fs::write(&path, source).expect("the file is writable");
            Template::new(path.clone()).render(&ConfigsByKey::new())
        };
        for source in ["", " \r\n\t", "\u{feff}"] {
            assert!(render(source).expect_err(source).ends_with("app.tmpl: the template is empty"));
        }
        assert_eq!(render("{# nothing #}"), Ok(Vec::new()));
    }

    #[test]
    fn a_fault_names_its_line() {
        check("a\n{{ configs.web.prot }}", Err("line 2: undefined value"));
        check("{{ configs.wep.port }}", Err("line 1: undefined value"));
        check("{% for %}", Err("line 1: syntax error"));
    }

    #[test]
    fn a_missing_value_is_an_error_in_filters_too() {
        for expression in [
            "w.prot | tojson",
            "{'a': w.prot} | tojson",
            "[w.port, w.prot] | join(',')",
            "[w] | map(attribute='prot') | join",
            "[w] | join(',', attribute='prot')",
            "[w.prot]",
            "'%s' | format(w.prot)",
        ] {
            check(&format!("{{% set w = configs.web %}}{{{{ {expression} }}}}"), Err("undefined value"));
        }
        prints("w.prot | default(none) | tojson", "null");
        prints("[1 if not w.on, 2] | join", "2");
        prints("1 if not w.on", "");
    }

    #[test]
    fn a_template_that_does_not_terminate_is_aborted() {
        check("{% for a in range(10000) %}{% for b in range(10000) %}x{% endfor %}{% endfor %}", Err("fuel"));
        let doubled =
            "{% set n = namespace(a=[1]) %}{% for _ in range(60) %}{% set n.a = [n.a, n.a] %}{% endfor %}";
        check(&format!("{doubled}{{{{ n.a }}}}"), Err("fuel"));
    }
}
