//! Building responses: JSON, entity tags, and the headers of revision and consistency.

use crate::compress::Compressible;
use crate::convert::dry_run::{config_names, dry_run_answer};
use crate::convert::warning::{header_warnings, impact_with_warnings};
use crate::header_value::formatted;
use crate::problem::Problem;
use application::ports::{Consistency, Freshness};
use application::{ChangeResult, ChangeWarning, CommitMode};
use axum::body::Body;
use axum::response::Response;
use domain::Revision;
use guardian_api::{ImpactAnswer, NoBody, UnboundAnswer};
use http::header::{CACHE_CONTROL, CONTENT_TYPE, ETAG, LOCATION, VARY};
use http::{HeaderName, HeaderValue, StatusCode};
use serde::Serialize;
use std::fmt::Display;

pub(crate) const REVISION: HeaderName = HeaderName::from_static("guardian-revision");
const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");
const DRY_RUN: HeaderName = HeaderName::from_static("guardian-dry-run");
const WARNING: HeaderName = HeaderName::from_static("guardian-warning");
const WARNING_CODES: HeaderName = HeaderName::from_static("guardian-warning-codes");
const CONSISTENCY: HeaderName = HeaderName::from_static("guardian-consistency");
const STALE_FOR_MS: HeaderName = HeaderName::from_static("guardian-stale-for-ms");
const JSON: HeaderValue = HeaderValue::from_static("application/json");
/// The number of headers of a typical response, including those that the middleware adds.
const HEADERS_EXPECTED: usize = 24;

/// The size of a small config with its metadata.
const BODY_BYTES_EXPECTED: usize = 1024;

/// A response under construction.
pub(crate) struct Reply(Response);

impl From<Response> for Reply {
    fn from(response: Response) -> Self {
        Self(response)
    }
}

impl Reply {
    /// A response with a JSON body.
    pub(crate) fn json(status: StatusCode, body: &impl Serialize) -> Result<Self, Problem> {
        // Domain types are a stored format. The name of a type includes its parameters.
        #[cfg(feature = "testing")]
        assert!(!std::any::type_name_of_val(body).contains("domain::"), "convert the domain type to a body");

        let mut text = Vec::with_capacity(BODY_BYTES_EXPECTED);
        serde_json::to_writer(&mut text, body).map_err(Problem::internal)?;
        Ok(Self::body(status, JSON, Body::from(text)))
    }

    /// The response to a change. The body also lists the configs that lost their schemas. A dry run adds its effects.
    pub(crate) fn changed<T>(
        status: StatusCode,
        body: &impl Serialize,
        changed: &ChangeResult<T>,
    ) -> Result<Self, Problem> {
        let unbound = &changed.unbound;
        let reply = match &changed.mode {
            CommitMode::DryRun(effects) => {
                let impact =
                    changed.impact.as_deref().map(|impact| impact_with_warnings(impact, &changed.warnings));
                Self::json(status, &ImpactAnswer { body: dry_run_answer(body, effects, unbound), impact })?
            }
            CommitMode::Committed | CommitMode::Replayed if unbound.is_empty() => Self::json(status, body)?,
            CommitMode::Committed | CommitMode::Replayed => {
                Self::json(status, &UnboundAnswer { body, unbound: config_names(unbound) })?
            }
        };
        Ok(reply.mode(changed))
    }

    /// An empty response (204) to a change. Returns 200 with a body instead after a dry run, or if configs lost their
    /// schemas.
    pub(crate) fn gone<T>(changed: &ChangeResult<T>) -> Result<Self, Problem> {
        if matches!(changed.mode, CommitMode::DryRun(_)) || !changed.unbound.is_empty() {
            return Self::changed(StatusCode::OK, &NoBody {}, changed);
        }
        Ok(Self::empty(StatusCode::NO_CONTENT).mode(changed))
    }

    /// Adds the revision, the warnings, and whether the change was replayed or a dry run.
    fn mode<T>(self, changed: &ChangeResult<T>) -> Self {
        let yes = HeaderValue::from_static("true");
        let reply = self.revision(changed.revision).warnings(&changed.warnings);
        match changed.mode {
            CommitMode::Committed => reply,
            CommitMode::Replayed => reply.header::<()>(REPLAYED, Ok(yes)),
            CommitMode::DryRun(_) => reply.header::<()>(DRY_RUN, Ok(yes)),
        }
    }

    /// Adds a header for each of the first warnings, and one with their codes in the same order.
    pub(crate) fn warnings(mut self, warnings: &[ChangeWarning]) -> Self {
        let mut codes = Vec::new();
        for warning in header_warnings(warnings) {
            if let Ok(message) = HeaderValue::try_from(warning.message) {
                self.0.headers_mut().append(WARNING, message);
                codes.push(warning.code.as_str());
            }
        }
        if codes.is_empty() {
            self
        } else {
            self.header(WARNING_CODES, HeaderValue::try_from(codes.join(", ")))
        }
    }

    fn is_dry_run(&self) -> bool {
        self.0.headers().contains_key(DRY_RUN)
    }

    /// A response with a body of any type.
    pub(crate) fn body(status: StatusCode, content_type: HeaderValue, body: Body) -> Self {
        let mut reply = Self::empty(status);
        *reply.0.body_mut() = body;
        reply.0.headers_mut().insert(CONTENT_TYPE, content_type);
        reply
    }

    /// A response with serialized JSON.
    pub(crate) fn json_text(text: Body) -> Self {
        Self::body(StatusCode::OK, JSON, text)
    }

    /// A response without a body.
    pub(crate) fn empty(status: StatusCode) -> Self {
        let mut response = Response::new(Body::empty());
        *response.status_mut() = status;
        response.headers_mut().reserve(HEADERS_EXPECTED);
        Self(response)
    }

    /// Sets the strong entity tag: a version, or the tag of a config. Does nothing on a dry run.
    pub(crate) fn etag(self, tag: impl Display) -> Self {
        if self.is_dry_run() {
            return self;
        }
        self.header(ETAG, formatted(format_args!("\"{tag}\"")))
    }

    /// Sets a weak entity tag, for a response that contains several versions. `opaque` includes the quotes.
    pub(crate) fn weak_etag(self, opaque: &str) -> Self {
        self.header(ETAG, HeaderValue::try_from(format!("W/{opaque}")))
    }

    /// Sets the path of a created resource. Does nothing on a dry run.
    pub(crate) fn location(self, path: String) -> Self {
        if self.is_dry_run() {
            return self;
        }
        self.header(LOCATION, HeaderValue::try_from(path))
    }

    /// Marks a response that depends on the instance, and lists the change requests whose candidates it includes.
    pub(crate) fn staged(mut self, numbers: &[u64]) -> Self {
        self.0.headers_mut().append(VARY, HeaderValue::from_static(guardian_api::INSTANCE_HEADER));
        if numbers.is_empty() {
            return self;
        }
        let listed = numbers.iter().map(u64::to_string).collect::<Vec<_>>().join(", ");
        self.header(
            HeaderName::from_static(guardian_api::CHANGE_REQUESTS_HEADER),
            HeaderValue::try_from(listed),
        )
    }

    /// Permits compression.
    pub(crate) fn compressible(mut self) -> Self {
        self.0.extensions_mut().insert(Compressible);
        self
    }

    /// Permits storage in private caches, with revalidation before each use.
    pub(crate) fn revalidated(self) -> Self {
        self.header::<()>(CACHE_CONTROL, Ok(HeaderValue::from_static("private, no-cache")))
    }

    /// As [`Self::revalidated`], unless the read asked for the plaintext of secrets: nothing may store that.
    pub(crate) fn stored_for(self, ctx: &application::RequestContext) -> Self {
        if ctx.reveal != Some(true) {
            return self.revalidated();
        }
        self.header::<()>(CACHE_CONTROL, Ok(HeaderValue::from_static("private, no-store")))
    }

    /// As [`Self::revalidated`], but shared caches may store the response too.
    pub(crate) fn public(self) -> Self {
        self.header::<()>(CACHE_CONTROL, Ok(HeaderValue::from_static("no-cache")))
    }

    /// Sets the revision of a change.
    pub(crate) fn revision(self, revision: Revision) -> Self {
        self.header::<()>(REVISION, Ok(HeaderValue::from(revision.0)))
    }

    /// Sets the revision and the consistency of a read.
    pub(crate) fn seen(self, revision: Revision, asked: Freshness, stale_for_ms: Option<u64>) -> Self {
        // `linearizable-or-stale` has a staleness only if it fell back to the local state.
        let stale = asked.consistency == Consistency::Stale || stale_for_ms.is_some();
        let name = HeaderValue::from_static(if stale { "stale" } else { "linearizable" });
        let reply = self.revision(revision).header::<()>(CONSISTENCY, Ok(name));
        match stale_for_ms {
            Some(ms) => reply.header::<()>(STALE_FOR_MS, Ok(HeaderValue::from(ms))),
            None => reply,
        }
    }

    fn header<E>(mut self, name: HeaderName, value: Result<HeaderValue, E>) -> Self {
        if let Ok(value) = value {
            self.0.headers_mut().insert(name, value);
        }
        self
    }

    /// The finished response.
    pub(crate) fn done(self) -> Response {
        self.0
    }
}
