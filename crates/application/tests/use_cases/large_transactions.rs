//! Changes to more configs than a small transaction has: their limits, and batches beyond them.

use crate::world::*;
use application::{
    BindConfigs, CommitMode, Error, KeyFilter, Portion, Promote, RequestContext, RestoreEnvironment, Step,
    Transact, TransactionResult, WriteOutcome,
};
use domain::{Binding, BindingChange, ChangeKind, Command, DeletionRequest, Message, Precondition, Revision};
use std::collections::BTreeSet;
use std::ops::Range;

/// Writes the configs with these numbers to `default`.
fn puts(numbers: Range<usize>, text: &str) -> Transact {
    let put = |number| Step::Put {
        id: config(&format!("k{number:04}")),
        content: content(text),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Any,
        kind: ChangeKind::Update,
    };
    Transact { steps: numbers.map(put).collect(), message: Message::default() }
}

impl World {
    async fn fill(&self, numbers: Range<usize>, text: &str) -> Result<Revision, Error> {
        Ok(self
            .test
            .application
            .transactions
            .transact(&self.test.admin, puts(numbers, text))
            .await
            .and_then(WriteOutcome::changed)?
            .revision)
    }

    /// Binds the configs of `default`, promotes them to `prod`, or rolls them back to `start`.
    async fn change_many(
        &self,
        kind: &str,
        start: Revision,
        portion: Portion,
    ) -> Result<TransactionResult, Error> {
        let transactions = &self.test.application.transactions;
        let admin = &self.test.admin;
        let filter = KeyFilter::prefix("k");
        let message = Message::default();
        let changed = match kind {
            "bind" => {
                let binding = Some(Binding { schema: schema("s").name, pinned: None });
                let environment = environment("default");
                transactions.bind(admin, BindConfigs { environment, filter, binding, portion, message }).await
            }
            "promote" => {
                let request = Promote {
                    from: environment("default"),
                    to: environment("prod"),
                    filter,
                    // With this, a repeated promotion would change the same configs again.
                    since: Some(start),
                    strategy: None,
                    exclude: BTreeSet::new(),
                    keep: std::collections::BTreeMap::new(),
                    deletes: false,
                    expected: None,
                    portion,
                    message,
                };
                transactions.promote(admin, request).await
            }
            _ => transactions.restore(admin, RestoreEnvironment { portion, ..back_to(start) }).await,
        };
        Ok(changed?.changed()?.item)
    }

    /// With one config more than `max`, each kind of change is refused as a whole, and takes two batches.
    async fn check_limit(&self, max: usize) {
        self.create_schema("s", "{}").await.expect("created");
        let projects = &self.test.application.projects;
        let start = projects
            .create_environment(&self.test.admin, environment("prod"))
            .await
            .and_then(WriteOutcome::changed)
            .expect("new");
        self.fill(0..max, "1").await.expect("within the limit");
        self.fill(max..max + 1, "1").await.expect("within the limit");
        for kind in ["bind", "promote", "rollback"] {
            let refused = self.change_many(kind, start.revision, Portion::Whole).await.expect_err(kind);
            assert!(
                matches!(refused, Error::TooManyChanges { max: limit, .. } if limit == max),
                "{refused:?}"
            );
            let mut after = None;
            let before = self.test.node.state().revision();
            for size in [max, 1, 0] {
                let batch =
                    self.change_many(kind, start.revision, Portion::Batch { after }).await.expect(kind);
                assert_eq!(batch.results.len(), size, "{kind}");
                after = batch.results.last().map(|last| last.id.key.clone());
            }
            assert_eq!(self.test.node.state().revision(), before.next().next(), "{kind}");
        }
    }
}

#[tokio::test]
async fn a_transaction_has_2000_configs_and_more_take_batches() {
    let world = World::new().await;
    world.check_limit(2000).await;
    assert!(matches!(world.fill(0..2001, "1").await, Err(Error::Invalid { field: "operations", .. })));
}

#[tokio::test]
async fn large_documents_end_a_batch_and_are_left_out_of_a_dry_run() {
    let world = World::new().await;
    let large = format!("\"{}\"", "x".repeat(1024 * 1024 - 2));
    for number in 0..17 {
        world.fill(number..number + 1, &large).await.expect("accepted");
    }
    let transactions = &world.test.application.transactions;
    let dry_run = RequestContext { dry_run: true, ..world.test.admin.clone() };
    let tried = transactions
        .transact(&dry_run, puts(0..129, "1"))
        .await
        .and_then(WriteOutcome::changed)
        .expect("accepted");
    let CommitMode::DryRun(effects) = tried.mode else { panic!("not a dry run") };
    assert_eq!((effects.len(), effects.iter().filter(|effect| effect.before.is_some()).count()), (129, 16));

    let then = world.test.node.state().revision();
    world.fill(0..17, "1").await.expect("accepted");
    let batch = world.change_many("rollback", then, Portion::Batch { after: None }).await.expect("accepted");
    assert_eq!(batch.results.len(), 8);
}

#[tokio::test]
async fn a_write_between_the_check_and_the_commit_of_a_rollback_is_kept() {
    let world = World::new().await;
    let good = world.put("a", "1").await;
    let planned = world.put("a", "2").await;
    let hotfix =
        DeletionRequest { id: config("a"), expected: Precondition::Present, message: Message::default() };
    let hotfix = world.test.ports.env.proposal(&world.test.admin, Command::DeleteConfig(hotfix));
    world.test.node.inject_before_next_proposal(hotfix);
    let request = RestoreEnvironment { expected: Some(planned), ..back_to(good) };
    let refused = world.test.application.transactions.restore(&world.test.admin, request).await;
    assert!(matches!(refused, Err(Error::PlanOutdated { .. })), "{refused:?}");
}
