//! Who may do what: reports agree with the checks of requests, and omit nobody in silence.

use crate::world::*;
use application::identity::*;
use application::overview::{AccessQuestion, AccessReport, ActionTarget, PrincipalId};
use application::ports::Freshness;
use application::ports::identity::{RoleScope, Subject};
use application::{CreateApiKey, CreateEnvironment, Error, RequestContext};
use domain::{Actor, BuiltInRole, ConfigKey, DisplayName, EnvironmentId, EnvironmentName, Permission};
use proptest::prelude::*;
use std::collections::BTreeSet;

const ENVIRONMENTS: [&str; 3] = ["common", "prod", "default"];
const KEYS: [&str; 2] = ["app.x", "db.x"];

fn environment(name: &str) -> EnvironmentId {
    EnvironmentId { project: project("a"), name: EnvironmentName::parse(name).expect("a name") }
}

fn about(target: ActionTarget) -> AccessQuestion {
    AccessQuestion { target, permission: None, principal: None }
}

async fn ask(world: &World, ctx: &RequestContext, question: AccessQuestion) -> Result<AccessReport, Error> {
    world.test.with_identity(world.id.services.clone()).access_reports.report(ctx, question).await
}

/// In the project `a`, `prod` has the abstract base `common`.
async fn layered() -> World {
    let world = World::new().await;
    let common = CreateEnvironment { is_abstract: true, ..environment("common").into() };
    let prod = CreateEnvironment {
        base: Some(common.id.name.clone()),
        is_unprotected: true,
        ..environment("prod").into()
    };
    for new in [common, prod] {
        world.test.application.projects.create_environment(&world.test.admin, new).await.expect("created");
    }
    world
}

/// A grant. `subject` and `scope` are indexes into the lists of `populate`; a subject beyond its list is a new key.
#[derive(Clone, Debug)]
struct DrawnGrant {
    subject: usize,
    scope: usize,
    role: BuiltInRole,
    environments: Option<Vec<&'static str>>,
    prefixes: Option<Vec<&'static str>>,
}

prop_compose! {
    fn drawn_grant()(
        subject in 0..6_usize,
        scope in 0..5_usize,
        role in prop::sample::select(BuiltInRole::ALL[..3].to_vec()),
        environments in prop::option::of(prop::sample::subsequence(ENVIRONMENTS.to_vec(), 1..=2)),
        prefixes in prop::option::of(prop::sample::subsequence(vec!["app.", "db."], 1..=2)),
    ) -> DrawnGrant {
        DrawnGrant { subject, scope, role, environments, prefixes }
    }
}

/// Makes the grants, and returns the contexts of requests of all users and keys.
async fn populate(world: &World, grants: Vec<DrawnGrant>) -> Vec<RequestContext> {
    let admin = &world.test.admin;
    let identity = world.identity();
    let mut subjects = Vec::new();
    let mut scopes = vec![RoleScope::Platform];
    for (name, parent) in [("a", None), ("b", Some(group("a")))] {
        let user = world.new_user(name).await.id;
        identity
            .groups
            .put(admin, PutGroup { name: group(name), label: label(name), parent })
            .await
            .expect("a group");
        identity.groups.add(admin, &group(name), &user).await.expect("added");
        let owner =
            PutOrganisation { name: organisation(name), label: label(name), second_factor_required: false };
        identity.organisations.put(admin, owner).await.expect("an organisation");
        identity.organisations.own(admin, &project(name), &organisation(name)).await.expect("owned");
        subjects.extend([Subject::User(user), Subject::Group(group(name))]);
        scopes.extend([in_project(name), RoleScope::Organisation(organisation(name))]);
    }
    let custom = PutRole {
        name: role("custom"),
        description: String::new(),
        permissions: [Permission::DocumentWrite, Permission::UserRead].into(),
    };
    identity.roles.put(admin, custom).await.expect("a role");
    identity.projector.run().await.expect("copied");
    let mut callers = vec![admin.clone()];
    for grant in grants {
        let environments =
            grant.environments.map(|all| all.iter().map(|name| environment(name).name).collect());
        let key_prefixes = grant.prefixes.map(|all| all.into_iter().map(str::to_owned).collect());
        if let Some(subject) = subjects.get(grant.subject).cloned() {
            let role = role(if grant.scope == 0 { "custom" } else { grant.role.as_str() });
            let request = PutMember {
                scope: scopes[grant.scope].clone(),
                subject,
                role,
                environments,
                key_prefixes,
                kept: KeptLimits::default(),
            };
            identity.members.put(admin, request).await.expect("granted");
        } else {
            let request = CreateApiKey {
                project: project(if grant.scope == 0 { "b" } else { "a" }),
                name: label("key"),
                permissions: grant.role.permissions(),
                environments,
                key_prefixes,
                expires_at: None,
                networks: None,
            };
            let key = world.test.application.access.create(admin, request).await.expect("a key").item.key.key;
            callers.push(RequestContext::new(Actor::ApiKey(key), request_id()));
        }
    }
    for name in ["a", "b", "root"] {
        callers.push(world.ctx(name).await);
    }
    callers
}

fn config(name: &str, key: &str) -> ActionTarget {
    ActionTarget::Config(environment(name).config(&ConfigKey::parse(key).expect("a key")))
}

/// What the requests of the callers may do with any of these configs.
async fn enforced(
    world: &World,
    callers: &[RequestContext],
    names: &[&str],
    keys: &[&str],
) -> BTreeSet<(Actor, Permission)> {
    let mut allowed = BTreeSet::new();
    for target in names.iter().flat_map(|name| keys.iter().map(|key| config(name, key))) {
        for ctx in callers {
            let checks = world.test.application.overview.actions(ctx, &target, Freshness::STALE).await;
            let passed = checks.expect("checked").item.into_iter().filter(|check| check.refusal.is_none());
            allowed.extend(passed.map(|check| (ctx.actor.clone(), check.permission)));
        }
    }
    allowed
}

async fn compare(grants: Vec<DrawnGrant>) {
    let world = layered().await;
    let callers = populate(&world, grants).await;
    let mut cases = vec![(ActionTarget::Project(project("a")), ENVIRONMENTS.to_vec(), KEYS.to_vec())];
    for name in ENVIRONMENTS {
        cases.push((ActionTarget::Environment(environment(name)), vec![name], KEYS.to_vec()));
        cases.push((config(name, KEYS[1]), vec![name], vec![KEYS[1]]));
    }
    for (target, names, keys) in cases {
        let report = ask(&world, &world.test.admin, about(target.clone())).await.expect("a report");
        let mut reported = BTreeSet::new();
        let mut inherited = BTreeSet::new();
        for grant in &report.grants {
            assert_ne!(grant.source.scope().project, Some(&project("b")));
            reported.extend(grant.permissions.iter().map(|permission| (grant.source.actor(), *permission)));
            inherited.extend(
                grant
                    .through_bases
                    .iter()
                    .map(|through_base| (grant.source.actor(), through_base.permission)),
            );
        }
        assert_eq!(reported, enforced(&world, &callers, &names, &keys).await, "{target:?}");
        // Writes reach upward only. Readers of either environment see the layer of the base.
        let written = if names == ["prod"] { &ENVIRONMENTS[..2] } else { &names[..] };
        let read = if names == ["common"] { &ENVIRONMENTS[..2] } else { written };
        for (permission, sources) in [(Permission::DocumentWrite, written), (Permission::DocumentRead, read)]
        {
            let mut expected = enforced(&world, &callers, sources, &keys).await;
            let mut found = &reported | &inherited;
            expected.retain(|(_, grant)| *grant == permission);
            found.retain(|(_, grant)| *grant == permission);
            assert_eq!(found, expected, "{target:?}");
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(48))]

    #[test]
    fn a_report_has_exactly_what_requests_may_do(grants in prop::collection::vec(drawn_grant(), 0..7)) {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build().expect("a runtime");
        runtime.block_on(Box::pin(compare(grants)));
    }
}

#[tokio::test]
async fn a_project_administrator_gets_counts_of_the_rest_and_nothing_of_other_projects() {
    let world = layered().await;
    let grant = |subject, scope| DrawnGrant {
        subject,
        scope,
        role: BuiltInRole::Viewer,
        environments: None,
        prefixes: None,
    };
    // In each project: the outer group, and a user through the organisation.
    populate(&world, vec![grant(1, 1), grant(0, 2), grant(1, 3), grant(2, 4)]).await;
    let (bob, _) = world.member("bob", "admin", in_project("b")).await;
    let (_, ann) = world.member("ann", "admin", in_project("a")).await;
    let own = about(ActionTarget::Project(project("a")));
    let report = ask(&world, &ann, own.clone()).await.expect("a report");
    assert_eq!(
        report.grants.iter().map(|grant| grant.source.actor()).collect::<Vec<_>>(),
        std::slice::from_ref(&ann.actor)
    );
    let withheld: Vec<_> =
        report.withheld.iter().map(|(grant, count)| (grant.source.as_str(), *count)).collect();
    assert_eq!(
        withheld,
        [("groups", 2), ("organisation roles", 1), ("platform API keys", 1), ("platform roles", 1)]
    );

    let of_bob = AccessQuestion { principal: Some(PrincipalId::User(bob.id)), ..own };
    let report = ask(&world, &ann, of_bob.clone()).await.expect("a report");
    assert!(report.grants.is_empty() && report.withheld.is_empty());
    for target in [ActionTarget::Platform, ActionTarget::Project(project("b"))] {
        let question = AccessQuestion { target, ..of_bob.clone() };
        assert_eq!(refused(ask(&world, &ann, question.clone()).await), "Forbidden");
        assert_eq!(ask(&world, &world.test.admin, question).await.expect("a report").grants.len(), 1);
    }
}

#[tokio::test]
async fn users_are_neither_missing_in_silence_nor_taken_from_a_deleted_project() {
    let world = World::new().await;
    let admin = &world.test.admin;
    let (_, ann) = world.member("ann", "admin", in_project("a")).await;
    let question = about(ActionTarget::Project(project("a")));
    let without_database = &world.test.application;
    assert!(
        !without_database.access_reports.report(admin, question.clone()).await.expect("keys").includes_users
    );
    world.id.store.set_unavailable(true);
    assert_eq!(refused(ask(&world, admin, question.clone()).await), "IdentityUnavailable");

    without_database.projects.delete(admin, project("a")).await.expect("deleted");
    without_database.projects.create(admin, project("a"), DisplayName::default()).await.expect("created");
    world.id.store.set_unavailable(false);
    let report = ask(&world, admin, question).await.expect("a report");
    assert!(report.includes_users && report.grants.iter().all(|grant| grant.source.actor() != ann.actor));
}
