//! What the next report of an instance says.

use super::body;
use super::condition::InstanceCondition;
use super::cpu::CpuClock;
use super::lock::locked;
use super::options::InstanceOptions;
use super::signals::InstanceSignals;
use super::status::InstanceStatus;
use super::usage::KeyUsage;
use super::used_keys::{UsedKeys, today};
use super::work::milliseconds;
use crate::watch::{ReportAllowance, Selection};
use guardian_api::{InstanceReportBody, MeasuresBody, RoutesBody};
use parking_lot::{Mutex, MutexGuard};
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use tokio::time::Instant;
use uuid::Uuid;

/// What the sender is asked to send.
#[derive(Clone, Debug, Default)]
pub(super) struct ReportOrder {
    /// Grows with each change that must be sent.
    pub(super) number: u64,
    /// The number of the last change that must be sent at once.
    pub(super) urgent_number: u64,
    /// The time within which the later changes must be sent.
    pub(super) within: Duration,
    pub(super) allowance: ReportAllowance,
    pub(super) status: Option<InstanceStatus>,
    /// The revision of the last status that rejected no key.
    pub(super) complete_revision: u64,
    pub(super) condition: InstanceCondition,
    pub(super) usage: Arc<KeyUsage>,
    pub(super) end: Option<InstanceEnd>,
}

#[derive(Clone, Debug, Eq, PartialEq)]
pub(super) enum InstanceEnd {
    Goodbye,
    /// A last report has this reason.
    Crash(String),
    /// Nothing more is sent.
    Silence,
}

/// The parts of a report that are read when it is sent.
#[derive(Debug)]
pub(super) struct ReportContent {
    /// The parts that never change.
    pub(super) fixed: InstanceReportBody,
    pub(super) signals: InstanceSignals,
    pub(super) cpu: Mutex<Option<CpuClock>>,
    /// Why binds have failed, by key. They are rejected until the next routine report, because an application that lives
    /// so long does not need the key.
    pub(super) failed_binds: Mutex<BTreeMap<String, String>>,
    used: Mutex<UsedKeys>,
    began: Instant,
}

pub(super) struct PreparedReport {
    pub(super) body: InstanceReportBody,
    /// The sum of its counters of work and signals.
    pub(super) events: u64,
}

impl ReportContent {
    pub(super) fn new(options: &InstanceOptions, selection: &Selection) -> Self {
        let mut fixed = InstanceReportBody::new(Uuid::now_v7().to_string(), 0);
        fixed.labels.clone_from(&options.labels);
        fixed.consumers = options.consumers.iter().cloned().collect();
        if !selection.prefixes.iter().any(String::is_empty) {
            fixed.keys.clone_from(&selection.keys);
            fixed.prefixes.clone_from(&selection.prefixes);
        }
        let mut used = UsedKeys::default();
        used.is_known = options.names_keys;
        Self {
            used: Mutex::new(used),
            fixed,
            signals: InstanceSignals::new(options.clone()),
            cpu: Mutex::default(),
            failed_binds: Mutex::default(),
            began: Instant::now(),
        }
    }

    pub(super) fn prepare(&self, order: &ReportOrder) -> PreparedReport {
        let mut status = order.status.clone().unwrap_or_default();
        status.rejected.extend(locked(&self.failed_binds).clone());
        let mut report = body::describe(&self.fixed, &status, &order.condition);

        let cpu = locked(&self.cpu).as_mut().and_then(CpuClock::read);
        let mut reading = self.signals.read();
        let events = reading.events();
        let uptime = self.began.elapsed();
        reading.add_logs(uptime);
        let mut counters = MeasuresBody::new(milliseconds(uptime));
        counters.cpu_ms = cpu.map(milliseconds);
        counters.work = reading.work;

        report.signals = reading.signals;
        report.routes = self.routes(counters.work.is_some());
        report.measures = Some(counters);
        let usage = self.signals.flag_use().amended(&order.usage);
        body::add_usage(&mut report, &status, &usage, order.complete_revision);
        self.used_keys().describe(&mut report, order.end.is_some());

        if let Some(InstanceEnd::Crash(reason)) = &order.end {
            report.stopping = false;
            report.crash = Some(body::one_line(reason));
        }
        PreparedReport { body: report, events }
    }

    /// The used keys, with the evaluations so far.
    pub(super) fn used_keys(&self) -> MutexGuard<'_, UsedKeys> {
        let mut used = locked(&self.used);
        used.refresh(today(), self.signals.flag_use().take_evaluated());
        used
    }

    /// Whether the next report has a route that may be broken, or that a node has asked for.
    pub(super) fn lists_routes(&self) -> bool {
        self.routes(false).is_some_and(|routes| !routes.items.is_empty())
    }

    /// A successor has the routes of its predecessor before it counts any work itself.
    fn routes(&self, counts_work: bool) -> Option<RoutesBody> {
        self.signals
            .routes()
            .with(|table, now| (counts_work || table.has_counted()).then(|| table.report(now)))
    }
}
