//! The options of changes.

use crate::given_time::GivenTime;
use clap::builder::NonEmptyStringValueParser;
use clap::{ArgGroup, Args};
use guardian_client::{Call, ProposalOptions};

const HEADING: &str = "Protected environments";

/// The options of a change that a policy can concern.
#[derive(Args, Clone, Debug, Default)]
pub struct ChangeArgs {
    /// Reason for the change; recorded in the history and the audit
    #[arg(short, long, value_name = "TEXT")]
    pub message: Option<String>,
    /// Check the change and show its effects, but do not make it
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    pub review: ReviewArgs,
}

/// The options of a change that no policy concerns.
#[derive(Args, Clone, Debug)]
pub struct DirectChangeArgs {
    /// Reason for the change; recorded in the audit
    #[arg(short, long, value_name = "TEXT")]
    pub message: Option<String>,
    /// Check the change and show its effects, but do not make it
    #[arg(long)]
    pub dry_run: bool,
}

impl From<DirectChangeArgs> for ChangeArgs {
    fn from(DirectChangeArgs { message, dry_run }: DirectChangeArgs) -> Self {
        Self { message, dry_run, review: ReviewArgs::default() }
    }
}

/// How a change passes the policies: as a change request, or as an emergency change.
#[derive(Args, Clone, Debug, Default)]
#[command(group = ArgGroup::new("proposal").multiple(true))]
pub struct ReviewArgs {
    /// Submit the change for approval, and print its link
    #[arg(long, group = "proposal", help_heading = HEADING)]
    pub propose: bool,
    /// Propose the change for this time, such as 2h or 2027-01-31T02:00:00Z
    #[arg(long, value_name = "TIME", value_parser = GivenTime::scheduled, group = "proposal", help_heading = HEADING)]
    pub at: Option<GivenTime>,
    /// Let the request expire at this time. Default: after 7 days
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, requires = "proposal", help_heading = HEADING)]
    pub not_after: Option<GivenTime>,
    /// Withdraw this request of yours, and take over its comments
    #[arg(long, value_name = "ID", requires = "proposal", help_heading = HEADING)]
    pub replaces: Option<u64>,
    /// Wait for the approvals, and apply the request
    #[arg(long, requires = "proposal", help_heading = HEADING)]
    pub wait: bool,
    /// Skip approvals and freezes. This opens an alert
    #[arg(
        long,
        value_name = "REASON",
        value_parser = NonEmptyStringValueParser::new(),
        conflicts_with_all = ["proposal", "not_after", "replaces", "wait"],
        help_heading = HEADING
    )]
    pub emergency: Option<String>,
}

impl ReviewArgs {
    /// Whether the change becomes a change request.
    pub fn proposes(&self) -> bool {
        self.propose || self.at.is_some()
    }

    /// Adds the options to a change or to its dry run.
    pub fn attach(&self, call: Call) -> Call {
        if let Some(reason) = &self.emergency {
            return call.emergency(reason);
        }
        if !self.proposes() {
            return call;
        }
        let mut options = ProposalOptions::default();
        if let Some(time) = &self.at {
            options = options.not_before(time.timestamp());
        }
        if let Some(time) = &self.not_after {
            options = options.not_after(time.timestamp());
        }
        if let Some(id) = self.replaces {
            options = options.replaces(id);
        }
        call.as_proposal(&options)
    }
}
