//! The operations on instances and contracts.

use super::parameters::{CONTRACT_LIST_QUERY, GOODBYE_QUERY, INSTANCE_LIST_QUERY, PAGE_QUERY, READ_QUERY};
use super::refusals::{BODY, CHANGE, IN_ENVIRONMENT, LIST, READ, SECRETS};
use crate::operation::parameter::ValueType;
use crate::operation::response::{ResponseHeader, status};
use crate::operation::{InEnvironment, StateChange, operations};
use crate::{
    Code, ContractBody, ContractPut, InstanceBody, InstanceListBody, InstanceReportBody, List, NoBody,
};

/// Refusals of reports and goodbyes.
const REPORT: &[Code] = &[Code::InvalidParameter, Code::InvalidBody, Code::Unavailable, Code::OutcomeUnknown];

const REPORT_HEADERS: &[ResponseHeader] = &[
    ResponseHeader::new(
        "Guardian-Report-After-Ms",
        ValueType::Number,
        "When to report again, in milliseconds.",
    ),
    ResponseHeader::new(
        "Guardian-Report-Version",
        ValueType::SmallNumber,
        "The newest form of a report that the node accepts: 4.",
    )
    .optional(),
    ResponseHeader::new(
        "Guardian-Routes",
        ValueType::Text,
        "The numbers of the routes that the next report should list.",
    )
    .optional(),
    ResponseHeader::new(
        "Guardian-All-Routes",
        ValueType::Flag,
        "Whether the next report should list all routes, with their counts.",
    )
    .optional(),
    ResponseHeader::new(
        "Guardian-Restart",
        ValueType::Text,
        "For `restart_for`: `now`, or `wait` while others restart.",
    ),
];

operations! {
    tag "fleet";

    /// List instances
    ///
    /// Sorted by id, without those that said goodbye. Needs the permission to read the environment or all its configs; with
    /// `key`, to read that config. Reports reach other nodes within a second. `consistency` concerns the configs that they
    /// are compared with, and defaults to `linearizable-or-stale`.
    GET "/api/v1/projects/{project}/environments/{environment}/instances"
    list_instances(InEnvironment) -> InstanceListBody {
        parameters: &[INSTANCE_LIST_QUERY, PAGE_QUERY, READ_QUERY],
        responses: &[status(200, "A page of instances")],
        refusals: &[READ, LIST, IN_ENVIRONMENT],
    }

    /// Read an instance
    ///
    /// If several credentials report with this id: the caller's own instance, or else the one that reported last.
    /// `consistency` defaults to `linearizable-or-stale`.
    GET "/api/v1/projects/{project}/environments/{environment}/instances/{instance}"
    get_instance(InEnvironment, instance: &str) -> InstanceBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The instance")],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::InstanceNotFound]],
    }

    /// Report the state of an instance
    ///
    /// Send it to any node when the response says, and after each change. It replaces the previous report, is kept only in
    /// memory, and needs no leader. Needs `fleet:instance:report` and the permission to read its keys. Reports have
    /// their own rate limit: 60,000 in 10 seconds for each principal and node, or none if `limits.write_per_second` is
    /// 0.
    PUT "/api/v1/projects/{project}/environments/{environment}/instances/{instance}"
    report_instance(InEnvironment, instance: &str) takes InstanceReportBody -> NoBody {
        responses: &[status(204, "Stored").headers(REPORT_HEADERS)],
        refusals: &[REPORT, BODY, IN_ENVIRONMENT, &[Code::QuotaExceeded]],
    }

    /// Say goodbye, or forget an instance
    ///
    /// An instance sends this on a clean stop, so that it counts neither as lost nor as restarted. A caller with
    /// `project:enrolment:write` and no instance of this id forgets the instances of all credentials. Their next report
    /// brings them back. An unknown id is no error.
    DELETE "/api/v1/projects/{project}/environments/{environment}/instances/{instance}"
    delete_instance(InEnvironment, instance: &str) -> NoBody {
        parameters: &[GOODBYE_QUERY],
        responses: &[status(204, "The instance has left")],
        refusals: &[REPORT, IN_ENVIRONMENT],
    }

    /// List contracts
    ///
    /// Those of the configs that the caller may read, with those of the bases, sorted by key and consumer, on one page.
    GET "/api/v1/projects/{project}/environments/{environment}/contracts"
    list_contracts(InEnvironment) -> List<ContractBody> {
        parameters: &[CONTRACT_LIST_QUERY, READ_QUERY],
        responses: &[status(200, "The contracts")],
        refusals: &[READ, IN_ENVIRONMENT],
    }

    /// Read a contract
    GET "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}"
    get_contract(InEnvironment, key: &str, consumer: &str) -> ContractBody {
        parameters: &[READ_QUERY],
        responses: &[status(200, "The contract")],
        refusals: &[READ, IN_ENVIRONMENT, &[Code::ContractNotFound, Code::Contended]],
    }

    /// Register a contract
    ///
    /// From then on, a change is refused if the consumer could not read the effective document. The present document and
    /// its candidates must satisfy the schema; the config need not exist yet. Keywords that check nothing are listed in
    /// `warnings`.
    PUT "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}"
    put_contract(InEnvironment, key: &str, consumer: &str) takes ContractPut -> ContractBody {
        change: Some(StateChange::Direct),
        responses: &[status(200, "The contract")],
        refusals: &[
            SECRETS, CHANGE, BODY, IN_ENVIRONMENT,
            &[
                Code::Contended, Code::ContractViolated, Code::SchemaTooLarge, Code::InvalidSchema,
                Code::QuotaExceeded, Code::SchemaCheckTooExpensive, Code::SchemaChecksBusy,
            ],
        ],
    }

    /// Delete a contract
    DELETE "/api/v1/projects/{project}/environments/{environment}/configs/{key}/contracts/{consumer}"
    delete_contract(InEnvironment, key: &str, consumer: &str) -> NoBody {
        change: Some(StateChange::Direct),
        responses: &[status(204, "Deleted")],
        refusals: &[CHANGE, IN_ENVIRONMENT, &[Code::ContractNotFound]],
    }
}
