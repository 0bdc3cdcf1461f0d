//! Creates an API key: `cargo run --example create_key -- http://127.0.0.1:8080 API_KEY`.

use guardian_client::api::{ApiKeyRequestBody, Code, CreatedApiKeyBody, operations};
use guardian_client::{Client, Error};

pub async fn create_key(client: &Client) -> Result<String, Error> {
    let mut request = ApiKeyRequestBody::new("checkout service", ["config:document:read".to_owned()]);
    request.key_prefixes = Some(vec!["checkout.".to_owned()]);
    let call = client.project("demo").request(operations::create_api_key(&request));
    match call.json().await {
        Ok(CreatedApiKeyBody { key, .. }) => Ok(key.expose().to_owned()),
        Err(error) => match error.code() {
            Some(Code::QuotaExceeded) => Ok("the project has too many API keys".to_owned()),
            Some(Code::GrantExceedsOwn) => Ok("you cannot grant this permission".to_owned()),
            _ => Err(error),
        },
    }
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    use std::io::Write as _;
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [server, api_key] = &arguments[..] else { return Err("usage: create_key SERVER API_KEY".into()) };
    let client = Client::builder().endpoints([server]).api_key(api_key).build()?;
    Ok(writeln!(std::io::stdout(), "{}", create_key(&client).await?)?)
}
