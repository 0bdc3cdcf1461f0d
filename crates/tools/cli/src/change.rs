//! The options of changes.

use crate::staging::{RolloutTerms, StagingArgs};
use clap::builder::{NonEmptyStringValueParser, Resettable};
use clap::error::ErrorKind;
use clap::{ArgGroup, ArgMatches, Args, Command, FromArgMatches, Id};
use guardian_client::{Call, ProposalOptions};
use guardian_toolkit::given_time::GivenTime;
use std::ops::{Deref, DerefMut};
use std::time::Duration;

const HEADING: &str = "Protected environments";
/// How long a change waits for the rollouts in its way, with `--wait` and without it.
const START_TIMEOUT_ASKED: Duration = Duration::from_hours(24);
const START_TIMEOUT_UNASKED: Duration = Duration::from_hours(1);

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
    /// Whether the change seals values, which some readers may then not get.
    #[arg(skip)]
    pub seals: bool,
}

impl ChangeArgs {
    /// The options that a command keeps if it is suggested in place of this one.
    pub fn kept_options(&self) -> Vec<&str> {
        let review = &self.review;
        let mut words = Vec::new();
        if let Some(reason) = &review.emergency {
            words.extend(["--emergency", reason]);
        }
        words.extend(review.proposes().then_some("--propose"));
        if let Some(time) = &review.at {
            words.extend(["--at", time.timestamp()]);
        }
        words.extend(review.allow.iter().flat_map(|hazard| ["--allow", hazard]));
        if let Some(message) = &self.message {
            words.extend(["--message", message]);
        }
        words
    }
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
        Self { message, dry_run, review: ReviewArgs::default(), seals: false }
    }
}

/// How a change passes the policies: as a change request, or as an emergency change.
#[derive(Args, Clone, Debug, Default)]
#[command(group = ArgGroup::new("proposal").multiple(true))]
#[expect(clippy::struct_excessive_bools, reason = "each is an option")]
pub struct ReviewArgs {
    /// Submit the change for approval, and print its link
    #[arg(long, group = "proposal", help_heading = HEADING)]
    pub propose: bool,
    /// Propose the change for this time, such as 2h or 2027-01-31T02:00:00Z
    #[arg(long, visible_alias = "not-before", value_name = "TIME", value_parser = GivenTime::scheduled, group = "proposal", help_heading = HEADING)]
    pub at: Option<GivenTime>,
    /// Let the request expire at this time. Default: after 7 days
    #[arg(long, value_name = "TIME", value_parser = GivenTime::future, requires = "proposal", help_heading = HEADING)]
    pub not_after: Option<GivenTime>,
    /// Withdraw this request of yours, and take over its comments, its times and its plan
    #[arg(long, value_name = "ID", requires = "proposal", help_heading = HEADING)]
    pub replaces: Option<u64>,
    /// Let the request start once it is approved, and wait for that
    #[arg(long, requires = "proposal", conflicts_with = "emergency", help_heading = HEADING)]
    pub wait: bool,
    /// Skip approvals, freezes, rollouts and contracts. This opens an alert
    #[arg(
        long,
        value_name = "REASON",
        value_parser = NonEmptyStringValueParser::new(),
        conflicts_with_all = ["proposal", "not_after", "replaces"],
        help_heading = HEADING
    )]
    pub emergency: Option<String>,
    /// Make the change in spite of this hazard, which its refusal has named; repeatable
    #[arg(long, value_name = "HAZARD", value_delimiter = ',')]
    pub allow: Vec<String>,
    /// Whether the server seals the values that look like passwords. The `--seal` of a command sets it.
    #[arg(skip)]
    pub seals_suspects: bool,
    #[arg(skip)]
    pub rollout: RolloutTerms,
    /// False for a command that builds these options itself. It has no `--emergency`, and its change takes no turn.
    #[arg(skip = true)]
    pub is_parsed: bool,
}

/// The options of a change to documents: those of `T`, and those of rollouts. `--wait` needs no proposal here.
#[derive(Clone, Debug)]
pub struct WithRollout<T>(T);

impl<T> Deref for WithRollout<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> DerefMut for WithRollout<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}

impl AsMut<ReviewArgs> for ChangeArgs {
    fn as_mut(&mut self) -> &mut ReviewArgs {
        &mut self.review
    }
}

impl AsMut<Self> for ReviewArgs {
    fn as_mut(&mut self) -> &mut Self {
        self
    }
}

impl<T: FromArgMatches + AsMut<ReviewArgs>> FromArgMatches for WithRollout<T> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut args = T::from_arg_matches(matches)?;
        let invalid = |reason| clap::Error::raw(ErrorKind::MissingRequiredArgument, format!("{reason}\n"));
        args.as_mut().rollout = StagingArgs::from_arg_matches(matches)?.terms(None).map_err(invalid)?;
        Ok(Self(args))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl<T: Args + AsMut<ReviewArgs>> Args for WithRollout<T> {
    fn augment_args(command: Command) -> Command {
        let command = T::augment_args(command).mut_arg("wait", |wait| {
            wait.requires(Resettable::<Id>::Reset)
                .conflicts_with(Resettable::<Id>::Reset)
                .help("Wait for the approvals, the rollout, its guard and the instances that read the change")
        });
        StagingArgs::augment_args(command).mut_group("proposal", |group| group.args(StagingArgs::PROPOSING))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl ReviewArgs {
    /// Whether the change becomes a change request.
    pub fn proposes(&self) -> bool {
        self.only_proposes() || self.rollout.implies_proposal
    }

    /// Whether the user has asked for a change request. Otherwise one starts as soon as it may.
    pub fn only_proposes(&self) -> bool {
        self.propose || self.at.is_some()
    }

    /// The options for a schema or an environment that changes along with documents.
    pub fn without_plan(&self) -> Self {
        let rollout =
            RolloutTerms { plan: None, options: None, waive: Vec::new(), for_seconds: None, ..self.rollout };
        Self { rollout, ..self.clone() }
    }

    /// Whether the change is made after the rolling and queued changes of its keys, and so builds on them.
    pub fn takes_queue(&self) -> bool {
        self.is_parsed && self.start().is_some() && !self.rollout.fails_at_lock
    }

    /// The parameter `apply`, which says when the server starts the change; `None` if it is not to wait for a turn.
    fn start(&self) -> Option<&'static str> {
        match (self.proposes(), self.wait) {
            _ if self.emergency.is_some() || self.at.is_some() => None,
            (true, true) => Some("when_ready"),
            _ => (self.is_parsed && !self.propose).then_some("if_ready"),
        }
    }

    /// How long the change may wait for a lock, or for a place among the rollouts.
    pub fn start_timeout(&self) -> Duration {
        self.rollout.wait_timeout.unwrap_or(if self.wait {
            START_TIMEOUT_ASKED
        } else {
            START_TIMEOUT_UNASKED
        })
    }

    /// The sentence that follows the announcement of a wait, with its leading space.
    pub fn emergency_offer(&self) -> &'static str {
        if self.is_parsed { " If it cannot wait, use --emergency REASON." } else { "" }
    }

    /// Adds only the hazards that the user allows.
    pub fn attach_allowed<Response>(&self, call: Call<Response>) -> Call<Response> {
        call.query_if("allow", (!self.allow.is_empty()).then(|| self.allow.join(",")))
    }

    /// Adds the options to a change or to its dry run.
    pub fn attach<Response>(&self, call: Call<Response>) -> Call<Response> {
        let call = call.query_if("for_seconds", self.rollout.for_seconds).query_if("apply", self.start());
        let call = self.attach_allowed(call).query_if("seal", self.seals_suspects.then_some(true));
        if let Some(reason) = &self.emergency {
            return call.emergency(reason);
        }
        if !self.proposes() {
            let waits = if self.rollout.fails_at_lock { Some(false) } else { self.wait.then_some(true) };
            return call.query_if("queue", waits.filter(|_| self.is_parsed));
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
        if let Some(plan) = &self.rollout.plan {
            options = options.plan(plan.clone());
        }
        call.as_proposal(&self.rollout.waive.iter().fold(options, ProposalOptions::waive))
    }
}
