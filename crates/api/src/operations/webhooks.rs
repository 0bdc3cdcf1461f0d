//! The operations on the webhooks of a project.

use super::parameters::{OVERLAP_QUERY, PAGE_QUERY, READ_QUERY};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, IN_PROJECT, LIST, READ};
use crate::operation::response::{LOCATION, status};
use crate::operation::{InProject, StateChange, operations};
use crate::{
    Code, List, NewWebhookBody, NoBody, RedeliveryBody, WebhookAttemptBody, WebhookBody, WebhookChangeBody,
};

/// Refusals of all operations on webhooks.
const ANY: &[Code] = &[Code::Unavailable, Code::Behind];
const SEALING: &[Code] = &[Code::SecretKeyUnavailable];
const ONE: &[Code] = &[Code::InvalidName, Code::ProjectNotFound, Code::WebhookNotFound];

operations! {
    tag "webhooks";

    /// List webhooks
    ///
    /// The oldest first, on one page, without secrets.
    GET "/api/v1/projects/{project}/webhooks"
    list_webhooks(InProject) -> List<WebhookBody> {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The webhooks")],
        refusals: &[ANY, READ, IN_PROJECT],
    }

    /// Create a webhook
    ///
    /// It receives the events from now on: at least once, in order, signed as in Standard Webhooks. The caller must be
    /// allowed to read all that it covers. Only this response contains the `secret`.
    ///
    /// A redirect counts as a failure. Retries pause for 1 s, doubling up to a minute, or as `Retry-After` asks, up to
    /// an hour. The audit entries of undelivered events are not pruned while the webhook is enabled.
    POST "/api/v1/projects/{project}/webhooks"
    create_webhook(InProject) takes NewWebhookBody -> WebhookBody {
        change: Some(StateChange::Direct),
        responses: &[status(201, "The webhook with its secret").headers(&[LOCATION])],
        refusals: &[
            ANY, CHANGE, BODY, IN_ENVIRONMENT, ONE, SEALING, &[Code::AddressNotAllowed, Code::QuotaExceeded],
        ],
    }

    /// Read a webhook
    ///
    /// Without its secret.
    GET "/api/v1/projects/{project}/webhooks/{webhook}"
    get_webhook(InProject, webhook: u64) -> WebhookBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The webhook")],
        refusals: &[ANY, READ, ONE],
    }

    /// Change a webhook
    ///
    /// Any change ends the pause before the next retry.
    PATCH "/api/v1/projects/{project}/webhooks/{webhook}"
    update_webhook(InProject, webhook: u64) takes WebhookChangeBody -> WebhookBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The webhook")],
        refusals: &[ANY, CHANGE, BODY, IN_ENVIRONMENT, ONE, SEALING, &[Code::AddressNotAllowed]],
    }

    /// Delete a webhook
    ///
    /// Events that were not delivered yet are never sent.
    DELETE "/api/v1/projects/{project}/webhooks/{webhook}"
    delete_webhook(InProject, webhook: u64) -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "Deleted")],
        refusals: &[ANY, CHANGE, ONE],
    }

    /// Rotate the secret of a webhook
    ///
    /// For `overlap_seconds`, messages are signed with both secrets. Only this response contains the new `secret`.
    POST "/api/v1/projects/{project}/webhooks/{webhook}/rotate"
    rotate_webhook(InProject, webhook: u64) -> WebhookBody {
        change: Some(StateChange::Direct),
        parameters: &[OVERLAP_QUERY],
        responses: &[status(200, "The webhook with its secret")],
        refusals: &[ANY, CHANGE, ONE, SEALING],
    }

    /// List the attempts of a webhook
    ///
    /// Newest first: at most the last 500, of the last 30 days. Attempts during an outage of the identity database are missing.
    GET "/api/v1/projects/{project}/webhooks/{webhook}/attempts"
    list_webhook_attempts(InProject, webhook: u64) -> List<WebhookAttemptBody> {
        parameters: &[PAGE_QUERY],
        responses: &[status(200, "A page of attempts")],
        refusals: &[ANY, READ, LIST, ONE, &[Code::IdentityUnavailable]],
    }

    /// Send a test message
    ///
    /// Posts an event of the type `webhook.test` and waits up to 3 seconds. A failure of the endpoint is in the response.
    POST "/api/v1/projects/{project}/webhooks/{webhook}/test"
    test_webhook(InProject, webhook: u64) -> WebhookAttemptBody {
        responses: &[status(200, "The attempt")],
        refusals: &[ANY, ONE, &[Code::OutcomeUnknown]],
    }

    /// Deliver an event again
    ///
    /// Posts it once, with its first id, and waits up to 3 seconds. A failure of the endpoint is in the response.
    POST "/api/v1/projects/{project}/webhooks/{webhook}/redeliver"
    redeliver_webhook_event(InProject, webhook: u64) takes RedeliveryBody -> WebhookAttemptBody {
        responses: &[status(200, "The attempt")],
        refusals: &[ANY, BODY, ONE, &[Code::EventNotFound, Code::OutcomeUnknown]],
    }

    /// Skip an event
    ///
    /// The webhook stops trying to deliver it, and continues with the next. It can still be redelivered. Needs format
    /// version 4.
    POST "/api/v1/projects/{project}/webhooks/{webhook}/skip"
    skip_webhook_event(InProject, webhook: u64) takes RedeliveryBody -> WebhookBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The webhook")],
        refusals: &[ANY, CHANGE, BODY, ONE, &[Code::EventNotFound]],
    }
}
