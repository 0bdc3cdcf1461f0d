//! Use cases for the root keys: their status, their rotation, and the way on after their loss. Before a seed changes,
//! every member must report the root key that will wrap it.

use super::keys_job::{SeedJob, report};
use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::{Error, SecretError};
use crate::jobs::Job;
use crate::ports::{ClusterView, Freshness, KeyReport, RootKeyNames, RootKeys, SeedState, View};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::{
    Command, Permission, ProjectName, ProjectSeed, Resource, ResourceKind, Revision, SeedChange, SeedCommand,
    State,
};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

/// The time after which a rotation leaves further seeds to the next request.
const ROTATION_TIME_MAX: Duration = Duration::from_secs(2);

/// Use cases for the root keys.
#[derive(Clone)]
pub struct SecretKeys {
    pub(crate) replica: LocalReplica,
    pub(crate) committer: Committer,
    pub(crate) members: Arc<dyn ClusterView>,
    pub(crate) roots: Option<Arc<dyn RootKeys>>,
}

debug_by_name!(SecretKeys);

/// What the members report about their keys.
#[derive(Clone, Debug, Default)]
pub struct MemberKeys {
    /// The name of this node.
    pub own_name: String,
    pub own: KeyReport,
    /// By name, including this node.
    pub reports: BTreeMap<String, KeyReport>,
    pub unreported: Vec<String>,
}

#[derive(Clone, Debug)]
pub struct KeyStatus {
    pub members: MemberKeys,
    /// All seeds, with their states on this node.
    pub seeds: Vec<(ProjectSeed, SeedState)>,
}

#[derive(Clone, Debug)]
pub struct RootKeyRotation {
    pub root_key: String,
    pub rewrapped: u64,
    /// Whether another request has seeds left to wrap.
    pub more: bool,
    /// The projects whose seeds this node cannot unwrap.
    pub unavailable: Vec<ProjectName>,
}

impl SecretKeys {
    /// The job that unwraps seeds ahead of reads; `None` without the port.
    pub fn job(&self) -> Option<Box<dyn Job>> {
        Some(Box::new(SeedJob { state: self.replica.state.clone(), roots: self.roots.clone()? }))
    }

    /// Works without a leader.
    pub async fn status(&self, ctx: &RequestContext) -> Result<AtRevision<KeyStatus>, Error> {
        let view = self
            .replica
            .authorized_view(ctx, Freshness::STALE, Permission::ClusterRead, Resource::Platform)
            .await?;
        let members = self.member_keys(&view.state).await;
        let state = |row| self.roots.as_ref().map_or(SeedState::Pending, |roots| roots.state(row));
        let item =
            KeyStatus { members, seeds: view.state.seeds().map(|row| (row.clone(), state(row))).collect() };
        Ok(AtRevision { item, revision: view.state.revision(), stale_for_ms: view.stale_for_ms })
    }

    /// Wraps seeds with the current root key, each in a change of its own. A retry is safe.
    pub async fn rotate(
        &self,
        ctx: &RequestContext,
        skip_unreported: bool,
    ) -> Result<AtRevision<RootKeyRotation>, Error> {
        let (view, roots) = self.begin(ctx).await?;
        let root_key = self.member_keys(&view.state).await.agreed_key(skip_unreported)?;
        let is_due = |row: &&ProjectSeed| match roots.state(row) {
            SeedState::Open | SeedState::Pending => row.seed.root_key != root_key,
            SeedState::MemoryOnly(_) => true,
            SeedState::Unavailable(_) => false,
        };
        let is_unavailable = |row: &&ProjectSeed| matches!(roots.state(row), SeedState::Unavailable(_));
        let clock = &self.replica.env.clock;
        let mut proposed = BTreeMap::new();
        let deadline = clock.steady() + ROTATION_TIME_MAX;
        let mut is_cut = false;
        for row in view.state.seeds() {
            if clock.steady() >= deadline {
                is_cut = true;
                break;
            }
            if roots.state(row) == SeedState::Pending {
                roots.retry(row).await;
            }
            if !is_due(&row) {
                continue;
            }
            let seed = match roots.rewrap(row, &root_key).await {
                Err(_) if is_unavailable(&row) => continue,
                seed => seed.map_err(SecretError::KeyUnavailable)?,
            };
            proposed.insert(&row.project, seed.clone());
            let change = SeedChange { project: row.project.clone(), expected: row.seed.clone(), seed };
            self.committer.commit(ctx, Command::Seed(SeedCommand::Rewrap(change))).await?;
        }
        let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
        let item = RootKeyRotation {
            rewrapped: state.seeds().filter(|row| proposed.get(&row.project) == Some(&row.seed)).count()
                as u64,
            more: is_cut || state.seeds().any(|row| is_due(&row)),
            unavailable: state.seeds().filter(is_unavailable).map(|row| row.project.clone()).collect(),
            root_key,
        };
        Ok(AtRevision { item, revision: state.revision(), stale_for_ms: None })
    }

    /// Gives a project a new seed, and so gives up its secrets. Refused unless the old seed is lost on every member.
    pub async fn discard(
        &self,
        ctx: &RequestContext,
        project: &ProjectName,
        skip_unreported: bool,
    ) -> Result<Revision, Error> {
        let (view, roots) = self.begin(ctx).await?;
        view.state.project(project).ok_or_else(|| Error::not_found(ResourceKind::Project, project))?;
        let Some(row) = view.state.seed(project) else {
            return refuse(format!("project {project} has no seed"));
        };
        match roots.retry(row).await {
            state if state.is_lost() => {}
            SeedState::Unavailable(fault) => {
                return refuse(format!("the seed of {project} may not be lost: {fault}"));
            }
            SeedState::Open | SeedState::Pending | SeedState::MemoryOnly(_) => {
                return refuse(format!("the seed of {project} is not lost: this node can open it"));
            }
        }
        let members = self.member_keys(&view.state).await;
        members.require_lost(project)?;
        let seed = roots
            .generate(project, &members.agreed_key(skip_unreported)?)
            .await
            .map_err(SecretError::KeyUnavailable)?;
        let change = SeedChange { project: project.clone(), expected: row.seed.clone(), seed: seed.clone() };
        let revision =
            self.committer.commit(ctx, Command::Seed(SeedCommand::Replace(change))).await?.revision;
        let state =
            self.replica.view(Freshness::LINEARIZABLE).await.map_err(|_| Error::OutcomeUnknown)?.state;
        if state.seed(project).is_none_or(|now| now.seed.id != seed.id) {
            return refuse(format!("another request changed the seed of {project}"));
        }
        Ok(revision)
    }

    /// Checks the permission to change seeds, and reads the root keys again.
    async fn begin(&self, ctx: &RequestContext) -> Result<(View, &dyn RootKeys), Error> {
        let permission = Permission::ClusterWrite;
        let resource = Resource::Platform;
        let view = self.replica.authorized_view(ctx, Freshness::LINEARIZABLE, permission, resource).await?;
        let roots = self.roots.as_deref().ok_or(SecretError::NotConfigured)?;
        roots.reload().await;
        Ok((view, roots))
    }

    async fn member_keys(&self, state: &State) -> MemberKeys {
        let status = self.members.status().await;
        let own = self.roots.as_deref().map(|roots| report(roots, state)).unwrap_or_default();
        let mut keys = MemberKeys { own, ..MemberKeys::default() };
        for member in status.members {
            if member.id == status.node_id {
                keys.own_name.clone_from(&member.name);
                keys.reports.insert(member.name, keys.own.clone());
            } else if let Some(report) = member.jobs.as_deref().and_then(KeyReport::among) {
                keys.reports.insert(member.name, report);
            } else {
                keys.unreported.push(member.name);
            }
        }
        keys.unreported.sort();
        keys
    }
}

impl MemberKeys {
    /// The current root key of this node, if it is that of every member.
    fn agreed_key(&self, skip_unreported: bool) -> Result<String, Error> {
        for (name, report) in &self.reports {
            // The key that cannot be read may be the one that the operator means.
            if let Some(fault) = report.keys.faults.first() {
                return refuse(format!("{name} cannot use all its root keys: {fault}"));
            }
        }
        let own = self.own.keys.current.clone().ok_or(SecretError::NotConfigured)?;
        for (name, KeyReport { keys, .. }) in &self.reports {
            let current = keys.current.as_deref().filter(|current| keys.has(current));
            if !current.is_some_and(|current| RootKeyNames::is_same(current, &own)) {
                return refuse(format!(
                    "the members must have the same current root key, but {} has {own} and {name} has {}",
                    self.own_name,
                    current.unwrap_or("none")
                ));
            }
        }
        if !skip_unreported && !self.unreported.is_empty() {
            let names = self.unreported.join(", ");
            return refuse(format!(
                "the root keys of {names} are not known: wait, or skip unreported members"
            ));
        }
        Ok(own)
    }

    fn require_lost(&self, project: &ProjectName) -> Result<(), Error> {
        match self.reports.iter().find(|(_, report)| !report.lost.contains(project)) {
            None => Ok(()),
            Some((_, KeyReport { lost, .. }))
                if lost.len() >= KeyReport::LOST_LISTED_MAX && lost.last() < Some(project) =>
            {
                refuse(format!(
                    "members report only their first {} lost seeds: begin with {}",
                    lost.len(),
                    lost[0]
                ))
            }
            Some((name, _)) => {
                refuse(format!("{name} may still open the seed of {project}: rotate through that member"))
            }
        }
    }
}

fn refuse<T>(why: String) -> Result<T, Error> {
    Err(SecretError::SeedChangeRefused(why).into())
}
