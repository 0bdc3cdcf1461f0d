//! The samples are excerpts of what the real programs printed. Each heading in them says what happened before a scrape,
//! and is followed by the lines that changed, or by the whole scrape.

use super::scrape::SERIES_MAX;
use super::*;
use crate::process::OwnProbes;
use crate::program::reading::ResultGroup;
use std::collections::BTreeMap;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpListener;

const HAPROXY: &str = include_str!("samples/haproxy-2.6.txt");
const OLD_CADDY: &str = include_str!("samples/caddy-2.6.txt");
const NEW_CADDY: &str = include_str!("samples/caddy-2.11.txt");
const OLD_SPRING: &str = include_str!("samples/spring-boot-3.1.txt");
const NEW_SPRING: &str = include_str!("samples/spring-boot-3.5.txt");

/// A program that is scraped once a second.
struct Program {
    tally: MetricsTally,
    url: Url,
    probes: OwnProbes,
    now: Instant,
    /// By name and labels.
    values: BTreeMap<String, f64>,
}

impl Program {
    fn new(metrics_path: &str) -> Self {
        let url = Url::parse("http://localhost:8080/healthz").expect("a URL");
        Self {
            tally: MetricsTally::default(),
            url: Url::parse(&format!("http://localhost:9090{metrics_path}")).expect("a URL"),
            probes: OwnProbes { url, started: 0, open: 0, by_status: BTreeMap::new() },
            now: Instant::now(),
            values: BTreeMap::new(),
        }
    }

    /// One that has had the first scrape of `sample`.
    fn after_baseline(sample: &str) -> Self {
        let mut program = Self::new("/metrics");
        program.take_step(sample.split("\n## ").nth(1).expect("a step"));
        assert_eq!(program.scrape(), "");
        program
    }

    fn take_step(&mut self, step: &str) {
        let (heading, lines) = step.split_once('\n').expect("a heading");
        if heading.ends_with("(whole)") {
            self.values.clear();
        }
        if heading.contains("a check") {
            self.probe(200);
        }
        for (series, value) in lines.lines().filter_map(|line| line.rsplit_once(' ')) {
            self.values.insert(series.to_owned(), value.parse().expect("a number"));
        }
    }

    fn probe(&mut self, status: u16) {
        *self.probes.by_status.entry(status).or_default() += 1;
    }

    fn add(&mut self, series: &str, amount: i32) {
        *self.values.entry(series.to_owned()).or_default() += f64::from(amount);
    }

    /// Counts responses of `HAProxy`'s frontend `web`.
    fn respond(&mut self, class: &str, count: i32) {
        self.add("haproxy_frontend_http_requests_total{proxy=\"web\"}", count);
        self.add(&format!("haproxy_frontend_http_responses_total{{proxy=\"web\",code=\"{class}\"}}"), count);
    }

    fn scrape(&mut self) -> String {
        let lines: Vec<_> = self.values.iter().map(|(series, value)| format!("{series} {value}")).collect();
        self.read(&lines.join("\n"))
    }

    /// The reading in words, or the failure.
    fn read(&mut self, text: &str) -> String {
        self.now += Duration::from_secs(1);
        let mut parser = ScrapeParser::new(WANTED);
        let pushed = text.as_bytes().chunks(100).try_for_each(|chunk| parser.push(chunk));
        let reading = pushed
            .and_then(|()| self.tally.advance(parser.finish(), &self.url, Some(&self.probes), self.now));
        reading.map_or_else(|failure| failure, |reading| describe(&reading))
    }
}

fn describe(reading: &WorkReading) -> String {
    let mut parts: Vec<_> = reading.results.iter().map(describe_group).collect();
    parts.sort();
    let figures = [
        (reading.open.unwrap_or(0), "open"),
        (reading.overdue, "overdue"),
        (reading.oldest_open.as_secs(), "s old"),
        (reading.unreadable, "unreadable"),
    ];
    parts.extend(
        figures.iter().filter(|(count, _)| *count > 0).map(|(count, name)| format!("{count} {name}")),
    );
    parts.join(", ")
}

fn describe_group(group: &ResultGroup) -> String {
    let mut words = vec![format!("{}x", group.count)];
    words.push(group.status.map_or("left".to_owned(), |status| status.to_string()));
    words.extend(group.route.iter().map(|(method, pattern)| format!("{method} {pattern}")));
    words.extend(group.duration.filter(|took| took.as_millis() >= 100).map(|took| format!("{took:.1?}")));
    words.extend(group.is_overdue.then(|| "late".to_owned()));
    words.join(" ")
}

/// Compares the reading of each scrape in `sample` after the first, which must have none.
#[track_caller]
fn check(sample: &str, metrics_path: &str, expected: &[&str]) {
    let mut program = Program::new(metrics_path);
    let readings = sample.split("\n## ").skip(1).map(|step| {
        program.take_step(step);
        program.scrape()
    });
    assert_eq!(readings.skip(1).collect::<Vec<_>>(), expected);
}

#[test]
fn haproxy_shows_backends_hangs_and_reloads_but_no_probe_scraper_or_stream() {
    let expected = [
        "1x 300, 1x 400, 2x 200 backend api",
        "2 open",
        "2 open, 2 overdue, 1 s old",
        "1x 200 backend api, 2x 500 backend api late",
        // The new counter of the backend has passed the old one.
        "5x 200 backend api",
    ];
    check(HAPROXY, "/metrics", &expected);
}

#[test]
fn the_counters_that_haproxy_carries_over_a_reload_are_no_new_work() {
    // The file has all of them, or was written a little before the last scrape.
    for missing in [0, 20] {
        let mut program = Program::after_baseline(HAPROXY);
        program.respond("5xx", 300);
        assert_eq!(program.scrape(), "300x 500");

        program.add("haproxy_process_start_time_seconds", 15);
        program.respond("5xx", -missing);
        assert_eq!(program.scrape(), "");
        program.respond("5xx", 2);
        assert_eq!(program.scrape(), "2x 500");
    }
}

#[test]
fn old_caddy_counts_a_request_once_with_errors_and_callers_that_leave() {
    let expected = ["1x 200 1.5s", "1x 404, 1x 500", "1 open", "1 open, 1 overdue, 1 s old", "1x left late"];
    check(OLD_CADDY, "/metrics", &expected);
}

#[test]
fn new_caddy_has_the_status_of_errors_and_forgets_its_series_at_a_reload() {
    check(NEW_CADDY, "/metrics", &["1x 404, 1x 502", "", "1x 200"]);
}

#[test]
fn micrometer_shows_routes_and_hangs_but_no_probe() {
    let expected = [
        "1x 404, 1x 500 GET /boom, 2x 200 GET /orders/{id:[0-9]{1,5}}",
        "1 open",
        "1 open, 1 overdue, 1 s old",
        "1x 200 GET /sleep/{n} 2.5s late",
    ];
    check(OLD_SPRING, "/actuator/prometheus", &expected);

    let expected = ["1x 200 GET /sleep/{n} 1.0s, 1x 200 GET /sleep/{n} 634.7ms, 1 open"];
    check(NEW_SPRING, "/actuator/prometheus", &expected);
}

#[test]
fn a_probe_is_no_success_whenever_the_program_counts_it() {
    let mut program = Program::after_baseline(HAPROXY);

    // Its answer arrives between the scrape and the look at the probes.
    program.probe(200);
    program.respond("3xx", 2);
    assert_eq!(program.scrape(), "2x 300");
    program.respond("2xx", 1);
    assert_eq!(program.scrape(), "");

    // The scrape has it, while its answer is on the way.
    program.probes.open = 1;
    program.respond("2xx", 1);
    assert_eq!(program.scrape(), "");
    program.probes.open = 0;
    program.probe(200);
    program.respond("2xx", 1);
    assert_eq!(program.scrape(), "1x 200");

    program.probe(302);
    program.respond("3xx", 3);
    assert_eq!(program.scrape(), "2x 300");
}

#[test]
fn probes_that_go_elsewhere_stop_taking_the_successes_of_a_quiet_program() {
    let mut program = Program::after_baseline(HAPROXY);
    for _ in 0..4 {
        program.probe(200);
        assert_eq!(program.scrape(), "");
    }
    program.probe(200);
    program.respond("2xx", 1);
    assert_eq!(program.scrape(), "1x 200");
}

#[test]
fn scrapes_through_the_only_frontend_are_subtracted() {
    let mut program = Program::after_baseline(HAPROXY);
    program.values.retain(|series, _| !series.contains("prom"));
    program.add("haproxy_frontend_http_requests_total{proxy=\"web\"}", 1);
    program.add("haproxy_frontend_intercepted_requests_total{proxy=\"web\"}", 5);
    program.respond("2xx", 3);
    assert_eq!(program.scrape(), "2x 200");
}

#[test]
fn metrics_that_no_longer_count_the_probes_have_stopped() {
    let mut program = Program::after_baseline(HAPROXY);
    let mut second = |counted| {
        program.probe(200);
        program.respond("2xx", counted);
        program.scrape()
    };
    for counted in [1; 10].into_iter().chain([0, 0]) {
        assert_eq!(second(counted), "");
    }
    assert_eq!(second(0), "the metrics no longer count any request, not even the health checks");
    assert_eq!(second(2), "1x 200");
}

#[test]
fn a_busy_backend_is_not_slow_but_a_part_that_hangs_is() {
    let mut program = Program::after_baseline(HAPROXY);
    let mut second = |answered, opened| {
        program.respond("2xx", answered);
        program.add("haproxy_backend_http_responses_total{proxy=\"api\",code=\"2xx\"}", answered);
        program.add("haproxy_backend_current_sessions{proxy=\"api\"}", opened);
        program.scrape()
    };
    assert_eq!(second(5, 4), "5x 200 backend api, 4 open");
    assert_eq!(second(5, 0), "5x 200 backend api, 4 open");
    assert_eq!(second(1, 4), "1x 200 backend api, 8 open, 3 overdue, 1 s old");
    assert_eq!(second(1, 4), "1x 200 backend api, 12 open, 4 overdue, 2 s old");
}

#[test]
fn a_response_that_the_backend_shows_first_counts_once() {
    let mut program = Program::after_baseline(HAPROXY);
    program.add("haproxy_backend_http_responses_total{proxy=\"api\",code=\"5xx\"}", 1);
    assert_eq!(program.scrape(), "1x 500 backend api");
    program.respond("5xx", 1);
    assert_eq!(program.scrape(), "");
}

#[test]
fn each_series_is_compared_with_itself() {
    let mut program = Program::new("/metrics");
    let mut scrape = |start: f64, counts: &[(&str, u32)]| {
        let mut lines = vec![format!("process_start_time_seconds {start}")];
        for (error, count) in counts {
            lines.push(format!(
                "http_server_requests_seconds_count{{status=\"500\",error=\"{error}\"}} {count}"
            ));
        }
        program.read(&lines.join("\n"))
    };
    assert_eq!(scrape(100.0, &[("a", 50), ("b", 70)]), "");
    assert_eq!(scrape(100.0, &[("a", 51), (r#"\"},\\"#, 2)]), "3x 500", "one vanishes, and one appears");
    assert_eq!(scrape(101.0, &[("a", 4), ("b", 71)]), "5x 500", "one is reset, and one returns");
    assert_eq!(scrape(100.0, &[]), "the URL has no metrics of HAProxy, Caddy or Micrometer");
    assert_eq!(scrape(200.0, &[("a", 6)]), "6x 500", "a new process");
    assert_eq!(scrape(100.0, &[("a", 900)]), "", "the old process once more");
}

#[test]
fn bad_input_is_counted_or_named() {
    let read = |text: &str| Program::new("/metrics").read(text);
    let count = "http_server_requests_seconds_count";
    let long = format!("{count}{{uri=\"{}\"}} 1", "a".repeat(9000));
    let bad =
        format!("{count} 1\n{count} NaN\n{count} -1\n{count} 1e300\n{count}{{uri=\"a}} 1\n{long}\nother {{");
    assert_eq!(read(&bad), "5 unreadable");

    assert!(read("caddy_admin_http_requests_total 1").contains("lacks the global option `metrics`"));
    assert!(read("haproxy_process_jobs 8").contains("no frontend with `mode http`"));
    assert!(read(&format!("{count} 1\n").repeat(SERIES_MAX + 1)).contains("more than 50000 series"));
    let too_large = ScrapeParser::new(WANTED).push(&vec![b'a'; 33 << 20]);
    assert_eq!(too_large, Err("the metrics are larger than 32 MiB".to_owned()));
}

#[tokio::test]
async fn a_failed_scrape_is_covered_by_the_next_and_quotes_no_secret() {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
    let address = listener.local_addr().expect("an address");
    tokio::spawn(async move {
        for (status, count, missing_bytes) in [(200, 7, 0), (302, 8, 0), (200, 1, 1), (200, 10, 0)] {
            let mut stream = BufReader::new(listener.accept().await.expect("a scrape").0);
            let mut head = String::new();
            while !head.ends_with("\r\n\r\n") {
                assert_ne!(stream.read_line(&mut head).await.expect("a request"), 0);
            }
            let body = format!("http_server_requests_seconds_count{{status=\"200\",}} {count}.0");
            let length = body.len() + missing_bytes;
            let response =
                format!("HTTP/1.1 {status} X\r\nlocation: /\r\ncontent-length: {length}\r\n\r\n{body}");
            stream.write_all(response.as_bytes()).await.expect("a response");
        }
    });

    let mut source = MetricsSource::parse(&format!("http://user:secret@{address}/m?secret")).expect("a URL");
    assert_eq!(source.address(), format!("http://{address}/m"));
    assert_eq!(source.read(None).await.expect("a baseline").format, Some("Micrometer"));
    assert_eq!(source.read(None).await, Err("the URL answered with 302 Found".to_owned()));
    let cut_off = source.read(None).await.expect_err("half a scrape");
    assert!(cut_off.starts_with("the URL cannot be read") && !cut_off.contains("secret"), "{cut_off}");
    assert_eq!(describe(&source.read(None).await.expect("a reading")), "3x 200");
}
