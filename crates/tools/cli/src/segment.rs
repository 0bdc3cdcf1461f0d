//! `guardian segment`: configs that are bound to the built-in schema of segments.

use crate::built_in::{SEGMENT_SCHEMA, is_segment};
use crate::change::{ChangeArgs, WithRollout};
use crate::config::update::{ConfigUpdate, put_body, tree, until_unopposed};
use crate::config::written;
use crate::flag::list::read_bound;
use crate::flag::object::{TextObject, quoted};
use crate::invocation::{Confirmation, Invocation};
use crate::output::{ListTable, ago, counted, note};
use crate::user_list;
use clap::{Args, Subcommand};
use exact_json::merge_patch;
use guardian_client::api::{
    BindingBody, BindingField, Code, ConfigBody, ConfigPut, SegmentUseBody, SegmentUsesBody, operations,
};
use guardian_client::{Call, CallPrecondition, EnvironmentClient};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeSet;
use std::path::PathBuf;

const USERS: &str = "users";
const ATTRIBUTE: &str = "attribute";
const CONDITION: &str = "condition";

/// `guardian segment`.
#[derive(Debug, Subcommand)]
pub enum SegmentVerb {
    /// List the segments of the environment, with those that it inherits
    #[command(after_help = "Example: guardian segment list")]
    List,
    /// Create or change a segment. Its flags change with it
    ///
    /// A segment is a config, so `guardian get`, `history`, `rollback` and `delete` work on it too.
    #[command(
        after_help = "Examples:\n  guardian segment set beta --add ann --add bob\n  guardian segment set beta --add-file testers.txt\n  guardian segment set staff --condition @staff.yaml"
    )]
    Set(Box<SegmentSetArgs>),
    /// List the flags that use a segment
    #[command(after_help = "Example: guardian segment used-by beta")]
    UsedBy {
        /// Key of the segment
        key: String,
    },
}

/// `guardian segment set`.
#[derive(Args, Debug)]
pub struct SegmentSetArgs {
    /// Key of the segment
    key: String,
    /// Add a user to the list. May be repeated
    #[arg(long, value_name = "USER")]
    add: Vec<String>,
    /// Add the users of a file: one on each line, or one column of CSV
    #[arg(long, value_name = "FILE")]
    add_file: Option<PathBuf>,
    /// Remove a user from the list. May be repeated
    #[arg(long, value_name = "USER")]
    remove: Vec<String>,
    /// The attribute of the context that is looked up in the list. Default for a new segment: the targeting key
    #[arg(long, value_name = "PATH")]
    attribute: Option<String>,
    /// A rule in place of a list: JSON, @FILE, or - for standard input
    #[arg(long, value_name = "RULE", conflicts_with_all = ["add", "add_file", "remove", "attribute"])]
    condition: Option<String>,
    #[command(flatten)]
    change: WithRollout<ChangeArgs>,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, command: SegmentVerb) -> Result {
    let environment = invocation.environment()?;
    match command {
        SegmentVerb::List => {
            let table = ListTable::new("segments", "KEY", |segment: &ConfigBody| segment.meta.key.clone())
                .column("CONTENT", outline)
                .minor_column("CHANGED", |segment| ago(&segment.meta.updated_at));
            invocation.out.list(&read_bound(&environment, "", is_segment).await?, &table)
        }
        SegmentVerb::Set(mut args) => {
            if let Some(path) = &args.add_file {
                let takes_heading = args.change.review.allow.iter().any(|hazard| hazard == "odd_user");
                let users = user_list::read(path, args.attribute.as_deref(), takes_heading)?;
                args.add.extend(users);
            }
            Box::pin(set(invocation, &environment, &args)).await
        }
        SegmentVerb::UsedBy { key } => {
            require_segment(&environment.config(&key).await?)?;
            let uses =
                environment.request(operations::get_segment_uses(&key)).json::<SegmentUsesBody>().await?;

            if uses.hidden > 0 {
                note(&format!("Not listed: {} that you may not read.", counted(&uses.hidden, "flag")));
            }
            let table = ListTable::new("flags", "KEY", |flag: &SegmentUseBody| flag.key.clone())
                .column("ENVIRONMENT", |flag| flag.environment.clone());
            invocation.out.list(&uses.items, &table)
        }
    }
}

async fn set(invocation: &Invocation, environment: &EnvironmentClient, args: &SegmentSetArgs) -> Result {
    let condition =
        args.condition.as_deref().map(|text| TextObject::argument("--condition", text)).transpose()?;
    let attempt = async || {
        let call = args.call(environment, condition.as_ref()).await?;
        invocation.change_config(&args.key, call, &args.change, confirmation).await
    };
    Box::pin(until_unopposed(attempt)).await
}

impl SegmentSetArgs {
    /// The call that creates the segment, or changes it as it is now.
    async fn call(
        &self,
        environment: &EnvironmentClient,
        condition: Option<&TextObject>,
    ) -> Result<Call<ConfigBody>> {
        let update = match ConfigUpdate::read(environment, &self.key, None, &self.change.review).await {
            Err(failure) if failure.code == Some(Code::ConfigNotFound) && self.remove.is_empty() => {
                let text = self.edit(TextObject::default(), condition)?;
                let schema =
                    BindingField::Named(BindingBody { name: SEGMENT_SCHEMA.to_owned(), version: None });
                let body = ConfigPut { schema, ..put_body(&tree(&text)?)? };
                let call = environment.request(operations::put_config(&self.key, &body));
                return Ok(call.precondition(CallPrecondition::Absent));
            }
            update => update?,
        };
        require_segment(&update.config)?;

        let text = self.edit(TextObject::of(&update.config.content)?, condition)?;
        let wanted = tree(&text)?;
        if !update.is_merged() {
            return update.replace(&wanted);
        }
        let unmergeable = || Failure::usage(format!("the layer of {} cannot express this change", self.key));
        let patch = merge_patch(&tree(update.config.content.as_str())?, &wanted).ok_or_else(unmergeable)?;
        update.merge(patch, &wanted, &self.change.review).await?.ok_or_else(unmergeable)
    }

    fn edit(&self, mut segment: TextObject, condition: Option<&TextObject>) -> Result<String> {
        let key = &self.key;
        let (other, kind) =
            if condition.is_some() { (USERS, "a list of users") } else { (CONDITION, "a condition") };
        if segment.get(other).is_some() {
            return Err(Failure::new(exit::CONFLICT, format!("{key} is {kind}, which this would overwrite"))
                .advise(format!("to replace it, write the whole document: guardian edit {key}")));
        }
        if let Some(condition) = condition {
            segment.set(CONDITION, condition.text());
            return Ok(segment.text());
        }

        let mut users = users(&segment).unwrap_or_default();
        for user in &self.remove {
            if self.add.contains(user) {
                return Err(Failure::usage(format!("`{user}` is both added and removed")));
            }
            if !users.contains(user) {
                return Err(Failure::usage(format!("--remove: {key} has no user `{user}`")));
            }
        }

        users.retain(|user| !self.remove.contains(user));
        let mut known: BTreeSet<String> = users.iter().cloned().collect();
        users.extend(self.add.iter().filter(|user| known.insert((*user).clone())).cloned());

        segment.set(USERS, serde_json::Value::from(users).to_string());
        if let Some(attribute) = &self.attribute {
            segment.set(ATTRIBUTE, quoted(attribute));
        }
        Ok(segment.text())
    }
}

fn require_segment(config: &ConfigBody) -> Result {
    if is_segment(&config.meta) {
        return Ok(());
    }
    Err(Failure::new(exit::CONFLICT, format!("{} is a config, but not a segment", config.meta.key)))
}

fn users(segment: &TextObject) -> Option<Vec<String>> {
    serde_json::from_str(segment.get(USERS)?).ok()
}

fn outline(config: &ConfigBody) -> String {
    let segment = TextObject::of(&config.content).unwrap_or_default();
    users(&segment).map_or_else(|| "a condition".to_owned(), |users| counted(&users.len(), "user"))
}

fn confirmation(config: &ConfigBody) -> Confirmation {
    let Confirmation { name, text } = written(config);
    Confirmation::new(name, format!("{text} It has {}.", outline(config)))
}
