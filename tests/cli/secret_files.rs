//! A node names the cause if an editor saved a secret with a byte order mark, or as UTF-16.

use crate::shell::Shell;
use std::fs;
use std::os::unix::fs::PermissionsExt as _;

const CHECK: &str = "check-config --config c/n/guardian.toml";
const MARK: &str = "begins with a byte order mark";
const PROVIDER: &str = r#"
[[identity.providers]]
name = "sso"
issuer = "https://sso.example.org"
client_id = "guardian"
client_secret_file = "client"
redirect_uri = "https://guardian.example.org/callback"
"#;

fn save(shell: &Shell, name: &str, bytes: impl AsRef<[u8]>) {
    let path = shell.write(&format!("c/n/{name}"), bytes);
    fs::set_permissions(path, fs::Permissions::from_mode(0o600)).expect("the mode can be changed");
}

#[test]
fn the_encoding_of_a_secret_is_named() {
    let shell = Shell::empty();
    shell.run_line("init --out c --member n=127.0.0.1:9080=http://127.0.0.1:8080").ok();
    let read = |name: &str| fs::read_to_string(shell.path(&format!("c/n/{name}"))).expect("a file");
    let settings = read("guardian.toml").replace("database_file = \"\"", "database_file = \"database\"");
    save(&shell, "guardian.toml", settings + PROVIDER);
    save(&shell, "database", "sqlite:identity.db\n");
    save(&shell, "client", "secret\n");
    for name in ["secrets/pepper-1.key", "secrets/signing-1.pem", "database", "client"] {
        let text = read(name);
        let marked = format!("\u{feff}{text}");
        for (bytes, cause) in [
            (marked.clone().into_bytes(), MARK),
            (marked.encode_utf16().flat_map(u16::to_le_bytes).collect(), "is not UTF-8 text"),
            (text.encode_utf16().flat_map(u16::to_be_bytes).collect(), "is not UTF-8 text"),
        ] {
            // A node starts with any text as its client secret.
            let starts = name == "client" && str::from_utf8(&bytes).is_ok();
            save(&shell, name, bytes);
            let output = shell.run_line(CHECK);
            assert_eq!(output.status == 0, starts, "{name}: {output:?}");
            assert!(output.err.contains(cause) || output.out.contains(cause), "{name}: {output:?}");
        }
        save(&shell, name, text);
    }
    // PEM allows any text before the key.
    save(&shell, "secrets/signing-1.pem", format!("\u{feff}A comment\n{}", read("secrets/signing-1.pem")));
    assert!(!shell.run_line(CHECK).ok().contains(MARK));
}
