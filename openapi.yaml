openapi: 3.1.0
info:
  title: Guardian
  description: |-
    A distributed, strongly consistent config service.

    Every error response is a problem document (RFC 9457, `application/problem+json`) with a stable `code`. Undocumented query parameters and body members are refused. Limits: 8 KiB for a URL, 16 KiB for headers, 2 MiB for a body. Lists and exports support gzip and zstd. A single config is never compressed, because its `ETag` identifies exact bytes.

    Every response has the header `X-Request-ID`. Responses below `/api/` may have `RateLimit`,
    `RateLimit-Policy` and `traceresponse`.
    Responses with `Guardian-Revision` have `Guardian-Cluster-Id`. Reads with a revision have
    `Guardian-Consistency`; stale reads add `Guardian-Stale-For-Ms`, and reads with candidates add
    `Guardian-Change-Requests`. Changes may have
    `Guardian-Dry-Run`, `Guardian-Warning`, `Guardian-Warning-Codes` and `Idempotent-Replayed`.

    The response `default` stands for every refusal. It lists the codes of the operation by status.
    `/problems/<code>` explains a code. General codes are listed only here:

    - every operation: `unknown_parameter`, `invalid_precondition`, `conflicting_credentials`, `invalid_host`, `not_acceptable`, `unauthenticated`, `forbidden`, `network_not_allowed`, `csrf_failed`, `second_factor_required`, `uri_too_long`, `headers_too_large`, `rate_limited`, `internal`, `no_leader`, `overloaded`, `invalid_parameter`, `behind`, `unavailable`
    - operations on users, sessions and the audit: `invalid_parameter`, `outcome_unknown`, `unavailable`, `behind`, `identity_unavailable`, `too_many_attempts`
    - operations with parameters in the path: `invalid_name`
    - operations with the parameter `project`: `project_not_found`
    - operations with the parameter `environment`: `environment_not_found`
    - operations with the parameter `page_token`: `invalid_page_token`
    - operations with the header `Idempotency-Key`: `invalid_parameter`, `invalid_idempotency_key`, `idempotency_key_reused`, `disk_full`, `read_only`, `project_suspended`, `upgrade_incomplete`, `outcome_unknown`
    - operations with a body: `invalid_json`, `request_timeout`, `body_too_large`, `unsupported_media_type`, `invalid_body`, `unknown_field`, `nesting_too_deep`
  license: {name: Apache-2.0, identifier: Apache-2.0}
  version: 0.6.0
servers: [{url: /, description: The node that serves this document}]
paths:
  /.well-known/jwks.json:
    get:
      tags: [auth]
      summary: Read the public keys of access tokens
      description: A JWK set (RFC 7517), for services that verify access tokens themselves.
      operationId: jwks
      responses:
        '200':
          description: The JWK set
          content:
            application/json:
              schema: {}
              example:
                keys:
                - alg: EdDSA
                  crv: Ed25519
                  kid: kPrK_qmxVWaY
                  kty: OKP
                  use: sig
                  x: 11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo
        default: {$ref: '#/components/responses/Refusal'}
      security: []
  /api/v1/access:
    get:
      tags: [users]
      summary: List who may do what
      description: |-
        The grants of users, API keys, join tokens and trust rules that reach a project, an environment or a config, also
        through bases. Without `project`: the grants on the platform or, with `principal`, all its grants. Grants that the
        caller may not read are counted in `withheld`.
      operationId: list_access
      parameters:
      - $ref: '#/components/parameters/ProjectQuery'
      - $ref: '#/components/parameters/EnvironmentQuery'
      - $ref: '#/components/parameters/SingleKeyQuery'
      - name: permission
        in: query
        description: Only this permission.
        schema: {type: string, maxLength: 64}
        example: config:document:write
      - name: principal
        in: query
        description: 'Only this principal: `user:<id>` or `api-key:<id>`.'
        schema: {type: string, maxLength: 128, pattern: '^(user|api-key):[a-z0-9_-]+$'}
      responses:
        '200':
          description: The grants
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessReport'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 404 `user_not_found`, `api_key_not_found`; 422 `invalid_body`
  /api/v1/activity:
    get:
      tags: [configs]
      summary: List the activity of all projects
      description: |-
        The activity of every project in which the caller may read documents, the newest change first. `environment` selects
        the environment of that name in each project that has one. A page may be short or empty although more follow.
      operationId: list_feed
      parameters:
      - $ref: '#/components/parameters/EnvironmentQuery'
        description: Only the changes of this environment, and those of its bases that reached it.
      - $ref: '#/components/parameters/SinglePrefixQuery'
      - $ref: '#/components/parameters/AuthorQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      - $ref: '#/components/parameters/IncludeValuesQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of changes
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/FeedItemList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/alerts:
    get:
      tags: [changes]
      summary: List the alerts of all projects
      description: The alerts that the caller may read, sorted by project, and the newest first within each.
      operationId: list_all_alerts
      parameters:
      - $ref: '#/components/parameters/AlertStateQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of alerts
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ProjectAlertItemList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/api-keys:
    get:
      tags: [api-keys]
      summary: List platform API keys
      description: Sorted by id, without secrets.
      operationId: list_platform_api_keys
      parameters:
      - $ref: '#/components/parameters/CreatedByQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ApiKeyListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [api-keys]
      summary: Create a platform API key
      description: |-
        Its permissions apply to the platform and to every project. One that cannot apply with the given `environments` or
        `key_prefixes` is refused. Only this response contains the secret, as `key`.
      operationId: create_platform_api_key
      parameters:
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/NewPlatformApiKey'}}}
        required: true
      responses:
        '201': {$ref: '#/components/responses/CreatedApiKeyResultCreated'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 403 `grant_exceeds_own`, `quota_exceeded`; 409 `api_key_exists`, `secret_shown_once`
  /api/v1/api-keys/{platform_key}:
    get:
      tags: [api-keys]
      summary: Read a platform API key
      description: Without its secret. The first administrator key has the id `admin`.
      operationId: get_platform_api_key
      parameters:
      - $ref: '#/components/parameters/PlatformKeyPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ApiKeyResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `api_key_not_found`'}
    delete:
      tags: [api-keys]
      summary: Revoke a platform API key
      description: Cannot be undone. The last key that has every permission and no limit can only be rotated.
      operationId: revoke_platform_api_key
      parameters:
      - $ref: '#/components/parameters/PlatformKeyPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/KeyLeftoversResultResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`; 409 `last_administrator`
  /api/v1/api-keys/{platform_key}/permissions:
    post:
      tags: [api-keys]
      summary: Add permissions to a platform API key
      description: The caller must have all permissions that the key will have.
      operationId: add_platform_api_key_permissions
      parameters:
      - $ref: '#/components/parameters/PlatformKeyPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ApiKeyGrant'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: The API key has the permissions}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`
  /api/v1/api-keys/{platform_key}/rotate:
    post:
      tags: [api-keys]
      summary: Rotate the secret of a platform API key
      description: As for the API key of a project. After a leak, set `overlap_seconds` to 0.
      operationId: rotate_platform_api_key
      parameters:
      - $ref: '#/components/parameters/PlatformKeyPath'
      - $ref: '#/components/parameters/OverlapSecondsQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/CreatedApiKeyResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`; 409 `secret_shown_once`
  /api/v1/audit:
    get:
      tags: [audit]
      summary: Search the audit
      description: |-
        Newest first. With `Accept: application/x-ndjson` or `text/csv` the response is a file with every matching
        record, at most 100,000. In CSV, cells that a spreadsheet would read as a formula begin with an apostrophe.
      operationId: search_audit
      parameters:
      - $ref: '#/components/parameters/ActorQuery'
      - $ref: '#/components/parameters/ActionQuery'
      - $ref: '#/components/parameters/ResourceQuery'
      - $ref: '#/components/parameters/OutcomeQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200': {$ref: '#/components/responses/AuditRecordListResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`; 422 `invalid_body`'}
  /api/v1/audit/events:
    get:
      tags: [audit]
      summary: Read the audit forwards
      description: |-
        Oldest first, without gaps or repetitions. One request examines at most 1000 records, and returns those that
        match. Store `cursor`, and repeat while `has_more` is true, even after an empty page. If a cursor is refused
        after a pruning or a restore, continue with `after=start`, and skip the records whose `head` you have.
      operationId: list_audit_events
      parameters:
      - $ref: '#/components/parameters/AfterQuery'
      - $ref: '#/components/parameters/ActorQuery'
      - $ref: '#/components/parameters/ActionQuery'
      - $ref: '#/components/parameters/ResourceQuery'
      - $ref: '#/components/parameters/OutcomeQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      responses:
        '200': {$ref: '#/components/responses/AuditEventsResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `user_not_found`; 409 `audit_cursor_unknown`; 410 `audit_cursor_pruned`; 422 `invalid_body`
  /api/v1/audit/resume:
    post:
      tags: [audit]
      summary: Resume a stopped audit
      description: |-
        The audit stops if another cluster has used the identity database. It continues after the last change that it has
        of this cluster. The roles in projects and environments that this cluster lacks are removed. Refused while the other
        cluster runs.
      operationId: resume_audit
      responses:
        '200':
          description: The result
          content: {application/json: {schema: {$ref: '#/components/schemas/AuditResumption'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `audit_stopped`'}
  /api/v1/audit/verification:
    get:
      tags: [audit]
      summary: Verify the hash chain of the audit
      description: |-
        Starts at the oldest record. The `head` of each record is a hash of the record and the previous `head`. If the
        chain is intact but the audit has stopped, the response is `audit_stopped`.
      operationId: verify_audit
      responses:
        '200':
          description: The result
          content: {application/json: {schema: {$ref: '#/components/schemas/AuditVerification'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `audit_stopped`'}
  /api/v1/auth/actions:
    get:
      tags: [auth]
      summary: List the allowed actions
      description: |-
        Every permission, and whether the caller has it on a resource, with the reason if not. A permission on a larger
        part is checked against that part, such as `config:schema:write` against the project of a config. The resource need
        not exist.
      operationId: list_actions
      parameters:
      - $ref: '#/components/parameters/ProjectQuery'
      - $ref: '#/components/parameters/EnvironmentQuery'
      - $ref: '#/components/parameters/SingleKeyQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The permissions
          content: {application/json: {schema: {$ref: '#/components/schemas/ActionItemList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/auth/bootstrap:
    post:
      tags: [auth]
      summary: Create the first administrator
      description: Needs the bootstrap token. Works only while there are no users.
      operationId: bootstrap
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Bootstrap'}}}, required: true}
      responses:
        '201': {$ref: '#/components/responses/UserCreated'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 401 `sign_in_failed`; 403 `registration_closed`; 409 `taken`, `contended`
      security: []
  /api/v1/auth/codes:
    post:
      tags: [auth]
      summary: Create a sign-in code
      description: |-
        For a program that cannot use a security key. The caller must have signed in within ten minutes, and not with a
        code. The code works once, for ten minutes, while the caller's session is open. It replaces the user's previous code.
      operationId: create_sign_in_code
      responses:
        '201': {description: The code, content: {application/json: {schema: {$ref: '#/components/schemas/SignInCode'}}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/auth/codes/login:
    post:
      tags: [auth]
      summary: Sign in with a code
      operationId: login_with_code
      parameters: [{$ref: '#/components/parameters/ModeQuery'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/CodeLogin'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/SignInResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '401 `sign_in_failed`; 403 `user_locked`'}
      security: []
  /api/v1/auth/enrol:
    post:
      tags: [auth]
      summary: Enrol an instance
      description: |-
        Spends a use of a join token on a public key. A retry with the same id and key gets the same response. Another key
        raises an alert if the token is spent, or if the token has enrolled this id.
      operationId: enrol_instance
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Enrol'}}}, required: true}
      responses:
        '200':
          description: The enrolment
          content: {application/json: {schema: {$ref: '#/components/schemas/EnrolledInstance'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 403 `quota_exceeded`; 409 `enrolment_unavailable`, `join_token_spent`, `instance_enrolled`, `project_suspended`; 503 `read_only`; 507 `disk_full`
      security: []
  /api/v1/auth/exchange:
    post:
      tags: [auth]
      summary: Exchange the token of a pod or a CI job
      description: A JWT that satisfies the trust rule gets a token for 15 minutes, with the rule's permissions.
      operationId: exchange_token
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/TokenExchange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ShortLivedTokenResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 409 `enrolment_unavailable`; 503 `provider_unavailable`
      security: []
  /api/v1/auth/instance-certificate:
    post:
      tags: [auth]
      summary: Get a client certificate for an enrolled instance
      description: The certificate is for the enrolled key and lasts 24 hours. Needs the setting `http.tls.instance_certificates`.
      operationId: create_instance_certificate
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/InstanceAssertion'}}}
        required: true
      responses:
        '200':
          description: The certificate
          content: {application/json: {schema: {$ref: '#/components/schemas/InstanceCertificate'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `enrolment_unavailable`'}
      security: []
  /api/v1/auth/instance-token:
    post:
      tags: [auth]
      summary: Get a token for an enrolled instance
      description: The token lasts 15 minutes, on every node. Needs neither a leader nor the identity database.
      operationId: create_instance_token
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/InstanceAssertion'}}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/ShortLivedTokenResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '409 `enrolment_unavailable`'}
      security: []
  /api/v1/auth/login:
    post:
      tags: [auth]
      summary: Sign in
      description: |-
        An unknown user, a wrong password and a deactivated account have the same response. A user with a second
        factor receives a challenge.
      operationId: login
      parameters: [{$ref: '#/components/parameters/ModeQuery'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Login'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/SignInResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 401 `sign_in_failed`; 403 `user_locked`
      security: []
  /api/v1/auth/logout:
    post:
      tags: [auth]
      summary: Sign out
      description: |-
        Revokes the caller's session, immediately and on every node. If a browser's access token has expired, its refresh
        cookie identifies the session. The cookies are removed in any case.
      operationId: logout
      responses:
        '204': {$ref: '#/components/responses/NoContent'}
        default: {$ref: '#/components/responses/Refusal', description: '401 `session_over`'}
  /api/v1/auth/me:
    get:
      tags: [auth]
      summary: Read the caller
      description: The user with their grants, or the API key with its permissions, scope and expiry.
      operationId: me
      responses:
        '200':
          description: The user or the API key
          content: {application/json: {schema: {$ref: '#/components/schemas/Caller'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
  /api/v1/auth/password:
    post:
      tags: [auth]
      summary: Change the caller's password
      description: Revokes all other sessions of the user. The current session must be refreshed.
      operationId: change_password
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Password'}}}, required: true}
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The password is changed}
        default: {$ref: '#/components/responses/Refusal', description: '401 `sign_in_failed`'}
  /api/v1/auth/password/reset:
    post:
      tags: [auth]
      summary: Set a password with a reset token
      description: An administrator issues the token; it works once. Revokes all sessions of the user.
      operationId: reset_password
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PasswordReset'}}}, required: true}
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The password is set}
        default: {$ref: '#/components/responses/Refusal', description: '401 `sign_in_failed`, `session_over`'}
      security: []
  /api/v1/auth/personal-data:
    get:
      tags: [auth]
      summary: Export the caller's personal data
      description: Only `audit` differs between the pages.
      operationId: export_own_data
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200': {$ref: '#/components/responses/PersonalDataResponse'}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/auth/providers:
    get:
      tags: [auth]
      summary: List identity providers
      operationId: list_providers
      responses:
        '200':
          description: The identity providers
          content: {application/json: {schema: {$ref: '#/components/schemas/ProviderList'}}}
        default: {$ref: '#/components/responses/Refusal'}
      security: []
  /api/v1/auth/providers/{provider}/begin:
    post:
      tags: [auth]
      summary: Start a sign-in at an identity provider
      description: Sets a cookie that the callback needs, and returns the URL for the browser.
      operationId: begin_provider_sign_in
      parameters:
      - $ref: '#/components/parameters/ProviderPath'
      - $ref: '#/components/parameters/ModeQuery'
      - name: redirect
        in: query
        description: |-
          `console`: the callback redirects to the web console, with the session in cookies. A challenge or a refusal is in
          the fragment of the URL.
        schema: {type: string, pattern: '^console$'}
        example: console
      responses:
        '200':
          description: The URL for the browser
          content: {application/json: {schema: {$ref: '#/components/schemas/ProviderRedirect'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `provider_not_found`; 502 `provider_invalid`; 503 `provider_unavailable`
      security: []
  /api/v1/auth/providers/{provider}/callback:
    get:
      tags: [auth]
      summary: Finish a sign-in at an identity provider
      description: The identity provider redirects the browser here. After `redirect=console`, the response is a redirect to the console.
      operationId: finish_provider_sign_in
      parameters:
      - $ref: '#/components/parameters/ProviderPath'
      - {name: code, in: query, description: The authorization code., schema: {type: string, maxLength: 8192}}
      - name: state
        in: query
        description: The `state` of the authorization request.
        schema: {type: string, maxLength: 2048}
      - name: error
        in: query
        description: The error code, if there is no authorization code.
        schema: {type: string, maxLength: 2048}
      responses:
        '200': {$ref: '#/components/responses/SignInResultResponse'}
        '303': {$ref: '#/components/responses/NoContent', description: The redirect to the console}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `provider_refused`, `sign_in_failed`; 403 `registration_closed`, `user_locked`; 404 `provider_not_found`; 409 `taken`, `project_suspended`; 502 `provider_invalid`; 503 `provider_unavailable`
      security: []
  /api/v1/auth/refresh:
    post:
      tags: [auth]
      summary: Refresh a session
      description: |-
        A refresh token works once. Reusing it revokes the session, unless the same client retries within 10 seconds: that
        retry gets the same response. A browser sends an empty object and its cookie.
      operationId: refresh
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Refresh'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/SignInResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '401 `session_over`'}
      security: []
  /api/v1/auth/register:
    post:
      tags: [auth]
      summary: Register an account
      description: Needs an invitation, unless registration is open.
      operationId: register
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Register'}}}, required: true}
      responses:
        '201': {$ref: '#/components/responses/UserCreated'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 403 `registration_closed`, `quota_exceeded`; 404 `invitation_not_found`; 409 `project_suspended`, `taken`
      security: []
  /api/v1/auth/second-factor:
    post:
      tags: [auth]
      summary: Complete a sign-in with the second factor
      operationId: verify_second_factor
      parameters: [{$ref: '#/components/parameters/ModeQuery'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/SecondFactor'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/SignInResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `second_factor_failed`; 403 `user_locked`; 409 `cluster_key_missing`
      security: []
  /api/v1/auth/second-factor/confirmation:
    post:
      tags: [auth]
      summary: Confirm a second factor
      description: |-
        Proves that the device has the secret. From then on, sign-ins need the second factor. Revokes all other
        sessions of the user.
      operationId: confirm_second_factor
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/SecondFactorCode'}}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/RecoveryCodesResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `second_factor_failed`, `sign_in_failed`; 404 `second_factor_not_found`; 409 `taken`
  /api/v1/auth/second-factor/enrolment:
    post:
      tags: [auth]
      summary: Start the enrolment of a second factor
      description: Only this response contains the secret.
      operationId: enrol_second_factor
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/EnrolmentRequest'}}}
        required: true
      responses:
        '201':
          description: The secret for the device
          content: {application/json: {schema: {$ref: '#/components/schemas/Enrolment'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `taken`'}
  /api/v1/auth/second-factor/key:
    post:
      tags: [auth]
      summary: Complete a sign-in with a security key
      operationId: verify_security_key
      parameters: [{$ref: '#/components/parameters/ModeQuery'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/KeyResponse'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/SignInResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '401 `second_factor_failed`; 403 `user_locked`'}
      security: []
  /api/v1/auth/second-factor/key-options:
    post:
      tags: [auth]
      summary: Get the challenge for a security key
      description: Between the two steps of a sign-in. Each challenge allows one response, and replaces the user's previous one.
      operationId: challenge_security_key
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/KeyChallengeRequest'}}}
        required: true
      responses:
        '200':
          description: The ways to complete the sign-in
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyChallenge'}}}
        default: {$ref: '#/components/responses/Refusal', description: '401 `second_factor_failed`; 403 `user_locked`'}
      security: []
  /api/v1/auth/second-factor/recovery-codes:
    post:
      tags: [auth]
      summary: Replace the recovery codes
      description: The previous codes become invalid.
      operationId: replace_recovery_codes
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PasswordProof'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/RecoveryCodesResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `second_factor_failed`, `sign_in_failed`; 404 `second_factor_not_found`; 409 `taken`
  /api/v1/auth/second-factor/removal:
    post:
      tags: [auth]
      summary: Remove the caller's second factor
      operationId: remove_second_factor
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PasswordProof'}}}, required: true}
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `second_factor_failed`, `sign_in_failed`; 404 `second_factor_not_found`; 409 `taken`
  /api/v1/auth/security-keys:
    get:
      tags: [auth]
      summary: List the caller's security keys
      operationId: list_security_keys
      responses:
        '200':
          description: The forms of the second factor
          content: {application/json: {schema: {$ref: '#/components/schemas/SecondFactors'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [auth]
      summary: Add a security key
      description: From then on, sign-ins need the second factor. The first second factor revokes all other sessions of the user.
      operationId: add_security_key
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/NewSecurityKey'}}}
        required: true
      responses:
        '201':
          description: The security key
          content: {application/json: {schema: {$ref: '#/components/schemas/AddedSecurityKey'}}}
        default: {$ref: '#/components/responses/Refusal', description: '400 `invalid_name`; 409 `taken`'}
  /api/v1/auth/security-keys/options:
    post:
      tags: [auth]
      summary: Start the registration of a security key
      description: The same session must finish it within ten minutes. Needs `http.public_url` with a host name.
      operationId: begin_security_key
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/EnrolmentRequest'}}}
        required: true
      responses:
        '200':
          description: The options for the browser
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyOptions'}}}
        default: {$ref: '#/components/responses/Refusal', description: '401 `sign_in_failed`'}
  /api/v1/auth/security-keys/{security_key}/removal:
    post:
      tags: [auth]
      summary: Remove a security key
      description: The only form of a second factor is not removed; remove the second factor instead.
      operationId: remove_security_key
      parameters:
      - name: security_key
        in: path
        description: The key's id.
        required: true
        schema: {type: string, maxLength: 64, pattern: '^[0-9a-f]{64}$'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/EnrolmentRequest'}}}
        required: true
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 401 `sign_in_failed`; 404 `second_factor_not_found`
  /api/v1/auth/sessions:
    get:
      tags: [auth]
      summary: List the caller's sessions
      description: Newest first.
      operationId: list_own_sessions
      responses:
        '200': {$ref: '#/components/responses/SessionListResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
    delete:
      tags: [auth]
      summary: Revoke all sessions of the caller
      description: Every node refuses previously issued access tokens.
      operationId: revoke_own_sessions
      parameters:
      - name: except_current
        in: query
        description: '`true`: keep the current session. Its access token becomes invalid, so refresh the session.'
        schema: {type: boolean}
        example: true
      responses:
        '200': {$ref: '#/components/responses/RevokedSessionsResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '400 `invalid_name`; 404 `session_not_found`'}
  /api/v1/auth/sessions/{session}:
    delete:
      tags: [auth]
      summary: Revoke one session of the caller
      operationId: revoke_own_session
      parameters: [{$ref: '#/components/parameters/SessionPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The session is revoked}
        default: {$ref: '#/components/responses/Refusal', description: '404 `session_not_found`'}
  /api/v1/changes:
    get:
      tags: [changes]
      summary: List the change requests that wait for the caller
      description: |-
        The open requests of all projects that lack an approval which the calling user can give, or those that `select` names;
        at most 200, on one page.
      operationId: list_inbox
      parameters:
      - name: select
        in: query
        description: |-
          `to_approve` is the default. `to_apply`: the caller's own requests that can be applied now and do not start by themselves.
          `stopped`: the caller's own requests of the last week that were rejected or are stale, and were not repeated.
          `rolling`: the running rollouts that the caller may read. `to_confirm`: the proposals of the caller's assistants.
        schema: {type: string}
        example: to_apply
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster:
    get:
      tags: [cluster]
      summary: Read the state of the cluster
      description: The state as the answering node sees it. Works without a leader. Ids are strings, because they may exceed 2^53.
      operationId: get_cluster
      responses:
        '200':
          description: The cluster
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Cluster'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/activation:
    post:
      tags: [cluster]
      summary: Activate the newest format version
      description: |-
        Activates the newest format version of this node. All members must be up and support it. Afterwards, no member can
        return to a release without this version. The leader also activates it automatically after an upgrade
        (`upgrade.activate_after_minutes`).
      operationId: activate_version
      responses:
        '200':
          description: The active version
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ActiveVersion'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 409 `project_suspended`, `upgrade_incomplete`; 422 `idempotency_key_reused`; 503 `read_only`, `member_unreachable`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/audit-retention:
    get:
      tags: [cluster]
      summary: Read the retention of the audit chain
      description: Every member and every backup holds the audit chain, with one entry for each revision.
      operationId: get_audit_retention
      responses:
        '200':
          description: The retention
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/AuditRetention'}}}
        default: {$ref: '#/components/responses/Refusal'}
    put:
      tags: [cluster]
      summary: Set the retention of the audit chain
      description: |-
        Older entries are pruned permanently, once the identity database has them. The searchable records in that database
        have their own retention (`identity.audit_kept_days`).
      operationId: set_audit_retention
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/AuditRetentionChange'}}}
        required: true
      responses:
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Set}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 409 `project_suspended`, `upgrade_incomplete`; 422 `idempotency_key_reused`; 503 `read_only`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/backup:
    get:
      tags: [cluster]
      summary: Back up the cluster
      description: |-
        A file for `guardian restore`: all projects with their history, API keys and the audit chain at one revision. Users
        are in the identity database, which has its own backups. Requires the permissions to read members, documents,
        schemas, API keys and audit records on the whole platform. `consistency=stale` works without a leader.
      operationId: backup_cluster
      parameters:
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The file
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/octet-stream: {schema: {type: string, format: binary}}}
        default: {$ref: '#/components/responses/Refusal', description: '507 `disk_full`'}
  /api/v1/cluster/diagnostics:
    get:
      tags: [cluster]
      summary: Read the diagnostics of this node
      description: 'For support: the settings without secrets, and the newest lines of the log. Works without a leader.'
      operationId: get_diagnostics
      responses:
        '200':
          description: The diagnostics
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Diagnostics'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/jobs:
    get:
      tags: [cluster]
      summary: List the background jobs
      description: |-
        The jobs of every member that responds within a second. Works without a leader. A job that is turned off is not
        listed.
      operationId: list_jobs
      responses:
        '200':
          description: The jobs
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/JobList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/keys:
    get:
      tags: [cluster]
      summary: Read the keys of the members
      description: |-
        Each key with its age, the members that have it, what still needs it, and the next step of its rotation. Works
        without a leader and without the identity database, and says what it could not count.
      operationId: get_cluster_keys
      responses:
        '200':
          description: The keys
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyOverview'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/leadership-transfer:
    post:
      tags: [cluster]
      summary: Transfer the leadership
      description: The target must be a voter that is reachable and has caught up. Writes pause for a moment.
      operationId: transfer_leadership
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Transfer'}}}, required: true}
      responses:
        '200':
          description: The new leader
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Leader'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 404 `member_not_found`; 409 `project_suspended`, `upgrade_incomplete`, `contended`; 422 `idempotency_key_reused`; 503 `read_only`, `no_successor`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/limited-principals:
    get:
      tags: [cluster]
      summary: List the principals that are limited most
      description: Counts the requests that all members have refused at a rate limit, or at a limit of the node. Works without a leader.
      operationId: list_limited_principals
      responses:
        '200':
          description: The principals
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/LimitedList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/log-filter:
    get:
      tags: [cluster]
      summary: Read the log filter of this node
      description: Applies to the answering node only.
      operationId: get_log_filter
      responses:
        '200': {$ref: '#/components/responses/LogFilterResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    put:
      tags: [cluster]
      summary: Set the log filter of this node
      description: Applies to the answering node only, until it stops or reloads its settings (SIGHUP). Works without a leader.
      operationId: set_log_filter
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/LogFilter'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/LogFilterResponse', description: The new filter}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/members:
    get:
      tags: [cluster]
      summary: List the members of the cluster
      description: The members as the answering node sees them, sorted by id. The list always has one page.
      operationId: list_members
      responses:
        '200':
          description: The members
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/MemberList'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [cluster]
      summary: Add a member to the cluster
      description: |-
        The new node must be running, with `cluster.join` and an empty data folder. It catches up as a learner, then becomes
        a voter unless `learner` is true. The response waits for these steps. After 503 `member_behind`, the leader finishes
        the addition itself. A retry is always safe. The id of a removed member cannot be used again.
      operationId: add_member
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewMember'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/MemberResponse'}
        '201':
          description: The new member
          headers:
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Member'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 403 `quota_exceeded`; 404 `member_not_found`; 409 `project_suspended`, `upgrade_incomplete`, `contended`, `member_exists`, `member_not_joining`, `member_removed`, `last_voter`, `quorum_at_risk`; 422 `idempotency_key_reused`; 503 `read_only`, `member_behind`, `member_unreachable`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/members/{member}:
    delete:
      tags: [cluster]
      summary: Remove a member from the cluster
      description: |-
        The id can never be used again. If the member is the leader, it transfers the leadership first. Refused if the
        member is the last voter, or if the other reachable voters are no majority.
      operationId: remove_member
      parameters: [{$ref: '#/components/parameters/MemberPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Removed}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 403 `quota_exceeded`; 404 `member_not_found`; 409 `project_suspended`, `upgrade_incomplete`, `contended`, `last_voter`, `quorum_at_risk`; 422 `idempotency_key_reused`; 503 `read_only`; 504 `outcome_unknown`; 507 `disk_full`
    patch:
      tags: [cluster]
      summary: Change the addresses of a member
      description: |-
        The member must already run at the new address (`peer.listen` in its settings) and be reachable by the
        leader. Addresses that are left out do not change.
      operationId: update_member
      parameters: [{$ref: '#/components/parameters/MemberPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MemberChange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/MemberResponse', description: The member}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 404 `member_not_found`; 409 `project_suspended`, `upgrade_incomplete`, `contended`, `member_exists`, `member_not_joining`, `member_removed`; 422 `idempotency_key_reused`; 503 `read_only`, `member_unreachable`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/read-only:
    put:
      tags: [cluster]
      summary: Make the cluster read-only, or writable again
      description: |-
        For maintenance. A read-only cluster refuses changes with 503 `read_only`, except pruning, membership changes, and
        revoking API keys or user rights.
      operationId: set_read_only
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/ReadOnlyChange'}}}
        required: true
      responses:
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Set}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 409 `project_suspended`, `upgrade_incomplete`; 422 `idempotency_key_reused`; 503 `read_only`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/secret-key:
    get:
      tags: [cluster]
      summary: Read the state of the keys for secret values
      description: |-
        The seeds on the answering node, and the root keys of every member that responds within a second. Works without a
        leader.
      operationId: get_secret_key
      responses:
        '200':
          description: The state
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecretKey'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/cluster/secret-key/discard:
    post:
      tags: [cluster]
      summary: Discard a lost seed
      description: |-
        Gives a project a new seed after its root key was lost. Its secret values can never be read again, and must be
        written anew. Refused while a member can open the seed.
      operationId: discard_seed
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/DiscardSeed'}}}, required: true}
      responses:
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Discarded}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 404 `project_not_found`; 409 `project_suspended`, `upgrade_incomplete`, `seed_change_refused`, `secrets_not_configured`; 422 `idempotency_key_reused`; 503 `read_only`, `secret_key_unavailable`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/secret-key/rotate:
    post:
      tags: [cluster]
      summary: Rotate the root key
      description: |-
        Gives each project a new seed under the current root key, which must be the same on every member. The earlier key opens
        no value that is written afterwards. Documents do not change, and earlier values stay readable.
        Repeat the request while `more` is true. Earlier backups still need the earlier key.
      operationId: rotate_secret_key
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/RotateSecretKey'}}}
        required: true
      responses:
        '200':
          description: The result
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyRotation'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 409 `project_suspended`, `upgrade_incomplete`, `seed_change_refused`, `secrets_not_configured`; 422 `idempotency_key_reused`; 503 `read_only`, `secret_key_unavailable`; 504 `outcome_unknown`; 507 `disk_full`
  /api/v1/cluster/snapshot:
    post:
      tags: [cluster]
      summary: Write a snapshot on this node
      description: |-
        The response does not wait for the snapshot. Afterwards, the node deletes the log entries that no member needs any
        more. Nodes also write snapshots automatically (`raft.snapshot_every_entries`). Works without a leader.
      operationId: write_snapshot
      responses:
        '202': {$ref: '#/components/responses/NoContentWithRevision', description: Started}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/groups:
    get:
      tags: [users]
      summary: List groups
      description: Sorted by name.
      operationId: list_groups
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200':
          description: A page of groups
          content: {application/json: {schema: {$ref: '#/components/schemas/GroupList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '400 `invalid_name`; 404 `group_not_found`'}
  /api/v1/groups/{group}:
    put:
      tags: [users]
      summary: Create or update a group
      operationId: put_group
      parameters:
      - $ref: '#/components/parameters/GroupPath'
      - $ref: '#/components/parameters/CreateOnlyHeader'
      - name: Guardian-Keep
        in: header
        description: The members of the body that keep their stored values, separated by commas
        schema: {type: string, pattern: '^((display_name|parent)(, ?|$))*$'}
        example: display_name
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/GroupPut'}}}, required: true}
      responses:
        '200': {description: The group, content: {application/json: {schema: {$ref: '#/components/schemas/Group'}}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`, `beyond_own_rights`; 404 `group_not_found`; 412 `already_exists`
    delete:
      tags: [users]
      summary: Delete a group
      description: Also revokes the roles of the group.
      operationId: delete_group
      parameters: [{$ref: '#/components/parameters/GroupPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `group_not_found`, `user_not_found`; 409 `last_administrator`
  /api/v1/groups/{group}/members:
    get:
      tags: [users]
      summary: List the users of a group
      description: Only users added directly to this group, sorted by id.
      operationId: list_group_members
      parameters:
      - $ref: '#/components/parameters/GroupPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200':
          description: A page of users
          content: {application/json: {schema: {$ref: '#/components/schemas/GroupMemberList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `group_not_found`'}
  /api/v1/groups/{group}/members/{user}:
    put:
      tags: [users]
      summary: Add a user to a group
      operationId: add_group_member
      parameters: [{$ref: '#/components/parameters/GroupPath'}, {$ref: '#/components/parameters/UserPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Added}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `group_not_found`, `user_not_found`; 409 `last_administrator`
    delete:
      tags: [users]
      summary: Remove a user from a group
      operationId: remove_group_member
      parameters: [{$ref: '#/components/parameters/GroupPath'}, {$ref: '#/components/parameters/UserPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Removed}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `group_not_found`, `user_not_found`; 409 `last_administrator`
  /api/v1/invitations:
    get:
      tags: [users]
      summary: List open invitations
      description: Newest first, without tokens. A caller who may not read users gets those to the projects in which they may grant roles.
      operationId: list_invitations
      responses:
        '200':
          description: The invitations
          content: {application/json: {schema: {$ref: '#/components/schemas/InvitationList'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [users]
      summary: Create an invitation
      description: It can grant a role in a project or an organisation. Only this response contains the token.
      operationId: invite
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewInvitation'}}}, required: true}
      responses:
        '201':
          description: The invitation with its token
          content: {application/json: {schema: {$ref: '#/components/schemas/CreatedInvitation'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 403 `registration_closed`, `quota_exceeded`, `beyond_own_rights`; 404 `role_not_found`, `project_not_found`, `organisation_not_found`; 409 `taken`, `project_suspended`
  /api/v1/invitations/{invitation}:
    delete:
      tags: [users]
      summary: Revoke an invitation
      operationId: revoke_invitation
      parameters:
      - name: invitation
        in: path
        description: The invitation's id.
        required: true
        schema: {type: string, maxLength: 64, pattern: '^[0-9a-f]{64}$'}
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default: {$ref: '#/components/responses/Refusal', description: '404 `invitation_not_found`'}
  /api/v1/locked-users:
    get:
      tags: [users]
      summary: List locked users
      description: |-
        The active users whom an administrator has locked, or whose rights or sessions changed after the copy that the
        identity database was restored from. They cannot sign in until they are confirmed. Sorted by id.
      operationId: list_locked_users
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200': {$ref: '#/components/responses/UserListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/members:
    get:
      tags: [users]
      summary: List the role grants on the platform
      description: Grants in exactly this scope, sorted by subject.
      operationId: list_platform_members
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200': {$ref: '#/components/responses/RoleMemberListResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 404 `organisation_not_found`
  /api/v1/members/{subject}:
    get:
      tags: [users]
      summary: Read the role of a subject on the platform
      operationId: get_platform_member
      parameters: [{$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `organisation_not_found`, `member_not_found`
    put:
      tags: [users]
      summary: Grant a role on the platform
      description: |-
        Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
        effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
        permissions.
      operationId: put_platform_member
      parameters: [{$ref: '#/components/parameters/SubjectPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MemberPut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`
    delete:
      tags: [users]
      summary: Revoke the role of a subject on the platform
      description: Takes effect immediately on every node.
      operationId: remove_platform_member
      parameters: [{$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`
  /api/v1/organisations:
    get:
      tags: [users]
      summary: List organisations
      description: Sorted by name.
      operationId: list_organisations
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200':
          description: A page of organisations
          content: {application/json: {schema: {$ref: '#/components/schemas/OrganisationList'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 404 `organisation_not_found`
  /api/v1/organisations/{organisation}:
    put:
      tags: [users]
      summary: Create or update an organisation
      operationId: put_organisation
      parameters:
      - $ref: '#/components/parameters/OrganisationPath'
      - $ref: '#/components/parameters/CreateOnlyHeader'
      - name: Guardian-Keep
        in: header
        description: The members of the body that keep their stored values, separated by commas
        schema: {type: string, pattern: '^((display_name|second_factor_required)(, ?|$))*$'}
        example: display_name
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/OrganisationPut'}}}
        required: true
      responses:
        '200':
          description: The organisation
          content: {application/json: {schema: {$ref: '#/components/schemas/Organisation'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`, `beyond_own_rights`; 412 `already_exists`
    delete:
      tags: [users]
      summary: Delete an organisation
      description: Also revokes the roles in it. Its projects have no owner afterwards.
      operationId: delete_organisation
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `organisation_not_found`, `project_not_found`; 409 `contended`
  /api/v1/organisations/{organisation}/members:
    get:
      tags: [users]
      summary: List the role grants in an organisation
      description: Grants in exactly this scope, sorted by subject.
      operationId: list_organisation_members
      parameters:
      - $ref: '#/components/parameters/OrganisationPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200': {$ref: '#/components/responses/RoleMemberListResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `organisation_not_found`'}
  /api/v1/organisations/{organisation}/members/{subject}:
    get:
      tags: [users]
      summary: Read the role of a subject in an organisation
      operationId: get_organisation_member
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `organisation_not_found`, `member_not_found`
    put:
      tags: [users]
      summary: Grant a role in an organisation
      description: |-
        Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
        effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
        permissions.
      operationId: put_organisation_member
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MemberPut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`
    delete:
      tags: [users]
      summary: Revoke the role of a subject in an organisation
      description: Takes effect immediately on every node.
      operationId: remove_organisation_member
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`
  /api/v1/organisations/{organisation}/projects:
    get:
      tags: [users]
      summary: List the projects of an organisation
      description: Sorted by name.
      operationId: list_organisation_projects
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}]
      responses:
        '200':
          description: The projects
          content: {application/json: {schema: {$ref: '#/components/schemas/OwnedProjectList'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_page_token`; 404 `organisation_not_found`
  /api/v1/organisations/{organisation}/projects/{project}:
    put:
      tags: [users]
      summary: Assign a project to an organisation
      operationId: add_organisation_project
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}, {$ref: '#/components/parameters/ProjectPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Assigned}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `organisation_not_found`; 409 `contended`
    delete:
      tags: [users]
      summary: Remove a project from an organisation
      description: The project has no owner afterwards.
      operationId: remove_organisation_project
      parameters: [{$ref: '#/components/parameters/OrganisationPath'}, {$ref: '#/components/parameters/ProjectPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Removed}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `organisation_not_found`; 409 `contended`
  /api/v1/projects:
    get:
      tags: [projects]
      summary: List projects
      description: The projects that the caller may read, sorted by name.
      operationId: list_projects
      parameters:
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of projects
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ProjectList'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [projects]
      summary: Create a project
      description: It has the environment `default`.
      operationId: create_project
      parameters:
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewProject'}}}, required: true}
      responses:
        '201':
          description: The project
          headers:
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/ProjectResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_name`; 403 `quota_exceeded`; 409 `project_exists`
  /api/v1/projects/{project}:
    get:
      tags: [projects]
      summary: Read a project
      operationId: get_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The project
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Project'}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      tags: [projects]
      summary: Delete a project
      description: It must not contain configs. Also deletes its environments, schemas and API keys.
      operationId: delete_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `project_not_empty`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`, `invalid_body`
    patch:
      tags: [projects]
      summary: Update a project
      description: |-
        Its display name, its quotas and the retention of its history. Without the permission to read the project, the
        response is reduced: see `withheld`.
      operationId: update_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - name: Guardian-Keep
        in: header
        description: The members of `quotas` and `retention` that keep their stored values, separated by commas
        schema:
          type: string
          pattern: ^(((effective_)?documents|(history_|schema_)?(bytes|versions)|api_keys|watchers|age_days)(, ?|$))*$
        example: documents
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ProjectChange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ProjectResultResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`
  /api/v1/projects/{project}/activity:
    get:
      tags: [configs]
      summary: List the activity
      description: |-
        The retained changes to configs and bases that the caller may read, the newest first, without documents. The changes
        of one transaction have the same `revision`. A page may be short or empty although more follow.
      operationId: list_activity
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentQuery'
        description: Only the changes of this environment, and those of its bases that reached it.
      - $ref: '#/components/parameters/SinglePrefixQuery'
      - $ref: '#/components/parameters/AuthorQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      - $ref: '#/components/parameters/IncludeValuesQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of changes
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ActivityItemList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/alerts:
    get:
      tags: [changes]
      summary: List alerts
      description: Newest first.
      operationId: list_alerts
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/AlertStateQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of alerts
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/AlertList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/alerts/{alert}/acknowledge:
    post:
      tags: [changes]
      summary: Acknowledge an alert
      description: Only a user can, and for an emergency change only one who did not make it. An alert that is not open stays as it is.
      operationId: acknowledge_alert
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - name: alert
        in: path
        description: The id, a number from 1.
        required: true
        schema: {type: integer, format: int64, minimum: 1}
        example: 1
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200':
          description: The alert
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/AlertResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `self_approval`, `not_approver`; 404 `alert_not_found`
  /api/v1/projects/{project}/api-keys:
    get:
      tags: [api-keys]
      summary: List API keys
      description: Sorted by id, without secrets. A caller who may not read API keys gets those of its own assistants, if it has any.
      operationId: list_api_keys
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/CreatedByQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ApiKeyListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [api-keys]
      summary: Create an API key
      description: Only this response contains the secret, as `key`.
      operationId: create_api_key
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewApiKey'}}}, required: true}
      responses:
        '201': {$ref: '#/components/responses/CreatedApiKeyResultCreated'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`, `quota_exceeded`; 404 `environment_not_found`; 409 `api_key_exists`, `secret_shown_once`
  /api/v1/projects/{project}/api-keys/{api_key}:
    get:
      tags: [api-keys]
      summary: Read an API key
      description: Without its secret.
      operationId: get_api_key
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ApiKeyPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ApiKeyResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `api_key_not_found`'}
    delete:
      tags: [api-keys]
      summary: Revoke an API key
      description: |-
        Cannot be undone. It also revokes the keys of the key's assistants. Its other keys, join tokens, trust rules and
        webhooks stay valid, and the response lists them. An assistant's key can be revoked by its creator.
      operationId: revoke_api_key
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ApiKeyPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/KeyLeftoversResultResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`
  /api/v1/projects/{project}/api-keys/{api_key}/permissions:
    post:
      tags: [api-keys]
      summary: Add permissions to an API key
      description: |-
        The key keeps its secret, its scope and its other permissions. The caller must have all permissions that the key
        will have, in the key's whole scope.
      operationId: add_api_key_permissions
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ApiKeyPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ApiKeyGrant'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: The API key has the permissions}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`
  /api/v1/projects/{project}/api-keys/{api_key}/rotate:
    post:
      tags: [api-keys]
      summary: Rotate the secret of an API key
      description: |-
        The previous secret stays valid for `overlap_seconds`, so that every program can switch in time. `0` revokes a
        leaked secret immediately, and ends the key's watches, change requests, invitations and assistants.
        Only this response contains the new secret, as `key`.
        A key may rotate itself. For another key, without the permission to read API keys, the response is reduced: see
        `withheld`.
      operationId: rotate_api_key
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ApiKeyPath'
      - $ref: '#/components/parameters/OverlapSecondsQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/CreatedApiKeyResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`; 404 `api_key_not_found`; 409 `secret_shown_once`
  /api/v1/projects/{project}/audit:
    get:
      tags: [audit]
      summary: Search the audit of a project
      description: As `GET /api/v1/audit`, with the records of the project only.
      operationId: search_project_audit
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ActorQuery'
      - $ref: '#/components/parameters/ActionQuery'
      - $ref: '#/components/parameters/ResourceQuery'
      - $ref: '#/components/parameters/OutcomeQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200': {$ref: '#/components/responses/AuditRecordListResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`; 422 `invalid_body`'}
  /api/v1/projects/{project}/audit/events:
    get:
      tags: [audit]
      summary: Read the audit of a project forwards
      description: As `GET /api/v1/audit/events`, with the records of the project only.
      operationId: list_project_audit_events
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/AfterQuery'
      - $ref: '#/components/parameters/ActorQuery'
      - $ref: '#/components/parameters/ActionQuery'
      - $ref: '#/components/parameters/ResourceQuery'
      - $ref: '#/components/parameters/OutcomeQuery'
      - $ref: '#/components/parameters/FromQuery'
      - $ref: '#/components/parameters/UntilQuery'
      responses:
        '200': {$ref: '#/components/responses/AuditEventsResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `user_not_found`; 409 `audit_cursor_unknown`; 410 `audit_cursor_pruned`; 422 `invalid_body`
  /api/v1/projects/{project}/changes:
    get:
      tags: [changes]
      summary: List change requests
      description: 'Newest first: the caller''s own, and those whose targets the caller may read.'
      operationId: list_changes
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - name: state
        in: query
        description: |-
          Only requests in this state; `open` includes `rolling`, and `closed` is every other state. `awaiting_restart`
          selects the applied requests whose guard is `waiting`.
        schema:
          type: string
          pattern: ^(open|rolling|awaiting_restart|closed|applied|aborted|rejected|withdrawn|expired)$
        example: open
      - name: environment
        in: query
        description: Only requests that reach this environment.
        schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestListResponse', description: A page of requests}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [changes]
      summary: Submit a change request
      description: |-
        The operations are checked as a transaction, and stored. Any other change becomes a request with its parameter
        `propose=true`.
      operationId: submit_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ApplyQuery'
        description: '`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds it. `if_ready`: a new request does so only if that is true now.'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/NewChangeRequest'}}}
        required: true
      responses:
        '201': {$ref: '#/components/responses/ChangeRequestResultCreated'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `change_not_found`, `config_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `schedule_conflict`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `config_repeated`, `plan_too_loose`, `unknown_schema`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/changes/{change}:
    get:
      tags: [changes]
      summary: Read a change request
      description: With its diffs, its discussion, and the result of validating it against the present state.
      operationId: get_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - name: brief
        in: query
        description: '`true`: without diffs, comments, checks and actions. Use it for polling.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The request
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ChangeRequest'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `change_not_found`; 409 `contended`; 429 `schema_checks_busy`
  /api/v1/projects/{project}/changes/{change}/abort:
    post:
      tags: [changes]
      summary: Abort a rollout
      description: Every instance gets the stable configs again. Works in a freeze and on a read-only cluster. `message` is the reason.
      operationId: abort_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - name: now
        in: query
        description: '`true`: instances that restart for a change return all at once. Also for a request that is already aborted or undone.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `change_not_found`; 409 `change_closed`, `rollout_state`
  /api/v1/projects/{project}/changes/{change}/advance:
    post:
      tags: [changes]
      summary: Release a manual stage
      description: |-
        Only after its bake time. The stage then ends as soon as it is healthy. If the request needs approvals, only an
        approver may do this.
      operationId: advance_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `not_approver`; 404 `change_not_found`; 409 `change_closed`, `rollout_state`
  /api/v1/projects/{project}/changes/{change}/apply:
    post:
      tags: [changes]
      summary: Apply a change request
      description: |-
        Its documents are validated again, and its approvals are counted against the present policies. If it has a plan,
        its rollout starts instead, and the last stage applies it. With `apply`, a request that cannot start now is not
        refused: it starts by itself in its turn, once it is ready.
      operationId: apply_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ApplyQuery'
        description: '`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds it. `if_ready`: a new request does so only if that is true now.'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `change_not_found`, `environment_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `confirmation_required`, `frozen`, `rollout_in_progress`, `change_closed`, `change_stale`, `change_not_due`, `schema_in_use`, `environment_not_empty`, `environment_is_base`, `project_not_empty`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `plan_too_loose`, `unknown_schema`, `invalid_schema`, `schema_breaks_documents`, `unknown_base`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/changes/{change}/approvals:
    post:
      tags: [changes]
      summary: Approve a change request
      description: Only a user can, and not the author. If the author is an API key, nor can a user who created or rotated it.
      operationId: approve_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewApproval'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `self_approval`, `not_approver`, `quota_exceeded`; 404 `change_not_found`; 409 `confirmation_required`, `digest_mismatch`, `change_closed`, `change_stale`
  /api/v1/projects/{project}/changes/{change}/comments:
    post:
      tags: [changes]
      summary: Comment on a change request
      operationId: comment_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewComment'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '403 `quota_exceeded`; 404 `change_not_found`'}
  /api/v1/projects/{project}/changes/{change}/confirm:
    post:
      tags: [changes]
      summary: Confirm the proposal of an assistant
      description: |-
        Makes a new request of the caller with the same content, and withdraws the proposal. The caller must be a user who
        could have proposed it. The new request meets the policies like any other, and neither the caller nor the creator of
        the assistant's key can approve it.
      operationId: confirm_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ApplyQuery'
        description: '`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds it. `if_ready`: a new request does so only if that is true now.'
      responses:
        '201':
          $ref: '#/components/responses/ChangeRequestResultCreated'
          description: The new request. Without `apply`, it has not started
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`, `not_approver`; 404 `change_not_found`, `environment_not_found`, `config_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `rollout_state`, `change_stale`, `schema_in_use`, `environment_not_empty`, `environment_is_base`, `project_not_empty`, `change_closed`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `unknown_schema`, `plan_too_loose`, `invalid_body`, `invalid_schema`, `schema_breaks_documents`, `unknown_base`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/changes/{change}/pause:
    post:
      tags: [changes]
      summary: Pause a rollout
      description: It stays in its stage. A failure still aborts it.
      operationId: pause_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `change_not_found`; 409 `change_closed`, `rollout_state`
  /api/v1/projects/{project}/changes/{change}/reject:
    post:
      tags: [changes]
      summary: Reject a change request
      description: For those who may approve it. `message` is the reason.
      operationId: reject_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `change_not_found`; 409 `change_closed`'}
  /api/v1/projects/{project}/changes/{change}/resume:
    post:
      tags: [changes]
      summary: Resume a rollout
      description: A paused rollout goes on. If the request needs approvals, only an approver may end another's pause.
      operationId: resume_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `not_approver`; 404 `change_not_found`; 409 `change_closed`, `rollout_state`
  /api/v1/projects/{project}/changes/{change}/retry:
    post:
      tags: [changes]
      summary: Retry a change request
      description: |-
        Makes a new request with the content, the plan and the waivers of one that was not applied, or was undone. Approvals
        carry over only after an automatic abort, within the window of the first request.
        `not_before` and `not_after` are kept if they are still ahead. Its values are merged with the present documents,
        and its author's retry withdraws it if it is open. `ignore` and `ignore_route` may be
        repeated, and add to the measures and routes that the plan ignores. With such a plan, no approval carries over.
      operationId: retry_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - name: ignore
        in: query
        description: A measure to add to `ignore` of the plan; may be repeated.
        schema:
          type: array
          items: {type: string, examples: [4xx], pattern: '^(errors|hang|4xx|cpu|duration|traffic)$'}
      - name: ignore_route
        in: query
        description: A route to add to `ignore_routes` of the plan; may be repeated.
        schema:
          type: array
          items: {type: string, examples: [GET /old], maxLength: 160, minLength: 1, pattern: '^[^\x00-\x1f\x7f-\x9f]*$'}
          maxItems: 50
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ApplyQuery'
        description: '`when_ready`: the request starts by itself in its turn, once it has its approvals and no freeze holds it. `if_ready`: a new request does so only if that is true now.'
      responses:
        '201':
          $ref: '#/components/responses/ChangeRequestResultCreated'
          description: The new request. Without `apply`, it has not started
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `change_not_found`, `environment_not_found`, `config_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `rollout_state`, `change_stale`, `schema_in_use`, `environment_not_empty`, `environment_is_base`, `project_not_empty`, `change_closed`, `confirmation_required`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `unknown_schema`, `plan_too_loose`, `invalid_body`, `invalid_schema`, `schema_breaks_documents`, `unknown_base`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/changes/{change}/undo:
    post:
      tags: [changes]
      summary: Undo a change request
      description: |-
        Aborts its rollout, or ends it early if it is temporary. Otherwise returns its values to what they were, as new
        versions, unless one has changed since. During the guard, whoever could have aborted the rollout may do so at once,
        also in a freeze. At other times it is an ordinary change.
      operationId: undo_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse', description: The request that was undone}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `change_not_found`, `environment_not_found`, `config_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `rollout_state`, `change_stale`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `unknown_schema`, `plan_too_loose`, `invalid_body`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/changes/{change}/withdraw:
    post:
      tags: [changes]
      summary: Withdraw a change request
      description: For its author. `message` is the reason.
      operationId: withdraw_change
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ChangePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ChangeRequestResultResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `change_not_found`; 409 `change_closed`'}
  /api/v1/projects/{project}/compare:
    get:
      tags: [configs]
      summary: Compare two environments
      description: |-
        The configs that differ, sorted by key, with the changes that turn the first document into the second. All pages
        show the same revision. Requires the permission to read the configs in both environments.
      operationId: compare_environments
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - name: from
        in: query
        description: The first environment.
        required: true
        schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
        example: default
      - name: to
        in: query
        description: The second environment.
        required: true
        schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
        example: default
      - name: layer
        in: query
        description: '`own`: compare only the environments'' own layers. The default, `effective`, compares the effective documents.'
        schema: {type: string, pattern: '^(effective|own)$'}
        example: effective
      - name: include
        in: query
        description: '`equal`: also count the configs that are equal.'
        schema: {type: string, pattern: '^equal$'}
        example: equal
      - $ref: '#/components/parameters/RevisionQuery'
      - $ref: '#/components/parameters/KeyQuery'
      - $ref: '#/components/parameters/PrefixQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of differences
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/DifferenceList'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `future_revision`; 404 `environment_not_found`; 410 `history_pruned`
  /api/v1/projects/{project}/copies:
    post:
      tags: [configs]
      summary: Copy or move a config
      description: |-
        Writes the config's layers in all environments under a new key, with their bindings, as one transaction. With
        `move`, it also deletes the old key. The history stays with the old key. Requires the permission to read both keys
        in every environment, and to change each layer. Secret values are sealed again, which requires `config:secret:read`.
      operationId: copy_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Copy'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `too_many_changes`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/enrolled-instances:
    get:
      tags: [api-keys]
      summary: List enrolled instances
      description: Sorted by id. Instances under a trust rule are not enrolled one by one, and are not listed.
      operationId: list_enrolled_instances
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of enrolled instances
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/EnrolledInstanceList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `enrolment_unavailable`'}
  /api/v1/projects/{project}/enrolled-instances/{instance}:
    delete:
      tags: [api-keys]
      summary: Deregister an instance
      description: Its tokens, certificates and watches end immediately. The id can then be enrolled again.
      operationId: deregister_instance
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/InstancePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deregistered}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `instance_not_found`; 409 `enrolment_unavailable`
  /api/v1/projects/{project}/environments:
    get:
      tags: [projects]
      summary: List environments
      description: The environments that the caller may read, sorted by name.
      operationId: list_environments
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of environments
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/EnvironmentList'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [projects]
      summary: Create an environment
      description: |-
        With a `base`, the environment inherits the configs of that environment. Inherited documents are validated as if
        they were written here. An environment with the name of production gets an automatic policy, unless it is `unprotected`.
      operationId: create_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/NewEnvironment'}}}
        required: true
      responses:
        '201':
          description: The environment
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/EnvironmentResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `contended`, `environment_exists`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_cycle`, `base_required`, `change_breaks_documents`, `merge_needs_object`, `schema_check_too_expensive`, `unknown_base`, `contract_violated`, `plan_too_loose`; 429 `schema_checks_busy`
  /api/v1/projects/{project}/environments/{environment}:
    get:
      tags: [projects]
      summary: Read an environment
      operationId: get_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The environment
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Environment'}}}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      tags: [projects]
      summary: Delete an environment
      description: |-
        The environment must have no configs of its own and must not be a base. If it inherits configs, it is deleted only
        with `inherited=true`.
      operationId: delete_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: inherited
        in: query
        description: '`true`: delete the environment even if it inherits configs.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `environment_is_base`, `environment_not_empty`, `inherited`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`, `invalid_body`
    patch:
      tags: [projects]
      summary: Change an environment
      description: |-
        Changes the base, `abstract` or the description. Validates the effective documents here and in all inheriting
        environments; the change is refused if a valid document would become invalid. Watches of these environments start
        again with a snapshot. `If-Match` is the `ETag` of the environment.
      operationId: update_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: If-Match
        in: header
        description: The expected version in quotes, or `*` for any version
        required: true
        schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})")$'}
        example: '*'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/EnvironmentChange'}}}
        required: true
      responses:
        '200':
          description: The environment after the change
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/EnvironmentResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `contended`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_cycle`, `base_required`, `change_breaks_documents`, `merge_needs_object`, `schema_check_too_expensive`, `unknown_base`, `contract_violated`, `plan_too_loose`; 428 `precondition_required`; 429 `schema_checks_busy`
  /api/v1/projects/{project}/environments/{environment}/alarms:
    post:
      tags: [changes]
      summary: Send alarms
      description: |-
        Only for the API key of a monitor. An alarm aborts the rollouts that reached the environment before it began, or else
        undoes the newest such change whose guard still watches. The body is read as JSON whatever its media type, and may be
        empty. A delivery can be repeated.
      operationId: send_alarms
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/EnvironmentPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Alarms'}}}, required: true}
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: 'Received, also if it concerns no change'}
        default: {$ref: '#/components/responses/Refusal', description: '403 `quota_exceeded`; 504 `outcome_unknown`'}
  /api/v1/projects/{project}/environments/{environment}/bindings:
    post:
      tags: [configs]
      summary: Bind configs to a schema
      description: |-
        In one transaction, binds the configs that match `keys` or `prefixes`. Each document is validated. `null` as schema
        removes the binding. Configs that already have the binding do not change and are not in the results. The same holds
        for flags and segments that are not in `keys`. At most 2,000 configs and 8 MiB may change; see `batch` for more.
        Needs read and write permission on all selected configs.
      operationId: bind_configs
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/BatchQuery'
      - $ref: '#/components/parameters/AfterKeyQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Bindings'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse', description: The result of each operation}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `too_many_changes`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/configs:
    get:
      tags: [configs]
      summary: List configs
      description: |-
        Sorted by key; all configs, or those selected by `key` and `prefix`. All pages show the revision of the first page;
        request each page with the same parameters. Each page has a weak `ETag`. With `If-None-Match`, an unchanged page
        returns 304. With `wait`, the response waits for a change.
      operationId: list_configs
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyQuery'
      - $ref: '#/components/parameters/PrefixQuery'
      - name: include
        in: query
        description: '`content`: with the documents. A page ends early if its documents exceed 8 MiB.'
        schema: {type: string, pattern: '^content$'}
        example: content
      - name: deleted
        in: query
        description: '`true`: only deleted configs, each with the version of its deletion.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/LayerQuery'
      - {$ref: '#/components/parameters/RevisionQuery', description: 'The state at this revision. Not with `at`.'}
      - $ref: '#/components/parameters/AtQuery'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/WaitQuery'
      - $ref: '#/components/parameters/RevealQuery'
      - $ref: '#/components/parameters/GuardianInstanceHeader'
      - $ref: '#/components/parameters/IfNoneMatchHeader'
      responses:
        '200':
          description: A page of configs
          headers:
            ETag: {schema: {type: string}, description: The weak entity tag of the page}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/ConfigItemList'}}}
        '304': {$ref: '#/components/responses/NotModifiedWithRevision'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `future_revision`; 403 `secret_not_inherited`, `quota_exceeded`; 409 `reveal_required`, `secret_lost`; 410 `history_pruned`; 503 `secret_key_unavailable`, `too_many_watchers`
  /api/v1/projects/{project}/environments/{environment}/configs/{key}:
    get:
      tags: [configs]
      summary: Read a config
      description: |-
        The current version, or an earlier one by `version`, `revision` or `at`; each version has its own `ETag`.
        404 if the config did not exist or was deleted.
      operationId: get_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/VersionQuery'
      - {$ref: '#/components/parameters/RevisionQuery', description: The state at this revision.}
      - $ref: '#/components/parameters/AtQuery'
        description: |-
          The state at this time (RFC 3339; encode `+` as `%2B`): the newest version up to that time, by the nodes'
          clocks.
      - $ref: '#/components/parameters/LayerQuery'
        description: '`own`: only the environment''s own layer, without inherited values.'
      - $ref: '#/components/parameters/ScheduledAtQuery'
      - $ref: '#/components/parameters/QueuedQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
        description: 'With `scheduled_at` or `queued`: leave out this request, and those that follow it.'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/WaitQuery'
      - $ref: '#/components/parameters/RevealQuery'
      - $ref: '#/components/parameters/GuardianInstanceHeader'
      - $ref: '#/components/parameters/IfNoneMatchHeader'
      responses:
        '200':
          description: The config
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Config'}}}
        '304': {$ref: '#/components/responses/NotModifiedWithRevision'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `future_revision`; 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `version_not_found`; 409 `reveal_required`, `secret_lost`, `schedule_conflict`; 410 `history_pruned`; 503 `secret_key_unavailable`, `too_many_watchers`
    put:
      tags: [configs]
      summary: Write a config
      description: |-
        `If-None-Match: *` creates the config. `If-Match: "<version>"` or `If-Match: *` replaces it.
        `overwrite=true` does either. If document and binding are unchanged, no version is created and the response has
        `"unchanged": true`.
      operationId: put_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: sets
        in: query
        description: |-
          The JSON Pointer of a value that this write sets, even if the document has it already; may be repeated. A change
          request or a temporary change covers these values, beside those that differ from the version in `If-Match`.
        schema:
          type: array
          items: {type: string, examples: [/max_items], pattern: '^(/([^~]|~[01])*)?$'}
          maxItems: 32
      - name: overwrite
        in: query
        description: '`true`: create or replace the config, without `If-Match` or `If-None-Match`.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/IfMatchHeader'
      - {$ref: '#/components/parameters/CreateOnlyHeader', description: '`*`: the config must not exist'}
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ConfigPut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ConfigResultResponse'}
        '201': {$ref: '#/components/responses/ConfigResultCreated'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `unknown_schema`, `plan_too_loose`; 428 `precondition_required`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
    delete:
      tags: [configs]
      summary: Delete a config
      description: Its history stays. If the key is created again, its version numbers continue.
      operationId: delete_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/RequiredIfMatchHeader'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `plan_too_loose`, `invalid_body`; 428 `precondition_required`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
    patch:
      tags: [configs]
      summary: Patch a config
      description: |-
        Changes parts of the document and keeps the text of the rest, including the digits of numbers. The body is a
        merge patch (RFC 7396) or a list of at most 128 operations (RFC 6902), applied in order, all or none. The
        result must satisfy the limits and the schema, as for a write. `If-Match: *` patches any version.
      operationId: patch_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: secret
        in: query
        description: The JSON Pointer of a value to seal; may be repeated.
        schema: {type: array, items: {type: string}, maxItems: 256}
      - name: unseal
        in: query
        description: A JSON Pointer that stops being secret; may be repeated. Needs `config:secret:read`.
        schema: {type: array, items: {type: string}, maxItems: 256}
      - $ref: '#/components/parameters/RequiredIfMatchHeader'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content:
          application/json-patch+json:
            schema: {$ref: '#/components/schemas/JsonPatch'}
            example: [{op: test, path: /max_items, value: 20}, {op: replace, path: /max_items, value: 30}]
          application/merge-patch+json: {schema: {}, example: {burst: null, max_items: 30}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/ConfigResultResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `patch_failed`, `unknown_schema`, `plan_too_loose`; 428 `precondition_required`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/blame:
    get:
      tags: [configs]
      summary: Read the origin of each value
      description: 'For each value of the effective document: the layer that it comes from, and the change that last gave it this text.'
      operationId: blame_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: pointer
        in: query
        description: Only the values at or below this JSON Pointer.
        schema: {type: string, pattern: '^(/([^/~]|~[01])*)*$'}
        example: /max_items
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The values and their changes
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Blame'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `config_not_found`; 410 `history_pruned`'}
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/content:
    get:
      tags: [configs]
      summary: Read the document of a config
      description: Returns only the document. Parameters and `ETag` are as in "Read a config".
      operationId: get_config_content
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/VersionQuery'
      - {$ref: '#/components/parameters/RevisionQuery', description: The state at this revision.}
      - $ref: '#/components/parameters/AtQuery'
        description: |-
          The state at this time (RFC 3339; encode `+` as `%2B`): the newest version up to that time, by the nodes'
          clocks.
      - $ref: '#/components/parameters/LayerQuery'
        description: '`own`: only the environment''s own layer, without inherited values.'
      - $ref: '#/components/parameters/ScheduledAtQuery'
      - $ref: '#/components/parameters/QueuedQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
        description: 'With `scheduled_at` or `queued`: leave out this request, and those that follow it.'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/WaitQuery'
      - $ref: '#/components/parameters/RevealQuery'
      - $ref: '#/components/parameters/GuardianInstanceHeader'
      - $ref: '#/components/parameters/IfNoneMatchHeader'
      responses:
        '200':
          description: The document, byte for byte as stored
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {}, example: {max_items: 20}}}
        '304': {$ref: '#/components/responses/NotModifiedWithRevision'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `future_revision`; 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `version_not_found`; 409 `reveal_required`, `secret_lost`, `schedule_conflict`; 410 `history_pruned`; 503 `secret_key_unavailable`, `too_many_watchers`
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}:
    get:
      tags: [fleet]
      summary: Read a contract
      operationId: get_contract
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/ConsumerPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The contract
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Contract'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `contract_not_found`; 409 `contended`'}
    put:
      tags: [fleet]
      summary: Register a contract
      description: |-
        From then on, a change is refused if the consumer could not read the effective document. The present document and
        its candidates must satisfy the schema; the config need not exist yet. Keywords that check nothing are listed in
        `warnings`.
      operationId: put_contract
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/ConsumerPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/ContractPut'}}}, required: true}
      responses:
        '200':
          description: The contract
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ContractResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 409 `secrets_not_configured`, `secret_lost`, `contended`; 413 `schema_too_large`; 422 `contract_violated`, `invalid_schema`, `schema_check_too_expensive`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
    delete:
      tags: [fleet]
      summary: Delete a contract
      operationId: delete_contract
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/ConsumerPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default: {$ref: '#/components/responses/Refusal', description: '404 `contract_not_found`'}
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/diff:
    get:
      tags: [configs]
      summary: Compare two versions of a config
      description: |-
        Compares the newest version with the one before, unless `from_version` and `to_version` say otherwise. Works for
        deleted configs. A missing document is `null` in the patch; `from_exists` and `to_exists` distinguish it from the
        document `null`.
      operationId: diff_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: from_version
        in: query
        description: The first version, 0 for the state before version 1. The default is the version before `to_version`.
        schema: {type: integer, format: int64, minimum: 0}
        example: 1
      - name: to_version
        in: query
        description: The second version. The default is the newest.
        schema: {type: integer, format: int64, minimum: 1}
        example: 2
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The differences
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Diff'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `config_not_found`, `version_not_found`'}
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/history:
    get:
      tags: [configs]
      summary: List the versions of a config
      description: |-
        Newest first, without documents. With `layer=effective`, lists the changes to the effective document: each item has
        the revision, the `environment` whose layer changed the document, and the version of that layer.
      operationId: list_config_history
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: layer
        in: query
        description: |-
          `effective`: every change to the effective document, including changes to its bases. Default: the history of the
          environment's own layer.
        schema: {type: string, pattern: '^effective$'}
        example: effective
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of versions
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/HistoryItemList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `config_not_found`'}
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/history/{version}:
    get:
      tags: [configs]
      summary: Read one version of a config
      operationId: get_config_version
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - name: version
        in: path
        description: The version number, from 1.
        required: true
        schema: {type: integer, format: int64, minimum: 1}
        example: 3
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/RevealQuery'
      responses:
        '200':
          description: The version with its document
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/HistoryVersion'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`; 404 `version_not_found`; 409 `reveal_required`, `secret_lost`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/rollback:
    post:
      tags: [configs]
      summary: Roll back a config
      description: |-
        Creates a version with the document of an earlier version. A kill and newer secrets stay. The document must satisfy
        the current schema. `If-None-Match: *` restores a deleted config, which then follows the newest version of its
        schema.
      operationId: rollback_config
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/SecretsQuery'
      - $ref: '#/components/parameters/IfMatchHeader'
      - name: If-None-Match
        in: header
        description: '`*`: restore a deleted config'
        schema: {type: string, pattern: '^[*]$'}
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Rollback'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ConfigResultResponse'}
        '201': {$ref: '#/components/responses/ConfigResultCreated', description: The restored config}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `config_not_found`, `version_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `newer_secret`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `unknown_schema`, `plan_too_loose`; 428 `precondition_required`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/configs/{key}/used-by:
    get:
      tags: [configs]
      summary: Read which flags use a segment
      description: |-
        The layers of flags that have a copy of the segment, also in the environments that inherit it. A config that is no
        segment has none.
      operationId: get_segment_uses
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The flags
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SegmentUses'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `config_not_found`; 409 `contended`'}
  /api/v1/projects/{project}/environments/{environment}/contracts:
    get:
      tags: [fleet]
      summary: List contracts
      description: Those of the configs that the caller may read, with those of the bases, sorted by key and consumer, on one page.
      operationId: list_contracts
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: key
        in: query
        description: Only the contracts of this config.
        schema:
          type: string
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The contracts
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ContractList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/environments/{environment}/export:
    get:
      tags: [transfer]
      summary: Export an environment
      description: |-
        The configs, and all versions of the schemas that they are bound to, in the format of a project export. An
        environment with a base is exported with its effective documents or, with `layer=own`, with its own layers.
      operationId: export_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/LayerQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/RevealQuery'
      responses:
        '200': {$ref: '#/components/responses/ExportLineResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`; 409 `reveal_required`, `secret_lost`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/file-marks:
    get:
      tags: [configs]
      summary: List the marks of files
      description: The live and deleted configs that a folder has written or is about to write, sorted by key.
      operationId: list_file_marks
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of marks
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/FileMarkList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/environments/{environment}/instances:
    get:
      tags: [fleet]
      summary: List instances
      description: |-
        Sorted by id, without those that said goodbye. Needs the permission to read the environment or all its configs; with
        `key`, to read that config. Reports reach other nodes within a second. `consistency` concerns the configs that they
        are compared with, and defaults to `linearizable-or-stale`.
      operationId: list_instances
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: state
        in: query
        description: Only instances in this state.
        schema: {type: string, pattern: '^(current|behind|rejected|lost)$'}
        example: current
      - name: label
        in: query
        description: Only instances with this label, written `name=value`; may be repeated.
        schema:
          type: array
          items: {type: string, examples: ['zone=a'], pattern: '^[a-z][a-z0-9._-]{0,62}=[ -~]{1,128}$'}
          maxItems: 16
      - $ref: '#/components/parameters/SingleKeyQuery'
        description: Only the readers of this config, each with `runs`.
      - name: by_key
        in: query
        description: '`true`: also count the readers of each config, in `by_key`.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of instances
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/InstanceList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/environments/{environment}/instances/{instance}:
    get:
      tags: [fleet]
      summary: Read an instance
      description: |-
        If several credentials report with this id: the caller's own instance, or else the one that reported last.
        `consistency` defaults to `linearizable-or-stale`.
      operationId: get_instance
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - {$ref: '#/components/parameters/InstancePath', description: 'The instance''s id.'}
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The instance
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Instance'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `instance_not_found`'}
    put:
      tags: [fleet]
      summary: Report the state of an instance
      description: |-
        Send it to any node when the response says, and after each change. It replaces the previous report, is kept only in
        memory, and needs no leader. Needs `fleet:instance:report` and the permission to read its keys. Reports have
        their own rate limit: 60,000 in 10 seconds for each principal and node, or none if `limits.write_per_second` is
        0.
      operationId: report_instance
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - {$ref: '#/components/parameters/InstancePath', description: 'The instance''s id.'}
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/InstanceReport'}}}
        required: true
      responses:
        '204':
          description: Stored
          headers:
            Guardian-All-Routes: {$ref: '#/components/headers/Guardian-All-Routes'}
            Guardian-Report-After-Ms: {$ref: '#/components/headers/Guardian-Report-After-Ms'}
            Guardian-Report-Version: {$ref: '#/components/headers/Guardian-Report-Version'}
            Guardian-Restart: {$ref: '#/components/headers/Guardian-Restart'}
            Guardian-Routes: {$ref: '#/components/headers/Guardian-Routes'}
        default: {$ref: '#/components/responses/Refusal', description: '403 `quota_exceeded`; 504 `outcome_unknown`'}
    delete:
      tags: [fleet]
      summary: Say goodbye, or forget an instance
      description: |-
        An instance sends this on a clean stop, so that it counts neither as lost nor as restarted. A caller with
        `project:enrolment:write` and no instance of this id forgets the instances of all credentials. Their next report
        brings them back. An unknown id is no error.
      operationId: delete_instance
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - {$ref: '#/components/parameters/InstancePath', description: 'The instance''s id.'}
      - name: boot_id
        in: query
        description: The process that leaves, so that its goodbye cannot remove a successor with the same id.
        schema: {type: string, maxLength: 64, minLength: 1}
        example: 7f3a9c
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The instance has left}
        default: {$ref: '#/components/responses/Refusal', description: '422 `invalid_body`; 504 `outcome_unknown`'}
  /api/v1/projects/{project}/environments/{environment}/policy:
    get:
      tags: [changes]
      summary: Read the policy of an environment
      operationId: get_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The policy
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/Policy'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `policy_not_found`'}
    put:
      tags: [changes]
      summary: Set the policy of an environment
      description: |-
        From then on, every change that reaches the environment must meet the policy, also one to a base or a schema. The
        present policy protects itself: unless the new one is at least as strict, it must be proposed. A policy with `by_name` is
        simply replaced.
        A body without `exceptions` keeps them, and keeps the guard, pace, signals and `untested` that its `min_plan` leaves out.
      operationId: put_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: If-Match
        in: header
        description: The expected version in quotes; `"0"` if there must be no policy, or only one by name
        schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})")$'}
        example: '*'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/PolicyPut'}}}, required: true}
      responses:
        '200':
          description: The policy
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/PolicyResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`; 503 `identity_unavailable`
    delete:
      tags: [changes]
      summary: Delete the policy of an environment
      description: The policy protects itself, so the deletion must be proposed, or be an emergency change. One with `by_name` is simply deleted.
      operationId: delete_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - name: If-Match
        in: header
        description: The expected version in quotes
        schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})")$'}
        example: '*'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `policy_not_found`, `change_not_found`; 409 `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`, `invalid_body`
  /api/v1/projects/{project}/environments/{environment}/rollback:
    post:
      tags: [configs]
      summary: Roll back an environment
      description: |-
        In one transaction, returns all configs to their state at a revision. Configs that were created since then are
        deleted, and those that were changed or deleted are restored. Kills and newer secrets stay. Each document must
        satisfy the current schema. At most 2,000 configs and 8 MiB may change; see `batch` for more. Use `dry_run=true` to see the
        effects first, and `expected_revision` to make exactly those changes.
      operationId: rollback_environment
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/BatchQuery'
      - $ref: '#/components/parameters/AfterKeyQuery'
      - $ref: '#/components/parameters/SecretsQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/EnvironmentRollback'}}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse', description: The result of each operation}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `future_revision`; 403 `secret_not_inherited`, `quota_exceeded`; 404 `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `newer_secret`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `too_many_changes`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/environments/{environment}/watch:
    get:
      tags: [configs]
      summary: Watch configs
      description: |-
        A stream of Server-Sent Events: `put` and `delete` for each change, in order, and `bookmark` after a time
        without changes.

        Unless the watch is resumed, the stream starts with a snapshot of all matching configs at one revision: `reset`, one
        `put` for each config, `synced`. A snapshot is also sent if the history since the resume point was pruned; it
        replaces all earlier events. No line is longer than a document plus 2 KiB. With `snapshot=one`, `reset` contains all
        configs as `items`, in one line of any length.

        Only the last event of a revision has an `id`: the revision number. `Last-Event-ID` or `after_revision` resumes
        after it, on any node, without gaps or duplicates. The stream ends when the credential expires or is revoked, when
        the environment is deleted, and when the node stops. A stopping node sends a `bookmark` last, so that the watch can
        be resumed at another node.

        Without `reveal`, the stream also ends before a document with secrets, and the next request gets 409.

        For an instance, candidates come and go only with a `reset`, which lists their `change_requests`.

        With `form=state`, the events are `state` and `heartbeat` instead. A `state` has `revision`, `full`, `more`, `put`,
        `delete`, `errors` and `candidates`, and its `id` is opaque. `docs/state-stream.md` has the protocol.
      operationId: watch_configs
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentPath'
      - $ref: '#/components/parameters/KeyQuery'
      - $ref: '#/components/parameters/PrefixQuery'
      - $ref: '#/components/parameters/AfterRevisionQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
        description: |-
          The consistency of the first `reset`. The default is `linearizable`. `stale` and `linearizable-or-stale` work
          without a leader.
      - name: snapshot
        in: query
        description: |-
          The form of the snapshot. `many` (the default): one `put` for each config. `one`: all configs in the `items` of
          `reset`, in one line of any length.
        schema: {type: string, pattern: '^(many|one)$'}
        example: many
      - name: form
        in: query
        description: '`state`: the state stream, to which `snapshot` does not apply.'
        schema: {type: string, pattern: '^state$'}
      - $ref: '#/components/parameters/RevealQuery'
      - $ref: '#/components/parameters/GuardianInstanceHeader'
      - name: Last-Event-ID
        in: header
        description: Resume after the event with this id
        schema: {type: string}
        example: '1'
      responses:
        '200':
          description: The stream of events. The schema describes the `data` of an event
          headers:
            Guardian-Environment-Revision: {$ref: '#/components/headers/Guardian-Environment-Revision'}
            Guardian-Heartbeat-Ms: {$ref: '#/components/headers/Guardian-Heartbeat-Ms'}
            Guardian-Report-After-Ms:
              schema: {type: [integer, 'null'], format: int64, minimum: 0}
              description: 'With `form=state`: the longest time between two reports'
            Guardian-Report-Version:
              schema: {type: [integer, 'null'], format: int32, minimum: 0}
              description: 'With `form=state`: the newest form of a report that the node accepts'
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {text/event-stream: {schema: {$ref: '#/components/schemas/WatchEvent'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 409 `reveal_required`, `secret_lost`; 503 `secret_key_unavailable`, `too_many_watchers`
  /api/v1/projects/{project}/events:
    get:
      tags: [configs]
      summary: Follow a project
      description: |-
        A stream of Server-Sent Events that say what to read again, without documents. It starts with a `bookmark`. A
        `change` sums up a quarter of a second, for all environments and keys that the caller may read. A `bookmark` follows
        a time without changes. Each event has its revision as `id`. The stream counts as a watcher. It ends when the
        credential expires or is revoked, and when the node stops.
      operationId: watch_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/AfterRevisionQuery'
        description: Report the changes after this revision. The default is to start now. `Last-Event-ID` has precedence.
      - name: Last-Event-ID
        in: header
        description: Resume after this revision
        schema: {type: string, pattern: '^[0-9]{1,19}$'}
        example: '1'
      responses:
        '200':
          description: The stream of events. The schema describes the `data` of an event
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {text/event-stream: {schema: {$ref: '#/components/schemas/ProjectEvent'}}}
        default: {$ref: '#/components/responses/Refusal', description: '403 `quota_exceeded`; 503 `too_many_watchers`'}
  /api/v1/projects/{project}/export:
    get:
      tags: [transfer]
      summary: Export a project
      description: |-
        All environments, all versions of all schemas and all configs at one revision, one JSON object per line. The
        last line, `end`, has the counts: a file without it is incomplete. Needs a credential that may read the
        whole project.
      operationId: export_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/RevealQuery'
      responses:
        '200': {$ref: '#/components/responses/ExportLineResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`; 409 `reveal_required`, `secret_lost`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/folder:
    post:
      tags: [configs]
      summary: Apply the files of a folder
      description: |-
        A transaction for `guardian apply`, which also marks each config with a digest of its file. A `put` sets every value of
        its document, except the secrets that it leaves as they are. It builds only on earlier changes from folders. A
        `delete` of a key that a program uses is refused.
      operationId: apply_folder
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/FolderChange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse', description: The result of each operation}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `config_repeated`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/import:
    post:
      tags: [transfer]
      summary: Import a file
      description: |-
        Accepts an export of this project, of another project or of another cluster. Limits: 256 MiB per body, 2 MiB per
        line. Every document is validated. The file is processed in parts of 16 MiB: each part is checked and then committed
        in transactions of at most 128 documents. After the first refused line nothing more is committed, and the rest is
        only checked. Identical items are skipped, so repeating the request continues an import that ended early. `replace`
        needs the `end` line. It also deletes items that the file lacks, within the scope of the export. Contracts and
        policies are added last, and only where the project has none.

        An import may take 9 minutes. Schema versions may get new numbers, and pinned configs follow them. If the
        project has the schema with another history, only the newest version is added, and configs pinned to a skipped
        version are refused. A `$ref` is never rewritten.
      operationId: import_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - name: mode
        in: query
        description: |-
          `merge` (the default): create and update. `create`: refuse items that exist and differ. `replace`: also delete
          items that are not in the file.
        schema: {type: string, pattern: '^(create|merge|replace)$'}
        example: merge
      - name: bases
        in: query
        description: '`change`: give existing environments the bases in the file. By default, a file with different bases is refused.'
        schema: {type: string, pattern: '^change$'}
        example: change
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        description: 'An export: the `export` line first, then the other lines'
        content:
          application/octet-stream: {schema: {type: string, format: binary}}
          application/x-ndjson:
            schema: {type: string}
            example: |
              {"export":{"format":1,"project":"demo","revision":1042}}
              {"environment":{"name":"default"}}
              {"schema":{"name":"limits","version":1,"mode":"strict","schema":{"type":"object"}}}
              {"config":{"environment":"default","key":"checkout.limits","schema":{"name":"limits"},"content":{"max_items":20}}}
              {"end":{"environments":1,"schemas":1,"configs":1}}
        required: true
      responses:
        '200':
          description: What the import did
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ImportReportResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 400 `invalid_idempotency_key`; 403 `quota_exceeded`; 404 `change_not_found`; 409 `secrets_not_configured`, `secret_lost`, `contended`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `import_refused`, `contract_violated`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`; 504 `outcome_unknown`
  /api/v1/projects/{project}/join-tokens:
    get:
      tags: [api-keys]
      summary: List join tokens
      description: Sorted by id, without their texts. A spent or expired token is listed while it has enrolled instances.
      operationId: list_join_tokens
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of join tokens
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/JoinTokenList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `enrolment_unavailable`'}
    post:
      tags: [api-keys]
      summary: Create a join token
      description: |-
        A host spends it to enrol a key pair of its own. Only this response contains the text, as `token`. A project may
        have 1,000 join tokens that can still be used, and 20,000 enrolled instances.
      operationId: create_join_token
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewJoinToken'}}}, required: true}
      responses:
        '201':
          description: The join token with its text
          headers:
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/CreatedJoinTokenResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`, `quota_exceeded`; 404 `environment_not_found`; 409 `enrolment_unavailable`, `api_key_exists`, `secret_shown_once`
  /api/v1/projects/{project}/join-tokens/{join_token}:
    get:
      tags: [api-keys]
      summary: Read a join token
      description: Without its text.
      operationId: get_join_token
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/JoinTokenPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The join token
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/JoinToken'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `join_token_not_found`; 409 `enrolment_unavailable`
    delete:
      tags: [api-keys]
      summary: Delete a join token
      description: No further instance can enrol with it. Those that have enrolled stay, unless `deregister` is set.
      operationId: delete_join_token
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/JoinTokenPath'
      - name: deregister
        in: query
        description: '`true`: also deregister all instances that the token has enrolled.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `join_token_not_found`; 409 `enrolment_unavailable`
  /api/v1/projects/{project}/matrix:
    get:
      tags: [configs]
      summary: Read the matrix
      description: |-
        The keys of the project by its environments, at one revision. It has the keys that the caller may read in some
        environment. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
      operationId: get_matrix
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/EnvironmentListQuery'
      - {$ref: '#/components/parameters/SinglePrefixQuery', description: Only the rows whose keys have this prefix.}
      - name: differences
        in: query
        description: '`true`: only the rows with `differs`.'
        schema: {type: boolean}
        example: false
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of the matrix
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Matrix'}}}
        default: {$ref: '#/components/responses/Refusal', description: '410 `history_pruned`'}
  /api/v1/projects/{project}/members:
    get:
      tags: [users]
      summary: List the role grants in a project
      description: Grants in exactly this scope, sorted by subject.
      operationId: list_project_members
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200': {$ref: '#/components/responses/RoleMemberListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/members/{subject}:
    get:
      tags: [users]
      summary: Read the role of a subject in a project
      operationId: get_project_member
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `member_not_found`'}
    put:
      tags: [users]
      summary: Grant a role in a project
      description: |-
        Replaces the subject's previous role in this scope, and keeps those of its limits that the body does not name. Takes
        effect immediately on every node: older access tokens are refused, and a refresh issues a token with the new
        permissions.
      operationId: put_project_member
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/MemberPut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/RoleMemberResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`, `project_suspended`
    delete:
      tags: [users]
      summary: Revoke the role of a subject in a project
      description: Takes effect immediately on every node.
      operationId: remove_project_member
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/SubjectPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`, `quota_exceeded`; 404 `user_not_found`, `group_not_found`, `role_not_found`, `organisation_not_found`, `member_not_found`; 409 `last_administrator`
  /api/v1/projects/{project}/plan-checks:
    post:
      tags: [configs]
      summary: Check a plan
      description: |-
        Checks changes to environments, schemas and configs in order, each on the state that the steps before it would leave.
        Never changes anything, so `dry_run` and `Idempotency-Key` have no effect. Each step needs the permissions of its
        change, and is refused as that change would be; `pointer` then names the step, such as `/steps/2`. The body can have
        up to 16 MiB.
      operationId: check_plan
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PruneQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
        description: '`true`: check the steps with the rights of a proposer.'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Plan'}}}, required: true}
      responses:
        '200':
          description: Every step would be accepted
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PlanCheckResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `config_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `environment_exists`; 412 `version_conflict`; 413 `document_too_large`, `schema_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `base_cycle`, `config_repeated`, `invalid_schema`, `schema_breaks_documents`, `unknown_base`, `unknown_schema`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/policies:
    get:
      tags: [changes]
      summary: List policies
      description: Those of the environments that the caller may read, sorted by environment, on one page.
      operationId: list_policies
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The policies
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PolicyList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/promotions:
    post:
      tags: [configs]
      summary: Promote changes
      description: |-
        Copies the changes in `from` since the last promotion into `to`. This is a three-way merge: values changed only in
        `to` are kept. A promotion is one transaction of at most 2,000 configs and 8 MiB;
        see `batch` for more. It is refused if both environments changed a
        value, or if a valid document in `to` or in an inheriting environment would become invalid. Use `dry_run=true` to
        see the effects first, and `expected_revision` to promote exactly those changes. Secret values are left out.
      operationId: promote
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/BatchQuery'
      - $ref: '#/components/parameters/AfterKeyQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Promotion'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse', description: The result of each operation}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `promotion_conflicts`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 410 `history_pruned`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `too_many_changes`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/purge:
    post:
      tags: [projects]
      summary: Purge deleted configs
      description: |-
        Permanently removes up to 1000 deleted configs with their history, and frees their share of the history quotas. The
        state of their environments before the newest purged deletion can then no longer be listed or restored. New configs
        there start above the purged versions.
      operationId: purge_deleted
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Purge'}}}, required: true}
      responses:
        '200':
          description: The result
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PurgeReportResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `environment_not_found`, `change_not_found`; 409 `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`
  /api/v1/projects/{project}/purge-policy:
    get:
      tags: [projects]
      summary: Read the purge policy
      operationId: get_purge_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The policy
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PurgePolicy'}}}
        default: {$ref: '#/components/responses/Refusal'}
    put:
      tags: [projects]
      summary: Set the purge policy
      description: Configs that were deleted longer ago than the policy allows are purged within a minute.
      operationId: put_purge_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/PurgePolicyChange'}}}
        required: true
      responses:
        '200':
          description: The policy
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/PurgePolicyResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `version_conflict`; 422 `contract_violated`, `plan_too_loose`
  /api/v1/projects/{project}/schemas:
    get:
      tags: [schemas]
      summary: List schemas
      description: The metadata of each schema's newest version, sorted by name.
      operationId: list_schemas
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/SchemaItemListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [schemas]
      summary: Create a schema
      description: |-
        A near miss of a keyword or a format is refused as the hazard `unknown_keyword`. Other keywords that check
        nothing are listed in `warnings`. Schemas that refer to each other must have the same draft and different values
        of `$id`, and must not form a cycle. Checking one document may take 20,000,000 steps. Numbers may have 1,000
        digits, and an exponent within ±1,000.
      operationId: create_schema
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewSchema'}}}, required: true}
      responses:
        '201':
          description: The schema
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/SchemaVersionResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `change_not_found`; 409 `secrets_not_configured`, `secret_lost`, `schema_exists`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 410 `history_pruned`; 412 `version_conflict`; 413 `schema_too_large`; 422 `invalid_schema`, `contract_violated`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/schemas/{schema}:
    get:
      tags: [schemas]
      summary: Read the newest version of a schema
      operationId: get_schema
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/IfNoneMatchHeader'
      responses:
        '200': {$ref: '#/components/responses/SchemaVersionResponse'}
        '304': {$ref: '#/components/responses/NotModifiedWithRevision'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `schema_not_found`'}
    put:
      tags: [schemas]
      summary: Create a new version of a schema
      description: |-
        With `strict`, every document that follows the schema is validated. If one fails, the response is 422
        `schema_breaks_documents` with the first 100 failures (10,000 in a dry run). With `ratchet`, the version is
        accepted, and failing documents stay until they are next written; a dry run lists them in `failures`. A
        schema can change from `ratchet` to `strict` when no document fails.
      operationId: update_schema
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - name: If-Match
        in: header
        description: The expected newest version in quotes, or `*` for any version
        schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})")$'}
        example: '*'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/SchemaChange'}}}, required: true}
      responses:
        '200':
          description: The schema
          headers:
            ETag: {$ref: '#/components/headers/ETag'}
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
          content: {application/json: {schema: {$ref: '#/components/schemas/UpdatedSchemaResult'}}}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `schema_not_found`, `change_not_found`; 409 `secrets_not_configured`, `secret_lost`, `contended`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 410 `history_pruned`; 412 `schema_version_conflict`, `version_conflict`; 413 `schema_too_large`; 422 `invalid_schema`, `schema_breaks_documents`, `contract_violated`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
    delete:
      tags: [schemas]
      summary: Delete a schema
      description: No document may be bound to it, and no version of another schema may refer to it.
      operationId: delete_schema
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - name: If-Match
        in: header
        description: The expected newest version in quotes, or `*` for any version
        schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})")$'}
        example: '*'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `schema_not_found`, `change_not_found`; 409 `schema_in_use`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`, `unsafe_change`; 412 `schema_version_conflict`, `version_conflict`; 422 `contract_violated`, `plan_too_loose`, `invalid_body`
  /api/v1/projects/{project}/schemas/{schema}/configs:
    get:
      tags: [schemas]
      summary: List the configs that are bound to a schema
      description: Pinned or not, sorted by environment and key. Omits configs that the caller may not read.
      operationId: list_bound_configs
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of configs
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/BoundConfigList'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `schema_not_found`; 409 `secrets_not_configured`, `secret_lost`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/schemas/{schema}/failures:
    get:
      tags: [schemas]
      summary: List the documents that fail a schema
      description: |-
        The documents that follow the schema and do not satisfy its newest version, sorted by environment and key. A
        page covers about 10,000 documents, so it may be short or empty and still have a `next_page_token`.
      operationId: list_schema_failures
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of documents
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content:
            application/json:
              schema: {$ref: '#/components/schemas/FailureList'}
              example:
                hidden: 0
                items:
                - environment: default
                  errors:
                  - keyword: required
                    message: '"max_items" is a required property'
                    pointer: ''
                    schema_pointer: /required
                  key: checkout.limits
                  version: 3
                next_page_token: ''
                version: 2
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `schema_not_found`; 409 `secrets_not_configured`, `secret_lost`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/schemas/{schema}/versions:
    get:
      tags: [schemas]
      summary: List the versions of a schema
      description: The metadata of each version, newest first.
      operationId: list_schema_versions
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200': {$ref: '#/components/responses/SchemaItemListResponse', description: A page of versions}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `schema_not_found`; 409 `secrets_not_configured`, `secret_lost`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/schemas/{schema}/versions/{version}:
    get:
      tags: [schemas]
      summary: Read one version of a schema
      operationId: get_schema_version
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SchemaPath'
      - name: version
        in: path
        description: The version number, from 1.
        required: true
        schema: {type: integer, format: int64, minimum: 1}
        example: 2
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      - $ref: '#/components/parameters/IfNoneMatchHeader'
      responses:
        '200': {$ref: '#/components/responses/SchemaVersionResponse'}
        '304': {$ref: '#/components/responses/NotModifiedWithRevision'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `schema_not_found`, `version_not_found`'}
  /api/v1/projects/{project}/search:
    get:
      tags: [configs]
      summary: Search keys and values
      description: |-
        Searches the keys and the effective documents that the caller may read, at one revision. Sorted by key. Secret
        values are not searched. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of documents.
      operationId: search_configs
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/SearchTextQuery'
      - $ref: '#/components/parameters/EnvironmentListQuery'
        description: Search only this environment; may be repeated.
      - $ref: '#/components/parameters/SinglePrefixQuery'
        description: Search only the configs whose keys have this prefix.
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of matches
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SearchItemList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '410 `history_pruned`'}
  /api/v1/projects/{project}/secret-policy:
    get:
      tags: [projects]
      summary: Read the secret policy
      description: The maximum age of secret values, and the values that are older. The list follows a change after about 20 seconds.
      operationId: get_secret_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The policy
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecretPolicy'}}}
        default: {$ref: '#/components/responses/Refusal'}
    put:
      tags: [projects]
      summary: Set the secret policy
      description: A secret value past the maximum age opens an alert, and stays valid.
      operationId: put_secret_policy
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/SecretPolicyChange'}}}
        required: true
      responses:
        '200':
          description: The policy
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/SecretPolicyResult'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/suspension:
    put:
      tags: [projects]
      summary: Suspend a project
      description: |-
        It then takes no changes and no new credentials. Reads, reports, revocations, aborts and the undo of a guard go on.
        Needs `platform:quota:write` on the platform, and the permission to read the project.
      operationId: suspend_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/SuspensionPut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/ProjectResultResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    delete:
      tags: [projects]
      summary: Resume a project
      description: |-
        Ends its suspension, if it has one. Rollouts go on, and overdue change requests are applied. Needs the same
        permissions as the suspension.
      operationId: resume_project
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/ProjectResultResponse'}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/projects/{project}/transactions:
    post:
      tags: [configs]
      summary: Execute a transaction
      description: |-
        Applies all operations at one revision, or none. In a refusal, `operation` is the failed operation's index. With
        `validation_failed`, each of the `errors` has the index of its operation. The documents can have up to 8 MiB, and
        the body 10 MiB.
      operationId: transact
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PruneQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      - $ref: '#/components/parameters/ProposeQuery'
      - $ref: '#/components/parameters/ApplyQuery'
      - $ref: '#/components/parameters/QueueQuery'
      - $ref: '#/components/parameters/ForSecondsQuery'
      - $ref: '#/components/parameters/NotBeforeQuery'
      - $ref: '#/components/parameters/NotAfterQuery'
      - $ref: '#/components/parameters/ReplacesQuery'
      - $ref: '#/components/parameters/ScheduleRevisionQuery'
      - $ref: '#/components/parameters/PlanQuery'
      - $ref: '#/components/parameters/WaiveQuery'
      - $ref: '#/components/parameters/EmergencyQuery'
      - $ref: '#/components/parameters/AllowQuery'
      - $ref: '#/components/parameters/SealQuery'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Transaction'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/TransactionResultResponse', description: The result of each operation}
        '202': {$ref: '#/components/responses/ChangeRequestResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `secret_not_inherited`, `quota_exceeded`; 404 `environment_not_found`, `config_not_found`, `change_not_found`; 409 `change_repeated`, `contended`, `inherited`, `segment_in_use`, `secrets_not_configured`, `secret_lost`, `secret_omitted`, `unsafe_change`, `approval_required`, `frozen`, `rollout_in_progress`, `schedule_conflict`; 412 `version_conflict`; 413 `document_too_large`; 422 `base_required`, `change_breaks_documents`, `contract_violated`, `layer_mode_required`, `segment_unusable`, `merge_needs_object`, `schema_check_too_expensive`, `validation_failed`, `invalid_secret`, `config_repeated`, `unknown_schema`, `plan_too_loose`; 429 `schema_checks_busy`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/trust-rules:
    get:
      tags: [api-keys]
      summary: List trust rules
      description: Sorted by id.
      operationId: list_trust_rules
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of trust rules
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TrustRuleList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '409 `enrolment_unavailable`'}
    post:
      tags: [api-keys]
      summary: Create a trust rule
      description: |-
        A pod or a CI job whose own token satisfies the rule can exchange it for a short-lived token. The issuer is not
        contacted before the first exchange. Nodes then cache its keys for ten minutes, or an hour during an outage. A
        rule cannot permit creating API keys, webhooks, join tokens or rules, or granting roles. Its creator cannot
        approve the change requests of its jobs. A project may have 100 trust rules.
      operationId: create_trust_rule
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewTrustRule'}}}, required: true}
      responses:
        '201':
          description: The trust rule
          headers:
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/TrustRuleResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `grant_exceeds_own`, `quota_exceeded`; 404 `environment_not_found`; 409 `enrolment_unavailable`, `api_key_exists`, `trust_rule_exists`
  /api/v1/projects/{project}/trust-rules/{trust_rule}:
    get:
      tags: [api-keys]
      summary: Read a trust rule
      description: Without the issuer's keys.
      operationId: get_trust_rule
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/TrustRulePath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The trust rule
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/TrustRule'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `trust_rule_not_found`; 409 `enrolment_unavailable`
    delete:
      tags: [api-keys]
      summary: Delete a trust rule
      description: The tokens that it has issued end immediately, and so do their watches.
      operationId: delete_trust_rule
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/TrustRulePath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `trust_rule_not_found`; 409 `enrolment_unavailable`
  /api/v1/projects/{project}/uses:
    get:
      tags: [configs]
      summary: List the last uses of configs
      description: |-
        The keys that the caller may read, sorted, with the day on which a program last used each. Reads by users do not
        count, nor do those with the header `Guardian-Purpose: management`. Each page shows the present. A page may be short
        or empty although more follow. Without the identity database, every key is `unknown`, and `unused_days` is refused.
      operationId: list_last_uses
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - {$ref: '#/components/parameters/EnvironmentListQuery', description: 'Only this environment; may be repeated.'}
      - {$ref: '#/components/parameters/SinglePrefixQuery', description: Only the keys with this prefix.}
      - name: unused_days
        in: query
        description: Only the keys that have been `unused` in all selected environments for at least this many days.
        schema: {type: integer, format: int32, maximum: 365, minimum: 0}
        example: 30
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of keys
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/KeyUseItemList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '503 `identity_unavailable`'}
  /api/v1/projects/{project}/webhooks:
    get:
      tags: [webhooks]
      summary: List webhooks
      description: The oldest first, on one page, without secrets.
      operationId: list_webhooks
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The webhooks
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/WebhookList'}}}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [webhooks]
      summary: Create a webhook
      description: |-
        It receives the events from now on: at least once, in order, signed as in Standard Webhooks. The caller must be
        allowed to read all that it covers. Only this response contains the `secret`.

        A redirect counts as a failure. Retries pause for 1 s, doubling up to a minute, or as `Retry-After` asks, up to
        an hour. The audit entries of undelivered events are not pruned while the webhook is enabled.
      operationId: create_webhook
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewWebhook'}}}, required: true}
      responses:
        '201':
          description: The webhook with its secret
          headers:
            Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
            Location: {$ref: '#/components/headers/Location'}
          content: {application/json: {schema: {$ref: '#/components/schemas/WebhookResult'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`; 404 `environment_not_found`, `webhook_not_found`; 422 `address_not_allowed`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/webhooks/{webhook}:
    get:
      tags: [webhooks]
      summary: Read a webhook
      description: Without its secret.
      operationId: get_webhook
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: The webhook
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/Webhook'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `webhook_not_found`'}
    delete:
      tags: [webhooks]
      summary: Delete a webhook
      description: Events that were not delivered yet are never sent.
      operationId: delete_webhook
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/DryRunResponse'}
        '204': {$ref: '#/components/responses/NoContentWithRevision', description: Deleted}
        default: {$ref: '#/components/responses/Refusal', description: '404 `webhook_not_found`'}
    patch:
      tags: [webhooks]
      summary: Change a webhook
      description: Any change ends the pause before the next retry.
      operationId: update_webhook
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/WebhookChange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/WebhookResultResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `environment_not_found`, `webhook_not_found`; 422 `address_not_allowed`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/webhooks/{webhook}/attempts:
    get:
      tags: [webhooks]
      summary: List the attempts of a webhook
      description: 'Newest first: at most the last 500, of the last 30 days. Attempts during an outage of the identity database are missing.'
      operationId: list_webhook_attempts
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200':
          description: A page of attempts
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/WebhookAttemptList'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `webhook_not_found`; 503 `identity_unavailable`
  /api/v1/projects/{project}/webhooks/{webhook}/redeliver:
    post:
      tags: [webhooks]
      summary: Deliver an event again
      description: Posts it once, with its first id, and waits up to 3 seconds. A failure of the endpoint is in the response.
      operationId: redeliver_webhook_event
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/WebhookPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Redelivery'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/WebhookAttemptResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `webhook_not_found`, `event_not_found`; 504 `outcome_unknown`
  /api/v1/projects/{project}/webhooks/{webhook}/rotate:
    post:
      tags: [webhooks]
      summary: Rotate the secret of a webhook
      description: For `overlap_seconds`, messages are signed with both secrets. Only this response contains the new `secret`.
      operationId: rotate_webhook
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/OverlapSecondsQuery'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      responses:
        '200': {$ref: '#/components/responses/WebhookResultResponse', description: The webhook with its secret}
        default:
          $ref: '#/components/responses/Refusal'
          description: 404 `webhook_not_found`; 503 `secret_key_unavailable`
  /api/v1/projects/{project}/webhooks/{webhook}/skip:
    post:
      tags: [webhooks]
      summary: Skip an event
      description: |-
        The webhook stops trying to deliver it, and continues with the next. It can still be redelivered. Needs format
        version 4.
      operationId: skip_webhook_event
      parameters:
      - $ref: '#/components/parameters/ProjectPath'
      - $ref: '#/components/parameters/WebhookPath'
      - $ref: '#/components/parameters/DryRunQuery'
      - $ref: '#/components/parameters/MessageQuery'
      - $ref: '#/components/parameters/IdempotencyKeyHeader'
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/Redelivery'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/WebhookResultResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `webhook_not_found`, `event_not_found`'}
  /api/v1/projects/{project}/webhooks/{webhook}/test:
    post:
      tags: [webhooks]
      summary: Send a test message
      description: Posts an event of the type `webhook.test` and waits up to 3 seconds. A failure of the endpoint is in the response.
      operationId: test_webhook
      parameters: [{$ref: '#/components/parameters/ProjectPath'}, {$ref: '#/components/parameters/WebhookPath'}]
      responses:
        '200': {$ref: '#/components/responses/WebhookAttemptResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `webhook_not_found`; 504 `outcome_unknown`'}
  /api/v1/roles:
    get:
      tags: [users]
      summary: List roles
      description: The built-in roles from weakest to strongest, then the custom roles, sorted by name.
      operationId: list_roles
      responses:
        '200':
          description: The roles
          content: {application/json: {schema: {$ref: '#/components/schemas/AccessRoleList'}}}
        default: {$ref: '#/components/responses/Refusal'}
  /api/v1/roles/{role}:
    get:
      tags: [users]
      summary: Read a role
      operationId: get_role
      parameters: [{$ref: '#/components/parameters/RolePath'}]
      responses:
        '200': {$ref: '#/components/responses/AccessRoleResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `role_not_found`'}
    put:
      tags: [users]
      summary: Create or update a role
      description: The new permissions apply immediately, on every node, to all users and groups with the role.
      operationId: put_role
      parameters:
      - $ref: '#/components/parameters/RolePath'
      - $ref: '#/components/parameters/CreateOnlyHeader'
      - name: Guardian-Keep
        in: header
        description: The members of the body that keep their stored values, separated by commas
        schema: {type: string, pattern: '^((description)(, ?|$))*$'}
        example: description
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/AccessRolePut'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/AccessRoleResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`, `beyond_own_rights`; 409 `taken`; 412 `already_exists`
    delete:
      tags: [users]
      summary: Delete a role
      description: Also revokes it from all users and groups.
      operationId: delete_role
      parameters: [{$ref: '#/components/parameters/RolePath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `role_not_found`; 409 `last_administrator`
  /api/v1/search:
    get:
      tags: [configs]
      summary: Search all projects
      description: |-
        Searches the keys and the effective documents that the caller may read in any project, at one revision. Sorted by
        project and key. Secret values are not searched. A page ends early, possibly empty, after 20,000 lookups or 16 MiB of
        documents.
      operationId: search_all_projects
      parameters:
      - $ref: '#/components/parameters/SearchTextQuery'
      - $ref: '#/components/parameters/EnvironmentListQuery'
        description: Search only this environment; may be repeated.
      - $ref: '#/components/parameters/SinglePrefixQuery'
        description: Search only the configs whose keys have this prefix.
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      - $ref: '#/components/parameters/ConsistencyQuery'
      - $ref: '#/components/parameters/MinRevisionQuery'
      responses:
        '200':
          description: A page of matches
          headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/ProjectSearchItemList'}}}
        default: {$ref: '#/components/responses/Refusal', description: '410 `history_pruned`'}
  /api/v1/user-ids:
    get:
      tags: [users]
      summary: Find the id of a user
      description: |-
        Needs the permission to read users or members. A caller who may read and grant roles finds every user. For others,
        an address that they may not see is unknown.
      operationId: get_user_id
      parameters:
      - name: email
        in: query
        description: The whole e-mail address.
        required: true
        schema:
          type: string
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
        example: ann@example.org
      - $ref: '#/components/parameters/ProjectQuery'
        description: 'The project in which the caller manages members. Default: the platform.'
      responses:
        '200': {description: The id, content: {application/json: {schema: {$ref: '#/components/schemas/UserId'}}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
  /api/v1/users:
    get:
      tags: [users]
      summary: List users
      description: Sorted by id.
      operationId: list_users
      parameters: [{$ref: '#/components/parameters/PageSizeQuery'}, {$ref: '#/components/parameters/PageTokenQuery'}]
      responses:
        '200': {$ref: '#/components/responses/UserListResponse'}
        default: {$ref: '#/components/responses/Refusal'}
    post:
      tags: [users]
      summary: Create a user
      operationId: create_user
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/NewUser'}}}, required: true}
      responses:
        '201':
          description: The user
          headers: {Location: {$ref: '#/components/headers/Location'}}
          content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `quota_exceeded`, `beyond_own_rights`; 409 `taken`
  /api/v1/users/{user}:
    get:
      tags: [users]
      summary: Read a user
      operationId: get_user
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200': {$ref: '#/components/responses/UserCreated'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
    delete:
      tags: [users]
      summary: Deactivate a user
      description: |-
        The record stays, because the history refers to it. API keys, join tokens and trust rules that the user created
        stay valid unless `revoke_api_keys` is `true`; the response lists them.
      operationId: deactivate_user
      parameters: [{$ref: '#/components/parameters/UserPath'}, {$ref: '#/components/parameters/RevokeApiKeysQuery'}]
      responses:
        '200': {$ref: '#/components/responses/UpdatedUserResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`, `session_not_found`, `second_factor_not_found`; 409 `last_administrator`; 422 `invalid_body`
    patch:
      tags: [users]
      summary: Update a user
      description: |-
        Deactivation takes effect immediately on every node. API keys, join tokens and trust rules that the user created
        stay valid unless `revoke_api_keys` is set; the response to a deactivation lists them.
      operationId: update_user
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      requestBody: {content: {application/json: {schema: {$ref: '#/components/schemas/UserChange'}}}, required: true}
      responses:
        '200': {$ref: '#/components/responses/UpdatedUserResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`; 409 `taken`, `last_administrator`
  /api/v1/users/{user}/api-keys:
    get:
      tags: [users]
      summary: List the API keys that a user created
      description: |-
        Covers all projects, and keys created through other keys. Deactivating the user does not revoke them. Only keys that
        the caller may read are listed; `more` counts the others.
      operationId: list_user_api_keys
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200':
          description: The API keys
          content: {application/json: {schema: {$ref: '#/components/schemas/UserApiKeys'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
  /api/v1/users/{user}/confirm:
    post:
      tags: [users]
      summary: Confirm a locked user
      description: |-
        Removes the lock: the status, roles and credentials that the identity database has for the user apply. Does nothing
        if the user is not locked. Removing an administrator's lock needs every permission, and ends the user's sessions.
      operationId: confirm_user
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The user is not locked}
        default: {$ref: '#/components/responses/Refusal', description: '403 `beyond_own_rights`; 404 `user_not_found`'}
  /api/v1/users/{user}/lock:
    post:
      tags: [users]
      summary: Lock a user
      description: |-
        Refuses the user's tokens and sign-ins until the user is confirmed, and withdraws the user's change requests and
        approvals. It works while the identity database is unavailable, and needs every permission.
      operationId: lock_user
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200':
          description: The user is locked
          content: {application/json: {schema: {$ref: '#/components/schemas/UserLock'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`; 422 `invalid_body`
  /api/v1/users/{user}/offboarding:
    post:
      tags: [users]
      summary: Offboard a user
      description: |-
        Deactivates the user, and revokes every item that is not handed over to the caller. An API key or a webhook that is
        handed over gets a new secret, which only this response contains. If `complete` is `false`, access remains: remove
        the obstacles, and repeat the request. The caller needs every permission.
      operationId: offboard_user
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/OffboardingRequest'}}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/OffboardingResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`; 409 `last_administrator`
  /api/v1/users/{user}/offboarding/preview:
    post:
      tags: [users]
      summary: Preview the offboarding of a user
      description: |-
        Lists all that the user created, rotated or can still receive, and what would stop working. Changes nothing. The
        caller needs every permission.
      operationId: preview_offboarding
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      requestBody:
        content: {application/json: {schema: {$ref: '#/components/schemas/OffboardingRequest'}}}
        required: true
      responses:
        '200': {$ref: '#/components/responses/OffboardingResponse', description: The plan}
        default: {$ref: '#/components/responses/Refusal', description: '403 `beyond_own_rights`; 404 `user_not_found`'}
  /api/v1/users/{user}/password-reset:
    post:
      tags: [users]
      summary: Create a password reset for a user
      description: Only this response contains the token, with which the user sets a new password.
      operationId: reset_user_password
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '201':
          description: The reset token
          content: {application/json: {schema: {$ref: '#/components/schemas/PasswordResetToken'}}}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`, `session_not_found`, `second_factor_not_found`; 409 `last_administrator`; 422 `invalid_body`
  /api/v1/users/{user}/personal-data:
    get:
      tags: [users]
      summary: Export the personal data of a user
      description: Needs the permissions to read users and the audit of the platform. Only `audit` differs between the pages.
      operationId: export_user_data
      parameters:
      - $ref: '#/components/parameters/UserPath'
      - $ref: '#/components/parameters/PageSizeQuery'
      - $ref: '#/components/parameters/PageTokenQuery'
      responses:
        '200': {$ref: '#/components/responses/PersonalDataResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
    delete:
      tags: [users]
      summary: Erase the personal data of a user
      description: |-
        Permanently removes the name, addresses, credentials and roles. The id stays, and the audit stays verifiable. API
        keys, join tokens and trust rules that the user created stay valid unless `revoke_api_keys` is `true`; the
        response lists them.
      operationId: erase_user
      parameters: [{$ref: '#/components/parameters/UserPath'}, {$ref: '#/components/parameters/RevokeApiKeysQuery'}]
      responses:
        '200': {$ref: '#/components/responses/UpdatedUserResponse', description: What is left of the user}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`; 409 `taken`, `last_administrator`; 422 `invalid_body`
  /api/v1/users/{user}/second-factor:
    delete:
      tags: [users]
      summary: Remove the second factor of a user
      description: For a user who lost the device.
      operationId: remove_user_second_factor
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: Deleted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`, `session_not_found`, `second_factor_not_found`; 409 `last_administrator`; 422 `invalid_body`
  /api/v1/users/{user}/sessions:
    get:
      tags: [users]
      summary: List the sessions of a user
      description: Newest first.
      operationId: list_sessions
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200': {$ref: '#/components/responses/SessionListResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
    delete:
      tags: [users]
      summary: Revoke all sessions of a user
      description: Takes effect immediately on every node.
      operationId: revoke_sessions
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200': {$ref: '#/components/responses/RevokedSessionsResponse'}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`, `session_not_found`, `second_factor_not_found`; 409 `last_administrator`; 422 `invalid_body`
  /api/v1/users/{user}/sessions/{session}:
    delete:
      tags: [users]
      summary: Revoke one session of a user
      operationId: revoke_session
      parameters: [{$ref: '#/components/parameters/UserPath'}, {$ref: '#/components/parameters/SessionPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The session is revoked}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`, `session_not_found`, `second_factor_not_found`; 409 `last_administrator`; 422 `invalid_body`
  /api/v1/users/{user}/sign-in-delay:
    get:
      tags: [users]
      summary: Read the sign-in delay of a user
      description: Covers wrong passwords and second factors from all networks, but not the counter that a network has for all accounts.
      operationId: get_sign_in_delay
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '200':
          description: The delay
          content: {application/json: {schema: {$ref: '#/components/schemas/SignInDelay'}}}
        default: {$ref: '#/components/responses/Refusal', description: '404 `user_not_found`'}
    delete:
      tags: [users]
      summary: Lift the sign-in delay of a user
      description: Resets the account's counters of failures. The caller must have all rights of the user, and must not be that user.
      operationId: lift_sign_in_delay
      parameters: [{$ref: '#/components/parameters/UserPath'}]
      responses:
        '204': {$ref: '#/components/responses/NoContent', description: The delay is lifted}
        default:
          $ref: '#/components/responses/Refusal'
          description: 403 `beyond_own_rights`; 404 `user_not_found`; 422 `invalid_body`
  /docs:
    get:
      tags: [operations]
      summary: Read this document as a page
      operationId: docs
      responses:
        '200': {description: A page, content: {text/html: {schema: {type: string}}}}
        default: {$ref: '#/components/responses/Refusal'}
      security: []
  /livez:
    get:
      tags: [operations]
      summary: Check whether the process works
      description: Whether requests are handled and the disk responds. Does not depend on other nodes. Also at `/live`.
      operationId: livez
      responses:
        '200': {$ref: '#/components/responses/HealthResponse'}
        default: {$ref: '#/components/responses/Refusal', description: '503 `not_live`'}
      security: []
  /metrics:
    get:
      tags: [operations]
      summary: Read the metrics
      description: In the Prometheus text format 0.0.4, or as `application/openmetrics-text` if the `Accept` header prefers that.
      operationId: metrics
      responses:
        '200':
          description: The metrics
          content:
            application/openmetrics-text:
              schema: {type: string}
              example: |
                # TYPE guardian_raft_has_leader gauge
                guardian_raft_has_leader 1
                # EOF
            text/plain:
              schema: {type: string}
              example: |
                # TYPE guardian_raft_has_leader gauge
                guardian_raft_has_leader 1
        default: {$ref: '#/components/responses/Refusal'}
      security: []
  /openapi.yaml:
    get:
      tags: [operations]
      summary: Read this document
      operationId: openapi
      responses:
        '200': {description: This document, content: {application/yaml: {schema: {}}}}
        default: {$ref: '#/components/responses/Refusal'}
      security: []
  /readyz:
    get:
      tags: [operations]
      summary: Check whether the node should receive traffic
      description: A refusal includes the `checks` and the reason, such as members that do not respond. Also at `/ready`.
      operationId: readyz
      parameters:
      - name: for
        in: query
        description: '`stale`: whether the node should receive stale reads, which need no leader. Default: all requests.'
        schema: {type: string, pattern: '^stale$'}
        example: stale
      responses:
        '200': {$ref: '#/components/responses/HealthResponse', description: The node is ready}
        default: {$ref: '#/components/responses/Refusal', description: '503 `not_ready`'}
      security: []
  /startupz:
    get:
      tags: [operations]
      summary: Check whether the node has started
      description: Whether this node has opened its data. Does not depend on other nodes. Also at `/health`.
      operationId: startupz
      responses:
        '200': {$ref: '#/components/responses/HealthResponse', description: The node has started}
        default: {$ref: '#/components/responses/Refusal', description: '503 `not_started`'}
      security: []
components:
  schemas:
    AccessGrant:
      type: object
      description: One grant of one principal.
      required: [principal, kind, permissions, through_bases]
      properties:
        environments:
          type: array
          items: {type: string}
          description: The environments of the grant; absent for all.
        group: {type: string, description: 'The group that has the role. The user is in it, or in a group within it.'}
        key_prefixes:
          type: array
          items: {type: string}
          description: The prefixes of config keys of the grant; absent for all.
        kind: {type: string, description: '`user`, `api_key`, `join_token` or `trust_rule`.'}
        name:
          type: string
          description: The name of the key, or the email address of the user if the caller may see it.
        organisation: {type: string, description: The organisation in which the role was granted.}
        permissions:
          type: array
          items: {type: string}
          description: What the grant allows on the resource, or on a part of it.
        principal: {type: string, description: '`user:<id>` or `api-key:<id>`, as in the audit.'}
        project: {type: string, description: 'The project; absent for the platform with all projects.'}
        role: {type: string, description: The role of a user.}
        through_bases:
          type: array
          items: {$ref: '#/components/schemas/BaseAccess'}
          description: What it reaches only through inheritance.
      example:
        kind: user
        name: ann@example.org
        permissions: ['config:document:write']
        principal: user:0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
        project: demo
        role: editor
        through_bases: []
    AccessReport:
      type: object
      description: The grants that reach a resource.
      required: [items, withheld, includes_users]
      properties:
        includes_users:
          type: boolean
          description: False if users are missing because the node has no identity database.
        items:
          type: array
          items: {$ref: '#/components/schemas/AccessGrant'}
          description: The grants that the caller may read, sorted by name. A principal may have several.
        withheld:
          type: array
          items: {$ref: '#/components/schemas/WithheldAccess'}
          description: The other grants. Unless this is empty, `items` is not the whole answer.
      example: {includes_users: true, items: [], withheld: []}
    AccessRole:
      type: object
      description: A role.
      required: [name, description, permissions, built_in, updated_at]
      properties:
        built_in: {type: boolean, description: Whether the role is built in and cannot be changed.}
        description: {type: string}
        name: {type: string, description: The name in paths.}
        permissions: {type: array, items: {type: string}}
        updated_at:
          type: [string, 'null']
          format: date-time
          description: When the role was last changed; `null` for a built-in role.
      example:
        built_in: false
        description: May change documents, and nothing else
        name: writer
        permissions: ['config:document:read', 'config:document:write']
        updated_at: 2026-11-21T09:30:00.125Z
    AccessRoleList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/AccessRole'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    AccessRolePut:
      type: object
      description: The new state of a role.
      required: [permissions]
      properties:
        description:
          type: string
          description: The description, at most 1024 bytes without control characters.
          maxLength: 1024
          pattern: ^[^\x00-\x1f\x7f-\x9f]*$
        permissions:
          type: array
          items:
            type: string
            enum:
            - cluster:member:read
            - cluster:member:write
            - config:document:delete
            - config:document:read
            - config:document:write
            - config:schema:delete
            - config:schema:read
            - config:schema:write
            - project:environment:delete
            - project:environment:read
            - project:environment:write
            - audit:record:read
            - platform:group:read
            - platform:group:write
            - platform:organisation:read
            - platform:organisation:write
            - platform:role:read
            - platform:role:write
            - platform:user:read
            - platform:user:write
            - project:member:read
            - project:member:write
            - platform:quota:write
            - project:key:read
            - project:key:write
            - project:project:create
            - project:project:delete
            - project:project:read
            - project:project:write
            - change:request:propose
            - change:request:approve
            - change:emergency:write
            - project:policy:write
            - project:alert:acknowledge
            - project:webhook:write
            - fleet:instance:report
            - config:contract:write
            - project:enrolment:write
            - config:flag:evaluate
            - config:secret:read
          description: The permissions. The caller must have all of them.
          minItems: 1
      additionalProperties: false
      example:
        description: May change documents, and nothing else
        permissions: ['config:document:read', 'config:document:write']
    ActionItem:
      type: object
      description: Whether the caller has a permission on a resource.
      required: [permission, allowed]
      properties:
        allowed:
          type: boolean
          description: Whether the caller may use it now. A change can still be refused for its content.
        permission: {type: string}
        reason: {type: string, description: 'Why not, as a sentence for users.'}
      example:
        allowed: false
        permission: config:document:write
        reason: You need the role editor, or the permission config:document:write.
    ActionItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ActionItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ActiveVersion:
      type: object
      description: The format version that the cluster uses.
      required: [active_version]
      properties: {active_version: {type: integer, format: int32, description: The active format version., minimum: 0}}
      example: {active_version: 7}
    ActivityItem:
      allOf:
      - $ref: '#/components/schemas/HistoryItem'
      - type: object
        properties:
          base: {type: string, description: 'For the kind `base`: the new base, if there is one.'}
          key: {type: string, description: 'The config key; absent for the kind `base`.'}
          effect:
            $ref: '#/components/schemas/ReaderEffect'
            description: With `include=values`. Absent for the kind `base`, and if the earlier document was pruned.
      description: A new version of a config, or a new base of an environment (`kind` is `base`).
      example:
        content_sha256: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        created_at: 2026-11-21T09:30:00.125Z
        created_by: api-key:0198c0de
        environment: prod
        key: checkout.limits
        kind: update
        message: raise
        revision: 1042
        schema: null
        version: 4
    ActivityItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ActivityItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    AddedSecurityKey:
      type: object
      description: A security key that was added.
      required: [security_key, recovery_codes]
      properties:
        recovery_codes:
          type: array
          items: {type: string}
          description: 'If it is the user''s first second factor: the recovery codes. Only this response contains them.'
        security_key: {$ref: '#/components/schemas/SecurityKey', description: The key.}
      example:
        recovery_codes: [7hq2-m9xd-4tkw]
        security_key:
          created_at: 2026-11-21T09:30:00.125Z
          id: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
          last_used_at: null
          name: laptop
    Alarm:
      type: object
      description: One alarm. Its labels and its start identify it.
      properties:
        labels:
          type: object
          description: |-
            `alertname` is its name. With `service`, it concerns only the changes that this service reads, and those that no
            instance reports on.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        startsAt:
          type: [string, 'null']
          format: date-time
          description: 'When it began. Default: at its first delivery.'
          x-omitempty: true
        status:
          type: [string, 'null']
          description: '`firing`, which is the default, or `resolved`.'
          x-omitempty: true
    Alarms:
      type: object
      description: A notification of Alertmanager or Grafana. Without `alerts`, it is one alarm that begins now.
      properties:
        alerts:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/Alarm'}
          description: The alarms.
          x-omitempty: true
        labels:
          type: object
          description: 'Without `alerts`: the labels of the alarm.'
          additionalProperties: {type: string}
          propertyNames: {type: string}
        status: {type: [string, 'null'], description: 'Without `alerts`: `resolved` ends the alarm.', x-omitempty: true}
      example: {alerts: [{labels: {alertname: WrongPrices}, startsAt: '2026-11-20T08:00:00Z', status: firing}]}
    Alert:
      type: object
      description: Something in a project that needs attention.
      required: [id, kind, state, message, actor, count, revision, created_at, updated_at, names]
      properties:
        acknowledged_by: {type: string, description: The user who acknowledged it.}
        actor: {type: string, description: The actor that caused it.}
        change_request:
          type: integer
          format: int64
          description: 'The id of the change request that it concerns. For `harm_after_change`: the request that is the only suspect.'
          minimum: 0
        count: {type: integer, format: int64, description: How often it was caused while it was open., minimum: 0}
        created_at: {type: string, format: date-time, description: When it opened.}
        environment: {type: string, description: The environment that it concerns.}
        harm:
          $ref: '#/components/schemas/Harm'
          description: 'For the kind `harm_after_change`: the changes that may be the cause.'
        id: {type: integer, format: int64, description: The number within the project., minimum: 0}
        kind:
          type: string
          description: |-
            `emergency_change`, `webhook_disabled`, `rollout_aborted`, `contract_suspended`, `join_token_reused`,
            `instances_rejecting`, `instances_lost`, `instances_behind`, `change_undone`, `undo_failed`, `rollout_paused`,
            `schedule_missed`, `quota_nearly_used`, `instances_restarting`, `secrets_overdue`, `api_key_expiring`,
            `harm_after_change`, `shared_failure`, `audit_stopped`, `untested_guard` or `guard_crash`. Later releases may add kinds.
        message: {type: string, description: 'What happened, such as the reason of the last emergency change.'}
        names:
          type: object
          description: Names of actors such as `user:<id>`, as far as the caller may see them.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        revision: {type: integer, format: int64, description: The revision that last caused it., minimum: 0}
        state: {type: string, description: '`open`, `acknowledged` or `resolved`.'}
        updated_at: {type: string, format: date-time, description: When it last changed.}
        webhook: {type: integer, format: int64, description: The id of the webhook that it concerns., minimum: 0}
      example:
        actor: api-key:0198c0de
        count: 1
        created_at: 2026-11-21T09:30:00.125Z
        environment: prod
        id: 3
        kind: emergency_change
        message: checkout is down
        names: {}
        revision: 1042
        state: open
        updated_at: 2026-11-21T09:30:00.125Z
    AlertList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Alert'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    AlertResult: {allOf: [{$ref: '#/components/schemas/Alert'}, {$ref: '#/components/schemas/DryRun'}]}
    ApiKey:
      type: object
      description: An API key, without its secret.
      required:
      - id
      - project
      - name
      - prefix
      - permissions
      - environments
      - key_prefixes
      - expires_at
      - created_at
      - created_by
      - previous_secret_expires_at
      - revision
      properties:
        assistant:
          type: boolean
          description: Whether it is the key of an assistant. It then only reads and proposes, and only where its creator could.
        created_at: {type: string, format: date-time, description: When the API key was created.}
        created_by: {type: string, description: The actor that created the API key.}
        environments:
          type: [array, 'null']
          items: {type: string}
          description: The environments in scope; `null` for all.
        expires_at:
          type: [string, 'null']
          format: date-time
          description: When the API key expires; `null` for never.
        id: {type: string, description: The id in URLs.}
        key_prefixes:
          type: [array, 'null']
          items: {type: string}
          description: The prefixes of config keys in scope; `null` for all.
        last_alarm_at:
          type: string
          format: date-time
          description: When the monitor last sent an alarm, to within a minute. Absent if it never has.
        last_used_at:
          type: string
          format: date-time
          description: |-
            When the API key was last used, to within five minutes. Only when keys are listed or read. Absent after 400
            days without use, or while the identity database is down.
        monitor: {type: boolean, description: Whether it is the key of a monitor. It then only sends alarms.}
        name: {type: string, description: The display name.}
        networks:
          type: array
          items: {type: string}
          description: |-
            The CIDR ranges from which the API key can be used. Absent if there is no such limit, and after a rotation
            by a caller who may not read the key.
        permissions: {type: array, items: {type: string}, description: What the key may do.}
        prefix: {type: string, description: The first characters of the secret.}
        previous_secret_expires_at:
          type: [string, 'null']
          format: date-time
          description: When the previous secret expires; `null` if there is none.
        project: {type: [string, 'null'], description: 'The project; `null` for a platform key.'}
        revision:
          type: integer
          format: int64
          description: The revision that created the API key or last rotated its secret.
          minimum: 0
        withheld:
          type: array
          items: {type: string}
          description: 'Only after a change by a caller without the permission to read: the members that have a placeholder (empty, 0, `null` or the year 1970) instead of their value.'
      example:
        created_at: 2026-11-20T08:00:00.000Z
        created_by: system
        environments: [production]
        expires_at: null
        id: 0198c0de
        key_prefixes: null
        name: checkout
        permissions: ['config:document:read']
        prefix: gdn_sk_01234
        previous_secret_expires_at: null
        project: demo
        revision: 1039
    ApiKeyCaller:
      type: object
      description: The caller, an API key.
      required: [api_key, secret_expires_at]
      properties:
        api_key: {$ref: '#/components/schemas/ApiKey', description: The API key.}
        secret_expires_at:
          type: [string, 'null']
          format: date-time
          description: When the presented secret stops working, due to rotation or key expiry; `null` for never.
    ApiKeyGrant:
      type: object
      description: Further permissions for an API key.
      required: [permissions]
      properties:
        permissions:
          type: array
          items:
            type: string
            enum:
            - cluster:member:read
            - cluster:member:write
            - config:document:delete
            - config:document:read
            - config:document:write
            - config:schema:delete
            - config:schema:read
            - config:schema:write
            - project:environment:delete
            - project:environment:read
            - project:environment:write
            - audit:record:read
            - platform:group:read
            - platform:group:write
            - platform:organisation:read
            - platform:organisation:write
            - platform:role:read
            - platform:role:write
            - platform:user:read
            - platform:user:write
            - project:member:read
            - project:member:write
            - platform:quota:write
            - project:key:read
            - project:key:write
            - project:project:create
            - project:project:delete
            - project:project:read
            - project:project:write
            - change:request:propose
            - change:request:approve
            - change:emergency:write
            - project:policy:write
            - project:alert:acknowledge
            - project:webhook:write
            - fleet:instance:report
            - config:contract:write
            - project:enrolment:write
            - config:flag:evaluate
            - config:secret:read
          description: The permissions. The caller must have all of them.
          minItems: 1
      additionalProperties: false
      example: {permissions: ['config:secret:read']}
    ApiKeyList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ApiKey'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Approval:
      type: object
      description: The approval of one user.
      required: [created_by, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When it was given.}
        created_by: {type: string, description: 'The user, as `user:<id>`.'}
    Assistant:
      type: object
      description: The assistant that has proposed a change.
      required: [actor, name]
      properties:
        actor: {type: string, description: 'Its API key, as `api-key:<id>`.'}
        name: {type: string, description: The name that this key had.}
    AuditEvents:
      type: object
      description: Audit records in the order in which they were written.
      required: [items, cursor, has_more]
      properties:
        cursor: {type: string, description: 'The `after` of the next request.'}
        has_more:
          type: boolean
          description: Whether records follow the cursor already. If not, wait before the next request.
        items:
          type: array
          items: {$ref: '#/components/schemas/AuditRecord'}
          description: The matching records, the oldest first. May be empty although `has_more` is true.
      example:
        cursor: 318-9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        has_more: false
        items: []
    AuditRecord:
      type: object
      description: An audit record.
      required:
      - number
      - created_at
      - actor
      - address
      - user_agent
      - action
      - resource
      - project
      - outcome
      - request_id
      - trace_id
      - revision
      - detail
      - head
      properties:
        action: {type: string, description: What was done., example: auth.login}
        actor: {type: string, description: 'The actor: `user:<id>`, `api-key:<id>`, `system` or `anonymous`.'}
        actor_email: {type: string, description: 'The actor''s email, if the caller may see it.'}
        actor_name:
          type: string
          description: The name of the actor if that is an API key that still exists, and that the caller may read.
        address: {type: string, description: The client address.}
        created_at: {type: string, format: date-time, description: When the action happened.}
        detail: {type: object, description: Further details.}
        head:
          type: string
          description: SHA-256 of the previous `head` and this record as it is stored, with digests for the personal values of users.
        number: {type: integer, format: int64, description: The position in the log., minimum: 0}
        outcome: {type: string, description: '`success`, `denied` or `failure`.'}
        project: {type: [string, 'null'], description: 'The project, if any.'}
        request_id: {type: string, description: The id of the request.}
        resource: {type: string, description: What was acted on.}
        revision:
          type: [integer, 'null']
          format: int64
          description: The revision of the change; `null` if the replicated state did not change.
          minimum: 0
        trace_id: {type: string, description: The id of the trace.}
        user_agent: {type: string}
      example:
        action: config.put
        actor: api-key:0198c0de
        address: 192.0.2.7
        created_at: 2026-11-21T09:30:00.125Z
        detail: {version: 4}
        head: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        number: 318
        outcome: success
        project: demo
        request_id: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
        resource: demo/default/checkout.limits
        revision: 1042
        trace_id: 0af7651916cd43dd8448eb211c80319c
        user_agent: curl/8.5
    AuditRecordList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/AuditRecord'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    AuditResumption:
      type: object
      description: The result of resuming the audit.
      required: [was_stopped, after_revision, foreign_scopes]
      properties:
        after_revision:
          type: integer
          format: int64
          description: The audit has the changes up to this revision, and gets all later ones.
          minimum: 0
        foreign_scopes:
          type: integer
          format: int64
          description: The number of projects and environments that had roles, but that this cluster lacks. Those roles were removed.
          minimum: 0
        was_stopped: {type: boolean, description: 'Whether the audit had stopped. If not, nothing was changed.'}
      example: {after_revision: 1042, foreign_scopes: 0, was_stopped: true}
    AuditRetention:
      type: object
      description: The retention of the audit chain, and how far the chain is pruned.
      required: [age_days, entries, anchor]
      properties:
        age_days:
          type: [integer, 'null']
          format: int64
          description: For how many days entries are retained; `null` if all are.
          minimum: 0
        anchor:
          oneOf:
          - $ref: '#/components/schemas/ChainAnchor'
            description: The last pruned entry; `null` if no entry was pruned.
          - type: 'null'
        entries:
          type: integer
          format: int64
          description: The number of retained entries, one for each revision.
          minimum: 0
      example:
        age_days: 90
        anchor:
          created_at: 2026-08-23T09:30:00.125Z
          head: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
          revision: 312
        entries: 730
    AuditRetentionChange:
      type: object
      description: A new retention of the audit chain.
      required: [age_days]
      properties:
        age_days:
          type: [integer, 'null']
          format: int64
          description: For how many days entries are retained; `null` retains all.
          maximum: 36500
          minimum: 1
      additionalProperties: false
      example: {age_days: 90}
    AuditVerification:
      type: object
      description: The result of verifying the hash chain.
      required: [intact, records, first_bad, head]
      properties:
        first_bad:
          type: [integer, 'null']
          format: int64
          description: The number of the first invalid record.
          minimum: 0
        head: {type: string, description: The hash of the last valid record.}
        intact: {type: boolean, description: Whether the chain is intact.}
        records: {type: integer, format: int64, description: The number of verified records., minimum: 0}
      example:
        first_bad: null
        head: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        intact: true
        records: 318
    AwaitedService:
      type: object
      description: A service that tests a change only when one of its processes starts.
      required: [environment]
      properties:
        environment: {type: string, description: The environment that it reads.}
        service: {type: string, description: 'Its label `service`. Absent for the instances without one.'}
    BaseAccess:
      type: object
      description: A permission that reaches the values that an environment has from a base.
      required: [permission, environment, base]
      properties:
        base:
          type: string
          description: The nearest such base. It is `environment` itself if the principal reads an environment above it.
        environment: {type: string, description: An environment that the grant does not cover.}
        permission: {type: string}
      example: {base: common, environment: prod, permission: 'config:document:write'}
    Binding:
      type: object
      description: A schema to bind to.
      required: [name]
      properties:
        name:
          type: string
          description: The schema's name.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$
        version:
          type: [integer, 'null']
          format: int64
          description: The version to pin. Without it, the config follows the newest version.
          minimum: 1
          x-omitempty: true
      additionalProperties: false
    BindingLine:
      type: object
      description: The binding of a config in an export.
      required: [name]
      properties:
        name:
          type: string
          description: The schema's name.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$
        version:
          type: integer
          format: int64
          description: The pinned version, by its number in the file; absent if the config follows the newest version.
          minimum: 1
      additionalProperties: false
    Bindings:
      type: object
      description: Configs to bind to a schema.
      required: [schema]
      properties:
        keys:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: Keys of configs. `keys` and `prefixes` need 1 to 128 items in total.
          maxItems: 128
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        prefixes:
          type: array
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]*$'}
          description: Prefixes of keys; an empty prefix selects all configs.
          maxItems: 128
        schema:
          oneOf:
          - {$ref: '#/components/schemas/Binding', description: 'The schema to bind to; `null` removes the binding.'}
          - type: 'null'
      additionalProperties: false
      example: {message: hold them, prefixes: [checkout.], schema: {name: limits}}
    Blame:
      type: object
      description: The origin of the values of a document.
      required: [values, changes, more]
      properties:
        changes:
          type: array
          items: {$ref: '#/components/schemas/HistoryItem'}
          description: The changes that the values refer to, the newest first.
        more: {type: boolean, description: 'Whether there are more values. `pointer` selects a part of the document.'}
        values:
          type: array
          items: {$ref: '#/components/schemas/BlameValue'}
          description: The scalars, arrays of scalars and empty objects, in the order of the document. At most 10,000.
      example:
        changes:
        - content_sha256: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
          created_at: 2026-11-21T09:30:00.125Z
          created_by: api-key:0198c0de
          environment: prod
          kind: update
          message: raise
          revision: 1042
          schema: null
          version: 4
        more: false
        values: [{change: 0, environment: prod, pointer: /max_items, preview: '20'}]
    BlameValue:
      type: object
      description: A value and its origin.
      required: [pointer, preview, environment, change]
      properties:
        change:
          type: [integer, 'null']
          description: |-
            The index in `changes` of the change that set the value. `null` if that change was pruned, or is older than
            the last 1,000 changes or 32 MiB of documents.
          minimum: 0
        environment: {type: string, description: The environment whose layer has the value.}
        pointer: {type: string, description: The JSON Pointer.}
        preview: {type: string, description: The first 200 characters of the JSON text.}
    Bootstrap:
      type: object
      description: The first administrator.
      required: [token, email, name, password]
      properties:
        email:
          type: string
          description: The email address.
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
        name:
          type: string
          description: The display name.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        password: {type: string, format: password, maxLength: 256}
        token: {type: string, description: The bootstrap token., maxLength: 512}
      additionalProperties: false
      example: {email: 'root@example.org', name: Root, password: seven quiet otters by the river, token: b7ce2f}
    BoundConfig:
      type: object
      description: A config that is bound to a schema.
      required: [environment, key, version, revision, pinned_version]
      properties:
        environment: {type: string}
        key: {type: string, description: The config key.}
        pinned_version:
          type: [integer, 'null']
          format: int64
          description: The pinned version of the schema; `null` if the config follows the newest version.
          minimum: 0
        revision: {type: integer, format: int64, description: The revision that made the version., minimum: 0}
        version: {type: integer, format: int64, minimum: 0}
      example: {environment: default, key: checkout.limits, pinned_version: null, revision: 1042, version: 4}
    BoundConfigList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/BoundConfig'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Caller:
      oneOf: [{$ref: '#/components/schemas/UserCaller'}, {$ref: '#/components/schemas/ApiKeyCaller'}]
      description: 'The caller: a user or an API key.'
    CandidateReport:
      type: object
      description: What an instance did with the candidate of a change request.
      required: [id, state]
      properties:
        id:
          type: integer
          format: int64
          description: The id of the change request.
          maximum: 9223372036854775807
          minimum: 1
        proven_ms:
          type: [integer, 'null']
          format: int64
          description: 'Only in a report: the time from taking the candidate to the start of the last successful health check.'
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        reason:
          type: [string, 'null']
          description: Why it was rejected, in at most 500 bytes.
          maxLength: 500
          x-omitempty: true
        state: {$ref: '#/components/schemas/CandidateState', description: 'An `applied` may later become `rejected`.'}
      additionalProperties: false
    CandidateState: {type: string, description: Whether an instance runs a candidate., enum: [applied, rejected]}
    CellDifference:
      type: object
      description: A value in which a cell of the matrix differs.
      required: [pointer]
      properties:
        pointer: {type: string, description: The first 200 characters of its JSON Pointer.}
        preview:
          type: string
          description: The first 200 characters of its JSON text; absent if the cell's document lacks the value.
    ChainAnchor:
      type: object
      description: The last pruned entry of the audit chain.
      required: [revision, created_at, head]
      properties:
        created_at: {type: string, format: date-time, description: The time of that revision.}
        head: {type: string, description: 'The `audit_head` of the cluster at that revision, in hexadecimal.'}
        revision: {type: integer, format: int64, description: The revision of the entry., minimum: 0}
    ChangeCheck:
      type: object
      description: One condition for applying a change request.
      required: [name, passed, detail]
      properties:
        detail: {type: string, description: The result as a sentence.}
        name:
          type: string
          description: '`current`, `valid`, `approvals`, `freeze`, `window`, `plan` or `confirmation`. Later releases may add checks.'
        passed: {type: boolean, description: Whether the condition holds now.}
        problem:
          $ref: '#/components/schemas/Problem'
          description: 'For `valid`: the refusal that applying would get.'
    ChangeRequest:
      type: object
      description: |-
        A change that waits for approvals or for its time, or has ended. The last four members are present only when one
        request is read.
      required:
      - id
      - project
      - state
      - stale
      - ready
      - digest
      - message
      - created_by
      - created_at
      - expires_at
      - targets
      - target_count
      - approvals
      - impact
      - comment_count
      - console_path
      - names
      properties:
        actions:
          type: array
          items: {type: string}
          description: |-
            What the caller may do now: `approve`, `apply`, `comment`, `reject`, `withdraw`, `pause`, `resume`, `advance`,
            `abort`, `undo`, `retry`.
        applied_revision: {type: integer, format: int64, description: The revision that applied it., minimum: 0}
        approvals:
          type: array
          items: {$ref: '#/components/schemas/Approval'}
          description: The approvals, the oldest first.
        assistant:
          $ref: '#/components/schemas/Assistant'
          description: The assistant that has proposed the change. If it is also `created_by`, a user must confirm the request.
        checks:
          type: array
          items: {$ref: '#/components/schemas/ChangeCheck'}
          description: What must hold for an open request to be applied.
        closed_at: {type: string, format: date-time, description: When it ended.}
        closed_by: {type: string, description: 'The actor that applied, rejected or withdrew it.'}
        comment_count: {type: integer, format: int64, description: The number of comments., minimum: 0}
        comments:
          type: array
          items: {$ref: '#/components/schemas/Comment'}
          description: The discussion, the oldest first.
        confirmed_as:
          type: integer
          format: int64
          description: 'For the proposal of an assistant: the request as which a user has confirmed it.'
          minimum: 0
        console_path: {type: string, description: The path of its page in the console.}
        created_at: {type: string, format: date-time, description: When it was submitted.}
        created_by: {type: string, description: The author.}
        digest:
          type: string
          description: SHA-256 of the content, the window, the plan and the waivers. An approval names it.
        effects:
          type: array
          items: {$ref: '#/components/schemas/Effect'}
          description: |-
            The diffs. While it can be applied, those of the effective documents in every environment that it reaches;
            otherwise those of the layers that it writes. A policy or a setting appears as a document.
        ends:
          $ref: '#/components/schemas/TemporaryChange'
          description: 'For the request of the system that ends a temporary change at `not_before`: what it takes back.'
        expires_at: {type: string, format: date-time, description: When it expires if it is still open.}
        follows:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: The scheduled requests that must still be applied before this one, in their order.
        for_seconds:
          type: integer
          format: int64
          description: 'For a temporary change: how long it lasts once it is applied.'
          minimum: 0
        given_plan:
          $ref: '#/components/schemas/RolloutPlan'
          description: The plan that its author or a policy gave, if Guardian has added an order, stages or a longer guard to that.
        guard:
          $ref: '#/components/schemas/Guard'
          description: The guard, once a request whose plan has `guard_seconds` is applied.
        id: {type: integer, format: int64, description: The number within the project., minimum: 0}
        impact:
          $ref: '#/components/schemas/Impact'
          description: What it reaches. A request that has ended has only `environments`, as they were at its submission.
        locked_by:
          type: integer
          format: int64
          description: The request whose rollout locks one of its configs. Until that ends, it cannot be applied even if it is `ready`.
          minimum: 0
        message: {type: string, description: The reason for the change.}
        names:
          type: object
          description: Names of actors such as `user:<id>`, as far as the caller may see them.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        not_after: {type: string, format: date-time, description: 'The end of the window, if the author gave one.'}
        not_before:
          type: string
          format: date-time
          description: The start of the window. From then on, the cluster applies the request by itself once it is approved.
        overtaken_by:
          $ref: '#/components/schemas/OvertakingChange'
          description: The change that has made it stale, if the caller may read that config.
        plan: {$ref: '#/components/schemas/RolloutPlan', description: The plan of its rollout.}
        project: {type: string}
        ready: {type: boolean, description: 'Whether approvals, freezes and the window allow it to be applied now.'}
        reason: {type: string, description: 'Why it ended, if a reason was given.'}
        replaces: {type: integer, format: int64, description: The request that it replaces., minimum: 0}
        rollout:
          $ref: '#/components/schemas/Rollout'
          description: The progress, once its rollout has started. Absent in lists.
        stage:
          type: integer
          format: int32
          description: The present or last stage of its rollout, from 1.
          minimum: 0
        stale:
          type: boolean
          description: |-
            Whether another change has overtaken it, or a request that it follows cannot be applied. It can then never be
            applied. A stale request that starts by itself and needs no approval is also withdrawn.
        starts_by_itself:
          type: boolean
          description: '`true` if the cluster applies it in its turn, once it is ready.'
        state:
          type: string
          description: '`open`, `rolling`, `applied`, `aborted`, `rejected`, `withdrawn` or `expired`. Later releases may add states.'
        target_count: {type: integer, format: int64, description: The number of things that it changes., minimum: 0}
        targets:
          type: array
          items: {$ref: '#/components/schemas/ChangeTarget'}
          description: The first 100 things that it changes.
        waits_for:
          type: integer
          format: int64
          description: 'While it is in the queue: the request that must start or end before it.'
          minimum: 0
        waive: {type: array, items: {type: string}, description: The consumers whose contracts it may break.}
      example:
        approvals: []
        comment_count: 0
        console_path: /ui/projects/demo/changes/7
        created_at: 2026-11-21T09:30:00.125Z
        created_by: api-key:0198c0de
        digest: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        expires_at: 2026-11-28T09:30:00.125Z
        id: 7
        impact:
          approvals_needed: 1
          environments: [prod]
          policies: [{approvals: 0, approvals_required: 1, environment: prod}]
        message: raise the limit
        names: {}
        project: demo
        ready: false
        stale: false
        state: open
        target_count: 1
        targets: [{environment: prod, kind: config, name: checkout.limits}]
    ChangeRequestList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ChangeRequest'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ChangeRequestResult: {allOf: [{$ref: '#/components/schemas/ChangeRequest'}, {$ref: '#/components/schemas/DryRun'}]}
    ChangeTarget:
      type: object
      description: One thing that a change request changes.
      required: [kind, name]
      properties:
        environment: {type: string, description: The environment of a config or a policy.}
        kind: {type: string, description: '`config`, `schema`, `environment`, `policy` or `project`.'}
        name: {type: string, description: 'The config key, or the name of the schema, the environment or the project.'}
    ChangedKeys:
      type: object
      description: The configs of an environment that may have changed.
      required: [environment, keys]
      properties:
        environment: {type: string}
        keys:
          type: [array, 'null']
          items: {type: string}
          description: At most 64 config keys; `null` if any config may have changed.
    ChangedValue:
      type: object
      description: |-
        A value before and after a change. A secret is `"(secret)"` or `"(secret changed)"`, and the value that it replaces
        is `"(hidden)"`. If two long texts begin alike, `…` takes the place of their common start.
      required: [pointer]
      properties:
        after:
          type: string
          description: At most 200 characters of the later JSON text; absent if the value was removed.
        before:
          type: string
          description: At most 200 characters of the earlier JSON text; absent if the value was added.
        pointer: {type: string, description: The first 200 characters of the JSON Pointer.}
    Cluster:
      type: object
      description: The cluster, as the answering node sees it.
      required: [cluster_id, node_id, leader_id, term, revision, active_version, members, audit_head]
      properties:
        active_version: {type: integer, format: int32, description: The active format version., minimum: 0}
        audit_head: {type: string, description: 'The head of the audit chain at `revision`, in hexadecimal.'}
        cluster_id: {type: string, description: The id of the cluster.}
        leader_id:
          type: [string, 'null']
          description: The id of the leader; `null` if unknown. A decimal number as a string.
          example: '1'
        members: {type: array, items: {$ref: '#/components/schemas/Member'}, description: 'The members, sorted by id.'}
        node_id:
          type: string
          description: The id of the answering node. A decimal number as a string, because it may exceed 2^53.
          example: '1'
        read_only: {type: boolean, description: Whether changes are refused for maintenance.}
        revision:
          type: integer
          format: int64
          description: The revision that the answering node has applied.
          minimum: 0
        term: {type: integer, format: int64, description: The election term., minimum: 0}
      example:
        active_version: 7
        audit_head: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        cluster_id: prod
        leader_id: '4611686018427387904'
        members:
        - api_url: http://10.0.0.1:8080
          applied_index: 2093
          id: '4611686018427387904'
          lag: 0
          name: node1
          peer_addr: 10.0.0.1:9080
          reachable: true
          release: 0.6.0
          role: leader
          voter: true
        node_id: '4611686018427387904'
        read_only: false
        revision: 1042
        term: 3
    CodeLogin:
      type: object
      description: A sign-in with a code.
      required: [code]
      properties:
        code: {type: string, description: The sign-in code., maxLength: 2048}
        device: {type: string, description: 'The name of the device; control characters are removed.', maxLength: 256}
      additionalProperties: false
      example: {code: AUhT8}
    CohortCounts:
      type: object
      description: Numbers of the instances that read a key of a rollout.
      required: [applied, pending, rejected, lost, restarted, stable]
      properties:
        applied: {type: integer, format: int32, description: They run the candidate., minimum: 0}
        lost: {type: integer, format: int32, description: They went silent in the cohort., minimum: 0}
        pending:
          type: integer
          format: int32
          description: They are in the cohort, and have not answered.
          minimum: 0
        rejected: {type: integer, format: int32, description: They have refused the candidate., minimum: 0}
        restarted:
          type: integer
          format: int32
          description: They restarted in the cohort without a goodbye.
          minimum: 0
        sick:
          type: integer
          format: int32
          description: They were unwell before the change, and decide nothing.
          minimum: 0
        stable: {type: integer, format: int32, description: They are outside the cohort., minimum: 0}
    CohortGroup:
      type: object
      description: The instances of one service in one environment that read the same changed keys.
      required: [name, environment, keys, share, counts, untested, signals]
      properties:
        comparison:
          $ref: '#/components/schemas/Comparison'
          description: The calls in which the cohort is most clearly worse than before. Absent while there are none.
        counts: {$ref: '#/components/schemas/CohortCounts', description: 'Its instances, by standing.'}
        environment: {type: string, description: The environment that they read.}
        failed_route:
          type: string
          description: The route for which the change was stopped, as `ignore_routes` takes it.
        keys: {type: array, items: {type: string}, description: The first 5 changed keys that they read.}
        measures:
          type: array
          items: {$ref: '#/components/schemas/MeasureResult'}
          description: 'The cohort beside the stable instances. Empty with `signals: false`, and if no measures were stored with the request.'
        name:
          type: string
          description: The `service` label, or else the credential; `others` for single instances and small groups.
        routes_untested:
          type: boolean
          description: Whether its cohort counts work, but has only minimal clients, which report no routes.
        share: {type: integer, format: int32, description: How many of them the present stage takes., minimum: 0}
        signals: {type: array, items: {$ref: '#/components/schemas/Signal'}, description: Its error rates.}
        switch_backs:
          type: array
          items: {$ref: '#/components/schemas/SwitchBack'}
          description: The times at which some of its instances were given the earlier documents, the oldest first.
        untested: {type: boolean, description: 'Whether all of them are sick, and none has taken the change.'}
    CohortInstance:
      type: object
      description: One instance in a rollout.
      required: [id, environment, state]
      properties:
        environment: {type: string, description: The environment that it reads.}
        group: {type: string, description: The name of its group.}
        id: {type: string, description: The id of the instance.}
        reason: {type: string, description: 'What it said about its rejection or its crash, or why it is sick.'}
        state:
          type: string
          description: '`applied`, `pending`, `rejected`, `lost`, `restarted`, `stable`, or `sick` if it was unwell before the change.'
    Comment:
      type: object
      description: One comment of a discussion.
      required: [text, created_by, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When it was written.}
        created_by: {type: string, description: 'The actor; `system` reports why a scheduled request was not applied.'}
        text: {type: string, description: 'The text, without markup.'}
    ComparedConfig:
      type: object
      description: A config in one of the environments.
      required: [version]
      properties:
        layers:
          type: array
          items: {$ref: '#/components/schemas/Layer'}
          description: 'In an environment with a base: the layers of the document, from this environment down.'
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: 'With `layer=own`: how the layer combines with the layers below; absent if it replaces them.'
        version:
          type: integer
          format: int64
          description: The version. In an environment with a base, the version of its own layer, 0 without one.
          minimum: 0
    Comparison:
      type: object
      description: The bad calls of one route, one signal or the whole service, with the change and without it.
      required: [sentence, history]
      properties:
        history:
          type: array
          items: {$ref: '#/components/schemas/MeasurePoint'}
          description: The share of bad calls on each side, from 0 to 1, the oldest first.
        sentence:
          type: string
          description: Such as `POST /checkout failed 31 of 64 calls with the change, and 1 of 70 without it`. The words may change.
    Config:
      allOf:
      - $ref: '#/components/schemas/ConfigMeta'
      - type: object
        required: [content]
        properties:
          content: {description: The document.}
          unchanged:
            type: boolean
            description: |-
              `true` if document and binding were unchanged, so no version was created. If the caller may not read the config,
              every write creates a version.
      description: A config with its document.
      example:
        content: {max_items: 20}
        created_at: 2026-11-20T08:00:00.000Z
        environment: default
        key: checkout.limits
        message: raise
        project: demo
        revision: 1042
        schema: {name: limits, version: 2}
        updated_at: 2026-11-21T09:30:00.125Z
        updated_by: api-key:0198c0de
        version: 4
    ConfigDifference:
      type: object
      description: A config that differs between two environments.
      required: [key, state, patch, text, text_truncated]
      properties:
        from:
          $ref: '#/components/schemas/ComparedConfig'
          description: The config in the first environment; absent if there is none.
        key: {type: string, description: The config key.}
        patch:
          type: array
          items: {$ref: '#/components/schemas/DiffOperation'}
          description: The JSON Patch (RFC 6902) from the first document to the second. A missing document counts as `null`.
        state: {$ref: '#/components/schemas/DifferenceState', description: Which environment has the config.}
        text: {type: string, description: A unified diff of the documents with one value per line.}
        text_truncated: {type: boolean, description: Whether the text was truncated after 1 MiB.}
        to:
          $ref: '#/components/schemas/ComparedConfig'
          description: The config in the second environment; absent if there is none.
      example:
        from: {version: 4}
        key: checkout.limits
        patch: [{op: replace, path: /max_items, value: 30}]
        state: different
        text: |
          --- staging
          +++ production
          @@ -1,3 +1,3 @@
           {
          -  "max_items": 20
          +  "max_items": 30
           }
        text_truncated: false
        to: {version: 9}
    ConfigItem:
      allOf:
      - $ref: '#/components/schemas/ConfigMeta'
      - type: object
        properties:
          content: {description: 'The document, with `include=content`.'}
          deleted: {type: boolean, description: '`true` in a list of deleted configs.'}
      description: A config in a list.
      example:
        created_at: 2026-11-20T08:00:00.000Z
        environment: default
        key: checkout.limits
        message: raise
        project: demo
        revision: 1042
        schema: {name: limits, version: 2}
        updated_at: 2026-11-21T09:30:00.125Z
        updated_by: api-key:0198c0de
        version: 4
    ConfigItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ConfigItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ConfigLine:
      type: object
      description: A config in an export.
      required: [environment, key, schema, content]
      properties:
        content: {description: 'The document; `null` for a hidden config.'}
        environment:
          type: string
          description: The environment of the config.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        inherit_schema: {type: boolean, description: '`true` if the binding is inherited from the base.'}
        key:
          type: string
          description: The config key.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: How the layer combines with the base's document; absent if it replaces the document.
        schema:
          oneOf:
          - $ref: '#/components/schemas/BindingLine'
            description: The binding, or `null`. An import may leave it out.
          - type: 'null'
        seals:
          type: array
          items: {type: string}
          description: The JSON Pointers that are sealed although the document has no value there. A later value becomes a secret.
          maxItems: 256
        secrets:
          type: array
          description: The JSON Pointers of values to seal. A pointer that is secret already stays so without being named.
          items: {type: string}
          maxItems: 256
      additionalProperties: false
    ConfigMeta:
      type: object
      description: The metadata of a config.
      required: [project, environment, key, version, revision, schema, message, created_at, updated_at, updated_by]
      properties:
        created_at:
          type: string
          format: date-time
          description: When the config was created, or created again after a deletion.
        environment: {type: string}
        inherited: {type: boolean, description: '`true` if this environment has no layer of its own.'}
        key: {type: string, description: The config key.}
        layers:
          type: array
          items: {$ref: '#/components/schemas/Layer'}
          description: |-
            In an environment with a base: the layers of the document, from this environment down. `version` then refers to
            this environment's own layer (0 if none). `message`, `updated_at` and `updated_by` come from the layer that
            changed last.
        message: {type: string, description: The reason for the last change.}
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: 'With `layer=own`: how the layer combines with the layers below, if it does not replace them.'
        project: {type: string}
        revision: {type: integer, format: int64, description: The revision that made the version., minimum: 0}
        schema:
          oneOf:
          - $ref: '#/components/schemas/SchemaRef'
            description: The schema version that validated the document; `null` without a binding.
          - type: 'null'
        updated_at: {type: string, format: date-time, description: When the config last changed.}
        updated_by: {type: string, description: The actor of the last change., example: 'api-key:0198c0de'}
        version:
          type: integer
          format: int64
          description: The number of changes to this key, including deletions. The `ETag` is this number in quotes.
          minimum: 0
        change_request:
          type: integer
          format: int64
          description: 'For a candidate, which only an instance reads: its change request.'
        secrets:
          type: array
          description: 'With `content`: the JSON Pointers of its secret values, if it has any.'
          items: {type: string}
    ConfigName:
      type: object
      description: The name of a config in its project.
      required: [environment, key]
      properties: {environment: {type: string}, key: {type: string, description: The config key.}}
    ConfigPut:
      type: object
      description: The new content of a config.
      required: [content]
      properties:
        content:
          description: |-
            The document: any JSON value, at most 1 MiB of compact text and 64 levels of nesting, without
            duplicate members. Must be `null` if `mode` is `hide`.
        inherit_schema:
          type: boolean
          description: |-
            `true`: inherit the base's binding (the default if the config has no binding of its own). Cannot be combined
            with `schema`.
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: |-
            How the content combines with the base's document. Required if the config is inherited or merged. Default:
            `replace`.
        schema:
          oneOf:
          - $ref: '#/components/schemas/Binding'
            description: The schema to bind to. If omitted, the binding is unchanged; `null` removes it.
          - type: 'null'
          x-omitempty: true
        secrets:
          type: array
          description: The JSON Pointers of values to seal. A pointer that is secret already stays so without being named.
          items: {type: string}
          maxItems: 256
        unseal:
          type: array
          description: The JSON Pointers that stop being secret. Needs `config:secret:read`.
          items: {type: string}
          maxItems: 256
      additionalProperties: false
      example: {content: {max_items: 20}, message: raise, schema: {name: limits}}
    ConfigResult: {allOf: [{$ref: '#/components/schemas/Config'}, {$ref: '#/components/schemas/DryRun'}]}
    Contract:
      type: object
      description: What one consumer of a config can read.
      required: [environment, key, consumer, permanent, suspended, revision, updated_at, updated_by]
      properties:
        consumer: {type: string, description: 'The name of the consumer, usually with its release.'}
        environment: {type: string, description: 'The environment in which it was set. In a list, that may be a base.'}
        key: {type: string, description: The config key.}
        permanent: {type: boolean, description: Whether it stays without a live instance.}
        revision: {type: integer, format: int64, description: The revision of its registration., minimum: 0}
        schema: {description: 'The schema; absent in lists.'}
        suspended:
          type: boolean
          description: Whether a waiver or an emergency change broke it. It is in force again once a document satisfies it.
        updated_at: {type: string, format: date-time, description: When it was registered.}
        updated_by: {type: string, description: The actor that registered it.}
      example:
        consumer: proxy-2.4
        environment: prod
        key: checkout.limits
        permanent: false
        revision: 1042
        suspended: false
        updated_at: 2026-11-21T09:30:00.125Z
        updated_by: api-key:0198c0de
    ContractLine:
      type: object
      description: A contract in an export. An import adds it if the project lacks it.
      required: [environment, key, consumer, permanent, schema]
      properties:
        consumer: {type: string, description: The name of the consumer.}
        environment:
          type: string
          description: The environment in which it was set.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        key:
          type: string
          description: The config key.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        permanent: {type: boolean, description: Whether it stays without a live instance.}
        schema: {description: Its JSON Schema.}
        suspended:
          type: boolean
          description: Whether the exported document breaks it. An import then leaves it out, with a warning.
      additionalProperties: false
    ContractList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Contract'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ContractPut:
      type: object
      description: A new or changed contract.
      required: [schema]
      properties:
        permanent:
          type: [boolean, 'null']
          description: |-
            Whether it stays without a live instance, and also holds in inheriting environments. With `false`, it is retired
            after 24 hours without an instance. Default: true.
          x-omitempty: true
        schema:
          description: A JSON Schema without references to other schemas. The consumer can read every document that satisfies it.
      additionalProperties: false
      example: {schema: {properties: {max_items: {maximum: 200}}, type: object}}
    ContractResult:
      allOf:
      - $ref: '#/components/schemas/Contract'
      - $ref: '#/components/schemas/DryRun'
      - $ref: '#/components/schemas/SchemaWarnings'
    ContractVerdict:
      type: object
      description: What a change does to one contract.
      required: [environment, key, consumer, result]
      properties:
        consumer: {type: string}
        environment: {type: string}
        key: {type: string, description: The config key.}
        result: {type: string, description: '`satisfied`, or `suspended` if the change breaks it and may do so.'}
    Copy:
      type: object
      description: A copy or a move of a config, in all environments of its project.
      required: [from, to]
      properties:
        allow_new_buckets:
          type: boolean
          description: '`true`: move a flag although its percentages then select other users. The same as `allow=new_buckets`.'
        expected_revision:
          type: [integer, 'null']
          format: int64
          description: The `Guardian-Revision` of a dry run. The request fails if the config has changed since then.
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        from:
          type: string
          description: The key of the config.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        message:
          type: [string, 'null']
          description: 'The reason for the change, at most 1000 bytes. Default: a text that names both keys.'
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        move: {type: boolean, description: '`true`: also delete the old key.'}
        to:
          type: string
          description: The new key. It must differ from `from`, and no environment may have it.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
      additionalProperties: false
      example: {from: db, message: a clearer name, move: true, to: database}
    CreatedApiKey:
      allOf:
      - $ref: '#/components/schemas/ApiKey'
      - $ref: '#/components/schemas/KeyLeftovers'
      - type: object
        required: [key]
        properties:
          key:
            type: string
            description: The secret. Only this response contains it.
            example: gdn_sk_0123456789abcdefghijABCDEFGHIJxyzXYZ
      description: A new API key with its secret.
    CreatedApiKeyResult: {allOf: [{$ref: '#/components/schemas/CreatedApiKey'}, {$ref: '#/components/schemas/DryRun'}]}
    CreatedInvitation:
      allOf:
      - $ref: '#/components/schemas/Invitation'
      - type: object
        required: [token]
        properties:
          token: {type: string, description: The token for the registration. Only this response contains it.}
      description: An invitation with its token.
    CreatedJoinToken:
      allOf:
      - $ref: '#/components/schemas/JoinToken'
      - type: object
        required: [token]
        properties:
          token:
            type: string
            description: The text for the host. Only this response contains it.
            example: gdn_jt_…
      description: A new join token with its text.
    CreatedJoinTokenResult:
      allOf: [{$ref: '#/components/schemas/CreatedJoinToken'}, {$ref: '#/components/schemas/DryRun'}]
    Detection:
      type: object
      description: What a plan can detect in the first cohort of one group, at the present traffic.
      required: [group, environment, instances, events_per_second, detects, warns, untested]
      properties:
        detects: {type: array, items: {type: string}, description: The measures that can stop the change.}
        enough_bake_seconds:
          type: integer
          format: int32
          description: The bake that sees 100 events, which is enough for all measures. Absent without work.
          minimum: 0
        environment: {type: string, description: The environment that it reads.}
        error_rate:
          type: number
          format: double
          description: The lowest share of failed work that the bake would very likely notice, from 0 to 1.
        events_per_second: {type: number, format: double, description: The requests and jobs of the cohort.}
        group: {type: string, description: The name of the group.}
        instances: {type: integer, format: int32, description: The size of the cohort., minimum: 0}
        untested: {type: array, items: {type: string}, description: The measures that would remain untested.}
        warns: {type: array, items: {type: string}, description: The measures that can only warn.}
    Diagnostics:
      type: object
      description: The diagnostics of a node, for support.
      required: [version, settings, log]
      properties:
        log:
          type: array
          items: {type: string}
          description: The latest log lines, oldest first, without the access log. At most 256 KiB.
        settings: {type: object, description: The settings by section. Values that may contain a secret are hidden.}
        version: {type: string, description: The version of the program.}
      example: {log: [INFO node started], settings: {http: {watchers_max: 10000}}, version: 0.6.0}
    Diff:
      type: object
      description: The differences between two versions of a config.
      required: [from_version, to_version, from_exists, to_exists, patch, text, text_truncated]
      properties:
        from_exists:
          type: boolean
          description: Whether the first version has a document. Version 0 and deletions have none.
        from_version:
          type: integer
          format: int64
          description: The first version; 0 for the state before version 1.
          minimum: 0
        patch:
          type: array
          items: {$ref: '#/components/schemas/DiffOperation'}
          description: |-
            The JSON Patch (RFC 6902) from the first document to the second. A missing document counts as `null`. Values are
            compared as text, so `1.0` and `1.00` differ. Member order is ignored. A patch of more than 1 MiB becomes one
            operation that replaces the whole document.
        text:
          type: string
          description: A unified diff of the documents with one value per line. Empty if no line differs.
        text_truncated: {type: boolean, description: Whether the text was truncated after 1 MiB.}
        to_exists: {type: boolean, description: Whether the second version has a document.}
        to_version: {type: integer, format: int64, description: The second version., minimum: 0}
      example:
        from_exists: true
        from_version: 3
        patch: [{op: replace, path: /max_items, value: 30}]
        text: |
          --- version 3
          +++ version 4
          @@ -1,3 +1,3 @@
           {
          -  "max_items": 20
          +  "max_items": 30
           }
        text_truncated: false
        to_exists: true
        to_version: 4
    DiffOperation:
      type: object
      description: One operation of a difference.
      required: [op, path]
      properties:
        op: {type: string, description: '`add`, `remove` or `replace`.', example: replace}
        path: {type: string, description: 'The target, as a JSON Pointer.'}
        value: {description: 'The value; not for `remove`.'}
    DifferenceList:
      type: object
      description: A page of the configs that differ between two environments.
      required: [items, next_page_token]
      properties:
        equal:
          type: integer
          format: int64
          description: 'With `include=equal`: the number of equal configs in the range of this page.'
          minimum: 0
        items:
          type: array
          items: {$ref: '#/components/schemas/ConfigDifference'}
          description: The configs on this page, sorted by key.
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    DifferenceState: {type: string, description: Which environment has a config., enum: [only_from, only_to, different]}
    DiscardSeed:
      type: object
      description: A request to give up the secrets of a project whose root key is lost.
      required: [project]
      properties:
        project:
          type: string
          description: The name of the project.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        skip_unreported: {type: boolean, description: Go on although some members do not report their keys.}
      additionalProperties: false
      example: {project: shop}
    DocumentFailure:
      type: object
      description: A document that does not satisfy a schema version.
      required: [environment, key, version, errors]
      properties:
        environment: {type: string}
        errors: {type: array, items: {$ref: '#/components/schemas/Violation'}, description: The violations.}
        key: {type: string, description: The config key.}
        layers:
          type: array
          items: {$ref: '#/components/schemas/Layer'}
          description: 'In an environment with a base: the layers of the document, from this environment down.'
        version: {type: integer, format: int64, description: 'The version; 0 if the document is inherited.', minimum: 0}
      example:
        environment: default
        errors:
        - keyword: type
          message: '"many" is not of type "integer"'
          pointer: /max_items
          schema_pointer: /properties/max_items/type
        key: checkout.limits
        version: 4
    DryRun:
      type: object
      description: Extra response fields of a change, mostly for dry runs.
      properties:
        dry_run: {type: boolean, description: '`true`: nothing was changed.'}
        effects:
          type: array
          items: {$ref: '#/components/schemas/Effect'}
          description: |-
            The effects of the change, in order. If environments inherit configs, these are the changes to their effective
            documents. Those that the caller may not read are one last effect, on the environment `PROJECT/*`.
        unbound:
          type: array
          items: {$ref: '#/components/schemas/ConfigName'}
          description: |-
            The first 100 configs that lose their schema because the change removed the binding they inherit. Also present
            without a dry run.
        impact: {$ref: '#/components/schemas/Impact'}
      example:
        dry_run: true
        effects:
        - action: update
          after: {max_items: 20}
          before: {max_items: 10}
          from_version: 3
          kind: config
          name: demo/default/checkout.limits
          to_version: 4
    Effect:
      type: object
      description: One effect of a change.
      required: [action, kind, name]
      properties:
        action: {type: string, description: '`create`, `update` or `delete`.'}
        after: {description: The document or schema after.}
        before:
          description: The document or schema before. Absent once the earlier effects have many megabytes of documents.
        from_version:
          type: integer
          format: int64
          description: The version before; 0 if it did not exist.
          minimum: 0
        kind: {type: string, description: '`project`, `environment`, `schema`, `config` or `api_key`.'}
        name: {type: string, description: 'The name, with project and environment.'}
        patch:
          type: array
          items: {$ref: '#/components/schemas/DiffOperation'}
          description: The diff as a JSON Patch (RFC 6902); absent if `text` is.
        text:
          type: string
          description: |-
            The unified diff; absent if the caller may not read the earlier content, or with `too_large`. For the environment
            `PROJECT/*`: a sentence with the number of documents.
        to_version: {type: integer, format: int64, description: The version after., minimum: 0}
        too_large:
          type: boolean
          description: '`true` if the contents were not compared, because the change has more than 32 MiB of documents or 4 MiB of diffs.'
        truncated: {type: boolean, description: '`true` if `text` is only the first MiB of the diff.'}
        unbound: {type: boolean, description: '`true` if the config loses its inherited schema.'}
    EndLine:
      type: object
      description: The counts of an export. Contracts and policies are not counted.
      required: [environments, schemas, configs]
      properties:
        configs: {type: integer, format: int64, description: Configs., minimum: 0}
        environments: {type: integer, format: int64, description: Environments., minimum: 0}
        schemas: {type: integer, format: int64, description: Versions of schemas., minimum: 0}
      additionalProperties: false
    Enrol:
      type: object
      description: The enrolment of an instance.
      required: [token, instance, public_key]
      properties:
        instance:
          type: string
          description: The id of the instance, unique in the project.
          maxLength: 128
          pattern: ^[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}$
        public_key: {type: string, description: An Ed25519 or P-256 public key in PEM.}
        token: {type: string, description: The join token.}
      additionalProperties: false
      example:
        instance: web-1
        public_key: |
          -----BEGIN PUBLIC KEY-----
          MCowBQYDK2VwAyEAlMEOcsmzUBvUjyzkEHIrMndsyv1niQcMMQyojw7G50M=
          -----END PUBLIC KEY-----
        token: gdn_jt_…
    EnrolledInstance:
      allOf:
      - $ref: '#/components/schemas/EntryAccess'
      - type: object
        required: [id, subject, join_token, public_key, enrolled_at]
        properties:
          enrolled_at: {type: string, format: date-time, description: When it enrolled.}
          id: {type: string, description: The id of the instance.}
          join_token: {type: string, description: The id of the join token that enrolled it.}
          public_key:
            type: string
            description: 'Its public key: the `SubjectPublicKeyInfo` in base64, as in the body of a PEM file.'
          subject: {type: string, description: 'The claim `sub` of its assertions.'}
      description: An enrolled instance.
      example:
        access_ends_at: null
        enrolled_at: 2026-11-20T08:10:00.000Z
        environments: [production]
        id: web-1
        join_token: 0198c0de
        key_prefixes: null
        labels: {zone: a}
        permissions: ['config:document:read']
        project: demo
        public_key: MCowBQYDK2VwAyEAlMEOcsmzUBvUjyzkEHIrMndsyv1niQcMMQyojw7G50M=
        subject: demo/0198c0de/web-1/1042
    EnrolledInstanceList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/EnrolledInstance'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Enrolment:
      type: object
      description: A second factor that is not confirmed yet.
      required: [secret, uri]
      properties:
        secret: {type: string, description: 'The secret in base32, for manual entry. Only this response contains it.'}
        uri: {type: string, description: 'The `otpauth:` URI for the device. Only this response contains it.'}
      example: {secret: JBSWY3DPEHPK3PXP, uri: 'otpauth://totp/Guardian:ann?secret=JBSWY3DPEHPK3PXP'}
    EnrolmentRequest:
      type: object
      description: Proof of identity, to set up a second factor.
      properties:
        password:
          type: [string, 'null']
          format: password
          description: The password. A user who has none must have signed in through a provider in the last ten minutes.
          maxLength: 256
          x-omitempty: true
      additionalProperties: false
      example: {password: seven quiet otters by the river}
    EntryAccess:
      type: object
      description: What the credentials of a join token or a trust rule may do.
      required: [project, permissions, environments, key_prefixes, labels, access_ends_at]
      properties:
        access_ends_at:
          type: [string, 'null']
          format: date-time
          description: When the access ends; `null` for never.
        environments:
          type: [array, 'null']
          items: {type: string}
          description: The environments in scope; `null` for all.
        key_prefixes:
          type: [array, 'null']
          items: {type: string}
          description: The prefixes of config keys in scope; `null` for all.
        labels:
          type: object
          description: The fixed labels.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        networks:
          type: array
          items: {type: string}
          description: The CIDR ranges from which the credentials can be used. Absent if there is no such limit.
        permissions: {type: array, items: {type: string}}
        project: {type: string}
    Environment:
      type: object
      description: An environment.
      required: [project, name, created_at, revision]
      properties:
        abstract: {type: boolean, description: '`true` if the environment is only a base.'}
        base: {type: string, description: The environment whose configs are inherited.}
        created_at: {type: string, format: date-time, description: When the environment was created.}
        description: {type: string}
        name: {type: string, description: The name in paths.}
        project: {type: string, description: The owning project.}
        revision: {type: integer, format: int64, description: The revision that created the environment., minimum: 0}
        secrets_withheld:
          type: boolean
          description: '`true`: the base was set without `config:secret:read`, and passes on no plaintext of secrets.'
      example: {created_at: '2026-11-20T08:00:00.000Z', name: staging, project: demo, revision: 12}
    EnvironmentChange:
      type: object
      description: A change to an environment; omitted fields do not change.
      properties:
        abstract: {type: boolean, description: Whether the environment is only a base.}
        base:
          type: [string, 'null']
          description: The environment whose configs are inherited; `null` removes the base.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
          x-omitempty: true
        description:
          type: string
          description: The description, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
      additionalProperties: false
      example: {base: default}
      minProperties: 1
    EnvironmentList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Environment'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    EnvironmentResult: {allOf: [{$ref: '#/components/schemas/Environment'}, {$ref: '#/components/schemas/DryRun'}]}
    EnvironmentRollback:
      type: object
      description: A rollback of an environment.
      required: [to_revision]
      properties:
        expected_revision:
          type: [integer, 'null']
          format: int64
          description: The `Guardian-Revision` of a dry run. The rollback fails if any selected config has changed since then.
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        prefix:
          type: [string, 'null']
          description: Roll back only the configs whose keys have this prefix.
          maxLength: 255
          pattern: ^[A-Za-z0-9._:@+~/-]*$
          x-omitempty: true
        to_revision:
          type: integer
          format: int64
          description: The revision whose state to restore.
          maximum: 9223372036854775807
          minimum: 0
      additionalProperties: false
      example: {message: back to before the release, to_revision: 1040}
    EnvironmentUse:
      allOf:
      - $ref: '#/components/schemas/LastUse'
      - type: object
        required: [environment]
        properties: {environment: {type: string, description: The name of the environment.}}
      description: The last use of a key in an environment, or in one that inherits from it.
    ExportLine:
      example: {config: {content: {max_items: 20}, environment: default, key: checkout.limits, schema: {name: limits}}}
      description: 'One line of an export: an object whose only member names the kind of line.'
      type: object
      properties:
        export: {$ref: '#/components/schemas/HeaderLine', description: 'The header; the first line.'}
        environment:
          $ref: '#/components/schemas/NewEnvironment'
          description: An environment, listed after its base.
        schema:
          $ref: '#/components/schemas/SchemaLine'
          description: A version of a schema; the versions of a schema follow each other, oldest first.
        config: {$ref: '#/components/schemas/ConfigLine', description: A config.}
        contract:
          $ref: '#/components/schemas/ContractLine'
          description: A contract. Only the export of a project has them.
        policy:
          $ref: '#/components/schemas/PolicyLine'
          description: A policy that somebody has set. Only the export of a project has them.
        end: {$ref: '#/components/schemas/EndLine', description: 'The counts; the last line.'}
      minProperties: 1
      maxProperties: 1
    FailureList:
      type: object
      description: A page of documents that fail the newest version of their schema.
      required: [items, next_page_token, hidden, version]
      properties:
        hidden:
          type: integer
          format: int64
          description: Failing documents left off this page because the caller may not read them.
          minimum: 0
        items:
          type: array
          items: {$ref: '#/components/schemas/DocumentFailure'}
          description: The documents, sorted by environment and key, each with at most 3 errors.
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
        version:
          type: integer
          format: int64
          description: The version of the schema that the documents fail.
          minimum: 0
    FeedItem:
      allOf:
      - $ref: '#/components/schemas/ActivityItem'
      - {type: object, required: [project], properties: {project: {type: string}}}
      description: A change in the activity of all projects.
      example:
        content_sha256: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        created_at: 2026-11-21T09:30:00.125Z
        created_by: api-key:0198c0de
        environment: prod
        key: checkout.limits
        kind: update
        message: raise
        project: shop
        revision: 1042
        schema: null
        version: 4
    FeedItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/FeedItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    FileMark:
      type: object
      description: What a folder has last done to a live or deleted config.
      required: [key, pending]
      properties:
        digest: {type: string, description: The digest of the file that was last applied.}
        key: {type: string, description: The config key.}
        pending: {type: boolean, description: Whether a change from a folder is rolling out or queued for it.}
        proposed:
          type: array
          items: {$ref: '#/components/schemas/ProposedFile'}
          description: |-
            The caller's own requests from a folder that will write it by themselves once they are approved, or once a freeze
            ends. Withdraw those whose file has changed since.
      example:
        digest: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        key: checkout.limits
        pending: false
    FileMarkList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/FileMark'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    FolderChange:
      type: object
      description: A transaction that makes configs equal to their files.
      required: [operations, files]
      properties:
        files:
          type: array
          items: {$ref: '#/components/schemas/FolderFile'}
          description: The marks to set, each for a different config. With operations, only for their configs.
          maxItems: 2000
          minItems: 1
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        operations:
          type: array
          items: {$ref: '#/components/schemas/TransactionOperation'}
          description: At most 2,000 operations, as in a transaction. Without any, only the marks change.
          maxItems: 2000
      additionalProperties: false
      example:
        files:
        - digest: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
          environment: default
          key: checkout.limits
        message: commit 4f2a9c1
        operations:
        - {content: {max_items: 20}, environment: default, expected_version: any, key: checkout.limits, op: put}
    FolderFile:
      type: object
      description: The file of one config.
      required: [environment, key]
      properties:
        digest:
          type: [string, 'null']
          description: A digest of the file, which the client chooses. Without one, the config loses its mark.
          pattern: ^[0-9a-f]{64}$
          x-omitempty: true
        environment: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
        key:
          type: string
          description: The config key.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
      additionalProperties: false
    Freeze:
      type: object
      description: A time in which an environment accepts only emergency changes.
      required: [from, until, reason]
      properties:
        from: {type: string, format: date-time, description: 'The start, inclusive.'}
        reason:
          type: string
          description: Shown to those whose changes are refused. At most 1000 bytes.
          maxLength: 1000
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        until: {type: string, format: date-time, description: 'The end, exclusive.'}
      additionalProperties: false
    Grant:
      type: object
      description: A granted role of the user, with its permissions and scope.
      required: [role, project, environments, key_prefixes, permissions]
      properties:
        environments: {type: [array, 'null'], items: {type: string}, description: 'The environments; `null` for all.'}
        key_prefixes:
          type: [array, 'null']
          items: {type: string}
          description: The prefixes of config keys; `null` for all.
        permissions: {type: array, items: {type: string}, description: What the role allows.}
        project: {type: [string, 'null'], description: 'The project; `null` for the platform and all projects.'}
        role: {type: string, description: The role name.}
    Group:
      type: object
      description: A group.
      required: [name, display_name, parent, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When the group was created.}
        display_name: {type: string}
        name: {type: string, description: The name in paths.}
        parent: {type: [string, 'null'], description: The parent group.}
      example: {created_at: '2026-11-20T08:00:00.000Z', display_name: On call, name: on-call, parent: engineering}
    GroupList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Group'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    GroupMember:
      type: object
      description: A user of a group.
      required: [user]
      properties: {user: {type: string, description: The id of the user.}}
      example: {user: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23}
    GroupMemberList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/GroupMember'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    GroupPut:
      type: object
      description: The new state of a group.
      required: [display_name]
      properties:
        display_name: {type: string, maxLength: 100, minLength: 1, pattern: '^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$'}
        parent:
          type: [string, 'null']
          description: The parent group. The users of this group also have the parent's roles.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
          x-omitempty: true
      additionalProperties: false
      example: {display_name: On call, parent: engineering}
    Guard:
      type: object
      description: The time after the last stage in which a failure undoes the change.
      required: [state, ends_at]
      properties:
        awaited:
          type: array
          items: {$ref: '#/components/schemas/AwaitedService'}
          description: |-
            The services that read the change at their start, and have not tested it yet, as far as the caller may read
            their environments.
        ended_early:
          type: boolean
          description: True if the state is `passed` only because something, such as a later change, ended the guard before its time.
        ends_at:
          type: string
          format: date-time
          description: The earliest time at which it passes; while it waits, the end of that wait; after its end, the time of the end.
        reason: {type: string, description: 'Why it undid the change, failed, ended early, or is untested.'}
        state:
          type: string
          description: |-
            `watching`, `waiting` for a process to start with the change, `passed`, `undone`, `failed` if the undo was refused,
            or, under automatic policies, `untested`. Later releases may add states.
        undone_revision: {type: integer, format: int64, description: The revision that undid the change., minimum: 0}
        untested:
          type: boolean
          description: |-
            Whether it has ended without an instance, without work or without a restart. Unless the policies are automatic, its state is still
            `passed`.
    Harm:
      type: object
      description: Harm that began within five minutes of a change, or within a minute of a wave of its rollout.
      required: [symptoms, revisions, changes, changes_total, truncated]
      properties:
        change_requests:
          type: array
          items: {$ref: '#/components/schemas/SuspectRequest'}
          description: |-
            The change requests that may be the cause, the newest first. One that is still rolling out has no entry in
            `changes`. Absent if there are none.
        changes:
          type: array
          items: {$ref: '#/components/schemas/SuspectChange'}
          description: The changes that the caller may read, the newest first.
        changes_total:
          type: integer
          format: int64
          description: The number of changes in the alert, including those that the caller may not read. At most 20.
          minimum: 0
        revisions:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: The revisions of the changes, including those that the caller may not read.
        symptoms:
          type: array
          items: {type: string}
          description: |-
            `error_rate`, `crashed`, `repeated_exits`, `hang`, `client_errors` or `failed_route`. Later releases may add
            symptoms.
        truncated: {type: boolean, description: Whether more configs were changed than an alert can hold.}
    HeaderLine:
      type: object
      description: The header of an export.
      required: [format, project]
      properties:
        environment:
          type: string
          description: The exported environment; absent for a whole project.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        format:
          type: integer
          format: int32
          description: 'The version of the file format: 1.'
          maximum: 1
          minimum: 1
        own:
          type: boolean
          description: '`true`: the file contains only the environment''s own layers, without inherited configs.'
        project:
          type: string
          description: The exported project.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        revision: {type: integer, format: int64, description: The revision of the export., minimum: 0}
      additionalProperties: false
    Health:
      type: object
      description: A probe that passed.
      required: [status, checks]
      properties:
        checks: {type: array, items: {$ref: '#/components/schemas/HealthCheck'}}
        status:
          type: string
          description: '`ok`, or `degraded` if a check failed but traffic is still served.'
          example: ok
      example: {checks: [{detail: node1 leads, name: leader, ok: true}], status: ok}
    HealthCheck:
      type: object
      description: A check of a probe.
      required: [name, ok, detail]
      properties:
        detail: {type: string, description: The result in words.}
        name: {type: string, description: What is checked.}
        ok: {type: boolean, description: Whether the check passed.}
    HealthState: {type: string, description: The result of a health check., enum: [ok, starting, failing]}
    HistoryItem:
      type: object
      description: One version of a config, without its document.
      required: [version, revision, kind, schema, message, created_at, created_by, content_sha256]
      properties:
        content_sha256:
          type: [string, 'null']
          description: SHA-256 of the document's compact text, in hexadecimal; `null` for a deletion.
          maxLength: 64
          minLength: 64
        created_at: {type: string, format: date-time, description: When the version was made.}
        created_by: {type: string, description: The actor that made the version.}
        created_by_email: {type: string, description: 'The email address of the actor, if the caller may see it.'}
        environment:
          type: string
          description: |-
            With `layer=effective`: the environment whose layer changed. For the kind `base`: the environment whose base
            changed.
        from_environment: {type: string, description: 'For a promotion: the source environment.'}
        from_version:
          type: integer
          format: int64
          description: 'For a rollback: the version that was restored. For a promotion: the version in `from_environment`.'
          minimum: 0
        kind:
          type: string
          description: |-
            `create`, `update`, `patch`, `rollback`, `delete`, `import` or `promote`; with `layer=effective` also `base`.
            Later releases may add kinds.
          example: update
        message: {type: string, description: The reason for the change.}
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: How the layer combines with the base's document; absent if it replaces the document.
        refreshed_segments:
          type: array
          items: {type: string}
          description: |-
            For a flag: the segments that changed, if their copies are all that this version changed. Absent otherwise, and
            in the origins of values.
        revision: {type: integer, format: int64, description: The revision that made the version., minimum: 0}
        schema:
          oneOf:
          - $ref: '#/components/schemas/SchemaRef'
            description: The schema version that validated the document; `null` without a binding.
          - type: 'null'
        version: {type: integer, format: int64, minimum: 0}
        created_by_name:
          type: string
          description: The name of the actor, in lists of changes, if the caller may see it.
        review: {$ref: '#/components/schemas/Review'}
        secrets:
          type: array
          description: 'With `content`: the JSON Pointers of its secret values, if it has any.'
          items: {type: string}
      example:
        content_sha256: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
        created_at: 2026-11-21T09:30:00.125Z
        created_by: api-key:0198c0de
        kind: update
        message: raise
        revision: 1042
        schema: {name: limits, version: 2}
        version: 4
    HistoryItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/HistoryItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    HistoryVersion:
      allOf:
      - $ref: '#/components/schemas/HistoryItem'
      - type: object
        required: [content]
        properties:
          content: {description: 'The document; `null` for a deletion. Check `kind`: a document can also be `null`.'}
      description: One version of a config.
    Impact:
      type: object
      description: What a change reaches, and what the policies there demand.
      required: [environments, approvals_needed, policies]
      properties:
        approvals_needed:
          type: integer
          format: int32
          description: The fewest approvals that are still missing.
          minimum: 0
        automatic:
          type: boolean
          description: |-
            Whether a policy demands stages of this change to documents, and every policy that does is `automatic`. Absent
            if not.
        environments:
          type: array
          items: {type: string}
          description: The environments whose effective documents or rules the change can affect.
        policies:
          type: array
          items: {$ref: '#/components/schemas/PolicyDemand'}
          description: The policies of these environments.
        readers: {$ref: '#/components/schemas/Readers', description: 'For a change to documents: who reads them.'}
        warning_details:
          type: array
          items: {$ref: '#/components/schemas/Warning'}
          description: 'What the author may not have meant: in a dry run, in a new request, and when one open request is read.'
        warnings: {type: array, items: {type: string}, description: 'The messages of `warning_details`.'}
    ImportCounts:
      type: object
      description: The counts of one kind of item.
      required: [created, updated, unchanged, deleted]
      properties:
        created: {type: integer, format: int64, description: Items that did not exist before., minimum: 0}
        deleted: {type: integer, format: int64, description: Existing items that were not in the file., minimum: 0}
        unchanged:
          type: integer
          format: int64
          description: |-
            Existing items that were identical. Includes old schema versions skipped because the project's schema has a
            different history.
          minimum: 0
        updated:
          type: integer
          format: int64
          description: 'Existing items that were changed; for schemas: versions that were added to an existing schema.'
          minimum: 0
    ImportReport:
      type: object
      description: The result of an import.
      required: [project, mode, revision, environments, schemas, configs]
      properties:
        configs: {$ref: '#/components/schemas/ImportCounts', description: Configs.}
        contracts: {$ref: '#/components/schemas/ImportCounts', description: Contracts.}
        environments: {$ref: '#/components/schemas/ImportCounts', description: Environments.}
        mode: {type: string, description: '`create`, `merge` or `replace`.'}
        policies: {$ref: '#/components/schemas/ImportCounts', description: Policies.}
        project: {type: string}
        revision:
          type: integer
          format: int64
          description: The newest revision that the import made; if it made none, the revision that it read.
          minimum: 0
        schemas:
          $ref: '#/components/schemas/ImportCounts'
          description: Versions of schemas; `deleted` counts whole schemas.
        warning_details:
          type: array
          items: {$ref: '#/components/schemas/Warning'}
          description: The warnings about its changes.
      example:
        configs: {created: 2, deleted: 0, unchanged: 39, updated: 1}
        contracts: {created: 0, deleted: 0, unchanged: 0, updated: 0}
        environments: {created: 0, deleted: 0, unchanged: 1, updated: 0}
        mode: merge
        policies: {created: 1, deleted: 0, unchanged: 0, updated: 0}
        project: demo
        revision: 1042
        schemas: {created: 1, deleted: 0, unchanged: 0, updated: 0}
    ImportReportResult: {allOf: [{$ref: '#/components/schemas/ImportReport'}, {$ref: '#/components/schemas/DryRun'}]}
    Instance:
      type: object
      description: A process that reads configs and reports.
      required:
      - id
      - credential
      - labels
      - state
      - enrolled
      - duplicate
      - boot_id
      - applied_revision
      - last_contact_at
      - silent_ms
      - restarts
      properties:
        applied_revision: {type: integer, format: int64, description: The revision that it has processed., minimum: 0}
        boot_id: {type: string, description: The boot id of the last report.}
        changes:
          type: array
          items: {$ref: '#/components/schemas/CandidateReport'}
          description: What it did with candidates, as far as the caller may read them.
        crash:
          type: string
          description: The uncaught error that ended the process. It is empty unless the caller may read all configs.
        credential: {type: string, description: The actor that reports it.}
        duplicate: {type: boolean, description: Whether two processes report with this id.}
        enrolled: {type: boolean, description: Whether a join token or a trust rule fixed its id and labels.}
        health:
          $ref: '#/components/schemas/InstanceHealth'
          description: The result of its health check. The reason is shown to a caller who may read all configs.
        held_back:
          type: array
          items: {type: string}
          description: The keys of `rejected` that it lacks only because it refuses another config.
        id: {type: string, description: The id. It is unique for one credential.}
        keys:
          type: array
          items: {type: string}
          description: The keys that it reads; all, if this and `prefixes` are absent.
        labels:
          type: object
          description: Its labels. They are only claims, unless it is enrolled.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        last_contact_at:
          type: string
          format: date-time
          description: When it last reported, by the clock of this node.
        measure_fault:
          type: string
          description: Why a measure, a signal or the routes of its last report were dropped.
        measures: {$ref: '#/components/schemas/Measures', description: What the process has done since its start.}
        needs_restart:
          type: array
          items: {type: string}
          description: The keys whose changes it takes only at its next start, as far as the caller may read them.
        prefixes: {type: array, items: {type: string}, description: The prefixes of the keys that it reads.}
        rejected:
          type: array
          items: {$ref: '#/components/schemas/RejectedKey'}
          description: The stable configs that it refuses or holds back, as far as the caller may read them.
        restarts:
          type: integer
          format: int32
          description: How often it had a new boot id without a goodbye.
          minimum: 0
        runs:
          $ref: '#/components/schemas/RunningVersion'
          description: 'In a list with `key`: what it runs of that config.'
        sdk: {type: string, description: 'Its client, with the version.'}
        signals:
          type: object
          description: Its events since the start of the process.
          additionalProperties: {$ref: '#/components/schemas/SignalCounts'}
          propertyNames: {type: string}
        silent_ms: {type: integer, format: int64, description: 'The time since then, in milliseconds.', minimum: 0}
        state: {type: string, description: '`current`, `behind`, `rejected` or `lost`. Later releases may add states.'}
        stopping: {type: boolean, description: Whether the process was asked to stop.}
      example:
        applied_revision: 1042
        boot_id: 7f3a9c
        credential: api-key:0198c0de
        duplicate: false
        enrolled: false
        id: web-1
        labels: {zone: a}
        last_contact_at: 2026-11-21T09:30:00.125Z
        restarts: 0
        silent_ms: 1200
        state: current
    InstanceAssertion:
      type: object
      description: The proof that an instance has its private key.
      required: [assertion]
      properties:
        assertion:
          type: string
          description: |-
            A JWT that the key has signed with `EdDSA` or `ES256`. Its claims are `sub`, the subject of the enrolment, and
            `iat`, within five minutes of the server's clock.
      additionalProperties: false
      example: {assertion: 'eyJ…'}
    InstanceCertificate:
      type: object
      description: A client certificate for 24 hours.
      required: [certificate, expires_at]
      properties:
        certificate: {type: string, description: 'The certificate for the key of the instance, in PEM.'}
        expires_at: {type: string, format: date-time, description: When it expires.}
      example: {certificate: '-----BEGIN CERTIFICATE-----…', expires_at: '2026-11-21T08:10:00.000Z'}
    InstanceCounts:
      type: object
      description: Numbers of instances by state.
      required: [current, behind, rejected, lost]
      properties:
        behind: {type: integer, format: int64, description: They have not applied a change yet., minimum: 0}
        current: {type: integer, format: int64, description: They run the newest configs., minimum: 0}
        lost:
          type: integer
          format: int64
          description: They have been silent for 45 seconds, or have reported a crash.
          minimum: 0
        rejected: {type: integer, format: int64, description: They refuse a config or a candidate., minimum: 0}
    InstanceHealth:
      type: object
      description: The health of an instance.
      required: [state]
      properties:
        reason:
          type: [string, 'null']
          description: Why it fails, in at most 500 bytes.
          maxLength: 500
          x-omitempty: true
        state: {$ref: '#/components/schemas/HealthState', description: The result of the last check.}
      additionalProperties: false
    InstanceList:
      type: object
      description: A page of the instances of an environment.
      required: [items, next_page_token, counts, silent_watchers, complete]
      properties:
        by_key:
          $ref: '#/components/schemas/InstancesByKey'
          description: 'With `by_key=true`: the readers of each config.'
        complete:
          type: boolean
          description: False while this node has just started or hears nothing from another member.
        counts:
          $ref: '#/components/schemas/InstanceCounts'
          description: The instances on all pages, whatever `state` selects.
        items:
          type: array
          items: {$ref: '#/components/schemas/Instance'}
          description: The instances, sorted by id.
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
        silent_readers:
          type: array
          items: {$ref: '#/components/schemas/SilentReader'}
          description: The API keys that have read through a drop-in endpoint in the last 24 hours. Such readers do not report.
        silent_watchers:
          type: integer
          format: int64
          description: The watchers of the environment that do not report.
          minimum: 0
      example:
        complete: true
        counts: {behind: 0, current: 0, lost: 0, rejected: 0}
        items: []
        next_page_token: ''
        silent_readers: []
        silent_watchers: 0
    InstanceReport:
      type: object
      description: |-
        The whole state of an instance. It replaces the previous report.

        Send `health`, `pending`, `reloads_by_restart`, `restart_for`, `sdk`, `signals`, `stopping` and a change's
        `proven_ms` only to a server that has responded with `Guardian-Report-After-Ms`. `crash`, `held_back`,
        `held_back_since`, `measures`, `needs_restart` and `unused` need `Guardian-Report-Version: 2`. `routes`, `used` and `uses_more`
        need 3, and `at_start` needs 4.
      required: [boot_id, applied_revision]
      properties:
        applied_revision:
          type: integer
          format: int64
          description: The instance has processed all changes up to this revision, and runs those that it does not list as rejected.
          maximum: 9223372036854775807
          minimum: 0
        at_start:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: The first 100 keys that the application reads only at its start, so that it cannot test a change to them.
          maxItems: 100
        boot_id: {type: string, description: Differs at each start of the process., maxLength: 64, minLength: 1}
        changes:
          type: array
          items: {$ref: '#/components/schemas/CandidateReport'}
          description: What it did with the candidates that it has.
          maxItems: 16
        consumers:
          type: array
          items: {type: string, pattern: '^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$'}
          description: 'The consumers whose contracts it relies on. Default: all contracts of its keys.'
          maxItems: 16
        crash:
          type: [string, 'null']
          description: The uncaught error that is ending the process, or why its start has failed, in at most 500 bytes.
          maxLength: 500
          x-omitempty: true
        health:
          oneOf:
          - $ref: '#/components/schemas/InstanceHealth'
            description: 'The result of its health check, on stable configs too. Default: `ok`.'
          - type: 'null'
          x-omitempty: true
        held_back:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: The first 16 keys whose newest stable version the application lacks because it refuses another key.
          maxItems: 16
        held_back_since:
          type: [integer, 'null']
          format: int64
          description: 'If it holds back more keys: the revision of the stable configs that it runs.'
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        keys:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: 'The keys that it reads. Without `keys` and `prefixes`: all that its credential may read.'
          maxItems: 100
        labels:
          type: object
          description: The same labels as in `Guardian-Instance`.
          additionalProperties: {type: string, pattern: '^[ -~]{1,128}$'}
          propertyNames: {type: string, pattern: '^[a-z][a-z0-9._-]{0,62}$'}
          maxProperties: 16
        measures:
          oneOf:
          - $ref: '#/components/schemas/Measures'
            description: What the process has done. A client that sends it must send `held_back` too.
          - type: 'null'
          x-omitempty: true
        needs_restart:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: The first 16 keys that the application read at its start, and that have changed since.
          maxItems: 16
        pending:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: The change requests whose candidates it takes, or has taken without being ready yet.
          maxItems: 16
        prefixes:
          type: array
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]*$'}
          description: The prefixes of the keys that it reads.
          maxItems: 100
        rejected:
          type: array
          items: {$ref: '#/components/schemas/RejectedKey'}
          description: The stable configs that it refuses at present.
          maxItems: 16
        reloads_by_restart: {type: boolean, description: Whether its application must restart to take a change.}
        restart_for:
          type: [integer, 'null']
          format: int64
          description: Asks whether the application may restart now for the configs of this revision. `Guardian-Restart` answers.
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        routes:
          oneOf:
          - $ref: '#/components/schemas/Routes'
            description: Its routes that may be broken. Without this member, its routes are untested.
          - type: 'null'
          x-omitempty: true
        sdk:
          type: [string, 'null']
          description: |-
            The client and its version, such as `rust/0.6.0`, in at most 64 bytes. A client that sends it must send
            `pending` too.
          maxLength: 64
          minLength: 1
          pattern: ^[^\x00-\x1f\x7f-\x9f]*$
          x-omitempty: true
        signals:
          type: object
          description: |-
            At most 8 kinds of events beside `job` and `flags`, counted since the start of the process. A name has the form
            of a label's name.
          additionalProperties: {$ref: '#/components/schemas/SignalCounts'}
          propertyNames: {type: string, pattern: '^[a-z][a-z0-9._-]{0,62}$'}
        stopping: {type: boolean, description: Whether the process was asked to stop. Its end then counts as a goodbye.}
        unused:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: The first 100 keys of its candidates that the application has never bound, read or evaluated.
          maxItems: 100
        used:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: |-
            The keys that it uses, and has not yet named today in UTC. Unless the request has the header
            `Guardian-Report-Version: 3`, the use of the other keys that it reads is unknown.
          maxItems: 200
        uses_more: {type: boolean, description: Whether it uses keys that it cannot name.}
      additionalProperties: false
      example: {applied_revision: 1042, boot_id: 7f3a9c, labels: {zone: a}}
    InstancesByKey:
      type: object
      description: |-
        The selected instances that are not lost, counted by what they read, as far as the caller may read it. The readers of
        a config are the sum of its entry in `keys` and of the `prefixes` that its key has.
      required: [keys, prefixes, rejections, truncated]
      properties:
        keys:
          type: array
          items: {$ref: '#/components/schemas/KeyReaders'}
          description: The keys that instances name.
        prefixes:
          type: array
          items: {$ref: '#/components/schemas/PrefixReaders'}
          description: The prefixes that instances read.
        rejections:
          type: array
          items: {$ref: '#/components/schemas/KeyRejection'}
          description: The stable configs that instances refuse.
        truncated:
          type: boolean
          description: Whether a list was cut after the 2,000 entries with the most instances.
    Invitation:
      type: object
      description: An invitation, without its token.
      required: [id, email, role, created_by, created_at, expires_at]
      properties:
        created_at: {type: string, format: date-time, description: When the invitation was created.}
        created_by: {type: string, description: The actor that created the invitation.}
        email: {type: string, description: The email address.}
        expires_at: {type: string, format: date-time, description: When the invitation expires.}
        id: {type: string}
        role: {oneOf: [{$ref: '#/components/schemas/InvitationRole', description: The role to grant.}, {type: 'null'}]}
      example:
        created_at: 2026-11-20T08:00:00.000Z
        created_by: user:0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
        email: ann@example.org
        expires_at: 2026-11-27T08:00:00.000Z
        id: 0198c0de
        role: {project: demo, role: editor}
    InvitationList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Invitation'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    InvitationRole:
      type: object
      description: A role in a project or an organisation. With neither, it applies to the platform.
      required: [role]
      properties:
        organisation:
          type: [string, 'null']
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
          x-omitempty: true
        project:
          type: [string, 'null']
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
          x-omitempty: true
        role:
          type: string
          description: '`viewer`, `editor`, `admin`, `platform-admin` (platform only), or a custom role.'
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
      example: {project: demo, role: editor}
    Job:
      type: object
      description: One job on one member.
      required: [name, member, state, last_run, last_success_at, next_run_at, progress, runs, failures]
      properties:
        failures: {type: integer, format: int64, description: How many of them failed., minimum: 0}
        last_run:
          oneOf:
          - {$ref: '#/components/schemas/JobRun', description: 'The last run that ended; `null` without one.'}
          - type: 'null'
        last_success_at:
          type: [string, 'null']
          format: date-time
          description: When the last successful run ended; `null` without one.
        member: {type: string, description: The name of the member.}
        name: {type: string, description: 'The name of the job, such as `backup`.'}
        next_run_at:
          type: [string, 'null']
          format: date-time
          description: '`null` while the job runs, and if no run is foreseen.'
        progress:
          oneOf:
          - $ref: '#/components/schemas/JobProgress'
            description: How far the current run has come; `null` if it has not said.
          - type: 'null'
        runs: {type: integer, format: int64, description: The number of runs since the member started., minimum: 0}
        state:
          type: string
          description: '`waiting`, `running`, or `standby` if the job is the leader''s and the member does not lead.'
    JobList:
      type: object
      description: The background jobs of all members.
      required: [items, unreported]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Job'}, description: 'Sorted by job, then by member.'}
        unreported: {type: array, items: {type: string}, description: The names of the members that did not respond.}
      example:
        items:
        - failures: 0
          last_run:
            duration_ms: 2000
            message: wrote /backups/prod-1042.backup
            result: ok
            started_at: 2026-08-23T00:00:00.125Z
          last_success_at: 2026-08-23T00:00:02.125Z
          member: node1
          name: backup
          next_run_at: 2026-08-24T00:00:00.000Z
          progress: null
          runs: 12
          state: waiting
        unreported: []
    JobProgress:
      type: object
      description: The progress of a run.
      required: [done, total, unit]
      properties:
        done: {type: integer, format: int64, description: How much is done., minimum: 0}
        total:
          type: [integer, 'null']
          format: int64
          description: How much there is to do; `null` if that is not known.
          minimum: 0
        unit: {type: string, description: 'What is counted, such as `bytes`.'}
    JobRun:
      type: object
      description: A run that has ended.
      required: [started_at, duration_ms, result, message]
      properties:
        duration_ms: {type: integer, format: int64, description: 'How long it took, in milliseconds.', minimum: 0}
        message:
          type: [string, 'null']
          description: What the run did, or why it failed; `null` if there is nothing to tell.
        result: {type: string, description: '`ok` or `failed`.'}
        started_at: {type: string, format: date-time, description: When the run began.}
    JoinToken:
      allOf:
      - $ref: '#/components/schemas/EntryAccess'
      - type: object
        required: [id, name, uses, used, enrolled, expires_at, created_at, created_by]
        properties:
          created_at: {type: string, format: date-time, description: When the token was created.}
          created_by: {type: string, description: The actor that created the token.}
          enrolled: {type: integer, format: int64, description: How many of those are not deregistered., minimum: 0}
          expires_at: {type: string, format: date-time, description: Until when instances can enrol.}
          id: {type: string, description: 'The id in URLs. Its instances act as `api-key:<id>`.'}
          name: {type: string, description: The display name.}
          used: {type: integer, format: int32, description: How many have enrolled., minimum: 0}
          uses: {type: integer, format: int32, description: How many instances can enrol in total., minimum: 0}
      description: A join token, without its text.
      example:
        access_ends_at: null
        created_at: 2026-11-20T08:00:00.000Z
        created_by: system
        enrolled: 1
        environments: [production]
        expires_at: 2026-11-20T09:00:00.000Z
        id: 0198c0de
        key_prefixes: null
        labels: {zone: a}
        name: web hosts
        permissions: ['config:document:read']
        project: demo
        used: 1
        uses: 3
    JoinTokenList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/JoinToken'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    JsonPatch:
      type: array
      items: {$ref: '#/components/schemas/PatchOperation'}
      description: Operations on a document (RFC 6902), applied in order, all or none.
      maxItems: 128
    KeptValue:
      type: object
      description: A value that a promotion leaves unchanged.
      required: [key, pointer]
      properties:
        key:
          type: string
          description: The key of a config that the promotion selects.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        pointer:
          type: string
          description: The position in the content, as a JSON Pointer; empty for the whole config.
          pattern: ^(/([^/~]|~[01])*)*$
      additionalProperties: false
    KeyChallenge:
      type: object
      description: How a sign-in can be completed, besides a recovery code.
      required: [totp]
      properties:
        options:
          type: object
          description: The options for `navigator.credentials.get`; absent if no security key can be used.
        totp: {type: boolean, description: Whether the user has one-time passwords.}
      example: {options: {challenge: 4hT8}, totp: false}
    KeyChallengeRequest:
      type: object
      description: A sign-in that waits for the second factor.
      required: [challenge]
      properties: {challenge: {type: string, description: The challenge of the first step., maxLength: 2048}}
      additionalProperties: false
      example: {challenge: gdn_mfa_4hT8}
    KeyGroup:
      type: object
      description: The keys of one kind.
      required: [kind, keys, differing_members, next_step]
      properties:
        differing_members:
          type: array
          items: {type: string}
          description: The members that have or use other keys than most members; all of them in a tie.
        keys:
          type: array
          items: {$ref: '#/components/schemas/KeyStanding'}
          description: The keys, those in use first.
        kind: {type: string, description: '`signing`, `pepper`, `cluster`, `root`, `backup`, `peer_ca` or `https_ca`.'}
        next_step:
          type: [string, 'null']
          description: What an operator should do next; `null` if nothing is left to do.
    KeyLeftover:
      type: object
      description: Something that an API key has created, and that stays valid without its secret.
      required: [kind, id]
      properties:
        id: {type: string, description: 'Its name in the audit, such as `shop/webhooks/1`.'}
        kind:
          type: string
          description: '`api_key`, `join_token`, `trust_rule` or `webhook`. Before format version 7 is active, also `change_request`.'
    KeyLeftovers:
      type: object
      description: What an API key leaves behind after its revocation, or after a rotation without an overlap.
      properties:
        remaining:
          type: array
          items: {$ref: '#/components/schemas/KeyLeftover'}
          description: The newest 100 things that the key has created, and that stay valid.
        unlisted:
          type: integer
          format: int64
          description: The number of further ones, including those that the caller may not read.
          minimum: 0
        withdrawn:
          type: array
          items: {type: string}
          description: The first 100 change requests that a rotation has ended, such as `shop/changes/7`. A retry repeats one.
    KeyLeftoversResult: {allOf: [{$ref: '#/components/schemas/KeyLeftovers'}, {$ref: '#/components/schemas/DryRun'}]}
    KeyNeed:
      type: object
      description: Something that needs a key.
      required: [what, count, until]
      properties:
        count:
          type: [integer, 'null']
          format: int64
          description: How many there are; `null` if they were not counted.
          minimum: 0
        until:
          type: [string, 'null']
          format: date-time
          description: When the last of them has certainly expired; `null` if they do not expire.
        what:
          type: string
          description: '`passwords`, `second_factors`, `projects`, `backups`, `access_tokens` or `instance_credentials`.'
    KeyOptions:
      type: object
      description: The start of the registration of a security key.
      required: [options]
      properties: {options: {type: object, description: 'The options for `navigator.credentials.create`.'}}
      example: {options: {challenge: 4hT8}}
    KeyOverview:
      type: object
      description: The keys of all members, and the state of their rotation.
      required: [kinds, platform_keys, unreported, omissions]
      properties:
        kinds:
          type: array
          items: {$ref: '#/components/schemas/KeyGroup'}
          description: One entry for each kind of key that the cluster has or needs.
        omissions:
          type: array
          items: {type: string}
          description: What could not be counted or listed, and why, as sentences.
        platform_keys:
          type: array
          items: {$ref: '#/components/schemas/PlatformKeyAge'}
          description: The API keys of the platform. Empty if the caller may not list them.
        unreported: {type: array, items: {type: string}, description: The names of the members that did not respond.}
      example:
        kinds:
        - differing_members: []
          keys:
          - created_at: 2026-11-21T09:30:00.000Z
            fingerprint: 6f1c0a52d3b49e87
            held_by: [node1]
            keep_because: it is in use on node1
            name: pepper-1795253400
            needed_by: [{count: 12, until: null, what: passwords}]
            state: current
            used_by: [node1]
            users: []
          kind: pepper
          next_step: null
        omissions: []
        platform_keys: []
        unreported: []
    KeyReaders:
      type: object
      description: The instances that name a key.
      required: [key, instances]
      properties:
        instances: {type: integer, format: int64, description: Their number., minimum: 0}
        key: {type: string, description: The config key.}
    KeyRejection:
      type: object
      description: The instances that refuse a stable config.
      required: [key, instances, reason]
      properties:
        instances: {type: integer, format: int64, description: Their number., minimum: 0}
        key: {type: string, description: The config key.}
        reason: {type: string, description: The reason that the first of them gives.}
    KeyResponse:
      type: object
      description: The second step of a sign-in, with a security key.
      required: [challenge, credential]
      properties:
        challenge: {type: string, description: The challenge of the first step., maxLength: 2048}
        credential: {type: object, description: 'The result of `navigator.credentials.get`.'}
      additionalProperties: false
      example: {challenge: gdn_mfa_4hT8, credential: {id: 4hT8}}
    KeyRotation:
      type: object
      description: The result of a rotation.
      required: [root_key, rewrapped, more, unavailable]
      properties:
        more: {type: boolean, description: Whether the request must be repeated for further seeds.}
        rewrapped:
          type: integer
          format: int64
          description: The number of projects that this request moved to it.
          minimum: 0
        root_key: {type: string, description: The current root key.}
        unavailable:
          type: array
          items: {type: string}
          description: The projects whose seeds the node cannot unwrap. They keep their root key.
        warnings:
          type: array
          items: {type: string}
          description: Why projects get no new seed, so that an earlier root key may open their later values too.
      example: {more: false, rewrapped: 12, root_key: 'file:6f1c0a52d3b49e87', unavailable: [], warnings: []}
    KeyStanding:
      type: object
      description: One key.
      required: [name, fingerprint, created_at, state, held_by, used_by, needed_by, keep_because, users]
      properties:
        created_at:
          type: [string, 'null']
          format: date-time
          description: When it was created; `null` if that is not known.
        fingerprint:
          type: string
          description: Identifies the key, and is not secret. For a missing key, it is what the stored data calls the key.
        held_by: {type: array, items: {type: string}, description: The members that have loaded it.}
        keep_because:
          type: [string, 'null']
          description: Why it must not be removed yet; `null` if it can be removed.
        name: {type: string, description: 'The name of its file without the extension, or else its fingerprint.'}
        needed_by:
          type: array
          items: {$ref: '#/components/schemas/KeyNeed'}
          description: What would stop working without it.
        state:
          type: string
          description: |-
            `current` if a member uses it for new data; `next` before that, and `old` afterwards; `missing` if stored data
            needs it, but no member reports it.
        used_by: {type: array, items: {type: string}, description: The members that use it for new data.}
        users:
          type: array
          items: {type: string}
          description: |-
            The e-mail addresses of up to 10,000 users who need a key that is not current. Empty if the caller may not list
            users.
    KeyUseItem:
      allOf:
      - $ref: '#/components/schemas/LastUse'
      - type: object
        required: [key, environments]
        properties:
          environments:
            type: array
            items: {$ref: '#/components/schemas/EnvironmentUse'}
            description: The selected environments that have the key, as far as the caller may read it.
          key: {type: string, description: The config key.}
      description: The last use of a key in all listed environments together, and in each of them.
      example:
        environments: [{environment: prod, last_used_on: 2026-11-21, state: used}]
        key: checkout.limits
        last_used_on: 2026-11-21
        state: used
    KeyUseItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/KeyUseItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    LastUse:
      type: object
      description: Whether a config is in use. Days are dates in UTC.
      required: [state]
      properties:
        last_used_on: {type: string, format: date, description: The day of the last use that is stored.}
        state:
          type: string
          description: '`used` if a program has used it in the last 7 days, or else `unused` or `unknown`.'
        unknown_reason:
          type: string
          description: |-
            For `unknown`: `bulk` if a program has read the key without saying whether it uses it, `new_record` if uses have
            been recorded for less than 7 days, `segment` for a segment, `no_access` if the caller may not read an inheriting
            environment, or `no_database`. Later releases may add reasons.
        unused_since:
          type: string
          format: date
          description: 'For `unused`: no program can have used it after this day.'
    Layer:
      type: object
      description: A layer of a document.
      required: [environment, version, mode]
      properties:
        environment: {type: string, description: The environment of the layer.}
        mode: {$ref: '#/components/schemas/LayerMode', description: How the layer combines with the layers below.}
        version: {type: integer, format: int64, description: The version of the layer., minimum: 0}
    LayerMode:
      type: string
      description: |-
        How a layer combines with the base's document: `replace` is a whole document, `merge` is a merge patch (RFC 7396),
        and `hide` removes the config from the environment.
      enum: [replace, merge, hide]
    Leader:
      type: object
      description: The leader.
      required: [leader_id]
      properties:
        leader_id: {type: string, description: The id of the leader. A decimal number as a string., example: '1'}
      example: {leader_id: '4611686018427387904'}
    LimitedList:
      type: object
      description: The principals that are refused most.
      required: [items, unreported_members]
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/LimitedPrincipal'}
          description: At most 50, the most refusals first.
        unreported_members:
          type: integer
          format: int64
          description: The number of members whose refusals are missing, because they do not respond.
          minimum: 0
      example: {items: [], unreported_members: 0}
    LimitedPrincipal:
      type: object
      description: The refusals of one principal at one limit.
      required: [principal, limit, refused, last_refused_at]
      properties:
        last_refused_at: {type: string, format: date-time, description: When the last one was refused.}
        limit:
          type: string
          description: |-
            The name of the limit, such as `read`, `write` or `requests`.

            `requests` counts requests in progress, of which a project may use 80 % of `limits.requests_max`.
            `large_commands` follows `limits.large_mib_per_second`, `answer_bytes` follows
            `limits.answer_mib_per_principal`, and `answer_bytes_of_node` follows `limits.answer_mib`. `large_documents`
            allows a project one diff, or one document above 64 KiB, at a time. `imports` allows one for a project and four
            on a node, and `exports` two and eight. `proposals`, `read_barriers`, `password_hashes` and `connections` are
            queues of the node. `identity_database` means that the database has not caught up with the cluster's state, and
            `plan_check` that the check of a plan took too long.
        principal: {type: string, description: '`user:<id>` or `api-key:<id>`, as in the audit.'}
        project: {type: string, description: The project of an API key.}
        refused:
          type: integer
          format: int64
          description: The number of refused requests. A node drops its count after an hour without one.
          minimum: 0
      example:
        last_refused_at: 2026-11-20T08:00:00.000Z
        limit: read
        principal: api-key:0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
        project: demo
        refused: 120
    LogFilter:
      type: object
      description: The log filter of a node.
      required: [filter]
      properties:
        filter:
          type: string
          description: A level (`off`, `error`, `warn`, `info`, `debug`, `trace`), with exceptions for modules, as in `log.filter`.
          maxLength: 1024
          minLength: 1
      additionalProperties: false
      example: {filter: 'info,openraft=error'}
    Login:
      type: object
      description: The first step of a sign-in.
      required: [email, password]
      properties:
        device: {type: string, description: 'The name of the device; control characters are removed.', maxLength: 256}
        email: {type: string, description: The email address., maxLength: 254}
        password: {type: string, format: password, maxLength: 256}
      additionalProperties: false
      example: {email: 'ada@example.com', password: correct horse battery staple}
    Matrix:
      type: object
      description: A page of the keys of a project by its environments.
      required: [revision, environments, items, next_page_token]
      properties:
        environments:
          type: array
          items: {$ref: '#/components/schemas/MatrixColumn'}
          description: 'The columns: abstract environments first, then in the order of their creation.'
        items: {type: array, items: {$ref: '#/components/schemas/MatrixRow'}, description: 'The rows, sorted by key.'}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
        revision: {type: integer, format: int64, description: The revision of all pages., minimum: 0}
      example:
        environments: [{abstract: false, name: default}]
        items: [{cells: [{preview: '80', state: own, variant: 0, version: 4}], differs: false, key: web}]
        next_page_token: ''
        revision: 1042
    MatrixCell:
      type: object
      description: A key in an environment.
      required: [state]
      properties:
        difference_count:
          type: integer
          description: 'For `differs`: the number of such values; 0 if only the order of members differs.'
          minimum: 0
        differences:
          type: array
          items: {$ref: '#/components/schemas/CellDifference'}
          description: 'For `differs`: the first five values in which the document differs.'
        preview: {type: string, description: 'The first 200 characters of the own layer, or of the inherited document.'}
        source: {type: string, description: 'For `inherited`: the environment of the topmost layer.'}
        state:
          type: string
          description: |-
            `own`, `differs`, `inherited`, `missing`, `hidden` or `no_access`. `differs` is an own layer that gives another
            document than the base. An environment without a base is compared with the first such column that has the config.
        variant: {type: integer, description: Cells of a row with equal documents have the same number., minimum: 0}
        version: {type: integer, format: int64, description: 'The version of the environment''s own layer.', minimum: 0}
    MatrixColumn:
      type: object
      description: An environment of the matrix.
      required: [name, abstract]
      properties:
        abstract: {type: boolean, description: Whether the environment is only a base.}
        base: {type: string, description: The environment whose configs are inherited.}
        name: {type: string}
    MatrixRow:
      type: object
      description: A key of the matrix.
      required: [key, differs, cells]
      properties:
        cells:
          type: array
          items: {$ref: '#/components/schemas/MatrixCell'}
          description: One cell for each of the `environments`.
        differs:
          type: boolean
          description: |-
            Whether the readable environments that are not abstract get different documents, or only some get one.
            An environment without any config does not count.
        key: {type: string, description: The config key.}
    MeasurePoint:
      type: object
      description: The values of a measure at one time.
      required: [at, worse]
      properties:
        at: {type: string, format: date-time, description: When they were measured.}
        cohort: {type: number, format: double, description: The value of the cohort.}
        stable: {type: number, format: double, description: The value of the instances outside the cohort.}
        worse: {type: boolean, description: Whether the cohort was worse.}
    MeasureResult:
      type: object
      description: |-
        One measure of a group. `errors` and `4xx` are shares from 0 to 1. `hang` is finished work and `traffic` is started
        work, per second and instance. `duration` is the median in milliseconds, and `cpu` is cores per instance.
      required: [name, state, events, history]
      properties:
        cohort: {type: number, format: double, description: The recent value of the cohort.}
        earlier: {type: number, format: double, description: The value of the cohort before the change.}
        events:
          type: integer
          format: int64
          description: The events of the cohort that the state rests on.
          minimum: 0
        history:
          type: array
          items: {$ref: '#/components/schemas/MeasurePoint'}
          description: The last values, the oldest first.
        name:
          type: string
          description: '`errors`, `hang`, `4xx`, `duration`, `traffic` or `cpu`. Later releases may add measures.'
        stable: {type: number, format: double, description: The recent value of the instances outside the cohort.}
        state:
          type: string
          description: |-
            `pending`, `passing`, `worse`, `warning` if it is worse but cannot hold or abort, `untested` with too little work
            or no reference, or `ignored`. Later releases may add states.
    Measurement:
      type: object
      description: One value of a signal or of a metric check.
      required: [at, failing]
      properties:
        at: {type: string, format: date-time, description: When it was measured.}
        failing: {type: boolean, description: Whether it was out of bounds.}
        value: {type: number, format: double, description: Absent without data.}
    Measures:
      type: object
      description: Counters since the start of the process. Malformed or falling ones are dropped, and the rest of the report counts.
      required: [uptime_ms]
      properties:
        cpu_ms:
          type: [integer, 'null']
          format: int64
          description: The user and system time of the process.
          minimum: 0
          x-omitempty: true
        uptime_ms:
          type: integer
          format: int64
          description: The time since the start, by a steady clock.
          minimum: 0
        work:
          oneOf:
          - {$ref: '#/components/schemas/Work', description: Absent without a middleware or a job timer.}
          - type: 'null'
          x-omitempty: true
      additionalProperties: false
    Member:
      type: object
      description: A member of the cluster.
      required: [id, name, role, voter, reachable, applied_index, lag, peer_addr, api_url, release]
      properties:
        api_url: {type: string, description: The URL for clients.}
        applied_index:
          type: [integer, 'null']
          format: int64
          description: The applied log index; `null` if unknown.
          minimum: 0
        disk_low:
          type: boolean
          description: Whether the member is low on disk space, so that changes are refused with `disk_full`; absent if unknown.
        id:
          type: string
          description: The id. A decimal number as a string, because it may exceed 2^53.
          example: '1'
        lag:
          type: [integer, 'null']
          format: int64
          description: How many log entries the member is behind; `null` if unknown.
          minimum: 0
        name: {type: string, description: 'Its `node.name`.'}
        peer_addr: {type: string, description: 'The address for other members: host and port.'}
        reachable: {type: boolean, description: Whether the answering node can reach the member.}
        release: {type: [string, 'null'], description: 'The release that the member runs; `null` if unknown.'}
        role: {$ref: '#/components/schemas/RaftRole', description: The Raft role.}
        voter: {type: boolean, description: Whether the member is a voter.}
      example:
        api_url: http://10.0.0.1:8080
        applied_index: 2093
        id: '4611686018427387904'
        lag: 0
        name: node1
        peer_addr: 10.0.0.1:9080
        reachable: true
        release: 0.6.0
        role: leader
        voter: true
    MemberChange:
      type: object
      description: New addresses of a member; omitted addresses do not change.
      properties:
        api_url:
          type: string
          description: 'The URL for clients: http or https, without a user, query or fragment.'
          maxLength: 255
          pattern: ^https?://[!-~]+$
        peer_addr:
          type: string
          description: 'The address for other members: host and port.'
          maxLength: 255
          pattern: ^[!-~]+:[0-9]{1,5}$
      additionalProperties: false
      example: {peer_addr: '10.0.1.4:9080'}
      minProperties: 1
    MemberKeys:
      type: object
      description: The root keys of one member.
      required: [name, state, current_root_key, root_keys, cause]
      properties:
        cause: {type: [string, 'null'], description: 'Why it is `at_risk` or `unavailable`; otherwise `null`.'}
        current_root_key: {type: [string, 'null'], description: 'Its newest root key; `null` without one.'}
        name: {type: string, description: The name of the member.}
        root_keys: {type: array, items: {type: string}, description: The root keys that it can use.}
        state:
          type: string
          description: |-
            `ready`; `not_configured` without root keys and seeds; `pending` while it unwraps seeds; `at_risk` if it serves
            all secrets, but a root key is missing or unusable; or `unavailable` if it cannot serve some secrets.
    MemberList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Member'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    MemberPut:
      type: object
      description: A role to grant. It keeps the limits of the subject's present role, unless it has others or removes them.
      required: [role]
      properties:
        all_environments: {type: boolean, description: '`true` removes the present limit to environments.'}
        all_key_prefixes: {type: boolean, description: '`true` removes the present limit to key prefixes.'}
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        key_prefixes:
          type: [array, 'null']
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]{1,255}$'}
          description: The prefixes of config keys in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        role:
          type: string
          description: '`viewer`, `editor`, `admin`, `platform-admin` (platform only), or a custom role.'
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
      example: {role: editor}
    MetricCheck:
      type: object
      description: A Prometheus query whose every result must stay within bounds. Three failures in a row abort the rollout.
      required: [name, server, query]
      properties:
        interval_seconds:
          type: [integer, 'null']
          format: int32
          description: 'The time between two queries. Default: 10.'
          maximum: 3600
          minimum: 1
          x-omitempty: true
        max:
          type: [number, 'null']
          format: double
          description: The highest value that passes. A check needs `max` or `min`.
          x-omitempty: true
        min: {type: [number, 'null'], format: double, description: The lowest value that passes., x-omitempty: true}
        name:
          type: string
          description: The name in the progress and in the reason of an abort.
          maxLength: 63
          minLength: 1
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        query:
          type: string
          description: |-
            An instant query. `${project}` and `${change}` are replaced; `${environments}` and `${instances}`, the cohort,
            by regular expressions for use within double quotes.
          maxLength: 2000
          minLength: 1
        server:
          type: string
          description: A Prometheus server from the settings of the nodes.
          maxLength: 63
          minLength: 1
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
    MetricResult:
      type: object
      description: The last result of a metric check.
      required: [name, query, state, failures]
      properties:
        detail: {type: string, description: Why there is no data.}
        failures: {type: integer, format: int32, description: The failures in a row., minimum: 0}
        history:
          type: array
          items: {$ref: '#/components/schemas/Measurement'}
          description: The last 30 results of the stage, the oldest first.
        name: {type: string, description: The name of the check.}
        query: {type: string, description: 'The query as it was sent, cut after 2000 bytes.'}
        state: {type: string, description: '`passing`, `failing`, `no_data`, or `pending` before the first result.'}
        value: {type: number, format: double, description: The result that is worst for the bounds.}
    NamedEnvironmentChange:
      type: object
      description: A change to an environment, with the name of the environment.
      required: [name, change]
      properties:
        change: {$ref: '#/components/schemas/EnvironmentChange'}
        name:
          type: string
          description: The environment.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
    NewApiKey:
      type: object
      description: A new API key.
      required: [name]
      properties:
        assistant:
          type: boolean
          description: |-
            `true`: a key that only reads and proposes, within the caller's rights, for at most 30 days. A user must confirm
            what it proposes. Leave out `permissions`, which every other key needs. Whoever may propose can create one.
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        expires_at:
          type: [string, 'null']
          format: date-time
          description: When the API key expires. The default is never.
          x-omitempty: true
        key_prefixes:
          type: [array, 'null']
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]{1,255}$'}
          description: The prefixes of config keys in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        monitor:
          type: boolean
          description: |-
            `true`: a key that only sends alarms, for the `environments`, which it needs. Leave out `permissions`. The caller must
            be allowed to write the configs there.
        name:
          type: string
          description: The display name, at most 100 bytes.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        networks:
          type: [array, 'null']
          items: {type: string}
          description: The client addresses that are accepted, as CIDR ranges such as `10.1.0.0/16` or as single addresses; all if left out. A caller with networks must name the same or narrower ones.
          maxItems: 32
          minItems: 1
          x-omitempty: true
        permissions:
          type: array
          items:
            type: string
            enum:
            - cluster:member:read
            - cluster:member:write
            - config:document:delete
            - config:document:read
            - config:document:write
            - config:schema:delete
            - config:schema:read
            - config:schema:write
            - project:environment:delete
            - project:environment:read
            - project:environment:write
            - audit:record:read
            - platform:group:read
            - platform:group:write
            - platform:organisation:read
            - platform:organisation:write
            - platform:role:read
            - platform:role:write
            - platform:user:read
            - platform:user:write
            - project:member:read
            - project:member:write
            - platform:quota:write
            - project:key:read
            - project:key:write
            - project:project:create
            - project:project:delete
            - project:project:read
            - project:project:write
            - change:request:propose
            - change:request:approve
            - change:emergency:write
            - project:policy:write
            - project:alert:acknowledge
            - project:webhook:write
            - fleet:instance:report
            - config:contract:write
            - project:enrolment:write
            - config:flag:evaluate
            - config:secret:read
          description: The permissions. The caller must have all of them.
          minItems: 1
      additionalProperties: false
      example:
        environments: [production]
        expires_at: 2027-11-21T00:00:00Z
        key_prefixes: [checkout.]
        name: checkout service
        permissions: ['config:document:read', 'fleet:instance:report']
    NewApproval:
      type: object
      description: An approval of a change request.
      required: [digest]
      properties:
        digest: {type: string, description: 'The `digest` of the request that was reviewed.', pattern: '^[0-9a-f]{64}$'}
      additionalProperties: false
      example: {digest: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab}
    NewChangeRequest:
      type: object
      description: A change request for documents.
      required: [operations]
      properties:
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        not_after:
          type: [string, 'null']
          format: date-time
          description: 'The end of the window, when the request expires. Default: 7 days after its start or the submission.'
          x-omitempty: true
        not_before:
          type: [string, 'null']
          format: date-time
          description: The start of the window. From then on, the cluster applies the request by itself once it is approved.
          x-omitempty: true
        operations:
          type: array
          items: {$ref: '#/components/schemas/TransactionOperation'}
          description: 1 to 2,000 operations, as in a transaction.
          maxItems: 2000
          minItems: 1
        plan:
          oneOf:
          - $ref: '#/components/schemas/RolloutPlan'
            description: 'The plan of a rollout, which `apply` starts. Default: the `min_plan` of the policy, or none.'
          - type: 'null'
          x-omitempty: true
        replaces:
          type: [integer, 'null']
          format: int64
          description: An earlier request of the same author. It is withdrawn; its comments carry over and its approvals do not.
          maximum: 9223372036854775807
          minimum: 1
          x-omitempty: true
        waive:
          type: array
          items: {type: string, pattern: '^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$'}
          description: The consumers whose contracts the change may break.
          maxItems: 50
      additionalProperties: false
      example:
        message: raise the limit
        operations:
        - {content: {max_items: 20}, environment: default, expected_version: any, key: checkout.limits, op: put}
    NewComment:
      type: object
      description: A comment on a change request.
      required: [text]
      properties:
        text:
          type: string
          description: 1 to 4000 bytes.
          maxLength: 4000
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
      additionalProperties: false
      example: {text: 'Is 20 enough for the sale?'}
    NewEnvironment:
      type: object
      description: A new environment.
      required: [name]
      properties:
        abstract:
          type: [boolean, 'null']
          description: |-
            `true`: the environment is only a base. Its documents may be incomplete: they are not validated, and an API key
            of the project can read them only if its scope names the environment.
          x-omitempty: true
        base:
          type: [string, 'null']
          description: The environment whose configs are inherited. The caller must be allowed to read all of them.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
          x-omitempty: true
        description:
          type: [string, 'null']
          description: The description, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        name:
          type: string
          description: The name in paths; it cannot be changed.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        unprotected:
          type: [boolean, 'null']
          description: |-
            `true` declines the automatic policy that an environment gets if a word of its name is `prod`, `production`, `prd`
            or `live`, and no other is `pre` or `non`.
          x-omitempty: true
      additionalProperties: false
      example: {name: production}
    NewInvitation:
      type: object
      description: A new invitation.
      required: [email]
      properties:
        email:
          type: string
          description: The email address.
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
        role:
          oneOf: [{$ref: '#/components/schemas/InvitationRole', description: The role to grant.}, {type: 'null'}]
          x-omitempty: true
      additionalProperties: false
      example: {email: 'ada@example.com', role: {project: demo, role: editor}}
    NewJoinToken:
      type: object
      description: A new join token.
      required: [name]
      properties:
        access_ends_at:
          type: [string, 'null']
          format: date-time
          description: 'When its instances lose their access. Default: never.'
          x-omitempty: true
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        expires_at:
          type: [string, 'null']
          format: date-time
          description: 'Until when instances can enrol, at most 366 days ahead. Default: for one hour.'
          x-omitempty: true
        key_prefixes:
          type: [array, 'null']
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]{1,255}$'}
          description: The prefixes of config keys in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        labels:
          type: object
          description: The labels of its instances, at most 16. They cannot claim others.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        name:
          type: string
          description: The display name, at most 100 bytes.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        networks:
          type: [array, 'null']
          items: {type: string}
          description: The client addresses that are accepted, as CIDR ranges such as `10.1.0.0/16` or as single addresses; all if left out. A caller with networks must name the same or narrower ones.
          maxItems: 32
          minItems: 1
          x-omitempty: true
        permissions:
          type: [array, 'null']
          items: {type: string}
          description: |-
            What its instances may do: the permissions of a viewer, `fleet:instance:report` and `config:contract:write` are
            possible. Default: `config:document:read` and `fleet:instance:report`.
          minItems: 1
          x-omitempty: true
        uses:
          type: [integer, 'null']
          format: int32
          description: 'How many instances can enrol. Default: 1.'
          maximum: 20000
          minimum: 1
          x-omitempty: true
      additionalProperties: false
      example: {labels: {zone: a}, name: web hosts, uses: 3}
    NewMember:
      type: object
      description: A node to add. It must be running, with `cluster.join` and an empty data folder.
      required: [id, name, peer_addr, api_url]
      properties:
        api_url:
          type: string
          description: 'The URL for clients: http or https, without a user, query or fragment.'
          maxLength: 255
          pattern: ^https?://[!-~]+$
        id:
          type: string
          description: The `node.id`, as a decimal string from 1 to 2^63 - 1. Ids cannot be reused.
          maxLength: 19
          pattern: ^[1-9][0-9]{0,18}$
        learner:
          type: boolean
          description: Whether the member is a learner. To promote it to a voter, add it again without this field.
        name:
          type: string
          description: The `node.name` of the member, which its certificate contains.
          maxLength: 63
          minLength: 1
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        peer_addr:
          type: string
          description: 'The address for other members: host and port.'
          maxLength: 255
          pattern: ^[!-~]+:[0-9]{1,5}$
        replaces:
          type: string
          description: The id of a member to remove first. Its name and addresses may be reused.
          maxLength: 19
          pattern: ^[1-9][0-9]{0,18}$
      additionalProperties: false
      example: {api_url: 'http://10.0.0.4:8080', id: '4611686018427387904', name: node4, peer_addr: '10.0.0.4:9080'}
    NewPlatformApiKey:
      type: object
      description: A new platform API key. Each permission must apply within its limits.
      required: [name, permissions]
      properties:
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        expires_at:
          type: [string, 'null']
          format: date-time
          description: When the API key expires. The default is never.
          x-omitempty: true
        key_prefixes:
          type: [array, 'null']
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]{1,255}$'}
          description: The prefixes of config keys in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        name:
          type: string
          description: The display name, at most 100 bytes.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        networks:
          type: [array, 'null']
          items: {type: string}
          description: The client addresses that are accepted, as CIDR ranges such as `10.1.0.0/16` or as single addresses; all if left out. A caller with networks must name the same or narrower ones.
          maxItems: 32
          minItems: 1
          x-omitempty: true
        permissions:
          type: array
          items:
            type: string
            enum:
            - cluster:member:read
            - cluster:member:write
            - config:document:delete
            - config:document:read
            - config:document:write
            - config:schema:delete
            - config:schema:read
            - config:schema:write
            - project:environment:delete
            - project:environment:read
            - project:environment:write
            - audit:record:read
            - platform:group:read
            - platform:group:write
            - platform:organisation:read
            - platform:organisation:write
            - platform:role:read
            - platform:role:write
            - platform:user:read
            - platform:user:write
            - project:member:read
            - project:member:write
            - platform:quota:write
            - project:key:read
            - project:key:write
            - project:project:create
            - project:project:delete
            - project:project:read
            - project:project:write
            - change:request:propose
            - change:request:approve
            - change:emergency:write
            - project:policy:write
            - project:alert:acknowledge
            - project:webhook:write
            - fleet:instance:report
            - config:contract:write
            - project:enrolment:write
            - config:flag:evaluate
            - config:secret:read
          description: The permissions. The caller must have all of them.
          minItems: 1
      additionalProperties: false
      example:
        environments: [production]
        expires_at: 2027-11-21T00:00:00Z
        key_prefixes: [checkout.]
        name: checkout service
        permissions: ['config:document:read', 'fleet:instance:report']
      if: {properties: {key_prefixes: {type: array}}, required: [key_prefixes]}
      then:
        properties:
          permissions:
            items:
              enum:
              - config:document:delete
              - config:document:read
              - config:document:write
              - config:schema:read
              - project:environment:read
              - project:project:read
              - change:request:propose
              - change:request:approve
              - change:emergency:write
              - project:alert:acknowledge
              - fleet:instance:report
              - config:contract:write
              - config:flag:evaluate
              - config:secret:read
      else:
        if: {properties: {environments: {type: array}}, required: [environments]}
        then:
          properties:
            permissions:
              items:
                enum:
                - config:document:delete
                - config:document:read
                - config:document:write
                - config:schema:read
                - project:environment:delete
                - project:environment:read
                - project:environment:write
                - project:project:read
                - change:request:propose
                - change:request:approve
                - change:emergency:write
                - project:policy:write
                - project:alert:acknowledge
                - fleet:instance:report
                - config:contract:write
                - project:enrolment:write
                - config:flag:evaluate
                - config:secret:read
    NewProject:
      type: object
      description: A new project.
      required: [name]
      properties:
        display_name:
          type: [string, 'null']
          description: The display name, at most 200 bytes.
          maxLength: 200
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        name:
          type: string
          description: The name in paths; it cannot be changed.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
      example: {display_name: Demo, name: demo}
    NewSchema:
      type: object
      description: A new schema.
      required: [name, schema]
      properties:
        mode:
          oneOf:
          - $ref: '#/components/schemas/SchemaMode'
            description: How later versions treat failing documents. The default is `strict`.
          - type: 'null'
          x-omitempty: true
        name:
          type: string
          description: The name; unique in the project.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$
        schema:
          description: 'The JSON Schema: an object or a boolean, at most 256 KiB of compact text, 10,000 values, 500 references and 64 levels of nesting. `{"$ref": "schema:port"}` refers to the currently newest version of the project''s schema `port`, and `schema:port@3` to version 3. Both may have a fragment.'
      additionalProperties: false
      example: {name: limits, schema: {properties: {max_items: {type: integer}}, required: [max_items], type: object}}
    NewSecurityKey:
      type: object
      description: A new security key.
      required: [name, credential]
      properties:
        credential: {type: object, description: 'The result of `navigator.credentials.create`.'}
        name:
          type: string
          description: A name, to tell it from other keys.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
      additionalProperties: false
      example: {credential: {id: 4hT8}, name: laptop}
    NewTrustRule:
      type: object
      description: A new trust rule.
      required: [name, issuer, audience, claims, permissions]
      properties:
        access_ends_at:
          type: [string, 'null']
          format: date-time
          description: 'When the rule stops giving access. Default: never.'
          x-omitempty: true
        any_owner:
          type: boolean
          description: '`true` accepts claims that do not name one owner, so that the jobs of others can get access.'
        audience: {type: string, description: 'A value that the claim `aud` must have.', maxLength: 500, minLength: 1}
        claims:
          type: object
          description: |-
            The values that 1 to 16 further claims must have. A name that begins with `/` is a JSON Pointer. A value that ends in `*`
            is a prefix.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        issuer:
          type: string
          description: The claim `iss` of the tokens. Without `keys`, a URL under which the issuer's discovery document is.
          maxLength: 500
          minLength: 1
        key_prefixes:
          type: [array, 'null']
          items: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]{1,255}$'}
          description: The prefixes of config keys in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
        keys:
          type: [object, 'null']
          description: The issuer's public keys as a JWK set, for an issuer that the nodes cannot reach. At most 16 KiB.
          x-omitempty: true
        labels:
          type: object
          description: The labels of its instances, at most 16. They cannot claim others.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        name:
          type: string
          description: The name in URLs and in exchanges.
          maxLength: 63
          minLength: 1
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        networks:
          type: [array, 'null']
          items: {type: string}
          description: The client addresses that are accepted, as CIDR ranges such as `10.1.0.0/16` or as single addresses; all if left out. A caller with networks must name the same or narrower ones.
          maxItems: 32
          minItems: 1
          x-omitempty: true
        permissions:
          type: array
          items:
            type: string
            enum:
            - cluster:member:read
            - cluster:member:write
            - config:document:delete
            - config:document:read
            - config:document:write
            - config:schema:delete
            - config:schema:read
            - config:schema:write
            - project:environment:delete
            - project:environment:read
            - project:environment:write
            - audit:record:read
            - platform:group:read
            - platform:group:write
            - platform:organisation:read
            - platform:organisation:write
            - platform:role:read
            - platform:role:write
            - platform:user:read
            - platform:user:write
            - project:member:read
            - project:member:write
            - platform:quota:write
            - project:key:read
            - project:key:write
            - project:project:create
            - project:project:delete
            - project:project:read
            - project:project:write
            - change:request:propose
            - change:request:approve
            - change:emergency:write
            - project:policy:write
            - project:alert:acknowledge
            - project:webhook:write
            - fleet:instance:report
            - config:contract:write
            - project:enrolment:write
            - config:flag:evaluate
            - config:secret:read
          description: The permissions. The caller must have all of them.
          minItems: 1
      additionalProperties: false
      example:
        audience: guardian
        claims: {sub: 'repo:acme/shop:*'}
        issuer: https://ci.example.com
        name: deploy
        permissions: ['config:document:read']
    NewUser:
      type: object
      description: A new user.
      required: [email, name]
      properties:
        email:
          type: string
          description: The email address; unique.
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
        name:
          type: string
          description: The display name, at most 100 bytes.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        password:
          type: [string, 'null']
          format: password
          description: The first password. Without one, the user signs in at an identity provider or needs a password reset.
          maxLength: 256
          x-omitempty: true
        second_factor_required: {type: boolean, description: Whether the user needs a second factor.}
      additionalProperties: false
      example: {email: 'ada@example.com', name: Ada}
    NewWebhook:
      type: object
      description: A webhook to create.
      required: [url]
      properties:
        environments:
          type: array
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: Only events that reach these environments, and those of the whole project. An empty list counts as left out.
          maxItems: 64
        events:
          type: array
          items: {type: string}
          description: 'The event types, such as `config.put` or `change.*`. Absent or empty: all.'
          maxItems: 64
        format:
          oneOf: [{$ref: '#/components/schemas/WebhookFormat', description: 'Default: `standard`.'}, {type: 'null'}]
          x-omitempty: true
        url:
          type: string
          description: Where events are posted. An address that is not public must be in the setting `egress.allow`.
          maxLength: 2000
          pattern: ^https?://[!-~]+$
      additionalProperties: false
      example: {events: ['change.*', 'alert.*'], url: 'https://hooks.example.com/guardian'}
    Offboarding:
      type: object
      description: The plan or the result of an offboarding.
      required: [items, complete, warnings]
      properties:
        complete: {type: boolean, description: Whether a last search has found nothing left.}
        items:
          type: array
          items: {$ref: '#/components/schemas/OffboardingItem'}
          description: Everything that gives or gave the user access.
        warnings: {type: array, items: {type: string}, description: 'What a person must check, as sentences.'}
      example: {complete: true, items: [], warnings: []}
    OffboardingItem:
      type: object
      description: Something that gives a user access.
      required: [id, kind, name, can_hand_over, action, effect, instances, done]
      properties:
        action: {type: string, description: '`revoke` or `hand_over`.'}
        can_hand_over: {type: boolean, description: 'Whether `hand_over` may name it.'}
        done: {type: boolean, description: Whether the action was carried out.}
        effect: {type: string, description: What the action stops or changes.}
        id: {type: string, description: 'The id, for `hand_over`.'}
        instances: {type: array, items: {type: string}, description: The instances that a join token has enrolled.}
        kind:
          type: string
          description: |-
            `account`, `session`, `role`, `group`, `invitation`, `password_reset`, `api_key`, `join_token`, `trust_rule`,
            `webhook`, `change_request` or `approval`.
        name: {type: string, description: A text by which a person recognises it.}
        obstacle: {type: string, description: 'Why the action has failed or, in a preview, would be refused.'}
        reason:
          type: string
          description: Why it counts as the user's. Absent for the account, and for its sessions, roles, groups and approvals.
        secret:
          type: string
          description: The new secret of an API key or a webhook that was handed over. Only this response contains it.
      example:
        action: revoke
        can_hand_over: true
        done: false
        effect: deliveries stop
        id: shop/webhooks/1
        instances: []
        kind: webhook
        name: hooks.example.org
    OffboardingRequest:
      type: object
      description: What to keep when a user leaves.
      properties:
        hand_over:
          type: array
          items: {type: string, pattern: '^[!-~]+$'}
          description: The ids of the items that the caller takes over, from the preview. All other items are revoked.
          maxItems: 1000
      additionalProperties: false
      example: {hand_over: []}
    Order:
      type: object
      description: The order in which a rollout takes its environments, as far as the caller may read them.
      required: [environments, bake_seconds, skipped]
      properties:
        bake_seconds:
          type: integer
          format: int64
          description: The time of all bakes together. The rollout takes at least this long, and its guard follows.
          minimum: 0
        environments:
          type: array
          items: {type: array, items: {type: string}}
          description: |-
            The environments of each item get the change together, after those of the item before. Empty if skipping has left
            no order.
        skipped:
          type: array
          items: {type: string}
          description: The environments that would come before production, but have no instance that reads the change.
    Organisation:
      type: object
      description: An organisation.
      required: [name, display_name, second_factor_required, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When the organisation was created.}
        display_name: {type: string}
        name: {type: string, description: The name in paths.}
        second_factor_required:
          type: boolean
          description: Whether users with a role in the organisation need a second factor.
      example: {created_at: '2026-11-20T08:00:00.000Z', display_name: Acme, name: acme, second_factor_required: true}
    OrganisationList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Organisation'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    OrganisationPut:
      type: object
      description: The new state of an organisation.
      required: [display_name]
      properties:
        display_name: {type: string, maxLength: 100, minLength: 1, pattern: '^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$'}
        second_factor_required:
          type: boolean
          description: Whether users with a role in the organisation need a second factor.
      additionalProperties: false
      example: {display_name: Acme, second_factor_required: true}
    OverdueSecret:
      type: object
      description: A secret value that is past the maximum age.
      required: [environment, key, pointer, written_at]
      properties:
        environment: {type: string, description: The environment whose layer has the value.}
        key: {type: string, description: The config key.}
        pointer: {type: string, description: The JSON Pointer of the value.}
        written_at: {type: string, format: date-time, description: When the value was first written.}
    OvertakingChange:
      type: object
      description: The change that has made a change request stale.
      required: [kind, environment, key, pointer, detail]
      properties:
        change_request: {type: integer, format: int64, description: 'Its change request, if it had one.', minimum: 0}
        created_by: {type: string, description: 'The author of that change, if it is known.'}
        detail:
          type: string
          description: All of this as a sentence, without its full stop. It has `created_by` as it is, not its name.
        environment: {type: string, description: The environment of the config.}
        key: {type: string, description: The config key.}
        kind:
          type: string
          description: |-
            `edit`, `kill`, `rollback` or `emergency`; `failed` for an earlier request that it was built on; `repeated` for
            a stopped request with the same values. Later releases may add kinds.
        pointer:
          type: string
          description: The JSON Pointer of the value that both concern; empty for the whole config.
        version: {type: integer, format: int64, description: 'The version that it made, if any.', minimum: 0}
    OwnedProject:
      type: object
      description: A project of an organisation.
      required: [project]
      properties: {project: {type: string, description: The name of the project.}}
      example: {project: demo}
    OwnedProjectList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/OwnedProject'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Password:
      type: object
      description: A password change.
      required: [current_password, new_password]
      properties:
        current_password: {type: string, format: password, maxLength: 256}
        new_password: {type: string, format: password, maxLength: 256}
      additionalProperties: false
      example: {current_password: seven quiet otters by the river, new_password: nine loud geese on the roof}
    PasswordProof:
      type: object
      description: A proof of identity.
      required: [password]
      properties: {password: {type: string, format: password, maxLength: 256}}
      additionalProperties: false
      example: {password: seven quiet otters by the river}
    PasswordReset:
      type: object
      description: A new password with a reset token.
      required: [token, new_password]
      properties:
        new_password: {type: string, format: password, maxLength: 256}
        token: {type: string, description: The reset token., maxLength: 2048}
      additionalProperties: false
      example: {new_password: nine loud geese on the roof, token: gdn_rst_4hT8}
    PasswordResetToken:
      type: object
      description: A password reset.
      required: [token, expires_at]
      properties:
        expires_at: {type: string, format: date-time, description: When the token expires.}
        token:
          type: string
          description: The token for `POST /api/v1/auth/password/reset`; it works once. Only this response contains it.
      example: {expires_at: '2026-11-21T09:30:00.125Z', token: gdn_rst_4hT8}
    PatchOperation:
      oneOf:
      - $ref: '#/components/schemas/PatchOperationAdd'
      - $ref: '#/components/schemas/PatchOperationRemove'
      - $ref: '#/components/schemas/PatchOperationReplace'
      - $ref: '#/components/schemas/PatchOperationMove'
      - $ref: '#/components/schemas/PatchOperationCopy'
      - $ref: '#/components/schemas/PatchOperationTest'
      description: One operation on a document. Unused members are ignored.
      discriminator:
        propertyName: op
        mapping:
          add: '#/components/schemas/PatchOperationAdd'
          remove: '#/components/schemas/PatchOperationRemove'
          replace: '#/components/schemas/PatchOperationReplace'
          move: '#/components/schemas/PatchOperationMove'
          copy: '#/components/schemas/PatchOperationCopy'
          test: '#/components/schemas/PatchOperationTest'
    PatchOperationAdd:
      type: object
      description: Adds an item or a member, or replaces a member.
      required: [path, value, op]
      properties:
        op: {type: string, const: add}
        path:
          type: string
          description: The target, as a JSON Pointer (RFC 6901); `-` appends to an array.
          pattern: ^(/([^/~]|~[01])*)*$
        value: {}
    PatchOperationCopy:
      type: object
      description: Copies a value.
      required: [from, path, op]
      properties:
        from: {type: string, description: 'The source, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
        op: {type: string, const: copy}
        path: {type: string, description: 'The target, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
    PatchOperationMove:
      type: object
      description: Moves a value.
      required: [from, path, op]
      properties:
        from: {type: string, description: 'The source, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
        op: {type: string, const: move}
        path: {type: string, description: 'The target, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
    PatchOperationRemove:
      type: object
      description: Removes a value.
      required: [path, op]
      properties:
        op: {type: string, const: remove}
        path: {type: string, description: 'The target, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
    PatchOperationReplace:
      type: object
      description: Replaces a value.
      required: [path, value, op]
      properties:
        op: {type: string, const: replace}
        path: {type: string, description: 'The target, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
        value: {}
    PatchOperationTest:
      type: object
      description: Fails the patch unless the target has this value. Numbers are compared by value.
      required: [path, value, op]
      properties:
        op: {type: string, const: test}
        path: {type: string, description: 'The target, as a JSON Pointer.', pattern: '^(/([^/~]|~[01])*)*$'}
        value: {}
    PersonalData:
      type: object
      description: What is stored about a user.
      required: [user, stored, api_keys, audit, next_page_token]
      properties:
        api_keys: {$ref: '#/components/schemas/UserApiKeys', description: The API keys that the user created.}
        audit:
          type: array
          items: {$ref: '#/components/schemas/AuditRecord'}
          description: A page of the records whose actor or resource is the user, newest first.
        next_page_token: {type: string, description: 'The token of the next page of `audit`; empty on the last page.'}
        stored:
          type: array
          items: {$ref: '#/components/schemas/PersonalFact'}
          description: The other data in the identity database, sorted by kind.
        user: {$ref: '#/components/schemas/User', description: The account.}
      example:
        api_keys: {active: [], more: 0, revoked: 0}
        audit: []
        next_page_token: ''
        stored: [{kind: group, value: payments}]
        user:
          created_at: 2026-11-21T09:30:00.125Z
          email: ann@example.org
          id: 0198c0de
          name: Ann
          second_factor_required: false
          status: active
          updated_at: 2026-11-21T09:30:00.125Z
    PersonalFact:
      type: object
      description: Something that is stored about a user.
      required: [kind, value]
      properties:
        kind:
          type: string
          description: What it is, such as `role`, `group`, `session`, `network`, `provider` or `audit_value`.
        recorded_at: {type: string, format: date-time, description: 'When it was stored, if that is known.'}
        value: {type: string, description: 'Text for a reader; empty for a secret.'}
      example: {kind: group, value: payments}
    Plan:
      type: object
      description: Changes to a project that would be made one after the other.
      required: [steps]
      properties:
        steps:
          type: array
          items: {$ref: '#/components/schemas/PlanStep'}
          description: The changes, in order. At most 100 are transactions, with 10,000 operations in total. A schema may occur once.
          maxItems: 1000
      additionalProperties: false
      example:
        steps:
        - put_schema: {name: port, schema: {type: integer}}
        - transaction:
            operations:
            - {content: 80, environment: default, expected_version: 0, key: web.port, op: put, schema: {name: port}}
    PlanCheck:
      type: object
      description: A plan whose changes would all be accepted.
      required: [revision, transaction_operations_max, schemas]
      properties:
        revision: {type: integer, format: int64, description: The revision on which the plan was checked., minimum: 0}
        schemas:
          type: array
          items: {$ref: '#/components/schemas/SchemaWarnings'}
          description: The warnings about each schema of the plan, in order.
        transaction_operations_max:
          type: integer
          format: int64
          description: The most operations that a transaction may have with the active format version.
          minimum: 0
        warning_details:
          type: array
          items: {$ref: '#/components/schemas/Warning'}
          description: The warnings about its changes to documents.
      example: {revision: 1042, schemas: [{}], transaction_operations_max: 2000}
    PlanCheckResult: {allOf: [{$ref: '#/components/schemas/PlanCheck'}, {$ref: '#/components/schemas/DryRun'}]}
    PlanStep:
      type: object
      description: One change of a plan. It has exactly one member.
      properties:
        create_environment: {$ref: '#/components/schemas/NewEnvironment', description: Creates an environment.}
        put_schema:
          $ref: '#/components/schemas/NewSchema'
          description: Creates a schema, or a new version if the schema exists.
        transaction: {$ref: '#/components/schemas/Transaction', description: Changes configs.}
        update_environment: {$ref: '#/components/schemas/NamedEnvironmentChange', description: Changes an environment.}
      additionalProperties: false
      maxProperties: 1
      minProperties: 1
    PlatformKeyAge:
      type: object
      description: The age of an API key of the platform.
      required: [id, name, secret_created_at, expires_at, previous_expires_at]
      properties:
        expires_at:
          type: [string, 'null']
          format: date-time
          description: When it expires; `null` if it never does.
        id: {type: string, description: The id of the key.}
        name: {type: string}
        previous_expires_at:
          type: [string, 'null']
          format: date-time
          description: When the secret from before its rotation expires; `null` if none is valid.
        secret_created_at:
          type: [string, 'null']
          format: date-time
          description: When it was created or last rotated; `null` if that is not known.
    Policy:
      type: object
      description: The policy of a protected environment.
      required: [environment, approvals, freezes, version, updated_at, updated_by, names]
      properties:
        after:
          type: array
          items: {type: string}
          description: The environments that finish the stages of a change before this one gets it.
        approvals: {type: integer, format: int32, description: How many users must approve a change., minimum: 0}
        approvers:
          type: array
          items: {type: string}
          description: The ids of the only users whose approvals count; absent if every user with the permission counts.
        automatic:
          type: boolean
          description: Whether clients start the demanded rollouts by themselves, and some changes skip the stages. Absent if not.
        by_name:
          type: boolean
          description: |-
            Whether the environment has it for its name, and nobody has set a policy since. It then demands nothing of a direct
            change that no instance reads, and any other policy may replace it. Absent if not.
        environment: {type: string, description: The protected environment.}
        exceptions:
          type: array
          items: {$ref: '#/components/schemas/PolicyException'}
          description: Other rules for some keys; the first match counts.
        freezes:
          type: array
          items: {$ref: '#/components/schemas/Freeze'}
          description: The times in which nothing may change.
        lacks_approvers:
          type: boolean
          description: Whether it demands more approvals than there are users who may give them. Absent in lists.
        min_plan:
          $ref: '#/components/schemas/RolloutPlan'
          description: Changes to documents need a rollout whose plan is at least as careful as this one.
        names:
          type: object
          description: Names of actors such as `user:<id>`, as far as the caller may see them.
          additionalProperties: {type: string}
          propertyNames: {type: string}
        next_weekly_freeze:
          $ref: '#/components/schemas/Freeze'
          description: The period of a weekly freeze that is in force, or else the next one.
        updated_at: {type: string, format: date-time, description: When the policy last changed.}
        updated_by: {type: string, description: The actor of the last change.}
        version:
          type: integer
          format: int64
          description: The revision of the last change to the policy. It is the `ETag`.
          minimum: 0
        warnings:
          type: array
          items: {type: string}
          description: The exceptions that never apply, and a lack of approvers. Absent in lists.
        weekly_freezes:
          type: array
          items: {$ref: '#/components/schemas/WeeklyFreeze'}
          description: The freezes that repeat every week.
      example:
        approvals: 1
        environment: prod
        freezes: []
        names: {}
        updated_at: 2026-11-21T09:30:00.125Z
        updated_by: api-key:0198c0de
        version: 1042
    PolicyDemand:
      type: object
      description: What one policy demands of a change.
      required: [environment, approvals_required, approvals]
      properties:
        approvals: {type: integer, format: int32, description: The approvals that count for it., minimum: 0}
        approvals_required:
          type: integer
          format: int32
          description: The approvals that the policy demands.
          minimum: 0
        approvers:
          type: array
          items: {type: string}
          description: The ids of the only users whose approvals count; absent if every user with the permission counts.
        environment: {type: string, description: The protected environment.}
        freeze:
          $ref: '#/components/schemas/Freeze'
          description: The freeze that is in force, or for a scheduled request the one at its time. Its end includes adjoining freezes.
        min_plan:
          $ref: '#/components/schemas/RolloutPlan'
          description: Changes to documents need a rollout whose plan is at least as careful as this one.
    PolicyException:
      type: object
      description: Rules that replace those of a policy for the documents of some keys. It needs `keys`, `prefixes` or `schema`.
      properties:
        approvals:
          type: [integer, 'null']
          format: int32
          description: 'How many users must approve. Default: as many as the policy demands.'
          maximum: 10
          minimum: 0
          x-omitempty: true
        keys: {type: array, items: {type: string}, description: The keys that it matches., maxItems: 100}
        min_plan:
          oneOf:
          - $ref: '#/components/schemas/RolloutPlan'
            description: 'The least careful plan. Default: that of the policy.'
          - type: 'null'
          x-omitempty: true
        prefixes:
          type: array
          items: {type: string}
          description: The prefixes of further keys that it matches.
          maxItems: 100
        rollout:
          type: [boolean, 'null']
          description: |-
            `false`: its keys need no rollout, and it has no `min_plan`. Default: what the stored exception with the same keys,
            prefixes and schema has, or else `true`. A response has it only if it is `false`.
          x-omitempty: true
        schema:
          type: [string, 'null']
          description: It matches only configs that have this schema before and after the change.
          x-omitempty: true
      additionalProperties: false
    PolicyLine:
      type: object
      description: A policy in an export. An import sets it unless somebody has set one in that environment.
      required: [environment, rules]
      properties:
        environment:
          type: string
          description: The protected environment.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        rules: {$ref: '#/components/schemas/PolicyPut'}
      additionalProperties: false
    PolicyList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Policy'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    PolicyPut:
      type: object
      description: The rules of a new or changed policy.
      required: [approvals]
      properties:
        after:
          type: [array, 'null']
          items: {type: string}
          description: |-
            The environments that finish the stages of a change before this one gets it, if the change reaches them too.
            Default: those that the policy has. `[]` removes them.
          x-omitempty: true
        approvals:
          type: integer
          format: int32
          description: How many users must approve a change. With 0 and no `min_plan`, changes need no request.
          maximum: 10
          minimum: 0
        approvers:
          type: [array, 'null']
          items: {type: string}
          description: 'The ids of the only users whose approvals count. Default: every user with the permission to approve.'
          maxItems: 100
          x-omitempty: true
        automatic:
          type: [boolean, 'null']
          description: |-
            Whether `apply=if_ready` starts the demanded rollouts, and kills, rollbacks of the last change and changes that no
            instance reads skip the stages. Switching it on loosens a policy. Default: what the policy has; `true` for a new one.
          x-omitempty: true
        exceptions:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/PolicyException'}
          description: 'Other rules for some keys; the first match counts. Default: those that the policy has. `[]` removes them.'
          maxItems: 20
          x-omitempty: true
        freezes:
          type: array
          items: {$ref: '#/components/schemas/Freeze'}
          description: The times in which nothing may change.
          maxItems: 50
        min_plan:
          oneOf:
          - $ref: '#/components/schemas/RolloutPlan'
            description: Changes to documents need a rollout whose plan is at least as careful as this one.
          - type: 'null'
          x-omitempty: true
        weekly_freezes:
          type: [array, 'null']
          items: {$ref: '#/components/schemas/WeeklyFreeze'}
          description: 'The freezes that repeat every week. Default: those that the policy has. `[]` removes them.'
          maxItems: 14
          x-omitempty: true
      additionalProperties: false
      example: {approvals: 1}
    PolicyResult: {allOf: [{$ref: '#/components/schemas/Policy'}, {$ref: '#/components/schemas/DryRun'}]}
    PrefixReaders:
      type: object
      description: The instances that read all keys with a prefix.
      required: [prefix, instances]
      properties:
        instances: {type: integer, format: int64, description: Their number., minimum: 0}
        prefix: {type: string, description: 'The prefix; empty for all keys.'}
    Problem:
      type: object
      description: An error (RFC 9457). Some codes have further members.
      required: [type, title, status, detail, instance, code]
      properties:
        allow:
          type: string
          description: The hazard of the change, which the parameter `allow` accepts (`unsafe_change`).
        at_least:
          type: integer
          format: int64
          description: How many changes were found before the search stopped (`too_many_changes`).
          minimum: 0
        available: {type: array, items: {type: string}, description: 'The available media types (`not_acceptable`).'}
        bound_documents:
          type: integer
          format: int64
          description: How many configs have a binding to the schema (`schema_in_use`). Configs that inherit the binding do not count.
          minimum: 0
        bytes:
          type: integer
          format: int64
          description: The actual size in bytes (`document_too_large`, `schema_too_large`).
          minimum: 0
        case:
          type: string
          description: |-
            Which case of the code this is, where a program may act on that: `token_expired` or `trust_rule_not_met`
            (`unauthenticated`), `cannot_unseal` (`invalid_secret`), `exception_hidden` (`invalid_body`), or `sealable` if
            `seal=true` removes the hazard (`unsafe_change`). Later releases may add cases.
        checks:
          type: array
          items: {$ref: '#/components/schemas/HealthCheck'}
          description: The result of each readiness check (`not_ready`).
        code: {type: string, description: 'The stable code, for programs.'}
        column:
          type: integer
          format: int64
          description: The column of a syntax error in the body, from 1 (`invalid_json`).
          minimum: 0
        conflicts:
          type: array
          items: {$ref: '#/components/schemas/PromotionConflict'}
          description: The first 100 values that both environments changed (`promotion_conflicts`).
        current_revision:
          type: integer
          format: int64
          description: The revision at which the config changed after the plan (`version_conflict`).
          minimum: 0
        current_version:
          type: integer
          format: int64
          description: The current version, 0 if there is none (`version_conflict`, `schema_version_conflict`).
          minimum: 0
        detail: {type: string, description: The explanation of this occurrence.}
        environment:
          type: string
          description: The environment that the error concerns (`history_pruned`, and errors of layers).
        errors:
          type: array
          items: {$ref: '#/components/schemas/Violation'}
          description: The violations of a document or a schema (`validation_failed`, `invalid_schema`).
        expected_revision:
          type: integer
          format: int64
          description: The revision of a promotion's plan (`version_conflict`).
          minimum: 0
        expected_version:
          type: integer
          format: int64
          description: The version that the client expected (`version_conflict`, `schema_version_conflict`).
          minimum: 0
        failures:
          type: array
          items: {$ref: '#/components/schemas/DocumentFailure'}
          description: |-
            The first 100 documents that would violate their schemas (`schema_breaks_documents`, `change_breaks_documents`).
            A dry run of a schema version lists the first 10,000, each with at most 3 errors. Only documents that the caller
            may read are listed.
        field:
          type: string
          description: |-
            The member of the body or the name that breaks a rule (`invalid_body`, `unknown_field`,
            `invalid_name`, `invalid_json`), or the value that is in use (`taken`).
        header:
          type: string
          description: The header (`invalid_precondition`, `unsupported_media_type`, `not_acceptable`, `invalid_host`).
        id:
          type: string
          description: The id of the API key that an earlier request created or rotated (`secret_shown_once`).
        instance: {type: string, description: The id of the request.}
        key: {type: string, description: 'The key of the config (`history_pruned`).'}
        limit:
          description: |-
            The name of the limit (`quota_exceeded`, `overloaded`), or its value (`nesting_too_deep`, `too_many_changes`,
            `schema_check_too_expensive`, `too_many_watchers`).
        limit_bytes:
          type: integer
          format: int64
          description: The limit in bytes that was exceeded (`…_too_large`, `uri_too_long`, `invalid_name`).
          minimum: 0
        line:
          type: integer
          format: int64
          description: The line of a syntax error in the body, from 1 (`invalid_json`).
          minimum: 0
        max: {type: integer, format: int64, description: 'The value of the limit (`quota_exceeded`).', minimum: 0}
        min_revision:
          type: integer
          format: int64
          description: The requested revision (`behind`), or the first revision after a purge (`history_pruned`).
          minimum: 0
        newest_revision:
          type: integer
          format: int64
          description: The newest revision (`future_revision`).
          minimum: 0
        now: {type: string, format: date-time, description: 'The node''s current time (`future_revision`).'}
        oldest_version:
          type: integer
          format: int64
          description: The oldest version in the history (`history_pruned`).
          minimum: 0
        operation:
          type: integer
          format: int64
          description: The index of the refused operation of a transaction or a patch, from 0.
          minimum: 0
        parameter:
          type: string
          description: The query parameter (`invalid_parameter`, `unknown_parameter`, `invalid_page_token`).
        pattern: {type: string, description: 'The allowed form of a name (`invalid_name`).'}
        pointer:
          type: string
          description: |-
            The place in the document, as a JSON Pointer, truncated after 512 characters (`patch_failed`). In the check of
            a plan, the refused step.
        refused:
          type: array
          items: {$ref: '#/components/schemas/RefusedLine'}
          description: The first 100 lines that an import refused (`import_refused`).
        report:
          $ref: '#/components/schemas/ImportReport'
          description: The changes that an import made before it failed (`import_refused` and other errors of imports).
        revision:
          type: integer
          format: int64
          description: The requested revision (`future_revision`, `history_pruned`), or the node's revision (`behind`).
          minimum: 0
        schema: {description: 'The schema''s name (`history_pruned`), or its name and version (`unknown_schema`).'}
        status: {type: integer, format: int32, description: The HTTP status., maximum: 599, minimum: 400}
        title: {type: string, description: The meaning of the code.}
        total:
          type: integer
          format: int64
          description: |-
            The number of documents that would violate their schemas (`schema_breaks_documents`, `change_breaks_documents`),
            of lines that an import refused (`import_refused`), or of conflicts (`promotion_conflicts`).
          minimum: 0
        type: {type: string, description: 'A relative reference, `/problems/<code>`.'}
        updated_at: {type: string, format: date-time, description: 'When the config last changed (`version_conflict`).'}
        updated_by: {type: string, description: 'The actor of the last change (`version_conflict`).'}
        used: {type: integer, format: int64, description: 'The current usage (`quota_exceeded`).', minimum: 0}
        used_by:
          type: array
          items: {type: string}
          description: The first 10 schemas that refer to the schema (`schema_in_use`).
        configured: {type: boolean, description: 'False if the node has no such database (`identity_unavailable`).'}
        approvals_needed: {type: integer, description: 'The number of missing approvals (`approval_required`).'}
        automatic:
          type: boolean
          description: Whether a client may propose and apply the change at once (`approval_required`).
        change_request: {type: integer, description: The change request whose rollout or candidate is the cause.}
        consumer: {type: string, description: 'The consumer whose contract would break (`contract_violated`).'}
        until: {type: string, description: 'The end of the freeze (`frozen`).'}
        not_before: {type: string, description: 'The start of the window (`change_not_due`).'}
        state: {type: string, description: 'How the change request has ended (`change_closed`).'}
      example:
        code: version_conflict
        current_version: 4
        detail: config demo/default/checkout.limits does not meet the precondition
        expected_version: 3
        instance: 0198c0de-7a5b-7c1d-9e2f-3a4b5c6d7e8f
        status: 412
        title: Version conflict
        type: /problems/version_conflict
        updated_at: 2026-11-21T09:30:00.125Z
        updated_by: api-key:0198c0de
    Project:
      type: object
      description: A project.
      required: [name, display_name, status, created_at, updated_at, revision, quotas, retention]
      properties:
        created_at: {type: string, format: date-time, description: When the project was created.}
        display_name: {type: string}
        name: {type: string, description: The name in paths.}
        quotas: {$ref: '#/components/schemas/Quotas'}
        retention:
          $ref: '#/components/schemas/Retention'
          description: The retention of the history of each config; empty if the platform default applies.
        revision: {type: integer, format: int64, description: The revision that last changed the project., minimum: 0}
        status: {type: string, description: '`active` or `suspended`; later releases may add states.'}
        suspension: {$ref: '#/components/schemas/Suspension', description: Present while the project is suspended.}
        updated_at: {type: string, format: date-time, description: When the project was last changed.}
        usage: {$ref: '#/components/schemas/Usage', description: 'The usage; only when one project is read.'}
        withheld:
          type: array
          items: {type: string}
          description: 'Only after a change by a caller without the permission to read: the members that have a placeholder (empty, 0, `null` or the year 1970) instead of their value.'
      example:
        created_at: 2026-11-20T08:00:00.000Z
        display_name: Demo
        name: demo
        quotas:
          api_keys: 1000
          bytes: 1073741824
          documents: 10000
          history_bytes: 4294967296
          history_versions: 1000000
          schema_bytes: 268435456
          schema_versions: 1000
          watchers: 10000
        retention: {versions: 100}
        revision: 12
        status: active
        updated_at: 2026-11-21T09:30:00.125Z
    ProjectAlertItem:
      allOf:
      - $ref: '#/components/schemas/Alert'
      - {type: object, required: [project], properties: {project: {type: string}}}
      description: An alert in the list of all projects.
      example:
        actor: api-key:0198c0de
        count: 1
        created_at: 2026-11-21T09:30:00.125Z
        environment: prod
        id: 3
        kind: emergency_change
        message: checkout is down
        names: {}
        project: shop
        revision: 1042
        state: open
        updated_at: 2026-11-21T09:30:00.125Z
    ProjectAlertItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ProjectAlertItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ProjectChange:
      type: object
      description: A change to a project; omitted fields do not change.
      properties:
        display_name:
          type: string
          description: The display name, at most 200 bytes.
          maxLength: 200
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        quotas:
          $ref: '#/components/schemas/QuotasChange'
          description: The quotas; omitted quotas are reset to the default. Needs the permission `platform:quota:write`.
        retention:
          $ref: '#/components/schemas/Retention'
          description: The retention of the history; an omitted limit is removed.
      additionalProperties: false
      example: {display_name: Demo, retention: {age_days: 90, versions: 100}}
      minProperties: 1
    ProjectEvent:
      type: object
      description: What changed in a project. A `bookmark` has empty lists.
      required: [revision, configs, topics]
      properties:
        configs:
          type: array
          items: {$ref: '#/components/schemas/ChangedKeys'}
          description: The environments whose configs may have changed, in their own layers or in their bases.
        revision:
          type: integer
          format: int64
          description: The revision up to which changes were reported.
          minimum: 0
        topics:
          type: array
          items: {type: string}
          description: 'What else may have changed: `project`, `environments`, `schemas`. Later releases may add topics.'
      example: {configs: [{environment: prod, keys: [checkout.limits]}], revision: 1042, topics: []}
    ProjectList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Project'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ProjectResult: {allOf: [{$ref: '#/components/schemas/Project'}, {$ref: '#/components/schemas/DryRun'}]}
    ProjectSearchItem:
      allOf:
      - $ref: '#/components/schemas/SearchItem'
      - {type: object, required: [project], properties: {project: {type: string}}}
      description: A config that a search of all projects has found.
      example:
        environments: [prod]
        key: checkout.limits
        key_matches: false
        matches: [{environments: [prod], pointer: /timeout_ms, preview: '800'}]
        more: false
        project: shop
    ProjectSearchItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/ProjectSearchItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Promotion:
      type: object
      description: 'A promotion: applies changes from one environment to another.'
      required: [from, to]
      properties:
        after_revision:
          type: [integer, 'null']
          format: int64
          description: |-
            Promote only changes made after this revision. Default: each config's last promotion from source to target. If a
            config was never promoted, its whole content counts as a change.
          maximum: 9223372036854775807
          minimum: 1
          x-omitempty: true
        deletes: {type: boolean, description: '`true`: also delete configs that `from` deleted.'}
        exclude:
          type: array
          items: {type: string, pattern: '^(/([^/~]|~[01])*)*$'}
          description: Values of `to` to leave unchanged, as JSON Pointers such as `/db/url`.
          maxItems: 128
        expected_revision:
          type: [integer, 'null']
          format: int64
          description: The `Guardian-Revision` of a dry run. The promotion fails if any selected config has changed since then.
          maximum: 9223372036854775807
          minimum: 0
          x-omitempty: true
        from:
          type: string
          description: The source environment.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        keep:
          type: array
          items: {$ref: '#/components/schemas/KeptValue'}
          description: Values of `to` to leave unchanged in one config each, such as those of single conflicts.
          maxItems: 2000
        keys:
          type: array
          items:
            type: string
            maxLength: 255
            pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          description: The configs to promote. Either `keys` or `prefix` is required.
          maxItems: 2000
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        prefix:
          type: [string, 'null']
          description: A prefix of the keys of configs to promote; an empty prefix selects all.
          maxLength: 255
          pattern: ^[A-Za-z0-9._:@+~/-]*$
          x-omitempty: true
        strategy:
          $ref: '#/components/schemas/PromotionStrategy'
          description: How to resolve conflicts (values that both environments changed). By default, a conflict fails the promotion.
        to:
          type: string
          description: The target environment.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
      additionalProperties: false
      example: {exclude: [/db/url], from: staging, message: release 7, prefix: checkout., to: production}
    PromotionConflict:
      type: object
      description: A value that both environments of a promotion changed.
      required: [key, pointer]
      properties:
        from: {description: 'The value in `from`; absent if missing or too long.'}
        key: {type: string, description: The config key.}
        killed_in:
          type: array
          items: {type: string}
          description: 'For a flag''s targeting or a whole flag: those of the two environments whose value has the kill switch.'
        pointer:
          type: string
          description: The position in the content, as a JSON Pointer; empty for the whole config.
        to: {description: 'The value in `to`; absent if missing or too long.'}
    PromotionStrategy:
      type: string
      description: |-
        The resolution of conflicts in a promotion: `from` takes the values of the source, `to` keeps those of the target,
        and `copy` replaces the whole document.
      enum: [from, to, copy]
    ProposedFile:
      type: object
      description: The file that a change request would apply.
      required: [change_request]
      properties:
        change_request: {type: integer, format: int64, description: The id of the request., minimum: 0}
        digest: {type: string, description: The digest of the file. Absent if the request deletes the config.}
      example: {change_request: 7, digest: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab}
    Provider:
      type: object
      description: An identity provider.
      required: [name]
      properties: {name: {type: string, description: The name in paths.}}
      example: {name: corporate}
    ProviderList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Provider'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ProviderRedirect:
      type: object
      description: A sign-in at an identity provider.
      required: [location]
      properties: {location: {type: string, description: The URL for the browser.}}
      example: {location: 'https://login.example.com/authorize?state=4hT8'}
    Purge:
      type: object
      description: The deleted configs to purge; all of the project if empty.
      properties:
        before:
          type: [string, 'null']
          format: date-time
          description: Only configs that were deleted before this time.
          x-omitempty: true
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: The environments in scope. Without them, a new access has all.
          maxItems: 64
          x-omitempty: true
      additionalProperties: false
      example: {before: '2026-11-01T00:00:00Z'}
    PurgePolicy:
      type: object
      description: When the deleted configs of a project are purged without a request.
      required: [after_days]
      properties:
        after_days:
          type: [integer, 'null']
          format: int64
          description: The number of days after its deletion at which a config is purged; `null` for never.
          minimum: 0
      example: {after_days: 30}
    PurgePolicyChange:
      type: object
      description: A new purge policy.
      properties:
        after_days:
          type: [integer, 'null']
          format: int64
          description: The number of days after its deletion at which a config is purged; `null` or absent for never.
          maximum: 36500
          minimum: 1
          x-omitempty: true
      additionalProperties: false
      example: {after_days: 30}
    PurgePolicyResult: {allOf: [{$ref: '#/components/schemas/PurgePolicy'}, {$ref: '#/components/schemas/DryRun'}]}
    PurgeReport:
      type: object
      description: The result of a purge.
      required: [purged, kept, more]
      properties:
        kept:
          type: integer
          format: int64
          description: |-
            The number of selected configs that stay, because an environment above or below has a config with their key.
            Complete if `more` is `false`.
          minimum: 0
        more:
          type: boolean
          description: Whether more configs are selected than one request purges. Repeat the request, with another `Idempotency-Key`.
        purged: {type: integer, format: int64, description: The number of purged configs., minimum: 0}
      example: {kept: 0, more: false, purged: 120}
    PurgeReportResult: {allOf: [{$ref: '#/components/schemas/PurgeReport'}, {$ref: '#/components/schemas/DryRun'}]}
    Quotas:
      type: object
      description: The quotas of a project.
      required: [documents, bytes, api_keys, watchers, history_bytes, history_versions, schema_versions, schema_bytes]
      properties:
        api_keys: {type: integer, format: int64, description: API keys., minimum: 0}
        bytes: {type: integer, format: int64, description: Bytes of documents., minimum: 0}
        documents: {type: integer, format: int64, description: Documents in all environments., minimum: 0}
        effective_documents:
          type: integer
          format: int64
          description: Effective documents; absent if the default applies.
          minimum: 0
        history_bytes:
          type: integer
          format: int64
          description: 'Bytes of history: all versions except the current ones, with 1024 bytes of overhead each.'
          minimum: 0
        history_versions:
          type: integer
          format: int64
          description: Versions in the history, without the current ones.
          minimum: 0
        schema_bytes: {type: integer, format: int64, description: Bytes of all versions of schemas., minimum: 0}
        schema_versions: {type: integer, format: int64, description: Versions of schemas., minimum: 0}
        watchers:
          type: integer
          format: int64
          description: Watchers per node. The default is half of `http.watchers_max` of the node that responds.
          minimum: 0
    QuotasChange:
      type: object
      description: The quotas of a project.
      properties:
        api_keys:
          type: [integer, 'null']
          format: int64
          description: API keys.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        bytes:
          type: [integer, 'null']
          format: int64
          description: Bytes of documents.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        documents:
          type: [integer, 'null']
          format: int64
          description: Documents in all environments.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        effective_documents:
          type: [integer, 'null']
          format: int64
          description: |-
            Effective documents: a config counts once for each environment that has or inherits it. Enforced only in
            environments that have a base or serve as one.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        history_bytes:
          type: [integer, 'null']
          format: int64
          description: 'Bytes of history: all versions except the current ones, with 1024 bytes of overhead each.'
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        history_versions:
          type: [integer, 'null']
          format: int64
          description: Versions in the history, without the current ones.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        schema_bytes:
          type: [integer, 'null']
          format: int64
          description: Bytes of all versions of schemas.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        schema_versions:
          type: [integer, 'null']
          format: int64
          description: Versions of schemas.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
        watchers:
          type: [integer, 'null']
          format: int64
          description: Watchers per node.
          maximum: 9007199254740992
          minimum: 0
          x-omitempty: true
      additionalProperties: false
    RaftRole: {type: string, description: The Raft role of a member., enum: [leader, follower, learner]}
    ReadOnlyChange:
      type: object
      description: Whether the cluster is read-only.
      required: [read_only]
      properties:
        read_only: {type: boolean, description: '`true`: refuse changes for maintenance. `false`: accept them.'}
      additionalProperties: false
      example: {read_only: true}
    ReaderEffect:
      type: object
      description: 'What a change did to the effective document: in the environment that the request names, or else in that of the change.'
      required: [kind, values, value_count]
      properties:
        kind:
          type: string
          description: |-
            `created`, `changed`, `removed`, `unchanged`, or `inherited` if the own layer was deleted and readers get the
            document of the base. Later releases may add kinds.
        value_count: {type: integer, description: The number of values that differ., minimum: 0}
        values:
          type: array
          items: {$ref: '#/components/schemas/ChangedValue'}
          description: |-
            The first five values that differ. A document that was created or removed is one value, and so is a list whose
            length has changed.
    Readers:
      type: object
      description: The readers that a change reaches.
      required: [instances, silent_watchers]
      properties:
        at_start:
          type: array
          items: {$ref: '#/components/schemas/UntestedKey'}
          description: The first 100 changed configs that some instances read only at their start. The guard waits for their restart.
        contracts:
          type: array
          items: {$ref: '#/components/schemas/ContractVerdict'}
          description: The contracts of the changed configs, as far as the caller may read them.
        detection:
          type: array
          items: {$ref: '#/components/schemas/Detection'}
          description: 'With a plan: what it can detect in each group, as far as the caller may read the group''s configs.'
        dialects:
          type: array
          items: {type: string}
          description: The drop-in endpoints through which these environments are read. Their clients get a change all at once.
        instances: {type: integer, format: int32, description: The live instances that read a changed key., minimum: 0}
        only_at_start:
          type: boolean
          description: Whether all readers read the change only at their start. Automatic policies then skip the bakes.
        order: {$ref: '#/components/schemas/Order', description: Absent if all environments get the change together.}
        silent_watchers:
          type: integer
          format: int64
          description: The watchers in these environments that cannot take part in a rollout.
          minimum: 0
        stages:
          type: array
          items: {type: integer, format: int32, minimum: 0}
          description: 'With a plan: the instances in the cohort of each stage.'
        untested:
          type: array
          items: {$ref: '#/components/schemas/UntestedKey'}
          description: The first 100 changed configs that no instance reads.
        without_secret_permission:
          type: array
          items: {type: string}
          description: |-
            The first 100 instances, as `ENVIRONMENT/ID`, that read a changed config with secret values and lack
            `config:secret:read`.
    RecoveryCodes:
      type: object
      description: Backup codes for a lost second factor.
      required: [recovery_codes]
      properties:
        recovery_codes:
          type: array
          items: {type: string}
          description: The codes. Each works once. Only this response contains them.
      example: {recovery_codes: [7hq2-m9xd-4tkw]}
    Redelivery:
      type: object
      description: An event to deliver again, or to skip.
      required: [event_id]
      properties: {event_id: {type: string, description: 'The `event_id` of an attempt.', maxLength: 100}}
      additionalProperties: false
      example: {event_id: msg_1042_0_9c56cc51}
    Refresh:
      type: object
      description: A refresh of a session.
      properties:
        refresh_token:
          type: [string, 'null']
          description: The refresh token. Browsers leave it out and send a cookie.
          maxLength: 512
          x-omitempty: true
      additionalProperties: false
      example: {refresh_token: gdn_ref_4hT8}
    RefusedLine:
      type: object
      description: A refused line.
      required: [line, code, detail]
      properties:
        allow: {type: string, description: 'The hazard of the line, as in a problem.'}
        case: {type: string, description: 'The case of the code, as in a problem.'}
        code: {type: string, description: The stable error code.}
        detail: {type: string, description: The explanation.}
        errors:
          type: array
          items: {$ref: '#/components/schemas/Violation'}
          description: The violations of its document or schema.
        failures:
          type: array
          items: {$ref: '#/components/schemas/DocumentFailure'}
          description: The first document that a new schema version would break.
        field: {type: string, description: The name or member that breaks its rule.}
        limit_bytes: {type: integer, format: int64, description: The limit in bytes that was exceeded., minimum: 0}
        line: {type: integer, format: int64, description: 'The line, from 1; 0 for the end of the file.', minimum: 0}
    Register:
      type: object
      description: A registration.
      required: [email, name, password]
      properties:
        email:
          type: string
          description: The email address; with an invitation, the invited address.
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
        invitation:
          type: [string, 'null']
          description: The token of the invitation.
          maxLength: 512
          x-omitempty: true
        name:
          type: string
          description: The display name.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        password: {type: string, format: password, maxLength: 256}
      additionalProperties: false
      example:
        email: ann@example.org
        invitation: gdn_inv_4hT8
        name: Ann
        password: seven quiet otters by the river
    RejectedKey:
      type: object
      description: A config that an instance refuses.
      required: [key, reason]
      properties:
        key:
          type: string
          description: The config key.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        reason: {type: string, description: 'Why, in at most 500 bytes.', maxLength: 500}
      additionalProperties: false
    Retention:
      type: object
      description: |-
        The retention of the history of each config. The newest version is always retained; a version beyond either limit is
        pruned within a minute. By default, each config keeps 1000 versions, or fewer once 75 % of the history quota is
        used.
      properties:
        age_days:
          type: [integer, 'null']
          format: int64
          description: Keep versions that were current within this number of days. 36500 means unlimited.
          maximum: 36500
          minimum: 1
          x-omitempty: true
        versions:
          type: [integer, 'null']
          format: int64
          description: The number of versions to keep.
          maximum: 1000000
          minimum: 1
          x-omitempty: true
      additionalProperties: false
    Review:
      type: object
      description: 'How a version passed the policies: by a change request, as an emergency change, or without stages.'
      required: [approved_by]
      properties:
        approved_by: {type: array, items: {type: string}, description: 'The users who approved it, as `user:<id>`.'}
        assistant:
          $ref: '#/components/schemas/Assistant'
          description: The assistant whose proposal the author has confirmed.
        change_request: {type: integer, format: int64, description: The id of the change request., minimum: 0}
        emergency: {type: string, description: The reason of the emergency change.}
        without_stages:
          type: string
          description: '`kill` or `rollback`, if an automatic policy has let the change pass without its stages for that reason.'
    RevokedSessions:
      type: object
      description: The number of revoked sessions.
      required: [revoked]
      properties: {revoked: {type: integer, format: int64, description: The number of sessions., minimum: 0}}
      example: {revoked: 2}
    RoleMember:
      type: object
      description: A granted role.
      required: [subject, email, name, role, environments, key_prefixes, created_by, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When the role was granted.}
        created_by: {type: string, description: The actor that granted the role.}
        email: {type: [string, 'null'], description: 'The email address of the user; `null` for a group.'}
        environments: {type: [array, 'null'], items: {type: string}, description: 'The environments; `null` for all.'}
        key_prefixes:
          type: [array, 'null']
          items: {type: string}
          description: The prefixes of config keys; `null` for all.
        name: {type: [string, 'null'], description: 'The display name of the user; `null` for a group.'}
        role: {type: string}
        subject: {type: string, description: 'The subject: the id of a user, or `group:` and the name of a group.'}
      example:
        created_at: 2026-11-20T08:00:00.000Z
        created_by: system
        email: ann@example.org
        environments: null
        key_prefixes: null
        name: Ann
        role: editor
        subject: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
    RoleMemberList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/RoleMember'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    Rollback:
      type: object
      description: A rollback of a config.
      required: [to_version]
      properties:
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        to_version: {type: integer, format: int64, description: The version whose document to restore., minimum: 1}
      additionalProperties: false
      example: {message: back to what worked, to_version: 3}
    Rollout:
      type: object
      description: The progress of a rollout.
      required: [started_at, started_by, revision, stage, phase, detail, stages, counts, instances, checks]
      properties:
        at_start:
          type: array
          items: {$ref: '#/components/schemas/UntestedKey'}
          description: The first 100 changed configs that some instances read only at their start. They test them only after a restart.
        bake_ends_at: {type: string, format: date-time, description: When the bake of the stage ends.}
        checks:
          type: array
          items: {$ref: '#/components/schemas/MetricResult'}
          description: The last result of each check.
        counts:
          $ref: '#/components/schemas/CohortCounts'
          description: The instances that read a changed key. After the end, as the last stage left them.
        deadline_at:
          type: string
          format: date-time
          description: When its present wait times out. A failure can abort it sooner.
        detail: {type: string, description: 'What it waits for or why it stopped, and what to do next.'}
        earliest_abort_at:
          type: string
          format: date-time
          description: |-
            While a signal, a measure, a metric check or an overdue instance looks like a failure: the earliest time at which
            that can stop the change, if it is before the deadline. It may be in the past.
        groups:
          type: array
          items: {$ref: '#/components/schemas/CohortGroup'}
          description: The groups of instances, as far as the caller may read their configs.
        instances:
          type: array
          items: {$ref: '#/components/schemas/CohortInstance'}
          description: 'At most 200 of them: failed ones first, then the rest of the cohort. After the end, the failed ones.'
        not_recovered:
          type: array
          items: {$ref: '#/components/schemas/CohortInstance'}
          description: 'After an abort or an undo: the first 200 instances that are back on the stable configs, but still fail or hang.'
        phase:
          type: string
          description: |-
            `waiting` for instances or metrics, `baking`, `manual`, `paused`, `blocked` by a policy or the cluster, or
            `ended`. Later releases may add phases.
        reason_code:
          type: string
          description: |-
            A stable code for what it waits for, or for why Guardian stopped it, such as `baking` or `error_rate`. Absent
            just after a step, without a leader, after any other end, and if no code was stored with the end. Later
            releases may add codes.
        revision:
          type: integer
          format: int64
          description: The revision of the start. Its candidates have this revision.
          minimum: 0
        skipped_bakes:
          type: boolean
          description: |-
            Whether no instance read the change, so that it was applied without bakes. Nothing has tested it, and it has a guard
            only if clients without reports read it. That happens only under automatic policies.
        stage: {type: integer, format: int32, description: 'The present or last stage, from 1.', minimum: 0}
        stages: {type: array, items: {$ref: '#/components/schemas/StageProgress'}, description: All stages of the plan.}
        started_at: {type: string, format: date-time, description: When it started.}
        started_by: {type: string, description: The actor that started it.}
        still_running:
          type: array
          items: {$ref: '#/components/schemas/CohortInstance'}
          description: 'After an abort or an undo: the first 200 instances that still run the change.'
        untested:
          type: array
          items: {$ref: '#/components/schemas/UntestedKey'}
          description: The first 100 changed configs that no instance reads or has used.
    RolloutPlan:
      type: object
      description: How a change reaches the instances, stage by stage.
      required: [stages]
      properties:
        abort_after_failures:
          type: [integer, 'null']
          format: int32
          description: 'The rollout aborts when this many instances of the cohort reject it, are lost or restart. Default: 1.'
          maximum: 10000
          minimum: 1
          x-omitempty: true
        checks:
          type: array
          items: {$ref: '#/components/schemas/MetricCheck'}
          description: Prometheus queries that must stay within their bounds.
          maxItems: 5
        enrolled_only:
          type: [boolean, 'null']
          description: 'Whether only enrolled instances take part. Default: false.'
          x-omitempty: true
        guard_seconds:
          type: [integer, 'null']
          format: int32
          description: 'For how long a failure after the last stage undoes the change. Default: 0.'
          maximum: 604800
          minimum: 0
          x-omitempty: true
        ignore:
          type: [array, 'null']
          items: {type: string, pattern: '^(errors|hang|4xx|cpu|duration|traffic)$'}
          description: |-
            The measures that decide nothing: `errors`, `hang`, `4xx`, `duration`, `traffic` or `cpu`. Without this member, a
            minimum plan keeps those that it has.
          x-omitempty: true
        ignore_routes:
          type: [array, 'null']
          items: {type: string, maxLength: 160, minLength: 1, pattern: '^[^\x00-\x1f\x7f-\x9f]*$'}
          description: |-
            The routes that may fail or refuse their callers, such as `GET /old`. Without this member, a minimum plan keeps
            those that it has.
          maxItems: 50
          x-omitempty: true
        max_unavailable_percent:
          type: [integer, 'null']
          format: int32
          description: 'The share of a service''s healthy instances that may be taking a change at one time, at least one. Default: 25.'
          maximum: 100
          minimum: 1
          x-omitempty: true
        min_events:
          type: [integer, 'null']
          format: int32
          description: 'How many events the members of each group with signals must count before a stage ends. Default: 0.'
          maximum: 1000000000
          minimum: 0
          x-omitempty: true
        signals:
          type: [boolean, 'null']
          description: 'Whether the error rates and measures that instances report are judged. Default: true.'
          x-omitempty: true
        stages:
          type: array
          items: {$ref: '#/components/schemas/Stage'}
          description: |-
            The stages in order. Unless the last one is everyone, such a stage is added, with the same bake time. A
            client may give at most 11. Guardian repeats them for environments that it takes in order.
          minItems: 1
        timeout_seconds:
          type: [integer, 'null']
          format: int32
          description: 'The rollout aborts when a stage has waited this long for instances or for metrics. Default: 600.'
          maximum: 86400
          minimum: 1
          x-omitempty: true
        untested:
          oneOf:
          - $ref: '#/components/schemas/Untested'
            description: 'What happens to keys that no instance reads. Default: the rollout waits if that is true of all its keys.'
          - type: 'null'
          x-omitempty: true
      additionalProperties: false
      example: {stages: [{bake_seconds: 300, percent: 5}, {bake_seconds: 300, percent: 100}]}
    RotateSecretKey:
      type: object
      description: A request to give all projects a new seed under the current root key.
      properties: {skip_unreported: {type: boolean, description: Go on although some members do not report their keys.}}
      additionalProperties: false
      example: {skip_unreported: false}
    Route:
      type: object
      description: What an instance has counted for one route.
      required: [name, past, last_call_ms]
      properties:
        counts:
          oneOf:
          - {$ref: '#/components/schemas/RouteCounts', description: 'Only after a response with `Guardian-All-Routes`.'}
          - type: 'null'
          x-omitempty: true
        flag:
          type: [string, 'null']
          description: 'With `variant`: the item counts only the calls that have evaluated this flag.'
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
          x-omitempty: true
        last_call_ms:
          type: integer
          format: int64
          description: The time since its last result, in milliseconds.
          minimum: 0
        name:
          type: string
          description: Such as `POST /checkout`, in at most 160 bytes. `*` stands for all requests.
          maxLength: 160
          minLength: 1
          pattern: ^[^\x00-\x1f\x7f-\x9f]*$
        past:
          $ref: '#/components/schemas/RoutePast'
          description: The results before the run, or until now if there is none.
        run:
          oneOf:
          - {$ref: '#/components/schemas/RouteRun', description: The latest results in a row that are of one kind.}
          - type: 'null'
          x-omitempty: true
        variant:
          type: [string, 'null']
          description: The variant that these calls have got, in at most 64 bytes.
          maxLength: 64
          minLength: 1
          pattern: ^[^\x00-\x1f\x7f-\x9f]*$
          x-omitempty: true
      additionalProperties: false
    RouteCounts:
      type: object
      description: All results of a route since its first call. They only grow.
      required: [successes, redirects, client_errors, throttled, failures, durations]
      properties:
        client_errors: {type: integer, format: int64, description: 'Responses from 400 to 499, except 429.', minimum: 0}
        durations:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: |-
            The successes and redirects whose durations are known, in the buckets of `measures.work.durations`. Empty
            buckets at the end are left out.
          maxItems: 30
        failures:
          type: integer
          format: int64
          description: Responses from 500 on, exceptions, and jobs that have failed.
          minimum: 0
        redirects: {type: integer, format: int64, description: Other responses below 400., minimum: 0}
        successes:
          type: integer
          format: int64
          description: Responses below 300 or with 304, and jobs that have succeeded.
          minimum: 0
        throttled: {type: integer, format: int64, description: Responses with the status 429., minimum: 0}
      additionalProperties: false
    RoutePast:
      type: object
      description: The results of a route in at most 30 minutes.
      required: [elapsed_ms, successes, redirects, client_errors, failures]
      properties:
        client_errors: {type: integer, format: int64, description: Responses from 400 to 499., minimum: 0}
        elapsed_ms:
          type: integer
          format: int64
          description: The time that the counts cover, in milliseconds.
          minimum: 0
        failures:
          type: integer
          format: int64
          description: Responses from 500 on, exceptions, and jobs that have failed.
          minimum: 0
        redirects: {type: integer, format: int64, description: Other responses below 400., minimum: 0}
        successes:
          type: integer
          format: int64
          description: Responses below 300 or with 304, and jobs that have succeeded.
          minimum: 0
      additionalProperties: false
    RouteRun:
      type: object
      description: The latest results of a route in a row that are of one kind.
      required: [kind, results, began_ms, last_ms]
      properties:
        began_ms:
          type: integer
          format: int64
          description: The time since the second of them, or since the only one, in milliseconds. The first may have been chance.
          minimum: 0
        kind: {$ref: '#/components/schemas/RunKind', description: The result that it repeats.}
        last_ms:
          type: integer
          format: int64
          description: The time since the last of them, in milliseconds.
          minimum: 0
        results: {type: integer, format: int64, description: Their number., minimum: 1}
      additionalProperties: false
    Routes:
      type: object
      description: The routes that may be broken, and those about which the node has asked. It is empty in a healthy service.
      properties:
        items:
          type: array
          items: {$ref: '#/components/schemas/Route'}
          description: One item for each run, and one for a route that was asked for and has none.
          maxItems: 240
        unknown:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: The numbers in `Guardian-Routes` for which it has counted no call.
          maxItems: 16
      additionalProperties: false
    RunKind: {type: string, description: The result that a run repeats., enum: [failure, client_error, redirect]}
    RunningVersion:
      type: object
      description: What an instance runs of one config.
      properties:
        change_request:
          type: integer
          format: int64
          description: The change request whose candidate it runs instead.
          minimum: 0
        revision:
          type: integer
          format: int64
          description: The revision of that version. Inherited configs differ only in this.
          minimum: 0
        version:
          type: integer
          format: int64
          description: |-
            The stable version. Absent if the config did not exist, its history is pruned, or the instance rejects it,
            holds it back or needs a restart for it.
          minimum: 0
    SchemaChange:
      type: object
      description: A new version of a schema.
      required: [schema]
      properties:
        mode:
          oneOf:
          - $ref: '#/components/schemas/SchemaMode'
            description: How this and later versions treat failing documents. The default is the previous mode.
          - type: 'null'
          x-omitempty: true
        schema: {description: 'The JSON Schema, with the same limits as the first version.'}
      additionalProperties: false
      example: {mode: strict, schema: {required: [max_items], type: object}}
    SchemaItem:
      type: object
      description: The metadata of a schema version.
      required: [project, name, version, dialect, mode, bound_documents, created_at, created_by, revision]
      properties:
        bound_documents:
          type: integer
          format: int64
          description: |-
            The number of configs with a binding to any version of the schema. Configs that inherit the binding from a base
            do not count.
          minimum: 0
        created_at: {type: string, format: date-time, description: When the version was created.}
        created_by: {type: string, description: The actor that created the version.}
        created_by_email:
          type: string
          description: The email address of the actor; in lists of versions, if the caller may see it.
        dialect:
          type: string
          description: The URI of the JSON Schema dialect.
          example: https://json-schema.org/draft/2020-12/schema
        mode:
          $ref: '#/components/schemas/SchemaMode'
          description: How the newest version treats failing documents. This is also the default for the next version.
        name: {type: string}
        project: {type: string}
        revision: {type: integer, format: int64, description: The revision that made the version., minimum: 0}
        version: {type: integer, format: int64, minimum: 0}
        created_by_name:
          type: string
          description: The name of the actor, in lists of changes, if the caller may see it.
      example:
        bound_documents: 3
        created_at: 2026-11-20T08:00:00.000Z
        created_by: api-key:0198c0de
        dialect: https://json-schema.org/draft/2020-12/schema
        mode: strict
        name: limits
        project: demo
        revision: 1040
        version: 2
    SchemaItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/SchemaItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    SchemaLine:
      type: object
      description: A version of a schema in an export.
      required: [name, version, mode, schema]
      properties:
        mode: {$ref: '#/components/schemas/SchemaMode', description: How later versions treat failing documents.}
        name:
          type: string
          description: The schema's name.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$
        newest:
          type: boolean
          description: |-
            Whether this is the newest version of the schema. The default is `true`, unless the next line is
            another version of the schema.
        schema: {description: The JSON Schema itself.}
        version:
          type: integer
          format: int64
          description: The version number that bindings in the file use. An import may assign another number.
          minimum: 1
      additionalProperties: false
    SchemaMode:
      type: string
      description: |-
        How a new version treats documents that do not satisfy it: `strict` refuses the version, and `ratchet` keeps them
        until they are next written.
      enum: [strict, ratchet]
    SchemaRef:
      type: object
      description: The schema version that validated a document.
      required: [name, version]
      properties:
        name: {type: string, description: 'The schema''s name.'}
        version: {type: integer, format: int64, minimum: 0}
    SchemaUse:
      type: object
      description: A schema version that a schema refers to.
      required: [name, version, newest]
      properties:
        name: {type: string, description: The name of the referenced schema.}
        newest:
          type: boolean
          description: '`true` if the reference names no version. It resolved to the newest one at that time.'
        version:
          type: integer
          format: int64
          description: The referenced version, which does not change later.
          minimum: 0
      example: {name: port, newest: true, version: 3}
    SchemaVersion:
      allOf:
      - $ref: '#/components/schemas/SchemaItem'
      - type: object
        required: [uses, schema]
        properties:
          schema: {description: The JSON Schema.}
          uses:
            type: array
            items: {$ref: '#/components/schemas/SchemaUse'}
            description: The schema versions that this version refers to, resolved when this version was created.
      description: One version of a schema.
    SchemaVersionResult:
      allOf:
      - $ref: '#/components/schemas/SchemaVersion'
      - $ref: '#/components/schemas/DryRun'
      - $ref: '#/components/schemas/SchemaWarnings'
    SchemaWarning:
      type: object
      description: A keyword of a schema that checks nothing.
      required: [pointer, keyword, message]
      properties:
        keyword: {type: string, description: 'The keyword as it is written, at most 200 characters.'}
        message: {type: string, description: 'The cause and the suggestion, for users.'}
        pointer: {type: string, description: 'The position of the keyword in the schema, as a JSON Pointer.'}
        suggestion: {type: string, description: The keyword or the format that was probably meant.}
      example:
        keyword: maximun
        message: '`maximun` is not a keyword and checks nothing; did you mean `maximum`?'
        pointer: /properties/pool/maximun
        suggestion: maximum
    SchemaWarnings:
      type: object
      description: Extra response fields of a new schema version, also in a dry run. Both are absent if there is no warning.
      properties:
        warnings:
          type: array
          items: {$ref: '#/components/schemas/SchemaWarning'}
          description: The first 20 keywords that check nothing, such as misspelt ones.
        warnings_total:
          type: integer
          format: int64
          description: The number of warnings, including those that are not listed.
          minimum: 0
    SearchItem:
      type: object
      description: A key that contains the text, or whose documents do.
      required: [key, key_matches, environments, matches, more]
      properties:
        environments:
          type: array
          items: {type: string}
          description: The environments in which the caller may read the config.
        key: {type: string, description: The config key.}
        key_matches: {type: boolean, description: Whether the key itself contains the text.}
        matches:
          type: array
          items: {$ref: '#/components/schemas/SearchMatch'}
          description: The first 20 matches in the documents.
        more: {type: boolean, description: Whether there are more matches.}
      example:
        environments: [prod]
        key: checkout.limits
        key_matches: false
        matches: [{environments: [prod], pointer: /timeout_ms, preview: '800'}]
        more: false
    SearchItemList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/SearchItem'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    SearchMatch:
      type: object
      description: A value that contains the text, or whose name or path does.
      required: [environments, pointer, preview]
      properties:
        environments: {type: array, items: {type: string}, description: The environments that get this value.}
        line:
          type: integer
          format: int64
          description: 'In a text of several lines: the number of the line with the match, from 1.'
          minimum: 0
        pointer: {type: string, description: The first 200 characters of the JSON Pointer.}
        preview: {type: string, description: 'At most 200 characters of the JSON text, or of that line.'}
    SecondFactor:
      type: object
      description: The second step of a sign-in.
      required: [challenge]
      properties:
        challenge: {type: string, description: The challenge of the first step., maxLength: 2048}
        code:
          type: [string, 'null']
          description: The authenticator's code.
          pattern: ^[0-9]{6}$
          x-omitempty: true
        recovery_code:
          type: [string, 'null']
          description: A recovery code, instead of `code`.
          maxLength: 256
          x-omitempty: true
      additionalProperties: false
      example: {challenge: gdn_mfa_4hT8, code: '492039'}
    SecondFactorChallenge:
      type: object
      description: A sign-in that waits for the second factor.
      required: [second_factor_required, challenge, expires_in]
      properties:
        challenge: {type: string, description: 'The challenge, for `POST /api/v1/auth/second-factor`.'}
        expires_in:
          type: integer
          format: int64
          description: The lifetime of the challenge, in seconds.
          minimum: 0
        second_factor_required: {type: boolean, description: 'Always `true`.'}
    SecondFactorCode:
      type: object
      description: The first code of a second factor.
      required: [code]
      properties: {code: {type: string, description: 'The authenticator''s code.', pattern: '^[0-9]{6}$'}}
      additionalProperties: false
      example: {code: '492039'}
    SecondFactors:
      type: object
      description: The forms of the caller's second factor.
      required: [security_keys, totp, security_keys_available]
      properties:
        security_keys:
          type: array
          items: {$ref: '#/components/schemas/SecurityKey'}
          description: The security keys and passkeys, the oldest first.
        security_keys_available:
          type: boolean
          description: 'Whether this node can check security keys: `http.public_url` has a host name.'
        totp: {type: boolean, description: Whether the caller has one-time passwords.}
      example:
        security_keys:
        - created_at: 2026-11-21T09:30:00.125Z
          id: 9c56cc51b374c3ba189210d5b6d4bf57790d351c96c47c02190ecf1e430635ab
          last_used_at: null
          name: laptop
        security_keys_available: true
        totp: false
    SecretKey:
      type: object
      description: The root keys and seeds, as the answering node sees them.
      required: [member, state, current_root_key, seeds, members, unreported]
      properties:
        current_root_key:
          type: [string, 'null']
          description: The root key with which a rotation wraps the seeds; `null` without one.
        member: {type: string, description: The name of the answering node.}
        members:
          type: array
          items: {$ref: '#/components/schemas/MemberKeys'}
          description: What each member has reported, sorted by name.
        seeds:
          type: array
          items: {$ref: '#/components/schemas/Seed'}
          description: The seeds of the projects that have one, sorted by project.
        state: {type: string, description: 'Its state, as in `members`.'}
        unreported: {type: array, items: {type: string}, description: The names of the members that did not respond.}
      example:
        current_root_key: file:6f1c0a52d3b49e87
        member: node1
        members:
        - cause: null
          current_root_key: file:6f1c0a52d3b49e87
          name: node1
          root_keys: ['file:6f1c0a52d3b49e87']
          state: ready
        seeds: [{cause: null, project: shop, root_key: 'file:6f1c0a52d3b49e87', state: open}]
        state: ready
        unreported: []
    SecretPlace:
      type: object
      description: The place of a secret value.
      required: [key, pointer]
      properties:
        key: {type: string, description: The config key.}
        pointer: {type: string, description: The JSON Pointer in its document.}
    SecretPolicy:
      type: object
      description: The maximum age of the secret values of a project.
      required: [max_age_days]
      properties:
        max_age_days:
          type: [integer, 'null']
          format: int64
          description: The age at which a secret value opens an alert, in days; `null` for never.
          minimum: 0
        overdue:
          type: array
          items: {$ref: '#/components/schemas/OverdueSecret'}
          description: |-
            The oldest 1000 values past that age, in configs that the caller may read. Absent if there are none, and in the
            response to a change.
      example: {max_age_days: 90}
    SecretPolicyChange:
      type: object
      description: A new maximum age of secret values.
      properties:
        max_age_days:
          type: [integer, 'null']
          format: int64
          description: The age at which a secret value opens an alert, in days; `null` or absent for never.
          maximum: 36500
          minimum: 1
          x-omitempty: true
      additionalProperties: false
      example: {max_age_days: 90}
    SecretPolicyResult: {allOf: [{$ref: '#/components/schemas/SecretPolicy'}, {$ref: '#/components/schemas/DryRun'}]}
    SecurityKey:
      type: object
      description: A security key or passkey of the caller.
      required: [id, name, created_at, last_used_at]
      properties:
        created_at: {type: string, format: date-time, description: When it was added.}
        id: {type: string}
        last_used_at: {type: [string, 'null'], format: date-time, description: When it last completed a sign-in.}
        name: {type: string, description: The name that the user gave it.}
    Seed:
      type: object
      description: The seed of a project on the answering node.
      required: [project, root_key, state, cause]
      properties:
        cause: {type: [string, 'null'], description: 'Why the node cannot unwrap the seed; otherwise `null`.'}
        project: {type: string, description: The name of the project.}
        root_key: {type: string, description: The root key that wraps the seed.}
        state:
          type: string
          description: |-
            `open`; `pending` until the node has tried to unwrap it; `memory_only` if the node uses it, but could not unwrap
            it after a restart; or `unavailable`.
    SegmentUse:
      type: object
      description: A flag that has a copy of a segment.
      required: [environment, key]
      properties:
        environment: {type: string, description: The environment whose layer has the copy.}
        key: {type: string, description: The key of the flag.}
    SegmentUses:
      type: object
      description: The flags that a change of a segment rewrites.
      required: [items, hidden]
      properties:
        hidden: {type: integer, format: int64, description: The number of other flags., minimum: 0}
        items:
          type: array
          items: {$ref: '#/components/schemas/SegmentUse'}
          description: The flags that the caller may read, sorted by environment and key.
      example: {hidden: 0, items: [{environment: prod, key: new-cart}]}
    Session:
      type: object
      description: A session of a user.
      required:
      - id
      - current
      - address
      - user_agent
      - device
      - method
      - created_at
      - last_used_at
      - idle_expires_at
      - expires_at
      properties:
        address: {type: string, description: The client address at sign-in.}
        created_at: {type: string, format: date-time, description: When the session started.}
        current: {type: boolean, description: Whether this is the current session.}
        device: {type: string, description: The name of the device.}
        expires_at: {type: string, format: date-time, description: When the session expires at the latest.}
        id: {type: string, description: The session id.}
        idle_expires_at: {type: string, format: date-time, description: When the session expires without a refresh.}
        last_used_at: {type: string, format: date-time, description: When the session was last refreshed.}
        method: {type: string, description: 'The sign-in method: `password`, `password+totp`, `oidc:<provider>`.'}
        user_agent: {type: string, description: The user agent at sign-in.}
      example:
        address: 192.0.2.7
        created_at: 2026-11-20T08:00:00.000Z
        current: true
        device: laptop
        expires_at: 2026-12-20T08:00:00.000Z
        id: 0198c0df-11aa-7000-8000-000000000001
        idle_expires_at: 2026-11-28T09:30:00.125Z
        last_used_at: 2026-11-21T09:30:00.125Z
        method: password
        user_agent: curl/8.5
    SessionList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Session'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    ShortLivedToken:
      type: object
      description: A token for 15 minutes.
      required: [access_token, expires_in, expires_at]
      properties:
        access_token: {type: string, description: 'The value for `Authorization: Bearer`.'}
        expires_at: {type: string, format: date-time, description: 'When it expires, by the server''s clock.'}
        expires_in: {type: integer, format: int64, description: 'Its lifetime, in seconds.', minimum: 0}
      example: {access_token: 'gdn_st_…', expires_at: '2026-11-20T08:25:00.000Z', expires_in: 900}
    SignIn:
      type: object
      description: A completed sign-in.
      required: [token_type, expires_in, second_factor_enrolment_required, session, user]
      properties:
        access_token:
          type: string
          description: 'The access token, for `Authorization: Bearer <access_token>`; absent with `mode=cookie`.'
        csrf_token:
          type: string
          description: The CSRF token, for `X-CSRF-Token` with every change; only with `mode=cookie`.
        expires_in:
          type: integer
          format: int64
          description: The lifetime of the access token, in seconds.
          minimum: 0
        refresh_token: {type: string, description: 'The refresh token, which works once; absent with `mode=cookie`.'}
        second_factor_enrolment_required:
          type: boolean
          description: Whether the user must first set up a second factor and refresh the session.
        session: {type: string, description: The id of the session.}
        token_type: {type: string, description: '`Bearer`; `Cookie` with `mode=cookie`.', example: Bearer}
        user: {$ref: '#/components/schemas/User'}
      example:
        access_token: eyJhbGciOiJFZERTQSJ9
        expires_in: 900
        refresh_token: gdn_ref_4hT8
        second_factor_enrolment_required: false
        session: 0198c0df-11aa-7000-8000-000000000001
        token_type: Bearer
        user:
          created_at: 2026-11-20T08:00:00.000Z
          email: ann@example.org
          id: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
          name: Ann
          second_factor_required: false
          status: active
          updated_at: 2026-11-21T09:30:00.125Z
    SignInCode:
      type: object
      description: A code that opens another session of the caller.
      required: [code, expires_in]
      properties:
        code: {type: string, description: The code. It works once. Only this response contains it.}
        expires_in: {type: integer, format: int64, description: 'Its lifetime, in seconds.', minimum: 0}
      example: {code: AUhT8, expires_in: 600}
    SignInDelay:
      type: object
      description: The delay after failed sign-ins to an account.
      required: [failures, delay_seconds]
      properties:
        delay_seconds:
          type: integer
          format: int64
          description: The longest remaining delay in any network; 0 if there is none.
          minimum: 0
        failures:
          type: integer
          format: int64
          description: The most failures that one counter of the account has.
          minimum: 0
      example: {delay_seconds: 12, failures: 9}
    SignInResult:
      oneOf: [{$ref: '#/components/schemas/SignIn'}, {$ref: '#/components/schemas/SecondFactorChallenge'}]
      description: The result of the first step of a sign-in.
    Signal:
      type: object
      description: The rate of bad events of one kind in a group. Rates are from 0 to 1.
      required: [name, state, events, history]
      properties:
        earlier_rate: {type: number, format: double, description: The rate before the change.}
        events: {type: integer, format: int64, description: The events of the cohort in this stage., minimum: 0}
        history:
          type: array
          items: {$ref: '#/components/schemas/Measurement'}
          description: The rate of the cohort in the last 30 windows, the oldest first.
        limit: {type: number, format: double, description: The highest rate that passes.}
        name: {type: string, description: The name under which the instances count.}
        rate: {type: number, format: double, description: The recent rate of the cohort.}
        stable_rate: {type: number, format: double, description: The recent rate of the instances outside the cohort.}
        state:
          type: string
          description: |-
            `passing`, `failing`, `shared` if the stable instances fail too, `warning` if it is above its limit but that
            may be chance, or `pending` without events.
    SignalCounts:
      type: object
      description: Numbers of events of one kind. They never fall while the process runs.
      required: [total, bad]
      properties:
        bad: {type: integer, format: int64, description: Those that went wrong., maximum: 100000000000000, minimum: 0}
        total: {type: integer, format: int64, description: All events., maximum: 100000000000000, minimum: 0}
      additionalProperties: false
    SilentReader:
      type: object
      description: The clients that read with one API key through one drop-in endpoint.
      required: [dialect, credential, last_read_at]
      properties:
        credential: {type: string, description: 'The API key, as an actor.'}
        dialect: {type: string, description: 'The endpoint: `spring`, `consul`, `ofrep` or `eso`.'}
        last_read_at:
          type: string
          format: date-time
          description: The time of a read at most 10 seconds before the last one.
    Stage:
      type: object
      description: One stage of a plan. Its cohort includes those of the earlier stages.
      required: [bake_seconds]
      properties:
        bake_seconds:
          type: integer
          format: int32
          description: How long the whole cohort must run the change before the stage ends.
          maximum: 604800
          minimum: 0
        environments:
          type: array
          items: {type: string, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: 'The environments whose instances it selects. Default: all.'
          maxItems: 100
        manual:
          type: [boolean, 'null']
          description: 'Whether the stage ends only after `advance`. Default: false.'
          x-omitempty: true
        percent:
          type: [integer, 'null']
          format: int32
          description: 'The share of the selected instances in each group, rounded up. Default: 100.'
          maximum: 100
          minimum: 1
          x-omitempty: true
        selector:
          type: object
          description: The labels that an instance must have.
          additionalProperties: {type: string, pattern: '^[ -~]{1,128}$'}
          propertyNames: {type: string, pattern: '^[a-z][a-z0-9._-]{0,62}$'}
      additionalProperties: false
    StageProgress:
      type: object
      description: The progress of one stage.
      required: [state, expected]
      properties:
        expected:
          type: integer
          format: int32
          description: The instances in its cohort when it began; for a pending stage, an estimate.
          minimum: 0
        started_at: {type: string, format: date-time, description: When it began.}
        state:
          type: string
          description: '`pending`, `running`, `passed`, `stopped` if the rollout ended in it, or `skipped` with `skipped_bakes`.'
    StoppedRequest:
      type: object
      description: A scheduled change request that can no longer be applied.
      required: [id, unless_aborted]
      properties:
        id: {type: integer, format: int64, description: The id of the request., minimum: 0}
        not_before:
          type: string
          format: date-time
          description: When it was to start. Absent if the caller may not read the request.
        unless_aborted: {type: boolean, description: Whether an abort of the rollout that overtakes it would save it.}
    SuspectChange:
      type: object
      description: A change to a config that the harmed instances read, or that another service of their environment reads.
      required: [environment, key, revision, version, changed_again]
      properties:
        change_request:
          type: integer
          format: int64
          description: The id of the change request that made it.
          minimum: 0
        changed_again: {type: boolean, description: 'Whether a later change, such as a rollback, has replaced it.'}
        environment:
          type: string
          description: The environment in which it was made. It may be a base of the alert's environment.
        key: {type: string, description: The config key.}
        revision: {type: integer, format: int64, description: The revision of the change., minimum: 0}
        undo:
          $ref: '#/components/schemas/SuspectUndo'
          description: Absent if it was changed again, the earlier version was pruned, or the alert is resolved.
        version: {type: integer, format: int64, description: The version that it made., minimum: 0}
    SuspectRequest:
      type: object
      description: A change request that may have caused a harm.
      required: [id]
      properties:
        action:
          type: string
          description: |-
            How to take it back: `abort` while it rolls out, or `undo`. Absent if neither would restore the configs that ran
            well, the caller may not read the request, or the alert is resolved.
        command: {type: string, description: The command for that action.}
        id: {type: integer, format: int64, description: The id of the change request., minimum: 0}
    SuspectUndo:
      type: object
      description: How to take a change back.
      required: [action, expected_version, command]
      properties:
        action:
          type: string
          description: '`rollback`, `delete` for a config that was created, or `undelete` for one that was deleted.'
        command: {type: string, description: The command that does it. It fails if the config has changed meanwhile.}
        expected_version:
          type: integer
          format: int64
          description: The present version, for a precondition; 0 for `undelete`.
          minimum: 0
        to_version:
          type: integer
          format: int64
          description: The version to restore; absent for `delete`.
          minimum: 0
    Suspension:
      type: object
      description: The suspension of a project.
      required: [reason, created_at]
      properties:
        created_at: {type: string, format: date-time, description: When the suspension began.}
        reason: {type: string, description: Why the project is suspended.}
    SuspensionPut:
      type: object
      description: A request to suspend a project.
      required: [reason]
      properties:
        reason:
          type: string
          description: Shown to all who may read the project. At most 1000 bytes.
          maxLength: 1000
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
      additionalProperties: false
      example: {reason: incident 4711}
    SwitchBack:
      type: object
      description: Instances that were given the earlier documents, to see whether the change is the cause of some trouble.
      required: [instances, began_at]
      properties:
        began_at: {type: string, format: date-time, description: When they were switched back.}
        ended_at:
          type: string
          format: date-time
          description: When they got the change again. Absent while it lasts, and if the change was stopped meanwhile.
        instances: {type: integer, format: int32, description: Their number., minimum: 0}
        recovered: {type: boolean, description: Whether the trouble had ended for all instances by then.}
    TemporaryChange:
      type: object
      description: A temporary change that is in force.
      required: [created_by, values]
      properties:
        change_request: {type: integer, format: int64, description: 'Its change request, if it had one.', minimum: 0}
        created_by: {type: string, description: Its author.}
        values:
          type: array
          items: {$ref: '#/components/schemas/TemporaryValue'}
          description: Its values that nobody has written since.
    TemporaryValue:
      type: object
      description: A value that returns to what it was.
      required: [environment, key, pointer]
      properties:
        environment: {type: string, description: The environment whose own layer has it.}
        key: {type: string, description: The config key.}
        pointer:
          type: string
          description: Its JSON Pointer; empty for the whole config. The kill of a flag is `/killed`.
    TokenExchange:
      type: object
      description: The exchange of another system's token.
      required: [project, rule, token]
      properties:
        project:
          type: string
          description: The project of the trust rule.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        rule:
          type: string
          description: The name of the trust rule.
          maxLength: 63
          pattern: ^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$
        token: {type: string, description: The JWT of the pod or the job.}
      additionalProperties: false
      example: {project: demo, rule: deploy, token: 'eyJ…'}
    Transaction:
      type: object
      description: A transaction.
      required: [operations]
      properties:
        message:
          type: [string, 'null']
          description: The reason for the change, at most 1000 bytes.
          maxLength: 1000
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        operations:
          type: array
          items: {$ref: '#/components/schemas/TransactionOperation'}
          description: |-
            1 to 2,000 operations, each on a different config. All of them see the state before
            the transaction.
          maxItems: 2000
          minItems: 1
      additionalProperties: false
      example:
        message: one release
        operations:
        - {environment: default, expected_version: 3, key: checkout.flags, op: check}
        - {content: {max_items: 20}, environment: default, expected_version: 4, key: checkout.limits, op: put}
        - {environment: default, expected_version: 1, key: checkout.old, op: delete}
    TransactionAnswer:
      type: object
      description: The result of a transaction.
      required: [revision, results]
      properties:
        results:
          type: array
          items: {$ref: '#/components/schemas/TransactionOperationResult'}
          description: The results of the operations, in order.
        revision:
          type: integer
          format: int64
          description: The revision of the changes; the current revision if nothing changed.
          minimum: 0
        secrets_left_out:
          type: array
          description: 'In a promotion: the values that were not copied, because they are secret in either environment.'
          items: {$ref: '#/components/schemas/SecretPlace'}
      example:
        results:
        - {environment: default, key: checkout.flags, op: check, version: 3}
        - {environment: default, key: checkout.limits, op: put, version: 5}
        - {environment: default, key: checkout.old, op: delete, version: 2}
        revision: 1043
    TransactionOperation:
      type: object
      description: One operation of a transaction.
      required: [op, environment, key, expected_version]
      properties:
        content: {description: 'The document, for `put` only.'}
        environment: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
        expected_etag:
          type: string
          description: |-
            The `ETag` that the config must have. In an environment with a base, the `ETag` changes when any layer changes.
            `expected_version` must be `"any"` or the version in the `ETag`.
          example: '"7.1042"'
          pattern: ^"(0|[1-9][0-9]{0,18})([.](0|[1-9][0-9]{0,18}))?"$
        expected_version:
          oneOf: [{type: integer, maximum: 9223372036854775807, minimum: 0}, {type: string, enum: [any]}]
          description: 'The version that the config must have. 0: it must not exist, or exist only by inheritance. `"any"`: no precondition, for `put` and `delete` only.'
        inherit_schema: {type: boolean, description: 'For `put` only: whether to inherit the base''s binding.'}
        key:
          type: string
          description: The config key.
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        mode:
          $ref: '#/components/schemas/LayerMode'
          description: 'For `put` only: how the content combines with the base''s document. `hide` has no content.'
        op: {$ref: '#/components/schemas/TransactionOperationKind', description: The kind of the operation.}
        schema:
          oneOf:
          - $ref: '#/components/schemas/Binding'
            description: 'For `put` only: the schema to bind to. If omitted, the binding is unchanged; `null` removes it.'
          - type: 'null'
          x-omitempty: true
        secrets:
          type: array
          description: The JSON Pointers of values to seal. A pointer that is secret already stays so without being named.
          items: {type: string}
          maxItems: 256
        unseal:
          type: array
          description: The JSON Pointers that stop being secret. Needs `config:secret:read`.
          items: {type: string}
          maxItems: 256
      additionalProperties: false
    TransactionOperationKind: {type: string, description: The kind of an operation., enum: [check, put, delete]}
    TransactionOperationResult:
      type: object
      description: The result of an operation.
      required: [op, environment, key, version]
      properties:
        environment: {type: string}
        key: {type: string, description: The config key.}
        op: {$ref: '#/components/schemas/TransactionOperationKind', description: The kind of the operation.}
        unchanged:
          type: boolean
          description: '`true`: the document and the binding were unchanged, so no version was created.'
        version:
          type: integer
          format: int64
          description: The version after the operation; for `delete` the version of the deletion; 0 if the config does not exist.
          minimum: 0
    TransactionResult:
      allOf: [{$ref: '#/components/schemas/TransactionAnswer'}, {$ref: '#/components/schemas/DryRun'}]
    Transfer:
      type: object
      description: A leadership transfer.
      properties:
        to:
          type: [string, 'null']
          description: The id of a voter. The default is the voter with the longest log.
          maxLength: 19
          pattern: ^[1-9][0-9]{0,18}$
          x-omitempty: true
      additionalProperties: false
      example: {to: '4611686018427387904'}
    TrustRule:
      allOf:
      - $ref: '#/components/schemas/EntryAccess'
      - type: object
        required: [id, name, issuer, audience, claims, has_keys, created_at, created_by]
        properties:
          audience: {type: string, description: 'A value that the claim `aud` must have.'}
          claims:
            type: object
            description: The values that further claims must have.
            additionalProperties: {type: string}
            propertyNames: {type: string}
          created_at: {type: string, format: date-time, description: When the rule was created.}
          created_by: {type: string, description: The actor that created the rule.}
          has_keys:
            type: boolean
            description: Whether the rule contains the issuer's keys. Otherwise the nodes fetch them.
          id: {type: string, description: 'Its tokens act as `api-key:<id>`.'}
          issuer: {type: string, description: 'The claim `iss` of the tokens.'}
          name: {type: string, description: The name in URLs and in exchanges.}
          warning:
            type: string
            description: Present if the claims do not name one owner, so that the jobs of others can get access.
      description: A trust rule.
      example:
        access_ends_at: null
        audience: guardian
        claims: {sub: 'repo:acme/shop:*'}
        created_at: 2026-11-20T08:00:00.000Z
        created_by: system
        environments: [production]
        has_keys: false
        id: 0198c0de
        issuer: https://ci.example.com
        key_prefixes: null
        labels: {zone: a}
        name: deploy
        permissions: ['config:document:read']
        project: demo
    TrustRuleList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/TrustRule'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    TrustRuleResult: {allOf: [{$ref: '#/components/schemas/TrustRule'}, {$ref: '#/components/schemas/DryRun'}]}
    Untested:
      type: string
      description: 'What a rollout does about keys that no instance reads: `allow` lets them pass, and `refuse` aborts at once.'
      enum: [allow, refuse]
    UntestedKey:
      type: object
      description: A changed config that no instance reads, so that a rollout cannot test it.
      required: [environment, key]
      properties: {environment: {type: string}, key: {type: string, description: The config key.}}
    UpdatedSchema:
      allOf:
      - $ref: '#/components/schemas/SchemaVersion'
      - type: object
        properties:
          failing_documents:
            type: integer
            format: int64
            description: 'In a dry run with `ratchet`: the number of documents that would fail.'
            minimum: 0
          failures:
            type: array
            items: {$ref: '#/components/schemas/DocumentFailure'}
            description: |-
              In a dry run with `ratchet`: the first 10,000 failing documents that the caller may read, each with at most 3
              errors.
      description: A new schema version. A dry run also lists the failing documents.
    UpdatedSchemaResult:
      allOf:
      - $ref: '#/components/schemas/UpdatedSchema'
      - $ref: '#/components/schemas/DryRun'
      - $ref: '#/components/schemas/SchemaWarnings'
    UpdatedUser:
      allOf:
      - $ref: '#/components/schemas/User'
      - type: object
        properties:
          api_keys:
            $ref: '#/components/schemas/UserApiKeys'
            description: 'After a deactivation: the still valid API keys that the user created.'
      description: A user after a change.
    Usage:
      type: object
      description: The usage of a project.
      required: [documents, bytes, api_keys, history_bytes, history_versions, schema_versions, schema_bytes]
      properties:
        api_keys: {type: integer, format: int64, description: API keys., minimum: 0}
        bytes: {type: integer, format: int64, description: Bytes of documents., minimum: 0}
        documents: {type: integer, format: int64, description: Documents in all environments., minimum: 0}
        effective_documents:
          type: integer
          format: int64
          description: Effective documents; only in a project whose environments have bases.
          minimum: 0
        history_bytes: {type: integer, format: int64, description: Bytes of history., minimum: 0}
        history_versions:
          type: integer
          format: int64
          description: Versions in the history, without the current ones.
          minimum: 0
        schema_bytes: {type: integer, format: int64, description: Bytes of all versions of schemas., minimum: 0}
        schema_versions: {type: integer, format: int64, description: Versions of schemas., minimum: 0}
    User:
      type: object
      description: A user.
      required: [id, email, name, status, second_factor_required, created_at, updated_at]
      properties:
        created_at: {type: string, format: date-time, description: When the user was created.}
        email: {type: string, description: The email address.}
        id: {type: string, description: 'The id, which never changes.'}
        name: {type: string, description: The display name.}
        second_factor_required: {type: boolean, description: Whether the user needs a second factor.}
        status: {type: string, description: '`active` or `deactivated`.', example: active}
        updated_at: {type: string, format: date-time, description: When the user was last changed.}
      example:
        created_at: 2026-11-20T08:00:00.000Z
        email: ann@example.org
        id: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
        name: Ann
        second_factor_required: false
        status: active
        updated_at: 2026-11-21T09:30:00.125Z
    UserApiKeys:
      type: object
      description: The valid API keys that a user created.
      required: [revoked, active, more]
      properties:
        active:
          type: array
          items: {$ref: '#/components/schemas/ApiKey'}
          description: The valid keys that the caller may read, at most 1000.
        more: {type: integer, format: int64, description: The number of valid keys not listed., minimum: 0}
        revoked: {type: integer, format: int64, description: The number of keys that this request revoked., minimum: 0}
      example: {active: [], more: 0, revoked: 1}
    UserCaller:
      type: object
      description: The caller, a user.
      required: [user, session, grants, second_factor, recovery_codes_left, second_factor_enrolment_required]
      properties:
        csrf_token: {type: string, description: 'The CSRF token of the browser session, for `X-CSRF-Token`.'}
        grants: {type: array, items: {$ref: '#/components/schemas/Grant'}, description: The grants of the user.}
        recovery_codes_left:
          type: integer
          format: int32
          description: The number of unused recovery codes.
          minimum: 0
        second_factor: {type: boolean, description: Whether the user has a second factor.}
        second_factor_enrolment_required:
          type: boolean
          description: Whether the user must set up a second factor first.
        session: {type: [string, 'null'], description: 'The current session''s id.'}
        user: {$ref: '#/components/schemas/User', description: The account.}
      example:
        grants:
        - {environments: null, key_prefixes: null, permissions: ['config:document:read'], project: demo, role: viewer}
        recovery_codes_left: 0
        second_factor: false
        second_factor_enrolment_required: false
        session: 0198c0df-11aa-7000-8000-000000000001
        user:
          created_at: 2026-11-20T08:00:00.000Z
          email: ann@example.org
          id: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23
          name: Ann
          second_factor_required: false
          status: active
          updated_at: 2026-11-21T09:30:00.125Z
    UserChange:
      type: object
      description: A change to a user; omitted fields do not change.
      properties:
        email:
          type: [string, 'null']
          description: The new email address.
          maxLength: 254
          pattern: ^[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?$
          x-omitempty: true
        name:
          type: [string, 'null']
          description: The new display name.
          maxLength: 100
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
          x-omitempty: true
        revoke_api_keys:
          type: boolean
          description: |-
            With `status: deactivated`: revoke the API keys, join tokens and trust rules that the user created, directly or
            through an API key.
        second_factor_required:
          type: [boolean, 'null']
          description: Whether the user needs a second factor.
          x-omitempty: true
        status:
          type: [string, 'null']
          description: '`active` or `deactivated`.'
          pattern: ^(active|deactivated)$
          x-omitempty: true
      additionalProperties: false
      example: {status: deactivated}
    UserId:
      type: object
      description: The id of the user who has an address.
      required: [id]
      properties: {id: {type: string, description: 'The id, which never changes.'}}
      example: {id: 0198c0de-5b1e-7c3a-9d41-6f0a2b8c1d23}
    UserList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/User'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    UserLock:
      type: object
      description: A lock that an administrator has put on a user.
      required: [verified]
      properties:
        verified:
          type: boolean
          description: Whether the id is known to be a user's. False if the identity database did not respond; the lock applies anyway.
      example: {verified: true}
    Violation:
      type: object
      description: One reason why a document does not satisfy its schema, or why a schema is invalid.
      required: [pointer, schema_pointer, keyword, message]
      properties:
        keyword: {type: string, description: The keyword of the violated rule.}
        message: {type: string, description: 'The explanation, to be shown to users.'}
        operation:
          type: integer
          format: int64
          description: 'In a transaction: the index of the failing operation, from 0.'
          minimum: 0
        pointer: {type: string, description: 'The place in the document, as a JSON Pointer.'}
        schema_pointer: {type: string, description: 'The violated rule in the schema, as a JSON Pointer.'}
    Warning:
      type: object
      description: What the author of a change may not have meant. It never refuses the change.
      required: [code, message]
      properties:
        code:
          type: string
          description: |-
            The stable code. Later releases may add codes.

            - `rollout_aborted`: a kill or a rollback aborts a rollout of its key.
            - `overtaken`: the change makes an open or scheduled request stale.
            - `kept`: a write keeps a kill, a rollback keeps a newer secret, or an import keeps a policy or a contract.
            - `kill_ended`: a killed flag no longer serves the variant of its kill.
            - `change_missed`: the change alters nothing in an environment that overrides the flag or has the document
              already.
            - `partial_rollback`: a rollback restores only some configs of the last change, so it takes stages.
            - `harm_repeated`: Guardian has aborted or undone a rollout of the same content.
            - `frozen`: a freeze holds the change, now or at its scheduled time.
            - `access_changed`: a credential covers only one of the old and the new key of a config.
            - `key_in_use`: the change removes by name a key that a program has used in the last 7 days.
            - `untested`: only clients without reports read the change, so only an alarm can undo it.
            - `unusable_permission`: a permission cannot apply in the scope of an API key or a join token.
            - `incomplete`: some warnings are not listed, documents beyond 32 MiB were not examined, or an import has left
              out contracts or policies.

            Only dry runs, plans and change requests have these:

            - `unmatched_exception`: an exception of a policy matches no config.
            - `schema_missing`: a config has no schema, but another environment has bound its key to one.
            - `unbound_flag`: a document has the shape of a flag, but no schema.
        environment: {type: string, description: The environment that it is about.}
        key: {type: string, description: The key of the config that it is about.}
        message: {type: string, description: One line for people. Its wording may change.}
        stopped:
          $ref: '#/components/schemas/StoppedRequest'
          description: 'With `overtaken`: the scheduled change request that the change stops.'
        stopped_total:
          type: integer
          format: int64
          description: 'With `overtaken`: how many scheduled requests the change stops in all, if only the first ones have a warning.'
          minimum: 0
    WatchBookmark:
      type: object
      description: |-
        For `bookmark` and `synced`: everything up to the revision was sent. For `reset`: the snapshot at the revision
        follows.
      required: [revision]
      properties:
        revision: {type: integer, format: int64, minimum: 0}
        change_requests:
          type: array
          items: {type: integer}
          description: 'In the `reset` of an instance: the change requests whose candidates it has.'
    WatchDelete:
      allOf: [{$ref: '#/components/schemas/WatchMeta'}]
      description: 'The data of `delete`: a deleted config. `version` is the deletion''s version.'
    WatchEvent:
      oneOf:
      - {$ref: '#/components/schemas/WatchPut', title: put}
      - {$ref: '#/components/schemas/WatchDelete', title: delete}
      - {$ref: '#/components/schemas/WatchBookmark', title: bookmark}
      - {$ref: '#/components/schemas/WatchReset', title: reset}
      description: The data of one event.
      example: |+
        event: put
        data: {"project":"demo","environment":"default","key":"checkout.limits","version":4,"revision":1042,"schema":null,"message":"raise","created_at":"2026-11-20T08:00:00.000Z","updated_at":"2026-11-21T09:30:00.125Z","updated_by":"api-key:0198c0de","content":{"max_items":20}}
        id: 1042

        event: bookmark
        data: {"revision":1100}
        id: 1100

    WatchMeta:
      type: object
      description: The metadata of a change.
      required: [project, environment, key, version, revision, schema, message, created_at, updated_at, updated_by]
      properties:
        created_at:
          type: string
          format: date-time
          description: When the config was created, or created again after a deletion.
        environment: {type: string}
        key: {type: string, description: 'The config''s key.'}
        message: {type: string, description: The reason for the change.}
        project: {type: string}
        revision: {type: integer, format: int64, description: The revision of the change., minimum: 0}
        schema:
          oneOf:
          - $ref: '#/components/schemas/SchemaRef'
            description: The schema version that validated the document; `null` without a binding.
          - type: 'null'
        updated_at: {type: string, format: date-time, description: When the change was made.}
        updated_by: {type: string, description: The actor of the change., example: 'api-key:0198c0de'}
        version: {type: integer, format: int64, description: The version that the change made., minimum: 0}
        change_request:
          type: integer
          format: int64
          description: 'For a candidate, which only an instance reads: its change request.'
        secrets:
          type: array
          description: 'With `content`: the JSON Pointers of its secret values, if it has any.'
          items: {type: string}
    WatchPut:
      allOf:
      - $ref: '#/components/schemas/WatchMeta'
      - {type: object, required: [content], properties: {content: {description: The document.}}}
      description: 'The data of `put`: a written config, or a config from a snapshot.'
    WatchReset:
      type: object
      description: |-
        The data of `reset` with `snapshot=one`: all matching configs at the revision. They replace everything
        that was sent before.
      required: [revision, items]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/WatchPut'}, description: 'The configs, sorted by key.'}
        revision: {type: integer, format: int64, minimum: 0}
        change_requests:
          type: array
          items: {type: integer}
          description: 'In the `reset` of an instance: the change requests whose candidates it has.'
    Webhook:
      type: object
      description: An endpoint that receives the events of a project.
      required: [id, url, events, environments, format, state, delivered_revision, created_at, created_by]
      properties:
        created_at: {type: string, format: date-time, description: When it was created.}
        created_by: {type: string, description: The actor that created it.}
        delivered_revision:
          type: integer
          format: int64
          description: All events up to this revision were delivered. It is recorded with a delay.
          minimum: 0
        environments: {type: array, items: {type: string}, description: 'The environments; empty for all.'}
        events: {type: array, items: {type: string}, description: 'The event types; empty for all.'}
        failing_since: {type: string, format: date-time, description: Since when deliveries fail.}
        format: {$ref: '#/components/schemas/WebhookFormat', description: The form of the messages.}
        id: {type: integer, format: int64, description: The number within the project., minimum: 0}
        previous_secret_expires_at:
          type: string
          format: date-time
          description: 'After a rotation: until when messages are also signed with the previous secret.'
        reason: {type: string, description: Why it is disabled.}
        secret:
          type: string
          description: The signing secret, `whsec_…`. Only in the response to the creation or a rotation.
        state: {type: string, description: '`enabled`, `failing` or `disabled`.'}
        url: {type: string, description: 'Where events are posted; `(sealed)` if the node lacks the key that opens it.'}
      example:
        created_at: 2026-11-21T09:30:00.125Z
        created_by: api-key:0198c0de
        delivered_revision: 1042
        environments: []
        events: []
        format: standard
        id: 1
        state: enabled
        url: https://hooks.example.com/guardian
    WebhookAttempt:
      type: object
      description: One attempt to deliver an event.
      required: [event_id, event_type, cause, created_at, duration_ms, delivered]
      properties:
        cause: {type: string, description: '`event`, `test` or `redelivery`.'}
        created_at: {type: string, format: date-time, description: When the attempt began.}
        delivered: {type: boolean, description: Whether the endpoint responded with a 2xx status.}
        duration_ms: {type: integer, format: int64, description: How long it took., minimum: 0}
        error: {type: string, description: Why there was no response.}
        event_id: {type: string, description: 'The header `webhook-id`. It is the same for all attempts at one event.'}
        event_type: {type: string, description: The type of the event.}
        status: {type: integer, format: int32, description: The status of the response., minimum: 0}
      example:
        cause: event
        created_at: 2026-11-21T09:30:00.125Z
        delivered: true
        duration_ms: 35
        event_id: msg_1042_0_9c56cc51
        event_type: config.put
        status: 204
    WebhookAttemptList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/WebhookAttempt'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    WebhookChange:
      type: object
      description: A change to a webhook. Absent members stay as they are, and so does a filter whose list is empty.
      properties:
        all_environments: {type: boolean, description: '`true` removes the filter of environments.'}
        all_events: {type: boolean, description: '`true` removes the filter of event types.'}
        enabled:
          type: [boolean, 'null']
          description: '`false` pauses deliveries. `true` continues with the first event that was not delivered.'
          x-omitempty: true
        environments:
          type: [array, 'null']
          items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
          description: Only events that reach these environments, and those of the whole project. An empty list counts as left out.
          maxItems: 64
          x-omitempty: true
        events:
          type: [array, 'null']
          items: {type: string}
          description: The event types.
          maxItems: 64
          x-omitempty: true
        format:
          oneOf: [{$ref: '#/components/schemas/WebhookFormat', description: The form of the messages.}, {type: 'null'}]
          x-omitempty: true
        url:
          type: [string, 'null']
          description: Where events are posted.
          maxLength: 2000
          pattern: ^https?://[!-~]+$
          x-omitempty: true
      additionalProperties: false
      example: {enabled: true}
    WebhookFormat: {type: string, description: The form of the messages of a webhook., enum: [standard, slack]}
    WebhookList:
      type: object
      description: A page of a list.
      required: [items, next_page_token]
      properties:
        items: {type: array, items: {$ref: '#/components/schemas/Webhook'}}
        next_page_token: {type: string, description: 'The `page_token` of the next page; empty on the last page.'}
    WebhookResult: {allOf: [{$ref: '#/components/schemas/Webhook'}, {$ref: '#/components/schemas/DryRun'}]}
    WeeklyFreeze:
      type: object
      description: |-
        A freeze that is in force whenever the clocks of a time zone show a time from `from` until `until`.

        If the clocks skip its start, it begins when they resume, and in a repeated hour it happens twice. The policy stores
        the zone's offsets through 2099; storing newer ones counts as loosening it.
      required: [from, until, time_zone, reason]
      properties:
        from:
          type: string
          description: 'The start, inclusive: a day from `mon` to `sun` and a time, such as `fri 16:00`.'
        reason:
          type: string
          description: Shown to those whose changes are refused. At most 1000 bytes.
          maxLength: 1000
          minLength: 1
          pattern: ^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$
        time_zone: {type: string, description: 'The IANA name of the zone, such as `Europe/Berlin` or `UTC`.'}
        until: {type: string, description: 'The end, exclusive, such as `mon 08:00`.'}
      additionalProperties: false
    WithheldAccess:
      type: object
      description: Grants that the caller may not read.
      required: [source, principals, needs]
      properties:
        needs: {type: string, description: 'The permission that shows them, as a phrase.'}
        principals: {type: integer, format: int64, description: The number of principals that have one., minimum: 0}
        source: {type: string, description: 'The kind of the grants, as a phrase.'}
      example: {needs: 'platform:group:read on the platform', principals: 4, source: groups}
    Work:
      type: object
      description: Numbers of requests and jobs, without those of probes.
      required: [started, finished, failed, client_errors, throttled, oldest_open_ms, durations]
      properties:
        client_errors:
          type: integer
          format: int64
          description: Responses with a status from 400 to 499, except 429.
          minimum: 0
        durations:
          type: array
          items: {type: integer, format: int64, minimum: 0}
          description: |-
            30 counts of good work by its duration: up to 5, 10, 15, 20, 30, 50, 70, 100, 150, 200, 300, 500 and 700 ms; up
            to 1, 1.5, 2, 3, 5, 7, 10, 15, 20, 30, 60, 120, 300, 600, 1800 and 3600 s; and longer. They are not cumulative.
        failed:
          type: integer
          format: int64
          description: Responses with a status from 500, exceptions and failed jobs.
          minimum: 0
        finished:
          type: integer
          format: int64
          description: Those whose response started, or whose handler or job ended.
          minimum: 0
        oldest_open_ms:
          type: integer
          format: int64
          description: The age of the oldest open work; 0 without any.
          minimum: 0
        started: {type: integer, format: int64, description: Those that began., minimum: 0}
        throttled: {type: integer, format: int64, description: Responses with the status 429., minimum: 0}
      additionalProperties: false
  responses:
    AccessRoleResponse:
      description: The role
      content: {application/json: {schema: {$ref: '#/components/schemas/AccessRole'}}}
    ApiKeyListResponse:
      description: A page of API keys
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/ApiKeyList'}}}
    ApiKeyResponse:
      description: The API key
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/ApiKey'}}}
    AuditEventsResponse:
      description: The next records
      content: {application/json: {schema: {$ref: '#/components/schemas/AuditEvents'}}}
    AuditRecordListResponse:
      description: A page of audit records, or a file
      content:
        application/json: {schema: {$ref: '#/components/schemas/AuditRecordList'}}
        application/x-ndjson: {schema: {$ref: '#/components/schemas/AuditRecord'}}
        text/csv: {schema: {type: string}}
    ChangeRequestListResponse:
      description: The requests
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/ChangeRequestList'}}}
    ChangeRequestResponse:
      description: 'With `propose=true` or `apply`: the change request. Follow it at `Location`. A generated client that has one type for success must read the raw response, or use `submit_change`'
      headers:
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
        Location: {schema: {type: string}, description: The URL of the change request}
      content: {application/json: {schema: {$ref: '#/components/schemas/ChangeRequest'}}}
    ChangeRequestResultCreated:
      description: The request
      headers:
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
        Location: {$ref: '#/components/headers/Location'}
      content: {application/json: {schema: {$ref: '#/components/schemas/ChangeRequestResult'}}}
    ChangeRequestResultResponse:
      description: The request
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/ChangeRequestResult'}}}
    ConfigResultCreated:
      description: The new config
      headers:
        ETag: {$ref: '#/components/headers/ETag'}
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
        Location: {$ref: '#/components/headers/Location'}
      content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
    ConfigResultResponse:
      description: The config after the change
      headers:
        ETag: {$ref: '#/components/headers/ETag'}
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
      content: {application/json: {schema: {$ref: '#/components/schemas/ConfigResult'}}}
    CreatedApiKeyResultCreated:
      description: The API key with its secret
      headers:
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
        Location: {$ref: '#/components/headers/Location'}
      content: {application/json: {schema: {$ref: '#/components/schemas/CreatedApiKeyResult'}}}
    CreatedApiKeyResultResponse:
      description: The API key with its secret
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/CreatedApiKeyResult'}}}
    DryRunResponse:
      description: 'With `dry_run=true`: the effects of the change'
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/DryRun'}}}
    ExportLineResponse:
      description: The file. Both types have the same bytes; `application/x-ndjson` is the default
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content:
        application/octet-stream: {schema: {type: string, format: binary}}
        application/x-ndjson: {schema: {$ref: '#/components/schemas/ExportLine'}}
    HealthResponse:
      description: The process works
      content: {application/json: {schema: {$ref: '#/components/schemas/Health'}}}
    KeyLeftoversResultResponse:
      description: Revoked, and what it has created stays valid. Or the effects of a dry run
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/KeyLeftoversResult'}}}
    LogFilterResponse:
      description: The filter
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/LogFilter'}}}
    MemberResponse:
      description: The member already existed, with the same name and addresses
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/Member'}}}
    NoContent: {description: The session has ended}
    NoContentWithRevision:
      description: Revoked
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
    NotModifiedWithRevision:
      description: Not changed since the entity tag in `If-None-Match`
      headers:
        ETag: {schema: {type: string}, description: The entity tag of the current version}
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
    OffboardingResponse:
      description: What was done, and what remains
      content: {application/json: {schema: {$ref: '#/components/schemas/Offboarding'}}}
    PersonalDataResponse:
      description: The data
      content: {application/json: {schema: {$ref: '#/components/schemas/PersonalData'}}}
    ProjectResultResponse:
      description: The project
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/ProjectResult'}}}
    RecoveryCodesResponse:
      description: The recovery codes
      content: {application/json: {schema: {$ref: '#/components/schemas/RecoveryCodes'}}}
    Refusal:
      description: A refusal
      headers:
        Guardian-Retry:
          schema: {type: string}
          description: 'Where or when a retry can succeed: `next-node`, `later` or `never`'
        Retry-After: {schema: {type: integer}, description: Seconds to wait before a retry}
      content: {application/problem+json: {schema: {$ref: '#/components/schemas/Problem'}}}
    RevokedSessionsResponse:
      description: The number of revoked sessions
      content: {application/json: {schema: {$ref: '#/components/schemas/RevokedSessions'}}}
    RoleMemberListResponse:
      description: A page of role grants
      content: {application/json: {schema: {$ref: '#/components/schemas/RoleMemberList'}}}
    RoleMemberResponse:
      description: The role
      content: {application/json: {schema: {$ref: '#/components/schemas/RoleMember'}}}
    SchemaItemListResponse:
      description: A page of schemas
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/SchemaItemList'}}}
    SchemaVersionResponse:
      description: The schema
      headers:
        ETag: {$ref: '#/components/headers/ETag'}
        Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}
      content: {application/json: {schema: {$ref: '#/components/schemas/SchemaVersion'}}}
    SessionListResponse:
      description: The sessions
      content: {application/json: {schema: {$ref: '#/components/schemas/SessionList'}}}
    ShortLivedTokenResponse:
      description: The token
      content: {application/json: {schema: {$ref: '#/components/schemas/ShortLivedToken'}}}
    SignInResponse:
      description: The session
      content: {application/json: {schema: {$ref: '#/components/schemas/SignIn'}}}
    SignInResultResponse:
      description: The session, or the challenge for the second factor
      content: {application/json: {schema: {$ref: '#/components/schemas/SignInResult'}}}
    TransactionResultResponse:
      description: The written and the deleted layers
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/TransactionResult'}}}
    UpdatedUserResponse:
      description: The user
      content: {application/json: {schema: {$ref: '#/components/schemas/UpdatedUser'}}}
    UserCreated: {description: The user, content: {application/json: {schema: {$ref: '#/components/schemas/User'}}}}
    UserListResponse:
      description: A page of users
      content: {application/json: {schema: {$ref: '#/components/schemas/UserList'}}}
    WebhookAttemptResponse:
      description: The attempt
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/WebhookAttempt'}}}
    WebhookResultResponse:
      description: The webhook
      headers: {Guardian-Revision: {$ref: '#/components/headers/Guardian-Revision'}}
      content: {application/json: {schema: {$ref: '#/components/schemas/WebhookResult'}}}
  parameters:
    ActionQuery:
      name: action
      in: query
      description: The action; a `*` at the end matches any suffix. An unknown action matches no record.
      schema: {type: string, maxLength: 512, pattern: '^[^\x00-\x1f\x7f-\x9f]*$'}
      example: auth.*
    ActorQuery:
      name: actor
      in: query
      description: 'The actor: the e-mail address of a user, `user:<id>`, `api-key:<id>`, `system` or `anonymous`.'
      schema:
        type: string
        maxLength: 512
        pattern: ^(system|anonymous|user:[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?|api-key:[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?|(user:)?[^\u0000-\u0020\u0040\u007f-\u00a0\u00ad\u034f\u061c\u115f-\u1160\u1680\u17b4-\u17b5\u180b-\u180f\u2000-\u200f\u2028-\u202f\u205f-\u206f\u2100-\u214f\u2800\u3000\u3164\ue000-\uf8ff\ufdd0-\ufdef\ufe00-\ufe0f\ufeff\uffa0\ufff0-\uffff𛲠-𛲣𝅳-𝅺󠀀-􏿿]{1,64}@[A-Za-z0-9]([A-Za-z0-9.-]{0,186}[A-Za-z0-9])?)$
      example: system
    AfterKeyQuery:
      name: after_key
      in: query
      description: 'With `batch=true`: the key of the last result of the previous batch.'
      schema:
        type: string
        maxLength: 255
        pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
    AfterQuery:
      name: after
      in: query
      description: |-
        `start` for the oldest retained record, `now` for only new records, the `cursor` of a response, or the `number`
        and `head` of a record, joined by `-`.
      schema: {type: string, default: start, pattern: '^(start|now|[0-9]{1,19}-[0-9a-f]{64})$'}
    AfterRevisionQuery:
      name: after_revision
      in: query
      description: Resume after this revision. The default is to start with a `reset`. `Last-Event-ID` has precedence.
      schema: {type: integer, format: int64, minimum: 0}
      example: 1
    AlertStateQuery:
      name: state
      in: query
      description: Only alerts in this state.
      schema: {type: string, pattern: '^(open|acknowledged|resolved)$'}
      example: open
    AllowQuery:
      name: allow
      in: query
      description: |-
        The hazards that must not refuse the change, separated by commas. The refusal `unsafe_change` names its hazard.
        A change is judged once, when its author sends it, and only by what it makes new, so a stored document stays
        writable.
      schema: {type: string, maxLength: 200, pattern: '^[a-z_]+(,[a-z_]+)*$'}
      example: in_use
    ApiKeyPath:
      name: api_key
      in: path
      description: The id of the API key, not its secret.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    ApplyQuery:
      name: apply
      in: query
      description: |-
        Make the change in the way that the policies demand: directly, or as a change request that starts by itself in its
        turn. The response is the usual one, or 202 with that request. `when_ready` also waits for approvals and for the
        end of a freeze. `if_ready` does not: it is refused as a plain change is, unless only rollouts or the stages of
        automatic policies are in the way. With `propose=true`, the change is always a request.
      schema: {type: string, pattern: '^(if_ready|when_ready)$'}
    AtQuery:
      name: at
      in: query
      description: |-
        The state at this time (RFC 3339; encode `+` as `%2B`): each config's newest version up to that time, by the
        nodes' clocks. Not with `revision`.
      schema: {type: string, format: date-time}
      example: 2026-11-21T09:30:00Z
    AuthorQuery:
      name: actor
      in: query
      description: Only the changes of this author, as in `created_by`. An e-mail address is refused.
      schema: {type: string, maxLength: 512, pattern: '^[^@\x00-\x1f\x7f-\x9f]*$'}
      example: system
    BatchQuery:
      name: batch
      in: query
      description: |-
        `true`: change as many configs as fit into one transaction, sorted by key, instead of refusing more. Repeat the
        request with `after_key` until it has no `results`.
      schema: {type: boolean}
      example: false
    ChangePath:
      name: change
      in: path
      description: The id, a number from 1.
      required: true
      schema: {type: integer, format: int64, minimum: 1}
      example: 1
    ConsistencyQuery:
      name: consistency
      in: query
      description: |-
        `linearizable` (the default): the read sees every acknowledged write. `stale`: the state that this node has
        applied, even without a leader. `linearizable-or-stale`: stale only if there is no leader; the response header
        `Guardian-Consistency` says which was used.
      schema: {type: string, pattern: '^(linearizable|stale|linearizable-or-stale)$'}
      example: linearizable
    ConsumerPath:
      name: consumer
      in: path
      description: The consumer's name, usually with its release.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$'}
      example: proxy-2.4
    CreateOnlyHeader:
      name: If-None-Match
      in: header
      description: '`*`: the name must not be in use'
      schema: {type: string, pattern: '^[*]$'}
      example: '*'
    CreatedByQuery:
      name: created_by
      in: query
      description: 'Only API keys that this actor created: `user:<id>`, `api-key:<id>` or `system`.'
      schema: {type: string, maxLength: 128, pattern: '^[a-z0-9:_-]*$'}
      example: system
    DryRunQuery:
      name: dry_run
      in: query
      description: '`true`: run all checks and change nothing. The body has `dry_run` and `effects`.'
      schema: {type: boolean}
      example: false
    EmergencyQuery:
      name: emergency
      in: query
      description: The reason for making the change in spite of approvals, freezes, plans and contracts. Opens an alert.
      schema: {type: string, maxLength: 1000, minLength: 1, pattern: '^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$'}
    EnvironmentListQuery:
      name: environment
      in: query
      description: Only this column; may be repeated.
      schema:
        type: array
        items: {type: string, examples: [default], maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
        maxItems: 100
    EnvironmentPath:
      name: environment
      in: path
      description: The environment's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: default
    EnvironmentQuery:
      name: environment
      in: query
      description: An environment of the project.
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: default
    ForSecondsQuery:
      name: for_seconds
      in: query
      description: 'Make the change temporary: its values return to what they were this many seconds after it is applied.'
      schema: {type: integer, format: int64, maximum: 31536000, minimum: 1}
    FromQuery:
      name: from
      in: query
      description: The earliest time (RFC 3339), inclusive.
      schema: {type: string, format: date-time}
      example: 2026-11-21T00:00:00Z
    GroupPath:
      name: group
      in: path
      description: The group's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: on-call
    GuardianInstanceHeader:
      name: Guardian-Instance
      in: header
      description: The id and the labels of an instance that takes part in rollouts
      schema:
        type: string
        pattern: ^"[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}"(;[a-z][a-z0-9._-]{0,62}="([ !#-\[\]-~]|\\["\\]){1,128}"){0,16}$
      example: '"web-1";zone="a"'
    IdempotencyKeyHeader:
      name: Idempotency-Key
      in: header
      description: The client's name for the change. A retry with the same key gets the first response and changes nothing. A key expires after 24 hours, or earlier if there are 10,000 newer keys in the project or 100,000 in the cluster.
      schema: {type: string, maxLength: 255, minLength: 1, pattern: '^[!-~]+$'}
    IfMatchHeader:
      name: If-Match
      in: header
      description: The expected version in quotes, or `*` for any version
      schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})"|"(0|[1-9][0-9]{0,18})[.](0|[1-9][0-9]{0,18})")$'}
      example: '*'
    IfNoneMatchHeader:
      name: If-None-Match
      in: header
      description: The client's `ETag`. If it is current, the response is 304
      schema: {type: string}
    IncludeValuesQuery:
      name: include
      in: query
      description: '`values` adds the `effect` of each change. A page then ends early after 16 MiB of documents.'
      schema: {type: string, pattern: '^values$'}
      example: values
    InstancePath:
      name: instance
      in: path
      description: The id of the instance.
      required: true
      schema: {type: string, maxLength: 128, pattern: '^[A-Za-z0-9][A-Za-z0-9._:@-]{0,127}$'}
      example: web-1
    JoinTokenPath:
      name: join_token
      in: path
      description: The id of the join token, not its text.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    KeyPath:
      name: key
      in: path
      description: The config's key.
      required: true
      schema:
        type: string
        maxLength: 255
        pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
      example: checkout.limits
    KeyQuery:
      name: key
      in: query
      description: Only this key; may be repeated. With `prefix`, a config must match a key or a prefix.
      schema:
        type: array
        items:
          type: string
          examples: [checkout.limits]
          maxLength: 255
          pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
        maxItems: 100
    LayerQuery:
      name: layer
      in: query
      description: '`own`: only the environment''s own layers, without inherited configs.'
      schema: {type: string, pattern: '^own$'}
      example: own
    MemberPath:
      name: member
      in: path
      description: The member's id.
      required: true
      schema: {type: string, maxLength: 19, pattern: '^[1-9][0-9]{0,18}$'}
      example: '4611686018427387904'
    MessageQuery:
      name: message
      in: query
      description: The reason for the change, for the history and the audit; at most 1000 bytes.
      schema: {type: string, maxLength: 1000, pattern: '^[^\x00-\x08\x0b-\x1f\x7f-\x9f]*$'}
      example: raise the limit
    MinRevisionQuery:
      name: min_revision
      in: query
      description: Wait until this node has applied the revision; 503 `behind` after 5 seconds.
      schema: {type: integer, format: int64, minimum: 0}
      example: 1
    ModeQuery:
      name: mode
      in: query
      description: |-
        `cookie`: the tokens are cookies that scripts cannot read, and the body has a `csrf_token` for `X-CSRF-Token`.
        The default is tokens in the body.
      schema: {type: string, pattern: '^cookie$'}
      example: cookie
    NotAfterQuery:
      name: not_after
      in: query
      description: 'With `propose=true` or `apply`: when the request expires. Default: after 7 days.'
      schema: {type: string, format: date-time}
    NotBeforeQuery:
      name: not_before
      in: query
      description: |-
        With `propose=true`: from this time on, the cluster applies the request by itself once it is approved. At most five
        minutes in the past.
      schema: {type: string, format: date-time}
    OrganisationPath:
      name: organisation
      in: path
      description: The organisation's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: acme
    OutcomeQuery:
      name: outcome
      in: query
      description: Only records with this outcome.
      schema: {type: string, pattern: '^(success|denied|failure)$'}
      example: denied
    OverlapSecondsQuery:
      name: overlap_seconds
      in: query
      description: How long the previous secret stays valid, in seconds; 0 revokes it immediately.
      schema: {type: integer, format: int64, default: 86400, maximum: 2592000, minimum: 0}
      example: 86400
    PageSizeQuery:
      name: page_size
      in: query
      description: The maximum number of items.
      schema: {type: integer, format: int32, default: 50, maximum: 1000, minimum: 1}
    PageTokenQuery:
      name: page_token
      in: query
      description: '`next_page_token` of the previous page.'
      schema: {type: string, maxLength: 1024}
    PlanQuery:
      name: plan
      in: query
      description: 'With `propose=true`: the plan of a rollout, as JSON. Default: the `min_plan` of the policy, or none.'
      schema: {type: string, pattern: '^\{.*\}$'}
    PlatformKeyPath:
      name: platform_key
      in: path
      description: The id of the API key, not its secret.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    PrefixQuery:
      name: prefix
      in: query
      description: Only keys with this prefix; may be repeated. At most 100 keys and prefixes in total.
      schema:
        type: array
        items: {type: string, examples: [checkout.], maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]*$'}
        maxItems: 100
    ProjectPath:
      name: project
      in: path
      description: The project's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: demo
    ProjectQuery:
      name: project
      in: query
      description: The project. The default is the platform.
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: demo
    ProposeQuery:
      name: propose
      in: query
      description: |-
        `true`: submit the change as a change request, and respond with 202. A change that would change nothing gets its
        usual response.
      schema: {type: boolean}
      example: false
    ProviderPath:
      name: provider
      in: path
      description: The provider's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: corporate
    PruneQuery:
      name: prune
      in: query
      description: |-
        `true`: the deletions follow from what a folder lacks, and nobody has named them. A key that a program uses then
        refuses the change with the hazard `in_use`.
      schema: {type: boolean}
      example: false
    QueueQuery:
      name: queue
      in: query
      description: |-
        With `apply`: whether to wait for the rollouts of the same keys. Default: `true` with `when_ready`. With
        `if_ready`, it waits for those of automatic policies.
      schema: {type: boolean}
    QueuedQuery:
      name: queued
      in: query
      description: |-
        `true`: the config as a write with `apply` will find it, after the requests that are rolling out or queued. Not
        with `scheduled_at`, nor with what that excludes.
      schema: {type: boolean}
    ReplacesQuery:
      name: replaces
      in: query
      description: |-
        With `propose=true`: an earlier request of the same author, which is withdrawn. The new one keeps its times, its
        plan and its duration, unless it has its own.
      schema: {type: integer, format: int64, minimum: 1}
    RequiredIfMatchHeader:
      name: If-Match
      in: header
      description: The expected version in quotes, or `*` for any version
      required: true
      schema: {type: string, pattern: '^([*]|"(0|[1-9][0-9]{0,18})"|"(0|[1-9][0-9]{0,18})[.](0|[1-9][0-9]{0,18})")$'}
      example: '*'
    ResourceQuery:
      name: resource
      in: query
      description: The resource; a `*` at the end matches any suffix.
      schema: {type: string, maxLength: 512, pattern: '^[^\x00-\x1f\x7f-\x9f]*$'}
    RevealQuery:
      name: reveal
      in: query
      description: |-
        `true`: the plaintext of secret values; needs `config:secret:read`. `false`: their ciphertext. Without it,
        `/content` and watches refuse a document with secrets, and other reads return ciphertext.
      schema: {type: boolean}
      example: false
    RevisionQuery:
      name: revision
      in: query
      description: Compare the state at this revision.
      schema: {type: integer, format: int64, minimum: 1}
      example: 1
    RevokeApiKeysQuery:
      name: revoke_api_keys
      in: query
      description: '`true`: revoke the API keys, join tokens and trust rules that the user created, directly or through an API key.'
      schema: {type: boolean}
      example: true
    RolePath:
      name: role
      in: path
      description: The role's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: release-manager
    ScheduleRevisionQuery:
      name: schedule_revision
      in: query
      description: |-
        With `not_before` or `apply`: the `Guardian-Revision` of the read with `scheduled_at` or `queued` that the change was
        made from. If the config or the requests before it have changed since, the response is `version_conflict`.
      schema: {type: integer, format: int64, minimum: 1}
    ScheduledAtQuery:
      name: scheduled_at
      in: query
      description: |-
        The config as a request for this time will find it: after the requests that are scheduled up to then. Not with
        `version`, `revision`, `at` or `reveal=true`.
      schema: {type: string, format: date-time}
    SchemaPath:
      name: schema
      in: path
      description: The schema's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?$'}
      example: limits
    SealQuery:
      name: seal
      in: query
      description: '`true`: store the values of the written documents that look like credentials as secrets.'
      schema: {type: boolean}
      example: false
    SearchTextQuery:
      name: q
      in: query
      description: The text to find in keys, values, member names and paths such as `pool.max`. Case is ignored.
      required: true
      schema: {type: string, maxLength: 200, minLength: 1}
      example: timeout
    SecretsQuery:
      name: secrets
      in: query
      description: |-
        `keep`: secrets that were changed since stay. `restore`: they get their earlier values. By default they stay, but
        the rollback is refused if one was changed together with other values.
      schema: {type: string, pattern: '^(keep|restore)$'}
      example: keep
    SessionPath:
      name: session
      in: path
      description: The session's id.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    SingleKeyQuery:
      name: key
      in: query
      description: A config of the environment.
      schema:
        type: string
        maxLength: 255
        pattern: ^[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?(/[A-Za-z0-9]([A-Za-z0-9._:@+~-]*[A-Za-z0-9])?)*$
      example: checkout.limits
    SinglePrefixQuery:
      name: prefix
      in: query
      description: Only the changes of configs whose keys have this prefix, and new bases.
      schema: {type: string, maxLength: 255, pattern: '^[A-Za-z0-9._:@+~/-]*$'}
      example: checkout.
    SubjectPath:
      name: subject
      in: path
      description: A user id, or `group:` followed by a group name.
      required: true
      schema: {type: string, maxLength: 69, pattern: '^(group:)?[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    TrustRulePath:
      name: trust_rule
      in: path
      description: The rule's name.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
      example: deploy
    UntilQuery:
      name: until
      in: query
      description: The latest time (RFC 3339), exclusive.
      schema: {type: string, format: date-time}
      example: 2026-11-22T00:00:00Z
    UserPath:
      name: user
      in: path
      description: The user's id.
      required: true
      schema: {type: string, maxLength: 63, pattern: '^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$'}
    VersionQuery:
      name: version
      in: query
      description: The version. At most one of `version`, `revision` and `at`.
      schema: {type: integer, format: int64, minimum: 1}
      example: 1
    WaitQuery:
      name: wait
      in: query
      description: |-
        With `If-None-Match`: how long to wait for a change before returning 304, at most `60s`. The entity tag `"0"`
        stands for a config that does not exist.
      schema: {type: string, pattern: '^((60|[0-5]?[0-9])s|(60000|[0-5]?[0-9]{1,4})ms)$'}
      example: 1s
    WaiveQuery:
      name: waive
      in: query
      description: 'With `propose=true`: the consumers whose contracts the change may break, separated by commas.'
      schema:
        type: string
        maxLength: 3200
        pattern: ^[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?(,[a-z0-9]([a-z0-9._-]{0,61}[a-z0-9])?)*$
    WebhookPath:
      name: webhook
      in: path
      description: The id, a number from 1.
      required: true
      schema: {type: integer, format: int64, minimum: 1}
      example: 1
  headers:
    ETag: {schema: {type: string}, description: 'The entity tag: the version in quotes'}
    Guardian-All-Routes:
      schema: {type: [boolean, 'null']}
      description: Whether the next report should list all routes, with their counts.
    Guardian-Change-Requests:
      schema: {type: string}
      description: 'For an instance: the change requests whose candidates the response has'
    Guardian-Cluster-Id: {schema: {type: string}, description: The id of the cluster that made the revision}
    Guardian-Consistency: {schema: {type: string}, description: '`linearizable` or `stale`'}
    Guardian-Dry-Run:
      schema: {type: string}
      description: '`true`: nothing was changed; the body has `dry_run` and `effects`'
    Guardian-Environment-Revision:
      schema: {type: integer, format: int64, minimum: 0}
      description: The revision that created the environment
    Guardian-Heartbeat-Ms:
      schema: {type: [integer, 'null'], format: int64, minimum: 0}
      description: 'With `form=state`: the longest time until the first event'
    Guardian-Report-After-Ms:
      schema: {type: integer, format: int64, minimum: 0}
      description: When to report again, in milliseconds.
    Guardian-Report-Version:
      schema: {type: [integer, 'null'], format: int32, minimum: 0}
      description: 'The newest form of a report that the node accepts: 4.'
    Guardian-Restart: {schema: {type: string}, description: 'For `restart_for`: `now`, or `wait` while others restart.'}
    Guardian-Revision: {schema: {type: integer}, description: The revision of the state in the response}
    Guardian-Routes:
      schema: {type: [string, 'null']}
      description: The numbers of the routes that the next report should list.
    Guardian-Stale-For-Ms:
      schema: {type: integer}
      description: 'For a stale read: milliseconds since this node last heard from a leader'
    Guardian-Warning:
      schema: {type: string}
      description: A warning, such as of a scheduled request that the change stops. Up to ten are sent
    Guardian-Warning-Codes:
      schema: {type: string}
      description: The codes of these warnings in their order, separated by commas
    Idempotent-Replayed:
      schema: {type: string}
      description: '`true`: the response of an earlier request with this idempotency key'
    Location: {schema: {type: string}, description: The URL of the new resource}
    RateLimit: {schema: {type: string}, description: 'What remains of the rate limit: `"read";r=42;t=12`'}
    RateLimit-Policy: {schema: {type: string}, description: 'The rate limit of the request: `"read";q=100;w=60`'}
    X-Request-ID: {schema: {type: string}, description: The id of the request}
    traceresponse: {schema: {type: string}, description: 'The id of the trace, if the request was traced'}
  securitySchemes:
    api_key: {type: apiKey, in: header, name: X-API-Key, description: 'An API key, `gdn_<type>_…`'}
    bearer:
      type: http
      scheme: bearer
      description: An API key, or the `access_token` of a user. `POST /api/v1/auth/login` returns a token, and `POST /api/v1/auth/refresh` renews it
    cookie:
      type: apiKey
      in: cookie
      name: __Host-guardian_session
      description: 'A browser session: `POST /api/v1/auth/login?mode=cookie`. Changes also need `X-CSRF-Token`'
security: [{bearer: []}, {api_key: []}, {cookie: []}]
tags:
- {name: projects, description: Projects and their environments}
- {name: schemas, description: JSON Schemas and their versions}
- {name: configs, description: Config documents and their history}
- {name: changes, description: 'Policies, change requests, rollouts and alerts'}
- {name: fleet, description: 'The instances that read configs, and their contracts'}
- {name: webhooks, description: Endpoints that receive events}
- {name: transfer, description: Export and import of projects and environments}
- {name: api-keys, description: Credentials of programs}
- {name: auth, description: 'Sign-in, sessions and second factors'}
- {name: users, description: 'Users, groups, organisations and roles'}
- {name: audit, description: Audit records}
- {name: cluster, description: Members of the cluster}
- {name: operations, description: 'Probes, metrics and this document, without authentication'}
