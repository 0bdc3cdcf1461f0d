//! Query parameters of credentials, users, the audit and the probes.

use crate::operation::parameter::{flag, number, parameters, text, time};

parameters! {
    /// The filters of a list of grants.
    ACCESS_QUERY {
        /// Only this permission.
        text("permission").max_length(64).example("config:document:write"),
        /// Only this principal: `user:<id>` or `api-key:<id>`.
        text("principal").pattern("^(user|api-key):[a-z0-9_-]+$").max_length(128),
    }

    /// The filter of a list of API keys.
    CREATED_BY_QUERY {
        /// Only API keys that this actor created: `user:<id>`, `api-key:<id>` or `system`.
        text("created_by").pattern("^[a-z0-9:_-]*$").max_length(128).example("system"),
    }

    /// The overlap: how long a rotated secret stays valid.
    OVERLAP_QUERY {
        /// How long the previous secret stays valid, in seconds; 0 revokes it immediately.
        number("overlap_seconds").minimum(0).maximum(2_592_000).default("86400").example("86400"),
    }

    /// The filter of an audit search.
    AUDIT_SEARCH {
        /// The actor: the e-mail address of a user, `user:<id>`, `api-key:<id>`, `system` or `anonymous`.
        text("actor").pattern("actor").max_length(512).example("system"),
        /// The action; a `*` at the end matches any suffix. An unknown action matches no record.
        text("action").pattern("line").max_length(512).example("auth.*"),
        /// The resource; a `*` at the end matches any suffix.
        text("resource").pattern("line").max_length(512),
        /// Only records with this outcome.
        text("outcome").pattern("^(success|denied|failure)$").example("denied"),
        /// The earliest time (RFC 3339), inclusive.
        time("from").example("2026-11-21T00:00:00Z"),
        /// The latest time (RFC 3339), exclusive.
        time("until").example("2026-11-22T00:00:00Z"),
    }

    /// Where a forward read of the audit begins.
    AUDIT_START {
        /// `start` for the oldest retained record, `now` for only new records, the `cursor` of a response, or the `number`
        /// and `head` of a record, joined by `-`.
        text("after").pattern("^(start|now|[0-9]{1,19}-[0-9a-f]{64})$").default("start"),
    }

    /// How the client receives and stores its session.
    MODE_QUERY {
        /// `cookie`: the tokens are cookies that scripts cannot read, and the body has a `csrf_token` for `X-CSRF-Token`.
        /// The default is tokens in the body.
        text("mode").pattern("^cookie$").example("cookie"),
    }

    /// Where a sign-in at an identity provider ends.
    REDIRECT_QUERY {
        /// `console`: the callback redirects to the web console, with the session in cookies. A challenge or a refusal is in
        /// the fragment of the URL.
        text("redirect").pattern("^console$").example("console"),
    }

    /// Whether the current session ends too.
    EXCEPT_CURRENT_QUERY {
        /// `true`: keep the current session. Its access token becomes invalid, so refresh the session.
        flag("except_current").example("true"),
    }

    /// Whether the API keys of a deactivated user are revoked.
    REVOKE_KEYS_QUERY {
        /// `true`: revoke the API keys, join tokens and trust rules that the user created, directly or through an API key.
        flag("revoke_api_keys").example("true"),
    }

    /// The parameters of the redirect from an identity provider (RFC 6749 section 4.1.2, RFC 9207).
    CALLBACK_QUERY {
        /// The authorization code.
        text("code").max_length(8192),
        /// The `state` of the authorization request.
        text("state").max_length(2048),
        /// The error code, if there is no authorization code.
        text("error").max_length(2048),
    }

    /// What the deletion of a join token does to its instances.
    DEREGISTER_QUERY {
        /// `true`: also deregister all instances that the token has enrolled.
        flag("deregister").example("false"),
    }

    /// The kind of traffic that a load balancer intends to send.
    READY_QUERY {
        /// `stale`: whether the node should receive stale reads, which need no leader. Default: all requests.
        text("for").pattern("^stale$").example("stale"),
    }

    /// The user to find.
    USER_ID_QUERY {
        /// The whole e-mail address.
        text("email").required().pattern("email").max_length(254).example("ann@example.org"),
        /// The project in which the caller manages members. Default: the platform.
        text("project").pattern("name").max_length(63).example("demo"),
    }
}
