//! The variables in the query of a metric check. One that reaches the server as text selects no series, which
//! `or vector(0)` then turns into a pass.

const VARIABLES: [&str; 4] = ["project", "change", "environments", "instances"];
/// Maximum number of times that a query names the cohort, which can have thousands of instances.
const COHORT_USES_MAX: usize = 8;
/// Maximum length of an unknown name in a refusal, in characters.
const QUOTED_CHARS_MAX: usize = 40;

/// Fails with the reason if the query has a variable that would not be replaced.
pub(crate) fn check_variables(query: &str) -> Result<(), String> {
    // In `label_replace`, PromQL has the same syntax for the groups of a regular expression.
    let is_group = |name: &str| {
        name.parse::<u8>().is_ok()
            || ["(?P<", "(?<"].iter().any(|start| query.contains(&format!("{start}{name}>")))
    };
    for rest in query.split("${").skip(1) {
        let (name, _) = rest.split_once('}').ok_or("the query has a ${ without its }")?;
        if !is_group(name) && !VARIABLES.contains(&name) {
            let known = VARIABLES.map(|known| format!("${{{known}}}")).join(", ");
            return Err(format!(
                "the query has the unknown variable ${{{name:.QUOTED_CHARS_MAX$}}}; use one of {known}"
            ));
        }
    }

    // Queries are often copied from dashboards and templates, which have these forms.
    let words = query.split('$').skip(1).chain(query.split("{{").skip(1).map(str::trim_start));
    let mut names = words.filter_map(|rest| {
        rest.split(|character: char| !character.is_alphanumeric() && character != '_').next()
    });
    if let Some(name) = names.find(|name| VARIABLES.contains(name) && !is_group(name)) {
        return Err(format!("the variable {name} must be written as ${{{name}}}"));
    }

    if query.matches("${instances}").count() > COHORT_USES_MAX {
        return Err(format!("the query has ${{instances}} more than {COHORT_USES_MAX} times"));
    }
    Ok(())
}
