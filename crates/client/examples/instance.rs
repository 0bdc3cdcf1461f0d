//! Takes part in rollouts: `cargo run --example instance -- http://127.0.0.1:8080 API_KEY web-1`.

use guardian_client::{Client, EnvironmentClient, Error, InstanceOptions, Selection};
use serde::Deserialize;

#[derive(Deserialize)]
struct Limits {
    max_items: u32,
}

/// Passes each usable limit to `apply`, until `stop` completes.
pub async fn serve(
    environment: EnvironmentClient,
    id: &str,
    mut apply: impl FnMut(u32),
    stop: impl Future<Output = ()>,
) -> Result<(), Error> {
    let options = InstanceOptions::new(id).label("zone", "a");
    let mut instance = environment.instance(options, Selection::all().key("limits")).await?;
    let mut stop = std::pin::pin!(stop);
    loop {
        let snapshot = tokio::select! { snapshot = instance.next() => snapshot, () = &mut stop => break };
        match snapshot.get::<Limits>("limits") {
            Ok(Some(Limits { max_items: max_items @ 1..=200 })) => {
                apply(max_items);
                snapshot.accept();
            }
            // If this is a candidate, its rollout aborts, and the next snapshot is the stable one.
            Ok(_) => snapshot.reject("max_items must be between 1 and 200"),
            Err(error) => snapshot.reject(error),
        }
    }
    instance.goodbye().await;
    Ok(())
}

#[tokio::main]
async fn main() -> Result<(), Error> {
    use std::io::Write as _;
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [servers, api_key, id] = &arguments[..] else {
        return Err(Error::Invalid("usage: instance SERVERS API_KEY ID".to_owned()));
    };
    let client = Client::builder().endpoints(servers.split(',')).api_key(api_key).build()?;
    // Errors of a closed output are ignored.
    let show = |max_items| drop(writeln!(std::io::stdout(), "{max_items}"));
    let stop = async { drop(tokio::signal::ctrl_c().await) };
    serve(client.environment("demo", "default"), id, show, stop).await
}
