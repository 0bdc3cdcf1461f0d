//! Calls a function of the application that may fail, panic or hang. It never runs twice at once.

use super::values::AnyValue;
use crate::instance::lock::locked;
use crate::panics::caught;
use parking_lot::Mutex;
use std::sync::Arc;
use std::time::Duration;
use tokio::runtime::Handle;
use tokio::sync::oneshot;
use tokio::time::{Instant, timeout_at};

/// The time for all callbacks of one change.
pub(super) const CALLBACKS_TIMEOUT: Duration = Duration::from_secs(10);
pub(super) const STILL_RUNNING: &str = "a callback has not returned within 10 s";

type CallbackFunction = Box<dyn Fn(&AnyValue) -> Result<(), String> + Send + Sync>;

pub(super) struct ChangeCallback {
    /// The index of its binding.
    pub(super) binding: usize,
    function: CallbackFunction,
    activity: Mutex<CallbackActivity>,
}

#[derive(Default)]
struct CallbackActivity {
    is_running: bool,
    /// The value that it gets when it returns.
    owed: Option<AnyValue>,
}

impl ChangeCallback {
    pub(super) fn new(binding: usize, function: CallbackFunction) -> Arc<Self> {
        Arc::new(Self { binding, function, activity: Mutex::default() })
    }

    pub(super) fn is_running(&self) -> bool {
        locked(&self.activity).is_running
    }

    /// If an earlier call hangs, this fails, and the function gets the value when it returns.
    pub(super) async fn call(self: Arc<Self>, value: AnyValue, deadline: Instant) -> Result<(), String> {
        let result = timeout_at(deadline, self.start(value)?).await;
        result.ok().and_then(Result::ok).ok_or(STILL_RUNNING)?
    }

    fn start(self: &Arc<Self>, value: AnyValue) -> Result<oneshot::Receiver<Result<(), String>>, String> {
        let mut activity = locked(&self.activity);
        activity.owed = Some(value);
        if activity.is_running {
            return Err(STILL_RUNNING.to_owned());
        }
        let (sender, receiver) = oneshot::channel();
        let callback = self.clone();
        let runtime = Handle::current();
        // A runtime would wait at its end for a call of `spawn_blocking` that hangs.
        let thread = std::thread::Builder::new().name("guardian-change".to_owned()).spawn(move || {
            let _context = runtime.enter();
            let mut result = Ok(());
            while let Some(value) = callback.next_value() {
                result = caught(|| (callback.function)(&value));
            }
            // After the deadline, nobody waits for the result.
            drop(sender.send(result));
        });
        activity.is_running = thread.is_ok();
        thread.map(|_| receiver).map_err(|error| format!("a callback cannot be started: {error}"))
    }

    fn next_value(&self) -> Option<AnyValue> {
        let mut activity = locked(&self.activity);
        activity.is_running = activity.owed.is_some();
        activity.owed.take()
    }
}
