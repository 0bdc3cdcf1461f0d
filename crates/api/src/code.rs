//! The error codes with their statuses, titles and explanations. Codes are part of the API contract: they are added,
//! never renamed.

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;

macro_rules! codes {
    ($($name:ident = $status:literal $text:literal $title:literal $help:literal,)*) => {
        /// The code of a refusal. Later releases add codes, so give a `match` a last arm `_`.
        #[derive(Clone, Copy, Debug, Eq, Ord, PartialEq, PartialOrd)]
        pub enum Code {
            $(#[doc = $title] $name,)*
        }

        impl Code {
            /// All codes, roughly by status.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The code in responses.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }

            /// The code of a response; `None` if this version does not know it.
            pub fn parse(text: &str) -> Option<Self> {
                match text { $($text => Some(Self::$name),)* _ => None }
            }

            /// The HTTP status.
            pub fn status(self) -> u16 {
                match self { $(Self::$name => $status,)* }
            }

            /// A short summary of the code; the same for every occurrence.
            pub fn title(self) -> &'static str {
                match self { $(Self::$name => $title,)* }
            }

            /// The cause and the remedy, in one paragraph.
            pub fn explanation(self) -> &'static str {
                match self { $(Self::$name => $help,)* }
            }
        }
    };
}

codes! {
    ConflictingCredentials = 400 "conflicting_credentials" "More than one credential" "The request has several credentials that differ, for example in `Authorization` and `X-API-Key`. Nothing was done. Send only one credential.",
    InvalidHost = 400 "invalid_host" "Invalid Host header" "An HTTP/1.1 request must have exactly one valid `Host` header. Check the client and the proxies in between.",
    FutureRevision = 400 "future_revision" "Revision or time in the future" "The requested revision or time does not exist yet. `newest_revision` is the newest revision; `now` is the time of the node.",
    InvalidIdempotencyKey = 400 "invalid_idempotency_key" "Invalid Idempotency-Key" "The `Idempotency-Key` must have 1 to 255 printable ASCII characters without spaces, and the header must appear only once. Imports do not accept this header: a repeated import skips what is done, but a repeated proposal opens another change request. Nothing was done.",
    InvalidJson = 400 "invalid_json" "Body is not valid JSON" "The body is not JSON, has a duplicate member, or is incomplete. `line` and `column` say where, if known. Correct the body.",
    InvalidName = 400 "invalid_name" "Invalid name" "A name in the path or the body does not match its pattern or is too long. `field`, `pattern` and `limit_bytes` say which rule it breaks.",
    InvalidPageToken = 400 "invalid_page_token" "Invalid page token" "A `page_token` is valid only for the list and the filter that returned it. Start again without a token.",
    InvalidParameter = 400 "invalid_parameter" "Invalid query parameter" "A query parameter has a value that is not allowed, is repeated, or cannot be combined with another one. `parameter` names it.",
    InvalidPrecondition = 400 "invalid_precondition" "Invalid precondition" "`If-Match` must be a version in quotes or `*`. `If-None-Match` must be `*`. Only one of them may be sent, and a change refuses a precondition header that it does not evaluate. `header` names the invalid header.",
    UnknownParameter = 400 "unknown_parameter" "Unknown query parameter" "The operation has no query parameter of this name. Unknown parameters are refused so that a misspelt one is not ignored.",
    SignInFailed = 401 "sign_in_failed" "Wrong email address or password" "The email address is unknown, the password is wrong, or the user is deactivated. The response does not say which.",
    SecondFactorFailed = 401 "second_factor_failed" "Second factor failed" "The code or recovery code is wrong or was already used, or the sign-in took too long. Send the next code, or sign in again.",
    SessionOver = 401 "session_over" "Session expired or revoked" "The refresh token is missing, unknown or already used, or its session has expired or was revoked. Reusing a refresh token ends its session, unless the same client retries within seconds. Sign in again.",
    ProviderRefused = 401 "provider_refused" "Sign-in refused by the identity provider" "The identity provider did not confirm the sign-in, or the sign-in was started in another browser or too long ago. Start it again.",
    Unauthenticated = 401 "unauthenticated" "Missing or invalid credential" "The operation needs a valid API key or access token. Check that the credential is complete and neither expired nor revoked. Refresh an outdated access token.",
    NetworkNotAllowed = 403 "network_not_allowed" "Client address not allowed" "The request came from outside the `networks` of its credential, or it is a platform operation from outside `http.admin_networks`. `detail` has the address that the node saw. If that is the address of a proxy, check `http.trusted_proxies`.",
    BeyondOwnRights = 403 "beyond_own_rights" "Change exceeds your own permissions" "A caller can grant or revoke only permissions that the caller has in the same scope. To manage a user, the caller must have all permissions of that user. An API key that expires or has `networks` can do neither. Ask an administrator.",
    CsrfFailed = 403 "csrf_failed" "CSRF check failed" "A browser request came from another origin or from a page without TLS, or a change lacks the `X-CSRF-Token` of its session. Send the `csrf_token` of the session with each change.",
    RegistrationClosed = 403 "registration_closed" "Registration is closed" "Registration is not open: the invitation is missing, invalid, expired or for another email address, the bootstrap token is wrong, or the first administrator exists already. Ask an administrator for an invitation. After a sign-in at an identity provider, `detail` may instead say why the email address cannot be used.",
    UserLocked = 403 "user_locked" "The account is locked" "An administrator locked the user, or the identity database was put back to a time before a change to the user's rights or sessions. An administrator must check the account and confirm it: `guardian user confirm`.",
    SecondFactorRequired = 403 "second_factor_required" "Second factor must be enrolled" "The user needs a second factor and has none. Enrol one, then refresh the session.",
    Forbidden = 403 "forbidden" "Permission denied" "The credential is valid, but its permissions or its scope do not allow the operation. `detail` says what is missing.",
    GrantExceedsOwn = 403 "grant_exceeds_own" "API key exceeds its creator's permissions" "To create, extend, rotate or revoke an API key, the caller must have all of the key's permissions in the key's whole scope. If the caller has `networks`, the key must have the same or narrower ones. Request fewer permissions or a smaller scope, or ask an administrator.",
    QuotaExceeded = 403 "quota_exceeded" "Quota or limit exceeded" "A quota of the project, or another limit, is reached. `limit` names it, `max` is its value, and `used` is the usage of a quota. For `history_versions` and `history_bytes`, shorten the retention or purge deleted configs (`guardian project purge`). For `watchers`, spread the clients over more nodes and API keys, or raise `http.watchers_max`. For other quotas, delete what is not needed. Or ask a platform administrator for a higher quota.",
    ApiKeyNotFound = 404 "api_key_not_found" "API key not found" "The project, or the platform, has no API key with this id. It may have been revoked.",
    ConfigNotFound = 404 "config_not_found" "Config not found" "The environment has no config with this key, or the config was deleted, or it did not exist at the requested version, revision or time.",
    EnvironmentNotFound = 404 "environment_not_found" "Environment not found" "The project has no environment of this name.",
    GroupNotFound = 404 "group_not_found" "Group not found" "No group has this name.",
    InvitationNotFound = 404 "invitation_not_found" "Invitation not found" "No invitation has this id: it was used, revoked or replaced, or never existed.",
    MemberNotFound = 404 "member_not_found" "Member not found" "The cluster has no member with this id, or the target of a leadership transfer is not a voter. For roles: the subject has no role in this scope.",
    OrganisationNotFound = 404 "organisation_not_found" "Organisation not found" "No organisation has this name.",
    ProjectNotFound = 404 "project_not_found" "Project not found" "No project has this name, or it does not belong to the organisation.",
    ProviderNotFound = 404 "provider_not_found" "Identity provider not found" "No identity provider of this name is configured.",
    RoleNotFound = 404 "role_not_found" "Role not found" "No built-in or custom role has this name.",
    RouteNotFound = 404 "route_not_found" "No such route" "The API has no operation at this path. Check the path against `/openapi.yaml`.",
    SchemaNotFound = 404 "schema_not_found" "Schema not found" "The project has no schema of this name.",
    SecondFactorNotFound = 404 "second_factor_not_found" "No second factor" "The user has no second factor, or no enrolment is waiting for confirmation.",
    SessionNotFound = 404 "session_not_found" "Session not found" "The user has no session with this id. It may have ended.",
    UserNotFound = 404 "user_not_found" "User not found" "No user has this id.",
    VersionNotFound = 404 "version_not_found" "Version not found" "The config or schema does not have this version. The version of a config may also have been pruned.",
    NotAcceptable = 406 "not_acceptable" "The requested representation is not available" "The `Accept` header excludes every media type of the response. `available` lists the supported types.",
    MethodNotAllowed = 405 "method_not_allowed" "Method not allowed" "The path exists, but not with this method. The `Allow` header lists the methods.",
    RequestTimeout = 408 "request_timeout" "Body not received in time" "The body did not arrive in time. Nothing was changed, unless the request was an import: then `report` says what was imported. Check the connection, or send less.",
    AlreadyBootstrapped = 409 "already_bootstrapped" "Cluster is already initialised" "The cluster has an id already. Nothing was changed.",
    ApiKeyExists = 409 "api_key_exists" "API key id already exists" "An API key with this id or secret exists. Try again: the server generates a new id and secret.",
    Contended = 409 "contended" "Concurrent changes" "Other requests repeatedly changed the data between the validation and the commit of this request, or another membership change is in progress. The change was not made. Try again.",
    EnvironmentExists = 409 "environment_exists" "Environment already exists" "The project has an environment of this name. Choose another name.",
    EnvironmentIsBase = 409 "environment_is_base" "Environment is a base" "Other environments inherit from this environment; `used_by` lists the first few. Give them another base or delete them first.",
    EnvironmentNotEmpty = 409 "environment_not_empty" "Environment is not empty" "The environment still has configs. Delete them first.",
    Inherited = 409 "inherited" "Inherited from the base" "The config is inherited from the base, so the environment has no layer to delete. To hide the config, write it with the mode `hide`. To delete an environment that inherits configs, pass `inherited=true`.",
    LastAdministrator = 409 "last_administrator" "Last administrator" "The change would leave the platform without an active administrator. Appoint another administrator first. Likewise, the last API key with every permission and no limit can only be rotated, not revoked.",
    LastVoter = 409 "last_voter" "Last voting member" "The last voting member cannot be removed from the cluster. Add another member first.",
    MemberExists = 409 "member_exists" "Member already exists" "The id belongs to a member with another name or address, or another member has this name or address.",
    MemberNotJoining = 409 "member_not_joining" "Node is not waiting to join" "The node is not waiting to join: it was started without `cluster.join`, or it belongs to the cluster and has lost its data. Start a new node with `cluster.join` and an empty data folder. If a node has lost its data, replace it with a node that has a new id.",
    MemberRemoved = 409 "member_removed" "Member id was removed" "The id belonged to a removed member and is never used again. Start the node with another id and an empty data folder.",
    ProjectExists = 409 "project_exists" "Project already exists" "A project of this name exists. Choose another name.",
    ProjectNotEmpty = 409 "project_not_empty" "Project is not empty" "The project still has environments with configs. Delete the configs first.",
    ProjectSuspended = 409 "project_suspended" "Project is suspended" "The project takes no changes and no new credentials. Nothing was changed. Read the project for the reason. Only an administrator of the platform can resume it.",
    PromotionConflicts = 409 "promotion_conflicts" "Conflicting changes" "Both environments changed the same values since the last promotion. `total` is the number of conflicts; `conflicts` lists the first 100 with `key`, `pointer` and the values in `from` and `to`. Choose a `strategy`, or skip the values with `exclude`.",
    QuorumAtRisk = 409 "quorum_at_risk" "Quorum at risk" "After the removal of this member, too few voters would be reachable to form a majority. Nothing was removed. Repair the unreachable members first.",
    SchemaExists = 409 "schema_exists" "Schema already exists" "The project has a schema of this name. Create a new version of it instead.",
    SchemaInUse = 409 "schema_in_use" "Schema is in use" "Documents are bound to the schema (`bound_documents`) or other schemas refer to it (`used_by`). Remove the bindings or references first.",
    Taken = 409 "taken" "Already in use" "Another user has this email address or this identity at a provider, or the user has a second factor already. `field` says which.",
    UpgradeIncomplete = 409 "upgrade_incomplete" "Upgrade is not complete" "Members that run an older release would be unable to read the change, or the node to add runs an older release. Nothing was changed. Upgrade all members, then run `guardian cluster activate`.",
    SchemaVersionConflict = 412 "schema_version_conflict" "Schema version conflict" "The newest version of the schema is not the expected one. Read the schema again, merge your change and retry. `current_version` is the newest version.",
    VersionConflict = 412 "version_conflict" "Version conflict" "The config or environment does not have the expected version: it was changed, created or deleted in between. Read it again, merge your change and retry. `current_version` is its version.",
    SecretShownOnce = 409 "secret_shown_once" "Secret is shown only once" "An earlier request with this `Idempotency-Key` created the API key `id` or rotated its secret. Only the response to that request had the secret. If the secret is lost, rotate the key with a new `Idempotency-Key`.",
    HistoryPruned = 410 "history_pruned" "History was pruned" "The state of the config at the requested revision or time was pruned, or the revision was lost when the cluster was restored from a backup. `oldest_version` is the oldest retained version. After a purge of deleted configs, `min_revision` is the first revision at which all configs of `environment` are known. On a retry with an `Idempotency-Key`: the earlier request made the change, but its result was pruned or deleted later.",
    AuditCursorPruned = 410 "audit_cursor_pruned" "Audit cursor was pruned" "Records after the cursor were pruned before they were read. Continue with `after=start`, at the oldest retained record.",
    AuditCursorUnknown = 409 "audit_cursor_unknown" "Audit cursor is unknown" "The identity database was restored to a time before the cursor, or the cursor is from another cluster. Continue with an earlier cursor or `after=start`, and ignore the records whose `head` you have.",
    AuditStopped = 409 "audit_stopped" "Audit has stopped" "Another cluster has used the identity database, so the changes of this cluster do not reach the audit. The cluster keeps them meanwhile. Stop the other cluster, or give it another database. Then run `guardian audit resume`.",
    BodyTooLarge = 413 "body_too_large" "Body too large" "The body, or a line of an import, exceeds `limit_bytes`. Split the request.",
    DocumentTooLarge = 413 "document_too_large" "Document too large" "The document exceeds `limit_bytes`, counted without insignificant whitespace. Split the document.",
    SchemaTooLarge = 413 "schema_too_large" "Schema too large" "The schema exceeds `limit_bytes`, counted without insignificant whitespace. Split it and use references.",
    UriTooLong = 414 "uri_too_long" "URL too long" "The URL exceeds 8 KiB, or 16 KiB in the callback of an identity provider. Send fewer or shorter parameters.",
    UnsupportedMediaType = 415 "unsupported_media_type" "Unsupported media type" "The `Content-Type` is missing or not supported by the operation, or the body is compressed. `header` names the header.",
    BaseCycle = 422 "base_cycle" "Base of itself" "With this base, the environment would be its own base, directly or through other environments. Choose another base.",
    BaseRequired = 422 "base_required" "No base" "The modes `merge` and `hide` need an environment with a base. The base cannot be removed while a config of the environment uses either mode; `key` names such a config.",
    ChangeBreaksDocuments = 422 "change_breaks_documents" "Change breaks documents of other environments" "Documents in inheriting environments would violate their schemas. `total` is the number of these documents; `failures` lists the first ones that you may read, with their layers. Change the layers of those environments first, or change all layers in one transaction.",
    ConfigRepeated = 422 "config_repeated" "Config repeated in a transaction" "Each operation of a transaction must be on a different config. Merge the operations on the same config.",
    IdempotencyKeyReused = 422 "idempotency_key_reused" "Idempotency-Key reused" "The `Idempotency-Key` was used for a different request. Use a new key for each new request.",
    ImportRefused = 422 "import_refused" "Import refused" "Lines of the file were refused. `refused` lists the first 100, and `report` says what was imported. Correct the lines and import again.",
    InvalidBody = 422 "invalid_body" "Invalid member in the body" "A member of the body is missing, has the wrong type or breaks a rule. `field` names it.",
    InvalidSchema = 422 "invalid_schema" "Invalid schema" "The schema is not a valid JSON Schema, exceeds a limit, or refers to something that does not exist. `errors` lists the violations.",
    LayerModeRequired = 422 "layer_mode_required" "Mode required" "The config is inherited or merged. Set `mode` to `replace` or `merge`, so that the inheritance does not end by accident.",
    SegmentUnusable = 422 "segment_unusable" "Segment cannot be used" "A flag cannot get a copy of a segment: the segment does not exist in its environment, the segment or the rule is secret, or the flag would become too large.",
    SegmentInUse = 409 "segment_in_use" "Segment is in use" "A flag uses the segment, so it cannot be deleted, moved or unbound. An environment that inherits the rule of such a flag cannot override the segment. `guardian segment used-by` lists the flags.",
    MergeNeedsObject = 422 "merge_needs_object" "Only objects can be merged" "A merge patch must be an object and apply to an object. `environment` and `key` name the layer that breaks this rule. Write that layer with the mode `replace` instead.",
    NestingTooDeep = 422 "nesting_too_deep" "Nested too deep" "A document or schema may have at most `limit` levels of nesting.",
    PatchFailed = 422 "patch_failed" "Patch cannot be applied" "An operation of the patch failed, such as a `test` or a missing path. `operation` and `pointer` say where. Nothing was changed.",
    SchemaBreaksDocuments = 422 "schema_breaks_documents" "Documents violate the new schema version" "Documents that follow the schema violate the new version. `total` is the number of these documents, and `failures` lists the first ones. Fix the documents first, or create the version with the mode `ratchet`.",
    SchemaCheckTooExpensive = 422 "schema_check_too_expensive" "Validation too expensive" "Validating the document takes more than `limit` steps. Simplify the schema or split the document.",
    TooManyChanges = 422 "too_many_changes" "Too many changes" "The request would change more than `limit` configs, the most that one transaction can change: 2,000. Select fewer configs with a prefix, or change them in batches, which are not atomic together: `batch=true`, or `--batches`.",
    UnknownBase = 422 "unknown_base" "Base not found" "The project has no environment with the name in `base`. Create it first.",
    UnknownField = 422 "unknown_field" "Unknown member in the body" "The body has a member that the operation does not define. `field` names it. Unknown members are refused so that a misspelt one is not ignored.",
    UnknownSchema = 422 "unknown_schema" "Schema of the binding not found" "The schema or schema version to bind to does not exist. `schema` names it. Create it first.",
    ValidationFailed = 422 "validation_failed" "Document violates its schema" "The document violates the schema that it is bound to. `errors` lists where and why. Nothing was changed.",
    PreconditionRequired = 428 "precondition_required" "Precondition required" "The change needs a precondition, so that it does not overwrite the changes of others: `If-Match` with the version that was read, or `If-None-Match: *` for a config that must not exist. A write also accepts `overwrite=true`. `detail` says what the operation accepts.",
    RateLimited = 429 "rate_limited" "Rate limit exceeded" "Too many requests of this kind. The `RateLimit` headers show the limit. Wait for `Retry-After` seconds.",
    SchemaChecksBusy = 429 "schema_checks_busy" "Too many schema checks" "Too many schema checks of the project are waiting. Wait for `Retry-After` seconds and try again.",
    TooManyAttempts = 429 "too_many_attempts" "Too many failed attempts" "Too many attempts with a wrong password, code or token. Wait for `Retry-After` seconds.",
    HeadersTooLarge = 431 "headers_too_large" "Headers too large" "The headers exceed 16 KiB together. Send fewer or smaller headers, such as cookies.",
    Internal = 500 "internal" "Internal error" "The server failed in an unexpected way and logged the cause. A change may or may not have been made. Report the `instance`, which is the id of the request.",
    ProviderInvalid = 502 "provider_invalid" "Invalid response from the identity provider" "The response of the identity provider could not be verified. An operator should check the settings of the provider.",
    DiskFull = 507 "disk_full" "Disk full" "A node is low on disk space, and changes that need space are refused. Reads still work, and so do deletes while some space is left. An operator must free space.",
    Behind = 503 "behind" "Node is behind" "The node did not catch up in time to the revision in `min_revision` or in the page token. Try again, or use another node.",
    IdentityUnavailable = 503 "identity_unavailable" "Identity database unavailable" "The database of users and sessions is not available. Requests with API keys still work where no user data is needed. Try again.",
    MemberBehind = 503 "member_behind" "New member is behind" "The new member did not catch up with the log in time. It is a learner for now, and the leader makes it a voter once it has caught up. You do not need to repeat the request, but a retry is safe.",
    MemberUnreachable = 503 "member_unreachable" "Member unreachable" "The leader cannot reach the node at its peer address. Check that the node is running. Then check the address, the network and the certificates.",
    NoLeader = 503 "no_leader" "No leader" "The cluster has no leader at the moment, or the node cannot reach the leader. Nothing was changed. Try again. If the error persists, check that a majority of the members is running.",
    NoSuccessor = 503 "no_successor" "No member can take over" "No other member took over the leadership: there is no other voter, the target is unreachable or too far behind, or it was not elected in time. Check the members, then try again.",
    NotLive = 503 "not_live" "Process is not live" "The process failed its own check and should be restarted.",
    NotReady = 503 "not_ready" "Node is not ready" "The node should receive no traffic now. `checks` shows which check failed.",
    NotStarted = 503 "not_started" "Node is starting" "The node has not finished its start-up.",
    Overloaded = 503 "overloaded" "Node is overloaded" "The node or the caller has too many requests, connections, transfers or unread responses. Nothing was changed. Wait for `Retry-After` seconds, or use another node.",
    ProviderUnavailable = 503 "provider_unavailable" "Identity provider unavailable" "The identity provider does not answer. Try again.",
    ReadOnly = 503 "read_only" "Cluster is read-only" "An operator has made the cluster read-only for maintenance. Nothing was changed. Reads work. Try again later.",
    TooManyWatchers = 503 "too_many_watchers" "Too many watchers" "The node has reached its limit of watchers. Use another node.",
    Unavailable = 503 "unavailable" "Request timed out" "A read did not finish in time, or the operation is not available on this node. Nothing was changed. Try again.",
    OutcomeUnknown = 504 "outcome_unknown" "Outcome unknown" "The change may or may not have been made. Repeat the request with the same `Idempotency-Key`, or read the state before you try again.",
    SelfApproval = 403 "self_approval" "Another user must do this"
        "The author of a change request cannot approve it, and the actor of an emergency change cannot acknowledge its alert. For an API key, this includes every user who created or rotated the key. Ask another user.",
    NotApprover = 403 "not_approver" "The approval would not count"
        "Only users approve or acknowledge, never API keys. If a policy lists `approvers`, only their approvals count. If a rollout needs approvals, only an approver may advance it or end another's pause.",
    AlertNotFound = 404 "alert_not_found" "Alert not found"
        "The project has no alert with this id. Only the newest 1000 alerts are retained.",
    ChangeNotFound = 404 "change_not_found" "Change request not found"
        "The project has no change request with this id. A request that has ended is removed after 90 days, or earlier if the project needs the room.",
    EventNotFound = 404 "event_not_found" "Event not found"
        "The webhook covers no event with this id, or the event was pruned from the audit chain.",
    PolicyNotFound = 404 "policy_not_found" "No policy"
        "The environment is not protected.",
    WebhookNotFound = 404 "webhook_not_found" "Webhook not found"
        "The project has no webhook with this id.",
    ApprovalRequired = 409 "approval_required" "Approval required"
        "The change reaches the protected environment in `environment`, and lacks `approvals_needed` approvals. Nothing was changed. Repeat the request with `apply=when_ready` to make it a change request that starts once it is approved, or with `propose=true` (`--propose`) for one that somebody must apply. With `automatic`, it needs only stages and no approval.",
    ChangeClosed = 409 "change_closed" "Change request has ended"
        "The request was applied, aborted, rejected or withdrawn, or it has expired. `state` says which. Submit a new request.",
    ChangeNotDue = 409 "change_not_due" "Window has not begun"
        "The request may not be applied before `not_before`, or before the `change_request` that it follows. The cluster applies it then, if it is approved.",
    ChangeRepeated = 409 "change_repeated" "This change was stopped before"
        "The write sets all values of `change_request`, whose rollout Guardian or a person has aborted or undone. Correct a value. To make the change all the same, retry that request.",
    ChangeStale = 409 "change_stale" "Change request is stale"
        "Something that the request changes, or a layer or base near it, has changed since the submission. The approvers have not seen the result. Submit the change again with `replaces`. An undo gets this code if a config has changed since the request was applied.",
    DigestMismatch = 409 "digest_mismatch" "Approval of other content"
        "The digest is not that of this change request. Read the request again, review it, and send its `digest`.",
    Frozen = 409 "frozen" "Environment is frozen"
        "The change reaches `environment`, whose policy has a freeze that ends at `until`. Nothing was changed. Propose the change with `not_before` (`--at`), or make an emergency change.",
    RolloutInProgress = 409 "rollout_in_progress" "Rollout in progress"
        "The rollout of `change_request` locks its keys, and the bases and schemas that they depend on. Nothing was changed. Wait for its end or abort it. An emergency change aborts it.",
    RolloutState = 409 "rollout_state" "Rollout cannot take this step"
        "The request is not rolling, its stage is not manual, the bake time of the stage has not passed, or there is nothing to undo or retry. `detail` says which.",
    PlanTooLoose = 422 "plan_too_loose" "Plan is looser than the policy"
        "The plan is less careful than the `min_plan` in the policy of `environment`. Leave it out to get that plan.",
    ContractViolated = 422 "contract_violated" "A consumer cannot read the document"
        "The document of `key` in `environment` would break the contract of `consumer`. Nothing was changed. Correct the document, update the consumer first, or propose the change with `waive`.",
    RevealRequired = 409 "reveal_required" "The document has secrets"
        "The config `key` has secret values. Ask for their plaintext with `reveal=true`, or for their ciphertext with `reveal=false`.",
    SecretNotInherited = 403 "secret_not_inherited" "The base passes on no secrets"
        "The base of `environment` was set without `config:secret:read`. Set the same base again with that permission.",
    InvalidSecret = 422 "invalid_secret" "Invalid secret"
        "The value at `pointer` cannot be sealed or unsealed, or its ciphertext was changed or moved. Nothing was changed.",
    SecretsNotConfigured = 409 "secrets_not_configured" "No root key for secrets"
        "An operator must give every node a root key before a value can be sealed.",
    ClusterKeyMissing = 409 "cluster_key_missing" "The key of the second factor is missing"
        "The node cannot check the code, because it cannot decrypt the secret of the authenticator. Use a recovery code or a security key. An operator should run `guardian cluster keys`.",
    SecretKeyUnavailable = 503 "secret_key_unavailable" "The root key is not available"
        "This node lacks the root key of the project's secrets, or cannot reach it. Nothing was changed. Try another node.",
    NewerSecret = 409 "newer_secret" "A secret is newer than the version"
        "A rollback keeps a secret that was changed after its version. This one was changed together with other values, or is all that differs. Repeat the rollback with `secrets=keep` or `secrets=restore`.",
    SecretOmitted = 409 "secret_omitted" "The document omits a secret"
        "A write without an expected version lacks a secret of the config, which would be lost. Include its ciphertext or a new value, change the other values with a patch, or remove the secret by name.",
    UnsafeChange = 409 "unsafe_change" "The change has a hazard"
        "The change would lose something, leak something, or not do what it says. Nothing was changed. `detail` has the cause. Correct the change. If it is intended, repeat the request with the value of `allow` in the parameter `allow` (`--allow`).",
    SecretLost = 409 "secret_lost" "The secret is lost"
        "The key that sealed a value of the config was given up. Write all secrets of the config again, in one change.",
    SeedChangeRefused = 409 "seed_change_refused" "The seeds cannot be changed safely"
        "The members do not all report the same current root key, an earlier rotation has retired that key, or the seed to discard is not lost. Nothing was changed. Members notice a new key within seconds.",
    ContractNotFound = 404 "contract_not_found" "Contract not found"
        "The config has no contract of this consumer.",
    InstanceNotFound = 404 "instance_not_found" "Instance not found"
        "No instance with this id has reported in the environment.",
    JoinTokenNotFound = 404 "join_token_not_found" "Join token not found"
        "The project has no join token with this id. A token that is spent or expired is removed once it has no enrolled instances.",
    JoinTokenSpent = 409 "join_token_spent" "Join token is spent"
        "All uses of the join token went to other keys, and an alert is open. If you did not expect that, somebody else may have the token: check its enrolled instances. Create a new token.",
    InstanceEnrolled = 409 "instance_enrolled" "Instance is already enrolled"
        "An instance with this id is enrolled in the project, with another key or by another join token. Deregister it, or choose another id.",
    TrustRuleNotFound = 404 "trust_rule_not_found" "Trust rule not found"
        "The project has no trust rule of this name.",
    TrustRuleExists = 409 "trust_rule_exists" "Trust rule already exists"
        "The project has a trust rule of this name. Delete it first, or choose another name.",
    EnrolmentUnavailable = 409 "enrolment_unavailable" "Enrolment is not set up"
        "The node lacks the secrets of its cluster, or does not issue client certificates. `detail` names the setting that an operator must change.",
    AddressNotAllowed = 422 "address_not_allowed" "Address not allowed"
        "The URL leads to an address that is not public. An operator can allow it with the setting `egress.allow`.",
    ScheduleConflict = 409 "schedule_conflict" "Conflict with a scheduled request"
        "The change cannot be a further step of the requests that are scheduled for its configs. `change_request` names the request in its way, and `detail` says what to do.",
    AlreadyExists = 412 "already_exists" "Name already in use"
        "The request has `If-None-Match: *`, and an organisation, a group or a role of this name exists. Choose another name, or change the existing one. After a retry, the first attempt may have created it.",
    ConfirmationRequired = 409 "confirmation_required" "Confirmation required"
        "An assistant has proposed this change request. It cannot be approved or applied. A user confirms it with `guardian change confirm` or in the console, which makes it that user's own request.",
}

/// The delay before a retry of a request that may succeed later, in seconds.
const RETRY_AFTER_SECONDS: u64 = 1;

impl Code {
    /// Seconds to wait before a retry; `None` if a retry does not help.
    pub fn retry_after(self) -> Option<u64> {
        (matches!(self, Self::Contended | Self::RateLimited | Self::SchemaChecksBusy | Self::TooManyAttempts)
            || self.status() == 503)
            .then_some(RETRY_AFTER_SECONDS)
    }
}

/// The `code` of a problem: a code that this version knows, or the text of an unknown code.
#[derive(Clone, Debug, Eq, PartialEq)]
pub enum ProblemCode {
    /// A code that this version knows.
    Known(Code),
    /// A code of a newer server.
    Unknown(String),
}

impl ProblemCode {
    /// The text.
    pub fn as_str(&self) -> &str {
        match self {
            Self::Known(code) => code.as_str(),
            Self::Unknown(text) => text,
        }
    }
}

impl Serialize for ProblemCode {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(self.as_str())
    }
}

impl<'de> Deserialize<'de> for ProblemCode {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = Cow::<str>::deserialize(deserializer)?;
        Ok(Code::parse(&text).map_or_else(|| Self::Unknown(text.into_owned()), Self::Known))
    }
}

/// The error reference `docs/errors.md`, generated from the codes.
pub fn errors_markdown() -> String {
    let mut text = String::from(
        "# Errors\n\nEvery refusal is a problem document (RFC 9457) with a stable `code`. The path in its `type`, \
         `/problems/<code>`, returns\nthe text below. Generated from `crates/api/src/code.rs`: `UPDATE=1 \
         scripts/test -p guardian-api`.\n",
    );
    for code in Code::ALL {
        let retry = if code.retry_after().is_some() { " Has `Retry-After`." } else { "" };
        let name = code.as_str();
        let status = code.status();
        let paragraph =
            format!("\n## {name}\n\n**{status} {}.**{retry} {}\n", code.title(), code.explanation());
        text.push_str(&paragraph);
    }
    text
}
