//! Writes, reads and follows a config: `cargo run --example tour -- http://127.0.0.1:8080 API_KEY`.

use guardian_client::api::Code;
use guardian_client::{CallPrecondition, Client, Error, Selection};
use serde::{Deserialize, Serialize};

#[derive(Debug, Deserialize, PartialEq, Serialize)]
struct Limits {
    max_items: u32,
}

pub async fn tour(server: &str, api_key: &str) -> Result<(), Error> {
    let client = Client::builder().endpoints([server]).api_key(api_key).build()?;
    let environment = client.environment("demo", "default");

    // Create a config, then read it.
    environment.put("tour.limits", &Limits { max_items: 20 }, CallPrecondition::Absent).await?;
    let limits: Limits = environment.get("tour.limits").await?;
    assert_eq!(limits.max_items, 20);

    // A change names the version that it is based on, so it never overwrites the change of another client.
    environment.put("tour.limits", &Limits { max_items: 30 }, CallPrecondition::Version(1)).await?;
    let late = environment.put("tour.limits", &Limits { max_items: 40 }, CallPrecondition::Version(1)).await;
    assert_eq!(late.expect_err("another client was faster").code(), Some(Code::VersionConflict));

    // Keeps the configs current in memory. Reads from the snapshot never wait.
    let mut snapshot = environment.snapshot(Selection::all().prefix("tour.")).await?;
    assert_eq!(snapshot.view().get("tour.limits")?, Some(Limits { max_items: 30 }));
    environment.delete("tour.limits", CallPrecondition::Exists).message("the tour is over").await?;
    while snapshot.view().item("tour.limits").is_some() {
        snapshot.changed().await;
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [server, api_key] = &arguments[..] else {
        return Err(Error::Invalid("usage: tour SERVER API_KEY".to_owned()));
    };
    tour(server, api_key).await
}
