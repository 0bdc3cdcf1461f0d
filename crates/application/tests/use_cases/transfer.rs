//! Imports with concurrent writes, and with failures of ports.

use crate::copies::SPLIT;
use crate::world::*;
use application::ports::Freshness;
use application::testing::InjectedFault;
use application::{
    ConfigRecord, EnvironmentRecord, Error, ExportHeader, ExportLine, ExportRecord, Hazard, ImportMode,
    ImportReport, ImportRequest, RequestContext, SchemaRecord, Totals,
};
use domain::{
    Binding, BindingChange, ChangeKind, Command, ConfigWrite, Description, FLAG_SCHEMA, LayerMode, Message,
    Precondition, Rejection, Revision, SchemaMode, SchemaVersion, Version,
};

fn record(key: &str, text: &str) -> ExportRecord {
    ExportRecord::Config(ConfigRecord {
        environment: environment("default").name,
        key: config(key).key,
        binding: None,
        inherits_binding: false,
        mode: LayerMode::Replace,
        content: content(text),
    })
}

async fn import(world: &World, mode: ImportMode, dry_run: bool, records: &[ExportRecord]) -> ImportReport {
    let source = ExportHeader { project: project("p"), environment: None, revision: Revision(1), own: true };
    let ctx = RequestContext { dry_run, ..world.test.admin.clone() };
    let request = ImportRequest {
        project: project("p"),
        mode,
        change_bases: false,
        source,
        message: Message::default(),
    };
    let mut import = world.test.application.transfer.import(&ctx, request).await.expect("permitted");
    let mut totals = Totals::default();
    for (at, record) in records.iter().enumerate() {
        totals.count(record);
        import.add(at as u64 + 1, record.clone()).await;
    }
    import.finish(Some((records.len() as u64 + 1, totals))).await
}

/// Injects a concurrent write of `b` between check and commit.
fn rival(world: &World) {
    let command = Command::PutConfig {
        write: ConfigWrite {
            id: config("b"),
            content: content("\"rival\""),
            binding: BindingChange::Keep,
            checked: None,
            expected: Precondition::Absent,
            kind: ChangeKind::Update,
            keep_same: false,
            mode: domain::LayerMode::Replace,
            digest: None,
            sealing: domain::SealTerms::default(),
            edit: None,
        },
        message: Message::default(),
    };
    world.test.node.inject_before_next_proposal(world.test.ports.env.proposal(&world.test.admin, command));
}

#[tokio::test]
async fn a_concurrent_write_is_planned_again() {
    let records = [record("a", "1"), record("b", "2")];
    for (mode, version) in [(ImportMode::Merge, 2), (ImportMode::Replace, 2), (ImportMode::Create, 1)] {
        let world = World::new().await;
        rival(&world);
        let report = import(&world, mode, false, &records).await;
        let refused = matches!(report.failures.first(), Some(failure)
            if failure.line == 2 && matches!(failure.error, Error::Rejected(Rejection::VersionConflict { .. })));
        assert_eq!(refused, mode == ImportMode::Create, "{report:?}");
        let state = world.test.node.state();
        assert_eq!(state.config(&config("b")).expect("exists").version, Version(version), "{mode:?}");
        assert_eq!(state.config(&config("a")).is_some(), mode != ImportMode::Create, "all or nothing");
    }
}

#[tokio::test]
async fn an_import_stops_at_an_outside_failure_and_can_be_repeated() {
    let records: Vec<ExportRecord> = (0..300).map(|n| record(&format!("k{n:03}"), "1")).collect();
    for fault in [
        InjectedFault::NoLeader,
        InjectedFault::Overloaded,
        InjectedFault::OutcomeUnknownLost,
        InjectedFault::OutcomeUnknownApplied,
    ] {
        let world = World::new().await;
        let source =
            ExportHeader { project: project("p"), environment: None, revision: Revision(1), own: true };
        let request = ImportRequest {
            project: project("p"),
            mode: ImportMode::Merge,
            change_bases: false,
            source,
            message: Message::default(),
        };
        let transfer = &world.test.application.transfer;
        let mut under_way = transfer.import(&world.test.admin, request).await.expect("permitted");
        for (line, record) in (1..).zip(&records) {
            under_way.add(line, record.clone()).await;
        }
        world.test.node.set_fault(Some(fault));
        let report = under_way.finish(None).await;
        assert!(report.stopped.is_some() && report.failed == 0 && report.configs.created == 0, "{report:?}");
        world.test.node.set_fault(None);
        let there = world.test.node.state().config_count();
        assert_eq!(there, if fault == InjectedFault::OutcomeUnknownApplied { 128 } else { 0 });
        let report = import(&world, ImportMode::Merge, false, &records).await;
        assert_eq!((report.configs.unchanged, report.configs.created), (there, 300 - there), "{fault:?}");
    }
}

#[tokio::test]
async fn a_dry_run_checks_documents_against_planned_schemas() {
    let world = World::new().await;
    let schema = |version: u64, text: &str| {
        let name = schema("s").name;
        let mode = SchemaMode::Strict;
        ExportRecord::Schema(SchemaRecord {
            name,
            version: SchemaVersion(version),
            mode,
            schema: content(text),
            newest: None,
        })
    };
    let bound = |key: &str, text: &str, binding: BindingChange| match (record(key, text), binding) {
        (ExportRecord::Config(record), BindingChange::Set(binding)) => {
            ExportRecord::Config(ConfigRecord { binding, ..record })
        }
        (other, _) => other,
    };
    let records = [
        schema(1, "{\"required\":[\"a\"]}"),
        schema(2, "{\"required\":[\"b\"]}"),
        bound("pinned", "{\"a\":1}", pin("s", 1)),
        bound("follows", "{\"b\":1}", follow("s")),
        bound("wrong", "{\"a\":1}", follow("s")),
        bound("none", "{\"a\":1}", pin("s", 3)),
    ];
    let before = world.test.node.state().revision();
    let report = import(&world, ImportMode::Merge, true, &records[..4]).await;
    assert_eq!((report.failed, report.schemas.created, report.schemas.updated), (0, 1, 1), "{report:?}");
    assert_eq!((report.configs.created, report.effects.len()), (2, 4));
    let report = import(&world, ImportMode::Merge, false, &records).await;
    let lines: Vec<u64> = report.failures.iter().map(|failure| failure.line).collect();
    assert_eq!((lines, report.configs.created), (vec![5, 6], 0), "{report:?}");
    assert_eq!(world.test.node.state().revision(), before);
    let backwards = [schema(2, "{}"), schema(1, "{\"required\":[]}"), schema(2, "{}")];
    let report = import(&world, ImportMode::Merge, false, &backwards).await;
    assert_eq!((report.failed, report.failures[0].line), (2, 2), "{report:?}");
    assert_eq!(world.test.node.state().revision(), before);
    let report = import(&world, ImportMode::Merge, false, &records[..4]).await;
    assert_eq!((report.failed, report.configs.created), (0, 2), "{report:?}");

    // An export shows one revision, despite concurrent writes.
    let transfer = &world.test.application.transfer;
    let name = project("p");
    let mut export =
        transfer.export_project(&world.test.admin, &name, Freshness::default()).await.expect("permitted");
    world.put("later", "1").await;
    let mut keys = Vec::new();
    while let Some(line) = export.next().await.expect("the archive works") {
        if let ExportLine::Record(ExportRecord::Config(record)) = line {
            keys.push(record.key.to_string());
        }
    }
    assert_eq!(keys, ["follows", "pinned"]);
}

#[tokio::test]
async fn a_duplicate_config_in_a_long_file_is_refused() {
    let world = World::new().await;
    let large = format!("{{\"t\":\"{}\"}}", "x".repeat(900_000));
    let mut records: Vec<ExportRecord> = (0..20).map(|n| record(&format!("k{n}"), &large)).collect();
    records.push(record("k0", "{}"));
    let report = import(&world, ImportMode::Merge, false, &records).await;
    let lines: Vec<u64> = report.failures.iter().map(|failure| failure.line).collect();
    assert_eq!(lines, [21], "{report:?}");
}

const REFERS_TO_A: &str = "{\"$ref\":\"schema:a\"}";

/// A world with a config and three schemas: `b` refers to `c`, and `c` refers to `a`.
async fn with_references() -> World {
    let world = World::new().await;
    for (name, text) in [("a", "{}"), ("c", REFERS_TO_A), ("b", "{\"$ref\":\"schema:c\"}")] {
        world.create_schema(name, text).await.expect("created");
    }
    world.put("key", "1").await;
    world
}

#[tokio::test]
async fn replace_deletes_schemas_that_refer_to_each_other() {
    let world = with_references().await;
    let report = import(&world, ImportMode::Replace, false, &[]).await;
    assert_eq!((report.failed, report.schemas.deleted), (0, 3), "{:?}", report.failures);
    assert_eq!(world.test.node.state().schemas(&project("p")).count(), 0);
}

#[tokio::test]
async fn replace_deletes_nothing_if_a_schema_that_stays_needs_a_missing_one() {
    let world = with_references().await;
    let records = [ExportRecord::Schema(SchemaRecord {
        name: schema("c").name,
        version: SchemaVersion(1),
        mode: SchemaMode::Strict,
        schema: content(REFERS_TO_A),
        newest: None,
    })];
    for dry_run in [true, false] {
        let report = import(&world, ImportMode::Replace, dry_run, &records).await;
        let errors: Vec<String> = report.failures.iter().map(|failure| failure.error.to_string()).collect();
        assert!(matches!(&errors[..], [one] if one.contains("schema a is not in the file")), "{errors:?}");
        assert!(world.test.node.state().config(&config("key")).is_some());
    }
}

const PORT_1: &str = "{\"required\":[\"a\"]}";
const PORT_2: &str = "{\"required\":[\"b\"]}";
const SERVICE: &str = "{\"$ref\":\"schema:port\"}";

/// Imports schema versions, each given as name, number and text. Returns the report.
async fn import_schemas(world: &World, dry_run: bool, versions: &[(&str, u64, &str)]) -> ImportReport {
    let record = |&(name, version, text): &(&str, u64, &str)| {
        ExportRecord::Schema(SchemaRecord {
            name: schema(name).name,
            version: SchemaVersion(version),
            mode: SchemaMode::Strict,
            schema: content(text),
            newest: Some(versions.iter().all(|later| later.0 != name || later.1 <= version)),
        })
    };
    import(world, ImportMode::Merge, dry_run, &versions.iter().map(record).collect::<Vec<_>>()).await
}

/// For each version of `service`, the version of `port` that it refers to.
async fn ports_of_service(world: &World) -> Vec<u64> {
    let view = world.test.ports.state.view(Freshness::default()).await.expect("a view");
    let versions = view.state.schema(&schema("service")).into_iter().flat_map(domain::Schema::all_versions);
    let stored = |version| view.archive.schema_revision(&schema("service"), version).expect("readable");
    versions.flat_map(|version| stored(version).expect("exists").uses).map(|used| used.version.0).collect()
}

#[tokio::test]
async fn the_same_text_with_other_references_is_a_new_version() {
    let world = World::new().await;
    let file = [("port", 1, PORT_1), ("service", 1, SERVICE), ("port", 2, PORT_2), ("service", 2, SERVICE)];
    assert_eq!(import_schemas(&world, false, &file[..2]).await.schemas.created, 2);
    for (dry_run, updated) in [(true, 2), (false, 2), (false, 0)] {
        let report = import_schemas(&world, dry_run, &file).await;
        assert_eq!((report.failed, report.schemas.updated), (0, updated), "{report:?}");
    }
    assert_eq!(ports_of_service(&world).await, [1, 2]);
}

#[tokio::test]
async fn a_reference_never_changes_its_meaning() {
    for service in [SERVICE, "{\"$ref\":\"schema:port@1\"}"] {
        let world = World::new().await;
        world.create_schema("port", "{\"required\":[\"unrelated\"]}").await.expect("created");
        let file =
            [("port", 1, PORT_1), ("service", 1, service), ("port", 2, PORT_2), ("service", 2, SERVICE)];
        for dry_run in [true, false] {
            let report = import_schemas(&world, dry_run, &file[..3]).await;
            let errors: Vec<_> =
                report.failures.iter().map(|failure| (failure.line, failure.error.to_string())).collect();
            assert!(matches!(&errors[..], [(2, one)] if one.contains("version 1 of port")), "{errors:?}");
        }
        // An older version with such a reference is skipped.
        for created in [1, 0] {
            let report = import_schemas(&world, false, &file).await;
            assert_eq!((report.failed, report.schemas.created), (0, created), "{report:?}");
            assert_eq!(ports_of_service(&world).await, [2]);
        }
    }
}

#[tokio::test]
async fn an_import_can_resume_after_every_schema_version() {
    let file = [
        ("port", 1, PORT_1),
        ("port", 2, PORT_2),
        ("port", 3, PORT_1),
        ("service", 1, SERVICE),
        ("port", 4, "{}"),
    ];
    for done in 0..=file.len() {
        let world = World::new().await;
        assert_eq!(import_schemas(&world, false, &file[..done]).await.failed, 0);
        let report = import_schemas(&world, false, &file).await;
        assert_eq!((report.failed, report.schemas.unchanged), (0, done as u64), "{report:?}");
        assert_eq!(ports_of_service(&world).await, [3]);
    }
}

#[tokio::test]
async fn a_second_import_of_a_file_adds_no_schema_version() {
    const APP: &str = "{\"$ref\":\"schema:service\"}";
    let unrelated = [("port", 1, "{}")];
    let history = [("port", 1, PORT_1), ("port", 2, PORT_2)];
    let chain = [("port", 4, PORT_1), ("service", 4, SERVICE), ("app", 1, APP), ("port", 5, PORT_2)];
    let reverted = [&chain[..], &[("port", 6, PORT_1), ("service", 5, SERVICE)]].concat();
    let renewed = [&chain[..], &[("service", 5, SERVICE), ("app", 2, APP)]].concat();
    for (before, file) in [(&history[..], &history[..1]), (&[], &reverted), (&unrelated, &renewed)] {
        let world = World::new().await;
        for versions in [before, file] {
            let report = import_schemas(&world, false, versions).await;
            assert_eq!(report.failed, 0, "{report:?}");
        }
        let report = import_schemas(&world, false, file).await;
        assert_eq!((report.failed, report.schemas.unchanged), (0, file.len() as u64), "{report:?}");
    }
}

#[tokio::test]
async fn a_reference_may_resolve_to_an_equal_version() {
    let world = World::new().await;
    let history = [("port", 1, PORT_1), ("port", 2, PORT_2), ("port", 3, PORT_1)];
    assert_eq!(import_schemas(&world, false, &history).await.failed, 0);
    let report =
        import_schemas(&world, false, &[history[0], ("service", 1, SERVICE), history[1], history[2]]).await;
    assert_eq!((report.failed, ports_of_service(&world).await), (0, vec![3]), "{report:?}");
}

fn environment_record(name: &str, base: Option<&str>, is_abstract: bool) -> ExportRecord {
    ExportRecord::Environment(EnvironmentRecord {
        name: environment(name).name,
        base: base.map(|base| environment(base).name),
        is_abstract,
        description: Description::default(),
        is_unprotected: true,
    })
}

/// The config `a` with the document `{}`, bound to the schema `s`.
fn bound_record() -> ExportRecord {
    let ExportRecord::Config(record) = record("a", "{}") else { panic!("a config") };
    let binding = Some(Binding { schema: schema("s").name, pinned: None });
    ExportRecord::Config(ConfigRecord { binding, ..record })
}

#[tokio::test]
async fn a_dry_run_checks_plain_environments_beside_layered_ones() {
    let world = World::new().await;
    world.create_schema("s", PORT_1).await.expect("created");
    let records = [environment_record("common", None, true), bound_record()];
    let report = import(&world, ImportMode::Merge, true, &records).await;
    assert!(matches!(&report.failures[..], [one] if one.line == 2), "{report:?}");
}

#[tokio::test]
async fn replace_deletes_nothing_if_the_file_needs_what_it_does_not_list() {
    let default = environment_record("default", None, false);
    for (records, missing) in [
        (vec![record("a", "1")], "environment default"),
        (vec![environment_record("prod", Some("default"), true)], "environment default"),
        (vec![default, bound_record()], "schema s"),
    ] {
        let world = World::new().await;
        world.create_schema("s", "{}").await.expect("created");
        world.put("key", "1").await;
        for dry_run in [true, false] {
            let report = import(&world, ImportMode::Replace, dry_run, &records).await;
            let errors: Vec<String> =
                report.failures.iter().map(|failure| failure.error.to_string()).collect();
            assert!(matches!(&errors[..], [one] if one.contains(missing)), "{errors:?}");
            assert!(world.test.node.state().config(&config("key")).is_some());
        }
    }
}

#[tokio::test]
async fn an_import_never_clears_the_abstract_flag_silently() {
    let world = World::new().await;
    let file = |common, prod| {
        [environment_record("common", None, common), environment_record("prod", Some("common"), prod)]
    };
    assert_eq!(import(&world, ImportMode::Merge, false, &file(true, true)).await.environments.created, 2);
    let report = import(&world, ImportMode::Merge, false, &file(false, true)).await;
    assert!(matches!(&report.failures[..], [one] if one.line == 1), "{report:?}");
    for (dry_run, updated) in [(true, 1), (false, 1), (false, 0)] {
        let report = import(&world, ImportMode::Merge, dry_run, &file(true, false)).await;
        assert_eq!((report.failed, report.environments.updated), (0, updated), "{report:?}");
    }
}

#[tokio::test]
async fn a_replacing_import_that_renames_a_split_is_refused_before_it_writes() {
    let world = World::new().await;
    world.put_with("cart", SPLIT, follow(FLAG_SCHEMA), Precondition::Any).await.expect("a flag");
    let revision = world.test.node.state().revision();
    for dry_run in [true, false] {
        let report = import(&world, ImportMode::Replace, dry_run, &[record("basket", SPLIT)]).await;
        assert!(
            matches!(&report.stopped, Some(Error::Unsafe(change)) if change.hazard == Hazard::NewBuckets),
            "{report:?}"
        );
    }
    assert_eq!(world.test.node.state().revision(), revision);
}
