//! Processes as `ps` shows them. Orphans become children of the system, so they are recognized by other means.

use super::Descendant;
use crate::ps;
use std::collections::{BTreeMap, BTreeSet};

/// What marks a process as a descendant after its parent has exited.
#[derive(Debug, Default)]
pub(super) struct KnownProcesses {
    /// The members of the last listing. The start time tells a process from a later one with the same id.
    started: BTreeMap<i32, String>,
    /// The process group of the command.
    group: Option<i32>,
}

impl KnownProcesses {
    pub(super) fn include_group(&mut self, group: i32) {
        self.group = Some(group);
    }

    pub(super) fn members(&mut self, except: &BTreeSet<i32>) -> Vec<Descendant> {
        let Some(output) = ps::run(&["-A"], &["pid", "ppid", "pgid", "stat", "lstart"]) else {
            return Vec::new();
        };
        let mut table = parse_table(&output.text);
        table.remove(&output.id);
        self.members_in(&table, std::process::id().cast_signed(), except)
    }

    fn members_in(&mut self, table: &ProcessTable, own: i32, except: &BTreeSet<i32>) -> Vec<Descendant> {
        let Some(own) = table.get(&own) else { return Vec::new() };
        // The id of an empty group may be reused.
        self.group = self.group.filter(|group| table.values().any(|process| process.group == *group));

        let mut members = Vec::new();
        // Only its parent can end a zombie, so nobody should wait for that of another process.
        for process in table.values().filter(|process| !process.is_zombie || process.parent == own.id) {
            let line = ancestry(table, process);
            let is_member =
                line.iter().any(|elder| elder.parent == own.id || self.is_orphan(elder, own, table));
            if is_member && !line.iter().any(|elder| except.contains(&elder.id)) {
                members.push(process);
            }
        }
        members.sort_by_cached_key(|process| ancestry(table, process).len());

        self.started = members.iter().map(|process| (process.id, process.started.clone())).collect();
        members.into_iter().map(ListedProcess::descendant).collect()
    }

    fn is_orphan(&self, process: &ListedProcess, own: &ListedProcess, table: &ProcessTable) -> bool {
        if self.started.get(&process.id) == Some(&process.started) {
            return true;
        }
        if self.group != Some(process.group) {
            return false;
        }
        if process.group != own.group {
            return true;
        }

        // The group is a job of a shell. The other commands of a pipeline have the same parent as this process.
        let has_parent_in_group = table.get(&process.parent).is_some_and(|parent| parent.group == own.group);
        own.group == own.id && process.parent != own.parent && !has_parent_in_group
    }
}

type ProcessTable = BTreeMap<i32, ListedProcess>;

struct ListedProcess {
    id: i32,
    parent: i32,
    group: i32,
    is_stopped: bool,
    is_zombie: bool,
    started: String,
}

impl ListedProcess {
    fn parse(line: &str) -> Option<Self> {
        let mut fields = line.split_whitespace();
        let id = fields.next()?.parse().ok()?;
        let parent = fields.next()?.parse().ok()?;
        let group = fields.next()?.parse().ok()?;
        let state = fields.next()?;
        let started = fields.collect::<Vec<_>>().join(" ");
        Some(Self {
            id,
            parent,
            group,
            is_stopped: state.starts_with('T'),
            is_zombie: state.starts_with('Z'),
            started,
        })
    }

    fn descendant(&self) -> Descendant {
        Descendant { id: self.id, parent: self.parent, is_stopped: self.is_stopped, handles_interrupt: None }
    }
}

fn parse_table(text: &str) -> ProcessTable {
    text.lines().filter_map(ListedProcess::parse).map(|process| (process.id, process)).collect()
}

/// The process and its ancestors. A listing is not atomic, so it may contain a circle.
fn ancestry<'a>(table: &'a ProcessTable, process: &'a ListedProcess) -> Vec<&'a ListedProcess> {
    let parent = |child: &&ListedProcess| table.get(&child.parent).filter(|parent| parent.id != child.id);
    std::iter::successors(Some(process), parent).take(table.len()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The id of the supervisor in all listings. Their columns are id, parent, group, state and start.
    const OWN: i32 = 20;
    const SYSTEM: &str = "0 0 0 Ss early\n1 0 1 Ss early\n10 1 10 Ss early";

    fn check(known: &mut KnownProcesses, listing: &str, except: &[i32], expected: &[i32]) {
        let table = parse_table(&format!("{SYSTEM}\n{}", listing.replace(", ", "\n")));
        let members = known.members_in(&table, OWN, &except.iter().copied().collect());
        assert_eq!(members.iter().map(|member| member.id).collect::<Vec<_>>(), expected, "{listing}");
    }

    fn in_group(group: i32) -> KnownProcesses {
        KnownProcesses { group: Some(group), ..KnownProcesses::default() }
    }

    #[test]
    fn descendants_are_listed_after_their_parents() {
        let listing = "20 10 20 S a, 50 20 50 S a, 30 50 30 S a, 31 30 30 Z a, 40 10 40 S a, 60 20 60 Z a";
        check(&mut KnownProcesses::default(), listing, &[], &[50, 60, 30]);
        check(&mut KnownProcesses::default(), listing, &[50], &[60]);
    }

    #[test]
    fn an_orphan_is_remembered_until_its_id_is_reused() {
        let mut known = KnownProcesses::default();
        check(&mut known, "20 10 20 S a, 30 20 30 S a, 31 30 31 S a", &[], &[30, 31]);
        check(&mut known, "20 10 20 S a, 31 1 31 S a, 32 31 31 S b", &[], &[31, 32]);
        check(&mut known, "20 10 20 S a, 31 1 31 S later", &[], &[]);
    }

    #[test]
    fn the_group_of_the_command_counts_until_it_is_empty() {
        let mut known = in_group(30);
        check(&mut known, "20 1 20 S a, 31 1 30 S a, 32 1 32 S a", &[], &[31]);
        check(&mut known, "20 1 20 S a", &[], &[]);
        check(&mut known, "20 1 20 S a, 30 1 30 S later", &[], &[]);
    }

    #[test]
    fn a_shared_group_yields_no_process_of_another_program() {
        // 21 and its child 22 are the rest of a pipeline.
        check(&mut in_group(20), "20 10 20 S+ a, 21 10 20 S+ a, 22 21 20 S+ a, 31 1 20 S+ a", &[], &[31]);
        // The script 15 leads the group, and may have started 31.
        check(&mut in_group(15), "15 10 15 S+ a, 20 15 15 S+ a, 31 1 15 S+ a", &[], &[]);
    }

    #[test]
    fn a_line_is_parsed() {
        let process =
            ListedProcess::parse("  501     1   499 T+   Fri Jan  1 15:04:05 2027    ").expect("a line");
        assert_eq!([process.id, process.parent, process.group], [501, 1, 499]);
        assert!(process.is_stopped);
        assert_eq!(process.started, "Fri Jan 1 15:04:05 2027");
    }
}
