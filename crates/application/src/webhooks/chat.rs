//! The readable messages for a chat: one for each revision, with a line for each thing that happened in it.

use super::chat_details::LayerEffect;
use super::events::WebhookMessage;
use crate::cohorts::sentences::names_route;
use domain::{EnvironmentName, Webhook, WebhookFormat};
use serde_json::json;
use std::collections::BTreeSet;

/// Maximum number of config keys in a line.
const KEYS_MAX: usize = 5;
/// Maximum number of lines about events in a message.
const LINES_MAX: usize = 10;

/// The messages of one revision as the webhook gets them. For a chat they are one, with the id of the first.
pub(super) fn combined(
    mut messages: impl Iterator<Item = (usize, WebhookMessage)>,
    webhook: &Webhook,
) -> Vec<(usize, WebhookMessage)> {
    if webhook.settings.format != WebhookFormat::Chat {
        return messages.collect();
    }
    let Some((index, mut first)) = messages.next() else { return Vec::new() };
    first.others = messages.map(|(_, message)| message).collect();
    vec![(index, first)]
}

impl WebhookMessage {
    pub(super) fn chat_body(&self, actor: &str, origin: &str) -> String {
        let mut groups: Vec<Vec<&Self>> = Vec::new();
        for message in [self].into_iter().chain(&self.others) {
            let is_config = message.kind.starts_with("config.");
            let is_alike = |other: &Self| {
                other.kind == message.kind && other.details.layer_effect == message.details.layer_effect
            };
            match groups.iter_mut().find(|group| is_config && is_alike(group[0])) {
                Some(group) => group.push(message),
                None => groups.push(vec![message]),
            }
        }
        if groups.len() > LINES_MAX {
            // A new alert is the last thing to leave out.
            groups.sort_by_key(|group| group[0].kind != domain::ChangeAction::AlertOpen.as_str());
        }
        let line = |group: &Vec<&Self>| {
            format!(
                "{} <{}|Open>",
                escaped(&group[0].sentence(actor, group)),
                escaped(&group[0].link(origin))
            )
        };
        let mut lines: Vec<String> = groups.iter().take(LINES_MAX).map(line).collect();
        let more: usize = groups.iter().skip(LINES_MAX).map(Vec::len).sum();
        lines.extend((more > 0).then(|| format!("And {more} more.")));
        json!({ "text": lines.join("\n") }).to_string()
    }

    fn places(&self) -> &[EnvironmentName] {
        let data = &self.data;
        if data.environments.is_empty() { data.environment.as_slice() } else { &data.environments }
    }

    /// `same` are all events that the sentence is about, beginning with this one.
    fn sentence(&self, actor: &str, same: &[&Self]) -> String {
        let data = &self.data;
        let (area, verb) = self.kind.split_once('.').unwrap_or_default();
        let number = |number: Option<u64>| number.unwrap_or_default();
        let what = match (area, verb) {
            ("config", _) if same.len() > 1 => configs(same),
            ("webhook", "test") => "a test message".to_owned(),
            ("webhook", _) => "a notice of lost events".to_owned(),
            ("change", "emergency") => "an emergency change".to_owned(),
            ("change", _) if !self.details.keys.is_empty() => {
                let keys = first_keys(self.details.keys.iter().map(String::as_str).collect());
                format!("change request {} for {keys}", number(data.change_request))
            }
            ("change", _) => format!("change request {}", number(data.change_request)),
            ("rollout", "stage") => {
                format!("stage {} of change request {}", number(data.stage), number(data.change_request))
            }
            ("rollout", _) => format!("the rollout of change request {}", number(data.change_request)),
            ("contract", _) => format!(
                "the contract of {} for {}",
                data.consumer.as_deref().unwrap_or_default(),
                data.key.as_deref().unwrap_or_default()
            ),
            ("alert", _) => format!("alert {}", number(data.alert)),
            _ => data
                .key
                .as_ref()
                .or(data.schema.as_ref())
                .map_or_else(|| format!("the {area}"), |name| format!("{area} {name}")),
        };

        let did = match verb {
            _ if self.details.layer_effect == Some(LayerEffect::Inherited) => {
                "restored the inherited value of".to_owned()
            }
            _ if self.details.layer_effect == Some(LayerEffect::KeptByHeir) => {
                "deleted the base's value of".to_owned()
            }
            _ if self.details.layer_effect == Some(LayerEffect::Hidden) => "hid".to_owned(),
            "put" | "update" | "register" | "set" => "changed".to_owned(),
            "test" | "gap" => "sent".to_owned(),
            "emergency" => "made".to_owned(),
            "apply" => "applied".to_owned(),
            "stage" => "began".to_owned(),
            "undo" => "undid".to_owned(),
            "guard" => match data.guard.as_deref() {
                Some("watching") => "began to guard",
                Some("waiting") => "waits for a restart to test",
                Some("failed") => "failed to undo",
                _ => "ended the guard of",
            }
            .to_owned(),
            "withdraw" => "withdrew".to_owned(),
            "unapprove" => "withdrew an approval of".to_owned(),
            "comment" => "commented on".to_owned(),
            regular => format!("{}ed", regular.trim_end_matches('e')),
        };

        let places: BTreeSet<_> = same.iter().flat_map(|message| message.places()).collect();
        let places: Vec<&str> = places.into_iter().map(EnvironmentName::as_str).collect();
        let place = if places.is_empty() {
            data.project.clone()
        } else {
            format!("{} ({})", data.project, places.join(", "))
        };

        let texts: Vec<String> =
            data.message.iter().chain(&data.reason).map(|text| without_markup(text)).collect();
        let quoted = if texts.is_empty() { ".".to_owned() } else { format!(": {}", texts.join(" / ")) };
        let waiting = self.details.waits_for.as_ref().map_or_default(|clause| format!(", which {clause}"));
        format!("{actor} {did} {what} in {place}{waiting}{quoted}")
    }
}

fn configs(events: &[&WebhookMessage]) -> String {
    let keys: BTreeSet<&str> = events.iter().filter_map(|message| message.data.key.as_deref()).collect();
    format!("{} configs ({})", events.len(), first_keys(keys))
}

fn first_keys(keys: BTreeSet<&str>) -> String {
    let more = (keys.len() > KEYS_MAX).then_some("…");
    keys.into_iter().take(KEYS_MAX).chain(more).collect::<Vec<_>>().join(", ")
}

/// A route often has `*`, `_` or `:id:`. A chat has no escapes for such markup, but shows none in code. Only a backtick
/// could end the code, so a letter that looks like one takes its place.
fn without_markup(text: &str) -> String {
    if names_route(text) { format!("`{}`", text.replace('`', "\u{2cb}")) } else { text.to_owned() }
}

/// A text on one line, in its own order, and without the characters with which a chat message makes links and mentions.
fn escaped(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        match character {
            '&' => shown.push_str("&amp;"),
            '<' => shown.push_str("&lt;"),
            '>' => shown.push_str("&gt;"),
            '\t'..='\r' | '\u{85}' | '\u{2028}' | '\u{2029}' => shown.push(' '),
            '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}' => shown.extend(character.escape_unicode()),
            _ if character.is_control() => shown.extend(character.escape_unicode()),
            _ => shown.push(character),
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_adds_a_line_or_reverses_the_rest() {
        assert_eq!(escaped("ci did nothing.\r\nAnn\u{2028}ö"), "ci did nothing.  Ann ö");
        assert_eq!(escaped("a\u{202e}b\u{2067}c\u{1b}"), r"a\u{202e}b\u{2067}c\u{1b}");
    }

    #[test]
    fn a_route_can_neither_leave_its_code_nor_make_a_link_or_a_mention() {
        let told = "failed once with the change. Before, 0 of 9 calls failed";
        let text = format!("GET /`*a*`/<!channel>/<mailto:a@a.example|b> {told}");
        assert_eq!(
            escaped(&without_markup(&text)),
            format!("`GET /\u{2cb}*a*\u{2cb}/&lt;!channel&gt;/&lt;mailto:a@a.example|b&gt; {told}`")
        );
        assert_eq!(without_markup("raise `limit`"), "raise `limit`");
    }
}
