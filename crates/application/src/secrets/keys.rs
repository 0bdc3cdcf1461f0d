//! Use cases for the root keys: their status, their rotation, and the way on after their loss. Before a seed changes,
//! every member must report the root key that will wrap it.

use super::keys_job::{SeedJob, report};
use crate::commit::Committer;
use crate::debug::debug_by_name;
use crate::error::{Error, SecretError};
use crate::jobs::Job;
use crate::ports::{
    ClusterView, Freshness, KeyFault, KeyReport, Keyring, RenewedSeed, RootKeyNames, RootKeys, SeedState,
    View,
};
use crate::replica::LocalReplica;
use crate::request::{AtRevision, RequestContext};
use domain::limits::EARLIER_SEEDS_MAX;
use domain::{
    Command, Permission, ProjectName, ProjectSeed, Resource, ResourceKind, Revision, SeedChange, SeedCommand,
    State, WrappedSeed,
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
    pub(crate) keyring: Option<Arc<dyn Keyring>>,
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
    /// Why projects get no new seed.
    pub warnings: Vec<String>,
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

    /// Gives the projects new seeds under the current root key, each in a change of its own. A retry is safe.
    pub async fn rotate(
        &self,
        ctx: &RequestContext,
        skip_unreported: bool,
    ) -> Result<AtRevision<RootKeyRotation>, Error> {
        let (view, roots) = self.begin(ctx).await?;
        let root_key = self.member_keys(&view.state).await.agreed_key(skip_unreported)?;
        require_unretired(&view.state, &root_key)?;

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

            let (seed, previous) = match self.next_seed(roots, row, &root_key).await {
                Err(_) if is_unavailable(&row) => continue,
                next => next.map_err(SecretError::KeyUnavailable)?,
            };
            proposed.insert(&row.project, seed.clone());
            let change = SeedChange { project: row.project.clone(), expected: row.seed.clone(), seed };
            let command = match previous {
                Some(previous) => SeedCommand::Renew { change, previous },
                None => SeedCommand::Rewrap(change),
            };
            self.committer.commit(ctx, Command::Seed(command)).await?;
        }

        // A command whose `expected` seed is outdated is accepted, but changes nothing. Only the state shows which
        // seeds were replaced.
        let state = self.replica.view(Freshness::LINEARIZABLE).await?.state;
        let item = RootKeyRotation {
            rewrapped: state.seeds().filter(|row| proposed.get(&row.project) == Some(&row.seed)).count()
                as u64,
            more: is_cut || state.seeds().any(|row| is_due(&row)),
            unavailable: state.seeds().filter(is_unavailable).map(|row| row.project.clone()).collect(),
            warnings: kept_seed_warnings(&view.state),
            root_key,
        };
        Ok(AtRevision { item, revision: state.revision(), stale_for_ms: None })
    }

    /// A new seed with the wrapped previous one; or, if the project cannot get one, the same seed under the root key.
    async fn next_seed(
        &self,
        roots: &dyn RootKeys,
        row: &ProjectSeed,
        root_key: &str,
    ) -> Result<(WrappedSeed, Option<String>), KeyFault> {
        if !row.is_renewable() {
            return Ok((roots.rewrap(row, root_key).await?, None));
        }
        let keyring = self.keyring.as_ref().ok_or(KeyFault::NotConfigured)?;
        let RenewedSeed { seed, previous } = keyring.renew(row, root_key).await?;
        Ok((seed, Some(previous)))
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

        // The secrets cannot be brought back, so try the seed once more. An outage of the key service is no loss.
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
        let root_key = members.agreed_key(skip_unreported)?;
        require_unretired(&view.state, &root_key)?;

        let seed = roots.generate(project, &root_key).await.map_err(SecretError::KeyUnavailable)?;
        let change = SeedChange { project: project.clone(), expected: row.seed.clone(), seed: seed.clone() };
        let revision =
            self.committer.commit(ctx, Command::Seed(SeedCommand::Replace(change))).await?.revision;

        // The command changes nothing if another one came first. Without this read, it is not known which happened.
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
        let own = self.roots.as_deref().map_or_default(|roots| report(roots, state));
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

/// Why a rotation in this state gives projects no new seed.
fn kept_seed_warnings(state: &State) -> Vec<String> {
    let warning = |row: &ProjectSeed| {
        format!(
            "project {} has {EARLIER_SEEDS_MAX} earlier seeds and gets no further one, so a stolen root key may open its \
             later values too: export it with its secrets, and import it into a new project",
            row.project
        )
    };
    state.seeds().filter(|row| !row.is_renewable()).map(warning).collect()
}

/// Refuses the return to a root key that may have been stolen: it would open all values again. A name with a version
/// does not identify a key, because a key service may use it again.
fn require_unretired(state: &State, root_key: &str) -> Result<(), Error> {
    if root_key.contains('@') || !state.has_retired_root_key(root_key) {
        return Ok(());
    }
    refuse(format!(
        "the members' newest root key is {root_key}, which an earlier rotation has retired: add a new key with a higher number"
    ))
}

fn refuse<T>(why: String) -> Result<T, Error> {
    Err(SecretError::SeedChangeRefused(why).into())
}
