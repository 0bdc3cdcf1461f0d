//! The operations on join tokens, trust rules and enrolled instances.

use super::parameters::{DEREGISTER_QUERY, PAGE_QUERY, READ_QUERY};
use super::refusals::{ANONYMOUS, BODY, CHANGE, IN_PROJECT, LIST, READ};
use crate::operation::response::{LOCATION, status};
use crate::operation::{Handling, InCluster, InProject, StateChange, operations};
use crate::{
    Code, CreatedJoinTokenBody, EnrolBody, EnrolledInstanceBody, InstanceAssertionBody,
    InstanceCertificateBody, JoinTokenBody, List, NewJoinTokenBody, NewTrustRuleBody, NoBody,
    ShortLivedTokenBody, TokenExchangeBody, TrustRuleBody,
};

const ENROLMENT: &[Code] = &[Code::EnrolmentUnavailable];
const CREATION: &[Code] =
    &[Code::GrantExceedsOwn, Code::QuotaExceeded, Code::ApiKeyExists, Code::EnvironmentNotFound];
const PROOF: &[Code] =
    &[Code::Unauthenticated, Code::NetworkNotAllowed, Code::EnrolmentUnavailable, Code::Unavailable];

operations! {
    tag "api-keys";

    /// List join tokens
    ///
    /// Sorted by id, without their texts. A spent or expired token is listed while it has enrolled instances.
    GET "/api/v1/projects/{project}/join-tokens"
    list_join_tokens(InProject) -> List<JoinTokenBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of join tokens")],
        refusals: &[READ, LIST, IN_PROJECT, ENROLMENT],
    }

    /// Create a join token
    ///
    /// A host spends it to enrol a key pair of its own. Only this response contains the text, as `token`. A project may
    /// have 1,000 join tokens that can still be used, and 20,000 enrolled instances.
    POST "/api/v1/projects/{project}/join-tokens"
    create_join_token(InProject) takes NewJoinTokenBody -> CreatedJoinTokenBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The join token with its text").headers(&[LOCATION])],
        refusals: &[CHANGE, BODY, IN_PROJECT, ENROLMENT, CREATION, &[Code::SecretShownOnce]],
    }

    /// Read a join token
    ///
    /// Without its text.
    GET "/api/v1/projects/{project}/join-tokens/{join_token}"
    get_join_token(InProject, join_token: &str) -> JoinTokenBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The join token")],
        refusals: &[READ, IN_PROJECT, ENROLMENT, &[Code::JoinTokenNotFound]],
    }

    /// Delete a join token
    ///
    /// No further instance can enrol with it. Those that have enrolled stay, unless `deregister` is set.
    DELETE "/api/v1/projects/{project}/join-tokens/{join_token}"
    delete_join_token(InProject, join_token: &str) -> NoBody {
        change: Some(StateChange::Direct),
        parameters: &[DEREGISTER_QUERY],
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, IN_PROJECT, ENROLMENT, &[Code::JoinTokenNotFound]],
    }

    /// List trust rules
    ///
    /// Sorted by id.
    GET "/api/v1/projects/{project}/trust-rules"
    list_trust_rules(InProject) -> List<TrustRuleBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of trust rules")],
        refusals: &[READ, LIST, IN_PROJECT, ENROLMENT],
    }

    /// Create a trust rule
    ///
    /// A pod or a CI job whose own token satisfies the rule can exchange it for a short-lived token. The issuer is not
    /// contacted before the first exchange. Nodes then cache its keys for ten minutes, or an hour during an outage. A
    /// rule cannot permit creating API keys, webhooks, join tokens or rules, or granting roles. Its creator cannot
    /// approve the change requests of its jobs. A project may have 100 trust rules.
    POST "/api/v1/projects/{project}/trust-rules"
    create_trust_rule(InProject) takes NewTrustRuleBody -> TrustRuleBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The trust rule").headers(&[LOCATION])],
        refusals: &[CHANGE, BODY, IN_PROJECT, ENROLMENT, CREATION, &[Code::TrustRuleExists]],
    }

    /// Read a trust rule
    ///
    /// Without the issuer's keys.
    GET "/api/v1/projects/{project}/trust-rules/{trust_rule}"
    get_trust_rule(InProject, trust_rule: &str) -> TrustRuleBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The trust rule")],
        refusals: &[READ, IN_PROJECT, ENROLMENT, &[Code::TrustRuleNotFound]],
    }

    /// Delete a trust rule
    ///
    /// The tokens that it has issued end immediately, and so do their watches.
    DELETE "/api/v1/projects/{project}/trust-rules/{trust_rule}"
    delete_trust_rule(InProject, trust_rule: &str) -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, IN_PROJECT, ENROLMENT, &[Code::TrustRuleNotFound]],
    }

    /// List enrolled instances
    ///
    /// Sorted by id. Instances under a trust rule are not enrolled one by one, and are not listed.
    GET "/api/v1/projects/{project}/enrolled-instances"
    list_enrolled_instances(InProject) -> List<EnrolledInstanceBody> {
        parameters: &[PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of enrolled instances")],
        refusals: &[READ, LIST, IN_PROJECT, ENROLMENT],
    }

    /// Deregister an instance
    ///
    /// Its tokens, certificates and watches end immediately. The id can then be enrolled again.
    DELETE "/api/v1/projects/{project}/enrolled-instances/{instance}"
    deregister_instance(InProject, instance: &str) -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "Deregistered")],
        refusals: &[CHANGE, IN_PROJECT, ENROLMENT, &[Code::InstanceNotFound]],
    }

    /// Enrol an instance
    ///
    /// Spends a use of a join token on a public key. A retry with the same id and key gets the same response. Another key
    /// raises an alert if the token is spent, or if the token has enrolled this id.
    POST "/api/v1/auth/enrol"
    enrol_instance(InCluster) takes EnrolBody -> EnrolledInstanceBody {
        tag: "auth",
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(200, "The enrolment")],
        refusals: &[
            ANONYMOUS, BODY, PROOF,
            &[
                Code::InvalidName, Code::JoinTokenSpent, Code::InstanceEnrolled, Code::QuotaExceeded,
                Code::DiskFull, Code::ReadOnly, Code::ProjectSuspended,
            ],
        ],
    }

    /// Get a token for an enrolled instance
    ///
    /// The token lasts 15 minutes, on every node. Needs neither a leader nor the identity database.
    POST "/api/v1/auth/instance-token"
    create_instance_token(InCluster) takes InstanceAssertionBody -> ShortLivedTokenBody {
        tag: "auth",
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(200, "The token")],
        refusals: &[ANONYMOUS, BODY, PROOF],
    }

    /// Get a client certificate for an enrolled instance
    ///
    /// The certificate is for the enrolled key and lasts 24 hours. Needs the setting `http.tls.instance_certificates`.
    POST "/api/v1/auth/instance-certificate"
    create_instance_certificate(InCluster) takes InstanceAssertionBody -> InstanceCertificateBody {
        tag: "auth",
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(200, "The certificate")],
        refusals: &[ANONYMOUS, BODY, PROOF],
    }

    /// Exchange the token of a pod or a CI job
    ///
    /// A JWT that satisfies the trust rule gets a token for 15 minutes, with the rule's permissions.
    POST "/api/v1/auth/exchange"
    exchange_token(InCluster) takes TokenExchangeBody -> ShortLivedTokenBody {
        tag: "auth",
        is_anonymous: true,
        handling: Handling::Token,
        responses: &[status(200, "The token")],
        refusals: &[ANONYMOUS, BODY, PROOF, &[Code::InvalidName, Code::ProviderUnavailable]],
    }
}
