//! `guardian trust-rule`.

use super::access::{EntryAccessArgs, environments, pair, prefixes, unless_empty};
use crate::change::DirectChangeArgs;
use crate::complete;
use crate::invocation::{Confirmation, Invocation};
use crate::noun::scope;
use crate::noun::{NameArg, whole};
use crate::output::{ListTable, inert, label_terms, note};
use clap::{Args, Subcommand};
use guardian_client::api::{Document, NewTrustRuleBody, NoBody, TrustRuleBody, operations};
use guardian_toolkit::failure::{Failure, Result};
use std::collections::BTreeMap;
use std::path::PathBuf;

/// `guardian trust-rule`.
#[derive(Debug, Subcommand)]
pub enum TrustRuleVerb {
    /// Let pods or CI jobs exchange their own tokens for short-lived ones
    #[command(
        after_help = "Example: guardian trust-rule create deploy --issuer https://ci.example.com --claim 'sub=repo:acme/shop:*'"
    )]
    Create(Box<NewTrustRuleArgs>),
    /// List the trust rules of the project
    #[command(after_help = "Example: guardian trust-rule list")]
    List,
    /// Show a trust rule
    #[command(after_help = "Example: guardian trust-rule get deploy")]
    Get(NameArg),
    /// Delete a trust rule, and end the tokens that it has issued
    #[command(after_help = "Example: guardian trust-rule delete deploy")]
    Delete {
        #[command(flatten)]
        rule: NameArg,
        #[command(flatten)]
        change: DirectChangeArgs,
    },
}

/// `guardian trust-rule create`.
#[derive(Args, Debug)]
pub struct NewTrustRuleArgs {
    /// Name, which the pod or the job gives
    name: String,
    /// Issuer of the tokens: their claim iss
    #[arg(long, value_name = "URL")]
    issuer: String,
    /// Audience that the tokens must have. For another audience in GitHub Actions, fetch the first token into
    /// `GUARDIAN_OIDC_TOKEN`
    #[arg(long, value_name = "TEXT", default_value = "guardian")]
    audience: String,
    /// Claim that the tokens must have. A final * matches any rest. May be repeated
    #[arg(long = "claim", value_name = "NAME=VALUE", value_parser = pair, required = true)]
    claims: Vec<(String, String)>,
    /// File with the issuer's public keys (a JWK set). Default: the nodes fetch them from the issuer
    #[arg(long, value_name = "FILE")]
    keys: Option<PathBuf>,
    /// Permission to grant. May be repeated
    #[arg(long = "permission", value_name = "PERMISSION", default_values = ["config:document:read", "fleet:instance:report"], add = complete::permissions())]
    permissions: Vec<String>,
    /// Accept claims that the jobs of other owners can have too
    #[arg(long)]
    any_owner: bool,
    #[command(flatten)]
    access: EntryAccessArgs,
    #[command(flatten)]
    change: DirectChangeArgs,
}

pub async fn run(invocation: &Invocation, command: TrustRuleVerb) -> Result {
    let project = invocation.project()?;
    match command {
        TrustRuleVerb::Create(args) => create(invocation, *args).await,
        TrustRuleVerb::List => {
            let rules: Vec<TrustRuleBody> =
                whole(project.request(operations::list_trust_rules())).pages().all().await?;
            let table = ListTable::new("trust rules", "NAME", |rule: &TrustRuleBody| rule.name.clone())
                .column("ISSUER", |rule| inert(&rule.issuer))
                .column("CLAIMS", |rule| inert(&label_terms(&rule.claims).join(" ")))
                .column_if_used(&rules, "NETWORKS", |rule| {
                    rule.access.networks.as_deref().unwrap_or_default().join(" ")
                })
                .minor_column("ENVIRONMENTS", |rule| environments(&rule.access))
                .column_if_used(&rules, "PREFIXES", |rule| prefixes(&rule.access))
                .minor_column("PERMISSIONS", |rule| rule.access.permissions.join(" "));
            rules.iter().for_each(warn);
            invocation.out.list(&rules, &table)
        }
        TrustRuleVerb::Get(NameArg { name }) => {
            let rule: TrustRuleBody = project.request(operations::get_trust_rule(&name)).json().await?;
            warn(&rule);
            invocation.out.details(&rule, &name)
        }
        TrustRuleVerb::Delete { rule: NameArg { name }, change } => {
            let done = |_: &NoBody| Confirmation::new(&name, format!("Deleted the trust rule {name}."));
            invocation
                .change(project.request(operations::delete_trust_rule(&name)), &change.into(), done)
                .await
        }
    }
}

/// Says so if the jobs of other owners can satisfy a rule.
fn warn(rule: &TrustRuleBody) {
    if let Some(warning) = &rule.warning {
        note(&format!("warning: trust rule {}: {warning}", inert(&rule.name)));
    }
}

async fn create(invocation: &Invocation, mut args: NewTrustRuleArgs) -> Result {
    scope::limit_to_environment(invocation, &mut args.access.environments)?;
    let mut claims = BTreeMap::new();
    for (name, value) in args.claims {
        if claims.insert(name.clone(), value).is_some() {
            return Err(Failure::usage(format!("--claim {name} is given twice"))
                .advise("create one rule for each value"));
        }
    }
    let mut body = NewTrustRuleBody::new(args.name, args.issuer, args.audience, claims, args.permissions);
    body.any_owner = args.any_owner;
    if let Some(path) = &args.keys {
        let not_json = |error| Failure::usage(format!("{} is not JSON: {error}", path.display()));
        body.keys = Some(Document::new(user_files::read_text(path)?).map_err(not_json)?);
    }
    (body.environments, body.key_prefixes) = args.access.scope();
    body.access_ends_at = args.access.ends_at();
    body.networks = unless_empty(args.access.networks);
    body.labels = args.access.labels.into_iter().collect();
    let call = invocation.project()?.request(operations::create_trust_rule(&body));
    let done = |rule: &TrustRuleBody| {
        Confirmation::new(&rule.name, format!("Created the trust rule {}.", rule.name))
    };
    invocation.change(call, &args.change.into(), done).await
}
