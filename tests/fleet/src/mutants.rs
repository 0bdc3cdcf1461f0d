//! Shows that the simulation finds each fault that can be planted in the rules.

use crate::fixed::RARE_WORK_SEEDS;
use crate::routes::{
    CONTROL_CASES, FIRST_CONTROL_SEED, FIRST_ROUTE_SEED, FIRST_SERVICE_SEED, RouteCase, SERVICE_CASES,
};
use crate::scenario::{Disturbance, HarmKind, SECOND, Scenario};
use crate::summary::SeedRun;
use crate::workload::WorkDisturbanceKind;
use crate::world::Recording;
use crate::{run, scenario_of};
use rollout_rules::RolloutFault;

/// Tries up to `count` seeds for each fault with one of these names, or for all. Returns whether each was found.
pub fn find(count: usize, names: &[String]) -> bool {
    let is_named = |fault: &&RolloutFault| names.is_empty() || names.contains(&format!("{fault:?}"));
    let faults: Vec<_> = RolloutFault::ALL.iter().filter(is_named).collect();
    if faults.len() < names.len() {
        println!("A name is unknown or repeated. The faults are {:?}.", RolloutFault::ALL);
        return false;
    }

    let fails = |run: &SeedRun| run.has_violation() || run.is_false_alarm();
    let mut are_all_found = true;
    for fault in faults {
        let mut planted =
            seeds_for(*fault).take(count).map(|seed| run(seed, Some(*fault), Recording::Nothing));
        if let Some(found) = planted
            .find(|faulty| fails(faulty) && !fails(&run(faulty.scenario.seed, None, Recording::Nothing)))
        {
            let first = found.result.violations.keys().next();
            let how = first.map_or("a harmless change is stopped".to_owned(), |kind| format!("{kind:?}"));
            println!("{fault:?}: found by seed {}: {how}", found.scenario.seed);
        } else {
            println!("{fault:?}: NOT FOUND in {count} seeds");
            are_all_found = false;
        }
    }
    are_all_found
}

/// Some faults matter only in rare scenarios, so the search skips the others.
fn seeds_for(fault: RolloutFault) -> Box<dyn Iterator<Item = u64>> {
    let rare = RARE_WORK_SEEDS.iter().copied();
    let likely = (0..FIRST_ROUTE_SEED).filter(move |seed| can_show(&scenario_of(*seed), fault));

    if let Some(case) = route_case_of(fault) {
        let has_case = move |seed: &u64| scenario_of(*seed).routes.is_some_and(|routes| routes.case == case);
        let first = if CONTROL_CASES.contains(&case) {
            FIRST_CONTROL_SEED
        } else if SERVICE_CASES.contains(&case) {
            FIRST_SERVICE_SEED
        } else {
            FIRST_ROUTE_SEED
        };
        Box::new((first..u64::MAX).filter(has_case))
    } else {
        match fault {
            RolloutFault::UnheardRestartReplaced => Box::new(rare),
            // The search is slow. It finds a successor when a change of the rules has made the rare seed useless.
            RolloutFault::PooledPastForgotten => Box::new(rare.chain(likely)),
            _ => Box::new(likely),
        }
    }
}

fn route_case_of(fault: RolloutFault) -> Option<RouteCase> {
    Some(match fault {
        RolloutFault::FailedRouteIgnored | RolloutFault::WeakEvidenceIgnored | RolloutFault::RouteUnnamed => {
            RouteCase::DeadRoute
        }
        RolloutFault::RefusedRouteIgnored => RouteCase::RefusedRoute,
        RolloutFault::VariantsIgnored => RouteCase::FailedVariant,
        RolloutFault::NoControl => RouteCase::SharedRouteOutage,
        RolloutFault::EarlierRunCounted => RouteCase::BrokenBefore,
        RolloutFault::IgnoredRouteJudged => RouteCase::RemovedRoute,
        RolloutFault::OutageBlamed => RouteCase::DependencyOutage,
        RolloutFault::OwnCrashesCounted => RouteCase::OwnCrashes,
        RolloutFault::ControlNeverDecides => RouteCase::Throttling,
        RolloutFault::BurstsCounted => RouteCase::RetryBurst,
        RolloutFault::ScannerCounted => RouteCase::ScannedPod,
        RolloutFault::SlowRouteIgnored => RouteCase::SlowRoute,
        RolloutFault::LogsIgnored => RouteCase::LoggedErrors,
        RolloutFault::StoppedJobIgnored => RouteCase::StoppedJob,
        RolloutFault::NoSwitchBack => RouteCase::OneBrokenPod,
        RolloutFault::ReturnedTroubleIgnored => RouteCase::Overload,
        RolloutFault::UnstagedChangeIgnored => RouteCase::UnstagedChange,
        _ => return None,
    })
}

fn can_show(scenario: &Scenario, fault: RolloutFault) -> bool {
    let harm = scenario.harm.map(|harm| harm.kind);
    let is_calm_with = |kind| scenario.disturbances.is_empty() && harm == kind;
    let is_harmless_with = |kind| harm.is_none() && scenario.is_disturbed_by(kind);
    let has_little_work = scenario.deployments[0].events_per_second == 0 && scenario.bake() < 60 * SECOND;
    match fault {
        RolloutFault::CpuIgnored => harm == Some(HarmKind::CpuSpin),
        RolloutFault::DurationIgnored => harm == Some(HarmKind::Slowdown),
        RolloutFault::TrafficIgnored => harm == Some(HarmKind::LostTraffic),
        RolloutFault::StableIgnored => harm.is_none(),
        RolloutFault::NoWarmUp => is_harmless_with(WorkDisturbanceKind::ColdCache),
        RolloutFault::RepairUnnoticed => is_harmless_with(WorkDisturbanceKind::Outage),
        RolloutFault::NoWaitForWork => is_calm_with(None) && has_little_work,
        RolloutFault::IdleCohortKept => {
            is_calm_with(None) && scenario.is_disturbed_by(WorkDisturbanceKind::BlueToGreen)
        }
        RolloutFault::SingleCrashUndoes => {
            scenario.harm.is_none()
                && scenario.plan.guard_seconds.is_some()
                && scenario.has(Disturbance::SpotLosses)
        }
        RolloutFault::ExitsUnbounded => is_calm_with(Some(HarmKind::PoliteExit)),
        RolloutFault::SharedFailureIgnored => is_calm_with(Some(HarmKind::SharedErrors)),
        RolloutFault::PooledPastForgotten => may_share_errors_with_company(scenario),
        _ => true,
    }
}

/// Whether a single instance may get company that shares its errors, with only signals to show them. Measures would
/// show them without the pool, because each instance has its own history of work.
fn may_share_errors_with_company(scenario: &Scenario) -> bool {
    let Some(harm) = scenario.harm.filter(|harm| harm.kind == HarmKind::SharedErrors && !harm.is_in_guard)
    else {
        return false;
    };
    let gets_company = scenario.has(Disturbance::ScaleOut) || scenario.has(Disturbance::DeployNewNames);

    gets_company
        && scenario.deployments.iter().enumerate().any(|(at, deployment)| {
            let is_harmed = harm.target.is_none_or(|target| target == at);
            let has_only_signals = deployment.work.is_none() && deployment.events_per_second >= 20;
            deployment.size == 1 && is_harmed && has_only_signals
        })
}
