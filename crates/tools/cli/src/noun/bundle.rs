//! `guardian cluster bundle`: writes a support bundle, one file with the diagnostics of all nodes.

use crate::download::Destination;
use crate::invocation::Invocation;
use crate::output::{counted, note};
use guardian_client::api::{ClusterBody, operations};
use guardian_client::{Call, Client};
use guardian_toolkit::exit;
use guardian_toolkit::failure::{Failure, Result};
use serde_json::{Map, Value, json};
use std::path::Path;

/// Writes the file, which must not exist yet. For a node that does not respond, the file contains the error.
pub async fn write(invocation: &Invocation, path: &Path) -> Result {
    let cluster: ClusterBody = invocation.request(operations::get_cluster())?.json().await?;
    let mut nodes = Map::new();
    let mut responding = 0;
    for member in &cluster.members {
        let state = node(&invocation.target.client_at(&member.api_url)?).await;
        let error = |part: &str| state[part]["error"].as_str();
        if let Some(error) = error("diagnostics").or_else(|| error("metrics")) {
            note(&format!("warning: the state of {} is incomplete: {error}", member.name));
        }
        responding += usize::from(error("diagnostics").is_none() || error("metrics").is_none());
        nodes.insert(member.name.clone(), state);
    }
    let mut destination = Destination::open(path)?;
    if !destination.is_stream() && path.symlink_metadata().is_ok() {
        return Err(Failure::new(exit::FAILED, format!("cannot write {}: File exists", path.display())));
    }
    if !destination.write(json!({ "cluster": cluster, "nodes": nodes }).to_string().as_bytes())? {
        return Err(Failure::new(exit::FAILED, "standard output was closed before the end of the bundle"));
    }
    let path = path.display();
    let nodes = counted(&responding, "node");
    destination.complete(&invocation.out, &format!("{path} has the state of {nodes}, without documents."))
}

async fn node(client: &Client) -> Value {
    let diagnostics = client.request(operations::get_diagnostics()).untyped().json::<Value>();
    json!({
        "ready": asked(client.request(operations::readyz()).untyped()).await,
        "diagnostics": diagnostics.await.unwrap_or_else(failed),
        "metrics": asked(client.request(operations::metrics())).await,
    })
}

/// Makes the call. Returns the response body as JSON or text, or the error if the call fails.
async fn asked(call: Call) -> Value {
    call.send().await.map_or_else(failed, |answer| {
        let text = String::from_utf8_lossy(&answer.body).into_owned();
        serde_json::from_str(&text).unwrap_or(Value::String(text))
    })
}

fn failed(error: guardian_client::Error) -> Value {
    json!({ "error": Failure::from(error).message() })
}
