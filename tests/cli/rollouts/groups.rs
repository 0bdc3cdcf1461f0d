//! A bad change reaches only the first cohort of each environment and service, or is refused.

use super::running::RunningFleet;
use crate::changes::team::Background;
use crate::dev_cluster::cluster;

const STAGED: &str = "--stages 10% --bake 5m --wait --wait-timeout 1m";

#[tokio::test]
async fn an_environment_that_overrides_the_change_has_no_canary() {
    let lines = [
        "set db 10",
        "env create prod --unprotected --base default",
        "env create staging --base default",
        "set db 5 -e staging --replace",
        "policy set prod --approvals 0 --min-stages 10%",
    ];
    let mut fleet = RunningFleet::new(&lines).await;
    fleet.start("web", "prod/db", 3).await;
    fleet.start("web", "staging/db", 3).await;
    fleet.shell.write("fatal.web", "0\n");
    let planned = fleet.shell.run_line("set db 0 --stages 10% --dry-run").ok();
    assert!(planned.contains("Instances by stage: 1, 3."), "{planned}");
    let message = fleet.shell.run_line(&format!("set db 0 {STAGED}")).fails(13);
    assert!(message.contains("rejected the change: web-prod-"), "{message}");
    assert_eq!(fleet.starts("", 0), 1);
    assert_eq!(fleet.starts("web-staging", 5), 3, "none has restarted");
}

#[tokio::test]
async fn each_service_and_each_key_has_its_own_canary() {
    let mut fleet = RunningFleet::new(&["set db 10", "set pay 10", "pull -f config"]).await;
    fleet.start("web", "default/db", 3).await;
    fleet.start("jobs", "default/db", 2).await;
    fleet.start("till", "default/pay", 2).await;
    let shell = &fleet.shell;
    shell.write("fatal.till", "0\n");
    shell.write("config/default/db.json", "20");
    shell.write("config/default/pay.json", "0");
    shell.run_line(&format!("apply -f config --yes {STAGED}")).fails(13);
    assert_eq!(fleet.starts("till", 0), 1);
    assert!(fleet.starts("web", 20) <= 1 && fleet.starts("jobs", 20) <= 1);
    let page = shell.run_line("rollout show 1").ok();
    for row in
        ["web    default      db     1 ", "jobs   default      db     1 ", "till   default      pay    1 "]
    {
        assert!(page.contains(row), "{row}: {page}");
    }

    shell.write("fatal.jobs", "30\n");
    shell.run_line(&format!("set db 30 {STAGED}")).fails(13);
    assert_eq!(fleet.starts("jobs", 30), 1);
    assert!(fleet.starts("web", 30) <= 1);
}

#[tokio::test]
async fn a_key_that_only_spring_reads_is_named_as_untested() {
    let mut fleet = RunningFleet::new(&["set db 10", r#"set billing {"rate":1}"#, "pull -f config"]).await;
    fleet.start("web", "default/db", 1).await;
    let shell = &fleet.shell;
    let key = shell.run_line("api-key create spring --for-instance -o raw").ok();
    let node = cluster().await.url(0);
    let url = format!("{node}/compat/spring/{}/billing/default", shell.variable("GUARDIAN_PROJECT"));
    let mut curl =
        shell.command("curl".as_ref(), &["-fs", "--noproxy", "*", "-u", &format!("spring:{key}"), &url]);
    assert!(curl.output().expect("curl can be run").status.success(), "the node serves the config");
    shell.write("config/default/db.json", "20");
    shell.write("config/default/billing.json", r#"{"rate":2}"#);
    let planned = shell.run_line("plan -f config").fails(0);
    let mut apply = Background::start(shell, &format!("apply -f config --yes {STAGED}"));
    for text in ["Untested: no instance uses default/billing.", "through spring get the change all at once"] {
        assert!(planned.contains(text), "{planned}");
        apply.prints(text).await;
        let page = shell.run_line("rollout show 1").ok();
        assert!(page.contains(text), "{page}");
    }
    shell.run_line("rollout abort 1").ok();
    apply.end().await.fails(13);
}

#[tokio::test]
async fn a_folder_with_stages_cannot_change_a_base() {
    let lines = [
        "set db 10",
        "env create other",
        "set db 0 -e other",
        "env create prod --unprotected --base default",
        "pull -f config",
    ];
    let mut fleet = RunningFleet::new(&lines).await;
    fleet.start("web", "prod/db", 1).await;
    let shell = &fleet.shell;
    let manifest = std::fs::read_to_string(shell.path("config/guardian.yaml")).expect("the manifest");
    shell.write("config/schemas/any.json", "true");
    for base in ["base: null", "base: other"] {
        shell.write("config/guardian.yaml", manifest.replace("base: default", base));
        let message = shell.run_line(&format!("apply -f config --yes {STAGED}")).fails(2);
        assert!(message.contains("the base of prod cannot be staged"), "{message}");
        // The second round has a policy.
        shell.run_line("policy set prod --approvals 0 --min-stages 10%").ok();
    }
    for line in ["schema list -o name", "change list --state all -o name"] {
        assert_eq!(shell.run_line(line).ok(), "", "{line}");
    }
    assert_eq!(shell.run_line("get db -e prod").ok(), "10");
    assert_eq!(fleet.starts("", 0), 0);
}
