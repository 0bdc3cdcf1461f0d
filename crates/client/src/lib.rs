//! The Rust client of Guardian, a distributed configuration service.
//!
//! - [`Guardian`]: typed configs for an application, which are always current and take part in rollouts.
//! - `GuardianFlags`, with the feature `flags`: evaluates its feature flags. `open-feature` adds `GuardianProvider`.
//! - [`WorkLayer`]: counts the requests of axum or tonic by route. The feature `axum` gives it the router's patterns.
//! - [`Client`]: one credential, one or several nodes. Cheap to clone.
//! - [`EnvironmentClient`]: reads and changes the configs of one environment, and evaluates its feature flags.
//! - [`Watch`]: every change, once and in order, even across reconnections.
//! - [`Snapshot`]: the configs of an environment in memory, updated with every change.
//! - [`InstanceClient`]: snapshots that the application accepts or rejects, as a member of the fleet and of rollouts.
//! - [`Call`]: any other operation of the HTTP API, with the types of [`api`].
//!
//! # Retries
//!
//! If the cluster is not available, a call is retried on the next node with backoff and jitter, and never earlier than
//! the server requests. Each change carries an `Idempotency-Key`, so that a retried change takes effect once. Changes
//! to users and cluster members are an exception: they have no such key. They are still retried if they use `PUT`,
//! which is idempotent. With any other method, they are retried only if they were certainly not applied; if that is
//! unknown, the call ends with [`Error::OutcomeUnknown`].
//!
//! # Protected environments
//!
//! A policy refuses a change with [`api::Code::ApprovalRequired`] or [`api::Code::Frozen`]. [`Call::propose`] submits
//! the change as a change request instead, and [`Call::emergency`] skips the policy. [`Put`] and [`Change`] have the
//! same methods.
//!
//! # Secret values
//!
//! [`EnvironmentClient::get`], watches, snapshots and instances return secret values as plaintext. Without the
//! permission `config:secret:read`, they fail with [`api::Code::Forbidden`] while a selected config has one.
//! [`EnvironmentClient::config`] and the responses of changes have ciphertext, which can be written back.
//! [`EnvironmentClient::revealed`] and [`EnvironmentClient::sealed`] choose a form, and [`Put::secret`] seals a value.
//!
//! # Example
//!
//! ```no_run
#![doc = include_str!("../examples/tour.rs")]
//! ```
//!
//! # Code that compiles with later releases
//!
//! Later releases add fields to bodies, and add codes and other variants.
//!
//! - Build a request with its `new`, which takes the required fields. Assign the other fields, or use `..`.
//! - End a pattern of a struct with `..`, and give a `match` a last arm `_`.
//! - [`Error::code`] is `None` for a code that only a newer server knows. [`Error::problem`] has its text and status.
//!
//! ```no_run
#![doc = include_str!("../examples/create_key.rs")]
//! ```

mod answer;
mod attempt;
mod builder;
mod call;
mod change;
mod client;
mod credential;
mod disposition;
mod endpoints;
mod environment;
mod error;
mod flag;
#[doc(hidden)]
pub mod follow;
mod foreign;
mod instance;
mod node_failures;
mod nodes;
mod operation;
mod pages;
mod panics;
mod patience;
mod precondition;
mod private_file;
mod project;
mod proposal;
mod request;
mod secrets;
mod session;
mod short_lived;
mod slashes;
mod snapshot;
mod transport;
mod urgent;
mod watch;

/// The name of this client in requests and reports.
const SDK: &str = concat!("rust/", env!("CARGO_PKG_VERSION"));

pub use answer::{ApiResponse, Download};
pub use attempt::Attempt;
pub use builder::ClientBuilder;
pub use call::Call;
pub use change::{Change, Put};
pub use client::Client;
pub use credential::Credential;
pub use environment::EnvironmentClient;
pub use error::Error;
pub use flag::{FLAG_SCHEMA, FlagEvaluation};
#[cfg(feature = "flags")]
pub use flag_rules::FlagContext;
/// The bodies of requests and responses, and the codes of problems.
pub use guardian_api as api;
#[cfg(feature = "flags")]
pub use instance::GuardianFlags;
#[cfg(feature = "open-feature")]
pub use instance::GuardianProvider;
#[cfg(feature = "tracing-subscriber")]
pub use instance::LogLayer;
pub use instance::{
    ConfigSource, CountedBody, FakeGuardian, Guardian, GuardianBuilder, GuardianStatus, HealthFinding,
    InstanceClient, InstanceCondition, InstanceOptions, InstanceReporter, InstanceSignals, InstanceSnapshot,
    InstanceStatus, LiveConfig, LiveSnapshot, ObservedRequest, SecretMask, WorkLayer, WorkService,
};
#[doc(hidden)]
pub use instance::{OFFLINE_FILE_VARIABLE, offline_configs};
pub use pages::{PAGE_SIZE_MAX, Pages};
pub use precondition::CallPrecondition;
pub use project::ProjectClient;
pub use proposal::ProposalOptions;
pub use reqwest::Method;
pub use session::{SessionFile, Tokens};
pub use short_lived::{EnrolmentFolder, GitHubJob, JoinToken, ShortLivedCredential};
pub use snapshot::{Item, Snapshot, SnapshotState};
pub use watch::{
    ConfigDeletion, ConfigOrigin, OfferedCandidates, ReportAllowance, Selection, StaleConfigs, Watch,
    WatchUpdate,
};
