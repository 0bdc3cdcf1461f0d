//! The runtime as a whole: tasks, time, channels, and ways to combine futures.

use crate::select::{Race2, Race3, Race4};
use crate::{
    CancelHandle, Instant, Mpsc, MpscReceiver as _, Mutex, Oneshot, OptionalSend, Select2, Select3, Select4,
    TryRecvError, Watch,
};
use futures_util::FutureExt as _;
use std::fmt::{Debug, Display};
use std::io;
use std::time::Duration;

/// Threads of the runtime that [`AsyncRuntime::run`] starts. Only tests call it.
const TEST_THREADS: usize = 4;

/// An async runtime. The provided methods assume Tokio.
pub trait AsyncRuntime: Debug + 'static {
    type Mpsc: Mpsc;
    type Oneshot: Oneshot;
    type Watch: Watch;
    type Mutex<T: OptionalSend + 'static>: Mutex<T>;

    type ThreadLocalRng: rand::Rng;
    fn thread_rng() -> Self::ThreadLocalRng;

    fn new(threads: usize) -> Self;
    fn block_on<F: Future<Output = T>, T>(&mut self, future: F) -> T;
    fn run<F: Future<Output = T>, T>(future: F) -> T
    where
        Self: Sized,
    {
        Self::new(TEST_THREADS).block_on(future)
    }

    type JoinError: Debug + Display + Send;
    type JoinHandle<T: OptionalSend + 'static>: Future<Output = Result<T, Self::JoinError>> + Send + Unpin;
    fn spawn<F>(task: F) -> Self::JoinHandle<F::Output>
    where
        F: Future<Output: OptionalSend + 'static> + OptionalSend + 'static;
    fn is_panic(error: &Self::JoinError) -> bool;
    fn spawn_blocking<F, T>(work: F) -> impl Future<Output = io::Result<T>> + Send
    where
        F: FnOnce() -> T + Send + 'static,
        T: Send + 'static,
    {
        tokio::task::spawn_blocking(work).map(|joined| joined.map_err(io::Error::other))
    }

    type Instant: Instant;
    type Sleep: Future<Output = ()> + Send;
    fn sleep(duration: Duration) -> Self::Sleep;
    fn sleep_until(deadline: Self::Instant) -> Self::Sleep;

    type TimeoutError: Debug + Display + Send;
    type Timeout<T, F: Future<Output = T> + OptionalSend>: Future<Output = Result<T, Self::TimeoutError>>
        + Send;
    fn timeout<T, F: Future<Output = T> + OptionalSend>(limit: Duration, future: F) -> Self::Timeout<T, F>;
    fn timeout_at<T, F>(deadline: Self::Instant, future: F) -> Self::Timeout<T, F>
    where
        F: Future<Output = T> + OptionalSend;

    /// The next message; `Empty` if there is none by `deadline`.
    fn mpsc_recv_deadline<T: OptionalSend>(
        receiver: &mut <Self::Mpsc as Mpsc>::Receiver<T>,
        deadline: Self::Instant,
    ) -> impl Future<Output = Result<T, TryRecvError>> + Send {
        async move {
            // A timer would round a past deadline up to its next millisecond, and delay every write.
            if deadline <= Self::Instant::now() {
                return receiver.try_recv();
            }
            let received = Self::timeout_at(deadline, receiver.recv()).await;
            received.map_err(|_| TryRecvError::Empty)?.ok_or(TryRecvError::Disconnected)
        }
    }

    fn select2<A, B>(a: A, b: B) -> impl Future<Output = Select2<A::Output, B::Output>> + Send
    where
        A: Future + Send,
        B: Future + Send,
    {
        Race2 { a, b }
    }

    fn select3<A, B, C>(
        a: A,
        b: B,
        c: C,
    ) -> impl Future<Output = Select3<A::Output, B::Output, C::Output>> + Send
    where
        A: Future + Send,
        B: Future + Send,
        C: Future + Send,
    {
        Race3 { a, b, c }
    }

    fn select4<A, B, C, D>(
        a: A,
        b: B,
        c: C,
        d: D,
    ) -> impl Future<Output = Select4<A::Output, B::Output, C::Output, D::Output>> + Send
    where
        A: Future + Send,
        B: Future + Send,
        C: Future + Send,
        D: Future + Send,
    {
        Race4 { a, b, c, d }
    }

    /// The output of `work`, or `None` once `signal` is ready. The signal wins if both are ready.
    fn cancellable_by<Work, Signal>(
        work: Work,
        signal: Signal,
    ) -> impl Future<Output = Option<Work::Output>> + Send
    where
        Work: Future + Send,
        Signal: Future + Send,
    {
        Race2 { a: signal, b: work }.map(|winner| match winner {
            Select2::First(_) => None,
            Select2::Second(output) => Some(output),
        })
    }

    /// Like [`Self::cancellable_by`], with a handle as the signal.
    fn cancellable<Work: Future + Send>(
        work: Work,
    ) -> (CancelHandle<Self>, impl Future<Output = Option<Work::Output>> + Send) {
        let (handle, signal) = Self::Oneshot::channel();
        (CancelHandle(Some(handle)), Self::cancellable_by(work, signal))
    }
}
