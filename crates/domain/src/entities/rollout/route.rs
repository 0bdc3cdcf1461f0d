//! Routes: the parts of a service that can break alone, such as `POST /checkout`, a job or a probe.

use super::cohort::EventCounts;
use super::measure::Measure;
use super::stop_code::StopCode;
use crate::limits::{ROUTE_NAME_BYTES_MAX, VARIANT_NAME_BYTES_MAX};
use crate::{ConfigKey, TextError};
use serde::{Deserialize, Serialize};
use std::fmt;

/// One line of an application's own text.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(try_from = "String", into = "String")]
pub struct RouteName(String);

/// A route, or those of its calls that have got one variant of a flag.
#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct RouteId {
    pub name: RouteName,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub variant: Option<RouteVariant>,
}

#[derive(Clone, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
pub struct RouteVariant {
    pub flag: ConfigKey,
    pub name: String,
}

/// The result that a *run* repeats. A run is the latest results of a route in a row, on one instance.
#[derive(Clone, Copy, Debug, Deserialize, Eq, Ord, PartialEq, PartialOrd, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum RunKind {
    Failure,
    ClientError,
    Redirect,
}

/// A route that used to work, and has had only one kind of result since a change.
#[derive(Clone, Debug, Deserialize, Eq, PartialEq, Serialize)]
pub struct FailedRoute {
    pub route: RouteId,
    pub kind: RunKind,
    /// Of all instances with such a run.
    pub results: u64,
    /// The earlier calls. The bad ones had this kind of result.
    pub earlier: EventCounts,
}

impl RouteName {
    pub fn parse(text: &str) -> Result<Self, TextError> {
        check_line("route", text, ROUTE_NAME_BYTES_MAX).map(|()| Self(text.to_owned()))
    }

    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Whether this is `*`, under which all requests count too.
    pub fn is_all_requests(&self) -> bool {
        self.0 == "*"
    }

    /// Whether its calls are runs of a job, and no requests.
    pub fn is_job(&self) -> bool {
        self.0 == "job" || self.0.starts_with("job ")
    }
}

impl RouteVariant {
    pub fn new(flag: ConfigKey, name: &str) -> Result<Self, TextError> {
        check_line("variant", name, VARIANT_NAME_BYTES_MAX).map(|()| Self { flag, name: name.to_owned() })
    }
}

impl RouteId {
    /// The number by which a node asks instances about the route: the 32-bit FNV-1a hash of the name, the flag and the
    /// variant, with line feeds between them. Unlike the name, it fits into a header and reveals nothing.
    pub fn number(&self) -> u32 {
        let variant =
            self.variant.iter().flat_map(|variant| ["\n", variant.flag.as_str(), "\n", &variant.name]);
        let bytes = [self.name.as_str()].into_iter().chain(variant).flat_map(str::bytes);
        bytes.fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
    }
}

impl FailedRoute {
    /// Whether it is the part of a service that accounts for harm with this code to the whole.
    pub fn explains(&self, code: StopCode) -> bool {
        let own = if self.kind == RunKind::Failure { StopCode::ErrorRate } else { StopCode::ClientErrors };
        code == own && (!self.route.name.is_all_requests() || self.route.variant.is_some())
    }
}

impl RunKind {
    /// A plan that ignores this measure ignores such runs.
    pub fn measure(self) -> Measure {
        match self {
            Self::Failure => Measure::Errors,
            Self::ClientError | Self::Redirect => Measure::ClientErrors,
        }
    }
}

fn check_line(field: &'static str, text: &str, bytes_max: usize) -> Result<(), TextError> {
    if (1..=bytes_max).contains(&text.len()) && !text.contains(char::is_control) {
        Ok(())
    } else {
        Err(TextError { field, bytes_min: 1, bytes_max })
    }
}

impl fmt::Display for RouteName {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&self.0)
    }
}

impl TryFrom<String> for RouteName {
    type Error = TextError;

    fn try_from(text: String) -> Result<Self, TextError> {
        Self::parse(&text)
    }
}

impl From<RouteName> for String {
    fn from(name: RouteName) -> Self {
        name.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_number_of_a_route_is_its_fnv_hash() {
        let number = |name| RouteId { name: RouteName::parse(name).expect("a name"), variant: None }.number();
        assert_eq!([number("a"), number("foobar")], [0xe40c_292c, 0xbf9c_f968]);
    }

    #[test]
    fn a_name_is_one_short_line() {
        assert!(RouteName::parse(&"r".repeat(ROUTE_NAME_BYTES_MAX)).is_ok());
        for bad in ["", "GET /a\nb", "\u{1b}[2J", &"r".repeat(ROUTE_NAME_BYTES_MAX + 1)] {
            assert!(RouteName::parse(bad).is_err(), "{bad:?}");
        }
    }
}
