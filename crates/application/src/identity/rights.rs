//! Resolving the rights of a user. Rights are tagged with the user's epoch, a counter that is raised to invalidate
//! previously resolved rights.

use super::UserLocks;
use super::audit_progress::AuditProgress;
use crate::debug::debug_by_name;
use crate::error::Error;
use crate::ports::identity::{GrantHorizon, RoleStore, SecondFactorStore};
use domain::{Epoch, Grant, UserId, UserRights};
use std::sync::Arc;

/// Maximum number of grants that apply to one user. Further grants are ignored; platform grants have priority.
const GRANTS_MAX: usize = 2000;

/// Resolves the rights of users.
#[derive(Clone)]
pub(super) struct Rights {
    pub(super) roles: Arc<dyn RoleStore>,
    pub(super) factors: Arc<dyn SecondFactorStore>,
    pub(super) progress: AuditProgress,
    pub(super) locks: UserLocks,
}

debug_by_name!(Rights);

/// The rights of a user at one moment.
pub(super) struct ResolvedRights {
    pub(super) rights: UserRights,
    /// Whether the user must set up a second factor before anything else. If so, there are no grants.
    pub(super) must_enrol: bool,
}

impl Rights {
    /// The current rights of a user, at the given epoch. Empty for unknown, deactivated and locked users, and for users
    /// who must first set up a second factor. The caller must read the epoch before this call.
    pub(super) async fn resolve(&self, user: &UserId, epoch: Epoch) -> Result<ResolvedRights, Error> {
        if self.must_enrol(user).await? {
            let as_of = Some(self.progress.read().await?);
            let rights = UserRights { epoch, grants: Vec::new(), as_of };
            return Ok(ResolvedRights { rights, must_enrol: true });
        }
        let mut rights = self.without_enrolment(user, epoch).await?;
        rights.grants = effective_grants(rights.grants);
        Ok(ResolvedRights { rights, must_enrol: false })
    }

    /// All rights of a user at the given epoch, whether or not the user must first set up a second factor.
    pub(super) async fn without_enrolment(&self, user: &UserId, epoch: Epoch) -> Result<UserRights, Error> {
        // If a project or environment was deleted at or before `as_of`, its roles are already removed from the
        // database. Read `as_of` before the grants, so that the grants contain none of those roles.
        let as_of = Some(self.progress.read().await?);
        let mut grants = self.grants(user, GrantHorizon::Now).await?;
        if self.locks.is_locked(user, epoch).await? {
            grants.clear();
        }
        Ok(UserRights { epoch, grants, as_of })
    }

    /// The grants of an active user; empty for unknown and deactivated users.
    pub(super) async fn grants(&self, user: &UserId, horizon: GrantHorizon) -> Result<Vec<Grant>, Error> {
        Ok(self.roles.grants(user, horizon).await?)
    }

    /// Whether the user must set up a second factor before anything else.
    pub(super) async fn must_enrol(&self, user: &UserId) -> Result<bool, Error> {
        Ok(self.factors.is_required(user).await? && !self.has_factor(user).await?)
    }

    /// Whether the user has a confirmed second factor.
    pub(super) async fn has_factor(&self, user: &UserId) -> Result<bool, Error> {
        Ok(self.factors.get(user).await?.is_some_and(|factor| factor.confirmed))
    }
}

/// Removes grants that another grant covers. Returns at most [`GRANTS_MAX`] grants, platform grants first.
fn effective_grants(grants: Vec<Grant>) -> Vec<Grant> {
    effective_grants_by(grants, covers)
}

/// Like `effective_grants`, with `covers` as a parameter. A grant is compared only with platform grants and grants of
/// the same project, because no other grant can cover it. Grants beyond the limit are not examined.
fn effective_grants_by(mut grants: Vec<Grant>, mut covers: impl FnMut(&Grant, &Grant) -> bool) -> Vec<Grant> {
    // Platform grants have no project, so they sort first and form the start of `result`.
    grants.sort_by(|a, b| (&a.project, &a.role).cmp(&(&b.project, &b.role)));
    let mut result: Vec<Grant> = Vec::new();
    let mut of_platform: usize = 0;
    let mut seen = 0;

    for of_project in grants.chunk_by(|a, b| a.project == b.project) {
        if result.len() >= GRANTS_MAX {
            break;
        }
        let mut own: Vec<Grant> = Vec::new();
        for grant in of_project {
            if result[..of_platform].iter().chain(&own).any(|other| covers(other, grant)) {
                continue;
            }
            own.retain(|other| !covers(grant, other));
            own.push(grant.clone());
        }
        result.append(&mut own);
        seen += of_project.len();
        if of_project.first().is_some_and(|grant| grant.project.is_none()) {
            of_platform = result.len();
        }
    }

    if result.len() > GRANTS_MAX || seen < grants.len() {
        tracing::warn!(
            roles = grants.len(),
            max = GRANTS_MAX,
            "user has too many role grants: excess grants are ignored"
        );
        result.truncate(GRANTS_MAX);
    }
    result
}

fn covers(outer: &Grant, inner: &Grant) -> bool {
    inner.permissions.is_subset(&outer.permissions) && inner.scope().is_within(outer.scope())
}

#[cfg(test)]
mod tests {
    use super::*;
    use domain::{BuiltInRole, EnvironmentName, ProjectName, RoleName};

    fn grant(role: BuiltInRole, project: Option<String>) -> Grant {
        Grant {
            role: RoleName::parse(role.as_str()).expect("a name"),
            permissions: role.permissions(),
            project: project.map(|name| ProjectName::parse(&name).expect("a name")),
            environments: None,
            key_prefixes: None,
        }
    }

    #[test]
    fn grants_that_another_grant_covers_are_left_out() {
        let mut grants: Vec<Grant> =
            (0..=GRANTS_MAX).map(|n| grant(BuiltInRole::Admin, Some(format!("p{n}")))).collect();
        assert_eq!(effective_grants(grants.clone()).len(), GRANTS_MAX);
        grants.push(grant(BuiltInRole::PlatformAdmin, None));
        assert_eq!(effective_grants(grants), [grant(BuiltInRole::PlatformAdmin, None)]);
        let two = vec![
            grant(BuiltInRole::Viewer, Some("p".to_owned())),
            grant(BuiltInRole::Editor, Some("p".to_owned())),
            grant(BuiltInRole::Viewer, Some("q".to_owned())),
        ];
        assert_eq!(effective_grants(two.clone()), [two[1].clone(), two[2].clone()]);
    }
    #[test]
    fn each_grant_is_compared_at_most_once() {
        let mut grants: Vec<Grant> =
            (0..20_000).map(|n| grant(BuiltInRole::Admin, Some(format!("p{n}")))).collect();
        let count = |grants: &[Grant]| {
            let mut compared = 0;
            let kept = effective_grants_by(grants.to_vec(), |outer, inner| {
                compared += 1;
                covers(outer, inner)
            });
            (kept.len(), compared)
        };
        let (kept, compared) = count(&grants);
        assert_eq!(kept, GRANTS_MAX);
        assert!(compared <= grants.len(), "{compared}");
        grants.push(grant(BuiltInRole::PlatformAdmin, None));
        let (kept, compared) = count(&grants);
        assert_eq!(kept, 1);
        assert!(compared <= grants.len(), "{compared}");
    }

    #[test]
    fn comparing_only_grants_of_one_project_gives_the_same_result() {
        let roles = [BuiltInRole::Viewer, BuiltInRole::Editor, BuiltInRole::Admin];
        let places = [None, Some("p".to_owned()), Some("q".to_owned()), Some("r".to_owned())];
        let scopes = [None, Some(vec!["dev"]), Some(vec!["dev", "prod"]), Some(vec!["prod"])];
        let all: Vec<Grant> = roles
            .into_iter()
            .flat_map(|role| places.clone().map(|place| grant(role, place)))
            .flat_map(|whole| {
                scopes.clone().map(|scope| {
                    let parse = |name: &str| EnvironmentName::parse(name).expect("a name");
                    let environments = scope.map(|names| names.into_iter().map(parse).collect());
                    Grant { environments, ..whole.clone() }
                })
            })
            .collect();
        // Tests many subsets, in which different grants cover others.
        for step in [2, 3, 5, 7, 11, 13] {
            for start in 0..step {
                let some: Vec<Grant> = all.iter().skip(start).step_by(step).cloned().collect();
                let mut expected: Vec<Grant> = Vec::new();
                for grant in &some {
                    let others = some.iter().filter(|other| *other != grant);
                    if !others.clone().any(|other| covers(other, grant)) {
                        expected.push(grant.clone());
                    }
                }
                expected.sort_by(|a, b| (&a.project, &a.role).cmp(&(&b.project, &b.role)));
                assert_eq!(effective_grants(some), expected, "{step} {start}");
            }
        }
    }
}
