//! `guardian cluster bundle`: writes a support bundle, one file with the diagnostics of all nodes.

use crate::failure::{Failure, Result};
use crate::invocation::Invocation;
use guardian_client::api::ClusterBody;
use guardian_client::{Call, Client, Method};
use serde_json::{Map, Value, json};
use std::fs::{self, File};
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

/// Writes the file, which must not exist yet. For a node that does not respond, the file contains the error.
pub async fn write(invocation: &Invocation, path: &Path) -> Result {
    let cluster: ClusterBody = invocation.call(Method::GET, &["cluster"])?.json().await?;
    let mut nodes = Map::new();
    for member in &cluster.members {
        let client = invocation.target.client_at(&member.api_url)?;
        nodes.insert(member.name.clone(), node(&client).await);
    }
    let count = nodes.len();
    let bundle = json!({ "cluster": cluster, "nodes": nodes });
    let failed = |error| Failure::io(format!("cannot write {}", path.display()), &error);
    let mut file = File::options().write(true).create_new(true).mode(0o600).open(path).map_err(failed)?;
    let written = file.write_all(bundle.to_string().as_bytes());
    written.inspect_err(|_| drop(fs::remove_file(path))).map_err(failed)?;
    invocation.out.text(&format!("{} has the state of {count} nodes, without documents.", path.display()))
}

async fn node(client: &Client) -> Value {
    json!({
        "ready": asked(client.call_path(Method::GET, "/readyz")).await,
        "diagnostics": asked(client.call(Method::GET, &["cluster", "diagnostics"])).await,
        "metrics": asked(client.call_path(Method::GET, "/metrics")).await,
    })
}

/// Makes the call. Returns the response body as JSON or text, or the error if the call fails.
async fn asked(call: Call) -> Value {
    match call.send().await {
        Ok(answer) => {
            let text = String::from_utf8_lossy(&answer.body).into_owned();
            serde_json::from_str(&text).unwrap_or(Value::String(text))
        }
        Err(error) => json!({ "error": Failure::from(error).message() }),
    }
}
