//! `guardian rollback`: rolls back one config, or a whole environment, to an earlier state.
//!
//! A rollback changes only the environment's own layers. If a base made the change, the command says so.

use super::base_changes::{explain, last_of_values, mention, since};
use super::environment_rollback::{AllArgs, EnvironmentRollbackRun};
use super::moment::EarlierState;
use super::stops::recent_stop;
use super::update::put_body;
use super::{existing, suggest, written};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::flag::has_kill;
use crate::invocation::{Confirmation, Invocation};
use crate::key_rollout::KeyRollout;
use crate::optional_read::unless_refused;
use crate::output::note;
use crate::secret::exposure;
use clap::Args;
use exact_json::JsonNode;
use futures_util::TryStreamExt as _;
use guardian_client::EnvironmentClient;
use guardian_client::api::{
    Code, ConfigBody, ConfigPut, HistoryItem, LayerModeBody, NoBody, RollbackBody, operations,
};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;

/// `guardian rollback`.
#[derive(Args, Debug)]
pub struct RollbackArgs {
    /// Key of the config
    #[arg(required_unless_present = "all", add = complete::keys())]
    key: Option<String>,
    /// The version to return to. Default: the previous one
    version: Option<u64>,
    /// Fail unless the config has this version
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    /// Roll back every config of the environment
    #[arg(long, conflicts_with_all = ["key", "if_version"], requires = "to")]
    all: bool,
    /// The time to return to, such as 2026-11-21T08:00:00Z, 2h or '10 minutes ago'. With --all, also a revision
    #[arg(long, value_name = "REVISION|TIME", value_parser = EarlierState::parse, conflicts_with = "version")]
    to: Option<EarlierState>,
    #[command(flatten)]
    options: AllArgs,
    #[command(flatten)]
    secrets: RollbackSecretArgs,
    /// Do not ask for confirmation
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// What a rollback does with newer secrets.
#[derive(Args, Debug)]
struct RollbackSecretArgs {
    /// Keep newer secrets, also if they were changed together with other values
    #[arg(long)]
    keep_secrets: bool,
    /// Give secrets their earlier values too
    #[arg(long, conflicts_with = "keep_secrets")]
    restore_secrets: bool,
}

impl RollbackSecretArgs {
    /// The parameter `secrets` of the API.
    fn parameter(&self) -> Option<&'static str> {
        self.keep_secrets.then_some("keep").or(self.restore_secrets.then_some("restore"))
    }
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: RollbackArgs) -> Result {
    // Reading commands take the past with --at, so here it is likely a slip.
    if args.change.review.at.is_some() && !args.change.review.propose {
        let failure = Failure::usage("--at is the time at which the rollback is made");
        return Err(failure.advise("to return to a time, use --to; to schedule the rollback, add --propose"));
    }

    let environment = invocation.environment()?;
    if let Some(EarlierState::Time(time)) = &args.to {
        time.announce();
    }

    let Some(key) = &args.key else {
        let state = args.to.as_ref().ok_or_else(|| Failure::usage("--all needs --to"))?;
        let options = &args.options;
        let change = &args.change;
        let rollback = EnvironmentRollbackRun {
            invocation,
            environment: &environment,
            state,
            options,
            secrets: args.secrets.parameter(),
            change,
        };
        return rollback.run(args.yes || change.review.only_proposes()).await;
    };

    let rollback = ConfigRollback { invocation, environment: &environment, key, args: &args };
    // The server has the same rule for a rollout that this does not find.
    if let Some(rollout) = KeyRollout::find(invocation, key).await {
        return rollback.stop(&rollout).await;
    }

    let done = match (args.version, &args.to) {
        (Some(version), _) => rollback.version(version).await,
        (None, Some(EarlierState::Revision(number))) => {
            let command = rollback.instead(&["rollback", key, &number.to_string()]);
            let failure = Failure::usage(format!("--to {number} may be a version or a revision"));
            Err(failure.advise(format!("give a time, or the version without --to: {command}")))
        }
        (None, Some(time)) => rollback.time(time).await,
        (None, None) => rollback.previous().await,
    };
    suggest(&environment, key, done).await
}

/// The last change to the document of an environment's own layer. Later versions have changed only its binding, or its
/// copies of segments.
struct LastLayerChange {
    newest: HistoryItem,
    change: HistoryItem,
    previous: Option<HistoryItem>,
    /// The segments that have changed since.
    segments: BTreeSet<String>,
}

impl LastLayerChange {
    /// `None` if the environment never had a layer.
    async fn read(environment: &EnvironmentClient, key: &str) -> Result<Option<Self>> {
        let mut history = environment.history(key);
        let newest = match history.try_next().await {
            Err(error) if error.code() == Some(Code::ConfigNotFound) => None,
            found => found?,
        };
        let Some(newest) = newest else { return Ok(None) };
        let mut change = newest.clone();
        let mut segments = BTreeSet::new();
        loop {
            let is_refresh = !change.refreshed_segments.is_empty();
            segments.extend(change.refreshed_segments.iter().cloned());
            match history.try_next().await? {
                Some(item)
                    if is_refresh
                        || (item.content_sha256 == change.content_sha256 && item.mode == change.mode) =>
                {
                    change = item;
                }
                previous => return Ok(Some(Self { newest, change, previous, segments })),
            }
        }
    }
}

/// The rollback of one config.
struct ConfigRollback<'a> {
    invocation: &'a Invocation,
    environment: &'a EnvironmentClient,
    key: &'a str,
    args: &'a RollbackArgs,
}

impl ConfigRollback<'_> {
    /// During a rollout, the stable document is the one to return to. An earlier version would go too far.
    async fn stop(&self, rollout: &KeyRollout<'_>) -> Result {
        let key = self.key;
        let change = &self.args.change;
        if change.review.emergency.is_some() || rollout.yields_to(change) {
            let result = format!("{key} keeps its stable document.");
            return rollout.abort(change, &format!("{key} was rolled back"), &result).await;
        }

        let id = rollout.id;
        let message = format!("the rollout of change request {id} changes {key}; nothing was rolled back");
        Err(Failure::new(exit::CONFLICT, message)
            .advise(format!("to return its instances to the stable document: guardian change undo {id}")))
    }

    async fn version(&self, version: u64) -> Result {
        let done = self.write(version, self.args.if_version).await;
        if done.as_ref().err().is_none_or(|failure| failure.code == Some(Code::VersionNotFound)) {
            mention(self.invocation, self.environment, self.key, version, &self.args.change.kept_options())
                .await;
        }
        done
    }

    async fn time(&self, time: &EarlierState) -> Result {
        let Self { invocation, environment, key, args } = *self;
        let changes = since(environment, key, time, usize::MAX).await?;
        let version = match time.version(environment, key).await {
            Err(failure) if failure.code == Some(Code::ConfigNotFound) && !changes.is_empty() => None,
            version => version?.filter(|version| version.kind != "delete"),
        };
        let layer = if version.is_none() && self.is_inherited(Some(time)).await? {
            LastLayerChange::read(environment, key).await?
        } else {
            None
        };
        let done = match (version, layer) {
            (Some(version), _) => self.write(version.version, args.if_version).await,
            (None, Some(layer)) if layer.newest.kind != "delete" => {
                self.inherit(&layer.newest, layer.newest.schema.is_some()).await
            }
            (None, _) => Err(Failure::new(
                exit::NOT_FOUND,
                format!(
                    "{} has no version of {key} from {time}; nothing was rolled back",
                    environment.name()
                ),
            )),
        };
        explain(invocation, environment, key, &changes, &args.change.kept_options()).await;
        done
    }

    /// Undoes the last change of a value, if it was made in this environment.
    async fn previous(&self) -> Result {
        let Self { invocation, environment, key, args } = *self;
        let name = environment.name();
        let refused =
            |status, reason: String| Failure::new(status, format!("{reason}; nothing was rolled back"));

        let own = LastLayerChange::read(environment, key).await?;
        let previous =
            own.as_ref().and_then(|own| own.previous.as_ref()).filter(|item| item.kind != "delete");
        for segment in own.iter().flat_map(|own| &own.segments) {
            note(&format!(
                "Segment {segment} has changed since the last change of {key}, and stays as it is. To roll it back: {}",
                self.instead(&["rollback", segment])
            ));
        }

        let changed = own.as_ref().map_or(0, |own| own.change.revision);
        if let Some(last) = last_of_values(environment, key, changed).await? {
            explain(invocation, environment, key, &[last], &args.change.kept_options()).await;
            let failure = refused(exit::CONFLICT, format!("the last change of {key} was not made in {name}"));
            return Err(match previous {
                Some(previous) => failure.advise(format!(
                    "to roll back the layer of {name} instead: {}",
                    self.instead(&["rollback", key, &previous.version.to_string()])
                )),
                None => failure,
            });
        }

        let no_previous = || {
            refused(exit::NOT_FOUND, format!("{name} has no previous document of {key}"))
                .advise(format!("see its versions: {}", invocation.suggestion(&["history", key], name)))
        };
        let LastLayerChange { newest, change, .. } = own.as_ref().ok_or_else(no_previous)?;
        let is_deleted = newest.kind == "delete";
        let version = if is_deleted { 0 } else { newest.version };
        if is_deleted && !self.is_inherited(None).await? {
            return Err(refused(exit::CONFLICT, format!("{key} is deleted"))
                .advise(format!("to restore it: {}", self.instead(&["undelete", key]))));
        }
        if args.if_version.is_some_and(|expected| expected != version) {
            return Err(refused(exit::CONFLICT, format!("{key} has version {version}")));
        }

        if let Some(cause) =
            recent_stop(invocation, key, change, own.as_ref().and_then(|own| own.previous.as_ref())).await?
        {
            let failure =
                refused(exit::CONFLICT, format!("{cause}, so the bad change of {key} may be gone already"));
            let history = invocation.suggestion(&["history", key], name);
            return Err(failure.advise(match previous {
                Some(previous) => format!(
                    "see its versions with `{history}`; to return to version {} all the same: {}",
                    previous.version,
                    self.instead(&["rollback", key, &previous.version.to_string()])
                ),
                None => format!("see its versions: {history}"),
            }));
        }

        if let Some(previous) = previous {
            // The version that was read is the precondition, so a change that arrives meanwhile is not undone unseen.
            return self.write(previous.version, Some(version)).await;
        }
        if !self.is_inherited(Some(&EarlierState::Revision(changed - 1))).await? {
            return Err(no_previous());
        }
        self.inherit(newest, newest.schema != change.schema).await
    }

    /// Whether the environment inherits the whole document, now or in an earlier state.
    async fn is_inherited(&self, state: Option<&EarlierState>) -> Result<bool> {
        let call = self.environment.request(operations::get_config(self.key));
        let call = state.into_iter().fold(call, |call, state| state.read(call));
        let config = unless_refused(call.json::<ConfigBody>().await)?;
        Ok(config.is_some_and(|config| config.meta.inherited == Some(true)))
    }

    /// Removes the layer, or empties it if its binding must stay.
    async fn inherit(&self, newest: &HistoryItem, keeps_binding: bool) -> Result {
        let Self { invocation, environment, key, args } = *self;
        let layer = exposure::layer(environment, key, newest.version).await?;
        if layer.as_ref().is_some_and(|layer| !layer.secrets().is_empty()) && !args.secrets.restore_secrets {
            let name = environment.name();
            let message = format!(
                "{name} would lose its own secret of {key}, and get that of its base; nothing was rolled back"
            );
            return Err(Failure::new(exit::CONFLICT, message).advise("to do that, add --restore-secrets"));
        }
        if layer.is_some_and(|layer| has_kill(&layer)) {
            let message = format!("this would end the kill of {key}; nothing was rolled back");
            let command = self.instead(&["flag", "on", key]);
            return Err(Failure::new(exit::CONFLICT, message).advise(format!("to end it: {command}")));
        }

        let call = if keeps_binding {
            let empty =
                ConfigPut { mode: Some(LayerModeBody::Merge), ..put_body(&JsonNode::Object(Vec::new()))? };
            environment.request(operations::put_config(key, &empty)).untyped()
        } else {
            environment.request(operations::delete_config(key)).untyped()
        };
        let call = call.precondition(existing(args.if_version.or(Some(newest.version))));
        let done =
            |_: &NoBody| Confirmation::new(key, format!("{} inherits {key} again.", environment.name()));
        invocation.change_config(key, call, &self.change(), done).await
    }

    /// A change to suggest in place of this one.
    fn instead(&self, words: &[&str]) -> String {
        let words = [words, &self.args.change.kept_options()].concat();
        self.invocation.suggestion(&words, self.environment.name())
    }

    fn change(&self) -> ChangeArgs {
        let mut change = ChangeArgs::clone(&self.args.change);
        change.review.rollout.fails_at_lock = true;
        change
    }

    async fn write(&self, to_version: u64, if_version: Option<u64>) -> Result {
        let call =
            self.environment.request(operations::rollback_config(self.key, &RollbackBody::new(to_version)));
        let call = call.query_if("secrets", self.args.secrets.parameter());
        let call = call.precondition(existing(if_version));
        let done = |config: &ConfigBody| {
            let Confirmation { name, text } = written(config);
            if self.args.version.is_some() || config.unchanged == Some(true) {
                return Confirmation { name, text };
            }
            Confirmation::new(name, format!("{text} It is rolled back to version {to_version}."))
        };
        self.invocation.change_config(self.key, call, &self.change(), done).await?;
        if self.args.secrets.restore_secrets {
            Box::pin(exposure::check_restored(self.environment, self.key, to_version)).await;
        }
        Ok(())
    }
}
