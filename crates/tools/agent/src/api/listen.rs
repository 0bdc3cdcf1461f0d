//! The listeners of the local API: a Unix socket, and TCP addresses.

use super::access::ListenerAccess;
use super::{Source, answer};
use crate::disk::{Attributes, beside};
use crate::settings::ApiSettings;
use guardian_toolkit::failure::{Failure, Result};
use guardian_toolkit::output::note;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use std::convert::Infallible;
use std::fs;
use std::io;
use std::net::SocketAddr;
use std::os::unix::fs::{FileTypeExt as _, MetadataExt as _};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, UnixListener};
use tokio::sync::Semaphore;
use tokio::time::{sleep, timeout};

/// Maximum number of connections of a listener. Further connections wait.
const CONNECTIONS_MAX: usize = 1024;
/// Maximum size of the headers of a request.
const HEADERS_BYTES_MAX: usize = 16 * 1024;
const HEADERS_TIMEOUT: Duration = Duration::from_secs(10);
/// Pause after a connection could not be accepted, for example because of too many open files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// Interval at which an idle Unix socket is looked for at its path.
const SOCKET_PAUSE: Duration = Duration::from_secs(2);
const SOCKET_MODE: u32 = 0o660;

/// A socket that accepts connections, with its permitted clients.
#[derive(Debug)]
pub struct Listener {
    socket: ListenSocket,
    access: ListenerAccess,
}

#[derive(Debug)]
enum ListenSocket {
    Unix(UnixListener, PathBuf, Attributes),
    Tcp(TcpListener),
}

/// Opens the listeners of the settings. Paths are relative to `folder`.
pub async fn listeners(settings: &ApiSettings, folder: &Path) -> Result<Vec<Listener>> {
    let invalid = |why: &str| Err(Failure::usage(format!("the settings of `api`: {why}")));
    let mut listeners = Vec::new();

    if let Some(path) = &settings.socket {
        let attributes =
            Attributes::parse(settings.socket_mode.as_deref(), SOCKET_MODE, settings.socket_owner.as_deref());
        let attributes = attributes.map_err(|reason| Failure::usage(format!("the socket: {reason}")))?;
        let path = folder.join(path);
        let socket = unix(&path, attributes);
        let socket =
            socket.map_err(|error| Failure::io(format_args!("cannot open {}", path.display()), &error))?;
        let socket = ListenSocket::Unix(socket, path, attributes);
        listeners.push(Listener { socket, access: ListenerAccess::Socket });
    }

    if let Some(address) = settings.listen {
        if !address.ip().is_loopback() {
            return invalid("`listen` must be a loopback address, such as 127.0.0.1:8181");
        }
        let access = match (&settings.token_file, settings.unauthenticated) {
            (Some(file), false) => ListenerAccess::Token(private(&folder.join(file))?.to_owned()),
            (None, true) => ListenerAccess::Machine,
            _ => return invalid("`listen` needs either `token_file` or `unauthenticated = true`"),
        };
        listeners.push(Listener { socket: tcp(address).await?, access });
    }

    if let Some(address) = settings.metrics_listen {
        listeners.push(Listener { socket: tcp(address).await?, access: ListenerAccess::Probes });
    }

    if listeners.is_empty() {
        return invalid("`socket`, `listen` or `metrics_listen` is needed");
    }
    Ok(listeners)
}

/// Opens a Unix socket. The socket appears at its path only after its mode and owner are set. Replaces a stale socket
/// left by a killed agent.
fn unix(path: &Path, attributes: Attributes) -> io::Result<UnixListener> {
    match fs::symlink_metadata(path) {
        Ok(found) if !found.file_type().is_socket() => {
            return Err(io::Error::other("it exists and is not a socket"));
        }
        Ok(_) if UnixStream::connect(path).is_ok() => {
            return Err(io::Error::other("another process listens there"));
        }
        _ => {}
    }
    attributes.create_parents(path)?;
    let temporary = beside(path, None);
    let _ = fs::remove_file(&temporary);
    let socket = UnixListener::bind(&temporary)?;
    attributes.set_at(&temporary)?;
    fs::rename(&temporary, path)?;
    Ok(socket)
}

/// Accepts a connection. Opens the socket again if it was removed, for example with its folder.
async fn accept(
    socket: &mut UnixListener,
    path: &Path,
    attributes: Attributes,
) -> io::Result<tokio::net::UnixStream> {
    loop {
        if let Ok(accepted) = timeout(SOCKET_PAUSE, socket.accept()).await {
            return accepted.map(|(stream, _)| stream);
        }
        // A failure is retried after the next pause.
        if !path.exists()
            && let Ok(new) = unix(path, attributes)
        {
            *socket = new;
            note(&format!("{}: repaired, because it was removed", path.display()));
        }
    }
}

async fn tcp(address: SocketAddr) -> Result<ListenSocket> {
    let bound = TcpListener::bind(address).await;
    bound
        .map(ListenSocket::Tcp)
        .map_err(|error| Failure::io(format_args!("cannot listen on {address}"), &error))
}

/// Refuses a secret file that other users can read, or that is not text.
fn private(path: &Path) -> Result<&Path> {
    let failed = |why: String| Failure::usage(format!("{}: {why}", path.display()));
    let mode = fs::metadata(path).map_err(|error| failed(error.to_string()))?.mode() & 0o777;
    if mode.trailing_zeros() < 6 {
        return Err(failed(format!("other users can access it (mode {mode:o}): run chmod 600")));
    }
    user_files::read_text(path)?;
    Ok(path)
}

/// Accepts connections. Never returns.
pub async fn serve(mut listener: Listener, source: Arc<Source>) {
    let access = Arc::new(listener.access);
    let connections = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    loop {
        // The semaphore is never closed.
        let Ok(permit) = connections.clone().acquire_owned().await else { return };
        let source = source.clone();
        let access = access.clone();
        let accepted = match &mut listener.socket {
            ListenSocket::Unix(socket, path, attributes) => {
                accept(socket, path, *attributes).await.map(|stream| {
                    tokio::spawn(async move {
                        connection(stream, &source, &access).await;
                        drop(permit);
                    });
                })
            }
            ListenSocket::Tcp(socket) => socket.accept().await.map(|(stream, _)| {
                tokio::spawn(async move {
                    connection(stream, &source, &access).await;
                    drop(permit);
                });
            }),
        };
        if accepted.is_err() {
            sleep(ACCEPT_PAUSE).await;
        }
    }
}

async fn connection(stream: impl AsyncRead + AsyncWrite + Unpin, source: &Source, access: &ListenerAccess) {
    let service = service_fn(async |request| {
        let answer = answer(source, access, &request).await.unwrap_or_else(Into::into);
        Ok::<_, Infallible>(answer.into_response())
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEADERS_TIMEOUT).max_buf_size(HEADERS_BYTES_MAX);
    // The client may close the connection at any time.
    let _ = http.serve_connection(TokioIo::new(stream), service).await;
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn only_the_socket_of_a_killed_agent_is_replaced() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("run/agent.sock");
        let attributes = || Attributes::parse(None, SOCKET_MODE, None).expect("a mode");
        let first = unix(&path, attributes()).expect("it is new");
        assert_eq!(fs::metadata(&path).expect("the socket").mode() & 0o777, 0o660);
        let refused = unix(&path, attributes()).expect_err("it is in use");
        assert!(refused.to_string().contains("another process"), "{refused}");
        drop(first);
        unix(&path, attributes()).expect("nobody listens");
        fs::remove_file(&path).expect("the socket exists");
        fs::write(&path, "mine").expect("the folder is writable");
        unix(&path, attributes()).expect_err("it is a file");
    }

    #[tokio::test]
    async fn a_tcp_address_needs_a_token_or_an_explicit_exception() {
        let folder = tempfile::tempdir().expect("a folder");
        for (settings, reason) in [
            ("listen = '0.0.0.0:0'\nunauthenticated = true", "a loopback address"),
            ("listen = '127.0.0.1:0'", "either `token_file` or `unauthenticated = true`"),
            ("configs = ['a']", "`socket`, `listen` or `metrics_listen` is needed"),
        ] {
            let settings = toml::from_str(settings).expect("settings of the right form");
            let refused = listeners(&settings, folder.path()).await.expect_err(reason);
            assert!(refused.message().contains(reason), "{}", refused.message());
        }
    }
}
