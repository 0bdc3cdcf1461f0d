//! Processes as `/proc` shows them.

use super::Descendant;
use rustix::process::{Signal, getpid, set_child_subreaper};
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// Makes this process the parent of all orphans of its commands.
pub(super) fn adopt_orphans() {
    // Best effort: if this fails, orphans are reparented to PID 1.
    let _ = set_child_subreaper(Some(getpid()));
}

pub(super) fn descendants(except: &BTreeSet<i32>) -> Vec<Descendant> {
    let Some(own) = ProcessStatus::read("self") else { return Vec::new() };
    let mut children: BTreeMap<i32, Vec<ProcessStatus>> = BTreeMap::new();
    for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
        let name = entry.file_name();
        let name = name.to_str().filter(|name| name.parse::<i32>().is_ok());
        if let Some(status) = name.and_then(ProcessStatus::read) {
            children.entry(status.parent).or_default().push(status);
        }
    }

    // `/proc` may belong to an outer PID namespace. Signals need the ids in the namespace of this process.
    let level = own.ids.len() - 1;
    let mut found = Vec::new();
    let mut parents = vec![(own.ids[0], own.ids[level])];
    while let Some((outer, parent)) = parents.pop() {
        for child in children.remove(&outer).unwrap_or_default() {
            let Some(&id) = child.ids.get(level).filter(|id| !except.contains(id)) else { continue };
            let handles_interrupt = Some(has(child.handled, Signal::INT));
            found.push(Descendant { id, parent, is_stopped: child.is_stopped, handles_interrupt });
            parents.push((child.ids[0], id));
        }
    }
    found
}

/// Whether this process ignores a signal, as it does with HUP under `nohup`.
pub(crate) fn is_ignored(signal: Signal) -> bool {
    ProcessStatus::read("self").is_some_and(|own| has(own.ignored, signal))
}

fn has(mask: u128, signal: Signal) -> bool {
    (mask >> (signal.as_raw() - 1)) & 1 == 1
}

/// The fields of `/proc/ID/status` that are needed here; see `proc_pid_status(5)`.
struct ProcessStatus {
    /// The id in each PID namespace, starting with the namespace of `/proc`. Never empty.
    ids: Vec<i32>,
    parent: i32,
    is_stopped: bool,
    ignored: u128,
    handled: u128,
}

impl ProcessStatus {
    fn read(name: &str) -> Option<Self> {
        // The name of a process need not be UTF-8.
        let bytes = fs::read(format!("/proc/{name}/status")).ok()?;
        let text = String::from_utf8_lossy(&bytes);
        let field = |name| text.lines().find_map(|line| line.strip_prefix(name)).map(str::trim);
        let mask = |name| field(name).and_then(|mask| u128::from_str_radix(mask, 16).ok()).unwrap_or(0);
        let ids = field("NSpid:").or_else(|| field("Pid:"))?.split_whitespace();
        let ids: Vec<i32> = ids.filter_map(|id| id.parse().ok()).collect();
        Some(Self {
            ids: Some(ids).filter(|ids| !ids.is_empty())?,
            parent: field("PPid:")?.parse().ok()?,
            is_stopped: field("State:")?.starts_with('T'),
            ignored: mask("SigIgn:"),
            handled: mask("SigCgt:"),
        })
    }
}
