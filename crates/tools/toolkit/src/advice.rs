//! Advice after a failure: suggests a command that helps to resolve the error.

use guardian_client::Error;
use guardian_client::api::{Code, ProblemBody, ProblemCode};

/// The advice for an error; `None` if the error message is sufficient.
pub fn of(error: &Error) -> Option<String> {
    let text = match error {
        _ if is_certificate_refused(error) => {
            "check that the address is a name in the server's certificate, that the certificate has not expired, and that its authority is trusted: guardian context set NAME --ca-file FILE"
        }
        Error::Unavailable { .. } => {
            "check that the nodes run and that the address is right: --server, GUARDIAN_SERVER or `guardian context list`"
        }
        Error::OutcomeUnknown { .. } => "check the current state before you repeat the command",
        Error::SignedOut => "sign in again: guardian login",
        Error::InvalidAnswer { status, .. } => of_foreign_status(*status),
        Error::DecodedSlash { .. } => {
            "make the proxy pass paths unchanged. nginx: end proxy_pass with the host, without a path or a slash (docs/production.md#proxies)"
        }
        Error::Refused(problem) if problem.case.as_deref() == Some("token_expired") => {
            "the token of the job must last as long as the job: in GitLab, give the job a `timeout`. For a token that \
             is replaced, use GUARDIAN_OIDC_TOKEN_FILE"
        }
        Error::Refused(problem) if problem.case.as_deref() == Some("trust_rule_not_met") => {
            "an administrator can compare the token with the rule: guardian trust-rule list"
        }
        Error::Refused(problem)
            if error.code() == Some(Code::IdentityUnavailable)
                && !problem.other.contains_key("configured") =>
        {
            "the nodes run, but cannot use their database. API keys still work for configs: put the emergency key \
             into GUARDIAN_TOKEN (docs/incidents/writes-fail.md#the-identity-database-is-down)"
        }
        Error::Refused(problem) if error.code() == Some(Code::Frozen) => {
            let until = problem.other.get("until").and_then(|until| until.as_str()).unwrap_or("TIME");
            return Some(format!(
                "to make the change after the freeze, repeat the command with --propose --at {until}; if it cannot \
                 wait, with --emergency REASON"
            ));
        }
        Error::Refused(problem) if let Some(hazard) = hazard_of(problem) => return Some(of_hazard(hazard)),
        Error::Refused(problem) if refuses_line(problem, Code::InvalidSecret) => {
            "ciphertext is valid only where it was sealed; to move secrets, write the file with `guardian export --reveal`"
        }
        Error::Refused(problem) if problem.case.as_deref() == Some("cannot_unseal") => {
            "unseal a whole secret, in the environment that stores it (`guardian blame KEY`), once no schema marks it \
             with x-secret. To only read it: guardian get KEY --reveal"
        }
        Error::Refused(problem) if refuses_line(problem, Code::LayerModeRequired) => {
            "the file has whole documents, which would end the inheritance; export the layers with --own or --all"
        }
        Error::Refused(problem) if refuses_line(problem, Code::BaseRequired) => {
            "the file has layers; give the environment its base first, or export whole documents, without --own"
        }
        Error::Refused(problem) => {
            let code = error.code()?;
            return of_rollout(code, problem).or_else(|| of_code(code).map(str::to_owned));
        }
        _ => return None,
    };
    Some(text.to_owned())
}

/// The hazard for which a change, or the first such line of an import, is refused.
fn hazard_of(problem: &ProblemBody) -> Option<&str> {
    problem
        .allow
        .as_deref()
        .or_else(|| problem.refused.iter().flatten().find_map(|line| line.allow.as_deref()))
}

/// Names the option that allows a hazard.
pub fn of_hazard(hazard: &str) -> String {
    if hazard == "plaintext" {
        return "to store new values as secrets, add --seal to set, patch, apply, import or promote. To seal a stored \
                one: guardian set KEY --seal POINTER. Readers then need config:secret:read. If the values are public, \
                repeat the command with --allow plaintext"
            .to_owned();
    }
    format!("if that is intended, repeat the command with --allow {hazard}")
}

/// Whether an import has refused a line with this code.
fn refuses_line(problem: &ProblemBody, code: Code) -> bool {
    problem.refused.iter().flatten().any(|line| line.code == ProblemCode::Known(code))
}

/// The advice for the refusals that name a rollout, a plan or a contract.
fn of_rollout(code: Code, problem: &ProblemBody) -> Option<String> {
    let number = |name| problem.other.get(name).and_then(serde_json::Value::as_u64);
    let environment = problem.environment.as_deref().unwrap_or("ENVIRONMENT");
    Some(match code {
        Code::ApprovalRequired if number("approvals_needed") == Some(0) => format!(
            "repeat the command with --propose --wait. It needs no approval, and documents roll out with the plan \
             that `guardian policy show {environment}` shows. To let commands do that by themselves: guardian policy \
             set {environment} --automatic --propose --wait"
        ),
        Code::PlanTooLoose => format!(
            "see the minimum plan with `guardian policy show {environment}`; to get it, replace --stages and the other \
             options of the plan with --propose --wait"
        ),
        Code::RolloutInProgress => {
            let id = number("change_request").map_or("ID".to_owned(), |id| id.to_string());
            format!(
                "to make the change after that rollout, repeat the command with --wait; to stop the rollout: guardian change \
                 undo {id}. If it cannot wait, use --emergency REASON"
            )
        }
        Code::ContractViolated => {
            let consumer = problem.other.get("consumer").and_then(|name| name.as_str()).unwrap_or("CONSUMER");
            let key = problem.key.as_deref().unwrap_or("KEY");
            format!(
                "see what the consumer can read with `guardian contract get {key} {consumer} --env {environment}`; \
                 to break it knowingly, repeat the command with --waive {consumer}"
            )
        }
        _ => return None,
    })
}

/// The change request whose rollout has caused a refusal.
pub fn locking_request(error: &Error) -> Option<u64> {
    let problem = error.problem().filter(|_| error.code() == Some(Code::RolloutInProgress))?;
    problem.other.get("change_request")?.as_u64()
}

/// The advice if a rollout keeps the change request `id` from being applied.
pub fn of_locked_request(error: &Error, id: u64) -> Option<String> {
    let other = locking_request(error)?;
    Some(if other == id {
        format!("it has started already; see its progress: guardian change follow {id}")
    } else {
        format!("the request stays open. To start it after change request {other}: guardian change wait {id}")
    })
}

/// Whether the same call may succeed later.
pub fn is_outage(error: &Error) -> bool {
    let is_limited = matches!(error, Error::InvalidAnswer { status: 429, .. });
    (error.is_temporary() || is_limited) && !is_certificate_refused(error)
}

/// The advice for a stale change request. It fits the author and the reviewers.
pub fn of_stale(id: u64) -> String {
    format!(
        "see what changed with `guardian change show {id}`; the author can propose it again with --replaces {id}"
    )
}

/// Whether this client refused the certificate of the server. Trying again does not help then.
pub fn is_certificate_refused(error: &Error) -> bool {
    // The TLS library's error arrives inside I/O errors, which hide its type.
    let mut causes = std::iter::successors(std::error::Error::source(error), |cause| cause.source());
    matches!(error, Error::Unavailable { .. })
        && causes.any(|cause| cause.to_string().contains("invalid peer certificate"))
}

/// The advice for a response that is not from Guardian.
fn of_foreign_status(status: u16) -> &'static str {
    match status {
        200..=399 | 401 | 403 | 407 | 511 => {
            "check that the address points to a Guardian node, and that a proxy lets /api/ pass without its own sign-in"
        }
        413 => {
            "raise the proxy's limit for request bodies. nginx: client_max_body_size 256m (docs/production.md#proxies)"
        }
        429 => "try again later, or raise the proxy's rate limit",
        502 | 503 => "check that the nodes run, and that the proxy has their addresses",
        408 | 504 => {
            "check that the nodes respond, and raise the proxy's timeouts. nginx: proxy_read_timeout (docs/production.md#proxies)"
        }
        _ => "check that the address points to a Guardian node",
    }
}

fn of_code(code: Code) -> Option<&'static str> {
    Some(match code {
        Code::Unauthenticated => "sign in with `guardian login`, or check GUARDIAN_TOKEN",
        Code::Forbidden | Code::BeyondOwnRights | Code::GrantExceedsOwn => {
            "see what you may do: guardian whoami"
        }
        Code::NetworkNotAllowed => {
            "connect from an allowed network; if the address is a proxy's, check http.trusted_proxies"
        }
        Code::UserLocked => "ask an administrator to run: guardian user confirm EMAIL",
        Code::SecondFactorRequired => "set up a second factor: guardian account second-factor enable",
        Code::VersionConflict => "see what changed with `guardian diff KEY`, then repeat your change",
        Code::SchemaVersionConflict => "read the newest version with `guardian schema get NAME`",
        Code::PreconditionRequired => "say which version you expect: --if-version N",
        Code::SchemaBreaksDocuments => {
            "change these documents on the server first, or accept them until they are next written: \
             guardian schema set NAME @FILE --mode ratchet"
        }
        Code::ConfigNotFound => "see what exists with `guardian list`, or `guardian list --deleted`",
        Code::ProjectNotFound => "see the projects that you may read: guardian project list",
        Code::EnvironmentNotFound => "see the environments: guardian env list",
        Code::SchemaNotFound | Code::UnknownSchema => "see the schemas: guardian schema list",
        Code::ChangeBreaksDocuments => {
            "correct the change; or change the layers of these environments first, or all layers in one transaction"
        }
        Code::LayerModeRequired => "add --merge to change some fields, or --replace to stop inheriting",
        Code::NewerSecret => "repeat the command with --keep-secrets or --restore-secrets",
        Code::SecretOmitted => {
            "to change only the given fields, add --merge; to replace the document all the same, add --if-version N"
        }
        Code::Inherited => "to hide a config of the base: guardian delete KEY --hide",
        Code::PromotionConflicts => "choose a side with --strategy, or skip values with --exclude",
        Code::EnvironmentNotEmpty | Code::ProjectNotEmpty => "delete the configs first",
        Code::NoLeader => "check the members: guardian cluster status",
        Code::SecretShownOnce => "get a new secret: guardian api-key rotate ID",
        Code::ProjectSuspended => {
            "`guardian project get NAME` shows why; an administrator of the platform can resume it, or make an \
             emergency change"
        }
        Code::ReadOnly => "try again after the maintenance; it ends with `guardian cluster read-only off`",
        Code::RouteNotFound => {
            "the node may have an older release than this command: see `guardian cluster members`, upgrade all members, \
             and run `guardian cluster activate`"
        }
        Code::UpgradeIncomplete => {
            "once `guardian cluster members` shows the new release for all members: guardian cluster activate"
        }
        Code::ApprovalRequired => {
            "to ask for approval, repeat the command with --propose; add --wait to apply it once it is approved"
        }
        Code::ChangeNotFound => "see the change requests: guardian change list --state all",
        Code::DigestMismatch => "review the request again: guardian change show ID",
        Code::ChangeRepeated => "correct the value, or revert it",
        Code::ChangeStale => {
            "see what changed with `guardian change show ID`; the author can propose it again"
        }
        Code::RolloutState => "see the state of the rollout: guardian change show ID",
        Code::InstanceNotFound => "see the instances: guardian instance list",
        Code::ContractNotFound => "see the contracts: guardian contract list",
        Code::PolicyNotFound => "see the protected environments: guardian policy list",
        Code::ApiKeyNotFound => "name an API key by its id, which `guardian api-key list` shows",
        Code::AuditCursorPruned | Code::AuditCursorUnknown => {
            "to read from the oldest retained record, use --after start"
        }
        Code::AlertNotFound => "see the alerts: guardian alert list --state all",
        Code::WebhookNotFound => "see the webhooks: guardian webhook list",
        Code::EventNotFound => "see the ids of events: guardian webhook attempts ID",
        Code::RevealRequired => "the config has secrets; to read them: guardian get KEY --reveal",
        Code::SecretNotInherited => {
            "`guardian env list` shows where secrets are withheld. Set that base again, with the permission \
             config:secret:read: guardian env update NAME --base BASE"
        }
        Code::InvalidSecret => {
            "a pointer must name a value outside of lists, and ciphertext is valid only where it was sealed. To enter \
             a value: guardian set KEY --secret POINTER"
        }
        Code::SecretsNotConfigured => {
            "an operator must give the nodes a root key (docs/credentials.md#root-keys)"
        }
        Code::SecretKeyUnavailable => {
            "an operator must check the root key of the nodes (docs/credentials.md#root-keys)"
        }
        Code::SecretLost => "enter the value again: guardian set KEY --secret POINTER",
        Code::DiskFull => "free up disk space on that member; deletes still work",
        _ => return None,
    })
}
