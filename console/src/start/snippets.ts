// The lines with which each SDK and tool reads a config. They follow the READMEs of the SDKs, and docs/agent.md.
// None has the API key: it stays out of source files and the history of the shell.
import { shell } from '../ui/format';

export interface Target {
  /** The URL of the server, without a last slash. */
  server: string;
  project: string;
  environment: string;
  key: string;
  service: string;
  hasSecrets: boolean;
}

export interface Snippet {
  note: string;
  /** Texts to copy, by their labels, in the order of their use. */
  parts: Record<string, string>;
}

const SDK_VERSION = '0.6.0';
const UNPUBLISHED =
  'The SDK is in no registry, so never install it by name. Set GUARDIAN to the path of a clone of Guardian.';
const MAVEN = 'mvn -f "$GUARDIAN/sdks/java" install -DskipTests';

/** Names, keys and URLs are ASCII, for which all these languages read a string of JSON alike. */
const quoted = JSON.stringify;

const dependency = (artifact: string): string => `<dependency>
  <groupId>guardian.config</groupId>
  <artifactId>${artifact}</artifactId>
  <version>${SDK_VERSION}</version>
</dependency>`;

/** The variables that all snippets read. The question comes last, so that it swallows no pasted line. */
export function settings({ server, project, environment }: Target): string {
  const values = [`GUARDIAN_SERVER=${server}`, `GUARDIAN_PROJECT=${project}`, `GUARDIAN_ENVIRONMENT=${environment}`];
  return `${shell(['export', ...values])}
printf 'Paste the API key: '; read -rs GUARDIAN_TOKEN; export GUARDIAN_TOKEN; echo`;
}

function curl({ server, project, environment, key, hasSecrets }: Target): Snippet {
  const path = `projects/${project}/environments/${environment}/configs/${encodeURIComponent(key)}/content`;
  const url = `${server}/api/v1/${path}${hasSecrets ? '?reveal=true' : ''}`;
  return {
    note: 'This reads the document once. It does not report, so it is no instance and takes no part in rollouts.',
    parts: { Run: `${shell(['curl', '-sS', '--fail-with-body', url])} -H "Authorization: Bearer $GUARDIAN_TOKEN"` },
  };
}

function go({ key, service }: Target): Snippet {
  const code = `package main

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"

	"guardian.example/guardian"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	g, err := guardian.Open(ctx, guardian.Service(${quoted(service)}), guardian.Key(${quoted(key)}))
	if err != nil {
		log.Fatal(err)
	}
	defer g.Close()
	// With a struct in place of any, a change that does not fit is rejected.
	config, err := guardian.Bind[any](g, ${quoted(key)})
	if err != nil {
		log.Panic(err)
	}
	config.OnChange(func(next any) error {
		log.Println(next)
		return nil
	})
	log.Println(config.Get())
	<-ctx.Done()
}`;
  const install = `go mod edit -require guardian.example/guardian@v${SDK_VERSION} -replace "guardian.example/guardian=$GUARDIAN/sdks/go"`;
  return {
    note: `It needs Go 1.27, and a module of your own. ${UNPUBLISHED}`,
    parts: { Install: install, 'main.go': code, Run: 'go run .' },
  };
}

function python({ key, service }: Target): Snippet {
  const code = `import signal
import sys
import time
from guardian_config import open_guardian

# A normal exit reports the shutdown, so the instance does not count as lost.
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
guardian = open_guardian(service=${quoted(service)}, keys=[${quoted(key)}])
# With a dataclass or a pydantic model, a change that does not fit is rejected.
config = guardian.bind(${quoted(key)}, lambda document: document)
while True:
    print(config.get(), flush=True)
    time.sleep(5)`;
  return {
    note: `It needs Python 3.15. ${UNPUBLISHED}`,
    parts: { Install: 'pip install "$GUARDIAN/sdks/python"', 'app.py': code, Run: 'python3 app.py' },
  };
}

function node({ key, service }: Target): Snippet {
  const code = `import { openGuardian } from "guardian-config-sdk";

const guardian = await openGuardian({ service: ${quoted(service)}, keys: [${quoted(key)}] });
// With a schema of zod or Valibot, a change that does not fit is rejected.
const config = await guardian.bind(${quoted(key)}, (document) => document);
for (const signal of ["SIGINT", "SIGTERM"]) {
  process.once(signal, () => guardian.close().then(() => process.exit()));
}
console.log(config.get());
setInterval(() => console.log(config.get()), 5000);`;
  return {
    note: `It needs Node 26. ${UNPUBLISHED} The first installation can take minutes.`,
    parts: { Install: 'npm install --install-links "$GUARDIAN/sdks/node"', 'app.mjs': code, Run: 'node app.mjs' },
  };
}

function java({ key, service }: Target): Snippet {
  const code = `import guardian.config.*;

public class Main {
  public static void main(String[] args) throws Exception {
    Guardian guardian = Guardian.builder().service(${quoted(service)}).keys(${quoted(key)}).open();
    // With a record in place of Object, a change that does not fit is rejected.
    Live<Object> config = guardian.bind(${quoted(key)}, Object.class);
    config.onChange(next -> System.out.println(next));
    System.out.println(config.get());
    Thread.currentThread().join();
  }
}`;
  return {
    note: `It needs Java 25 and Maven 3.10. ${UNPUBLISHED}`,
    parts: {
      Install: MAVEN,
      'In pom.xml': dependency('guardian-sdk'),
      'Main.java': code,
      Run: "mvn -q dependency:copy-dependencies && java -cp 'target/dependency/*' Main.java",
    },
  };
}

function spring({ project, environment, key, service }: Target): Snippet {
  const code = `// Name the fields of your document.
@ConfigurationProperties
record Settings(String greeting) {}

@Bean
Live<Settings> settings(LiveProperties properties) {
  return properties.bind(Settings.class);
}`;
  return {
    note: `This is for Spring Boot 3; Boot 4 needs guardian-spring-boot4-starter. Only Live values follow a change; @Value keeps its first one. ${UNPUBLISHED}`,
    parts: {
      Install: MAVEN,
      'In pom.xml': dependency('guardian-spring-boot-starter'),
      'In application.properties': `spring.application.name=${service}
spring.config.import=guardian:${project}/${environment}/${key}`,
      'In a configuration class': code,
    },
  };
}

function rust({ key, service }: Target): Snippet {
  const code = `use guardian_client::Guardian;
use tokio::signal::unix::{SignalKind, signal};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut terminate = signal(SignalKind::terminate())?;
    let guardian = Guardian::builder().service(${quoted(service)}).key(${quoted(key)}).open().await?;
    // With a struct in place of Value, a change that does not fit is rejected.
    let config = guardian.bind::<serde_json::Value>(${quoted(key)}).await?;
    config.on_change(|next| {
        println!("{next}");
        Ok::<(), String>(())
    });
    println!("{}", config.get());
    tokio::select! {
        _ = terminate.recv() => {}
        result = tokio::signal::ctrl_c() => result?,
    }
    guardian.close().await;
    Ok(())
}`;
  const install = `cargo add guardian-client --path "$GUARDIAN/crates/client"
cargo add serde_json tokio --features tokio/full`;
  return {
    note: `The signals are those of Unix. ${UNPUBLISHED}`,
    parts: { Install: install, 'src/main.rs': code, Run: 'cargo run' },
  };
}

function agent({ server, project, environment, key, service }: Target): Snippet {
  const file = `[context]
servers = [${quoted(server)}]
project = ${quoted(project)}
environment = ${quoted(environment)}

[instance]
service = ${quoted(service)}

[[file]]
key = ${quoted(key)}
path = "config.json"`;
  return {
    note: 'The agent is part of the program guardian. It keeps a file current, so your application needs no library.',
    parts: { 'agent.toml': file, Run: 'guardian agent --config agent.toml' },
  };
}

function pipeline(): Snippet {
  return {
    note: 'The folder config holds the project. In your CI system, store the API key as the secret GUARDIAN_TOKEN.',
    parts: {
      'Once, and commit the folder': 'guardian pull -f config',
      'For a pull request': 'guardian plan -f config',
      'After a merge': 'guardian apply -f config --yes',
    },
  };
}

function browser({ server, project, environment }: Target): Snippet {
  return {
    note: 'Give an OFREP provider of OpenFeature this URL, and the API key as its bearer token.',
    parts: { 'Base URL': `${server}/compat/ofrep/${project}/${environment}` },
  };
}

const READERS = {
  curl,
  Go: go,
  Python: python,
  Node: node,
  Java: java,
  'Spring Boot': spring,
  Rust: rust,
  Agent: agent,
};
export const SNIPPETS = { Pipeline: pipeline, ...READERS, Browser: browser };
export type Tool = keyof typeof SNIPPETS;

/** The tools that work with these permissions, the likeliest first. */
export function toolsFor(permissions: string[]): Tool[] {
  const has = (...any: string[]): boolean => any.some((one) => permissions.includes(one));
  const mayRead = has('config:document:read');
  return [
    ...(mayRead && has('config:document:write', 'change:request:propose') ? (['Pipeline'] as const) : []),
    ...(mayRead ? (Object.keys(READERS) as Tool[]) : []),
    ...(has('config:flag:evaluate') ? (['Browser'] as const) : []),
  ];
}
