//! Plays scripts against the cluster, and adds the responses to the evidence. It does not use the kit's client, which
//! hides the headers of streams, and hands revealed values to `scripts/leaks`.

use super::evidence::{Evidence, Place, head_text};
use super::needles::Needles;
use super::script::{Step, alternatives, first_word, lines};
use serde_json::Value;
use std::collections::BTreeMap;
use std::time::Duration;
use testkit::{Answer, EVENTUALLY, TestCluster, api_spec, wait_applied, within};

/// The time that a wait gets once the test has failed.
const AFTER_A_FAULT: Duration = Duration::from_secs(5);

pub struct Player<'a> {
    cluster: &'a TestCluster,
    evidence: &'a Evidence,
    http: reqwest::Client,
    node: usize,
    variables: BTreeMap<String, String>,
    pub needles: Needles,
    /// Method and path of the outsider's requests.
    pub used: Vec<(String, String)>,
    /// Unexpected responses. They do not end the test, because they may come with a leak.
    pub faults: Vec<String>,
}

impl<'a> Player<'a> {
    pub fn new(cluster: &'a TestCluster, evidence: &'a Evidence) -> Self {
        let http = reqwest::Client::builder()
            .no_proxy()
            .pool_max_idle_per_host(0)
            .read_timeout(EVENTUALLY)
            .build()
            .expect("a client");
        let (variables, needles, used, faults) = Default::default();
        Self { cluster, evidence, http, node: 0, variables, needles, used, faults }
    }

    pub fn set(&mut self, name: &str, value: impl Into<String>) {
        self.variables.insert(name.to_owned(), value.into());
    }

    pub fn get(&self, name: &str) -> &str {
        self.variables.get(name).unwrap_or_else(|| panic!("${name} is not set"))
    }

    pub async fn play(&mut self, script: &str) {
        for (origin, line) in lines(script) {
            let line = self.substitute(&line);
            match first_word(&line) {
                ("let", rest) => {
                    let (name, value) = first_word(rest);
                    self.set(name, value);
                }
                ("node", index) => self.move_to(index.parse().expect("the index of a node")).await,
                ("await", rest) => {
                    let (name, text) = first_word(rest);
                    if within(self.patience(), async || self.evidence.has(name, text).then_some(()))
                        .await
                        .is_none()
                    {
                        self.faults.push(format!("{origin}: {name} does not receive {text}"));
                    }
                }
                _ => {
                    for line in alternatives(&line) {
                        self.request(&origin, Step::parse(&line)).await;
                    }
                }
            }
        }
    }

    fn substitute(&mut self, line: &str) -> String {
        let Some((before, rest)) = line.split_once('$') else { return line.to_owned() };
        let end = rest.find(|next: char| !next.is_ascii_lowercase() && next != '_');
        let (name, after) = rest.split_at(end.unwrap_or(rest.len()));
        let value =
            if name.starts_with("secret_") { self.needles.secret(name) } else { self.get(name).to_owned() };
        format!("{before}{value}{}", self.substitute(after))
    }

    fn patience(&self) -> Duration {
        if self.faults.is_empty() { EVENTUALLY } else { AFTER_A_FAULT }
    }

    async fn move_to(&mut self, node: usize) {
        let view = wait_applied(&self.cluster.client(self.cluster.leader().await), 0).await;
        self.cluster.wait_applied(node, view["revision"].as_u64().expect("a revision")).await;
        self.node = node;
    }

    async fn request(&mut self, origin: &str, step: Step) {
        self.needles.add_request(&step);
        let is_safe = step.method == "GET" || step.headers.contains_key("idempotency-key");
        let mut last = None;
        within(self.patience(), async || {
            let answer = last.insert(self.send(origin, &step).await);
            let may_repeat = step.is_repeated || answer.status == 503 || (answer.status == 504 && is_safe);
            (!may_repeat || judge(&step, answer).is_ok()).then_some(())
        })
        .await;
        let answer = last.expect("there was an attempt");
        let text = String::from_utf8_lossy(&answer.body);
        if let Err(why) = judge(&step, &answer) {
            self.faults.push(format!("{}: {why}: {text:.400}", answer.request));
        }
        if step.reveals {
            // Merged and patched documents are in no request.
            self.needles.add_digests(&text);
        }
        for (name, pointer) in &step.kept {
            let body: Value = serde_json::from_str(&text).unwrap_or_default();
            let value = body.pointer(pointer).unwrap_or(&Value::Null);
            if value.is_null() {
                self.faults.push(format!("{}: nothing at {pointer}", answer.request));
            }
            self.set(name, value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        }
        if step.caller == "outsider" {
            self.used.push((step.method, step.path));
        }
    }

    async fn send(&self, origin: &str, step: &Step) -> Answer {
        let request = format!("{origin} {} {}", step.method, step.path);
        let url = format!("{}{}", self.cluster.node(self.node).url(), step.path);
        let mut call = self.http.request(step.method.parse().expect("a method"), url);
        for (name, value) in &step.headers {
            call = call.header(name, value);
        }
        let sent = call.bearer_auth(self.get(&step.caller)).body(step.body.clone()).send().await;
        let mut response = sent.unwrap_or_else(|error| panic!("{request}: {error:?}"));
        let status = response.status().as_u16();
        let headers = response.headers().clone();
        let stream = step.stream.as_ref().filter(|_| status == 200);
        let exhibit = self.evidence.add(place(step), stream.unwrap_or(&request), head_text(&headers));
        // Also a stream that should have been refused: it has no end to wait for.
        if headers.get("content-type").is_some_and(|kind| kind.as_bytes().starts_with(b"text/event-stream")) {
            let evidence = self.evidence.clone();
            tokio::spawn(async move {
                while let Ok(Some(chunk)) = response.chunk().await {
                    evidence.append(exhibit, &chunk);
                }
            });
            return Answer { request, status, headers, body: Vec::new() };
        }
        let body = response.bytes().await.unwrap_or_else(|error| panic!("{request}: {error:?}")).to_vec();
        self.evidence.append(exhibit, &body);
        Answer { request, status, headers, body }
    }
}

fn place(step: &Step) -> Place {
    match step.path.split('?').next().and_then(|path| path.rsplit('/').next()) {
        _ if step.reveals => Place::Reveal,
        Some("export") => Place::Export,
        Some("backup") => Place::DownloadedBackup,
        _ => Place::Response,
    }
}

fn judge(step: &Step, answer: &Answer) -> Result<(), String> {
    if answer.status != step.status {
        return Err(format!("status {} instead of {}", answer.status, step.status));
    }
    let whole = [head_text(&answer.headers), answer.body.clone()].concat();
    if let Some(text) = step.texts.iter().find(|text| !String::from_utf8_lossy(&whole).contains(*text)) {
        return Err(format!("the response lacks {text}"));
    }
    // The drop-in endpoints are not in the API description.
    api_spec().template(&step.path).map_or(Ok(()), |_| api_spec().judge(&step.method, &step.path, answer))
}
