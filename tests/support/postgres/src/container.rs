//! A server in a container, started with `testcontainers`. It needs a container engine and no installed PostgreSQL.

use crate::{PASSWORD, PAUSE, SETTINGS, START_LIMIT, START_TRIES, free_port};
use std::collections::HashMap;
use std::thread;
use std::time::Instant;
use testcontainers::bollard::models::PortBinding;
use testcontainers::core::{CmdWaitFor, ExecCommand};
use testcontainers::runners::SyncRunner as _;
use testcontainers::{Container, GenericImage, ImageExt as _, TestcontainersError};

const IMAGE: (&str, &str) = ("postgres", "17-alpine");
/// The server ends after this many seconds. The shared server is never dropped, and neither is the server of a test
/// that is killed.
const LIFETIME_SECONDS: &str = "3600";

/// A container with a server. It is removed on drop.
#[derive(Debug)]
pub(crate) struct OwnServer {
    /// `None` only during the drop.
    container: Option<Container<GenericImage>>,
    pub(crate) port: u16,
}

impl OwnServer {
    /// Starts a server. The engine removes the container of a `shared` server when that server ends.
    pub(crate) fn start(shared: bool) -> Self {
        for attempt in 1.. {
            // A port that the engine chooses would change with each restart.
            let port = free_port();
            match outside_runtime(|| create(port, shared)) {
                Ok(container) => {
                    let server = Self { container: Some(container), port };
                    server.wait_ready();
                    return server;
                }
                Err(error) => {
                    let text = error.to_string();
                    let is_taken = text.contains("already allocated") || text.contains("already in use");
                    assert!(is_taken && attempt < START_TRIES, "no container with PostgreSQL starts: {text}");
                }
            }
        }
        unreachable!("the loop ends by returning or by its assertion")
    }

    /// Stops the server immediately, and keeps its data.
    pub(crate) fn stop(&self) {
        outside_runtime(|| self.container().stop_with_timeout(Some(0)))
            .expect("the container can be stopped");
    }

    pub(crate) fn resume(&self) {
        outside_runtime(|| self.container().start()).expect("the container can be started again");
        self.wait_ready();
    }

    /// Runs a statement with the container's `psql`; the error is its message.
    pub(crate) fn execute(&self, statement: &str) -> Result<(), String> {
        // Over TCP, because the image first runs a temporary server that listens only on a Unix socket.
        let url = format!("postgres://postgres:{PASSWORD}@127.0.0.1/postgres");
        let psql = ExecCommand::new(["psql", "--no-psqlrc", "--quiet", "--command", statement, &url]);
        let ended = outside_runtime(|| {
            let mut run = self.container().exec(psql.with_cmd_ready_condition(CmdWaitFor::exit()))?;
            Ok::<_, TestcontainersError>((run.stderr_to_vec()?, run.exit_code()?))
        });
        match ended.map_err(|error| error.to_string())? {
            (_, Some(0)) => Ok(()),
            (message, _) => Err(String::from_utf8_lossy(&message).into_owned()),
        }
    }

    fn wait_ready(&self) {
        let deadline = Instant::now() + START_LIMIT;
        while let Err(error) = self.execute("SELECT 1") {
            assert!(Instant::now() < deadline, "PostgreSQL does not start in its container: {error}");
            thread::sleep(PAUSE);
        }
    }

    fn container(&self) -> &Container<GenericImage> {
        self.container.as_ref().expect("the server is not dropped")
    }
}

impl Drop for OwnServer {
    fn drop(&mut self) {
        let container = self.container.take();
        outside_runtime(|| drop(container));
    }
}

fn create(port: u16, shared: bool) -> Result<Container<GenericImage>, TestcontainersError> {
    // `timeout` of BusyBox runs the command as the process itself, and the first process of a container ignores most
    // signals. The shell keeps that place.
    let run =
        ["-c", r#"timeout -s QUIT "$@"; exit"#, "sh", LIFETIME_SECONDS, "docker-entrypoint.sh", "postgres"];
    GenericImage::new(IMAGE.0, IMAGE.1)
        .with_entrypoint("sh")
        .with_cmd(run.into_iter().chain(SETTINGS))
        .with_env_var("POSTGRES_PASSWORD", PASSWORD)
        .with_env_var("POSTGRES_INITDB_ARGS", "--no-sync --encoding=UTF8 --locale=C.UTF-8")
        .with_host_config_modifier(move |host| {
            // Only on loopback, because the password is no secret.
            let binding =
                PortBinding { host_ip: Some("127.0.0.1".to_owned()), host_port: Some(port.to_string()) };
            host.port_bindings = Some(HashMap::from([("5432/tcp".to_owned(), Some(vec![binding]))]));
            host.publish_all_ports = Some(false);
            host.auto_remove = Some(shared);
        })
        .start()
}

/// Runs `work` on another thread. The blocking calls of `testcontainers` panic on the thread of an async test.
fn outside_runtime<T: Send>(work: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| scope.spawn(work).join()).unwrap_or_else(|panic| std::panic::resume_unwind(panic))
}
