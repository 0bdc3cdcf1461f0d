//! A server that gives every request the same response, in place of a proxy.

use std::io::{self, BufRead as _, BufReader, Read as _, Write as _};
use std::net::{TcpListener, TcpStream};

/// Starts a server and returns its URL. `head` is the status, followed by any header lines. The response has no length
/// unless `head` gives one, so its end is the end of the connection, and looks complete.
pub fn canned(head: &str, body: impl AsRef<[u8]>) -> String {
    serve(head, body.as_ref(), false)
}

/// As [`canned`], but the response never ends.
pub fn stalling(head: &str, body: impl AsRef<[u8]>) -> String {
    serve(head, body.as_ref(), true)
}

fn serve(head: &str, body: &[u8], stalls: bool) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}", listener.local_addr().expect("an address"));
    let response = [format!("HTTP/1.1 {head}\r\nConnection: close\r\n\r\n").as_bytes(), body].concat();
    std::thread::spawn(move || {
        for stream in listener.incoming() {
            // The client may leave before the end of the response.
            let _ = respond(&stream.expect("a connection"), &response, stalls);
        }
    });
    url
}

fn respond(mut stream: &TcpStream, response: &[u8], stalls: bool) -> io::Result<()> {
    let mut request = BufReader::new(stream);
    let mut body_bytes = 0;
    for line in request.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()) {
        if let Some(length) = line.to_ascii_lowercase().strip_prefix("content-length: ") {
            body_bytes = length.parse().expect("a number");
        }
    }
    io::copy(&mut request.by_ref().take(body_bytes), &mut io::sink())?;
    stream.write_all(response)?;
    if stalls {
        io::copy(&mut request, &mut io::sink())?;
    }
    Ok(())
}
