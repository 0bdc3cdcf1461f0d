//! `set --pointer` changes one value, and nothing else.

use crate::shell::Shell;

#[tokio::test]
async fn one_value_changes_and_the_rest_keeps_its_text() {
    let shell = Shell::new().await;
    let rest = r#""n":1.10,"caf\u00e9":1e3"#;
    shell.run_line(&format!(r#"set a {{"db":{{"pool":10,"url":null}},{rest},"l":[1,{{}}]}}"#)).ok();
    for change in [
        "2.50 --pointer /db/pool",
        "null --pointer /l/0",
        "-1 --pointer /l/1/x",
        "true --pointer /l/-",
        "07 --string --pointer /l/3",
        "1 --pointer /a~1b/~0/8080/- --if-version 6",
    ] {
        shell.run_line(&format!("set a {change}")).ok();
    }
    let expected = format!(
        r#"{{"db":{{"pool":2.50,"url":null}},{rest},"l":[null,{{"x":-1}},true,"07"],"a/b":{{"~":{{"8080":[1]}}}}}}"#
    );
    assert!(shell.run_line("set a 3 --pointer /db/pool --dry-run").ok().contains("+    \"pool\": 3"));
    for (change, status, cause) in [
        ("a 1 --pointer db.pool", 2, "begins with /"),
        ("a 1 --pointer=", 2, "begins with /"),
        ("a 1 --pointer /a~b", 2, "~0"),
        ("a 1 --pointer /db/pool/x", 2, "/db/pool is neither an object nor a list"),
        ("a 1 --pointer /l/5", 2, "/l is a list of length 4"),
        ("a 1 --pointer /l/01", 2, "no item `01`"),
        ("a 1 --pointer /new/0", 2, "a list or an object"),
        (r#"a {"x":1,"x":2} --pointer /n"#, 2, "\"x\""),
        ("a 1 --pointer /n --if-version 1", 4, "has version 7"),
        ("a 1 --pointer /n --create", 4, "precondition"),
        ("other 1 --pointer /n", 3, "--create"),
    ] {
        let refused = shell.run_line(&format!("set {change}")).fails(status);
        assert!(refused.contains(cause), "{change}: {refused}");
    }
    assert_eq!(shell.run_line("get a").ok(), expected);
    shell.run_line(r#"schema set s {"properties":{"n":{"maximum":5}}}"#).ok();
    shell.run_line("set other 1 --pointer /n --create").ok();
    shell.run_line("schema bind s --key other").ok();
    shell.run_line("set other 5 --pointer /n").ok();
    shell.run_line("set other 6 --pointer /n").fails(5);
}

#[tokio::test]
async fn only_that_value_enters_the_layer() {
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    shell.run_line(r#"set a {"db":{"pool":10,"url":"u"},"tls":{"on":1,"ca":"c"},"l":[1,2]}"#).ok();
    let shell = shell.with("GUARDIAN_ENVIRONMENT", "prod");
    let check = |change: &str, layer: &str| {
        shell.run_line(&format!("set a {change}")).ok();
        assert_eq!(shell.run_line("get a --own").ok(), layer, "{change}");
    };
    check("20 --pointer /db/pool", r#"{"db":{"pool":20}}"#);
    check(r#"{"on":0} --pointer /tls"#, r#"{"db":{"pool":20},"tls":{"on":0,"ca":null}}"#);
    check(r#"{"tls":null} --merge"#, r#"{"db":{"pool":20},"tls":null}"#);
    // The members that the layer has removed do not return.
    check("2 --pointer /tls/on", r#"{"db":{"pool":20},"tls":{"on":2,"ca":null}}"#);
    assert!(shell.run_line("set a null --pointer /l/1").fails(0).contains("all of /l"));
    assert!(shell.run_line("set a null --pointer /db/url").fails(2).contains("cannot set a member to null"));
    shell.run_line(r#"set a "v" --pointer /db/url -e default"#).ok();
    assert_eq!(shell.run_line("get a").ok(), r#"{"db":{"pool":20,"url":"v"},"tls":{"on":2},"l":[1,null]}"#);
    check(r#"{"x":1} --replace"#, r#"{"x":1}"#);
    check("null --pointer /x", r#"{"x":null}"#);
    shell.run_line("delete a").ok();
    check("1 --pointer /db/pool", r#"{"db":{"pool":1}}"#);
}

#[tokio::test]
async fn concurrent_changes_are_all_kept() {
    const WRITERS: usize = 8;
    let shell = Shell::new().await;
    shell.run_line("env create prod --unprotected --base default").ok();
    for environment in ["prod", "default"] {
        shell.run_line(r#"set a {"l":[]}"#).ok();
        std::thread::scope(|scope| {
            for n in 0..WRITERS {
                let shell = &shell;
                scope.spawn(move || {
                    shell.run_line(&format!("set a {n} --pointer /l/- -e {environment}")).ok()
                });
            }
        });
        let list = shell.run_line(&format!("get a --pointer /l -e {environment}")).ok();
        let mut items: Vec<usize> = serde_json::from_str(&list).expect("a list");
        items.sort_unstable();
        assert_eq!(items, (0..WRITERS).collect::<Vec<_>>());
    }
}
