//! A stand-in for openraft's crate `openraft-rt` 0.10.2, which Guardian's builds cannot download (ADR 0001).
//!
//! It declares the traits through which openraft reaches its async runtime, with the few combinators that are built on
//! them. It knows nothing of Raft or Guardian. openraft's own `openraft-rt-tokio` implements the traits. All names are
//! openraft's; only those that it uses are here. `scripts/openraft-tests` runs openraft's unit tests on this crate.

mod cancel;
pub mod instant;
pub mod mpsc;
pub mod mutex;
pub mod oneshot;
mod runtime;
mod select;
pub mod watch;

pub use cancel::CancelHandle;
pub use instant::Instant;
pub use mpsc::{Mpsc, MpscReceiver, MpscSender, MpscWeakSender, SendError, TryRecvError};
pub use mutex::Mutex;
pub use oneshot::{Oneshot, OneshotSender};
pub use runtime::AsyncRuntime;
pub use select::{Select2, Select3, Select4};
pub use watch::{RecvError, Watch, WatchReceiver, WatchSender};

use std::pin::Pin;

/// `Send`, under the name that openraft uses because it also supports single-threaded runtimes.
pub trait OptionalSend: Send {}
impl<T: ?Sized + Send> OptionalSend for T {}

/// `Sync`, likewise.
pub trait OptionalSync: Sync {}
impl<T: ?Sized + Sync> OptionalSync for T {}

type Pinned<T> = Pin<Box<T>>;

pub type BoxAny = Box<dyn std::any::Any + Send>;
pub type BoxFuture<'a, Output = ()> = Pinned<dyn Future<Output = Output> + Send + 'a>;
pub type BoxStream<'a, Item> = Pinned<dyn futures_util::Stream<Item = Item> + Send + 'a>;
pub type BoxIterator<'a, Item> = Box<dyn Iterator<Item = Item> + Send + 'a>;
pub type BoxOnce<'a, Input, Output = ()> = Box<dyn FnOnce(&Input) -> Output + Send + 'a>;
pub type BoxAsyncOnceMut<'a, Input, Output = ()> =
    Box<dyn for<'i> FnOnce(&'i mut Input) -> BoxFuture<'i, Output> + Send + 'a>;
pub type BoxMaybeAsyncOnceMut<'a, Input, Output = ()> =
    Box<dyn for<'i> FnOnce(&'i mut Input) -> Option<BoxFuture<'i, Output>> + Send + 'a>;

/// openraft re-exports this module.
pub mod testing {
    /// Only the name of openraft's test suite for runtimes. It has no values and no methods.
    #[derive(Debug)]
    pub enum Suite {}
}
