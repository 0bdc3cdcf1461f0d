//! Restores from a backup: reads at revisions from before the restore, and the check of the backup's documents against
//! their schemas.

use crate::layered::*;
use crate::world::*;
use application::ports::Archive as _;
use application::testing::FakeSchemas;
use application::{BackupCheck, BackupSchemas, DocumentFailure, Error, Moment};
use domain::{
    ApiKeyId, BindingChange, ClusterId, ConfigId, ConfigRevision, Digest, KeyLabel, LayerMode, NewApiKey,
    Precondition, Restore, Revision, SchemaVersion, State, Version,
};
use std::collections::BTreeSet;
use std::sync::Arc;

impl World {
    /// Checks a backup of the current state in which the stored documents are `documents`. Returns the documents that
    /// break their schemas.
    async fn broken(&self, documents: Vec<ConfigRevision>) -> Vec<DocumentFailure> {
        let state = self.test.node.state();
        let archive = self.test.node.archive();
        let newest = archive.schema_revision(&schema("s"), SchemaVersion(1)).expect("read");
        let schemas =
            Arc::new(BackupSchemas::from([((schema("s"), SchemaVersion(1)), newest.expect("registered"))]));
        let mut check = BackupCheck::new(Arc::new(FakeSchemas));
        for document in documents {
            check.add(&state, &schemas, vec![document]).await.expect("checked");
        }
        assert_eq!(check.waiting(), 0, "all layers of each config were read");
        check.finish(&state, &schemas).await.expect("checked")
    }

    /// The current layer of a config, without inherited values.
    fn stored(&self, id: &ConfigId) -> ConfigRevision {
        let version = self.test.node.state().config(id).expect("it exists").version;
        self.test.node.archive().config_revision(id, version).expect("read").expect("written")
    }

    fn restore(&self, backup: State) {
        let admin_key = NewApiKey {
            id: ApiKeyId::parse("admin").expect("an id"),
            name: KeyLabel::parse("first administrator").expect("a label"),
            hash: Digest::of(&[b"another secret"]),
            prefix: String::new(),
            permissions: BTreeSet::new(),
            environments: None,
            key_prefixes: None,
            expires_at: None,
            networks: None,
        };
        let cluster_id = ClusterId::parse("restored").expect("an id");
        let at = self.test.ports.env.clock.now();
        self.test.node.restore(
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
    }

    async fn document_at(&self, revision: Revision) -> Result<String, Error> {
        let moment = Moment::Revision(revision);
        let found = self.test.application.configs.get(&self.test.admin, &config("a"), moment, FRESH).await?;
        Ok(found.item.content.clone().expect("a document").as_str().to_owned())
    }
}

#[tokio::test]
async fn reads_at_lost_revisions_are_refused_and_history_continues() {
    let world = World::new().await;
    world.put("a", "1").await;
    let kept = world.put("a", "2").await;
    let backup = world.test.node.state();
    let lost = world.put("b", "0").await;
    world.restore(backup);
    assert_eq!(world.document_at(kept).await.expect("in the backup"), "2");
    let refused = world.document_at(lost).await;
    assert!(
        matches!(refused, Err(Error::RevisionLost { backup_revision: newest, .. }) if newest == kept),
        "{refused:?}"
    );
    let newest = world.put("a", "3").await;
    assert_eq!(world.document_at(newest).await.expect("the newest"), "3");
    let configs = &world.test.application.configs;
    let found = configs.history(&world.test.admin, &config("a"), page(9, None, None), FRESH).await;
    let versions: Vec<u64> = found.expect("a history").items.iter().map(|entry| entry.version.0).collect();
    let [third, 2, 1] = versions[..] else { panic!("{versions:?}") };
    assert!(third > lost.0, "version {third} was not used before");
    let next =
        world.put_with("a", "4", BindingChange::Keep, at(third)).await.expect("the version is current");
    assert_eq!(next.document.item.version, Version(third + 1));
}

#[tokio::test]
async fn a_document_in_a_backup_that_breaks_its_schema_is_found() {
    let world = World::new().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("a schema");
    world.put_with("a", r#"{"x":1}"#, follow("s"), Precondition::Absent).await.expect("valid");
    let stored = world.stored(&config("a"));
    let damaged = ConfigRevision { content: Some(content("{}")), ..stored.clone() };
    assert!(world.broken(vec![stored]).await.is_empty());
    let failures = world.broken(vec![damaged]).await;
    assert_eq!(failures.iter().map(|failure| &failure.id).collect::<Vec<_>>(), [&config("a")]);
    assert_eq!(failures[0].violations[0].keyword, "required");
}

#[tokio::test]
async fn a_backup_is_checked_as_its_environments_show_it() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("a schema");
    world.put_with("a", r#"{"x":1}"#, follow("s"), Precondition::Absent).await.expect("valid");
    // Without its base, the layer would break the schema.
    world.layer("prod", "a", LayerMode::Merge, r#"{"y":2}"#).await.expect("valid");
    let base = world.stored(&config("a"));
    let layer = world.stored(&of("prod", "a"));
    assert!(world.broken(vec![base.clone(), layer.clone()]).await.is_empty());
    let damaged = ConfigRevision { content: Some(content(r#"{"x":null}"#)), ..layer };
    let failures = world.broken(vec![base, damaged]).await;
    let shown: Vec<_> = failures.iter().map(|failure| (&failure.id, failure.layers.len())).collect();
    assert_eq!(shown, [(&of("eu", "a"), 2), (&of("prod", "a"), 2)]);
}
