//! The quotas on instances and their bytes, for each credential, each project and the node.

use domain::{Actor, ProjectName};
use std::collections::BTreeMap;
use std::fmt;

const MIB: usize = 1024 * 1024;

/// A quota of the fleet.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub struct FleetQuota {
    /// The name in the API.
    pub name: &'static str,
    pub max: usize,
    pub(super) scope: QuotaScope,
}

/// Whose instances a quota counts.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub(super) enum QuotaScope {
    Credential,
    Project,
    Node,
}

/// For each scope, the narrowest first: the quotas on instances and on bytes.
const QUOTAS: [(QuotaScope, [(&str, usize); 2]); 3] = [
    (
        QuotaScope::Credential,
        [("instances_per_credential", 20_000), ("instance_bytes_per_credential", 48 * MIB)],
    ),
    (QuotaScope::Project, [("instances_per_project", 50_000), ("instance_bytes_per_project", 96 * MIB)]),
    (QuotaScope::Node, [("instances_per_node", 200_000), ("instance_bytes_per_node", 256 * MIB)]),
];

impl fmt::Display for FleetQuota {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the limit is {} {}", self.max, self.name.replace('_', " "))
    }
}

/// A number of instances and their bytes.
pub(super) type FleetLoad = [usize; 2];

/// What the instances in the table use.
#[derive(Debug, Default)]
pub(super) struct FleetLoads {
    credentials: BTreeMap<(ProjectName, Actor), FleetLoad>,
    projects: BTreeMap<ProjectName, FleetLoad>,
    node: FleetLoad,
}

impl FleetLoads {
    /// The first quota that `more` would exceed. With `is_admitted`, the quotas are half as large again: a flood must
    /// not keep a known instance from reporting a rejection, nor hide an instance that another node has accepted.
    pub(super) fn exceeded(
        &self,
        project: &ProjectName,
        credential: &Actor,
        more: FleetLoad,
        is_admitted: bool,
    ) -> Option<FleetQuota> {
        if more == [0, 0] {
            return None;
        }
        let own = self.credentials.get(&(project.clone(), credential.clone()));
        let used =
            [own, self.projects.get(project), Some(&self.node)].map(|load| load.copied().unwrap_or_default());
        QUOTAS.into_iter().zip(used).find_map(|((scope, quotas), used)| {
            quotas.into_iter().zip(used).zip(more).find_map(|(((name, max), used), more)| {
                let allowed = if is_admitted { max + max / 2 } else { max };
                (more > 0 && used + more > allowed).then_some(FleetQuota { name, max, scope })
            })
        })
    }

    /// Replaces the load `old` of one instance by `new`.
    pub(super) fn replace(
        &mut self,
        project: &ProjectName,
        credential: &Actor,
        old: FleetLoad,
        new: FleetLoad,
    ) {
        if old == new {
            return;
        }
        let is_empty_after = |load: &mut FleetLoad| {
            *load = [0, 1].map(|at| load[at] + new[at] - old[at]);
            load[0] == 0
        };
        let own = (project.clone(), credential.clone());
        if is_empty_after(self.credentials.entry(own.clone()).or_default()) {
            self.credentials.remove(&own);
        }
        if is_empty_after(self.projects.entry(project.clone()).or_default()) {
            self.projects.remove(project);
        }
        is_empty_after(&mut self.node);
    }
}
