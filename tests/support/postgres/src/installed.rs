//! A server from the installed programs, in a temporary folder on a free port.
//!
//! A supervising shell reads a pipe from the test process. When the process exits for any reason, the pipe closes, and
//! the shell stops the server and removes its folder.

use crate::programs::{self, RunAs, binaries, run};
use crate::{PASSWORD, PAUSE, SETTINGS, START_LIMIT, START_TRIES, free_port, psql};
use parking_lot::Mutex;
use std::fs;
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::Instant;

/// A shell script that runs the server `$1` with the remaining arguments until standard input is closed. It then removes
/// the folder `$2`, unless the input was `keep`.
const SUPERVISOR: &str = r#"
server=$1 folder=$2
shift 2
"$server" -D "$folder/data" -c listen_addresses=127.0.0.1 -c unix_socket_directories= "$@" \
    </dev/null >>"$folder/log" 2>&1 &
read -r word || word=remove
kill -QUIT $! 2>/dev/null
wait $!
[ "$word" = keep ] || rm -rf "$folder"
"#;

/// A server and its folder. Both are removed on drop.
#[derive(Debug)]
pub(crate) struct OwnServer {
    folder: PathBuf,
    pub(crate) port: u16,
    owner: Option<RunAs>,
    supervisor: Mutex<Option<Child>>,
}

impl OwnServer {
    /// Starts a server. A shared server needs nothing else, because every server ends with this process.
    pub(crate) fn start(_shared: bool) -> Self {
        let (folder, owner) = programs::folder();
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
        run(initdb.arg("--pgdata").arg(folder.join("data")).arg("--pwfile").arg(&password));
        Self::on_free_port(&folder, owner)
    }

    /// Starts a streaming standby of the server at this address.
    pub(crate) fn standby_of(primary: &str) -> Self {
        let (folder, owner) = programs::folder();
        let mut copy = programs::command(&binaries().join("pg_basebackup"), owner);
        copy.args(["--write-recovery-conf", "--checkpoint=fast", "--no-sync", "--dbname", primary]);
        run(copy.arg("--pgdata").arg(folder.join("data")));
        Self::on_free_port(&folder, owner)
    }

    fn on_free_port(folder: &Path, owner: Option<RunAs>) -> Self {
        for attempt in 1.. {
            let port = free_port();
            let own = Self { folder: folder.to_owned(), port, owner, supervisor: Mutex::new(None) };
            if own.run() {
                return own;
            }
            assert!(attempt < START_TRIES, "PostgreSQL does not start: {}", own.log());
        }
        unreachable!("the loop ends by returning or by its assertion")
    }

    /// Stops the server immediately, and keeps its data.
    pub(crate) fn stop(&self) {
        self.end("keep\n");
    }

    pub(crate) fn resume(&self) {
        assert!(self.run(), "PostgreSQL does not start again: {}", self.log());
    }

    /// Runs a statement; the error is the message of `psql`.
    pub(crate) fn execute(&self, statement: &str) -> Result<(), String> {
        psql(
            &format!("postgres://postgres:{PASSWORD}@127.0.0.1:{}/postgres?sslmode=disable", self.port),
            statement,
        )
    }

    /// Starts the server; false if it ends before it responds.
    fn run(&self) -> bool {
        let mut supervisor = programs::command("/bin/sh".as_ref(), self.owner);
        supervisor.args(["-c", SUPERVISOR, "postgres-supervisor"]);
        supervisor.arg(binaries().join("postgres")).arg(&self.folder);
        supervisor.args(["-p", &self.port.to_string()]).args(SETTINGS);
        // In its own process group, so that an interrupt of the tests does not end the shell.
        supervisor.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let child = supervisor.spawn().expect("a shell can be run");
        *self.supervisor.lock() = Some(child);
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
        self.end("keep\n");
        false
    }

    /// Whether the server on the port uses this folder. Another server may have taken the port first.
    fn is_ours(&self) -> bool {
        let lines = fs::read_to_string(self.folder.join("data/postmaster.pid")).unwrap_or_default();
        lines.lines().nth(3) == Some(self.port.to_string().as_str())
            && (lines.contains("ready") || lines.contains("standby"))
    }

    fn log(&self) -> String {
        fs::read_to_string(self.folder.join("log")).unwrap_or_default()
    }

    fn end(&self, word: &str) {
        let mut held = self.supervisor.lock();
        if let Some(mut child) = held.take() {
            if let Some(mut input) = child.stdin.take() {
                // The shell may have ended already.
                input.write_all(word.as_bytes()).ok();
            }
            child.wait().ok();
        }
    }
}

impl Drop for OwnServer {
    fn drop(&mut self) {
        let running = self.supervisor.get_mut().is_some();
        self.end("remove\n");
        if !running {
            fs::remove_dir_all(&self.folder).ok();
        }
    }
}
