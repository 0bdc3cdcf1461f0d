//! Group commit. At most one flush runs at a time. Records appended meanwhile wait for the next flush. The flush thread
//! starts the next flush when it reports the result of the previous one. raft-log's own timer-based batching is
//! disabled.
//!
//! A waiter is completed only by a flush that was started after its records were written. A failed flush is never
//! retried: the kernel may have dropped the unwritten pages, and a second `fdatasync` could succeed without them.

use std::io;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::{Arc, Weak};

use openraft::storage::IOFlushed;
use raft_log::api::raft_log_writer::RaftLogWriter as _;
use tokio::sync::{Notify, oneshot};
use tokio::time::Instant;

use super::{LOG_UNFLUSHED_BYTES_MAX, LogHandle, OnFatal, OpenLog};
use crate::observe::{AppendSize, Observer, TracedStep};
use crate::type_config::TypeConfig;

/// An appended entry whose trace is exported.
pub(super) struct TracedEntry {
    pub(super) trace_parent: String,
    pub(super) appended: Instant,
}

/// The receiver of a flush result.
pub(super) enum FlushWaiter {
    /// An append, with its traced entries.
    Append(IOFlushed<TypeConfig>, Vec<TracedEntry>),
    /// A vote or a truncation.
    Saved(oneshot::Sender<io::Result<()>>),
}

impl FlushWaiter {
    /// Reports the result, and returns the traced entries.
    fn complete(self, result: io::Result<()>) -> Vec<TracedEntry> {
        match self {
            Self::Append(callback, traced) => {
                callback.io_completed(result);
                traced
            }
            Self::Saved(done) => {
                // The receiver is gone while the node shuts down.
                drop(done.send(result));
                Vec::new()
            }
        }
    }
}

/// What the next flush will cover. Protected by the log's lock.
#[derive(Default)]
pub(super) struct FlushQueue {
    waiters: Vec<FlushWaiter>,
    appended: AppendSize,
    /// Whether a flush was requested since the last one started. A purge requests one without a waiter.
    wanted: bool,
    running: bool,
}

impl FlushQueue {
    /// Requests a flush of the written records. Starts the flush immediately unless another flush is running.
    pub(super) fn request(
        inner: &mut OpenLog,
        shared: &Arc<LogHandle>,
        waiter: Option<FlushWaiter>,
        appended: AppendSize,
    ) -> io::Result<()> {
        inner.queue.waiters.extend(waiter);
        inner.queue.appended.entries += appended.entries;
        inner.queue.appended.bytes += appended.bytes;
        inner.queue.wanted = true;

        // The running flush may not include these records, so the waiter stays queued for the next.
        if inner.queue.running {
            return Ok(());
        }
        Self::start(inner, &shared.gate, Arc::downgrade(shared))
    }

    fn start(inner: &mut OpenLog, gate: &Arc<Gate>, shared: Weak<LogHandle>) -> io::Result<()> {
        inner.queue.running = true;
        inner.queue.wanted = false;
        let done = FlushCompletion {
            waiters: std::mem::take(&mut inner.queue.waiters),
            appended: std::mem::take(&mut inner.queue.appended),
            reported: false,
            began: Instant::now(),
            gate: gate.clone(),
            shared,
        };
        // `true` requests the `fdatasync`. The flush thread calls `done` after it.
        inner.log.flush(true, Some(done))
    }
}

/// Reports the result of one flush, on the flush thread.
pub(super) struct FlushCompletion {
    waiters: Vec<FlushWaiter>,
    appended: AppendSize,
    reported: bool,
    began: Instant,
    gate: Arc<Gate>,
    shared: Weak<LogHandle>,
}

impl FlushCompletion {
    /// Starts the next flush if one is requested.
    fn next(&self) {
        let Some(shared) = self.shared.upgrade() else {
            return;
        };

        let mut inner = shared.write();
        inner.queue.running = false;
        let started = if inner.queue.wanted {
            FlushQueue::start(&mut inner, &self.gate, self.shared.clone())
        } else {
            Ok(())
        };
        drop(inner);
        if let Err(cause) = started {
            self.gate.fail(&cause);
        }

        // Dropping the last reference closes the log, which joins this thread. So drop it on another thread.
        if let Some(last) = Arc::into_inner(shared) {
            std::thread::spawn(move || drop(last));
        }
    }

    fn complete(&mut self, result: &io::Result<()>) {
        self.reported = true;
        // The gate fails first, so that no append that `release` wakes can write after the failure.
        if let Err(cause) = result {
            self.gate.fail(cause);
        }
        self.gate.release(self.appended.bytes);

        let mut traced = Vec::new();
        for waiter in self.waiters.drain(..) {
            traced.extend(waiter.complete(match result {
                Ok(()) => Ok(()),
                Err(cause) => Err(io::Error::new(cause.kind(), cause.to_string())),
            }));
        }
        for entry in traced {
            self.trace(&entry);
        }
    }

    fn trace(&self, entry: &TracedEntry) {
        for (name, since) in [("append", entry.appended), ("flush", self.began)] {
            let step = TracedStep { name, took: since.elapsed(), entries: self.appended.entries };
            self.gate.observer.traced(&entry.trace_parent, step);
        }
    }
}

impl raft_log::Callback for FlushCompletion {
    fn send(mut self, result: io::Result<()>) {
        // `next` uses the log, so call it before reporting the result: a waiter may close the log immediately.
        if result.is_ok() {
            self.gate.observer.log_flushed(self.appended, self.began.elapsed().as_secs_f64());
            self.next();
        }
        self.complete(&result);
    }
}

impl Drop for FlushCompletion {
    // The flush thread stops at its first error. From then on, flush requests are dropped, possibly by a caller that
    // holds the log's lock. So this `drop` must not take that lock.
    fn drop(&mut self) {
        if !self.reported {
            self.complete(&Err(io::Error::other("the log's flush thread has stopped")));
        }
    }
}

/// Limits the unflushed bytes and remembers the first failure.
pub(super) struct Gate {
    unflushed: AtomicUsize,
    room: Notify,
    failed: AtomicBool,
    on_fatal: OnFatal,
    observer: Arc<dyn Observer>,
}

impl Gate {
    pub(super) fn new(on_fatal: OnFatal, observer: Arc<dyn Observer>) -> Self {
        let unflushed = AtomicUsize::new(0);
        let failed = AtomicBool::new(false);
        Self { unflushed, room: Notify::new(), failed, on_fatal, observer }
    }

    /// Fails after any write failure, because the content of the file is then unknown.
    pub(super) fn check(&self) -> io::Result<()> {
        if self.failed.load(Ordering::Acquire) {
            Err(io::Error::other("an earlier write to the raft log failed"))
        } else {
            Ok(())
        }
    }

    /// Waits until there is room for further appends.
    pub(super) async fn room(&self) {
        loop {
            // Created before the check, so that a flush that ends in between still wakes this task.
            let freed = self.room.notified();
            if self.unflushed.load(Ordering::Acquire) < LOG_UNFLUSHED_BYTES_MAX
                || self.failed.load(Ordering::Acquire)
            {
                return;
            }
            freed.await;
        }
    }

    pub(super) fn add(&self, bytes: usize) {
        self.unflushed.fetch_add(bytes, Ordering::AcqRel);
        self.observer.log_appended(bytes);
    }

    fn release(&self, bytes: usize) {
        self.unflushed.fetch_sub(bytes, Ordering::AcqRel);
        self.room.notify_waiters();
    }

    /// Fails all further writes and notifies the process, once.
    pub(super) fn fail(&self, cause: &io::Error) {
        if !self.failed.swap(true, Ordering::AcqRel) {
            (self.on_fatal)(io::Error::new(cause.kind(), format!("the raft log cannot be written: {cause}")));
        }
        self.room.notify_waiters();
    }
}
