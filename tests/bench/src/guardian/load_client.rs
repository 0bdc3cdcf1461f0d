//! The measured requests to Guardian: puts a document that is bound to a schema, reads it, and checks each response.

use anyhow::{Context, Result, ensure};

use crate::cluster::{Client, Operation};
use crate::document::Document;
use crate::wire::{HttpConnection, RequestTemplate};

pub struct GuardianLoadClient {
    connection: HttpConnection,
    create: RequestTemplate,
    create_body: Document,
    write: RequestTemplate,
    write_body: Document,
    linearizable: RequestTemplate,
    stale: RequestTemplate,
    /// The revision of this client's last write: the next must be higher.
    revision: u64,
}

impl GuardianLoadClient {
    pub(super) async fn open(authority: &str, environment_path: &str, api_key: &str) -> Result<Self> {
        let headers = format!("host: {authority}\r\nauthorization: Bearer {api_key}\r\n");
        let put = |condition: &str, body: &mut Document| {
            let headers = format!("{headers}content-type: application/json\r\n{condition}: *\r\n");
            RequestTemplate::new(
                &format!("PUT {environment_path}/configs/"),
                "",
                &headers,
                body.fill(0, 0).len(),
            )
        };
        let get =
            |after| RequestTemplate::new(&format!("GET {environment_path}/configs/"), after, &headers, 0);
        let mut create_body = Document::new(r#"{"content":"#, r#","schema":{"name":"bench"}}"#);
        let mut write_body = Document::new(r#"{"content":"#, "}");
        Ok(Self {
            connection: HttpConnection::open(authority, Some("guardian-revision:")).await?,
            create: put("if-none-match", &mut create_body),
            create_body,
            write: put("if-match", &mut write_body),
            write_body,
            linearizable: get("/content?consistency=linearizable"),
            stale: get("/content?consistency=stale"),
            revision: 0,
        })
    }
}

impl Client for GuardianLoadClient {
    async fn call(&mut self, operation: Operation, key: usize, sequence: u64) -> Result<()> {
        let (request, status) = match operation {
            Operation::Create => (self.create.fill(key, self.create_body.fill(key, sequence)), 201),
            Operation::Write => (self.write.fill(key, self.write_body.fill(key, sequence)), 200),
            Operation::LinearizableRead => (self.linearizable.fill(key, &[]), 200),
            Operation::StaleRead => (self.stale.fill(key, &[]), 200),
        };
        let body = self.connection.exchange(request, status).await?;
        if operation.is_read() {
            return self.write_body.check(key, body);
        }
        // A higher revision alone proves no change, because other clients raise it too.
        ensure!(
            !std::str::from_utf8(body)?.contains(r#""unchanged""#),
            "the write left the config unchanged"
        );
        let revision: u64 =
            self.connection.header().parse().context("a response without Guardian-Revision")?;
        ensure!(
            revision > self.revision,
            "revision {revision} does not exceed the previous one, {}",
            self.revision
        );
        self.revision = revision;
        Ok(())
    }
}
