//! What keeps a client from working, apart from its connection. Each fault is logged once, and stays in the status
//! until it is over.

use super::lock::locked;
use super::options::InstanceOptions;
use parking_lot::Mutex;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

#[derive(Debug)]
pub(super) struct ClientFaults {
    options: InstanceOptions,
    closed: OnceLock<&'static str>,
    has_warned_of_work: AtomicBool,
    /// By the name of the task.
    tasks: Mutex<BTreeMap<&'static str, String>>,
    cache: Mutex<Option<String>>,
}

impl ClientFaults {
    pub(super) fn new(options: InstanceOptions) -> Self {
        Self {
            options,
            closed: OnceLock::new(),
            has_warned_of_work: AtomicBool::new(false),
            tasks: Mutex::default(),
            cache: Mutex::default(),
        }
    }

    /// Records the end of the client. Only the first call counts.
    pub(super) fn note_closed(&self, text: &'static str) {
        if self.closed.set(text).is_ok() {
            self.options.inform(text);
        }
    }

    /// Warns of the first request or job after the end.
    pub(super) fn note_work(&self) {
        if let Some(text) = self.closed.get()
            && !self.has_warned_of_work.swap(true, Ordering::Relaxed)
        {
            self.options.notify(&format!("the application goes on working without changes: {text}"));
        }
    }

    /// Records how a step of a task has ended, and returns its value.
    pub(super) fn note_step<T>(&self, task: &'static str, result: Result<T, String>) -> Option<T> {
        if let Err(cause) = &result {
            let text = format!("the task that {task} has {cause}");
            let earlier = locked(&self.tasks).insert(task, text.clone());
            if earlier.as_ref() != Some(&text) {
                self.options.notify_error(&text);
            }
        } else {
            locked(&self.tasks).remove(task);
        }
        result.ok()
    }

    /// Records how a write of the cache has ended.
    pub(super) fn note_cache(&self, result: Result<(), String>) {
        let error = result.err().map(|cause| format!("cannot write the cache {cause}"));
        let earlier = std::mem::replace(&mut *locked(&self.cache), error.clone());
        if let Some(text) = error.filter(|_| earlier.is_none()) {
            self.options.notify(&text);
        }
    }

    pub(super) fn connection_error(&self) -> Option<String> {
        let closed = self.closed.get().map(|text| (*text).to_owned());
        closed.or_else(|| locked(&self.tasks).values().next().cloned())
    }

    pub(super) fn cache_error(&self) -> Option<String> {
        locked(&self.cache).clone()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::Arc;

    #[test]
    fn a_fault_is_logged_once_and_shown_until_it_is_over() {
        let log = Arc::new(Mutex::new(Vec::new()));
        let lines = log.clone();
        let faults = ClientFaults::new(InstanceOptions::new("web").on_notice(move |text| {
            locked(&lines).push(text.to_owned());
            panic!("a hook that panics");
        }));

        for _ in 0..2 {
            faults.note_step::<()>("reports", Err("panicked: why".to_owned()));
            faults.note_cache(Err("file: full".to_owned()));
            faults.note_work();
        }
        let texts = ["the task that reports has panicked: why", "cannot write the cache file: full"];
        assert_eq!(*locked(&log), texts);
        assert_eq!([faults.connection_error(), faults.cache_error()], texts.map(|text| Some(text.into())));

        faults.note_step("reports", Ok(()));
        faults.note_cache(Ok(()));
        assert_eq!([faults.connection_error(), faults.cache_error()], [None, None]);

        for _ in 0..2 {
            faults.note_closed("closed");
            faults.note_work();
        }
        assert_eq!(locked(&log)[2..], ["closed", "the application goes on working without changes: closed"]);
    }
}
