//! `guardian access`: who may do what, with the grant behind each answer.

use crate::invocation::Invocation;
use crate::output::{ListTable, inert, note};
use clap::Subcommand;
use guardian_client::api::{AccessGrantBody, AccessReportBody, WithheldAccessBody, operations};
use guardian_toolkit::failure::Result;
use std::collections::BTreeSet;

/// `guardian access`.
#[derive(Debug, Subcommand)]
pub enum AccessVerb {
    /// List who has a permission in the project or, with --env, in an environment
    ///
    /// Documents also change through deletions, proposals and new bases, so leave out the permission to see everyone
    /// who can change one. Open invitations, webhooks and holders of backups are not listed.
    #[command(after_help = "Example: guardian access who config:document:write --env prod")]
    Who {
        /// A permission, as `guardian can` lists them. Default: any
        permission: Option<String>,
        /// Only for this config of the environment
        #[arg(long, value_name = "KEY", conflicts_with = "platform")]
        key: Option<String>,
        /// List the grants on the platform instead
        #[arg(long)]
        platform: bool,
    },
    /// Show what a user or a key may do in the project or, with --env, in an environment
    #[command(after_help = "Example: guardian access of ed@example.org --all-projects")]
    Of {
        /// E-mail address, id, user:ID or api-key:ID
        principal: String,
        /// In all projects
        #[arg(long)]
        all_projects: bool,
    },
}

pub async fn run(invocation: &Invocation, verb: AccessVerb) -> Result {
    let report = ask(invocation, &verb).await?;
    let out = &invocation.out;
    if !out.is_text() {
        // The whole report, so that a script also sees what is withheld.
        let names: BTreeSet<&str> = report.items.iter().map(|grant| grant.principal.as_str()).collect();
        out.details(&report, &Vec::from_iter(names).join("\n"))?;
    } else if matches!(verb, AccessVerb::Of { .. }) && !report.items.is_empty() {
        out.long_text(&report.items.iter().map(paragraph).collect::<Vec<_>>().join("\n"))?;
    } else {
        let what = if report.withheld.is_empty() { "grants" } else { "grants that you may read" };
        let table = ListTable::new(what, "NAME", name)
            .column("GRANT", source)
            .column("THROUGH BASE", |grant| {
                let bases: BTreeSet<&str> =
                    grant.through_bases.iter().map(|inherited| inherited.base.as_str()).collect();
                Vec::from_iter(bases).join(" ")
            })
            .minor_column("PRINCIPAL", |grant| grant.principal.clone());
        out.list(&report.items, &table)?;
    }
    for WithheldAccessBody { source, principals, needs } in &report.withheld {
        note(&format!("warning: {principals} more through {source}; seeing them needs {needs}"));
    }
    if !report.includes_users {
        note("warning: users are not listed, because this node has no identity database");
    }
    Ok(())
}

async fn ask(invocation: &Invocation, verb: &AccessVerb) -> Result<AccessReportBody> {
    let target = &invocation.target;
    let call = invocation.request(operations::list_access())?;
    let call = match verb {
        AccessVerb::Who { platform: true, .. } | AccessVerb::Of { all_projects: true, .. } => call,
        AccessVerb::Who { key: Some(key), .. } => call
            .query("project", target.project_name()?)
            .query("environment", target.environment_name())
            .query("key", key),
        _ => call
            .query("project", target.project_name()?)
            .query_if("environment", target.explicit_environment()),
    };
    let call = match verb {
        AccessVerb::Who { permission, .. } => call.query_if("permission", permission.as_deref()),
        AccessVerb::Of { principal, .. } if principal.starts_with("ak-") && !principal.contains('@') => {
            call.query("principal", format!("api-key:{principal}"))
        }
        AccessVerb::Of { principal, .. } if !principal.contains(':') => {
            call.query("principal", format!("user:{}", super::user::id(invocation, principal).await?))
        }
        AccessVerb::Of { principal, .. } => call.query("principal", principal),
    };
    Ok(call.json().await?)
}

fn name(grant: &AccessGrantBody) -> String {
    grant.name.as_ref().unwrap_or(&grant.principal).clone()
}

/// Such as `editor in shop, group payments, environments staging`.
fn source(grant: &AccessGrantBody) -> String {
    let what = grant.role.clone().unwrap_or_else(|| grant.kind.replace('_', " ").replace("api", "API"));
    let parts = [
        Some(format!("{what} in {}", grant.project.as_deref().unwrap_or("all projects"))),
        grant.organisation.as_ref().map(|name| format!("organisation {name}")),
        grant.group.as_ref().map(|name| format!("group {name}")),
        grant.environments.as_ref().map(|names| format!("environments {}", names.join(" "))),
        grant.key_prefixes.as_ref().map(|prefixes| format!("prefixes {}", prefixes.join(" "))),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

fn paragraph(grant: &AccessGrantBody) -> String {
    let mut lines = vec![format!("{}: {}", inert(&name(grant)), source(grant))];
    lines.extend(grant.permissions.iter().cloned());
    lines.extend(grant.through_bases.iter().map(|inherited| {
        if inherited.base == inherited.environment {
            format!("{} in {}, through an environment above it", inherited.permission, inherited.environment)
        } else {
            format!(
                "{} in {}, through its base {}",
                inherited.permission, inherited.environment, inherited.base
            )
        }
    }));
    lines.join("\n  ")
}
