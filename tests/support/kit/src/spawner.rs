//! One thread that lives as long as the program and spawns every node.
//!
//! Nodes exit with their parent (`--die-with-parent`). For the kernel, the parent is the thread that spawned them. A
//! test's own thread cannot be the parent, because it ends while other tests still use the cluster.

use std::io;
use std::process::{Child, Command};
use std::sync::LazyLock;
use std::sync::mpsc::{Sender, channel};

struct Request {
    command: Command,
    reply: Sender<io::Result<Child>>,
}

static SPAWNER: LazyLock<Option<Sender<Request>>> = LazyLock::new(|| {
    let (sender, requests) = channel::<Request>();
    let spawner = move || {
        for Request { mut command, reply } in requests {
            // The caller may have been aborted.
            let _ = reply.send(command.spawn());
        }
    };
    std::thread::Builder::new().name("spawner".to_owned()).spawn(spawner).ok().map(|_| sender)
});

/// Spawns the command on the thread that never ends.
pub(crate) fn spawn(command: Command) -> io::Result<Child> {
    let spawner = SPAWNER.as_ref().ok_or_else(|| io::Error::other("the spawner cannot be started"))?;
    let (reply, child) = channel();
    let gone = "the spawner has ended";
    spawner.send(Request { command, reply }).map_err(|_| io::Error::other(gone))?;
    child.recv().map_err(|_| io::Error::other(gone))?
}
