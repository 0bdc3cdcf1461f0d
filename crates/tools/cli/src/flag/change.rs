//! Writes an edit of a flag to the server. No concurrent change is lost, and an inherited flag gets a merge layer.

use super::edit::{EditedFlag, FlagEdit};
use super::heirs;
use super::kill::{KillSwitch, has_kill};
use super::object::{TextObject, quoted};
use super::segments::SegmentBranches;
use super::summary::{ENABLED, FlagOutline, IN_CODE, STATE, TARGETING, TargetingForm};
use crate::built_in::{self, is_flag};
use crate::change::{ChangeArgs, ReviewArgs, WithRollout};
use crate::complete;
use crate::config::update::{ConfigUpdate, REPLACE, put_body, tree, until_unopposed};
use crate::config::written;
use crate::invocation::{Confirmation, Invocation};
use crate::output::{inert, note};
use crate::secret::mask::is_ciphertext;
use clap::Args;
use exact_json::{JsonNode, compose, merge, merge_patch};
use flag_rules::KILL_POINTER;
use guardian_client::api::{
    Code, ConfigBody, ConfigPut, Document, TransactionAnswer, TransactionBody, operations,
};
use guardian_client::{Call, CallPrecondition, EnvironmentClient, FLAG_SCHEMA};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// The flag that a command changes, and the options of the change.
#[derive(Args, Debug)]
pub struct ChangedFlagArgs {
    /// Key of the flag
    #[arg(add = complete::flags())]
    pub(super) key: String,
    /// Fail unless the flag has this version
    #[arg(long, value_name = "N")]
    pub(super) if_version: Option<u64>,
    #[command(flatten)]
    pub(super) change: WithRollout<ChangeArgs>,
}

pub(super) struct FlagChange<'a> {
    pub(super) invocation: &'a Invocation,
    pub(super) environment: EnvironmentClient,
    pub(super) args: &'a ChangedFlagArgs,
    pub(super) edit: FlagEdit,
}

impl FlagChange<'_> {
    pub(super) async fn create(&self) -> Result {
        let definition = self.edit.apply(None, false)?.definition.text();
        self.warn(&definition);
        let schema = built_in::flag_binding(&self.invocation.project()?).await?;
        let body = ConfigPut { schema, ..put_body(&tree(&definition)?)? };
        let call = self.environment.request(operations::put_config(&self.args.key, &body));
        let created = self.send(call.precondition(CallPrecondition::Absent), false).await;
        created.map_err(|failure| match failure.code {
            Some(Code::LayerModeRequired) => {
                let key = &self.args.key;
                let environment = self.environment.name();
                let show = self.invocation.suggestion(&["delete", key], environment);
                Failure::new(exit::CONFLICT, format!("{key} is hidden in {environment}"))
                    .advise(format!("to inherit it again: {show}"))
            }
            _ => failure,
        })
    }

    pub(super) async fn update(&self) -> Result {
        Box::pin(until_unopposed(async || self.attempt().await)).await
    }

    async fn attempt(&self) -> Result {
        let key = &self.args.key;
        // A kill does not queue, so it wraps the stable rule.
        let mut reading = self.args.change.review.clone();
        reading.rollout.fails_at_lock = self.edit.begins_kill();
        let update = ConfigUpdate::read(&self.environment, key, self.args.if_version, &reading).await?;
        let of_kill = (self.edit.begins_kill() || self.edit.ends_kill()).then(|| KILL_POINTER.to_owned());
        let update = update.with_named(of_kill.iter().cloned().collect());
        if !is_flag(&update.config.meta) {
            return Err(Failure::new(exit::CONFLICT, format!("{key} is a config, but not a flag")).advise(format!(
                "choose another key. If its document defines a flag: guardian schema bind {FLAG_SCHEMA} --key {key}"
            )));
        }

        let content = update.config.content.clone();
        let before = content.as_str();
        let sealed = || {
            let failure = Failure::new(exit::CONFLICT, format!("this would overwrite a secret of {key}"));
            failure.advise(if self.edit.begins_kill() {
                "a secret rule cannot be killed; `guardian flag disable` leaves the flag to the default in the code"
            } else {
                "write the whole secret with `guardian set`"
            })
        };
        if is_ciphertext(before) {
            return Err(sealed());
        }

        let present = TextObject::parse(before).unwrap_or_default();
        let layer = update.own_layer().await?;
        let layer = layer.and_then(|layer| TextObject::parse(layer.as_str())).unwrap_or_default();
        let has_copy = update.is_merged() && KillSwitch::of(&layer).is_some_and(|kill| kill.is_inherited);
        // A merge patch cannot make a layer inherit its rule again, so the end of such a kill rewrites the layer.
        if self.edit.ends_kill()
            && update.is_merged()
            && let Some(kill) = KillSwitch::of(&layer)
        {
            let base = self.inherited(&update.config).await;
            if has_copy || base.is_some() {
                return self.revive(&update, layer, &kill, base.unwrap_or_default()).await;
            }
        }

        let inherits_rule = has_copy || (update.is_merged() && layer.get(TARGETING).is_none());
        let EditedFlag { definition, given } = self.edit.apply(Some(&present), inherits_rule)?;
        let named = given.names().into_iter().filter(|name| *name != TARGETING || of_kill.is_none());
        let named: Vec<_> = named.map(|name| format!("/{name}")).collect();
        let update = update.with_named(named.into_iter().chain(of_kill).collect());
        let loses_secret = |(name, value)| is_ciphertext(value) && definition.get(name) != Some(value);
        if present.members().any(loses_secret) {
            return Err(sealed());
        }

        let loses_rule = loses_rule(present, definition.clone());
        let writes_kill = KillSwitch::of(&given).is_some();
        let after = definition.text();
        let given = given.text();
        self.warn(&after);
        let wanted = tree(&after)?;

        if !update.is_merged() {
            if self.send_with_heirs(&update, &after, &definition).await? {
                return Ok(());
            }
            return self.send(update.replace(&wanted)?, loses_rule).await;
        }

        let unmergeable =
            || Failure::usage(format!("the layer of {key} cannot express this change")).advise(REPLACE);
        let mut patch = layer_patch(&tree(before)?, &wanted, &tree(&given)?).ok_or_else(unmergeable)?;
        if writes_kill {
            // The base can then get percentages while the flag is killed here.
            patch = compose(patch, tree(r#"{"targeting":{"fractional":null}}"#)?).ok_or_else(unmergeable)?;
        }

        if matches!(&patch, JsonNode::Object(members) if members.is_empty()) {
            if self.args.change.review.at.is_some() {
                note("Nothing is scheduled: the flag will already have this definition at that time.");
            }
            // An empty patch would add an empty layer.
            let config = ConfigBody { unchanged: Some(true), ..update.config.clone() };
            return self.invocation.out.value(&config, key, || confirmation(&config, false).text);
        }

        let own = layer.text();
        if let Some(own) = compose(tree(&own)?, patch.clone())
            && self.send_with_heirs(&update, &own.text(), &definition).await?
        {
            return Ok(());
        }
        let call = update.merge(patch, &wanted, &self.args.change.review).await?;
        self.send(call.ok_or_else(unmergeable)?, loses_rule).await
    }

    /// The definition below the own layer; `None` if the caller may not read it.
    async fn inherited(&self, config: &ConfigBody) -> Option<TextObject> {
        let base = config.meta.layers.as_ref()?.get(1)?;
        let base = self.invocation.project().ok()?.environment(&base.environment);
        let read = ConfigUpdate::read(&base, &self.args.key, None, &self.args.change.review).await.ok()?;
        TextObject::parse(read.config.content.as_str())
    }

    /// Ends the kill of a merge layer. If the base is on, the state is inherited again.
    async fn revive(
        &self,
        update: &ConfigUpdate<'_>,
        mut layer: TextObject,
        kill: &KillSwitch,
        base: TextObject,
    ) -> Result {
        kill.end_in(&mut layer, &base.object(TARGETING));
        if base.string(STATE).as_deref() == Some(ENABLED) {
            layer.remove(STATE);
        } else {
            layer.set(STATE, quoted(ENABLED));
        }
        let base = base.text();
        let layer = layer.text();
        let wanted = TextObject::parse(&merge(tree(&base)?, tree(&layer)?).text()).unwrap_or_default();
        if KillSwitch::of(&wanted).is_none() && self.send_with_heirs(update, &layer, &wanted).await? {
            return Ok(());
        }
        self.send(update.rewrite(&Document::from_checked(layer.into()))?, false).await
    }

    /// Begins or ends a kill here and in the layers that override the rule, in one transaction. `false` if the change
    /// has to be made here alone.
    async fn send_with_heirs(
        &self,
        update: &ConfigUpdate<'_>,
        layer: &str,
        wanted: &TextObject,
    ) -> Result<bool> {
        let state = if self.edit.begins_kill() {
            "killed"
        } else if self.edit.ends_kill() && has_kill(&update.config.content) {
            "no longer killed"
        } else {
            return Ok(false);
        };

        let project = self.invocation.project()?;
        let key = &self.args.key;
        // A scheduled change builds on the layers as they will be at its time.
        let review = &self.args.change.review;
        let reading = if review.at.is_some() { review.clone() } else { ReviewArgs::default() };
        let followers = heirs::followers(&project, &self.environment, key, wanted, &reading);
        let mut operations = Box::pin(followers).await?;
        if operations.is_empty() {
            return Ok(false);
        }

        let names =
            operations.iter().map(|operation| operation.environment.as_str()).collect::<Vec<_>>().join(", ");
        operations.insert(0, heirs::put(update, layer));
        let call = project.request(operations::transact(&TransactionBody { operations, message: None }));
        let done = |_: &TransactionAnswer| {
            Confirmation::new(key, format!("{key} is {state} in {}, {names}.", self.environment.name()))
        };

        match Box::pin(self.invocation.change_config(key, call, &self.args.change, done)).await {
            // A caller who may not write the other environments can still change this one.
            Err(failure) if failure.code == Some(Code::Forbidden) => Ok(false),
            sent => sent.map(|()| true),
        }
    }

    fn warn(&self, definition: &str) {
        if self.edit.names_rule() {
            for doubt in flag_rules::doubts(definition, None) {
                note(&inert(&format!("warning: {doubt}")));
            }
        }
    }

    async fn send(&self, call: Call<ConfigBody>, loses_rule: bool) -> Result {
        let done = |config: &ConfigBody| confirmation(config, loses_rule);
        self.invocation.change_config(&self.args.key, call, &self.args.change, done).await
    }
}

/// Whether a rule that is more than percentages is gone. A killed flag still has its rule.
fn loses_rule(mut before: TextObject, mut after: TextObject) -> bool {
    KillSwitch::take(&mut before);
    KillSwitch::take(&mut after);
    SegmentBranches::take(&mut before);
    SegmentBranches::take(&mut after);
    matches!(TargetingForm::of(&before), TargetingForm::Custom)
        && before.get(TARGETING) != after.get(TARGETING)
}

/// The merge patch from `before` to `wanted`. It also has the given members that are unchanged, so that a flag that is
/// disabled stays so when it is switched on in the base.
fn layer_patch<'a>(
    before: &JsonNode<'a>,
    wanted: &JsonNode<'a>,
    given: &JsonNode<'a>,
) -> Option<JsonNode<'a>> {
    let changes = merge_patch(before, wanted)?;
    match merge_patch(&JsonNode::null(), given) {
        Some(given) => compose(given, changes),
        None => Some(changes),
    }
}

fn confirmation(config: &ConfigBody, loses_rule: bool) -> Confirmation {
    let Confirmation { name, text } = written(config);
    let FlagOutline { state, serves, .. } = FlagOutline::of(&config.content);
    let effect = match state {
        "on" => format!("It is on, and serves {serves}."),
        "killed" => format!("It is killed: everyone gets {serves}, until `guardian flag on`."),
        "disabled" => format!("It is disabled: {IN_CODE}."),
        _ => "It has no state.".to_owned(),
    };
    let lost = if loses_rule {
        format!("\nIts earlier rule is gone. To see it: guardian diff {name}")
    } else {
        String::new()
    };
    Confirmation::new(name, format!("{text} {effect}{lost}"))
}
