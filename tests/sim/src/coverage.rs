//! The runs of CI, which must reach every situation, so that no check passes for lack of material. The drills of each
//! run bring about the rare situations, so the seeds need no choosing when a change of the product shifts the runs.

use crate::many::{self, SECONDS};
use crate::sums::Sums;
use clap::Args;
use std::process::ExitCode;

/// At least two, because odd and even seeds have different bad changes.
const SEEDS: u64 = 3;
/// The duration of faults for the seed that runs twice. A source of chance makes its traces differ long before that.
const REPEATED_SECONDS: u64 = 10;

#[derive(Args, Debug)]
pub struct CoverArgs {
    /// Number of concurrent runs.
    #[arg(long, default_value_t = 2)]
    jobs: usize,
}

pub fn cover(args: &CoverArgs) -> anyhow::Result<ExitCode> {
    let mut sums = Sums::default();
    sums.add(&many::repeat(1, REPEATED_SECONDS)?);
    many::run_all(2..=SEEDS, args.jobs, SECONDS, |ended| sums.add(ended))?;

    sums.conclude(true)
}
