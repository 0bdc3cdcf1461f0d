//! `guardian contract`, and the changes that a contract refuses.

use crate::shell::Shell;

#[tokio::test]
async fn a_contract_refuses_a_change_until_it_is_waived() {
    let shell = Shell::new().await;
    shell.run_line("set web 1").ok();
    let message = shell.run_line(r#"contract set web proxy-2 {"minimum":5}"#).fails(5);
    assert!(
        message.contains("cannot read the present document") && !message.contains("--waive"),
        "{message}"
    );
    shell.write("small.yaml", "maximum: 10\n");
    shell.run_line("contract set web proxy-2 @small.yaml --permanent --dry-run").ok();
    assert!(shell.run_line("contract get web proxy-2").fails(3).contains("guardian contract list"));
    shell.run_line("contract set web proxy-2 @small.yaml --permanent -m release").ok();
    assert_eq!(shell.run_line("contract get web proxy-2").ok(), r#"{"maximum":10}"#);
    assert!(shell.run_line("contract list web").ok().contains("proxy-2   web  in force  always"));
    assert_eq!(shell.run_line("contract list other -o name").ok(), "");

    shell.run_line("pull -f config").ok();
    shell.write("config/default/web.json", "2");
    let plan = shell.run_line("plan -f config").fails(0);
    assert!(plan.contains("The contract of proxy-2 for default/web is satisfied."), "{plan}");
    shell.write("config/default/web.json", "11");
    for line in ["set web 11", "delete web", "plan -f config", "apply -f config --yes"] {
        let message = shell.run_line(line).fails(5);
        assert!(message.contains("`guardian contract get web proxy-2 --env default`"), "{line}: {message}");
        assert!(message.contains("with --waive proxy-2"), "{line}: {message}");
    }
    let planned = shell.run_line("set web 11 --waive proxy-2 --dry-run").ok();
    assert!(planned.ends_with("The contract of proxy-2 for default/web would be suspended."), "{planned}");
    let waived = shell.run_line("set web 11 --waive proxy-2").ok();
    assert!(waived.starts_with("Change request 1 was applied by "), "{waived}");
    assert_eq!(shell.run_line("get web").ok(), "11");
    assert!(shell.run_line("contract get web proxy-2").fails(0).contains("suspended"));
    assert!(shell.run_line("alert list").ok().contains("contract suspended in default"));

    assert!(shell.run_line("contract set wbe proxy-2 true --dry-run").fails(0).contains("has no config wbe"));
    shell.run_line("contract delete web proxy-2").ok();
    assert_eq!(shell.run_line("contract list -o name").ok(), "");
}
