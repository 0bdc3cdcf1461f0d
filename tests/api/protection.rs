//! No operation changes what a policy protects without an approved request or an emergency change, not even for an
//! administrator of the platform. A new changing operation in `openapi.yaml` fails here until it is classified.

use crate::change_fixture::{EMERGENCY, PROPOSE, READ, TestUser, admin, each};
use crate::protection_paths::{self, Estate, Filling, SidePath, put};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use testkit::{TestClient, api_spec, fresh_name, workspace};
use tokio::task::LocalSet;

/// Operations that cannot change anything protected, each group with the reason.
const HARMLESS: &[(&str, &str)] = &[
    (
        "they act on the caller's own account and sessions",
        "add_security_key begin_provider_sign_in begin_security_key bootstrap challenge_security_key change_password \
         confirm_second_factor create_sign_in_code enrol_second_factor login login_with_code logout refresh register \
         remove_second_factor remove_security_key replace_recovery_codes reset_password revoke_own_session \
         revoke_own_sessions verify_second_factor verify_security_key",
    ),
    (
        "they change accounts and rights, and no right lifts a policy",
        "add_group_member add_organisation_project confirm_user create_api_key create_user \
         deactivate_user delete_group delete_organisation delete_role invite put_group put_organisation \
         offboard_user preview_offboarding \
         put_organisation_member put_platform_member put_project_member put_role remove_group_member \
         remove_organisation_member remove_organisation_project remove_platform_member \
         remove_project_member remove_user_second_factor reset_user_password revoke_api_key revoke_invitation \
         lock_user revoke_session revoke_sessions erase_user rotate_api_key update_user add_api_key_permissions lift_sign_in_delay",
    ),
    (
        "they run the cluster, and touch no project; the audit chain is not the history of configs",
        "activate_version add_member remove_member resume_audit set_audit_retention set_log_filter set_read_only \
         transfer_leadership update_member write_snapshot",
    ),
    ("nothing inherits from, or is bound to, what is new", "create_environment create_project create_schema"),
    ("a schema to which a config is bound cannot be deleted", "delete_schema"),
    (
        "they change no document, and only a seed that nobody can open is discarded",
        "discard_seed rotate_secret_key",
    ),
    ("it only decides when an alert opens", "put_secret_policy"),
    (
        "they change the platform's API keys, which policies bind too",
        "add_platform_api_key_permissions create_platform_api_key revoke_platform_api_key rotate_platform_api_key",
    ),
    ("it commits nothing", "check_plan"),
    (
        "they change a request or an alert, and apply nothing",
        "acknowledge_alert approve_change comment_change confirm_change reject_change retry_change submit_change \
         withdraw_change",
    ),
    (
        "they steer a rollout that `apply_change` has started; the gate judges each stage and the end",
        "abort_change advance_change pause_change resume_change",
    ),
    ("a report can only pass or abort a stage of such a rollout", "delete_instance report_instance"),
    ("an alarm can only abort a rollout, or undo a change during its guard", "send_alarms"),
    ("a suspension only refuses changes", "resume_project suspend_project"),
    ("a contract only refuses changes", "delete_contract put_contract"),
    (
        "they give or take credentials, and no credential lifts a policy",
        "create_instance_certificate create_instance_token create_join_token create_trust_rule delete_join_token \
         delete_trust_rule deregister_instance enrol_instance exchange_token",
    ),
    (
        "webhooks only report changes",
        "create_webhook delete_webhook redeliver_webhook_event rotate_webhook skip_webhook_event \
         test_webhook update_webhook",
    ),
];

/// The way through a policy. Every proposed path is applied with it, before and after its approval.
const APPLY: &str = "apply_change";

async fn platform_administrator() -> TestUser {
    TestUser::create(&admin().await, "/api/v1/members", &json!({ "role": "platform-admin" })).await
}

/// Runs a check for each path, and names all paths for which it fails.
async fn walk<F: Future<Output = ()> + 'static>(check: impl Fn(SidePath) -> F) {
    let local = LocalSet::new();
    let mut failed = Vec::new();
    for path in protection_paths::all() {
        let name = path.name();
        let task = local.spawn_local(check(path));
        failed.extend(local.run_until(task).await.err().map(|error| format!("{name}: {error}")));
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn every_changing_operation_is_walked_or_harmless() {
    let text = std::fs::read_to_string(workspace().join("openapi.yaml")).expect("openapi.yaml exists");
    let document: Value = yaml_serde::from_str(&text).expect("YAML");
    let id = |method: &str, template: &str| {
        document["paths"][template][method.to_lowercase()]["operationId"].as_str().expect("an operation")
    };
    let operations = api_spec().operations();
    let changing = operations.iter().filter(|(method, _)| method != "GET");
    let changing: BTreeSet<&str> = changing.map(|(method, template)| id(method, template)).collect();
    let paths = protection_paths::all();
    let walked = paths.iter().map(SidePath::route);
    let mut known: BTreeSet<&str> =
        walked.map(|(method, path)| id(method, api_spec().template(&path).expect("a route"))).collect();
    for harmless in HARMLESS.iter().flat_map(|(_, ids)| ids.split_whitespace()).chain([APPLY]) {
        assert!(known.insert(harmless), "{harmless} is classified twice");
    }
    let unknown: Vec<_> = changing.difference(&known).collect();
    assert!(unknown.is_empty(), "add {unknown:?} to protection_paths.rs, or to HARMLESS with a reason");
    assert_eq!(known, changing, "an operation is gone");
}

#[tokio::test]
async fn every_path_is_refused_until_its_request_is_approved() {
    let author = platform_administrator().await;
    let approver = platform_administrator().await;
    walk(|path| refused_then_approved(path, author.client.clone(), approver.client.clone())).await;
}

async fn refused_then_approved(path: SidePath, author: TestClient, approver: TestClient) {
    let key = admin().await;
    let estate = Estate::new(key.clone(), path.filling).await;
    let before = estate.protected().await;
    let elsewhere = "/environments/staging/configs";
    let unprotected = estate.desk.list(elsewhere).await;
    for caller in [&author, &key] {
        let problem = path.send(&estate, caller, "").await.refused(409, "approval_required");
        assert_eq!((&problem["environment"], &problem["approvals_needed"]), (&json!("prod"), &json!(1)));
        assert!(problem["detail"].as_str().is_some_and(|text| text.contains("propose=true")), "{problem}");
    }
    let tried = path.send(&estate, &author, "?dry_run=true").await.json();
    assert_eq!(tried["impact"]["approvals_needed"], 1, "{tried}");
    assert_eq!(estate.desk.list(elsewhere).await, unprotected, "a part of the refused change was made");

    let proposed = path.send(&estate, &author, PROPOSE).await;
    if !path.is_proposable {
        assert!(proposed.is(422).text().contains("one transaction of documents"));
        assert_eq!(estate.protected().await, before);
        return;
    }
    let location = proposed.header("location").map(str::to_owned);
    let request = proposed.is(202).json();
    let number = if path.filling == Filling::Reviewed { 2 } else { 1 };
    assert_eq!(location, Some(estate.desk.0.path(&format!("/changes/{number}"))));
    let author = estate.desk.by(&author);
    let approver = estate.desk.by(&approver);
    author.apply(&request).await.refused(409, "approval_required");
    let shown = approver.change(&request).await;
    assert!(shown["effects"][0].is_object(), "the approver sees no effect: {shown}");
    assert_eq!(approver.approve(&request).await.is(200).json()["ready"], true);
    assert_eq!(estate.protected().await, before);

    assert_eq!(author.apply(&request).await.is(200).json()["state"], "applied");
    assert_ne!(estate.protected().await[path.changes], before[path.changes]);
}

#[tokio::test]
async fn every_path_is_open_in_an_emergency_and_raises_an_alert() {
    let user = platform_administrator().await;
    walk(|path| in_an_emergency(path, user.clone())).await;
}

async fn in_an_emergency(path: SidePath, user: TestUser) {
    let estate = Estate::new(admin().await, path.filling).await;
    let before = estate.protected().await;
    let answer = path.send(&estate, &user.client, EMERGENCY).await;
    assert!([200, 201, 204].contains(&answer.status), "{}", answer.text());
    assert_ne!(estate.protected().await[path.changes], before[path.changes]);
    // The alerts of a deleted project are deleted with it.
    if path.filling != Filling::Empty {
        let alerts = estate.desk.list("/alerts?state=open").await;
        let alert = alerts.as_array().expect("a list").iter().find(|alert| alert["environment"] == "prod");
        let alert = alert.unwrap_or_else(|| panic!("no alert about prod: {alerts}"));
        assert_eq!(
            json!([alert["kind"], alert["message"], alert["actor"]]),
            json!(["emergency_change", "outage", user.actor()])
        );
    }
}

#[tokio::test]
async fn batches_are_no_way_around_a_policy() {
    let estate = Estate::new(admin().await, Filling::Full).await;
    let desk = &estate.desk;
    let before = estate.protected().await;
    let binding = json!({ "keys": ["own"], "schema": { "name": "limits" } });
    for (path, body) in [
        ("/promotions", json!({ "from": "staging", "to": "prod", "prefix": "" })),
        ("/environments/prod/bindings", binding),
    ] {
        let send = |query: &str| desk.post(&format!("{path}?batch=true{query}")).json(&body).send();
        send("").await.refused(409, "approval_required");
        send("&propose=true").await.refused(400, "invalid_parameter");
    }
    assert_eq!(estate.protected().await, before);
}

#[tokio::test]
async fn harmless_operations_work_and_change_nothing_protected() {
    let estate = Estate::new(admin().await, Filling::Full).await;
    let user = platform_administrator().await;
    let desk = estate.desk.by(&user.client);
    let before = estate.protected().await;
    let client = &user.client;

    desk.environment(&json!({ "name": "canary", "base": "prod" })).await;
    desk.put_body("canary/own", &json!({ "content": 9, "mode": "replace" }), "").send().await.is(200);
    desk.put("staging/new", &json!(9), "").send().await.is(200);
    desk.post("/environments").json(&json!({ "name": "prod" })).send().await.is(409);
    desk.delete("/environments/default").send().await.is(409);
    client.post("/api/v1/projects").json(&json!({ "name": desk.0.name })).send().await.is(409);
    desk.post("/schemas").json(&json!({ "name": "limits", "schema": true })).send().await.is(409);
    desk.delete("/schemas/limits").send().await.refused(409, "schema_in_use");
    desk.0.create_schema("spare", &json!(true)).await;
    desk.set("/schemas/spare", &json!({ "schema": false })).send().await.is(200);
    desk.delete("/schemas/spare").send().await.is(204);
    let operations = json!({ "operations": [put("prod", "own", 9)] });
    desk.post("/plan-checks").json(&json!({ "steps": [{ "transaction": operations }] })).send().await.is(200);

    let (_, approver) = desk.user("admin").await;
    let (key, _) = desk.key(&[READ]).await;
    for (closer, verb) in [(&approver, "reject"), (&desk, "withdraw")] {
        let request = desk.post("/changes").json(&operations).send().await.is(201).json();
        approver.comment(&request, "why?").await.is(200);
        approver.approve(&request).await.is(200);
        closer.act(&request, verb).send().await.is(200);
        desk.apply(&request).await.refused(409, "change_closed");
    }
    assert_eq!(each(&desk.list("/changes").await, "state"), json!(["withdrawn", "rejected"]));
    desk.put("staging/new", &json!(10), EMERGENCY).send().await.is(200);
    approver.post("/alerts/1/acknowledge").send().await.is(200);

    desk.post(&format!("/api-keys/{key}/rotate?overlap_seconds=0")).send().await.is(200);
    desk.delete(&format!("/api-keys/{key}")).send().await.is(204);
    let organisation = format!("/api/v1/organisations/{}", fresh_name("o"));
    let owned = format!("{organisation}/projects/{}", desk.0.name);
    client.put(&organisation).json(&json!({ "display_name": "Shop" })).send().await.is(200);
    client.put(&owned).send().await.is(204);
    client.delete(&owned).send().await.is(204);
    client.delete(&organisation).send().await.is(204);
    assert_eq!(estate.protected().await, before);
}
