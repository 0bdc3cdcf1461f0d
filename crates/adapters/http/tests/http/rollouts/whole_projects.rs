//! Moving and deleting a project that has policies.

use super::*;

const COPY: &str = "/api/v1/projects/copy";

impl RolloutSite {
    /// Exports the project, after giving it a bound schema, a contract and a policy with most of its members.
    async fn protected_export(&self) -> String {
        self.schema("limits").await;
        self.write(&[with(put("prod/bound", 1), "schema", json!({ "name": "limits" }))]).await.is(200);
        let contract = json!({ "schema": { "required": ["n"] } });
        self.send("PUT", "/environments/prod/configs/shared/contracts/web", contract).await.is(200);
        let weekly =
            json!({ "from": "fri 16:00", "until": "fri 16:01", "time_zone": "UTC", "reason": "rest" });
        let rules = json!({ "approvals": 1, "min_plan": guarded(), "after": ["default"], "automatic": false,
            "weekly_freezes": [weekly], "exceptions": [{ "keys": ["a"], "rollout": false }, { "keys": ["b"], "approvals": 0 }] });
        self.policy(rules).await.is(200);
        String::from_utf8(self.send("GET", "/export", Value::Null).await.is(200).body).expect("text")
    }

    async fn in_copy(&self, method: &str, path: &str, body: Value) -> Answer {
        let body = if body.is_null() { String::new() } else { body.to_string() };
        self.server.send(method, &format!("{COPY}{path}"), &[], &body).await
    }

    /// Creates the project `copy` with an empty `prod`, as `guardian project init` does.
    async fn create_copy(&self) {
        self.server.send("POST", "/api/v1/projects", &[], r#"{"name":"copy"}"#).await.is(201);
        self.in_copy("POST", "/environments", json!({ "name": "prod" })).await.is(201);
    }

    async fn import_into_copy(&self, query: &str, file: &str) -> Answer {
        let headers = [("content-type", "application/x-ndjson")];
        self.server.send("POST", &format!("{COPY}/import?{query}"), &headers, file).await
    }
}

#[tokio::test]
async fn a_project_moves_with_its_contracts_and_policies() {
    let site = RolloutSite::new().await;
    let file = site.protected_export().await;
    site.create_copy().await;

    for query in ["dry_run=true", "apply=if_ready"] {
        let report = site.import_into_copy(query, &file).await.is(200).json();
        let created = ["configs", "contracts", "policies"].map(|kind| report[kind]["created"].clone());
        assert_eq!(created, [3, 1, 1].map(Value::from), "{report}");
    }
    let without_history = |mut policy: Value| {
        for member in ["version", "updated_at"] {
            policy[member].take();
        }
        policy
    };
    let copied = site.in_copy("GET", POLICY, Value::Null).await.is(200).json();
    assert_eq!(without_history(copied), without_history(site.get(POLICY).await));
    let contract =
        site.in_copy("GET", "/environments/prod/configs/shared/contracts/web", Value::Null).await.is(200);
    assert_eq!(contract.json()["schema"], json!({ "required": ["n"] }));

    let again = site.import_into_copy("", &file).await.is(200).json();
    assert_eq!([&again["policies"]["unchanged"], &again["warning_details"]], [&json!(1), &Value::Null]);
}

#[tokio::test]
async fn an_import_under_a_policy_adds_its_schemas_and_proposes_its_configs() {
    let site = RolloutSite::new().await;
    let file = site.protected_export().await;
    site.create_copy().await;
    let (prod, base) = (format!("{COPY}/environments/prod"), r#"{"base":"default"}"#);
    site.server.send("PATCH", &prod, &[("if-match", "*")], base).await.is(200);
    site.in_copy("PUT", POLICY, json!({ "approvals": 1 })).await.is(200);

    site.import_into_copy("", &file).await.is_problem(409, "approval_required");
    site.in_copy("GET", "/schemas/limits", Value::Null).await.is(404);

    let request = site.import_into_copy("propose=true", &file).await.is(202).json();
    assert_says(&json!(request.to_string()), "if it is repeated once this request is applied");
    site.in_copy("GET", "/schemas/limits", Value::Null).await.is(200);
    site.in_copy("GET", OWN, Value::Null).await.is(404);
    assert_eq!(site.in_copy("GET", POLICY, Value::Null).await.json()["min_plan"], Value::Null);
}

#[tokio::test(start_paused = true)]
async fn an_import_by_request_gives_bases_and_is_completed_by_a_second_one() {
    let site = RolloutSite::new().await;
    site.environment("prod-eu").await;
    site.send("PUT", "/environments/prod-eu/policy", json!({ "approvals": 1 })).await.is(200);
    let file = site.protected_export().await;
    site.create_copy().await;
    site.in_copy("PUT", POLICY, json!({ "approvals": 0, "min_plan": quick() })).await.is(200);

    site.import_into_copy("apply=if_ready", &file).await.is(202);
    site.settle_jobs().await;
    site.import_into_copy("apply=if_ready", &file).await.is(200);
    let shared = site.in_copy("GET", "/environments/prod-eu/configs/shared", Value::Null).await.is(200);
    assert_eq!(shared.json()["content"], json!({ "n": 1 }));
    assert_ne!(
        site.in_copy("GET", "/environments/prod-eu", Value::Null).await.is(200).json()["abstract"],
        true
    );

    // The name has given it stages, which the policy of the file lacks.
    let policy = site.in_copy("GET", "/environments/prod-eu/policy", Value::Null).await.json();
    assert_eq!([&policy["approvals"], &policy["min_plan"]["guard_seconds"]], [1, 300]);
}

#[tokio::test]
async fn an_unknown_approver_stops_an_import_before_its_first_change() {
    let site = RolloutSite::new().await;
    let approvers = r#""approvers":["0198c0de-0000-7000-8000-000000000001"],"approvals":1,"#;
    let file = site.protected_export().await.replacen(r#""approvals":1,"#, approvers, 1);
    site.create_copy().await;

    let refusal = site.import_into_copy("", &file).await.is_problem(422, "import_refused");
    assert_says(&refusal["refused"][0]["detail"], "approvers");
    site.in_copy("GET", OWN, Value::Null).await.is(404);
}

#[tokio::test]
async fn a_temporary_import_of_more_than_documents_changes_nothing() {
    const CONTRACT: &str = "/environments/prod/configs/shared/contracts/web";
    let site = RolloutSite::new().await;
    let export = async || String::from_utf8(site.send("GET", "/export", Value::Null).await.is(200).body);
    let import = async |query: &str, file: &str| {
        let headers = [("content-type", "application/x-ndjson")];
        let path = format!("/api/v1/projects/demo/import?for_seconds=60&{query}");
        site.server.send("POST", &path, &headers, file).await
    };
    let assert_refused = async |query: &str, file: &str, cause: &str| {
        for dry_run in [false, true] {
            let answer = import(&format!("{query}&dry_run={dry_run}"), file).await;
            assert_eq!(site.get(OWN).await["content"], json!({ "n": 7 }), "{cause}");
            assert_says(&answer.is_problem(422, "import_refused")["refused"][0]["detail"], cause);
        }
    };

    let documents = export().await.expect("text");
    site.send("PUT", CONTRACT, json!({ "schema": { "required": ["n"] } })).await.is(200);
    let with_contract = export().await.expect("text");
    site.send("DELETE", CONTRACT, Value::Null).await.is(204);
    site.send("POST", "/environments", json!({ "name": "qa" })).await.is(201);
    let with_environment = export().await.expect("text");
    site.write(&[put("prod/own", 7)]).await.is(200);

    assert_refused("mode=replace", &documents, "would delete an environment or a schema").await;
    assert_refused("mode=merge", &with_contract, "adds a contract or a policy").await;
    let qa = "/api/v1/projects/demo/environments/qa";
    site.server.send("DELETE", qa, &[("if-match", "*")], "").await.is(204);
    assert_refused("mode=merge", &with_environment, "changes an environment or a schema").await;

    import("mode=replace", &documents).await.is(200);
    assert_eq!(site.get(OWN).await["content"], json!({ "n": 1 }));
}

#[tokio::test]
async fn an_empty_project_is_deleted_unless_a_policy_needs_another_user() {
    for (approvals, status) in [(0, 204), (1, 409)] {
        let site = RolloutSite { server: Server::with_users().await };
        site.environment("prod").await;
        site.policy(json!({ "approvals": approvals, "min_plan": guarded() })).await.is(200);
        site.send("DELETE", "", Value::Null).await.is(status);
    }
}
