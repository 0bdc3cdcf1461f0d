//! The text that `guardian dev` prints when the cluster is ready: the addresses and the first commands to try.

use super::CONTEXT_FILE;
use super::folder::{DevFolder, node_count, quoted};
use super::instances;
use super::nodes::Pids;
use super::process::CARD_CHECK_MS_MIN;
use anyhow::Context as _;
use std::fmt::{self, Write as _};

/// The project that the user creates, as in the tutorial.
const OWN_PROJECT: &str = "store";

/// What runs of the demo.
#[derive(Debug)]
pub(super) enum DemoState {
    Absent,
    Running { is_protected: bool },
    WithoutInstances(anyhow::Error),
}

/// Composes the text. `leader` is the id of the current leader, if it is known.
pub(super) fn text(
    folder: &DevFolder,
    pids: &Pids,
    leader: Option<&str>,
    console: Option<&str>,
    demo: &DemoState,
) -> anyhow::Result<String> {
    let leads = |id: u64| leader == Some(&id.to_string());
    let mut text =
        format!("\nGuardian is ready: {}, data in {}\n", node_count(&folder.nodes), folder.dir.display());
    for node in &folder.nodes {
        let pid = pids.of(node.id).context("a node has no process")?;
        let note = if leads(node.id) { ", leader" } else { "" };
        writeln!(text, "  {}  {}  process {pid}{note}", node.name, node.url)?;
    }
    if let Some(link) = console {
        let note = if link.contains('#') {
            " The link signs you in once, within ten minutes"
        } else {
            " Sign in there"
        };
        writeln!(text, "\nOpen the web console.{note}:\n\n  {link}")?;
    }
    if !matches!(demo, DemoState::Absent) {
        writeln!(
            text,
            "\nThe demo is the project shop: add `-p shop -e prod` to a command. Its users, such as"
        )?;
        writeln!(text, "ben@example.com, have the password of the administrator.")?;
    }
    if let DemoState::WithoutInstances(error) = demo {
        writeln!(text, "Its simulated instances are not running: {error:#}")?;
    }
    let guardian = folder.program();
    writeln!(
        text,
        "\nIn another terminal, first run this line. Then no command needs an address or a key:\n"
    )?;
    writeln!(text, "export GUARDIAN_CONFIG={}\n", quoted(folder.dir.join(CONTEXT_FILE)))?;
    if let DemoState::Running { is_protected } = demo {
        write_demo_changes(&mut text, &guardian, *is_protected)?;
    }

    let set = format!("{guardian} set checkout.limits '{{\"max_items\": 20}}' -p {OWN_PROJECT}");
    writeln!(text, "1. Create a project with dev and a protected prod, and store a config:\n")?;
    writeln!(text, "{guardian} project init {OWN_PROJECT}\n{set} -e prod\n")?;
    writeln!(text, "2. Create an API key for an application. Once that runs, changes reach it in stages.")?;
    writeln!(text, "   docs/tutorial.md has an application that stops a bad one:\n")?;
    writeln!(text, "{guardian} api-key create app --for-instance -p {OWN_PROJECT}\n")?;
    if folder.nodes.len() > 2
        && let Some(leading) = folder.nodes.iter().find(|node| leads(node.id))
    {
        let pid = pids.of(leading.id).context("the leader has no process")?;
        writeln!(text, "3. Kill the leader, {}, and see that changes still succeed:\n", leading.name)?;
        writeln!(text, "kill -9 {pid}; {set} -e dev\n")?;
    }

    if let Some(admin) = &folder.admin {
        writeln!(text, "To sign in as the administrator, whose password is {}:\n", admin.password)?;
        writeln!(text, "{guardian} login --email {}\n", admin.email)?;
    }
    write!(text, "Press Ctrl-C to stop all nodes. The data is kept.")?;
    Ok(text)
}

fn write_demo_changes(text: &mut String, guardian: &str, is_protected: bool) -> fmt::Result {
    let command = |patch| format!("{guardian} {}", instances::staged_change(patch, is_protected));
    let count = instances::COUNT;
    writeln!(
        text,
        "See a bad change stopped. The demo runs {count} simulated instances of two services. They accept"
    )?;
    writeln!(
        text,
        "this timeout, but the error rate of the first ones rises, and the others never get it:\n"
    )?;
    writeln!(text, "{}\n", command(instances::BAD_PATCH))?;

    writeln!(
        text,
        "A timeout below {CARD_CHECK_MS_MIN} is rejected at once, and one of 3000 reaches everyone.\n"
    )?;
    writeln!(
        text,
        "This change fails no request, but makes checkouts slow. It is stopped in about three minutes:\n"
    )?;
    writeln!(text, "{}\n", command(instances::SLOW_PATCH))
}
