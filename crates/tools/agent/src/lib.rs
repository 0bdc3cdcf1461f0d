//! `guardian agent`: writes configs to files and serves them on this machine, for applications in any language. While
//! no node can be reached, it uses the last known good state.

mod accept;
mod api;
mod board;
mod command;
mod config_map;
mod conflicts;
mod contracts;
mod core;
mod disk;
mod enrolment;
mod format;
mod inspection;
mod instance;
mod keep;
mod last_known_good;
mod processes;
mod reload;
mod reload_marks;
mod replacement;
mod self_reference;
mod settings;
mod settings_check;
mod signals;
mod target;
mod template;
#[cfg(test)]
mod test_configs;
mod tree;
mod trial;
mod upstream;

pub use command::AgentCommand;
pub use settings_check::{check_agent_file, is_agent_file};

use self::core::{AgentPlan, RunningAgent, SecretHandling};
use accept::AcceptanceFiles;
use api::Source;
use board::TargetState;
use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use config_map::ConfigMapTarget;
use conflicts::{refuse_overlap, refuse_split_group};
use disk::Attributes;
use futures_util::FutureExt as _;
use futures_util::future::{join_all, select_all};
use guardian_client::Client;
use guardian_toolkit::context::{Options, Target as Origin};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::follow::{Pattern, StateFolder};
use guardian_toolkit::output::note;
use guardian_toolkit::process::signals::exit_status;
use instance::InstancePlan;
use processes::{Processes, RealProcesses, reap_orphans};
use settings::AgentSettings;
use signals::{AgentSignals, SignalRequest};
use std::path::{Path, PathBuf};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;
use target::{AgentTarget, Kind};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio::time::sleep;
use upstream::RenewableUpstream;

/// Interval at which `--once` checks whether everything is written.
const ONCE_PAUSE: Duration = Duration::from_millis(20);
/// How long `--accept-cluster` waits for a running agent, unless `--timeout` is given.
const ACCEPT_SECONDS: u32 = 30;

/// `guardian agent`.
#[derive(Args, Debug)]
struct AgentArgs {
    /// Settings file of an agent. Repeat the option to run several agents in one process
    #[arg(long = "config", value_name = "FILE", required = true)]
    configs: Vec<PathBuf>,
    /// Write all targets, then exit
    #[arg(long)]
    once: bool,
    /// Make the agent drop the configs that the cluster with this id lacks, for example after a restore. Without
    /// --once, this only tells the agent, which may be running or start later
    #[arg(long, value_name = "ID", value_parser = NonEmptyStringValueParser::new())]
    accept_cluster: Option<String>,
}

/// A settings file, and what follows from it.
struct AgentSetup {
    path: PathBuf,
    text: String,
    settings: AgentSettings,
    origin: Origin,
    plan: AgentPlan,
    /// The folder with the last known good state.
    state: PathBuf,
}

/// A running agent.
#[derive(Debug)]
struct Agent {
    core: RunningAgent,
    source: Arc<Source>,
    /// The settings file, and its text at the start.
    settings: (PathBuf, String),
    origin: Origin,
    /// The client with which the environments are followed.
    client: watch::Sender<Client>,
    /// The tasks of the local API, and those that register contracts and count work.
    _servers: JoinSet<()>,
}

/// Runs the agents until a stop signal arrives or, with `--once`, until all targets are written.
async fn run(options: &Options, args: AgentArgs) -> Result {
    if let Some(cluster_id) = &args.accept_cluster {
        let mut requests = Vec::new();
        for path in &args.configs {
            let AgentSetup { state, plan, .. } = AgentSetup::read(options, path)?;
            requests.push(AcceptanceFiles::write(&state, &plan, cluster_id)?);
        }
        if !args.once {
            let patience = Duration::from_secs(options.timeout.unwrap_or(ACCEPT_SECONDS).into());
            let confirmed = join_all(requests.iter().map(|files| files.confirm(cluster_id, patience))).await;
            return confirmed.into_iter().collect();
        }
    }

    let mut signals = AgentSignals::listen()?;
    reap_orphans().map_err(|error| Failure::io("cannot receive signals", &error))?;
    let mut agents = Vec::new();
    for path in &args.configs {
        agents.push(Agent::start(AgentSetup::read(options, path)?, args.once).await?);
    }
    if !args.once {
        return serve(agents, signals).await;
    }

    let mut written = pin!(async {
        for agent in agents {
            agent.once().await?;
        }
        Ok(())
    });
    loop {
        tokio::select! {
            written = &mut written => return written,
            request = signals.next() => if let SignalRequest::Stop(signal) = request {
                return Err(Failure::silent(exit_status(signal)));
            }
        }
    }
}

/// Serves until a stop signal arrives.
async fn serve(mut agents: Vec<Agent>, mut signals: AgentSignals) -> Result {
    loop {
        let ended = select_all(agents.iter_mut().map(|agent| agent.core.ended().boxed()));
        let request = tokio::select! {
            request = signals.next() => request,
            (reason, ..) = ended => return Err(Failure::new(exit::FAILED, reason)),
        };
        match request {
            SignalRequest::Refresh => agents.iter().for_each(Agent::refresh),
            SignalRequest::Stop(_) => break,
        }
    }
    join_all(agents.into_iter().map(|agent| agent.core.close())).await;
    Ok(())
}

impl AgentSetup {
    fn read(options: &Options, path: &Path) -> Result<Self> {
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

impl Agent {
    /// Starts the agent of a settings file.
    async fn start(setup: AgentSetup, once: bool) -> Result<Self> {
        let AgentSetup { path, text, settings, origin, mut plan, state } = setup;
        // A process that exits at once could not take a candidate back.
        plan.instance.take_if(|_| once);

        let home = path.parent().unwrap_or(Path::new(""));
        let unusable =
            |error| Failure::usage(format!("the folder {} cannot be used: {error}", state.display()));
        // The folders above the state may also contain targets, so they must not be private.
        Attributes::default().create_parents(&state).map_err(unusable)?;
        let folder = Arc::new(StateFolder::open(&state).map_err(unusable)?);

        let listeners = match settings.api.as_ref().filter(|_| !once) {
            Some(api) => api::listeners(api, home).await?,
            None => Vec::new(),
        };

        let client = watch::Sender::new(origin.client()?);
        let project = plan.project.clone();
        let real = Arc::new(RealProcesses::new(folder.clone()));
        let processes: Arc<dyn Processes> = real.clone();
        let is_sealed = plan.secrets == SecretHandling::Sealed;
        let core = RunningAgent::start(&plan, &folder, &processes, |environment, selection| {
            let project = project.clone();
            let environment = environment.to_owned();
            let instance = plan.instance.as_ref().map(|instance| instance.options.clone());
            Ok(RenewableUpstream {
                client: client.subscribe(),
                project,
                environment,
                selection,
                instance,
                is_sealed,
            })
        })?;

        let followed = core.followed.clone();
        let board = core.board.clone();
        let work = plan.instance.as_ref().and_then(|instance| instance.work.clone());
        let mut servers = JoinSet::new();
        if let Some(work) = work.clone() {
            servers.spawn(work.run());
        }
        let source =
            Arc::new(Source { project, followed, board, max_stale: plan.max_stale, is_sealed, work });
        servers.spawn(real.end_withholding(reload::all_reloaded(core.board.clone(), core.reloaders.clone())));
        for listener in listeners {
            servers.spawn(api::serve(listener, source.clone()));
        }
        for contract in plan.instance.iter().flat_map(|instance| &instance.contracts) {
            servers.spawn(contract.clone().register(client.subscribe(), plan.project.clone()));
        }
        Ok(Self { core, source, settings: (path, text), origin, client, _servers: servers })
    }

    /// Connects with the current credential and certificates, and renders the targets again.
    fn refresh(&self) {
        let (path, text) = &self.settings;
        if user_files::read_text(path).is_ok_and(|now| now != *text) {
            note(&format!("{} has changed; restart the agent to use the new settings", path.display()));
        }
        match self.origin.client() {
            Ok(client) => drop(self.client.send_replace(client)),
            Err(failure) => note(&format!("the previous certificates stay in use: {}", failure.message())),
        }
        self.core.refresh();
    }

    /// Waits until every target is written, and ends the agent. The error lists the targets that are not current.
    async fn once(self) -> Result {
        while !self.core.is_settled() {
            sleep(ONCE_PAUSE).await;
        }
        let troubles =
            self.core.followed.values().filter_map(|followed| followed.replica.borrow().trouble.clone());
        let troubles: Vec<_> = troubles.collect();
        let targets = api::targets(&self.source);
        self.core.close().await;
        let failed: Vec<_> = targets.iter().filter(|target| target.state != TargetState::Applied).collect();
        if failed.is_empty() {
            let reasons = troubles.iter().map(|trouble| trouble.message());
            reasons.for_each(|reason| note(&format!("the last known good state was used: {reason}")));
            return Ok(());
        }
        let is_refused = failed.iter().any(|target| target.state == TargetState::Unauthorized);
        let status = if is_refused { exit::FORBIDDEN } else { exit::FAILED };
        let status = troubles.first().map_or(status, |trouble| trouble.status);
        let failure =
            Failure::new(status, format!("{} of {} targets are not current", failed.len(), targets.len()));
        Err(failed.iter().fold(failure, |failure, target| {
            let reason = target.reason.as_deref().unwrap_or_default();
            failure.detail(format!("{}: {}: {reason}", target.path, target.state.name()))
        }))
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
