//! Redacts secrets from the settings, for the diagnostics of a node.

use super::Settings;
use super::check::schema;
use serde_json::Value as Json;

/// The replacement for a value that may contain a secret.
const HIDDEN: &str = "(hidden)";

impl Settings {
    /// All settings, without the values that may contain a secret (`writeOnly`).
    pub fn without_secrets(&self) -> Json {
        let mut values = serde_json::to_value(self).unwrap_or_default();
        hide(&mut values, &schema());
        values
    }
}

fn hide(value: &mut Json, schema: &Json) {
    if schema["writeOnly"] == true {
        if *value != "" {
            *value = HIDDEN.into();
        }
        return;
    }
    match value {
        Json::Object(members) => {
            members.iter_mut().for_each(|(name, member)| hide(member, &schema["properties"][name]));
        }
        Json::Array(items) => items.iter_mut().for_each(|item| hide(item, &schema["items"])),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::MemberEntry;

    #[test]
    fn values_that_may_contain_a_secret_are_hidden() {
        let mut settings = Settings::default();
        settings.identity.database = "postgres://u:swordfish@h/d".to_owned();
        settings.bootstrap.admin_key_sha256 = "swordfish".to_owned();
        let member = MemberEntry { api_url: "http://u:swordfish@h".to_owned(), ..MemberEntry::default() };
        settings.cluster.members = vec![member];
        let shown = settings.without_secrets();
        assert!(!shown.to_string().contains("swordfish"), "{shown}");
        assert_eq!(shown["identity"]["database"], HIDDEN);
        assert_eq!(shown["identity"]["bootstrap_token_sha256"], "", "it is not set");
        assert_eq!(shown["http"]["request_timeout_ms"], 10_000);
    }
}
