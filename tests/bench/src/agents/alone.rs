//! The memory of a single agent with 100 configs of 10 KB.

use std::path::PathBuf;
use std::time::Duration;

use anyhow::{Result, ensure};
use guardian_api::{
    BindingField, Document, ExpectedVersion, TransactionBody, TransactionOperationBody,
    TransactionOperationKind,
};
use http::{Method, StatusCode};
use tokio::time::sleep;

use super::Settings;
use super::file::{document, now_us, wait};
use super::fleet::{file, write_settings};
use crate::guardian::{Guardian, text};
use crate::server::{End, Memory, Server};

const CONFIGS: usize = 100;
const BYTES: usize = 10_000;
/// The agent ends its idle threads after 10 s.
const IDLE_AFTER: Duration = Duration::from_secs(12);
/// Time limit for the background work of the agent.
const SETTLES_WITHIN: Duration = Duration::from_mins(1);

/// Starts an agent, changes all its configs at once, and returns its memory when it is idle again.
pub async fn measure(settings: &Settings, guardian: &Guardian) -> Result<Memory> {
    let folder = settings.agents_dir.join("alone");
    let keys: Vec<String> = (0..CONFIGS).map(|config| format!("alone.{config}")).collect();
    let files: Vec<PathBuf> = keys.iter().map(|key| folder.join(file(key))).collect();
    put(guardian, &keys, 0).await?;
    let path = write_settings(&folder, guardian, &keys)?;
    let arguments = vec!["agent".into(), "--config".into(), path.into()];
    let mut agent = Server::start(&settings.program, arguments, settings.data_dir.join("alone.log"))?;
    wait(&files, 0, 0).await?;
    let began = now_us()?;
    put(guardian, &keys, 1).await?;
    wait(&files, 1, began).await?;
    sleep(IDLE_AFTER).await;
    agent.settle(SETTLES_WITHIN).await?;
    let memory = agent.memory()?;
    agent.end(End::Stop).await?;
    Ok(memory)
}

/// Writes all configs in one transaction.
async fn put(guardian: &Guardian, keys: &[String], number: u64) -> Result<()> {
    let content = Document::new(document(number, BYTES))?;
    let operations = keys.iter().map(|key| TransactionOperationBody {
        op: TransactionOperationKind::Put,
        environment: guardian.environment().to_owned(),
        key: key.clone(),
        expected_version: ExpectedVersion::Any,
        expected_etag: None,
        content: Some(content.clone()),
        schema: BindingField::default(),
        mode: None,
        inherit_schema: false,
    });
    let body =
        serde_json::to_vec(&TransactionBody { operations: operations.collect(), message: None })?.into();
    let mut client = guardian.connect(0).await?;
    let uri = format!("{}/transactions", guardian.project_path()).parse()?;
    let headers = client.headers.body.clone();
    let (status, answer) = client.send(Method::POST, uri, headers, body).await?;
    ensure!(status == StatusCode::OK, "{status} {}", text(&answer));
    Ok(())
}
