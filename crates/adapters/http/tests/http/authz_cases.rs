//! The requests of the authorisation matrix, one per operation.

use guardian_api::operation::Method;
use guardian_api::operations;

/// A request that succeeds for an authorised caller.
#[derive(Clone, Copy, Default)]
pub struct Case {
    /// The request body.
    pub body: &'static str,
    /// The media type of the body.
    pub kind: &'static str,
    /// The text appended to the path.
    pub query: &'static str,
    /// Whether the request needs a precondition.
    pub guarded: bool,
    /// Whether the session in the path belongs to the caller.
    pub own_session: bool,
    /// Whether the request may fail because an external service is a fake.
    pub unavailable: bool,
    pub needs: Option<Obstacle>,
}

/// What a request needs that would be in the way of other requests.
#[derive(Clone, Copy)]
pub enum Obstacle {
    /// A request that this verb has ended.
    Ended(&'static str),
    Rollout,
    Contract,
    /// An open proposal of an assistant.
    Proposal,
}

const PLAIN: Case = Case {
    body: "",
    kind: "application/json",
    query: "",
    guarded: false,
    own_session: false,
    unavailable: false,
    needs: None,
};

pub fn body(body: &'static str) -> Case {
    Case { body, ..PLAIN }
}

fn guarded(body: &'static str) -> Case {
    Case { body, guarded: true, ..PLAIN }
}

/// The case of an operation. A read that is not listed needs nothing but its path; any other operation must be listed.
#[expect(clippy::match_same_arms, reason = "the arms are grouped by topic")]
pub fn case(operation: &str) -> Option<Case> {
    Some(match operation {
        // Operations without authentication.
        "bootstrap" => body(r#"{"token":"t","email":"b@example.com","name":"B","password":"PASSWORD"}"#),
        "login" => body(r#"{"email":"nobody@example.com","password":"PASSWORD"}"#),
        "reset_password" => body(r#"{"token":"t","new_password":"PASSWORD again"}"#),
        "refresh" => body(r#"{"refresh_token":"refresh-0"}"#),
        "register" => body(r#"{"email":"rNUMBER@example.com","name":"R","password":"PASSWORD"}"#),
        "verify_second_factor" => body(r#"{"challenge":"c","code":"000000"}"#),
        "begin_provider_sign_in" => Case { unavailable: true, ..PLAIN },
        "finish_provider_sign_in" => Case { query: "?state=s&code=c", unavailable: true, ..PLAIN },
        "challenge_security_key" => body(r#"{"challenge":"c"}"#),
        "verify_security_key" => body(r#"{"challenge":"c","credential":{}}"#),
        "login_with_code" => body(r#"{"code":"c"}"#),
        // Own account.
        "create_sign_in_code" => PLAIN,
        "begin_security_key" | "remove_security_key" => body(r#"{"password":"PASSWORD"}"#),
        "add_security_key" => body(r#"{"name":"k","credential":{}}"#),
        "logout" | "revoke_own_sessions" => PLAIN,
        "revoke_own_session" => Case { own_session: true, ..PLAIN },
        "change_password" => body(r#"{"current_password":"PASSWORD","new_password":"PASSWORD again"}"#),
        "confirm_second_factor" => body(r#"{"code":"000000"}"#),
        "enrol_second_factor" | "remove_second_factor" | "replace_recovery_codes" => {
            body(r#"{"password":"PASSWORD"}"#)
        }
        // Administration of users.
        "deactivate_user" | "revoke_sessions" | "revoke_session" => PLAIN,
        "reset_user_password" | "remove_user_second_factor" | "revoke_invitation" => PLAIN,
        "lock_user" | "confirm_user" => PLAIN,
        "preview_offboarding" | "offboard_user" => body("{}"),
        "get_user_id" => Case { query: "?project=demo&email=nobody@example.com", ..PLAIN },
        "lift_sign_in_delay" => PLAIN,
        "list_access" => Case { query: "?project=demo", ..PLAIN },
        "erase_user" => PLAIN,
        "create_user" => body(r#"{"email":"cNUMBER@example.com","name":"C"}"#),
        "update_user" => body(r#"{"name":"Renamed"}"#),
        "invite" => body(r#"{"email":"jNUMBER@example.com","role":{"role":"viewer","project":"demo"}}"#),
        "delete_role" => PLAIN,
        "put_role" => body(r#"{"permissions":["config:document:read"]}"#),
        "delete_group" | "add_group_member" | "remove_group_member" => PLAIN,
        "put_group" => body(r#"{"display_name":"G"}"#),
        "delete_organisation" => PLAIN,
        "add_organisation_project" | "remove_organisation_project" => PLAIN,
        "put_organisation" => body(r#"{"display_name":"O"}"#),
        "remove_platform_member" => PLAIN,
        "put_platform_member" => body(r#"{"role":"platform-admin"}"#),
        "remove_organisation_member" => PLAIN,
        "remove_project_member" => PLAIN,
        "put_organisation_member" | "put_project_member" => body(r#"{"role":"viewer"}"#),
        "resume_audit" => PLAIN,
        // Cluster.
        "remove_member" | "write_snapshot" | "activate_version" => PLAIN,
        "get_log_filter" | "get_diagnostics" => Case { unavailable: true, ..PLAIN },
        "set_log_filter" => Case { unavailable: true, ..body(r#"{"filter":"info"}"#) },
        "set_read_only" => body(r#"{"read_only":false}"#),
        "rotate_secret_key" => body("{}"),
        "discard_seed" => body(r#"{"project":"demo"}"#),
        "set_audit_retention" => body(r#"{"age_days":30}"#),
        "transfer_leadership" => Case { unavailable: true, ..body("{}") },
        "update_member" => body(r#"{"api_url":"http://h9:8080"}"#),
        "add_member" => body(r#"{"id":"8","name":"n8","peer_addr":"h8:9080","api_url":"http://h8:8080"}"#),
        // Projects.
        "resume_project" | "delete_project" => PLAIN,
        "delete_environment" => PLAIN,
        "revoke_api_key" | "rotate_api_key" => PLAIN,
        "add_api_key_permissions" => body(r#"{"permissions":["config:document:read"]}"#),
        "revoke_platform_api_key" | "rotate_platform_api_key" => PLAIN,
        "create_platform_api_key" => body(r#"{"name":"k","permissions":["audit:record:read"]}"#),
        "add_platform_api_key_permissions" => body(r#"{"permissions":["audit:record:read"]}"#),
        "create_project" => body(r#"{"name":"fresh"}"#),
        "purge_deleted" | "put_purge_policy" | "put_secret_policy" => body("{}"),
        "suspend_project" => body(r#"{"reason":"incident"}"#),
        "update_project" => body(r#"{"display_name":"Demo"}"#),
        "create_environment" => body(r#"{"name":"fresh"}"#),
        "update_environment" => guarded(r#"{"description":"Demo"}"#),
        "create_api_key" => body(r#"{"name":"k","permissions":["config:document:read"]}"#),
        "import_project" => Case { kind: "application/x-ndjson", ..body("EXPORT") },
        _ => return document_case(operation),
    })
}

/// The case of an operation on documents or schemas.
#[expect(clippy::match_same_arms, reason = "the arms are grouped by topic")]
fn document_case(operation: &str) -> Option<Case> {
    Some(match operation {
        "search_configs" | "search_all_projects" => Case { query: "?q=canary", ..PLAIN },
        "compare_environments" => Case { query: "?from=default&to=empty", ..PLAIN },
        "copy_config" => body(r#"{"from":"a","to":"copied"}"#),
        "promote" => body(r#"{"from":"empty","to":"default","prefix":""}"#),
        "diff_config" => Case { query: "?from_version=1&to_version=2", ..PLAIN },
        "delete_schema" => guarded(""),
        "put_config" => guarded(r#"{"content":{"v":3}}"#),
        "delete_config" => guarded(""),
        "patch_config" => Case { kind: "application/json-patch+json", ..guarded("[]") },
        "rollback_config" => guarded(r#"{"to_version":1}"#),
        "bind_configs" => body(r#"{"prefixes":[""],"schema":null}"#),
        "rollback_environment" => body(r#"{"to_revision":4}"#),
        "create_schema" => body(r#"{"name":"fresh","schema":{"type":"number"}}"#),
        "update_schema" => guarded(r#"{"schema":{"type":"number"}}"#),
        "check_plan" => body(r#"{"steps":[{"put_schema":{"name":"fresh","schema":{"type":"number"}}}]}"#),
        "transact" => body(TRANSACTION),
        "apply_folder" => body(FOLDER),
        _ => return review_case(operation),
    })
}

/// The case of an operation on policies, change requests, alerts or webhooks.
fn review_case(operation: &str) -> Option<Case> {
    Some(match operation {
        "delete_policy" | "acknowledge_alert" | "apply_change" | "reject_change" | "withdraw_change"
        | "delete_webhook" | "rotate_webhook" | "test_webhook" => PLAIN,
        "put_policy" => body(r#"{"approvals":1}"#),
        "submit_change" => body(TRANSACTION),
        "approve_change" => body(r#"{"digest":"DIGEST"}"#),
        "comment_change" => body(r#"{"text":"t"}"#),
        "create_webhook" | "update_webhook" => body(r#"{"url":"https://hooks.example.com/new"}"#),
        "redeliver_webhook_event" | "skip_webhook_event" => body(r#"{"event_id":"msg_1_0_00000000"}"#),
        _ => return fleet_case(operation),
    })
}

/// The case of an operation on instances, rollouts, contracts or enrolment.
fn fleet_case(operation: &str) -> Option<Case> {
    Some(match operation {
        "delete_instance" | "delete_join_token" | "delete_trust_rule" | "deregister_instance" => PLAIN,
        "pause_change" | "resume_change" | "advance_change" | "abort_change" => {
            Case { needs: Some(Obstacle::Rollout), ..PLAIN }
        }
        "undo_change" => Case { needs: Some(Obstacle::Ended("apply")), ..PLAIN },
        "retry_change" => Case { needs: Some(Obstacle::Ended("withdraw")), ..PLAIN },
        "confirm_change" => Case { needs: Some(Obstacle::Proposal), ..PLAIN },
        "list_contracts" | "get_contract" | "delete_contract" => {
            Case { needs: Some(Obstacle::Contract), ..PLAIN }
        }
        "report_instance" => body(r#"{"boot_id":"b","applied_revision":1}"#),
        "send_alarms" => body("{}"),
        "put_contract" => body(r#"{"schema":{}}"#),
        "create_join_token" => body(r#"{"name":"hosts"}"#),
        "create_trust_rule" => body(
            r#"{"name":"fresh","issuer":"https://ci.example.com","audience":"g","claims":{"sub":"s"},"permissions":["config:document:read"]}"#,
        ),
        "enrol_instance" => body(r#"{"token":"t","instance":"web-2","public_key":"k"}"#),
        "create_instance_token" | "create_instance_certificate" => body(r#"{"assertion":"a"}"#),
        "exchange_token" => body(r#"{"project":"demo","rule":"ci","token":"t"}"#),
        _ if is_read(operation) => PLAIN,
        _ => return None,
    })
}

fn is_read(operation: &str) -> bool {
    operations::all().any(|declared| declared.id == operation && declared.method == Method::GET)
}

const FOLDER: &str = r#"{"operations":[{"op":"put","environment":"default","key":"b","content":{"v":1},"expected_version":0}],"files":[{"environment":"default","key":"b"}]}"#;
const TRANSACTION: &str = r#"{"operations":[{"op":"put","environment":"default","key":"b","content":{"v":1},"expected_version":0}]}"#;
