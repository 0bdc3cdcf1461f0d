//! A real identity provider: the npm package `oidc-provider`, with one client and one user.

use crate::{skip_without, workspace};
use reqwest::Url;
use std::collections::BTreeMap;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

/// A running provider. It ends on drop.
#[derive(Debug)]
pub struct RealProvider {
    process: Child,
    /// Held open, because the process exits when its standard output is closed.
    _output: BufReader<ChildStdout>,
    pub issuer: String,
    redirect: String,
}

impl RealProvider {
    /// Starts a provider that redirects users to `redirect`. Without the package, reports a skip and returns
    /// `None`.
    pub fn start(redirect: &str) -> Option<Self> {
        let folder = workspace().join("target/oidc-provider");
        if !folder.join("node_modules/oidc-provider").exists() {
            skip_without("the sign-in with a real identity provider", "the npm package oidc-provider");
            return None;
        }
        let mut node = Command::new("node");
        node.arg(workspace().join("tests/support/kit/src/provider.mjs")).arg(folder).arg(redirect);
        let mut process = node.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().expect("node runs");
        let mut output = BufReader::new(process.stdout.take().expect("piped"));
        let mut issuer = String::new();
        while !issuer.starts_with("http://") {
            issuer.clear();
            assert!(output.read_line(&mut issuer).expect("text") > 0, "the provider prints its address");
        }
        Some(Self {
            process,
            _output: output,
            issuer: issuer.trim().to_owned(),
            redirect: redirect.to_owned(),
        })
    }

    /// Simulates the browser: follows redirects with cookies until they lead to the redirect URI. Returns the last URL.
    pub async fn browse(&self, url: &str) -> Url {
        let browser = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .timeout(Duration::from_secs(10))
            .build()
            .expect("a client");
        // Keyed by name and path, because the provider sets several cookies with the same name.
        let mut cookies: BTreeMap<(String, String), String> = BTreeMap::new();
        let mut url = Url::parse(url).expect("an address");
        for _ in 0..10 {
            if url.as_str().starts_with(&self.redirect) {
                return url;
            }
            let here = cookies.iter().filter(|((_, path), _)| url.path().starts_with(path.as_str()));
            let cookie: Vec<String> = here.map(|((name, _), value)| format!("{name}={value}")).collect();
            let answer = browser
                .get(url.clone())
                .header("cookie", cookie.join("; "))
                .send()
                .await
                .expect("a response");
            for cookie in answer.headers().get_all("set-cookie") {
                let mut parts = cookie.to_str().expect("ASCII").split("; ").map(|part| part.split_once('='));
                let (name, value) = parts.next().flatten().expect("a cookie");
                let path = parts.flatten().find(|(name, _)| *name == "path").map_or("/", |(_, path)| path);
                let key = (name.to_owned(), path.to_owned());
                if value.is_empty() {
                    cookies.remove(&key);
                } else {
                    cookies.insert(key, value.to_owned());
                }
            }
            let status = answer.status();
            let location =
                answer.headers().get("location").map(|value| value.to_str().expect("ASCII").to_owned());
            let Some(location) = location else { panic!("{status} at {url}") };
            url = url.join(&location).expect("an address");
        }
        panic!("too many redirects, the last to {url}");
    }
}

impl Drop for RealProvider {
    fn drop(&mut self) {
        drop(self.process.kill());
        drop(self.process.wait());
    }
}
