//! The reference libraries of Standard Webhooks for Python and Node.js, which `scripts/setup` installs.

use super::endpoint::Received;
use serde_json::{Value, json};
use std::process::Command;
use testkit::{skip_without, workspace};

/// Each program takes the cases as JSON, and prints whether each has a valid signature. Any other error ends it.
const PYTHON: &str = "
import json, sys
from standardwebhooks import Webhook, WebhookVerificationError

def is_valid(case):
    try:
        Webhook(case['secret']).verify(case['body'], case['headers'])
    except WebhookVerificationError:
        return False
    return True

print(json.dumps([is_valid(case) for case in json.loads(sys.argv[1])]))
";
const NODE: &str = "
const { Webhook, WebhookVerificationError } = require('standardwebhooks');

function isValid({ secret, body, headers }) {
  try {
    new Webhook(secret).verify(body, headers);
  } catch (error) {
    if (error instanceof WebhookVerificationError) return false;
    throw error;
  }
  return true;
}

console.log(JSON.stringify(JSON.parse(process.argv[1]).map(isValid)));
";

/// Asserts for each request and secret whether both libraries accept the signature.
pub fn check(cases: &[(&Received, &str, bool)]) {
    let case = |(request, secret, _): &(&Received, &str, bool)| json!({ "secret": secret, "body": request.body, "headers": request.headers });
    let input = cases.iter().map(case).collect::<Value>().to_string();
    let expected: Vec<bool> = cases.iter().map(|(.., is_valid)| *is_valid).collect();
    let python = workspace().join("target/python-webhooks/bin/python");
    for (folder, program, arguments) in [
        ("target/python-webhooks", python.as_path(), ["-Xutf8", "-c", PYTHON].as_slice()),
        ("target/node-webhooks", "node".as_ref(), &["-e", NODE]),
    ] {
        if !workspace().join(folder).exists() {
            skip_without("the signatures of webhooks", folder);
            continue;
        }
        let output =
            Command::new(program).args(arguments).arg(&input).current_dir(workspace().join(folder)).output();
        let output = output.expect("the interpreter can be run");
        assert!(output.status.success(), "{folder}: {}", String::from_utf8_lossy(&output.stderr));
        assert_eq!(
            serde_json::from_slice::<Vec<bool>>(&output.stdout).expect("a list"),
            expected,
            "{folder}"
        );
    }
}
