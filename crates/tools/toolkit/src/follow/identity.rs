//! The id and the labels under which a command or an agent reports.
//!
//! Two processes with one id would take a change together, and abort its rollout. So a process without an id of its own
//! takes the first of `HOST`, `HOST:1`, `HOST:2` and so on that no other process of its project holds.

use crate::context::Target;
use crate::failure::{Failure, Result};
use crate::output::note;
use guardian_client::InstanceOptions;

const SLOTS_MAX: usize = 4096;
/// With a slot, an id then has at most 128 bytes.
const HOST_CHARS_MAX: usize = 120;

/// The checked options of an instance. Without an id, it is named after the host or its enrolment. `None` if another
/// process reports for that enrolment.
pub fn instance_options(
    target: &Target,
    id: Option<&str>,
    labels: impl IntoIterator<Item = (String, String)>,
) -> Result<Option<InstanceOptions>> {
    let id = match id {
        Some(id) => {
            // A later process without an id must not take this one.
            hold(target.project_name()?, id);
            Some(id.to_owned())
        }
        None => take_id(target)?,
    };
    let Some(id) = id else { return Ok(None) };

    let options = InstanceOptions::new(id).on_notice(note);
    let options = labels.into_iter().fold(options, |options, (name, value)| options.label(name, value));
    options.check()?;
    Ok(Some(options))
}

/// The name of this machine, in the characters of an id.
pub fn host_id() -> Result<String> {
    let unknown = |error| Failure::io("cannot read the host name", &error).advise("give the instance an id");
    Ok(id_of_host(&operating_system::host_name().map_err(unknown)?))
}

fn id_of_host(name: &str) -> String {
    let allowed = |c: char| if c.is_ascii_alphanumeric() || "._:@".contains(c) { c } else { '-' };
    let name = name.trim_start_matches(|c: char| !c.is_ascii_alphanumeric());
    if name.is_empty() { "host".to_owned() } else { name.chars().take(HOST_CHARS_MAX).map(allowed).collect() }
}

fn take_id(target: &Target) -> Result<Option<String>> {
    let project = target.project_name()?;
    if let Some(id) = target.enrolled_id()? {
        if hold(project, &id) {
            return Ok(Some(id));
        }
        note(&format!(
            "another process reports as the enrolled host {id}, so this one takes no part in rollouts"
        ));
        return Ok(None);
    }
    Ok(Some(take_slot(project, &host_id()?)))
}

fn take_slot(project: &str, host: &str) -> String {
    let mut ids =
        (0..SLOTS_MAX).map(|slot| if slot == 0 { host.to_owned() } else { format!("{host}:{slot}") });
    ids.find(|id| hold(project, id)).unwrap_or_else(|| format!("{host}:p{}", std::process::id()))
}

/// Takes an id until the process ends. If the system cannot tell whether it is free, it counts as free.
fn hold(project: &str, id: &str) -> bool {
    let hash = crc32fast::hash(format!("{project}/{id}").as_bytes());
    operating_system::names::hold(&format!("guardian-instance-{hash:08x}")).unwrap_or(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_readers_of_a_project_on_one_host_get_different_ids() {
        let project = format!("slots-{}", std::process::id());
        let ids = [(); 3].map(|()| take_slot(&project, "web"));
        assert_eq!(ids, ["web", "web:1", "web:2"]);
        assert_eq!(take_slot(&format!("other-{project}"), "web"), "web");
    }

    #[test]
    fn every_host_name_gives_an_id() {
        let ids = ["web-1.example", "(none)", "Ann’s Mac", ""].map(id_of_host);
        assert_eq!(ids, ["web-1.example", "none-", "Ann-s-Mac", "host"]);
    }
}
