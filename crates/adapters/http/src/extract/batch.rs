//! The query parameters of a change that can be made in batches.

use super::query::flag;
use crate::problem::{Code, Problem};
use application::Portion;
use domain::ConfigKey;
use serde::Deserialize;

/// The part of the change that the request makes.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(crate) struct BatchQuery {
    #[serde(deserialize_with = "flag")]
    batch: bool,
    #[serde(deserialize_with = "flag")]
    propose: bool,
    after_key: Option<String>,
}

impl BatchQuery {
    pub(crate) fn portion(&self) -> Result<Portion, Problem> {
        let invalid = |rule: String| {
            Problem::new(Code::InvalidParameter, format!("after_key {rule}")).with("parameter", "after_key")
        };
        if self.batch && self.propose {
            let detail = "batch cannot be combined with propose=true: a change request is one transaction";
            return Err(Problem::new(Code::InvalidParameter, detail).with("parameter", "batch"));
        }
        let after = self.after_key.as_deref().map(ConfigKey::parse).transpose();
        match (self.batch, after.map_err(|error| invalid(format!("is no config key: {error}")))?) {
            (true, after) => Ok(Portion::Batch { after }),
            (false, None) => Ok(Portion::Whole),
            (false, Some(_)) => Err(invalid("needs batch=true".to_owned())),
        }
    }
}
