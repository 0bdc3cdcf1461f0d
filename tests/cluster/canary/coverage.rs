//! Finds the operations that the scripts do not use.

use std::collections::BTreeSet;
use testkit::{api_spec, workspace};

/// One message for each operation of `openapi.yaml`, and each dialect of `docs/drop-in.md`, that is not among the
/// methods and paths in `used`.
pub fn unused(used: &[(String, String)]) -> Vec<String> {
    let mut operations = api_spec().operations();
    for (method, path) in used {
        operations.remove(&(method.clone(), api_spec().template(path).unwrap_or_default().to_owned()));
    }
    let page = std::fs::read_to_string(workspace().join("docs/drop-in.md")).expect("the page exists");
    let names = page.split("| `/compat/").skip(1).filter_map(|rest| rest.split('/').next());
    let mut dialects: BTreeSet<String> = names.map(|name| format!("/compat/{name}/")).collect();
    dialects.retain(|start| !used.iter().any(|(_, path)| path.starts_with(start)));
    let all = operations.into_iter().map(|(method, template)| format!("{method} {template}")).chain(dialects);
    all.map(|what| format!("the outsider never uses {what}: add it to a script in tests/cluster/canary"))
        .collect()
}

#[test]
fn an_operation_or_a_dialect_without_a_request_is_reported() {
    let used = ["/api/v1/projects/a?consistency=stale", "/compat/eso/a/b/c"];
    let report = unused(&used.map(|path| ("GET".to_owned(), path.to_owned()))).join("\n");
    assert!(report.contains("DELETE /api/v1/projects/{project}:") && report.contains("/compat/spring/"));
    assert!(!report.contains("GET /api/v1/projects/{project}:") && !report.contains("/compat/eso/"));
}
