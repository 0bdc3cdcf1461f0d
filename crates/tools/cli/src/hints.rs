//! Makes the commands in advice runnable as they are printed, by adding the options that chose the target.

use guardian_toolkit::context::Options;
use std::sync::OnceLock;

const PROGRAM: &str = "guardian ";
/// The commands in advice that work on an environment, on a project, and on a cluster.
const OF_ENVIRONMENT: &[&str] = &[
    "blame", "contract", "delete", "diff", "flag", "get", "instance", "list", "rollback", "segment", "set",
    "undelete",
];
const OF_PROJECT: &[&str] = &["alert", "api-key", "change", "env", "policy", "rollout", "schema", "webhook"];
const OF_CLUSTER: &[&str] = &["account", "cluster", "plan", "project", "session", "user", "whoami"];

/// The parts of the target that a later command in the same shell would not find by itself.
#[derive(Debug, Default)]
pub struct HintOptions {
    environment: Option<String>,
    project: OnceLock<String>,
    context: Option<String>,
    servers: Option<String>,
}

impl HintOptions {
    pub fn of(options: &Options) -> Self {
        let explicit = &options.explicit;
        Self {
            environment: explicit.environment.clone(),
            project: explicit.project.clone().map_or_default(OnceLock::from),
            context: options.context.clone(),
            servers: (!explicit.servers.is_empty()).then(|| explicit.servers.join(",")),
        }
    }

    /// Records a project that a file has named.
    pub fn name_project(&self, name: &str) {
        self.project.get_or_init(|| name.to_owned());
    }

    /// The project that an option or a file has named.
    pub fn project(&self) -> Option<&str> {
        self.project.get().map(String::as_str)
    }

    /// The options that reach the same project.
    pub fn of_project(&self) -> impl Iterator<Item = &str> {
        self.pairs("change").flatten()
    }

    /// Completes each command of a text. A command ends at a backtick, a semicolon, or the end of its line.
    pub fn complete(&self, text: &str) -> String {
        let mut completed = String::new();
        let mut rest = text;
        while let Some((before, after)) = rest.split_once(PROGRAM) {
            let (command, tail) = after.split_at(after.find(['`', ';', '\n']).unwrap_or(after.len()));
            completed.extend([before, PROGRAM, command]);
            let words: Vec<&str> = command.split(' ').collect();
            if before.is_empty() || before.ends_with('`') || before.ends_with(": ") {
                let noun = if command.starts_with("schema bind") { "set" } else { words[0] };
                for [name, value] in self.pairs(noun).filter(|[name, _]| !words.contains(name)) {
                    completed.extend([" ", name, " ", &shell_words::quote(value)]);
                }
            }
            rest = tail;
        }
        completed + rest
    }

    /// The options that a command needs, with their values.
    fn pairs(&self, noun: &str) -> impl Iterator<Item = [&str; 2]> {
        let needs_environment = OF_ENVIRONMENT.contains(&noun);
        let needs_project = needs_environment || OF_PROJECT.contains(&noun);
        let needs_cluster = needs_project || OF_CLUSTER.contains(&noun);
        let given = [
            ("--env", self.environment.as_ref().filter(|_| needs_environment)),
            ("--project", self.project.get().filter(|_| needs_project)),
            ("--context", self.context.as_ref().filter(|_| needs_cluster)),
            ("--server", self.servers.as_ref().filter(|_| needs_cluster)),
        ];
        given.into_iter().filter_map(|(name, value)| Some([name, value?.as_str()]))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_command_gets_the_options_that_it_needs_once() {
        let hints = HintOptions {
            environment: Some("prod".into()),
            context: Some("my pc".into()),
            ..HintOptions::default()
        };
        hints.name_project("shop");
        assert_eq!(
            hints.complete("see `guardian list`; then: guardian change undo 7"),
            "see `guardian list --env prod --project shop --context 'my pc'`; then: guardian change undo 7 \
             --project shop --context 'my pc'"
        );
        for text in ["`guardian context list`", "`guardian whoami --context a`", "the guardian set it"] {
            assert_eq!(hints.complete(text), text);
        }
    }
}
