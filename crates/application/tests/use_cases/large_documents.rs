//! Work on large documents is announced, so that it can move to a blocking thread.

use crate::world::*;
use application::ports::BlockingThreads;
use application::{Error, Patch, PatchConfig, RequestContext, Step, Transact};
use async_trait::async_trait;
use domain::{BindingChange, ChangeKind, Message, Precondition};
use std::sync::{Arc, Mutex};

const LARGE: usize = 100_000;

/// Records the announced work, in units of [`LARGE`].
#[derive(Debug, Default)]
struct FakeThreads(Mutex<Vec<usize>>);

#[async_trait]
impl BlockingThreads for FakeThreads {
    async fn enter(&self, bytes: usize) -> Result<bool, Error> {
        self.0.lock().expect("not poisoned").push(bytes / LARGE);
        Ok(bytes >= LARGE)
    }
}

impl FakeThreads {
    fn for_admin(world: &World) -> (Arc<Self>, RequestContext) {
        let threads = Arc::new(Self::default());
        (threads.clone(), RequestContext { threads: Some(threads), ..world.test.admin.clone() })
    }

    fn take(&self) -> Vec<usize> {
        std::mem::take(&mut self.0.lock().expect("not poisoned"))
    }
}

fn large(fill: &str) -> String {
    format!(r#"{{"n":0,"text":"{}"}}"#, fill.repeat(LARGE))
}

#[tokio::test]
async fn the_documents_of_a_large_command_are_hashed_in_one_turn() {
    let world = World::new().await;
    let ((threads, ctx), app) = (FakeThreads::for_admin(&world), &world.test.application);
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
    assert_eq!(threads.take(), [2]);

    let dry_run = RequestContext { dry_run: true, ..ctx };
    for key in ["a", "b"] {
        let same = app.configs.put(&dry_run, put(key, &large(key))).await.expect("accepted").item;
        assert!(same.unchanged);
        assert_eq!(same.document.item.digest, content(&large(key)).digest());
        assert_eq!(threads.take(), [1]);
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
    assert_eq!(threads.take(), [1, 1, 1], "16 operations, 4 operations, the digest");
}
