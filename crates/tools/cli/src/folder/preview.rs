//! `guardian plan`: prints the changes that `guardian apply` would make.

use super::layout::FolderLayout;
use super::manifest::Manifest;
use super::plan::{ComparisonArgs, Plan};
use super::report::{AnnotationArgs, FileFault, PlanComment};
use super::secrets::FOLDER_ADVICE;
use crate::invocation::Invocation;
use crate::output::Format;
use clap::Args;
use guardian_client::ProjectClient;
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::with_notes;
use std::path::PathBuf;

/// `guardian plan`.
#[derive(Args, Debug)]
pub struct PlanArgs {
    /// Folder with guardian.yaml
    #[arg(short, long, value_name = "DIR", default_value = ".")]
    folder: PathBuf,
    #[command(flatten)]
    comparison: ComparisonArgs,
    /// Check the changes in spite of this hazard, which their refusal has named; repeatable
    #[arg(long, value_name = "HAZARD", value_delimiter = ',')]
    allow: Vec<String>,
    /// Exit with 8 if there are differences, also in configs that were changed outside the folder
    #[arg(long)]
    exit_code: bool,
    #[command(flatten)]
    annotations: AnnotationArgs,
}

/// Runs the command. A plan that fails still has its comment and its reports.
pub async fn plan(invocation: &Invocation, args: PlanArgs) -> Result {
    let is_markdown = invocation.out.format() == Some(Format::Markdown);
    let (compared, notes) = with_notes(Box::pin(compare(invocation, &args))).await;
    let mut comment = PlanComment { notes, ..PlanComment::default() };

    let checked = async {
        let (project, plan) = compared?;
        if is_markdown {
            plan.describe(project.name(), &mut comment);
        } else {
            plan.print(invocation)?;
        }

        let ((), warnings) =
            with_notes(async { plan.report_secrets(invocation, &project, FOLDER_ADVICE) }).await;
        let (checked, demands) = with_notes(Box::pin(plan.check(&project))).await;
        comment.notes.splice(..0, demands.into_iter().chain(warnings));
        checked?;

        if args.exit_code && (!plan.is_empty() || plan.left_alone() > 0) {
            Err(Failure::silent(exit::DIFFERENT))
        } else {
            Ok(())
        }
    }
    .await;

    let failure = checked.as_ref().err().filter(|failure| !failure.is_silent());
    let reported = failure.filter(|_| is_markdown || args.annotations.is_wanted());
    let faults = reported.map_or_default(|failure| FileFault::behind(failure, &args.folder));
    let written = args.annotations.write(&faults);
    let printed = if is_markdown { invocation.out.text(&comment.markdown(&faults)) } else { Ok(()) };

    // The failure of the plan matters more than a failure to report it.
    if failure.is_some() { checked } else { written.and(checked).and(printed) }
}

async fn compare(invocation: &Invocation, args: &PlanArgs) -> Result<(ProjectClient, Plan)> {
    let manifest = Manifest::require(&args.folder)?;
    let project = manifest.project(&invocation.target)?;
    let layout = FolderLayout::scan(&args.folder, &manifest)?;
    layout.note_skipped();
    let mut plan = Plan::make(&project, &layout, &manifest, args.comparison, &args.allow).await?;
    plan.outdated.announce();
    plan.find_secrets(&project, true).await?;
    plan.add_pins(&project).await;
    Ok((project, plan))
}
