//! What an application gets from the Spring endpoint after an import: under which name, and with which spellings.

use super::rules::{has, import};
use crate::dev_cluster::cluster;
use crate::shell::Shell;
use serde_json::{Map, Value, json};

/// The properties for `APPLICATION/PROFILES` by their exact names. An earlier source wins.
async fn served(shell: &Shell, path: &str) -> Value {
    let url =
        format!("{}/compat/spring/{}/{path}", cluster().await.url(0), shell.variable("GUARDIAN_PROJECT"));
    let key = std::fs::read_to_string(shell.path("admin.key")).expect("the key");
    let answer = reqwest::Client::new().get(url).bearer_auth(key.trim()).send().await.expect("an answer");
    let body: Value = serde_json::from_str(&answer.text().await.expect("a body")).expect("JSON");

    let mut properties = Map::new();
    for source in body["propertySources"].as_array().expect("sources").iter().rev() {
        properties.extend(source["source"].as_object().expect("properties").clone());
    }
    properties.into()
}

#[tokio::test]
async fn different_properties_keep_their_spellings() {
    let shell = Shell::new().await;
    let web = "app.phone.max=1\napp.PHONE.template=x\napp.PHONE.list[0]=l\nlog.a=2\nLOG=3\n\
        resident.revokevid.a=4\nresident.REVOKE_VID.b.c=5\nto[0].my-id.a=6\nto[0].myId.b=7\n";
    let files = [
        ("application.properties", "My_App.shared=s\n"),
        ("web.properties", web),
        ("web-default.properties", "only.default=d\n"),
        ("web-prod.properties", "app.PHONE.template=y\napp.Phone.min=0\nONLY.prod=p\nmy-app.own=o\n"),
    ];
    let expected = json!({
        "My_App.shared": "s", "my-app.own": "o", "ONLY.prod": "p", "log.a": "2", "LOG": "3",
        "app.phone.max": "1", "app.PHONE.template": "y", "app.PHONE.list[0]": "l", "app.Phone.min": "0",
        "resident.revokevid.a": "4", "resident.REVOKE_VID.b.c": "5", "to[0].my-id.a": "6", "to[0].myId.b": "7",
    });
    for flags in [&["--profiles", "prod"][..], &["--profiles", "prod", "--merge-shared"]] {
        let imported = import(&shell, "tree", &files, flags);
        assert!(!imported.err.contains("spelling"), "{}", imported.err);
        imported.ok();
        assert_eq!(served(&shell, "web/prod").await, expected, "{flags:?}");
    }
}

#[tokio::test]
async fn a_spelling_that_is_not_served_is_named() {
    let shell = Shell::new().await;
    let files = [
        ("web.properties", "db.maxSize=1\ndb.max_size=1\nDB[/path]=2\nhosts[0]=a\nHOSTS[1]=b\nmyName=c\n"),
        ("web-prod.properties", "MY_NAME=d\n"),
    ];
    let remarks = [
        "line 2: db.max_size is stored with the spelling db.maxSize",
        "line 3: DB[/path] is stored with the spelling db for DB",
        "line 5: HOSTS[1] is stored with the spelling hosts",
        "line 1: MY_NAME is stored with the spelling myName",
    ];
    has(&import(&shell, "tree", &files, &["--profiles", "prod"]).err, &remarks);
}

#[tokio::test]
async fn the_name_of_an_application_in_a_subfolder_is_printed() {
    let shell = Shell::new().await;
    let files = [("admin/shop-admin-prod.yml", "a: 1\n"), ("orders/application.yml", "b: 2\n")];
    let imported = import(&shell, "tree", &files, &["--profiles", "prod"]);
    has(&imported.err, &["asks for the name admin(_)shop-admin", "begins with orders(_)", "--search-paths"]);
    assert_eq!(served(&shell, "admin(_)shop-admin/prod").await, json!({"a": 1}));
}

#[tokio::test]
async fn search_paths_serve_subfolders_under_the_names_of_the_applications() {
    let shell = Shell::new().await;
    let files = [
        ("application.yml", "a: top\nb: top\nc: top\nd: top\n"),
        ("application-prod.yml", "d: top-prod\n"),
        ("shop-admin.yml", "b: own\nc: own\n"),
        ("config/admin/shop-admin-prod.yml", "a: admin-prod\n"),
        ("config/common/application.yml", "b: common\n"),
        ("orders/application.yml", "a: folder\nc: folder\nd: folder\n"),
        ("orders/orders.yml", "c: orders\n"),
        ("orders/billing.yml", "a: never\n"),
    ];
    let flags = ["--profiles", "prod", "--search-paths", "config/*,{application},gone"];
    let imported = import(&shell, "tree", &files, &flags);
    has(&imported.err, &["skipped tree/orders/billing.yml", "the search path gone finds no file"]);
    imported.ok();

    for (path, [a, b, c, d]) in [
        ("shop-admin/prod", ["admin-prod", "common", "own", "top-prod"]),
        ("orders/prod", ["folder", "common", "orders", "top-prod"]),
        ("orders/default", ["folder", "common", "orders", "folder"]),
        ("billing/prod", ["top", "common", "top", "top-prod"]),
    ] {
        assert_eq!(served(&shell, path).await, json!({"a": a, "b": b, "c": c, "d": d}), "{path}");
    }
    has(
        &import(&shell, "tree", &[], &["--search-paths", "{profile}"]).fails(2),
        &["{profile} is not supported"],
    );
}
