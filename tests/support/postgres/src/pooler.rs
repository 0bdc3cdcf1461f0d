//! A real `PgBouncer` from Debian's package, on loopback, with its default settings.

use crate::{PASSWORD, PAUSE, START_LIMIT, START_TRIES, Server, free_port, programs};
use std::fs;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Stdio};
use std::thread::sleep;
use std::time::Instant;

const PROGRAM: &str = "/usr/sbin/pgbouncer";
/// A shell script that runs the program `$1` until standard input is closed, and then removes the folder `$2`.
const SUPERVISOR: &str = r#"
"$1" "$2/settings" </dev/null >>"$2/log" 2>&1 &
read -r _
kill -KILL $! 2>/dev/null
wait $!
rm -rf "$2"
"#;

/// A connection pooler in front of a server. It is stopped on drop.
#[derive(Debug)]
pub struct Pooler {
    port: u16,
    supervisor: Child,
}

impl Pooler {
    /// Starts a pooler with this `pool_mode`; `None` if the program is not installed.
    pub fn start(server: &Server, mode: &str) -> Option<Self> {
        if !Path::new(PROGRAM).exists() {
            return None;
        }
        let started = (0..START_TRIES).find_map(|_| Self::try_start(server, mode));
        Some(started.expect("PgBouncer finds a free port"))
    }

    /// The port on loopback.
    pub fn port(&self) -> u16 {
        self.port
    }

    /// `None` if another process has taken the port.
    fn try_start(server: &Server, mode: &str) -> Option<Self> {
        let (folder, owner) = programs::folder();
        let port = free_port();
        let settings = format!(
            "[databases]\n* = host=127.0.0.1 port={}\n[pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\n\
             unix_socket_dir =\nauth_type = scram-sha-256\nauth_file = {}/users\npool_mode = {mode}\n",
            server.port(),
            folder.display(),
        );
        fs::write(folder.join("settings"), settings).expect("a writable folder");
        fs::write(folder.join("users"), format!("\"postgres\" \"{PASSWORD}\"\n")).expect("a writable folder");
        let mut shell = programs::command("/bin/sh".as_ref(), owner);
        shell.args(["-c", SUPERVISOR, "pooler-supervisor", PROGRAM]).arg(&folder);
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null()).process_group(0);
        let pooler = Self { port, supervisor: shell.spawn().expect("a shell can be run") };
        let deadline = Instant::now() + START_LIMIT;
        loop {
            let log = fs::read_to_string(folder.join("log")).unwrap_or_default();
            if log.contains("already in use") {
                return None;
            }
            if log.contains("process up") {
                return Some(pooler);
            }
            assert!(Instant::now() < deadline, "PgBouncer does not start: {log}");
            sleep(PAUSE);
        }
    }
}

impl Drop for Pooler {
    fn drop(&mut self) {
        // Waiting closes the standard input of the shell first.
        self.supervisor.wait().ok();
    }
}
