//! Changes to many configs that the server selects: rollbacks, promotions and bindings. They take one transaction, or
//! several on request.

use crate::change::ReviewArgs;
use crate::change_call::ChangeCall;
use crate::invocation::Invocation;
use crate::output::{counted, note};
use clap::Args;
use guardian_client::api::{
    Code, DryRunAnswer, ImpactBody, PromotionAnswer, ReadersBody, SecretPlaceBody, TransactionAnswer,
};
use guardian_client::{Call, Error};
use guardian_toolkit::failure::{Failure, Result};
use std::cmp::Reverse;

/// A limit above this many bytes is that of a transaction, not of a document.
const DOCUMENT_BYTES_MAX: u64 = 1024 * 1024;

/// The option of a change that may exceed one transaction.
#[derive(Args, Clone, Copy, Debug)]
pub struct BatchArgs {
    /// Use several transactions if the change is too large for one. It is then not atomic
    #[arg(long)]
    pub batches: bool,
}

/// The dry run of a whole change.
#[derive(Debug)]
pub struct BatchPlan {
    /// The results and effects of all transactions, and the revision of the first.
    pub answer: DryRunAnswer<TransactionAnswer>,
    pub transactions: usize,
    /// What the transactions reach together.
    pub impact: Option<ImpactBody>,
    /// The secrets that a promotion does not copy.
    pub secrets_left_out: Vec<SecretPlaceBody>,
}

impl BatchPlan {
    pub fn print(&self, invocation: &Invocation) -> Result {
        invocation.out.dry_run(&self.answer.dry_run, self.impact.as_ref())
    }
}

/// Adds the impact of one more change to that of the earlier ones.
pub fn add_impact(total: &mut Option<ImpactBody>, next: Option<ImpactBody>) {
    let Some(next) = next else { return };
    let Some(total) = total else {
        *total = Some(next);
        return;
    };
    let allows_automatic = |impact: &ImpactBody| {
        impact.automatic || impact.policies.iter().all(|policy| policy.min_plan.is_none())
    };
    total.automatic =
        (total.automatic || next.automatic) && allows_automatic(total) && allows_automatic(&next);
    total.approvals_needed = total.approvals_needed.max(next.approvals_needed);
    if let Some(next) = next.readers {
        add_readers(&mut total.readers, next);
    }
    total.warnings.extend(next.warnings);
    total.warning_details.extend(next.warning_details);
    total.environments.extend(next.environments);
    total.environments.sort_unstable();
    total.environments.dedup();
    total.policies.extend(next.policies);
    // Exceptions make the demands of one policy differ between transactions. The strictest one stays.
    total.policies.sort_by_key(|policy| {
        (policy.environment.clone(), Reverse(policy.approvals_required), policy.min_plan.is_none())
    });
    total.policies.dedup_by(|a, b| a.environment == b.environment);
}

/// An instance may read several transactions, so the numbers are those of the one with the most readers.
fn add_readers(total: &mut Option<ReadersBody>, mut next: ReadersBody) {
    if let Some(earlier) = total.take() {
        next.contracts.splice(..0, earlier.contracts);
        next.untested.splice(..0, earlier.untested);
        next.at_start.splice(..0, earlier.at_start);
        next.only_at_start &= earlier.only_at_start;
        for (all, more) in [
            (&mut next.dialects, earlier.dialects),
            (&mut next.without_secret_permission, earlier.without_secret_permission),
        ] {
            all.extend(more);
            all.sort_unstable();
            all.dedup();
        }
        next.silent_watchers = next.silent_watchers.max(earlier.silent_watchers);
        if earlier.instances > next.instances {
            next.instances = earlier.instances;
            next.stages = earlier.stages;
            next.detection = earlier.detection;
        }
    }
    *total = Some(next);
}

/// A sentence on the number of transactions.
pub fn count_text(transactions: usize) -> String {
    let remark = if transactions > 1 { "; readers will see the states between them" } else { "" };
    format!("The configs change in {}{remark}.", counted(&transactions, "transaction"))
}

impl BatchArgs {
    /// Makes a dry run of each transaction. With `--batches`, says how many there are.
    pub async fn plan(self, call: &Call<TransactionAnswer>, review: &ReviewArgs) -> Result<BatchPlan> {
        if self.batches && review.proposes() {
            let failure = Failure::usage("a change request is one transaction, so it cannot have --batches");
            return Err(failure.advise("propose the change in parts, with --prefix"));
        }

        let dry_run = async |after| Box::pin(ChangeCall::from(self.batch(call, after)).preview(review)).await;
        let first = dry_run(None).await.map_err(advised)?;
        let mut answer = first.json::<DryRunAnswer<TransactionAnswer>>()?;
        let mut impact = first.impact()?;
        let mut secrets_left_out = first.json::<PromotionAnswer>()?.secrets_left_out;
        let mut transactions = usize::from(!answer.body.results.is_empty());

        if self.batches && transactions > 0 {
            loop {
                let response = dry_run(last_key(&answer.body)).await?;
                let next: DryRunAnswer<TransactionAnswer> = response.json()?;
                secrets_left_out.extend(response.json::<PromotionAnswer>()?.secrets_left_out);
                if next.body.results.is_empty() {
                    break;
                }
                transactions += 1;
                add_impact(&mut impact, response.impact()?);
                answer.body.results.extend(next.body.results);
                answer.dry_run.effects.extend(next.dry_run.effects);
                answer.dry_run.unbound.extend(next.dry_run.unbound);
            }
            note(&count_text(transactions));
        }

        secrets_left_out.sort_by(|a, b| (&a.key, &a.pointer).cmp(&(&b.key, &b.pointer)));
        secrets_left_out.dedup();
        Ok(BatchPlan { answer, transactions, impact, secrets_left_out })
    }

    /// Makes the change. Returns the results of all transactions, and the revision of the last. `planned` is the number
    /// of transactions, if the call has a precondition that fixes it. Returns `None` if the change was proposed.
    pub async fn commit(
        self,
        invocation: &Invocation,
        call: &Call<TransactionAnswer>,
        review: &ReviewArgs,
        planned: Option<usize>,
    ) -> Result<Option<TransactionAnswer>> {
        let Some(first) = invocation.submit(self.batch(call, None), review, advised).await? else {
            return Ok(None);
        };
        let mut all: TransactionAnswer = first.json()?;
        let mut done = 1;
        while self.batches && !all.results.is_empty() && planned != Some(done) {
            let sent = invocation.submit(self.batch(call, last_key(&all)), review, Failure::from).await;
            let sent = sent.map_err(|failure| {
                let configs = counted(&all.results.len(), "config");
                failure.detail(format!("already changed: {configs} in {}", counted(&done, "transaction")))
            })?;
            let Some(next) = sent else { return Ok(None) };
            let next: TransactionAnswer = next.json()?;
            if next.results.is_empty() {
                break;
            }
            all.revision = next.revision;
            done += 1;
            all.results.extend(next.results);
        }
        Ok(Some(all))
    }

    fn batch(self, call: &Call<TransactionAnswer>, after: Option<String>) -> Call {
        call.another().untyped().query_if("batch", self.batches.then_some(true)).query_if("after_key", after)
    }
}

fn last_key(answer: &TransactionAnswer) -> Option<String> {
    answer.results.last().map(|last| last.key.clone())
}

/// The failure, with advice if the change is too large for a transaction.
fn advised(error: Error) -> Failure {
    let limit_bytes = error.problem().and_then(|problem| problem.limit_bytes);
    let failure = Failure::from(error);
    let is_too_large = failure.code == Some(Code::DocumentTooLarge) && limit_bytes > Some(DOCUMENT_BYTES_MAX);
    if is_too_large || failure.code == Some(Code::TooManyChanges) {
        return failure
            .advise("select fewer configs with --prefix, or allow several transactions with --batches");
    }
    failure
}
