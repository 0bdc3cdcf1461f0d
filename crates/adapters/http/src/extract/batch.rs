//! The query parameters of a change that can be made in batches.

use super::query::flag;
use crate::problem::{Code, Problem};
use application::Portion;
use domain::ConfigKey;
use serde::Deserialize;
use utoipa::IntoParams;

/// The part of the change that the request makes.
#[derive(Default, Deserialize, IntoParams)]
#[into_params(parameter_in = Query)]
#[serde(default)]
pub(crate) struct BatchQuery {
    /// `true`: change as many configs as fit into one transaction, sorted by key, instead of refusing more. Repeat the
    /// request with `after_key` until it has no `results`.
    #[param(value_type = Option<bool>, example = false)]
    #[serde(deserialize_with = "flag")]
    batch: bool,
    /// Documented with the other parameters of a proposal.
    #[param(ignore)]
    #[serde(deserialize_with = "flag")]
    propose: bool,
    /// With `batch=true`: the key of the last result of the previous batch.
    #[param(value_type = Option<String>, max_length = 255, pattern = "config key")]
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
