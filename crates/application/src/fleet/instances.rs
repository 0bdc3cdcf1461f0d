//! The use cases of instances: reports and goodbyes. Neither writes to the replicated state, nor needs a leader.

use super::reply::ReportReply;
use super::rows::InstanceKey;
use super::table::{FleetTable, ReportRefusal};
use crate::commit::Committer;
use crate::error::Error;
use crate::last_use::{ConfigUses, ReportedUses};
use crate::ports::{Freshness, View};
use crate::replica::LocalReplica;
use crate::request::RequestContext;
use domain::{
    Actor, EnvironmentId, InstanceName, KeyFilter, Labels, Permission, Resource, ResourceKind, Revision,
};
use rollout_rules::InstanceReport;
use std::collections::BTreeSet;
use std::sync::Arc;

/// The use cases of the fleet.
#[derive(Clone, Debug)]
pub struct Fleet {
    pub(crate) replica: LocalReplica,
    /// For the alerts on instances.
    pub(crate) committer: Committer,
    pub(crate) table: Arc<FleetTable>,
    pub(crate) uses: ConfigUses,
}

impl Fleet {
    pub fn table(&self) -> &Arc<FleetTable> {
        &self.table
    }

    /// Stores the report of an instance. Needs the permissions to report and to read, on all keys that it names. A
    /// report that names no keys covers all that the credential may read.
    pub async fn report(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        mut report: InstanceReport,
        uses: &ReportedUses,
    ) -> Result<ReportReply, ReportRefusal> {
        let now = self.replica.now();
        let check = |view: &View| {
            let scope = report.reads.is_everything().then(|| scope_of(ctx, view));
            for permission in [Permission::InstanceReport, Permission::DocumentRead] {
                ctx.require_keys(
                    scope.as_ref().unwrap_or(&report.reads),
                    view,
                    permission,
                    environment,
                    now,
                )?;
            }
            for (key, _) in &report.rejected {
                ctx.require(view, Permission::DocumentRead, Resource::Config(&environment.config(key)), now)?;
            }
            Ok((scope, created(view, environment)?, view.state.clone()))
        };
        let (scope, created, state) = self.checked(check).await?;

        if let Some(scope) = scope {
            report.reads = scope.into();
        }
        // The keys are in use also if the table has no room for the report.
        self.uses.note_report(&state, environment, &report.reads, uses);

        let key = InstanceKey(environment.clone(), (report.identity.name.clone(), ctx.actor.clone()));
        let enrolment = ctx.enrolled.as_ref().and_then(|enrolled| enrolled.revision);
        let report = self.table().accept(key, created, report, enrolment)?;
        Ok(self.table().reply(&state, environment, &ctx.actor, &report, now))
    }

    /// The goodbye of the caller's instance with this id. If the caller has no such instance and may manage enrolments,
    /// the instances of all credentials with this id leave. An unknown id is no error. With `boot_id`, only that process leaves.
    pub async fn remove(
        &self,
        ctx: &RequestContext,
        environment: &EnvironmentId,
        name: &InstanceName,
        boot_id: Option<&str>,
    ) -> Result<(), Error> {
        ctx.identity(name.clone(), Labels::new())?;
        let now = self.replica.now();
        let check = |view: &View| {
            let manages = ctx
                .require(view, Permission::EnrolmentWrite, Resource::Environment(environment), now)
                .is_ok();
            if !manages {
                ctx.require_keys(&scope_of(ctx, view), view, Permission::InstanceReport, environment, now)?;
            }
            Ok((manages, created(view, environment)?))
        };
        let (manages, created) = self.checked(check).await?;

        let mut credentials = self.table().credentials(environment, name);
        if !manages || credentials.is_empty() || credentials.contains(&ctx.actor) {
            credentials = vec![ctx.actor.clone()];
        }
        for credential in credentials {
            self.table().leave(
                InstanceKey(environment.clone(), (name.clone(), credential)),
                created,
                boot_id,
            );
        }
        Ok(())
    }

    /// Runs a check on a stale view. A refusal is confirmed on a linearizable view if there is a leader, because this
    /// node may lag.
    async fn checked<T>(&self, check: impl Fn(&View) -> Result<T, Error>) -> Result<T, Error> {
        let refusal = match check(&self.replica.view(Freshness::STALE).await?) {
            Ok(found) => return Ok(found),
            Err(refusal) => refusal,
        };
        self.replica.view(Freshness::LINEARIZABLE).await.map_or(Err(refusal), |view| check(&view))
    }
}

/// The keys in the scope of the caller's credential.
fn scope_of(ctx: &RequestContext, view: &View) -> KeyFilter {
    let Actor::ApiKey(key) = &ctx.actor else { return KeyFilter::default() };
    let prefixes = view.state.api_key(key).and_then(|key| key.key_prefixes.clone());
    KeyFilter::new(BTreeSet::new(), prefixes.unwrap_or_default())
}

/// The revision that created the environment.
fn created(view: &View, id: &EnvironmentId) -> Result<Revision, Error> {
    match view.state.environment(id) {
        Some(environment) => Ok(environment.revision),
        None if view.state.project(&id.project).is_some() => Err(Error::no_environment(id)),
        None => Err(Error::not_found(ResourceKind::Project, &id.project)),
    }
}
