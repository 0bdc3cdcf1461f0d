//! `guardian check-config` for the settings of an agent. It writes nothing, and contacts no node.

use super::setup::AgentSetup;
use clap::Command;
use guardian_toolkit::context::{Options, with_options};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::inert;
use guardian_toolkit::output::note;
use std::path::Path;
use user_files::Syntax;

/// The tables that only the settings of an agent have.
const TABLES: [&str; 8] =
    ["context", "api", "instance", "enrolment", "file", "tree", "template", "configmap"];

/// Whether the file is meant for an agent, and not for a node.
pub fn is_agent_file(path: &Path) -> bool {
    // A pipe can be read only once.
    if !path.is_file() {
        return false;
    }
    let text = user_files::read_text(path).unwrap_or_default();
    let tables: toml::Table = user_files::deserialize(&text, Syntax::Toml).unwrap_or_default();
    !tables.contains_key("node") && TABLES.iter().any(|name| tables.contains_key(*name))
}

/// Reads the settings as an agent would at its start, with the variables of this process. Returns a summary.
pub fn check_agent_file(path: &Path, overrides: &[(String, String)]) -> Result<String> {
    if !overrides.is_empty() {
        return Err(Failure::usage("--set is only for the settings of a node"));
    }
    let matches = with_options(Command::new("agent")).try_get_matches_from(["agent"]);
    let options = matches
        .and_then(|matches| Options::parse(&matches))
        .map_err(|error| Failure::usage(error.to_string()))?;
    let AgentSetup { origin, plan, .. } = AgentSetup::read(&options, path)?;
    origin.client()?;
    for target in plan.targets.iter().filter(|target| target.is_tree() && target.reload.is_none()) {
        note(&format!(
            "warning: {}: a tree is a link that changes, and this one has no `reload`. A program that caches \
             resolved links, as PHP does, sees a change minutes after it counts as applied. Add a `reload`, or use \
             [[file]]",
            target.path.display()
        ));
    }
    let mut summary = format!("{}: valid settings for an agent of project {}", path.display(), plan.project);
    if let Some(work) = plan.instance.as_ref().and_then(|instance| instance.work.as_ref()) {
        // A source without a format is no error: the application may not run yet, or run on another machine.
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build();
        let runtime = runtime.map_err(|error| Failure::io("cannot start", &error))?;
        summary.push('\n');
        summary.push_str(&inert(&runtime.block_on(work.source().describe())));
    }
    Ok(summary)
}
