//! Export and import of projects whose environments have bases.

use crate::layered::*;
use crate::world::*;
use application::{
    BaseChange, CreateEnvironment, Error, Export, ExportLine, ExportRecord, ImportMode, ImportReport,
    ImportRequest,
};
use domain::{Description, DisplayName, EnvironmentId, LayerMode, Message, Precondition};

/// Exports the project `p` and imports it into `q`.
async fn copy_project(world: &World, change_bases: bool) -> ImportReport {
    let transfer = &world.test.application.transfer;
    let admin = &world.test.admin;
    let export = transfer.export_project(admin, &project("p"), FRESH).await.expect("permitted");
    import_into(world, "q", change_bases, export).await
}

/// Imports the export into a project, and deletes everything in the project that is not in the export.
async fn import_into(world: &World, name: &str, change_bases: bool, mut export: Export) -> ImportReport {
    let transfer = &world.test.application.transfer;
    let admin = &world.test.admin;
    let Ok(Some(ExportLine::Header(source))) = export.next().await else { panic!("the header is first") };
    let mode = ImportMode::Replace;
    let message = Message::default();
    let request = ImportRequest { project: project(name), mode, change_bases, source, message };
    let mut import = transfer.import(admin, request).await.expect("permitted");
    let mut line = 0;
    let mut end = None;
    while let Some(item) = export.next().await.expect("readable") {
        line += 1;
        match item {
            ExportLine::Header(_) => {}
            ExportLine::Record(record) => import.add(line, record).await,
            ExportLine::End(totals) => end = Some((line, totals)),
        }
    }
    import.finish(end).await
}

#[tokio::test]
async fn a_project_with_layers_is_exported_and_imported() {
    let world = World::layered().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.environment("common", None, true).await.expect("created");
    let incomplete = world.layer_with("common", "a", None, r#"{"y":1}"#, follow("s"), Precondition::Absent);
    incomplete.await.expect("an abstract environment is not checked");
    world.environment("above", Some("common"), true).await.expect("created");
    world.layer("above", "a", LayerMode::Merge, r#"{"x":1}"#).await.expect("accepted");
    world.update_environment("above", BaseChange::Keep, Some(false)).await.expect("complete");
    world.put("b", "{}").await;
    world.layer("prod", "b", LayerMode::Hide, "").await.expect("accepted");
    world.layer("eu", "b", LayerMode::Replace, "[1]").await.expect("accepted");
    // The base no longer has this config.
    world.put("c", "1").await;
    world.layer("prod", "c", LayerMode::Hide, "").await.expect("accepted");
    world.delete_layer("default", "c").await.expect("accepted");
    let projects = &world.test.application.projects;
    let admin = &world.test.admin;
    projects.create(admin, project("q"), DisplayName::default()).await.expect("created");
    for changed in [true, false] {
        let report = copy_project(&world, false).await;
        assert!(report.failed == 0 && report.stopped.is_none(), "{report:?}");
        assert_eq!(report.configs.unchanged == 0, changed, "{report:?}");
    }
    assert_eq!(layers_of(&world, "q"), layers_of(&world, "p"));
    // If the target has different bases, the import is refused instead of changing them.
    let base = BaseChange::Set(Some(environment("default").name));
    world.update_environment("eu", base, None).await.expect("accepted");
    let refused = copy_project(&world, false).await;
    assert!(matches!(refused.failures[0].error, Error::Invalid { field: "base", .. }), "{refused:?}");
    let report = copy_project(&world, true).await;
    assert_eq!((report.failed, report.environments.updated), (0, 1), "{report:?}");
    assert_eq!(layers_of(&world, "q"), layers_of(&world, "p"));
}

/// The base of `prod` is `default` in the export, but `shared` in the target project.
#[tokio::test]
async fn an_import_replaces_a_base_only_on_request() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    world.layer("prod", "a", LayerMode::Merge, r#"{"y":2}"#).await.expect("accepted");
    let projects = &world.test.application.projects;
    let admin = &world.test.admin;
    projects.create(admin, project("q"), DisplayName::default()).await.expect("created");
    let of_q = |name: &str| EnvironmentId { project: project("q"), ..environment(name) };
    for (name, base) in [("shared", None), ("prod", Some(environment("shared").name))] {
        let id = of_q(name);
        let description = Description::default();
        let new = CreateEnvironment { id, base, is_abstract: false, description, is_unprotected: true };
        projects.create_environment(admin, new).await.expect("created");
    }
    let base = || world.test.node.state().environment(&of_q("prod")).expect("exists").base().cloned();
    let refused = copy_project(&world, false).await;
    assert!(matches!(refused.failures[0].error, Error::Invalid { field: "base", .. }), "{refused:?}");
    assert_eq!(base(), Some(environment("shared").name));
    let report = copy_project(&world, true).await;
    assert!(report.failed == 0 && report.stopped.is_none(), "{report:?}");
    assert_eq!(base(), Some(environment("default").name));
    assert_eq!(layers_of(&world, "q"), layers_of(&world, "p"));
}

/// Without its layer in `above`, the config would show the incomplete document of its base.
#[tokio::test]
async fn an_import_deletes_all_layers_of_a_config_together() {
    let world = World::new().await;
    world.create_schema("s", r#"{"required":["x"]}"#).await.expect("created");
    world.environment("common", None, true).await.expect("created");
    world.environment("above", Some("common"), false).await.expect("created");
    let transfer = &world.test.application.transfer;
    let admin = &world.test.admin;
    let empty = transfer.export_project(admin, &project("p"), FRESH).await.expect("permitted");
    world.layer("above", "a", LayerMode::Replace, r#"{"x":1}"#).await.expect("accepted");
    let incomplete = world.layer_with("common", "a", None, r#"{"y":1}"#, follow("s"), Precondition::Absent);
    incomplete.await.expect("an abstract environment is not checked");
    let refused = world.delete_layer("above", "a").await;
    assert!(matches!(refused, Err(Error::ChangeBreaksDocuments(_))), "{refused:?}");
    let report = import_into(&world, "p", false, empty).await;
    assert_eq!((report.failed, report.configs.deleted), (0, 2), "{report:?}");
    assert!(world.test.node.state().config_count() == 0 && report.stopped.is_none(), "{report:?}");
}

/// The environments of a project with their bases and layers, as text.
fn layers_of(world: &World, name: &str) -> Vec<String> {
    let state = world.test.node.state();
    let mut found = Vec::new();
    for environment in state.environments(&project(name)) {
        found.push(format!("{} {:?} {}", environment.id.name, environment.base(), environment.is_abstract()));
        for layer in state.configs_from(&environment.id, std::ops::Bound::Unbounded) {
            let binding = (&layer.binding, layer.inherits_binding);
            found.push(format!("{} {:?} {binding:?} {}", layer.id.key, layer.mode, layer.digest));
        }
    }
    found
}

#[tokio::test]
async fn the_export_of_an_environment_has_effective_documents() {
    let world = World::layered().await;
    world.put("a", r#"{"x":1}"#).await;
    world.put("b", "1").await;
    world.layer("prod", "a", LayerMode::Merge, r#"{"y":2}"#).await.expect("accepted");
    let exported = async |own: bool| {
        let transfer = &world.test.application.transfer;
        let admin = &world.test.admin;
        let export = transfer.export_environment(admin, &environment("prod"), own, FRESH).await;
        let mut export = export.expect("permitted");
        let mut found = Vec::new();
        while let Some(line) = export.next().await.expect("readable") {
            if let ExportLine::Record(ExportRecord::Config(record)) = line {
                found.push(format!("{}={}", record.key, record.content.as_str()));
            }
        }
        found
    };
    assert_eq!(exported(false).await, [r#"a={"x":1,"y":2}"#, "b=1"]);
    assert_eq!(exported(true).await, [r#"a={"y":2}"#]);
}

/// The layers of a key are adjacent in the export, base first, so that an import writes them together.
#[tokio::test]
async fn the_export_of_a_project_keeps_the_layers_of_a_key_together() {
    let world = World::layered().await;
    for key in ["a", "b"] {
        world.put(key, "{}").await;
        world.layer("eu", key, LayerMode::Merge, "{}").await.expect("accepted");
        world.layer("prod", key, LayerMode::Merge, "{}").await.expect("accepted");
    }
    let transfer = &world.test.application.transfer;
    let admin = &world.test.admin;
    let mut export = transfer.export_project(admin, &project("p"), FRESH).await.expect("permitted");
    let mut found = Vec::new();
    while let Some(line) = export.next().await.expect("readable") {
        if let ExportLine::Record(ExportRecord::Config(record)) = line {
            found.push(format!("{}/{}", record.environment, record.key));
        }
    }
    assert_eq!(found, ["default/a", "prod/a", "eu/a", "default/b", "prod/b", "eu/b"]);
}

#[tokio::test]
async fn an_import_of_effective_documents_keeps_a_config_hidden() {
    let world = World::layered().await;
    world.put("debug", "true").await;
    world.layer("prod", "debug", LayerMode::Hide, "").await.expect("accepted");
    let transfer = &world.test.application.transfer;
    let admin = &world.test.admin;
    let before = layers_of(&world, "p");
    let export = transfer.export_environment(admin, &environment("prod"), false, FRESH).await;
    world.layer("prod", "later", LayerMode::Replace, "1").await.expect("accepted");
    let report = import_into(&world, "p", false, export.expect("permitted")).await;
    assert_eq!((report.failed, layers_of(&world, "p")), (0, before), "{report:?}");
}
