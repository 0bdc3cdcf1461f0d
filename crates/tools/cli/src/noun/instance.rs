//! `guardian instance`: the processes that read an environment and report.

use crate::complete;
use crate::invocation::Invocation;
use crate::output::{
    INSTANCES_SHOWN_MAX, ListTable, ago, counted, inert, label_terms, named, note, span, tally,
};
use crate::readers::{crash_text, key_and_reason, list_instances};
use clap::{Args, Subcommand};
use guardian_client::api::{
    CandidateStateBody, Code, HealthStateBody, InstanceBody, InstanceListBody, MeasuresBody, NoBody,
    SilentReaderBody, operations,
};
use guardian_toolkit::failure::Result;
use std::collections::BTreeMap;

/// `guardian instance`.
#[derive(Debug, Subcommand)]
pub enum InstanceVerb {
    /// List the instances of the environment. With --key, show who runs which version of a config
    #[command(
        after_help = "Examples:\n  guardian instance list --state rejected --label zone=a\n  guardian instance list --key checkout.limits"
    )]
    List(ListArgs),
    /// Show an instance, with its health, and what it rejects and why
    #[command(visible_alias = "show", after_help = "Example: guardian instance get web-1")]
    Get(IdArg),
    /// Forget an instance that is gone. One that still runs appears again with its next report
    #[command(after_help = "Example: guardian instance delete web-1")]
    Delete(IdArg),
}

/// `guardian instance list`.
#[derive(Args, Debug)]
pub struct ListArgs {
    /// Only the readers of this config, with the version that each runs
    #[arg(short, long, value_name = "KEY", add = complete::keys())]
    key: Option<String>,
    /// Only instances in this state
    #[arg(long, value_parser = ["current", "behind", "rejected", "lost"])]
    state: Option<String>,
    /// Only instances with this label. May be repeated
    #[arg(long = "label", value_name = "NAME=VALUE")]
    labels: Vec<String>,
    /// Maximum number of instances. Default: all
    #[arg(long, value_name = "N")]
    limit: Option<usize>,
    /// List the API keys that read through drop-in endpoints instead. These readers do not report
    #[arg(long, conflicts_with_all = ["key", "state", "labels", "limit"])]
    drop_in: bool,
}

/// The id of an instance.
#[derive(Args, Debug)]
pub struct IdArg {
    /// Id of the instance, as `guardian instance list` shows it
    id: String,
}

pub async fn run(invocation: &Invocation, command: InstanceVerb) -> Result {
    let environment = invocation.environment()?;
    let out = &invocation.out;
    match command {
        InstanceVerb::List(ListArgs { key, state, labels, limit, drop_in }) => {
            let call = environment.request(operations::list_instances()).query_if("state", state);
            let call = labels.iter().fold(call, |call, label| call.query("label", label));
            let limit = if drop_in { 0 } else { limit.unwrap_or(usize::MAX) };
            let (mut list, _) = list_instances(call.query_if("key", key.as_ref()), limit).await?;
            let is_whole = list.next_page_token.is_empty() && list.items.len() <= limit;
            list.items.truncate(limit);

            if drop_in {
                out.list(&list.silent_readers, &drop_in_table())?;
            } else {
                out.list(&list.items, &table(&list.items, key.is_some()))?;
                if out.is_text() {
                    // The versions are counted from the listed instances, so a part of the list would give wrong
                    // numbers.
                    summarise(invocation, &list, key.filter(|_| is_whole).as_deref());
                }
            }

            if !list.complete {
                note("warning: the node does not hear from all members, so the list may be incomplete");
            }
            Ok(())
        }
        InstanceVerb::Get(IdArg { id }) => {
            let instance: InstanceBody = environment.request(operations::get_instance(&id)).json().await?;
            out.value(&instance, &id, || page(&instance))
        }
        InstanceVerb::Delete(IdArg { id }) => {
            // The deletion also succeeds for an unknown id, which would hide a typing error.
            if let Err(error) = environment.request(operations::get_instance(&id)).send().await
                && error.code() == Some(Code::InstanceNotFound)
            {
                return Err(error.into());
            }
            let answer: NoBody = environment.request(operations::delete_instance(&id)).json().await?;
            out.value(&answer, &id, || format!("Forgot the instance {id}."))
        }
    }
}

fn table(instances: &[InstanceBody], has_key: bool) -> ListTable<InstanceBody> {
    let table = ListTable::new("instances", "ID", |instance: &InstanceBody| inert(&instance.id));
    let table = table.column("STATE", |instance| inert(&instance.state));
    let table = if has_key {
        table.column("RUNS", runs)
    } else {
        table.minor_column("REVISION", |instance| instance.applied_revision.to_string())
    };
    table
        .column("HEALTH", health)
        .column_if_used(instances, "RESTARTS", |instance| match instance.restarts {
            0 => String::new(),
            count => count.to_string(),
        })
        .minor_column("CONTACT", |instance| format!("{} ago", span(instance.silent_ms / 1000)))
        .minor_column("CLIENT", |instance| inert(instance.sdk.as_deref().unwrap_or_default()))
        .minor_column("LABELS", |instance| label_terms(&instance.labels).join(" "))
        .column("PROBLEM", |instance| problems(instance).join("; "))
}

fn drop_in_table() -> ListTable<SilentReaderBody> {
    ListTable::new("drop-in readers", "CREDENTIAL", |reader: &SilentReaderBody| inert(&reader.credential))
        .column("ENDPOINT", |reader| inert(&reader.dialect))
        .column("LAST READ", |reader| ago(&reader.last_read_at))
}

/// Prints the numbers of instances by state, and by the version of `key` that they run.
fn summarise(invocation: &Invocation, list: &InstanceListBody, key: Option<&str>) {
    let counts = &list.counts;
    let counts = [
        (counts.current, "current"),
        (counts.behind, "behind"),
        (counts.rejected, "rejected"),
        (counts.lost, "lost"),
    ];
    if counts.iter().any(|(count, _)| *count > 0) {
        note(&format!("In all: {}.", tally(&counts)));
    }

    if let Some(key) = key.filter(|_| !list.items.is_empty()) {
        let mut versions: BTreeMap<String, u64> = BTreeMap::new();
        for instance in &list.items {
            *versions.entry(format!("on {}", runs(instance))).or_default() += 1;
        }
        let versions: Vec<_> = versions.iter().map(|(version, count)| (*count, version.as_str())).collect();
        note(&format!("{key}: {}.", tally(&versions)));
    }

    if list.silent_watchers > 0 {
        note(&format!("Not listed: {} without reports.", counted(&list.silent_watchers, "watcher")));
    }
    for SilentReaderBody { dialect, credential, last_read_at } in
        list.silent_readers.iter().take(INSTANCES_SHOWN_MAX)
    {
        note(&inert(&format!(
            "Reads without reports: {credential} through {dialect}, last {}.",
            ago(last_read_at)
        )));
    }
    if list.silent_readers.len() > INSTANCES_SHOWN_MAX {
        invocation
            .hint(&format!("To see all {}: guardian instance list --drop-in", list.silent_readers.len()));
    }
}

/// What an instance runs of the config of the list.
fn runs(instance: &InstanceBody) -> String {
    match instance.runs.as_ref().map(|runs| (runs.change_request, runs.version, runs.revision)) {
        Some((Some(id), ..)) => format!("change request {id}"),
        // An inherited config has no version of its own.
        Some((None, Some(0), Some(revision))) => format!("revision {revision}"),
        Some((None, Some(version), _)) => format!("version {version}"),
        _ => "no known version".to_owned(),
    }
}

/// Empty if the instance reports no health, or if its last report is too old to say.
fn health(instance: &InstanceBody) -> String {
    let word = match instance.health.as_ref().map(|health| health.state) {
        _ if instance.state == "lost" => "",
        _ if instance.stopping => "stopping",
        Some(HealthStateBody::Ok) => "ok",
        Some(HealthStateBody::Starting) => "starting",
        Some(HealthStateBody::Failing) => "failing",
        _ => "",
    };
    word.to_owned()
}

fn problems(instance: &InstanceBody) -> Vec<String> {
    let (held_back, rejected): (Vec<_>, Vec<_>) =
        instance.rejected.iter().partition(|rejection| instance.held_back.contains(&rejection.key));
    let configs = rejected.into_iter().map(|rejection| format!("rejects {}", key_and_reason(rejection)));
    let candidates =
        instance.changes.iter().filter(|candidate| candidate.state == CandidateStateBody::Rejected);
    let candidates = candidates.map(|candidate| {
        format!(
            "rejects change request {}: {}",
            candidate.id,
            candidate.reason.as_deref().unwrap_or("no reason")
        )
    });
    let duplicate = instance.duplicate.then(|| "two processes report with this id".to_owned());
    let reason = instance.health.as_ref().and_then(|health| health.reason.as_ref());
    let unhealthy = reason.map(|reason| format!("unhealthy: {reason}"));
    let others = [
        named(held_back.iter().map(|config| config.key.clone())).map(|keys| format!("holds back {keys}")),
        crash_text(instance),
        unhealthy,
        duplicate,
        named(instance.needs_restart.iter().cloned()).map(|keys| format!("needs a restart for {keys}")),
        instance.measure_fault.as_ref().map(|fault| format!("dropped {fault}")),
    ];
    configs.chain(candidates).chain(others.into_iter().flatten()).map(|text| inert(&text)).collect()
}

fn page(instance: &InstanceBody) -> String {
    let prefixes = instance.prefixes.iter().map(|prefix| format!("{prefix}*"));
    let reads: Vec<String> = instance.keys.iter().cloned().chain(prefixes).collect();
    let candidates =
        instance.changes.iter().filter(|candidate| candidate.state == CandidateStateBody::Applied);
    let enrolled = if instance.enrolled { " (enrolled)" } else { "" };
    let mut facts = vec![
        ("Labels", label_terms(&instance.labels).join(" ")),
        ("Reads", if reads.is_empty() { "all configs".to_owned() } else { reads.join(" ") }),
        ("Health", health(instance)),
        ("Revision", instance.applied_revision.to_string()),
        ("Contact", ago(&instance.last_contact_at)),
        ("Reporter", format!("{}{enrolled}", instance.credential)),
        ("Client", instance.sdk.clone().unwrap_or_default()),
        ("Boot id", instance.boot_id.clone()),
        ("Restarts", format!("{} without a goodbye", instance.restarts)),
    ];

    facts.extend(
        candidates.map(|candidate| ("Runs", format!("the candidate of change request {}", candidate.id))),
    );
    facts.extend(instance.measures.iter().flat_map(measure_facts));
    for (name, counts) in &instance.signals {
        facts.push(("Signal", format!("{name}: {} bad of {}", counts.bad, counted(&counts.total, "event"))));
    }
    facts.extend(problems(instance).into_iter().map(|problem| ("Problem", problem)));

    let facts = facts.iter().filter(|(_, value)| !value.is_empty());
    let lines = facts.map(|(label, value)| format!("{label:<9} {value}"));
    let title = format!("Instance {}: {}", instance.id, instance.state);
    [title].into_iter().chain(lines).map(|line| inert(&line)).collect::<Vec<_>>().join("\n")
}

fn measure_facts(measures: &MeasuresBody) -> Vec<(&'static str, String)> {
    let mut facts = vec![("Uptime", span(measures.uptime_ms / 1000))];
    facts.extend(measures.cpu_ms.map(|ms| ("CPU time", span(ms / 1000))));

    if let Some(work) = &measures.work {
        let refused = work.client_errors.saturating_add(work.throttled);
        let outcomes = format!("{} failed, {refused} with 4xx", work.failed);
        facts.push(("Work", format!("{} started, {} finished, {outcomes}", work.started, work.finished)));
        if work.oldest_open_ms >= 1000 {
            facts.push(("Open work", format!("for up to {}", span(work.oldest_open_ms / 1000))));
        }
    }
    facts
}
