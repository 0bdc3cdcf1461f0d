//! `guardian flag set`, `on` and `off`. No concurrent change is lost, and an inherited flag gets a merge layer.

use super::edit::{EditedFlag, FlagEdit, FlagEditArgs};
use super::object::TextObject;
use super::summary::{FlagOutline, OFF_MEANS, TARGETING, TargetingForm};
use crate::built_in::{self, BUILT_IN_VERSION, is_flag};
use crate::change::{ChangeArgs, WithRollout};
use crate::complete;
use crate::config::update::{ConfigUpdate, REPLACE, put_body, tree, until_unopposed};
use crate::config::{suggest, written};
use crate::invocation::{Confirmation, Invocation};
use crate::secret::mask::is_ciphertext;
use clap::Args;
use exact_json::{JsonNode, compose, merge_patch};
use guardian_client::api::{BindingBody, BindingField, Code, ConfigBody, ConfigPut};
use guardian_client::{Call, CallPrecondition, EnvironmentClient, FLAG_SCHEMA, Method};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};

/// `guardian flag set`.
#[derive(Args, Debug)]
pub struct SetArgs {
    #[command(flatten)]
    edit: FlagEditArgs,
    #[command(flatten)]
    flag: ChangedFlagArgs,
}

/// The flag that a command changes, and the options of the change.
#[derive(Args, Debug)]
pub struct ChangedFlagArgs {
    /// Key of the flag
    #[arg(add = complete::flags())]
    key: String,
    /// Fail unless the flag has this version
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

struct FlagChange<'a> {
    invocation: &'a Invocation,
    environment: EnvironmentClient,
    args: &'a ChangedFlagArgs,
    edit: FlagEdit,
}

/// Switches an existing flag on or off.
pub async fn switch(invocation: &Invocation, args: &ChangedFlagArgs, is_on: bool) -> Result {
    let change = FlagChange {
        invocation,
        environment: invocation.environment()?,
        args,
        edit: FlagEdit::switch(is_on),
    };
    let done = change.update().await.map_err(|failure| match failure.code {
        Some(Code::ConfigNotFound) => {
            failure.advise("see the flags with `guardian flag list`; `guardian flag set` creates one")
        }
        _ => failure,
    });
    suggest(&change.environment, &args.key, done).await
}

/// Creates or changes a flag.
pub async fn set(invocation: &Invocation, args: SetArgs) -> Result {
    let SetArgs { edit, flag: args } = args;
    let change =
        FlagChange { invocation, environment: invocation.environment()?, args: &args, edit: edit.read()? };
    let updated = change.update().await;
    let is_missing = matches!(&updated, Err(failure) if failure.code == Some(Code::ConfigNotFound));
    if !is_missing || args.if_version.is_some() {
        return suggest(&change.environment, &args.key, updated).await;
    }
    match change.create().await {
        // Another client has created the config meanwhile.
        Err(failure) if failure.code == Some(Code::VersionConflict) => change.update().await,
        created => created,
    }
}

impl FlagChange<'_> {
    async fn create(&self) -> Result {
        let definition = self.edit.apply(None)?.definition.text();
        // A caller who may not read schemas can still write flags.
        if let Ok(Some(version)) = built_in::version(&self.invocation.project()?).await
            && version != BUILT_IN_VERSION
        {
            let message = format!("the project has its own schema {FLAG_SCHEMA}, which hides that of flags");
            return Err(Failure::new(exit::CONFLICT, message)
                .advise("bind its configs to a copy with another name, and delete it"));
        }
        let schema = BindingField::Named(BindingBody { name: FLAG_SCHEMA.to_owned(), version: None });
        let call = self.environment.call(Method::PUT, &["configs", &self.args.key]);
        let call = call.body(&ConfigPut { schema, ..put_body(&tree(&definition)?)? });
        let created = self.send(call.precondition(CallPrecondition::Absent), false).await;
        created.map_err(|failure| match failure.code {
            Some(Code::UnknownSchema) => failure.advise(
                "flags need format version 3: upgrade all members, then run `guardian cluster activate`",
            ),
            Some(Code::LayerModeRequired) => {
                let (key, environment) = (&self.args.key, self.environment.name());
                let show = self.invocation.suggestion(&["delete", key], environment);
                Failure::new(exit::CONFLICT, format!("{key} is hidden in {environment}"))
                    .advise(format!("to inherit it again: {show}"))
            }
            _ => failure,
        })
    }

    async fn update(&self) -> Result {
        Box::pin(until_unopposed(async || self.attempt().await)).await
    }

    async fn attempt(&self) -> Result {
        let key = &self.args.key;
        let update = ConfigUpdate::read(&self.environment, key, self.args.if_version).await?;
        if !is_flag(&update.config.meta) {
            return Err(Failure::new(exit::CONFLICT, format!("{key} is a config, but not a flag")).advise(format!(
                "choose another key. If its document defines a flag: guardian schema bind {FLAG_SCHEMA} --key {key}"
            )));
        }
        let before = update.config.content.as_str();
        let sealed = || {
            let failure = Failure::new(exit::CONFLICT, format!("this would overwrite a secret of {key}"));
            failure.advise("write the whole secret with `guardian set`")
        };
        if is_ciphertext(before) {
            return Err(sealed());
        }
        let present = TextObject::parse(before).unwrap_or_default();
        let EditedFlag { definition, given } = self.edit.apply(Some(&present))?;
        let loses_secret = |(name, value)| is_ciphertext(value) && definition.get(name) != Some(value);
        if present.members().any(loses_secret) {
            return Err(sealed());
        }
        let loses_rule = matches!(TargetingForm::of(&present), TargetingForm::Custom)
            && present.get(TARGETING) != definition.get(TARGETING);
        let (after, given) = (definition.text(), given.text());
        let wanted = tree(&after)?;
        if !update.is_merged() {
            return self.send(update.replace(&wanted)?, loses_rule).await;
        }
        let unmergeable =
            || Failure::usage(format!("the layer of {key} cannot express this change")).advise(REPLACE);
        let patch = layer_patch(&tree(before)?, &wanted, &tree(&given)?).ok_or_else(unmergeable)?;
        if matches!(&patch, JsonNode::Object(members) if members.is_empty()) {
            // An empty patch would add an empty layer.
            let config = ConfigBody { unchanged: Some(true), ..update.config.clone() };
            return self.invocation.out.value(&config, key, || confirmation(&config, false).text);
        }
        let call = update.merge(patch, &wanted, &self.args.change.review).await?;
        self.send(call.ok_or_else(unmergeable)?, loses_rule).await
    }

    async fn send(&self, call: Call, loses_rule: bool) -> Result {
        let done = |config: &ConfigBody| confirmation(config, loses_rule);
        self.invocation.change_config(&self.args.key, call, &self.args.change, done).await
    }
}

/// The merge patch from `before` to `wanted`. It also has the given members that are unchanged, so that a flag that is
/// switched off stays off when it is switched on in the base.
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
        "off" => format!("It is off: {OFF_MEANS}."),
        _ => "It has no state.".to_owned(),
    };
    let lost = if loses_rule {
        format!("\nIts earlier rule is gone. To see it: guardian diff {name}")
    } else {
        String::new()
    };
    Confirmation::new(name, format!("{text} {effect}{lost}"))
}
