//! A real PostgreSQL server for tests: the installed one, or with the feature `container` one in a container.
//!
//! One server serves all tests of a process, each with its own databases. `TEST_DATABASE_URL` names another server to
//! use for that; its user must be allowed to create databases.

#[cfg(feature = "container")]
mod container;
#[cfg(not(feature = "container"))]
mod installed;
mod pooler;
#[cfg_attr(feature = "container", expect(dead_code, reason = "only the pooler is an installed program"))]
mod programs;

#[cfg(feature = "container")]
use container::OwnServer;
#[cfg(not(feature = "container"))]
use installed::OwnServer;
use parking_lot::Mutex;
pub use pooler::Pooler;
use std::net::{TcpListener, UdpSocket};
use std::process::Command;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU32, Ordering};
use std::thread::sleep;
use std::time::Duration;

/// Time limit for a start or a stop of a server.
const START_LIMIT: Duration = Duration::from_mins(1);
/// The password of the user `postgres`, which every connection needs, as in production.
const PASSWORD: &str = "postgres-of-the-tests";
const PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of attempts to start. An attempt fails when another process takes the port.
const START_TRIES: u32 = 5;
/// Number of attempts to create a database while its template is in use.
const CREATE_TRIES: u32 = 100;
/// The arguments of every server that is started here.
const SETTINGS: [&str; 6] = ["-c", "fsync=off", "-c", "max_connections=300", "-c", "shared_buffers=32MB"];

/// A server. If this process started it, it is stopped on drop.
#[derive(Debug)]
pub struct Server {
    /// The address without the name of a database, for `psql` and for the tests.
    base: String,
    /// The part of the address after the name of the database, from the `?`.
    parameters: String,
    /// The server, if it was started here.
    own: Option<OwnServer>,
    made: AtomicU32,
    templates: Mutex<Vec<String>>,
}

impl Server {
    /// The server that all tests of this process share.
    pub fn shared() -> &'static Self {
        static SHARED: OnceLock<Server> = OnceLock::new();
        SHARED.get_or_init(|| match std::env::var("TEST_DATABASE_URL") {
            Ok(url) if !url.is_empty() => Self::existing(&url),
            _ => Self::of(OwnServer::start(true)),
        })
    }

    fn existing(url: &str) -> Self {
        let (address, parameters) = url.split_once('?').unwrap_or((url, ""));
        let authority = address.find("://").map_or(0, |at| at + 3);
        let end = address[authority..].find('/').map_or(address.len(), |at| authority + at);
        let parameters = if parameters.is_empty() { String::new() } else { format!("?{parameters}") };
        Self::new(address[..end].to_owned(), parameters, None)
    }

    fn new(base: String, parameters: String, own: Option<OwnServer>) -> Self {
        Self { base, parameters, own, made: AtomicU32::new(0), templates: Mutex::default() }
    }

    /// Starts a private server for one test, which may stop it. `TEST_DATABASE_URL` cannot stand in for such a server, so
    /// without PostgreSQL's programs this reports a skip and returns `None`.
    pub fn start() -> Option<Self> {
        if !cfg!(feature = "container") && programs::installed().is_none() {
            let test = std::thread::current();
            testkit::skip_without(test.name().unwrap_or("a test with its own server"), "PostgreSQL's initdb");
            return None;
        }
        Some(Self::of(OwnServer::start(false)))
    }

    fn of(own: OwnServer) -> Self {
        let base = format!("postgres://postgres:{PASSWORD}@127.0.0.1:{}", own.port);
        Self::new(base, "?sslmode=disable".into(), Some(own))
    }

    /// The address of a database on this server.
    pub fn url(&self, database: &str) -> String {
        format!("{}/{database}{}", self.base, self.parameters)
    }

    /// The address of a new, empty database.
    pub fn empty(&self) -> String {
        let name = self.next_name();
        self.create(&name, "template0");
        self.url(&name)
    }

    /// The address of a new database, a copy of the template `name`. `prepare` is called once with the address of the
    /// template, to fill it. It must leave no connection open.
    pub fn copy_of(&self, name: &str, prepare: impl FnOnce(&str)) -> String {
        let template = format!("guardian_template_{}_{name}", std::process::id());
        {
            let mut templates = self.templates.lock();
            if !templates.contains(&template) {
                self.create(&template, "template0");
                prepare(&self.url(&template));
                templates.push(template.clone());
            }
        }
        let copy = self.next_name();
        self.create(&copy, &template);
        self.url(&copy)
    }

    fn next_name(&self) -> String {
        format!("guardian_test_{}_{}", std::process::id(), self.made.fetch_add(1, Ordering::Relaxed))
    }

    fn create(&self, name: &str, template: &str) {
        let create = format!("CREATE DATABASE {name} TEMPLATE {template}");
        for attempt in 1.. {
            let Err(error) = self.execute(&create) else { return };
            let busy = error.contains("being accessed by other users");
            assert!(busy && attempt < CREATE_TRIES, "{create}: {error}");
            sleep(PAUSE);
        }
    }

    fn execute(&self, statement: &str) -> Result<(), String> {
        match &self.own {
            Some(own) => own.execute(statement),
            None => psql(&self.url("postgres"), statement),
        }
    }

    /// The port on loopback. Only for a server that was started here.
    pub fn port(&self) -> u16 {
        self.own.as_ref().expect("a server that was started here").port
    }

    /// Runs a statement that must succeed, in the database `postgres`.
    pub fn run(&self, statement: &str) {
        self.execute(statement).unwrap_or_else(|error| panic!("{statement}: {error}"));
    }

    /// Starts a streaming standby of this server; `None` if the server runs in a container.
    pub fn standby(&self) -> Option<Self> {
        #[cfg(feature = "container")]
        let standby = None;
        #[cfg(not(feature = "container"))]
        let standby = self.own.as_ref().map(|_| OwnServer::standby_of(&self.url("postgres")));
        standby.map(Self::of)
    }

    /// Stops the server immediately, as in a crash, and keeps its data. Only for a server that was started here.
    pub fn stop(&self) {
        self.own.as_ref().expect("a server that was started here").stop();
    }

    /// Restarts a stopped server at the same address.
    pub fn resume(&self) {
        self.own.as_ref().expect("a server that was started here").resume();
    }
}

/// Runs a statement with the installed `psql`; the error is its message.
fn psql(url: &str, statement: &str) -> Result<(), String> {
    let output = Command::new("psql").args(["--no-psqlrc", "--quiet", "--command", statement, url]).output();
    let output = output.expect("psql can be run");
    if output.status.success() { Ok(()) } else { Err(String::from_utf8_lossy(&output.stderr).into_owned()) }
}

/// A port that no other test takes, even while its server is stopped. `tests/support/kit/src/ports.rs` lists the ranges
/// of all tests.
fn free_port() -> u16 {
    static NEXT_PORT: AtomicU32 = AtomicU32::new(0);
    let next = || 7000 + (std::process::id() * 97 + NEXT_PORT.fetch_add(1, Ordering::Relaxed)) % 1000;
    let ports = std::iter::repeat_with(next).take(1000).filter_map(|port| u16::try_from(port).ok());
    let mut locked = ports.filter_map(|port| Some((port, UdpSocket::bind(("127.0.0.1", port)).ok()?)));
    let is_free = |port: u16| TcpListener::bind(("127.0.0.1", port)).is_ok();
    let (port, lock) = locked.find(|(port, _)| is_free(*port)).expect("a free port");

    // The UDP socket is a lock that ends with the process, and leaves TCP free.
    std::mem::forget(lock);
    port
}
