//! Follows a request from its arrival to the end of its response, and then counts its result.

use super::SIGNAL;
use super::head::{CallEnd, CountedHead};
use crate::instance::evaluations::CallEvaluations;
use crate::instance::routes::FAILED;
use crate::instance::signals::{InstanceSignals, WorkTimer};
use crate::instance::work::WorkOutcome;
use http::{HeaderMap, StatusCode};
use std::time::Duration;

/// Counts its result when it is dropped. A panic is a failure.
#[derive(Debug)]
pub(super) struct CountedRequest {
    pub(super) signals: InstanceSignals,
    pub(super) head: CountedHead,
    pub(super) evaluations: CallEvaluations,
    /// What it counts as if it is dropped now.
    pub(super) end: CallEnd,
    /// Whether a response has started that may still be cut off. Until then, its timer counts in the signal.
    pub(super) has_started: bool,
    /// `None` once the handler has returned.
    timer: Option<WorkTimer>,
    /// The time until the handler returned. A probe has none.
    took: Option<Duration>,
}

impl CountedRequest {
    pub(super) fn new(signals: InstanceSignals, head: CountedHead, timer: WorkTimer) -> Self {
        let evaluations = CallEvaluations::new(signals.routes());
        Self {
            signals,
            head,
            evaluations,
            end: CallEnd::NoResult,
            has_started: false,
            timer: Some(timer),
            took: None,
        }
    }

    pub(super) fn end_work(&mut self, outcome: WorkOutcome) {
        if let Some(timer) = self.timer.take() {
            self.took = timer.end(outcome);
        }
    }

    /// Takes the head of the response, and returns what it means for the work.
    pub(super) fn respond(&mut self, status: StatusCode, headers: &HeaderMap) -> WorkOutcome {
        let status = status.as_u16();
        let grpc_end = CallEnd::of_grpc(headers).filter(|_| status == 200);
        let start = grpc_end.unwrap_or(CallEnd::Status(status));
        let outcome = match start {
            CallEnd::NoResult => WorkOutcome::Abandoned,
            CallEnd::Status(status) => WorkOutcome::of_status(status),
        };

        let awaits_trailers = self.head.is_grpc && status == 200 && grpc_end.is_none();
        self.end =
            if awaits_trailers || self.head.is_upgraded_by(status) { CallEnd::NoResult } else { start };
        self.has_started = !matches!(outcome, WorkOutcome::Failed | WorkOutcome::Abandoned);
        outcome
    }

    /// Takes an error in place of a response.
    pub(super) fn fail(&mut self) -> WorkOutcome {
        self.end = CallEnd::Status(FAILED);
        WorkOutcome::Failed
    }
}

impl Drop for CountedRequest {
    fn drop(&mut self) {
        if self.has_started {
            let is_cut_off = self.end.is_failure();
            if is_cut_off || !self.head.is_probe {
                self.signals.observe(SIGNAL, !is_cut_off);
            }
            if is_cut_off && !self.head.is_probe {
                self.signals.work().cut_off();
            }
        } else if std::thread::panicking() || (self.timer.is_some() && self.head.has_missed_deadline()) {
            // tonic enforces a deadline outside this layer, by dropping the handler.
            let failed = self.fail();
            self.end_work(failed);
        }

        if let CallEnd::Status(status) = self.end {
            self.evaluations.record(self.signals.routes(), self.head.target(status), status, self.took);
        }
    }
}
