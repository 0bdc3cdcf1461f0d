//! The formats of logs. nginx 1.22 and Caddy 2.6 wrote the samples, for a caller with a misleading name, the health
//! check, a caller that left, a TLS handshake on a plain port (only nginx), and a dead upstream.

use super::*;
use std::fs;

/// Follows a log that gets this text, with a health check of `/empty`. Returns its requests, and the news.
fn read(text: &str) -> (Vec<String>, SourceNews) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("access.log");
    let mut log = AccessLogReader::new(path.clone(), Url::parse("http://localhost/empty").ok());
    assert!(log.read(|_| {}).failure.is_some());
    fs::write(&path, text).expect("the folder is writable");

    let mut requests = Vec::new();
    let news = log.read(|request| {
        let route = request.path.map_or("no route".to_owned(), |path| format!("{} {path}", request.method));
        let status = request.status.map_or("left".to_owned(), |status| status.to_string());
        let took = request.duration.map_or_default(|took| format!(" in {} ms", took.as_millis()));
        requests.push(format!("{route}: {status}{took}"));
    });
    (requests, news)
}

#[track_caller]
fn check(text: &str, format: &str, expected: &[&str]) {
    let (requests, news) = read(text);
    assert_eq!(requests, expected);
    assert_eq!(news.format, Some(format));
    assert_eq!(news.unreadable_lines, 0);
}

#[test]
fn the_logs_of_nginx_count_without_the_health_check() {
    let untimed = ["GET /ok: 200", "GET /api/items: left", "no route: 400", "POST /api/items: 502"];
    check(include_str!("samples/nginx-common.txt"), "the common format without durations", &untimed);
    check(include_str!("samples/nginx-combined.txt"), "the combined format without durations", &untimed);

    let timed = [
        "GET /ok: 200 in 0 ms",
        "GET /api/items: left in 1203 ms",
        "no route: 400 in 0 ms",
        "POST /api/items: 502 in 0 ms",
    ];
    check(include_str!("samples/nginx-timed.txt"), "the combined format with durations", &timed);
    check(include_str!("samples/nginx-json.txt"), "JSON lines with durations", &timed);
}

#[test]
fn a_failure_of_caddy_counts_once_and_its_status_0_has_two_meanings() {
    let (requests, news) = read(&include_str!("samples/caddy.txt").replace("guardian-health/", "curl/"));
    let expected = [
        "GET /ok: 200 in 0 ms",
        "GET /empty: 200 in 0 ms",
        "GET /api/items: left in 1204 ms",
        "POST /api/items: 502 in 0 ms",
    ];
    assert_eq!(requests, expected);
    assert_eq!(news.unreadable_lines, 1, "the line of the error log");
}

#[test]
fn the_status_0_of_caddy_is_a_success_only_if_the_empty_response_was_quick() {
    let line = |duration: &str, headers: &str| {
        let request = r#""request":{"method":"GET","uri":"/a"}"#;
        read(&format!("{{{request},\"duration\":{duration},\"status\":0,\"resp_headers\":{{{headers}}}}}\n"))
            .0
    };
    assert_eq!(line("0.000012", ""), ["GET /a: 200 in 0 ms"]);
    assert_eq!(line("0", ""), ["GET /a: 500 in 0 ms"]);
    assert_eq!(line("0.3005", ""), ["GET /a: left in 300 ms"]);
    assert_eq!(line("900.5", r#""Upgrade":["websocket"]"#), ["GET /a: 101"]);
}

#[test]
fn traefik_logs_an_upgrade_with_the_status_0_and_no_user_agent() {
    let text = |path: &str, status: u16| {
        let end = r#"0 "-" "-" 17 "web@file" "http://10.0.0.1" 9000ms"#;
        read(&format!("::1 - - [1/Jan/2027:00:00:00 +0000] \"GET {path} HTTP/1.1\" {status} {end}\n")).0
    };
    assert_eq!(text("/a", 0), ["GET /a: 101"]);
    assert_eq!(text("/a", 499), ["GET /a: left in 9000 ms"]);
    assert_eq!(text("/empty", 200), [""; 0], "the health check");

    let json = r#"{"RequestMethod":"GET","RequestPath":"/a","DownstreamStatus":0,"Duration":9000000000}"#;
    assert_eq!(read(&format!("{json}\n")).0, ["GET /a: 101"]);
}

#[test]
fn each_program_has_its_own_unit_of_time() {
    let json = |line: &str, expected| check(&format!("{line}\n"), "JSON lines with durations", &[expected]);
    json(r#"{"method":"GET","path":"/a?b","response_code":503,"duration":250}"#, "GET /a: 503 in 250 ms");
    json(r#"{"method":"GET","path":"/a","response_code":0,"duration":250}"#, "GET /a: left in 250 ms");
    json(
        r#"{"RequestMethod":"PUT","RequestPath":"/a","DownstreamStatus":204,"Duration":250000000}"#,
        "PUT /a: 204 in 250 ms",
    );

    let text =
        |end: &str| read(&format!("::1 - - [1/Jan/2027:00:00:00 +0000] \"GET /a HTTP/1.1\" {end}\n")).0;
    assert_eq!(text(r#"200 - "-" "a \" 9.000 \\" urt=0.100 rt=0.250"#), ["GET /a: 200 in 250 ms"]);
    assert_eq!(text(r#"200 5 "-" "-" 17 "web@file" "http://10.0.0.1" 250ms"#), ["GET /a: 200 in 250 ms"]);
    assert_eq!(text(r#"200 5 "-" "-" "9.000" 512 1799051974.232 10.0.0.1"#), ["GET /a: 200"]);
    assert_eq!(text("101 5 900.000"), ["GET /a: 101"]);
}

#[test]
fn unreadable_lines_are_only_counted() {
    let lines = [
        "2027/01/04 08:39:38 [error] 7#7: *9 connect() failed, request: \"POST /api HTTP/1.1\"",
        "::1 - - [1/Jan/2027:00:00:00 +0000] \"GET /a HTTP/1.1\" 999 5",
        "::1 - - [1/Jan/2027:00:00:00 +0000] \"GET /a HTTP/1.1\" 500",
        "::1 - - [1/Jan/2027:00:00:00 +0000] \"GET /a",
        r#"{"status":500,"message":"a job has failed"}"#,
        r#"{"status":500,"path":"/a""#,
    ];
    let (requests, news) = read(&(lines.join("\n") + "\n"));
    assert_eq!(requests, [""; 0]);
    assert_eq!(news, SourceNews { unreadable_lines: 6, ..SourceNews::default() });
}

#[test]
fn the_format_is_that_of_the_end_and_no_line_is_quoted() {
    let file = tempfile::NamedTempFile::new().expect("a file");
    let described = |text: &str| {
        fs::write(file.path(), text).expect("the file is writable");
        describe(file.path()).unwrap_or_else(|error| format!("no format: {error}"))
    };
    let common = include_str!("samples/nginx-common.txt");
    assert_eq!(described(""), "no format: it is empty");
    assert_eq!(
        described(&format!("{common}secret\n")),
        "found the common format without durations, but cannot read 1 of its last 6 lines"
    );
    assert!(
        described(&(common.to_owned() + &"secret\n".repeat(40_000)))
            .starts_with("no format: expected the common")
    );
}
