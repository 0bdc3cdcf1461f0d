//! Grants in a deleted project or environment do not apply to a new one of the same name.

use crate::world::*;
use application::identity::*;
use application::ports::Freshness;
use application::ports::identity::Subject;
use application::{CreateApiKey, RequestContext};
use domain::{
    ApiKeyId, ClusterId, Digest, DisplayName, EnvironmentId, EnvironmentName, NewApiKey, Permission,
    ProjectName, Restore,
};
use std::collections::BTreeSet;

const RECENT_SIGN_IN: Freshness = Freshness::LINEARIZABLE;

fn environment(name: &str) -> EnvironmentId {
    EnvironmentId { project: project("a"), name: EnvironmentName::parse(name).expect("a name") }
}

impl World {
    async fn recreate(&self, name: &ProjectName) {
        let projects = &self.test.application.projects;
        projects.delete(&self.test.admin, name.clone()).await.expect("empty");
        projects.create(&self.test.admin, name.clone(), DisplayName::default()).await.expect("created again");
    }

    /// Asserts that reading the project `a` and creating a key in it are refused.
    async fn is_nobody_in_a(&self, ctx: &RequestContext, what: &str) {
        let app = &self.test.application;
        let read = app.projects.get(ctx, &project("a"), RECENT_SIGN_IN).await;
        assert_eq!(refused(read), "Forbidden", "{what}");
        let request = CreateApiKey {
            project: project("a"),
            name: label("stays"),
            permissions: BTreeSet::from([Permission::ProjectRead]),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        assert_eq!(refused(app.access.create(ctx, request).await.map(drop)), "Rejected", "{what}");
    }
}

/// The project is recreated while the identity database is down, so its old grants stay in the database.
#[tokio::test]
async fn members_of_a_deleted_project_have_no_rights_in_a_later_one() {
    let world = World::new().await;
    let (ann, ctx) = world.member("ann", "admin", in_project("a")).await;
    world.test.application.projects.get(&ctx, &project("a"), RECENT_SIGN_IN).await.expect("an administrator");
    let signed = world.signed("ann").await;
    world.id.store.set_unavailable(true);
    world.recreate(&project("a")).await;
    world.is_nobody_in_a(&ctx, "a request from before the deletion").await;
    world
        .is_nobody_in_a(&world.with_token(&signed).await.expect("valid"), "a token from before the deletion")
        .await;
    // Cached rights are refused too.
    world.id.store.set_unavailable(false);
    world.test.clock.advance(10 * 60 * 1000);
    let cached = world.with_token(&signed).await.expect("rights from the database");
    world.is_nobody_in_a(&cached, "cached rights").await;
    // The database still has the grant until the projector has processed the deletion.
    let early = world.ctx("ann").await;
    world.is_nobody_in_a(&early, "a sign-in before the deletion was projected").await;
    while world.identity().projector.run().await.expect("runs") {}
    let late = world.ctx("ann").await;
    assert!(late.user_rights.as_ref().expect("a user").grants.is_empty(), "the grants are deleted");
    world.give(&world.test.admin, &ann.id, "viewer", in_project("a")).await.expect("permitted");
    let again = world.ctx("ann").await;
    world
        .test
        .application
        .projects
        .get(&again, &project("a"), RECENT_SIGN_IN)
        .await
        .expect("a role in the new one");
}

#[tokio::test]
async fn a_role_in_a_deleted_environment_ends() {
    let world = World::new().await;
    let projects = &world.test.application.projects;
    let [dev, prod] = ["dev", "prod"].map(environment);
    for id in [&dev, &prod] {
        projects.create_environment(&world.test.admin, id.clone()).await.expect("created");
    }
    let ann = world.new_user("ann").await;
    let request = PutMember {
        scope: in_project("a"),
        subject: Subject::User(ann.id.clone()),
        role: role("editor"),
        environments: Some([&dev, &prod].map(|id| id.name.clone()).into()),
        key_prefixes: None,
        kept: KeptLimits::default(),
    };
    world.identity().members.put(&world.test.admin, request).await.expect("permitted");
    let ctx = world.ctx("ann").await;
    projects.environment(&ctx, &dev, RECENT_SIGN_IN).await.expect("a role in the environment");
    projects.delete_environment(&world.test.admin, dev.clone(), false).await.expect("empty");
    projects.create_environment(&world.test.admin, dev.clone()).await.expect("created again");
    let refusal = projects.environment(&ctx, &dev, RECENT_SIGN_IN).await.map(drop);
    assert_eq!(refused(refusal), "Forbidden");
    projects.environment(&ctx, &prod, RECENT_SIGN_IN).await.expect("the other environment stays");
    while world.identity().projector.run().await.expect("runs") {}
    let grants = &world.ctx("ann").await.user_rights.expect("a user").grants;
    assert_eq!(grants[0].environments, Some(BTreeSet::from([prod.name])));
}

/// After a restore from a backup, the database has roles in projects that the cluster has lost.
#[tokio::test]
async fn members_of_a_lost_project_have_no_rights_in_a_later_one() {
    let world = World::new().await;
    let projects = &world.test.application.projects;
    let backup = world.test.node.state();
    projects.create(&world.test.admin, project("c"), DisplayName::default()).await.expect("a new project");
    let (_, ann) = world.member("ann", "admin", in_project("c")).await;
    projects.get(&ann, &project("c"), RECENT_SIGN_IN).await.expect("an administrator");
    while world.identity().projector.run().await.expect("runs") {}
    let admin_key = NewApiKey {
        id: ApiKeyId::parse("admin").expect("an id"),
        name: label("first administrator"),
        hash: Digest::of(&[b"another secret"]),
        prefix: String::new(),
        permissions: BTreeSet::new(),
        environments: None,
        key_prefixes: None,
        expires_at: None,
        networks: None,
    };
    let cluster_id = ClusterId::parse("restored").expect("an id");
    let at = world.now();
    world.test.node.restore(
        backup,
        &Restore {
            cluster_id,
            admin_key,
            at,
            request_id: domain::RequestId::parse("restore").expect("an id"),
            invalid: Vec::new(),
            revocations: domain::LostRevocations::default(),
        },
    );
    assert_eq!(refused(projects.get(&ann, &project("a"), RECENT_SIGN_IN).await), "Unauthenticated");
    projects.create(&world.test.admin, project("c"), DisplayName::default()).await.expect("the name is free");
    let early = world.ctx("ann").await;
    let refusal = projects.get(&early, &project("c"), RECENT_SIGN_IN).await;
    assert_eq!(refused(refusal), "Forbidden", "before the restore is in the audit");
    while world.identity().projector.run().await.expect("runs") {}
    assert!(world.ctx("ann").await.user_rights.expect("a user").grants.is_empty(), "the roles are deleted");
    assert_eq!(world.audited("cluster.restore").await.len(), 1);
}
