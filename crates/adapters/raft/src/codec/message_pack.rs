//! Reads what `rmp_serde` writes.
//!
//! That crate's own reader compiles its dispatch over all markers again for each of the several hundred stored types,
//! which was two thirds of the time that this crate took to optimize. Here [`Reader::token`] is compiled once, and a
//! type compiles only the visits that its kind can get.

use rmp::{Marker, decode};
use serde::de::value::Error;
use serde::de::{
    Deserialize, DeserializeSeed, Deserializer, EnumAccess, Error as _, Expected, MapAccess, SeqAccess,
    Unexpected, VariantAccess, Visitor,
};

/// Damaged bytes must not exhaust the stack.
const DEPTH_MAX: u32 = 256;

pub(super) fn from_slice<'de, T: Deserialize<'de>>(bytes: &'de [u8]) -> Result<T, Error> {
    T::deserialize(&mut Reader { rest: bytes, depth: 0, raw_bytes: 0 })
}

/// A scalar, or the start of a container with the number of its items.
#[derive(Clone, Copy)]
enum PackedItem<'de> {
    Nil,
    Bool(bool),
    Unsigned(u64),
    Signed(i64),
    Float(f64),
    Text(&'de str),
    Bytes(&'de [u8]),
    Array(u32),
    Map(u32),
}

struct Reader<'de> {
    rest: &'de [u8],
    depth: u32,
    /// How many of the next bytes are the items of a binary value that is read as a list.
    raw_bytes: u32,
}

impl<'de> Reader<'de> {
    fn marker(&self) -> Option<Marker> {
        self.rest.first().filter(|_| self.raw_bytes == 0).map(|byte| Marker::from_u8(*byte))
    }

    fn take(&mut self, length: u32) -> Result<&'de [u8], Error> {
        self.rest.split_off(..length as usize).ok_or_else(|| Error::custom("the bytes end within a value"))
    }

    fn token(&mut self) -> Result<PackedItem<'de>, Error> {
        use Marker as M;

        let Some(marker) = self.marker() else {
            self.raw_bytes = self.raw_bytes.saturating_sub(1);
            return Ok(PackedItem::Unsigned(self.take(1)?[0].into()));
        };
        let rest = &mut self.rest;
        Ok(match marker {
            M::Null => decode::read_nil(rest).map(|()| PackedItem::Nil).map_err(Error::custom)?,
            M::True | M::False => PackedItem::Bool(decode::read_bool(rest).map_err(Error::custom)?),
            M::FixPos(_) | M::U8 | M::U16 | M::U32 | M::U64 => {
                PackedItem::Unsigned(decode::read_int(rest).map_err(Error::custom)?)
            }
            M::FixNeg(_) | M::I8 | M::I16 | M::I32 | M::I64 => {
                PackedItem::Signed(decode::read_int(rest).map_err(Error::custom)?)
            }
            M::F32 => PackedItem::Float(decode::read_f32(rest).map_err(Error::custom)?.into()),
            M::F64 => PackedItem::Float(decode::read_f64(rest).map_err(Error::custom)?),
            M::FixStr(_) | M::Str8 | M::Str16 | M::Str32 => {
                let length = decode::read_str_len(rest).map_err(Error::custom)?;
                PackedItem::Text(str::from_utf8(self.take(length)?).map_err(Error::custom)?)
            }
            M::Bin8 | M::Bin16 | M::Bin32 => {
                let length = decode::read_bin_len(rest).map_err(Error::custom)?;
                PackedItem::Bytes(self.take(length)?)
            }
            M::FixArray(_) | M::Array16 | M::Array32 => {
                PackedItem::Array(decode::read_array_len(rest).map_err(Error::custom)?)
            }
            M::FixMap(_) | M::Map16 | M::Map32 => {
                PackedItem::Map(decode::read_map_len(rest).map_err(Error::custom)?)
            }
            other => return Err(Error::custom(format_args!("Guardian never writes the marker {other:?}"))),
        })
    }

    /// As [`Self::token`], but a binary value begins a list of its bytes.
    fn list_token(&mut self) -> Result<PackedItem<'de>, Error> {
        if !matches!(self.marker(), Some(Marker::Bin8 | Marker::Bin16 | Marker::Bin32)) {
            return self.token();
        }
        self.raw_bytes = decode::read_bin_len(&mut self.rest).map_err(Error::custom)?;
        Ok(PackedItem::Array(self.raw_bytes))
    }

    fn enter(&mut self, left: u32) -> Result<Items<'_, 'de>, Error> {
        if self.depth == DEPTH_MAX {
            return Err(Error::custom(format_args!("values are nested more than {DEPTH_MAX} levels deep")));
        }
        self.depth += 1;
        Ok(Items { reader: self, left })
    }

    fn list<V: Visitor<'de>>(&mut self, length: u32, visitor: V) -> Result<V::Value, Error> {
        let mut items = self.enter(length)?;
        let value = visitor.visit_seq(&mut items)?;
        items.leave().map(|()| value)
    }

    fn map<V: Visitor<'de>>(&mut self, length: u32, visitor: V) -> Result<V::Value, Error> {
        let mut items = self.enter(length)?;
        let value = visitor.visit_map(&mut items)?;
        items.leave().map(|()| value)
    }
}

impl PackedItem<'_> {
    fn unexpected(self, expected: &dyn Expected) -> Error {
        let found = match self {
            Self::Nil => Unexpected::Unit,
            Self::Bool(value) => Unexpected::Bool(value),
            Self::Unsigned(value) => Unexpected::Unsigned(value),
            Self::Signed(value) => Unexpected::Signed(value),
            Self::Float(value) => Unexpected::Float(value),
            Self::Text(_) => Unexpected::Other("a text"),
            Self::Bytes(_) => Unexpected::Other("bytes"),
            Self::Array(_) => Unexpected::Seq,
            Self::Map(_) => Unexpected::Map,
        };
        Error::invalid_type(found, expected)
    }
}

/// Defines methods of a deserializer that do what another one does.
macro_rules! same_as {
    ($target:ident: $($method:ident($($unused:ty),*))*) => {$(
        fn $method<V: Visitor<'de>>(self, $(_: $unused,)* visitor: V) -> Result<V::Value, Error> {
            self.$target(visitor)
        }
    )*};
}

impl<'de> Deserializer<'de> for &mut Reader<'de> {
    type Error = Error;

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.token()? {
            PackedItem::Nil => visitor.visit_unit(),
            PackedItem::Bool(value) => visitor.visit_bool(value),
            PackedItem::Unsigned(value) => visitor.visit_u64(value),
            PackedItem::Signed(value) => visitor.visit_i64(value),
            PackedItem::Float(value) => visitor.visit_f64(value),
            PackedItem::Text(text) => visitor.visit_borrowed_str(text),
            PackedItem::Bytes(bytes) => visitor.visit_borrowed_bytes(bytes),
            PackedItem::Array(length) => self.list(length, visitor),
            PackedItem::Map(length) => self.map(length, visitor),
        }
    }

    // The visitors of these kinds are few, because they belong to the standard library.
    same_as! { deserialize_any:
        deserialize_bool() deserialize_char() deserialize_f32() deserialize_f64() deserialize_unit()
        deserialize_i8() deserialize_i16() deserialize_i32() deserialize_i64()
        deserialize_u8() deserialize_u16() deserialize_u32() deserialize_u64()
        deserialize_bytes() deserialize_byte_buf() deserialize_ignored_any()
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.token()? {
            PackedItem::Text(text) => visitor.visit_borrowed_str(text),
            other => Err(other.unexpected(&visitor)),
        }
    }

    same_as! { deserialize_str: deserialize_string() deserialize_identifier() }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        if self.marker() != Some(Marker::Null) {
            return visitor.visit_some(self);
        }
        self.token()?;
        visitor.visit_none()
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        match self.token()? {
            PackedItem::Nil | PackedItem::Array(0) => visitor.visit_unit(),
            other => Err(other.unexpected(&visitor)),
        }
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: &str, visitor: V) -> Result<V::Value, Error> {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.list_token()? {
            PackedItem::Array(length) => self.list(length, visitor),
            other => Err(other.unexpected(&visitor)),
        }
    }

    same_as! { deserialize_seq: deserialize_tuple(usize) deserialize_tuple_struct(&str, usize) }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        match self.token()? {
            PackedItem::Map(length) => self.map(length, visitor),
            other => Err(other.unexpected(&visitor)),
        }
    }

    /// A struct may have been a tuple when it was stored.
    fn deserialize_struct<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        match self.token()? {
            PackedItem::Map(length) => self.map(length, visitor),
            PackedItem::Array(length) => self.list(length, visitor),
            other => Err(other.unexpected(&visitor)),
        }
    }

    /// A variant is its name, or a map from its name to its data.
    fn deserialize_enum<V: Visitor<'de>>(self, _: &str, _: &[&str], visitor: V) -> Result<V::Value, Error> {
        let has_data = self.marker() == Some(Marker::FixMap(1));
        if has_data {
            self.token()?;
        }
        let mut variant = self.enter(has_data.into())?;
        let value = visitor.visit_enum(&mut variant)?;
        variant.leave().map(|()| value)
    }
}

/// The items of a list, the members of a map, or the data of a variant.
struct Items<'a, 'de> {
    reader: &'a mut Reader<'de>,
    left: u32,
}

impl<'de> Items<'_, 'de> {
    /// Counts an item as read. Returns false if there is none.
    fn advance(&mut self) -> bool {
        self.left.checked_sub(1).map(|left| self.left = left).is_some()
    }

    fn data(&mut self) -> Result<&mut Reader<'de>, Error> {
        if self.advance() { Ok(self.reader) } else { Err(Error::custom("the variant lacks its data")) }
    }

    fn leave(self) -> Result<(), Error> {
        self.reader.depth -= 1;
        if self.left == 0 { Ok(()) } else { Err(Error::custom("a value has more items than its type")) }
    }
}

impl<'de> SeqAccess<'de> for Items<'_, 'de> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        if self.advance() { seed.deserialize(&mut *self.reader).map(Some) } else { Ok(None) }
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left as usize)
    }
}

impl<'de> MapAccess<'de> for Items<'_, 'de> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, Error> {
        self.next_element_seed(seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(&mut *self.reader)
    }

    fn size_hint(&self) -> Option<usize> {
        Some(self.left as usize)
    }
}

impl<'de> EnumAccess<'de> for &mut Items<'_, 'de> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<(S::Value, Self), Error> {
        Ok((seed.deserialize(&mut *self.reader)?, self))
    }
}

impl<'de> VariantAccess<'de> for &mut Items<'_, 'de> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        if self.advance() { <()>::deserialize(&mut *self.reader) } else { Ok(()) }
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.data()?)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, visitor: V) -> Result<V::Value, Error> {
        self.data()?.deserialize_seq(visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.data()?.deserialize_struct("", fields, visitor)
    }
}

#[cfg(test)]
#[path = "message_pack_tests.rs"]
mod tests;
