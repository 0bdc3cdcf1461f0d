//! The call of a change, which a command may try before it sends it.

use crate::change::ReviewArgs;
use crate::output::Progress;
use futures_util::stream;
use guardian_client::api::{ImpactBody, ImportReportBody};
use guardian_client::{ApiResponse, Call, Error, Method};
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::warnings;
use percent_encoding::percent_decode_str;
use std::sync::Arc;

/// Size of the chunks in which a file is sent.
const CHUNK_BYTES: usize = 64 * 1024;
const EXPORT_MEDIA_TYPE: &str = "application/x-ndjson";

type CallResult<T = ApiResponse> = Result<T, Error>;

/// A change without the options that say how it passes the policies.
#[derive(Debug)]
pub struct ChangeCall {
    call: Call,
    /// The text of an export. It is streamed, so the call cannot hold it.
    export: Option<Arc<String>>,
}

impl<Response> From<Call<Response>> for ChangeCall {
    fn from(call: Call<Response>) -> Self {
        Self { call: call.untyped(), export: None }
    }
}

impl ChangeCall {
    pub fn import(call: Call<ImportReportBody>, export: String) -> Self {
        Self { call: call.untyped(), export: Some(Arc::new(export)) }
    }

    /// Makes or proposes the change, as the options say.
    pub async fn send(&self, review: &ReviewArgs) -> CallResult {
        self.run(review.attach(self.call.another())).await
    }

    /// The dry run of what the command would do.
    pub async fn preview(&self, review: &ReviewArgs) -> CallResult {
        self.dry_run(&self.with_policy_plan(review).await?.0).await
    }

    /// The method, and the segments of the path below the project.
    pub fn route(&self) -> (&Method, Vec<String>) {
        let (method, path) = self.call.route();
        let decoded = |segment| percent_decode_str(segment).decode_utf8_lossy().into_owned();
        (method, path.trim_start_matches("/api/v1/projects/").split('/').skip(1).map(decoded).collect())
    }

    /// The dry run of a request without a plan of its own. It shows what the policies demand, and meets no lock.
    async fn probe(&self, review: &ReviewArgs) -> CallResult {
        let mut request = ReviewArgs { propose: true, ..review.clone() };
        request.rollout.plan = None;
        warnings::silently(self.dry_run(&request)).await
    }

    /// The options with their plan built on that of the policies, and the [probe](Self::probe) if one was made.
    pub async fn with_policy_plan(
        &self,
        review: &ReviewArgs,
    ) -> CallResult<(ReviewArgs, Option<ApiResponse>)> {
        let mut review = review.clone();
        if !review.rollout.implies_proposal {
            return Ok((review, None));
        }

        let probe = match self.probe(&review).await {
            Ok(probe) => Some(probe),
            Err(error) if is_outage(&error) || review.rollout.lacks_stages() => return Err(error),
            // The user's own plan may satisfy the policies although none of theirs does.
            Err(_) => None,
        };
        review.rollout.build_on(probe.as_ref().and_then(impact_of).as_ref()).map_err(Error::Invalid)?;
        Ok((review, probe))
    }

    async fn dry_run(&self, review: &ReviewArgs) -> CallResult {
        self.run(review.attach(self.call.another()).query("dry_run", true)).await
    }

    async fn run(&self, call: Call) -> CallResult {
        let Some(text) = self.export.clone() else { return Box::pin(call.send()).await };

        let progress = Arc::new(Progress::bytes("Importing", Some(text.len() as u64)));
        let seen = progress.clone();
        let body = stream::iter((0..text.len()).step_by(CHUNK_BYTES).map(move |start| {
            let chunk = text.as_bytes()[start..text.len().min(start + CHUNK_BYTES)].to_vec();
            seen.add(chunk.len() as u64);
            Ok(chunk)
        }));
        Box::pin(call.upload(EXPORT_MEDIA_TYPE, body)).await
    }
}

pub fn impact_of(dry_run: &ApiResponse) -> Option<ImpactBody> {
    dry_run.impact().ok().flatten()
}

/// Whether the change of a dry run needs stages, and only automatic policies demand them.
pub fn is_automatic(dry_run: &ApiResponse) -> bool {
    impact_of(dry_run).is_some_and(|impact| impact.automatic)
}
