//! Finds text in the keys and the effective documents of a project.

use super::key_walk::KeyWalk;
use super::{Overview, ProjectPart, compute, preview};
use crate::documents::password_mask;
use crate::error::Error;
use crate::ports::Freshness;
use crate::request::{Page, PageRequest, RequestContext};
use domain::{CIPHERTEXT_PREFIX, ConfigKey, Content, EnvironmentName};
use exact_json::{JsonNode, JsonPlace, SearchText, parse, visit};

/// Maximum number of listed matches in the documents of one key.
const MATCHES_MAX: usize = 20;

/// A key that contains the text, or whose documents do.
#[derive(Clone, Debug)]
pub struct FoundConfig {
    pub key: ConfigKey,
    /// Whether the key itself contains the text.
    pub key_matches: bool,
    /// The environments in which the caller may read the config.
    pub environments: Vec<EnvironmentName>,
    /// The first matches in the documents.
    pub values: Vec<FoundValue>,
    /// Whether there are more matches than `values`.
    pub has_more: bool,
}

/// A value that contains the text, or whose name or path does.
#[derive(Clone, Debug)]
pub struct FoundValue {
    /// The environments that get this value.
    pub environments: Vec<EnvironmentName>,
    /// The start of the JSON Pointer.
    pub pointer: String,
    /// In a text of several lines: the number of the line, from 1.
    pub line: Option<usize>,
    /// An excerpt of the JSON text, or of the line.
    pub preview: String,
}

impl Overview {
    /// The configs that contain `text`, ignoring case, sorted by key. A page may be empty although more follow.
    pub async fn search(
        &self,
        ctx: &RequestContext,
        part: &ProjectPart,
        text: &str,
        page: PageRequest<ConfigKey>,
        freshness: Freshness,
    ) -> Result<Page<FoundConfig, ConfigKey>, Error> {
        let mut walk = self.walk(ctx, part, page, freshness).await?;
        let items = search_walk(ctx, &mut walk, text, 0).await?;
        Ok(walk.into_page(items))
    }
}

/// The configs of the walk that contain `text`, until its keys end or the page, which has `listed` items, is complete.
pub(super) async fn search_walk(
    ctx: &RequestContext,
    walk: &mut KeyWalk<'_>,
    text: &str,
    listed: usize,
) -> Result<Vec<FoundConfig>, Error> {
    let text = SearchText::new(text);
    let mut items = Vec::new();
    while let Some(key) = walk.next(listed + items.len())? {
        let key_matches = text.is_in(key.as_str());
        // Every value of an effective document is in one of its layers, with its whole path.
        if !key_matches && !walk.has_layer(&key, |layer| text.may_be_in(key.as_str(), layer)).await? {
            continue;
        }
        let configs = walk.configs(&key).await?;
        let mut found =
            FoundConfig { key, key_matches, environments: Vec::new(), values: Vec::new(), has_more: false };

        // Equal documents of several environments are searched only once.
        let mut searched: Vec<(Content, Vec<FoundValue>)> = Vec::new();
        for config in configs {
            let Some(config) = config else { continue };
            let Some(content) = config.config.content else { continue };
            let known = searched.iter().position(|(known, _)| *known == content);
            let at = known.unwrap_or(searched.len());
            if known.is_none() {
                let document = content.clone();
                let wanted = text.clone();
                let key = found.key.clone();
                let values = compute(ctx, content.as_str().len(), move || {
                    matches(key.as_str(), document.as_str(), &wanted)
                });
                searched.push((content, values.await?));
            }
            found.add(config.config.id.environment, &searched[at].1);
        }

        if !found.environments.is_empty() && (key_matches || !found.values.is_empty()) {
            items.push(found);
        }
    }
    Ok(items)
}

impl FoundConfig {
    fn add(&mut self, environment: EnvironmentName, values: &[FoundValue]) {
        for value in values {
            let is_same = |known: &FoundValue| {
                known.pointer == value.pointer && known.line == value.line && known.preview == value.preview
            };
            match self.values.iter().position(is_same) {
                Some(known) => self.values[known].environments.push(environment.clone()),
                None if self.values.len() == MATCHES_MAX => self.has_more = true,
                None => {
                    self.values.push(FoundValue { environments: vec![environment.clone()], ..value.clone() });
                }
            }
        }
        self.environments.push(environment);
    }
}

/// The first matches in a document, and one more if there is one.
fn matches(key: &str, document: &str, text: &SearchText) -> Option<Vec<FoundValue>> {
    let mut found = Vec::new();
    if !text.may_be_in(key, document) {
        return Some(found);
    }

    // A password is found, but not shown. The mask keeps the structure, and the lines of texts.
    let document = parse(document)?;
    let masked = password_mask(key).document(&document);
    visit(&document, Some(&parse(&masked)?), &mut |place| {
        let room = (MATCHES_MAX + 1).saturating_sub(found.len());
        if room == 0 {
            return;
        }
        // Ciphertext would match short texts by chance.
        let value = place.scalars().find(|value| !value.starts_with(CIPHERTEXT_PREFIX) && text.is_in(value));
        if value.is_none() && !text.is_in(place.name) && !text.leads_to(key, &place) {
            return;
        }

        let Some(shown) = place.other else { return };
        let item = |line, shown: &str| FoundValue {
            environments: Vec::new(),
            pointer: preview(place.pointer),
            line,
            preview: text.excerpt(shown),
        };
        let before = found.len();
        let masked_place = JsonPlace { value: shown, ..place };
        if let (Some(value), JsonNode::Scalar(_)) = (&value, shown) {
            let lines = masked_place.scalars().next().unwrap_or_default();
            let line = |number: usize| Some(item(Some(number), lines.lines().nth(number - 1)?));
            found.extend(text.lines(value).take(room).filter_map(line));
        }
        if found.len() == before {
            found.push(item(None, &shown.text()));
        }
    });
    Some(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(text: &str, pointer: &str, line: Option<usize>, preview: &str) {
        let document = r#"{"redis":{"host":"ΟΔΟΣΤΡΩΜΑ"},"conf":"a;\nlisten 80;\nrequirepass hunter2\n"}"#;
        let found = matches("spring", document, &SearchText::new(text)).expect("JSON");
        let found: Vec<_> =
            found.iter().map(|one| (one.pointer.as_str(), one.line, one.preview.as_str())).collect();
        assert_eq!(found, [(pointer, line, preview)], "{text}");
    }

    #[test]
    fn a_match_is_a_value_a_path_or_a_line() {
        check("ΟΔΟΣ", "/redis/host", None, "\"ΟΔΟΣΤΡΩΜΑ\"");
        check("spring.redis.host", "/redis/host", None, "\"ΟΔΟΣΤΡΩΜΑ\"");
        check("LISTEN", "/conf", Some(2), "listen 80;");
        check("hunter2", "/conf", Some(3), "requirepass (hidden)");
    }
}
