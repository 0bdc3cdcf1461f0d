//! Refuses targets that cannot be written side by side.

use super::disk::follow_links;
use super::target::AgentTarget;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

/// Fails if a reload has `all_or_nothing`, but not all targets of its application can be held back together.
pub fn refuse_split_group(targets: &[Arc<AgentTarget>], default_environment: &str) -> Result {
    let environment =
        |target: &AgentTarget| target.environment.as_deref().unwrap_or(default_environment).to_owned();
    for target in targets {
        let Some(reload) = target.reload.as_ref().filter(|reload| reload.all_or_nothing) else { continue };
        for other in targets {
            let difference = match other.reload.as_ref().filter(|other| other.has_effect_of(reload)) {
                Some(other) if other != reload => "the same settings in `reload`",
                // Each environment has its own watch, so the agent cannot tell when it has all of a transaction.
                Some(_) if environment(other) != environment(target) => "the same environment",
                _ => continue,
            };
            let one = target.path.display();
            let other = other.path.display();
            return Err(Failure::usage(format!(
                "the targets {one} and {other} share a reload and change only together, so they need {difference}"
            ))
            .advise("if they may change one without the other, set `all_or_nothing = false` in both reloads"));
        }
    }
    Ok(())
}

/// Fails if two targets would overwrite each other.
pub fn refuse_overlap(targets: &[Arc<AgentTarget>]) -> Result {
    let refusal = |inner: &Path, outer: &Path| {
        let outer = outer.display();
        let inner = inner.display();
        Failure::usage(format!("the target {inner} is the same as the target {outer}, or inside it"))
    };
    let mut paths: Vec<&PathBuf> = targets.iter().map(|target| &target.path).collect();
    paths.sort_unstable();
    // A folder is replaced as a whole, so it must not contain another target.
    if let Some(pair) = paths.windows(2).find(|pair| pair[1].starts_with(pair[0])) {
        return Err(refusal(pair[1], pair[0]));
    }
    let mut by_real_path = BTreeMap::new();
    for path in paths {
        let real = Path::new(".").join(follow_links(path).unwrap_or_else(|_| path.clone()));
        let in_real_folder = || Some(real.parent()?.canonicalize().ok()?.join(real.file_name()?));
        if let Some(other) = by_real_path.insert(in_real_folder().unwrap_or(real), path) {
            return Err(refusal(path, other));
        }
    }
    Ok(())
}
