//! A project whose instances are real `guardian run` processes. Their log says what they have really run.

use crate::shell::Shell;
use crate::supervision::supervisor::{IDLE, Supervisor};
use std::fs::read_to_string;
use testkit::{EVENTUALLY, guardian, until};

/// The application reads the config `db` or `pay`. It exits if the file `fatal.SERVICE` has its value, and is unhealthy
/// if the file `harmful` has it.
pub struct RunningFleet {
    processes: Vec<Supervisor>,
    pub shell: Shell,
}

impl RunningFleet {
    /// A project after these commands.
    pub async fn new(lines: &[&str]) -> Self {
        let shell = Shell::new().await.with("G", &guardian().display().to_string());
        let start = "echo $2 >> ran.$DB$PAY; grep -qsx $DB$PAY fatal.$1 && exit 1";
        let idle = IDLE.replace("0.05", "0.5");
        shell.write("app.sh", format!("{start}; trap 'rm now.$2; exit' TERM; echo $DB$PAY > now.$2; {idle}"));
        for line in lines {
            shell.run_line(line).ok();
        }
        Self { processes: Vec::new(), shell }
    }

    /// Starts instances that read `ENVIRONMENT/KEY`, and waits until every node knows that they are healthy.
    pub async fn start(&mut self, service: &str, config: &str, count: usize) {
        let (environment, key) = config.split_once('/').expect("an environment and a key");
        for number in 0..count {
            let id = format!("{service}-{environment}-{number}");
            let health = format!("[ -s now.{id} ] && ! cmp -s now.{id} harmful");
            let options =
                format!("--instance={id} --service {service} --health '{health}' -e {environment} -k {key}");
            let line = format!("exec $G run {options} -- sh app.sh {service} {id}");
            self.processes.push(Supervisor::start(&self.shell, &line));
        }
        self.lists_healthy(&format!("-e {environment} --label service={service}"), count).await;
    }

    /// Waits until `instance list` with these options has that many healthy instances.
    pub async fn lists_healthy(&self, options: &str, count: usize) {
        let line = format!("instance list --state current {options}");
        until("the instances are healthy", EVENTUALLY, async || {
            (self.shell.run_line(&line).out.matches(" ok ").count() == count).then_some(())
        })
        .await;
    }

    /// How often instances whose ids have this prefix were started with a value.
    pub fn starts(&self, prefix: &str, value: u32) -> usize {
        let log = read_to_string(self.shell.path(&format!("ran.{value}"))).unwrap_or_default();
        log.lines().filter(|id| id.starts_with(prefix)).count()
    }

    /// Waits until an instance runs a value.
    pub async fn runs(&self, id: &str, value: u32) {
        until(&format!("{id} runs {value}"), EVENTUALLY, async || {
            read_to_string(self.shell.path(&format!("now.{id}")))
                .ok()
                .filter(|now| now.trim().parse() == Ok(value))
        })
        .await;
    }
}
