//! Enrolment on real nodes without an identity database: join tokens, trust rules and client certificates.

mod certificates;
mod hosts;
mod issuer;
mod networks;
mod protocol;
mod trust;

use crate::shell::Shell;
use crate::supervision::supervisor::Supervisor;
use serde_json::{Value, json};
use testkit::{Options, ProcessClock, Project, TestCluster, guardian};

/// A cluster of its own, because refusals count towards a limit of the address.
struct Site {
    cluster: TestCluster,
    /// Has the config `web`.
    project: Project,
}

impl Site {
    async fn start(nodes: usize, clock: Option<&ProcessClock>) -> Self {
        let settings = [("limits.sign_in_per_minute", "0"), ("egress.allow", "127.0.0.1/32")];
        let settings = settings.map(|(key, value)| (key.to_owned(), value.to_owned())).to_vec();
        let env = clock.map_or_default(ProcessClock::variables);
        let cluster = TestCluster::with(Options { nodes, settings, env, ..Options::default() }).await;
        let project = Project::create(cluster.client(0)).await;
        project.create_config("web", &json!(1)).await;
        Self { cluster, project }
    }

    /// The shell of a machine without a credential.
    fn host(&self) -> Shell {
        Shell::empty()
            .with("GUARDIAN_SERVER", self.cluster.node(0).url())
            .with("GUARDIAN_PROJECT", &self.project.name)
    }

    fn admin(&self) -> Shell {
        self.host().with("GUARDIAN_TOKEN", self.cluster.admin_key())
    }

    /// The items of a list below the project.
    async fn list(&self, path: &str) -> Vec<Value> {
        self.project.all(&self.project.path(path)).await
    }
}

/// Starts an agent that writes `web.json`, and its log to `err`.
fn agent(host: &Shell, settings: &str) -> Supervisor {
    host.write("agent.toml", format!("{settings}\n[[file]]\nkey = 'web'\npath = 'web.json'\n"));
    Supervisor::start(host, &format!("exec {} agent --config agent.toml", guardian().display()))
}
