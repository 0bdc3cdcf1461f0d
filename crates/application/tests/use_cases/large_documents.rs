//! Work on large documents moves to a blocking thread.

use crate::layered::*;
use crate::world::*;
use application::ports::Consistency;
use application::{
    Application, BlockingThreads, CompareEnvironments, ConfigList, DetachedWork, Error, KeyFilter, Moment,
    OpenWatch, OptionalPorts, Patch, PatchConfig, Promote, PutConfig, RequestContext, Step, Transact,
    WatchPart, WriteOutcome,
};
use async_trait::async_trait;
use domain::{BindingChange, ChangeKind, LayerMode, Message, Precondition, Revision};
use futures::future::join_all;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

const LARGE: usize = 100_000;

/// Records the work that takes a turn, in units of [`LARGE`].
#[derive(Debug, Default)]
struct FakeThreads(Mutex<Vec<usize>>);

#[async_trait]
impl BlockingThreads for FakeThreads {
    async fn run(&self, work: DetachedWork) -> Result<(), Error> {
        tokio::time::sleep(Duration::from_millis(10)).await;
        let bytes = work();
        if bytes > 0 {
            self.0.lock().push(bytes / LARGE);
        }
        Ok(())
    }

    async fn pause(&self, time: Duration) {
        tokio::time::sleep(time).await;
    }
}

impl FakeThreads {
    fn for_admin(world: &World) -> (Arc<Self>, RequestContext) {
        let threads = Arc::new(Self::default());
        (threads.clone(), RequestContext { threads: Some(threads), ..world.test.admin.clone() })
    }

    fn take(&self) -> Vec<usize> {
        std::mem::take(&mut self.0.lock())
    }
}

fn large(fill: &str) -> String {
    format!(r#"{{"n":0,"text":"{}"}}"#, fill.repeat(LARGE))
}

#[tokio::test]
async fn the_documents_of_a_large_command_are_hashed_in_one_turn() {
    let world = World::new().await;
    let (threads, ctx) = FakeThreads::for_admin(&world);
    let app = &world.test.application;
    let put = |key, text: &str| put_request(key, text, BindingChange::Keep, Precondition::Any);
    app.configs.put(&ctx, put("small", "1")).await.expect("written");
    assert!(threads.take().is_empty());

    let step = |key: &str| Step::Put {
        id: config(key),
        content: content(&large(key)),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Absent,
        kind: ChangeKind::Update,
    };
    let both = Transact { steps: vec![step("a"), step("b")], message: Message::default() };
    app.transactions.transact(&ctx, both).await.expect("written");
    assert_eq!(threads.take(), [2, 2], "the digests, the warnings");

    let dry_run = RequestContext { dry_run: true, ..ctx };
    for key in ["a", "b"] {
        let same = app
            .configs
            .put(&dry_run, put(key, &large(key)))
            .await
            .and_then(WriteOutcome::changed)
            .expect("accepted")
            .item;
        assert!(same.unchanged);
        assert_eq!(same.document.item.digest, content(&large(key)).digest());
        assert_eq!(threads.take(), [1, 1], "the digest, the warnings");
    }
}

#[tokio::test]
async fn a_small_patch_of_a_large_document_takes_turns() {
    let world = World::new().await;
    world.put("a", &large("x")).await;
    let (threads, ctx) = FakeThreads::for_admin(&world);
    let operations = [r#"{"op":"replace","path":"/n","value":1}"#; 20].join(",");
    let patch = Patch::operations(&format!("[{operations}]")).expect("a patch");
    let request = PatchConfig { id: config("a"), patch, expected: at(1), message: Message::default() };
    world.test.application.configs.patch(&ctx, request).await.expect("patched");
    assert_eq!(threads.take(), [1, 1, 1, 1], "16 operations, 4 operations, the digest, the warnings");
}

/// `prod` merges a small layer into a large document. Returns the revision before that layer.
async fn large_base() -> (World, Revision) {
    let world = World::layered().await;
    let before = world.put("a", &large("x")).await;
    world.layer("prod", "a", LayerMode::Merge, r#"{"n":1}"#).await.expect("accepted");
    (world, before)
}

/// Opens a watch of `prod`, and reads it until it is idle.
async fn watch_prod(app: &Application, ctx: &RequestContext, after: Option<Revision>) {
    let environment = environment("prod");
    let filter = KeyFilter::prefix("");
    let open = OpenWatch { environment, filter, after, consistency: Consistency::Linearizable };
    let mut watch = app.watches.open(ctx, open).await.expect("permitted");
    while !matches!(watch.idle().await.expect("the watch continues"), WatchPart::Bookmark(_)) {}
}

/// Three concurrent reads on a node with an empty cache must merge the layers once, and in a turn.
async fn merges_once(what: &str, read: impl AsyncFn(&Application, &RequestContext, Revision)) {
    let (world, before) = large_base().await;
    let (threads, ctx) = FakeThreads::for_admin(&world);
    let app = Application::new(&world.test.ports, OptionalPorts::default());
    join_all((0..3).map(|_| read(&app, &ctx, before))).await;
    assert_eq!((threads.take(), app.configs.merge_lookups().1), (vec![1], 1), "{what}");
}

#[tokio::test(start_paused = true)]
async fn every_read_merges_large_layers_in_a_turn() {
    let id = &of("prod", "a");
    let prod = &environment("prod");
    merges_once("get", async |app, ctx, _| {
        app.configs.get(ctx, id, Moment::Now, FRESH).await.expect("exists");
    })
    .await;
    merges_once("get at a revision", async |app, ctx, before| {
        app.configs.get(ctx, id, Moment::Revision(before.next()), FRESH).await.expect("exists");
    })
    .await;
    merges_once("list", async |app, ctx, _| {
        let list = ConfigList { with_content: true, ..ConfigList::default() };
        app.configs.list(ctx, prod, &list, page(10, None, None), FRESH).await.expect("readable");
    })
    .await;
    merges_once("history", async |app, ctx, _| {
        app.configs.effective_history(ctx, id, page(10, None, None), FRESH).await.expect("readable");
    })
    .await;
    merges_once("compare", async |app, ctx, _| {
        let from = environment("default");
        let to = prod.clone();
        let filter = KeyFilter::prefix("");
        let both = CompareEnvironments { from, to, filter, own: false, moment: Moment::Now };
        app.configs.compare(ctx, &both, page(10, None, None), FRESH).await.expect("readable");
    })
    .await;
    merges_once("export", async |app, ctx, _| {
        let mut export = app.transfer.export_environment(ctx, prod, false, FRESH).await.expect("permitted");
        while export.next().await.expect("readable").is_some() {}
    })
    .await;
    merges_once("a watch's snapshot", async |app, ctx, _| watch_prod(app, ctx, None).await).await;
    merges_once("a watch's change", async |app, ctx, before| watch_prod(app, ctx, Some(before)).await).await;
}

#[tokio::test(start_paused = true)]
async fn small_changes_merge_large_layers_in_turns() {
    let (world, _) = large_base().await;
    let (threads, ctx) = FakeThreads::for_admin(&world);
    let app = &world.test.application;
    let put = put_request("a", r#"{"n":2}"#, BindingChange::Keep, Precondition::Any);
    let put = PutConfig { id: of("prod", "a"), mode: Some(LayerMode::Merge), ..put };
    app.configs.put(&ctx, put).await.expect("accepted");
    assert_eq!(threads.take(), [1, 1, 3], "the check, the response, the warnings in three environments");

    world.environment("plain", None, false).await.expect("created");
    let promotion = Promote {
        from: environment("default"),
        to: environment("plain"),
        filter: KeyFilter::prefix(""),
        since: None,
        strategy: None,
        exclude: BTreeSet::new(),
        keep: std::collections::BTreeMap::new(),
        deletes: false,
        portion: application::Portion::Whole,
        expected: None,
        message: Message::default(),
    };
    app.transactions.promote(&ctx, promotion).await.expect("accepted");
    assert_eq!(threads.take(), [1, 1, 1], "the merge, the digest, the warnings");
}

#[tokio::test]
async fn a_page_of_the_effective_history_has_a_bounded_cost() {
    let world = World::layered().await;
    world.put("a", &format!(r#"{{"text":"{}"}}"#, "x".repeat(9 * LARGE))).await;
    for number in 0..24 {
        world.layer("eu", "a", LayerMode::Merge, &format!(r#"{{"n":{number}}}"#)).await.expect("accepted");
    }
    let configs = &world.test.application.configs;
    let admin = &world.test.admin;
    let id = of("eu", "a");
    let first = configs.effective_history(admin, &id, page(100, None, None), FRESH).await.expect("readable");
    let rest =
        configs.effective_history(admin, &id, page(100, first.next, None), FRESH).await.expect("readable");
    assert_eq!((first.items.len(), rest.items.len(), rest.next), (19, 6, None));
}

#[tokio::test]
async fn effects_beyond_the_budget_of_diffs_say_so_and_small_ones_keep_theirs() {
    let world = World::new().await;
    let step = |number: usize| Step::Put {
        id: config(&format!("k{number}")),
        content: content(&format!("\"{}\"", "x".repeat(if number < 6 { 900_000 } else { 1 }))),
        mode: None,
        binding: BindingChange::Keep,
        expected: Precondition::Absent,
        kind: ChangeKind::Update,
    };
    let all = Transact { steps: (0..7).map(step).collect(), message: Message::default() };
    let dry_run = RequestContext { dry_run: true, ..world.test.admin.clone() };
    let tried = world.test.application.transactions.transact(&dry_run, all).await;
    let mode = tried.and_then(WriteOutcome::changed).expect("accepted").mode;
    let application::CommitMode::DryRun(effects) = mode else { panic!("not a dry run") };
    let too_large: Vec<bool> = effects.iter().map(|effect| effect.is_too_large).collect();
    assert_eq!(too_large, [false, false, false, false, false, true, false]);
    assert!(effects.iter().all(|effect| effect.difference.is_none() == effect.is_too_large));
}
