//! Reads the settings file of an agent, checks it, and derives the plan. It starts nothing.

use super::config_map::ConfigMapTarget;
use super::conflicts::{refuse_overlap, refuse_split_group};
use super::enrolment;
use super::instance::InstancePlan;
use super::plan::{AgentPlan, SecretHandling};
use super::settings::AgentSettings;
use super::target::{AgentTarget, Kind};
use guardian_toolkit::context::{Options, Target as Origin};
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::Pattern;
use guardian_toolkit::output::note;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// A settings file, and what follows from it.
pub struct AgentSetup {
    pub path: PathBuf,
    pub text: String,
    pub settings: AgentSettings,
    pub origin: Origin,
    pub plan: AgentPlan,
    /// The folder with the last known good state.
    pub state: PathBuf,
}

impl AgentSetup {
    pub fn read(options: &Options, path: &Path) -> Result<Self> {
        let text = user_files::read_text(path)?;
        let mut settings = AgentSettings::parse(&text, path)?;
        let mut origin = match &settings.context {
            Some(context) => Origin::of_settings(options, context.clone(), path),
            None => Origin::find(options)?,
        };
        origin.serve_program();
        let home = path.parent().unwrap_or(Path::new(""));
        let state =
            settings.state_dir.as_ref().map_or_else(|| path.with_extension("state"), |path| home.join(path));
        enrolment::adopt(&mut settings, &mut origin, home, &state)?;
        if settings.enrolment.is_some()
            && settings.instance.as_ref().is_some_and(|own| !own.labels.is_empty() || own.service.is_some())
        {
            note(
                "the labels in [instance] are ignored: an enrolled agent has the labels of its enrolment, also `service`",
            );
        }
        let plan = plan(&origin, &settings, path)?;
        Ok(Self { path: path.to_owned(), text, settings, origin, plan, state })
    }
}

/// Creates the plan from the settings in the file at `path`.
fn plan(origin: &Origin, settings: &AgentSettings, path: &Path) -> Result<AgentPlan> {
    let home = path.parent().unwrap_or(Path::new(""));
    let kinds =
        [(Kind::File, &settings.files), (Kind::Tree, &settings.trees), (Kind::Template, &settings.templates)];
    let all = kinds.into_iter().flat_map(|(kind, targets)| targets.iter().map(move |target| (kind, target)));
    let targets: Vec<Arc<AgentTarget>> = all
        .map(|(kind, target)| AgentTarget::new(kind, target.clone(), home).map(Arc::new))
        .collect::<Result<_>>()?;

    refuse_overlap(&targets)?;
    let templates = settings.templates.iter().filter_map(|target| target.template.as_ref());
    for input in templates.map(|template| home.join(template)).chain([path.to_owned()]) {
        AgentTarget::refuse_input(&targets, &input)?;
    }
    refuse_split_group(&targets, origin.environment_name())?;

    let served: Vec<Pattern> =
        settings.api.iter().flat_map(|api| &api.configs).map(|text| Pattern::parse(text)).collect();
    let config_maps = ConfigMapTarget::all(settings, origin.environment_name(), home)?;
    if targets.is_empty() && config_maps.is_empty() && served.is_empty() {
        let advice = "add a [[file]], [[tree]], [[template]] or [[configmap]], or `configs` in [api]";
        return Err(Failure::usage("the agent has nothing to do").advise(advice));
    }

    Ok(AgentPlan {
        project: origin.project_name()?.to_owned(),
        environment: origin.environment_name().to_owned(),
        targets,
        config_maps,
        served,
        allow_empty: settings.api.as_ref().is_some_and(|api| api.allow_empty),
        max_stale: settings.max_stale_seconds.map(Duration::from_secs),
        secrets: match (settings.has_only_config_maps(), settings.store_secrets) {
            (true, _) => SecretHandling::Sealed,
            (false, false) => SecretHandling::Delivered,
            (false, true) => SecretHandling::Stored,
        },
        instance: InstancePlan::new(settings.instance.clone().unwrap_or_default(), origin, home)?,
        accept_step: format!(
            "run: guardian agent --config {}",
            std::path::absolute(path).as_deref().unwrap_or(path).display()
        ),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use guardian_toolkit::exit;

    /// Asserts that the settings are refused with this reason.
    fn check(settings: &str, reason: &str) {
        let settings: AgentSettings = toml::from_str(settings).expect("settings of the right form");
        let context = settings.context.clone().unwrap_or_default();
        let origin = Origin::of_settings(&Options::default(), context, Path::new("/etc/agent.toml"));
        let refused = plan(&origin, &settings, Path::new("/etc/agent.toml")).expect_err(reason);
        assert!(refused.message().contains(reason), "{}", refused.message());
        assert_eq!(refused.status, exit::USAGE);
    }

    #[test]
    fn unusable_settings_are_refused_with_the_target_and_the_reason() {
        check("", "nothing to do");
        check("[[file]]\npath = 'a.json'\nkey = 'a'", "which project?");
        check("[[file]]\npath = 'a.json'\nprefix = 'a'", "a file needs `key`");
        check("[[tree]]\npath = 'a'\nkey = 'a'", "a tree needs `prefix`");
        check("[[template]]\npath = 'a'\nconfigs = ['a']", "a template needs `template`");
        check("[[file]]\npath = 'a/..'\nkey = 'a'", "`path` must end with a file name");
        check("[[file]]\npath = 'a.json'\nkey = 'a'\nmode = '0999'", "`0999` is not a mode");
        check("[[file]]\npath = 'a.json'\nkey = 'a'\nowner = 'nobody-of-this-name'", "there is no user");
        check("[[tree]]\npath = 'a'\nprefix = 'a'\ncheck_in_place = true", "needs a `check`");
        let reload = "[[file]]\npath = 'a.json'\nkey = 'a'\nreload = { signal = 'HUP' }";
        check(reload, "`reload` needs either `signal` and `pid_file`, or `command`");
    }

    #[test]
    fn targets_that_cannot_be_held_back_together_are_refused() {
        let file = |name: &str, reload: &str| {
            format!("[[file]]\npath = '{name}.json'\nkey = 'a'\nreload = {{ command = ['r']{reload} }}\n")
        };
        check(
            &(file("a", "") + &file("b", ", all_or_nothing = false")),
            "need the same settings in `reload`",
        );
        check(&(file("a", "") + &file("b", ", timeout_ms = 1")), "need the same settings");
        check(&(file("a", "") + &file("b", "") + "environment = 'other'"), "need the same environment");
    }

    #[test]
    fn a_target_cannot_be_in_another_one() {
        let tree = "[[tree]]\npath = 'out'\nprefix = 'a'\n";
        check(&format!("{tree}{tree}"), "/etc/out is the same as the target /etc/out");
        check(
            &format!("{tree}[[file]]\npath = 'out/b/c.json'\nkey = 'c'"),
            "/etc/out/b/c.json is the same as",
        );
    }
}
