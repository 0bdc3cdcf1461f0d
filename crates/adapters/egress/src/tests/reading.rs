//! Requests whose response is read: documents, and Prometheus queries. `tests/cluster` has a real Prometheus.

use super::*;
use crate::{PrometheusAccess, PrometheusCredential, PrometheusServer, PrometheusSource};
use application::ports::MetricSource as _;
use domain::ProjectName;

const LIMIT: Duration = Duration::from_secs(5);
const PUBLIC: &[&[&str]] = &[&["11.0.0.1"]];
const REDIRECT: &str = "HTTP/1.1 302 Found\r\nlocation: http://11.0.0.2/\r\ncontent-length: 0\r\n\r\n";

fn response(status: u16, body: &str) -> String {
    format!("HTTP/1.1 {status} X\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

fn project(name: &str) -> ProjectName {
    ProjectName::parse(name).expect(name)
}

/// `main` is for the project `shop`, and has a private address.
fn source(response: &str) -> (PrometheusSource, Arc<MemoryDialer>) {
    let dialer = Arc::new(MemoryDialer::new(&[&["10.0.0.7"]], response));
    let token_file = concat!(env!("CARGO_MANIFEST_DIR"), "/src/tests/token.txt").into();
    let mut access = PrometheusAccess::new(Some(PrometheusCredential::Bearer { token_file }), None);
    access.add_header("X-Scope-OrgID: swordfish|shop").expect("a header");
    let main = PrometheusServer {
        name: "main".to_owned(),
        url: "http://metrics.test:9090/prom/".to_owned(),
        projects: Some([project("shop")].into()),
        access,
    };
    let common = PrometheusServer { name: "common".to_owned(), projects: None, ..main.clone() };
    (PrometheusSource::on(dialer.clone(), vec![main, common]), dialer)
}

/// The samples or the error, as text.
async fn query(response: &str) -> String {
    let (source, dialer) = source(response);
    let result = source.query("main", "up", LIMIT).await;
    assert_eq!(dialer.dialled(), ["10.0.0.7:9090"]);
    result.map_or_else(|error| error, |samples| format!("{samples:?}"))
}

async fn result(kind: &str, result: &str) -> String {
    let body = format!(r#"{{"status":"success","data":{{"result":{result},"resultType":"{kind}"}}}}"#);
    query(&response(200, &body)).await
}

async fn get(dialer: MemoryDialer) -> Result<String, String> {
    let body = dialer.egress(&[]).0.get("http://issuer.test/keys", 4, LIMIT).await;
    body.map(|body| String::from_utf8(body).expect("UTF-8")).map_err(|error| error.to_string())
}

#[tokio::test(start_paused = true)]
async fn a_document_is_complete_and_bounded() {
    let of = |response: &str| MemoryDialer::new(PUBLIC, response);
    let closing = |response: &str| MemoryDialer { closes: true, ..of(response) };
    let chunked = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n2\r\nab\r\n2\r\ncd\r\n";
    let short = "HTTP/1.1 200 OK\r\ncontent-length: 4\r\n\r\nab";
    for (dialer, expected) in [
        (of(&response(200, "abcd")), Ok("abcd")),
        (of(&format!("{chunked}0\r\n\r\n")), Ok("abcd")),
        (closing("HTTP/1.0 200 OK\r\n\r\nabcd"), Ok("abcd")),
        (of(&format!("{chunked}1\r\ne\r\n")), Err("the response has more than 4 bytes")),
        (closing(short), Err("the response is incomplete")),
        (of(short), Err("no response within 5 s")),
        (of(REDIRECT), Err("issuer.test responded with status 302")),
    ] {
        assert_eq!(get(dialer).await, expected.map(str::to_owned).map_err(str::to_owned));
    }
}

#[tokio::test(start_paused = true)]
async fn a_document_is_not_read_from_a_private_address() {
    let (egress, dialer) = MemoryDialer::new(&[&["10.0.0.7"]], &response(200, "{}")).egress(&[]);
    let refused = egress.get("http://issuer.test/keys", 4, LIMIT).await;
    assert!(matches!(refused, Err(EgressError::NotAllowed(_))), "{refused:?}");
    assert!(dialer.dialled().is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_query_is_a_form_with_the_token() {
    let (source, dialer) = source(NO_CONTENT);
    source.query("main", "a{b=\"&c\"}\n+1", LIMIT).await.expect_err("no result");
    let request = dialer.requests.lock().remove(0);
    assert!(request.starts_with("POST /prom/api/v1/query HTTP/1.1\r\n"), "{request}");
    assert!(request.contains("\r\nauthorization: Bearer swordfish\r\n"), "{request}");
    assert!(request.contains("\r\nx-scope-orgid: swordfish|shop\r\n"), "{request}");
    let form =
        "query=a%7Bb%3D%22%26c%22%7D%0A%2B1&timeout=5000ms&partial_response=false&deny_partial_response=1";
    assert!(request.ends_with(&format!("\r\n\r\n{form}&latency_offset=5s")), "{request}");
    assert!(!format!("{source:?}").contains("swordfish"));
}

#[tokio::test(start_paused = true)]
async fn a_server_serves_its_projects() {
    let (source, dialer) = source(NO_CONTENT);
    let serves = |server, name| source.serves(server, &project(name));
    assert!(serves("main", "shop") && serves("common", "bank"));
    assert!(!serves("main", "bank") && !serves("other", "shop"));
    let unknown = source.query("other", "up", LIMIT).await.expect_err("no such server");
    assert!(unknown.ends_with("has no server other"), "{unknown}");
    assert!(dialer.dialled().is_empty());
}

#[tokio::test(start_paused = true)]
async fn every_sample_is_passed_on() {
    let elements = ["0.25", "NaN", "+Inf", "-Inf", "1e-09"]
        .map(|value| format!(r#"{{"metric":{{"a":"\"b"}},"value":[1.5,"{value}"]}}"#));
    assert_eq!(result("vector", &format!("[{}]", elements.join(","))).await, "[0.25, NaN, inf, -inf, 1e-9]");
    assert_eq!(result("vector", "[]").await, "[]");
    assert_eq!(result("scalar", r#"[1.5,"2"]"#).await, "[2.0]");
}

#[tokio::test(start_paused = true)]
async fn errors_name_the_cause_and_quote_no_response() {
    let other = "the response is not the result of a Prometheus query";
    let failed = r#"{"status":"error","data":{"resultType":"vector","result":[]}}"#;
    for (found, expected) in [
        (result("matrix", "[]").await, "the result is a range vector: use a function such as rate"),
        (result("string", r#"[1,"private"]"#).await, "the result is a string, not a number"),
        (
            result("vector", r#"[{"histogram":[1,{}]}]"#).await,
            "the result has a histogram: use a function such as histogram_quantile",
        ),
        (result("scalar", r#"[1,"private"]"#).await, other),
        (result("vector", r#""private""#).await, other),
        (result("private", "[]").await, other),
        (query(&response(200, failed)).await, other),
        (query(&response(200, "<p>private")).await, other),
        (query(&response(400, "private")).await, "the query is not valid PromQL (status 400)"),
        (query(&response(500, "private")).await, "the server failed (status 500)"),
        (query(REDIRECT).await, "the server redirects, and redirects are not followed (status 302)"),
        (query(&response(200, &" ".repeat(1_048_577))).await, "the response has more than 1048576 bytes"),
        (query("").await, "no response within 5 s"),
    ] {
        assert_eq!(found, expected);
    }
}

#[tokio::test(start_paused = true)]
async fn a_result_that_may_lack_data_is_no_result() {
    let warned = "the server warns that the result may be incomplete: run the query there to see why";
    for (members, expected) in [
        (r#""isPartial":true"#, "the result is partial: the server cannot reach all its data"),
        (r#""warnings":["PromQL info: a hint","remote_read: private"]"#, warned),
        (r#""warnings":["PromQL warning: bucket label \"le\" is missing"]"#, warned),
        (r#""warnings":["PromQL info: metric might not be a counter"]"#, "[0.0]"),
        (r#""isPartial":false,"warnings":null,"infos":["a hint"]"#, "[0.0]"),
    ] {
        let data = r#"{"resultType":"scalar","result":[1,"0"]}"#;
        let body = format!(r#"{{"status":"success","data":{data},{members}}}"#);
        assert_eq!(query(&response(200, &body)).await, expected, "{members}");
    }
}

#[tokio::test(start_paused = true)]
async fn the_refusal_of_a_long_query_names_its_length() {
    let refused = source(&response(422, "private")).0.query("main", &"a".repeat(16_385), LIMIT).await;
    let text = refused.expect_err("no result");
    assert!(text.contains("16385 bytes") && text.contains("-search.maxQueryLen"), "{text}");
}

#[tokio::test(start_paused = true)]
async fn a_key_set_is_accepted_in_its_own_media_type() {
    let (egress, dialer) = MemoryDialer::new(PUBLIC, &response(200, "{}")).egress(&[]);
    egress.get("http://issuer.test/keys", 4, LIMIT).await.expect("a document");
    let request = dialer.requests.lock().concat();
    assert!(request.contains("accept: application/json, application/jwk-set+json\r"), "{request}");
}

#[test]
fn a_token_is_read_for_each_query() {
    let token_file = std::env::temp_dir().join(format!("guardian-metrics-token-{}", std::process::id()));
    let access =
        PrometheusAccess::new(Some(PrometheusCredential::Bearer { token_file: token_file.clone() }), None);
    for token in ["first", "second"] {
        std::fs::write(&token_file, token).expect("written");
        assert_eq!(access.headers().expect("a token")["authorization"], format!("Bearer {token}"));
    }
    std::fs::remove_file(token_file).expect("removed");
    let fault = access.headers().expect_err("no file");
    assert!(fault.contains("bearer_token_file") && !fault.contains('/'), "{fault}");
}
