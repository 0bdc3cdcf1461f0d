//! A real nginx, as one process that ends with its test.

use std::fs;
use std::process::{Child, Command};
use tempfile::TempDir;
use testkit::{EVENTUALLY, free_ports, skip_without, until};

/// Maximum number of attempts. An attempt fails when another process takes its port.
const ATTEMPTS_MAX: usize = 5;

#[derive(Debug)]
pub struct Nginx {
    /// The host and the port.
    pub address: String,
    process: Child,
    folder: TempDir,
}

impl Nginx {
    /// Starts nginx with this content of its `http` block, in which `ADDRESS` stands for a free address. `None` if
    /// nginx is not installed.
    pub async fn start(http: &str) -> Option<Self> {
        for _ in 0..ATTEMPTS_MAX {
            let folder = tempfile::tempdir().expect("a folder");
            let address = format!("127.0.0.1:{}", free_ports(1)[0]);
            let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
                .map(|name| format!("{name}_temp_path {name};"));
            let settings = format!(
                "daemon off; master_process off; pid pid; error_log log; events {{}}\nhttp {{ access_log off; {}\n{}\n}}",
                temporary.join(" "),
                http.replace("ADDRESS", &address),
            );
            fs::write(folder.path().join("nginx.conf"), settings).expect("the folder is writable");
            let spawn = |program| {
                Command::new(program)
                    .arg("-p")
                    .arg(folder.path())
                    .args(["-c", "nginx.conf", "-e", "log"])
                    .spawn()
            };
            let Ok(process) = spawn("nginx").or_else(|_| spawn("/usr/sbin/nginx")) else {
                skip_without("the commands behind nginx", "nginx");
                return None;
            };
            let mut nginx = Self { address, process, folder };
            // nginx writes its process id once it listens.
            let listens = until("nginx starts", EVENTUALLY, async || {
                let ended = nginx.process.try_wait().expect("the status of the process is readable");
                ended.map(|_| false).or_else(|| nginx.folder.path().join("pid").exists().then_some(true))
            });
            if listens.await {
                return Some(nginx);
            }
            let log = fs::read_to_string(nginx.folder.path().join("log")).unwrap_or_default();
            assert!(log.contains("in use"), "nginx has ended: {log}");
        }
        panic!("no free port in {ATTEMPTS_MAX} attempts");
    }

    /// Starts nginx with one location for all paths, and its defaults otherwise.
    pub async fn with_location(directives: &str) -> Option<Self> {
        Self::start(&format!("server {{ listen ADDRESS; location / {{ {directives} }} }}")).await
    }

    /// The URL without TLS.
    pub fn url(&self) -> String {
        format!("http://{}", self.address)
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        // It may have ended.
        let _ = self.process.kill().and_then(|()| self.process.wait());
    }
}
