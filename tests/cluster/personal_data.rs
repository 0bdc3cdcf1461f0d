//! After an erasure, the database, the files of the members and a backup have nothing of the user but the id.

use postgres_fixture::Server;
use serde_json::{Value, json};
use std::net::Ipv6Addr;
use std::path::Path;
use std::process::Command;
use testkit::{Call, EVENTUALLY, Options, Project, TestCluster, until};

const ADDRESS: &str = "2001:db8:77:88:99:aa:bb:cc";
const EMAIL: &str = "quill@example.org";
const PASSWORD: &str = "seven quiet otters by the river";
const PERSONAL: [&str; 6] =
    ["2001:db8:77", EMAIL, "wed@example.org", "Ann Quill", "quill-browser", "quill-laptop"];

async fn from_home(call: Call, body: &Value, status: u16) -> Value {
    let call = call.header("x-forwarded-for", ADDRESS).header("user-agent", "quill-browser");
    call.json(body).send().await.is(status).json()
}

fn has(bytes: &[u8], needle: impl AsRef<[u8]>) -> bool {
    memchr::memmem::find(bytes, needle.as_ref()).is_some()
}

fn found(bytes: &[u8]) -> Vec<&'static str> {
    PERSONAL.into_iter().filter(|text| has(bytes, text)).collect()
}

/// The content of all files below a path.
fn files(path: &Path) -> Vec<u8> {
    let Ok(entries) = std::fs::read_dir(path) else { return std::fs::read(path).unwrap_or_default() };
    entries.flatten().map(|entry| files(&entry.path())).collect::<Vec<_>>().concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_store_has_the_data_of_an_erased_user() {
    let url = Server::shared().empty();
    let settings = [
        ("identity.bcrypt_cost", "10"),
        ("http.trusted_proxies", "1"),
        ("identity.registration", "invitation"),
    ];
    let settings = settings.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
    let cluster =
        TestCluster::with(Options { settings, database: Some(url.clone()), ..Options::default() }).await;
    let dump = || Command::new("pg_dump").arg(&url).output().expect("a dump").stdout;
    let admin = cluster.client(0);
    let get = async |path: &str| admin.get(path).send().await.is(200).json();
    let project = Project::create(admin.clone()).await;
    for email in [EMAIL, "cy@example.org"] {
        admin.post("/api/v1/invitations").json(&json!({ "email": email })).send().await.is(201);
    }
    assert_eq!(get("/api/v1/audit?resource=cy@example.org").await["items"][0]["resource"], "cy@example.org");
    let account = json!({ "email": EMAIL, "name": "Ann Quill", "password": PASSWORD });
    let created = admin.post("/api/v1/users").json(&account).send().await.is(201).json();
    let id = created["id"].as_str().expect("an id");
    let promote = async |id: &str| {
        admin
            .put(&format!("/api/v1/members/{id}"))
            .json(&json!({ "role": "platform-admin" }))
            .send()
            .await
            .is(200);
    };
    promote(id).await;

    // The user signs in at one node, and writes through another.
    let login = json!({ "email": EMAIL, "password": PASSWORD, "device": "quill-laptop" });
    let session = from_home(admin.anonymous().post("/api/v1/auth/login"), &login, 200).await;
    let ann = cluster.client(1).with_key(session["access_token"].as_str().expect("a token"));
    let key = json!({ "name": "ci", "permissions": ["config:document:read"] });
    from_home(ann.post(&project.path("/api-keys")), &key, 201).await;
    admin
        .patch(&format!("/api/v1/users/{id}"))
        .json(&json!({ "email": "wed@example.org" }))
        .send()
        .await
        .is(200);
    let data = format!("/api/v1/users/{id}/personal-data");
    until("the change with its address", EVENTUALLY, async || {
        let export = get(&format!("{data}?page_size=1000")).await;
        export["audit"]
            .as_array()?
            .iter()
            .any(|record| record["revision"].is_u64() && record["address"] == ADDRESS)
            .then_some(())
    })
    .await;
    assert_eq!(found(ann.get("/api/v1/auth/personal-data").send().await.is(200).text().as_bytes()), PERSONAL);
    admin.delete(&data).send().await.refused(409, "last_administrator");
    assert_eq!(found(&dump()), PERSONAL);

    let bob = crate::identity_restore::create_user(&admin, "bob").await;
    promote(bob.trim_start_matches("/api/v1/users/")).await;
    let erased = admin.delete(&format!("{data}?revoke_api_keys=true")).send().await.is(200).json();
    assert_eq!(erased["api_keys"]["revoked"], 1);
    crate::identity_restore::wait_invalid(&ann, &session).await;
    assert_eq!(get("/api/v1/audit/verification").await["intact"], true);

    let backup = admin.get("/api/v1/cluster/backup").send().await.is(200);
    let stores =
        [("database", dump()), ("backup", backup.body), ("member", files(&cluster.node(1).data_dir()))];
    // The log would have the address as an array of MessagePack.
    let octets = ADDRESS.parse::<Ipv6Addr>().expect("an address").octets();
    let packed: Vec<_> =
        octets.into_iter().flat_map(|byte| (byte > 0x7f).then_some(0xcc).into_iter().chain([byte])).collect();
    for (name, bytes) in stores {
        assert!(has(&bytes, id), "the {name} is searchable");
        assert_eq!(found(&bytes), [""; 0], "in the {name}");
        assert!(!has(&bytes, &packed), "in the {name}");
    }
    verify_without_a_node(&cluster, &url);
}

/// `audit verify --config` accepts the erasure, and finds a personal value that was changed.
fn verify_without_a_node(cluster: &TestCluster, url: &str) {
    let mut verify = Command::new(testkit::guardian());
    verify.args(["audit", "verify", "--config"]).arg(cluster.node(0).folder().join("guardian.toml"));
    verify.arg(format!("--set=identity.database_file={}", cluster.home().join("database").display()));
    let intact = verify.output().expect("guardian can be run");
    assert!(intact.status.success() && has(&intact.stdout, "are unchanged"), "{intact:?}");
    let forgery = "UPDATE personal_values SET value = 'eve@example.org' WHERE value = 'cy@example.org'";
    let forged = Command::new("psql").args([url, "--command", forgery]).output().expect("psql can be run");
    assert!(has(&forged.stdout, "UPDATE 1"), "{forged:?}");
    let changed = verify.output().expect("guardian can be run");
    assert!(changed.status.code() == Some(1) && has(&changed.stderr, "was changed"), "{changed:?}");
}
