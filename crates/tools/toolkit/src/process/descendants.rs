//! The descendants of this process, as `/proc` shows them. A process group is not enough to find them, because a
//! process can leave its group.

use rustix::process::Signal;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;

/// A process. It may have exited without being reaped.
#[derive(Clone, Copy, Debug)]
pub struct Descendant {
    pub id: i32,
    pub parent: i32,
    pub is_stopped: bool,
    /// Whether the process has a handler for INT.
    pub handles_interrupt: bool,
}

/// The descendants, parents first, without the processes in `except` and their descendants. Empty without `/proc`.
pub fn descendants(except: &BTreeSet<i32>) -> Vec<Descendant> {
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
    let (mut found, mut parents) = (Vec::new(), vec![(own.ids[0], own.ids[level])]);
    while let Some((outer, parent)) = parents.pop() {
        for child in children.remove(&outer).unwrap_or_default() {
            let Some(&id) = child.ids.get(level).filter(|id| !except.contains(id)) else { continue };
            let handles_interrupt = has(child.handled, Signal::INT);
            found.push(Descendant { id, parent, is_stopped: child.is_stopped, handles_interrupt });
            parents.push((child.ids[0], id));
        }
    }
    found
}

/// Whether this process ignores a signal, as it does with HUP under `nohup`.
pub fn is_ignored(signal: Signal) -> bool {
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
