//! A real PostgreSQL server for tests. It comes from Debian's package, and runs in a temporary folder on a free port.
//!
//! `TEST_DATABASE_URL` names another server to use; its user must be allowed to create databases. One server serves all
//! tests of a process, each with its own databases. A supervising shell reads a pipe from the test process. When the
//! process exits for any reason, the pipe closes, and the shell stops the server and removes its folder.

mod programs;

use programs::{RunAs, binaries, run};
use std::fs;
use std::io::Write;
use std::net::TcpListener;
use std::os::unix::fs::chown;
use std::os::unix::process::CommandExt;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Mutex, OnceLock};
use std::thread::sleep;
use std::time::{Duration, Instant};

/// Time limit for a start or a stop of a server.
const START_LIMIT: Duration = Duration::from_mins(1);
/// The password of the user `postgres`, which every connection needs, as in production.
const PASSWORD: &str = "postgres-of-the-tests";
const PAUSE: Duration = Duration::from_millis(50);
/// Maximum number of attempts to start. An attempt fails when another process takes the port.
const START_TRIES: u32 = 5;
/// Number of attempts to create a database while its template is in use.
const CREATE_TRIES: u32 = 100;

/// A shell script that runs the server `$1` on the folder `$2` and the port `$3` until standard input is closed. It
/// then removes the folder `$4`, unless the input was `keep`.
const SUPERVISOR: &str = r#"
"$1" -D "$2" -p "$3" -c listen_addresses=127.0.0.1 -c unix_socket_directories= -c fsync=off \
    -c max_connections=300 -c shared_buffers=32MB </dev/null >>"$4/log" 2>&1 &
read -r word || word=remove
kill -QUIT $! 2>/dev/null
wait $!
[ "$word" = keep ] || rm -rf "$4"
"#;

/// A server. If this process started it, it is stopped on drop.
#[derive(Debug)]
pub struct Server {
    /// The address without the name of a database, for `psql` and for the tests.
    base: String,
    /// The part of the address after the name of the database, from the `?`.
    parameters: String,
    /// The server, if it was started here.
    own: Option<LocalServer>,
    made: AtomicU32,
    templates: Mutex<Vec<String>>,
}

#[derive(Debug)]
struct LocalServer {
    folder: PathBuf,
    port: u16,
    owner: Option<RunAs>,
    supervisor: Mutex<Option<Child>>,
}

impl Server {
    /// The server that all tests of this process share.
    pub fn shared() -> &'static Self {
        static SHARED: OnceLock<Server> = OnceLock::new();
        SHARED.get_or_init(|| match std::env::var("TEST_DATABASE_URL") {
            Ok(url) if !url.is_empty() => Self::existing(&url),
            _ => Self::start(),
        })
    }

    fn existing(url: &str) -> Self {
        let (address, parameters) = url.split_once('?').unwrap_or((url, ""));
        let authority = address.find("://").map_or(0, |at| at + 3);
        let end = address[authority..].find('/').map_or(address.len(), |at| authority + at);
        let parameters = if parameters.is_empty() { String::new() } else { format!("?{parameters}") };
        Self::new(address[..end].to_owned(), parameters, None)
    }

    fn new(base: String, parameters: String, own: Option<LocalServer>) -> Self {
        Self { base, parameters, own, made: AtomicU32::new(0), templates: Mutex::default() }
    }

    /// Starts a private server for one test. The test may stop it.
    pub fn start() -> Self {
        let owner = RunAs::needed();
        let folder = tempfile::Builder::new()
            .prefix("guardian-postgres-")
            .tempdir()
            .expect("a temporary folder")
            .keep();
        if let Some(owner) = owner {
            chown(&folder, Some(owner.user), Some(owner.group)).expect("root may change the owner");
        }
        let data = folder.join("data");
        let password = folder.join("password");
        fs::write(&password, PASSWORD).expect("a writable folder");
        let mut initdb = programs::command(&binaries().join("initdb"), owner);
        initdb.args([
            "--username=postgres",
            "--auth=scram-sha-256",
            "--encoding=UTF8",
            "--no-sync",
            "--locale=C.UTF-8",
        ]);
        run(initdb.arg("--pgdata").arg(&data).arg("--pwfile").arg(&password));
        for attempt in 1.. {
            let port = free_port();
            let own = LocalServer { folder: folder.clone(), port, owner, supervisor: Mutex::new(None) };
            if own.run() {
                let base = format!("postgres://postgres:{PASSWORD}@127.0.0.1:{port}");
                return Self::new(base, "?sslmode=disable".into(), Some(own));
            }
            assert!(attempt < START_TRIES, "PostgreSQL does not start: {}", own.log());
        }
        unreachable!("the loop ends by returning or by its assertion")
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
            let mut templates = self.templates.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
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
            let output = self.psql(&create);
            if output.status.success() {
                return;
            }
            let error = String::from_utf8_lossy(&output.stderr).into_owned();
            let busy = error.contains("being accessed by other users");
            assert!(busy && attempt < CREATE_TRIES, "{create}: {error}");
            sleep(PAUSE);
        }
    }

    fn psql(&self, statement: &str) -> std::process::Output {
        let maintenance = self.url("postgres");
        Command::new("psql")
            .args(["--no-psqlrc", "--quiet", "--command", statement, &maintenance])
            .output()
            .expect("psql can be run")
    }

    /// Stops the server immediately, as in a crash, and keeps its data. Only for a server that was started here.
    pub fn stop(&self) {
        self.own.as_ref().expect("a server that was started here").stop("keep\n");
    }

    /// Restarts a stopped server at the same address.
    pub fn resume(&self) {
        let own = self.own.as_ref().expect("a server that was started here");
        assert!(own.run(), "PostgreSQL does not start again: {}", own.log());
    }
}

impl LocalServer {
    /// Starts the server; false if it ends before it responds.
    fn run(&self) -> bool {
        let mut supervisor = programs::command("/bin/sh".as_ref(), self.owner);
        supervisor.args(["-c", SUPERVISOR, "postgres-supervisor"]);
        supervisor.arg(binaries().join("postgres")).arg(self.folder.join("data"));
        supervisor.arg(self.port.to_string()).arg(&self.folder);
        // In its own process group, so that an interrupt of the tests does not end the shell.
        supervisor.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let child = supervisor.spawn().expect("a shell can be run");
        *self.supervisor.lock().unwrap_or_else(std::sync::PoisonError::into_inner) = Some(child);
        let deadline = Instant::now() + START_LIMIT;
        while Instant::now() < deadline {
            let mut ready = Command::new(binaries().join("pg_isready"));
            ready.args(["--quiet", "--host=127.0.0.1", "--port", &self.port.to_string()]);
            if ready.status().is_ok_and(|status| status.success()) && self.is_ours() {
                return true;
            }
            if self.log().contains("could not bind") || self.log().contains("FATAL:  lock file") {
                break;
            }
            sleep(PAUSE);
        }
        self.stop("keep\n");
        false
    }

    /// Whether the server on the port uses this folder. Another server may have taken the port first.
    fn is_ours(&self) -> bool {
        let lines = fs::read_to_string(self.folder.join("data/postmaster.pid")).unwrap_or_default();
        lines.lines().nth(3) == Some(self.port.to_string().as_str()) && lines.contains("ready")
    }

    fn log(&self) -> String {
        fs::read_to_string(self.folder.join("log")).unwrap_or_default()
    }

    fn stop(&self, word: &str) {
        let mut held = self.supervisor.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
        if let Some(mut child) = held.take() {
            if let Some(mut input) = child.stdin.take() {
                // The shell may have ended already.
                input.write_all(word.as_bytes()).ok();
            }
            child.wait().ok();
        }
    }
}

impl Drop for LocalServer {
    fn drop(&mut self) {
        let running = self.supervisor.get_mut().unwrap_or_else(std::sync::PoisonError::into_inner).is_some();
        self.stop("remove\n");
        if !running {
            fs::remove_dir_all(&self.folder).ok();
        }
    }
}

fn free_port() -> u16 {
    let listener = TcpListener::bind(("127.0.0.1", 0)).expect("a free port");
    listener.local_addr().expect("a bound socket").port()
}
