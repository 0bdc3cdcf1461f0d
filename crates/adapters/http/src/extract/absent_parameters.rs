//! Gives a group of query parameters its default values without parsing the query. An operation has several groups, and
//! a request uses few of them.

use serde::de::value::{Error, MapDeserializer};
use serde::de::{DeserializeOwned, Error as _, Visitor};
use serde::{Deserializer, forward_to_deserialize_any};

/// `None` if the query may have a parameter of `T`, or if one is required.
pub(super) fn defaults<T: DeserializeOwned>(query: &str) -> Option<T> {
    T::deserialize(AbsentParameters(query)).ok()
}

struct AbsentParameters<'a>(&'a str);

impl<'de> Deserializer<'de> for AbsentParameters<'_> {
    type Error = Error;

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        if may_name(self.0, fields) {
            return self.deserialize_any(visitor);
        }
        visitor.visit_map(MapDeserializer::new(std::iter::empty::<((), ())>()))
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom(""))
    }

    forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

fn may_name(query: &str, fields: &[&str]) -> bool {
    query.contains('%') || query.split('&').any(|pair| fields.iter().any(|field| pair.starts_with(field)))
}

#[cfg(test)]
mod tests {
    use super::defaults;
    use crate::extract::DryRunQuery;

    #[test]
    fn no_spelling_of_a_parameter_is_overlooked() {
        for query in ["dry_run=true", "a=b&dry_run=true", "&&dry_run", "dry%5Frun=true"] {
            assert!(defaults::<DryRunQuery>(query).is_none(), "{query}");
        }
        for query in ["", "message=dry_run"] {
            assert!(defaults::<DryRunQuery>(query).is_some_and(|found| !found.dry_run), "{query}");
        }
    }
}
