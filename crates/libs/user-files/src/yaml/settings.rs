//! Reads nodes into the types of settings, so that an unknown or invalid setting is reported with its line.

use super::core_schema::{TypedScalar, typed};
use super::node::{YamlNode, YamlValue};
use crate::error::ReadError;
use serde::de::value::{MapDeserializer, SeqDeserializer};
use serde::de::{self, Deserializer, IntoDeserializer, Visitor};
use std::fmt::Display;
use std::iter::empty;

impl de::Error for ReadError {
    fn custom<T: Display>(message: T) -> Self {
        Self::new(message.to_string())
    }
}

impl IntoDeserializer<'_, ReadError> for &YamlNode {
    type Deserializer = Self;

    fn into_deserializer(self) -> Self {
        self
    }
}

impl<'de> Deserializer<'de> for &YamlNode {
    type Error = ReadError;

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        let value = match &self.value {
            YamlValue::Sequence(items) => SeqDeserializer::new(items.iter()).deserialize_any(visitor),
            YamlValue::Mapping(members) => {
                MapDeserializer::new(members.iter().map(|(key, value)| (key, value))).deserialize_any(visitor)
            }
            YamlValue::Scalar { .. } => match typed(self)? {
                TypedScalar::Null => visitor.visit_unit(),
                TypedScalar::Boolean(value) => visitor.visit_bool(value),
                TypedScalar::Text(text) => visitor.visit_str(text),
                TypedScalar::Number(text) => (text.parse::<serde_json::Number>())
                    .and_then(|number| number.deserialize_any(visitor))
                    .map_err(de::Error::custom),
            },
        };
        value.map_err(|error| self.place(error))
    }

    /// Where text is expected, a name such as `2024` needs no quotes.
    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        match self.text() {
            Some(text) => visitor.visit_str(text).map_err(|error| self.place(error)),
            None => self.deserialize_any(visitor),
        }
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        self.deserialize_str(visitor)
    }

    fn deserialize_identifier<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        self.deserialize_str(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        if matches!(typed(self), Ok(TypedScalar::Null)) {
            visitor.visit_none()
        } else {
            visitor.visit_some(self)
        }
    }

    /// An omitted list is empty.
    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        if self.is_empty() {
            return visitor.visit_seq(SeqDeserializer::new(empty::<Self>()));
        }
        self.deserialize_any(visitor)
    }

    /// An omitted mapping is empty.
    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, ReadError> {
        if self.is_empty() {
            return visitor
                .visit_map(MapDeserializer::new(empty::<(Self, Self)>()))
                .map_err(|error| self.place(error));
        }
        self.deserialize_any(visitor)
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        self.deserialize_map(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        visitor.visit_newtype_struct(self).map_err(|error| self.place(error))
    }

    /// Only variants without data.
    fn deserialize_enum<V: Visitor<'de>>(
        self,
        _: &'static str,
        _: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, ReadError> {
        match self.text() {
            Some(text) => visitor.visit_enum(text.into_deserializer()).map_err(|error| self.place(error)),
            None => self.deserialize_any(visitor),
        }
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char bytes byte_buf unit unit_struct tuple tuple_struct ignored_any
    }
}
