//! The oracle's groups and services, and its checks of their share and pace against what processes really run.

use crate::client::Process;
use crate::oracle::Violation;
use crate::scenario::{Deployment, Grouping, SECOND, START};
use crate::world::{Slot, World};

#[derive(Debug)]
pub struct Group {
    pub environment: &'static str,
    /// `None` for the pool of the groups of one.
    service: Option<usize>,
    keys: Vec<&'static str>,
    pub deployments: Vec<usize>,
    /// Its largest size since shortly before the rollout.
    pub size: u32,
}

impl Group {
    pub fn has(&self, deployment: usize) -> bool {
        self.deployments.contains(&deployment)
    }
}

impl World<'_> {
    /// The groups of a change; without one, the services, which have a pace over all changes.
    pub fn groups(&self, change: Option<usize>) -> Vec<Group> {
        let mut groups: Vec<Group> = Vec::new();
        for (at, deployment) in self.scenario.deployments.iter().enumerate() {
            let Deployment { environment, grouping, service, .. } = *deployment;
            let size = self.oracle.sizes[at];
            let keys = change.map_or_default(|change| self.scenario.changed_keys(change, deployment));
            if size == 0 || (change.is_some() && keys.is_empty()) {
                continue;
            }
            let service = (size > 1 && grouping != Grouping::KeyPerHost).then_some(service);
            let is_same = |group: &&mut Group| {
                group.environment == environment && group.service == service && group.keys == keys
            };
            if let Some(group) = groups.iter_mut().find(is_same) {
                group.deployments.push(at);
                group.size += size;
            } else {
                groups.push(Group { environment, service, keys, deployments: vec![at], size });
            }
        }
        groups
    }

    /// Without those that drain after TERM: they have left.
    pub fn processes(&self, group: &Group) -> impl Iterator<Item = (&Slot, &Process)> {
        let slots = self.slots.iter().filter(|slot| group.has(slot.deployment));
        slots.filter_map(|slot| Some((slot, slot.process.as_ref().filter(|process| !process.is_stopping)?)))
    }

    fn count(&self, group: &Group, counts: impl Fn(&Process) -> bool) -> u32 {
        self.processes(group).map(|(_, process)| u32::from(counts(process))).sum()
    }

    /// The longest time for which one process of the group has run a change.
    fn longest_run(&self, group: &Group, change: usize) -> u32 {
        let slots = self.slots.iter().filter(|slot| group.has(slot.deployment));
        let running = slots.filter_map(|slot| Some(self.now - slot.process.as_ref()?.changes[change].since?));
        running.chain(group.deployments.iter().map(|at| self.oracle.runs[*at][change])).max().unwrap_or(0)
    }

    pub fn check_limits(&mut self) {
        let mut sizes = vec![0; self.oracle.sizes.len()];
        for slot in self.slots.iter().filter(|slot| !slot.is_retired || slot.process.is_some()) {
            sizes[slot.deployment] += 1;
        }
        for (largest, size) in self.oracle.sizes.iter_mut().zip(sizes) {
            *largest = size.max(*largest);
        }
        for service in self.groups(None) {
            let away = self.count(&service, |process| process.is_taken_away);
            if away > self.scenario.pace(service.size) {
                let is_returning = self.oracle.rollouts.iter().any(|rollout| rollout.stopped_at.is_some());
                let kind = if is_returning { Violation::PaceOfReturn } else { Violation::Pace };
                self.violate(kind, format_args!("{away} are unavailable in {service:?}"));
            }
        }
        for change in 0..self.oracle.rollouts.len() {
            if self.oracle.rollouts[change].stages < self.scenario.plan.stages.len() {
                self.check_shares(change);
            }
        }
    }

    /// A pool keeps its cohort when a single instance gets company and leaves it, as after a scale-in.
    fn largest_size(&self, group: &Group, change: usize) -> u32 {
        let has_left = |(at, deployment): &(usize, &Deployment)| {
            deployment.size == 1
                && !group.has(*at)
                && deployment.environment == group.environment
                && self.scenario.changed_keys(change, deployment) == group.keys
        };
        let left = self
            .scenario
            .deployments
            .iter()
            .enumerate()
            .filter(has_left)
            .map(|(_, deployment)| deployment.size);
        group.size + if group.service.is_none() { left.sum() } else { 0 }
    }

    fn check_shares(&mut self, change: usize) {
        let stages = self.oracle.rollouts[change].stages;
        for group in self.groups(Some(change)) {
            let running = self.count(&group, |process| process.changes[change].since.is_some());
            if running > self.scenario.share(stages, group.environment, self.largest_size(&group, change)) {
                self.violate(Violation::Share, format_args!("{running} run #{} in {group:?}", change + 1));
            }
            let is_late = self.scenario.deployments[group.deployments[0]].is_late
                && self.oracle.rollouts[change].first_stage_at < self.oracle.late_since
                && self.scenario.share(1, group.environment, 1) > 0;
            if is_late && running > 1 && self.longest_run(&group, change) < self.required_run() {
                self.violate(Violation::LateGroupUnbaked, format_args!("{running} run it in {group:?}"));
            }
        }
    }

    /// When a stage passes, each group in its reach has had a process that ran the candidate for a whole bake. That
    /// excepts groups without a healthy process that the leader can know, and those that may have been in a pool.
    pub fn check_proof(&mut self, change: usize, stages: usize) {
        let groups = self.groups(Some(change));
        for group in &groups {
            let is_known = |(slot, process): &(&Slot, &Process)| {
                slot.ailment.is_none() && process.started + 20 * SECOND < self.now
            };
            let known = self.processes(group).filter(is_known).count();
            let is_due = known > usize::from(groups.len() > 1)
                && self.scenario.share(stages, group.environment, 1) > 0;
            let longest = self.longest_run(group, change);
            if is_due && longest < self.required_run() {
                self.violate(
                    Violation::Unproven,
                    format_args!("#{} ran {longest} ms in {group:?}", change + 1),
                );
            }
        }
    }

    /// The duration of the first rollout, over the sum of its bakes and of the restarts that its pace puts in a row.
    pub fn duration_ratio(&self) -> f64 {
        let scenario = self.scenario;
        let restarts = |stage: usize, group: &Group| {
            let share = |stages| scenario.share(stages, group.environment, group.size);
            let waves = (share(stage + 1) - share(stage)).div_ceil(scenario.pace(group.size));
            let deployments = group.deployments.iter().map(|at| &scenario.deployments[*at]);
            waves
                * deployments
                    .filter(|deployment| deployment.restarts)
                    .map(|deployment| deployment.startup)
                    .max()
                    .unwrap_or(0)
        };
        let groups = self.groups(Some(0));
        let least: u32 = (0..scenario.plan.stages.len())
            .map(|stage| {
                scenario.bake() + groups.iter().map(|group| restarts(stage, group)).max().unwrap_or(0)
            })
            .sum();
        f64::from(self.now - START) / f64::from(least)
    }
}
