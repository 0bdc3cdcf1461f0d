//! An effective document, split by the layer that supplies each value. Values that a higher layer replaces or removes
//! are in no part, so the parts show nothing that the effective document does not show.

use super::ProjectReading;
use crate::error::Error;
use crate::layers::ResolvedConfig;
use domain::{ConfigId, ConfigKey, Content, EnvironmentName, Revision};
use exact_json::{JsonMember, JsonNode, parse};
use std::collections::BTreeMap;

/// The values of an effective document that come from one layer.
#[derive(Clone, Debug, Eq, PartialEq)]
pub struct LayerPart {
    /// The environment that owns the layer.
    pub environment: EnvironmentName,
    /// Compact JSON. An array is never split.
    pub json: String,
}

impl ProjectReading<'_> {
    /// The parts of a config's effective document, from the environment down through its bases; `None` if the config
    /// does not exist. A layer that supplies nothing has no part.
    pub async fn parts(
        &self,
        environment: &EnvironmentName,
        key: &ConfigKey,
        at: Option<Revision>,
    ) -> Result<Option<Vec<LayerPart>>, Error> {
        let Some(ResolvedConfig { config, layers }) = self.config(environment, key, at).await? else {
            return Ok(None);
        };
        let Some(effective) = config.content else { return Ok(None) };
        let Some(layers) = layers else {
            let whole = LayerPart { environment: environment.clone(), json: effective.as_str().to_owned() };
            return Ok(Some(vec![whole]));
        };

        let mut texts = Vec::new();
        for layer in &layers {
            let id = ConfigId { environment: layer.environment.clone(), ..config.id.clone() };
            let stored =
                self.view.archive.config_revision(&id, layer.version)?.and_then(|stored| stored.content);
            let oldest = self.view.state.oldest_retained(&id).next();
            texts.push(stored.ok_or(Error::HistoryPruned { config: id, oldest })?);
        }

        let bytes = texts.iter().map(|text| text.as_str().len()).sum();
        let parts = self.ctx.work(bytes, move || split(&effective, &texts)).await?;
        let parts = parts.ok_or_else(|| Error::Internal("a stored document is not JSON".into()))?;
        let supplied = layers
            .into_iter()
            .zip(parts)
            .filter_map(|(layer, json)| Some(LayerPart { environment: layer.environment, json: json? }));
        Ok(Some(supplied.collect()))
    }
}

/// The part of each layer as text; `None` if a document is not JSON.
fn split(effective: &Content, layers: &[Content]) -> Option<Vec<Option<String>>> {
    let nodes = layers.iter().map(|layer| parse(layer.as_str())).collect::<Option<Vec<_>>>()?;
    let parts = by_origin(&parse(effective.as_str())?, &nodes.iter().map(Some).collect::<Vec<_>>());
    Some(parts.into_iter().map(|part| part.map(|node| node.text())).collect())
}

/// What each layer supplies of a value. `layers` has the value that each layer has in this place.
fn by_origin<'a>(value: &JsonNode<'a>, layers: &[Option<&JsonNode<'_>>]) -> Vec<Option<JsonNode<'a>>> {
    // A sealed object is one string in its layer, and replaces the lower layers as a whole.
    let is_sealed = matches!(layers.iter().flatten().next(), Some(JsonNode::Scalar(_)));
    let members = match value {
        JsonNode::Object(members) if !members.is_empty() && !is_sealed => members,
        _ => {
            let highest = layers.iter().position(Option::is_some).unwrap_or_default();
            return (0..layers.len()).map(|at| (at == highest).then(|| value.clone())).collect();
        }
    };

    let by_name: Vec<BTreeMap<_, _>> = layers
        .iter()
        .map(|layer| match layer {
            Some(JsonNode::Object(members)) => {
                members.iter().map(|member| (member.name(), &member.value)).collect()
            }
            _ => BTreeMap::new(),
        })
        .collect();

    let mut parts = vec![Vec::new(); layers.len()];
    for member in members {
        let name = member.name();
        let below: Vec<_> = by_name.iter().map(|layer| layer.get(&*name).copied()).collect();
        for (part, value) in parts.iter_mut().zip(by_origin(&member.value, &below)) {
            part.extend(value.map(|value| JsonMember { written: member.written.clone(), value }));
        }
    }
    parts.into_iter().map(|part| (!part.is_empty()).then_some(JsonNode::Object(part))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_or_removed_value_is_in_no_part() {
        let text = |json| Content::from_compact(json).expect("small");
        let layers = [
            text(r#"{"db":{"host":"prod","debug":null},"hosts":["a"],"same":1}"#),
            text(r#"{"db":{"debug":null}}"#),
            text(
                r#"{"db":{"host":"hidden","port":1.10,"debug":"hidden"},"hosts":["x","y"],"same":1,"no":{}}"#,
            ),
        ];
        let effective = text(r#"{"db":{"host":"prod","port":1.10},"hosts":["a"],"same":1,"no":{}}"#);
        let parts = split(&effective, &layers).expect("JSON");
        let top = r#"{"db":{"host":"prod"},"hosts":["a"],"same":1}"#;
        let parts: Vec<_> = parts.iter().map(Option::as_deref).collect();
        assert_eq!(parts, [Some(top), None, Some(r#"{"db":{"port":1.10},"no":{}}"#)]);
    }
}
