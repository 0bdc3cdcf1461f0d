//! The members `secrets` and `unseal` beside `content`. Released structs cannot gain fields, so the lists travel in the
//! [`Document`], and each such body has its wire form here.

use crate::members::present;
use crate::{
    BindingField, BindingLine, ConfigBody, ConfigItem, ConfigLine, ConfigMeta, ConfigPut, Document,
    ExpectedVersion, HistoryItem, HistoryVersion, LayerModeBody, TransactionOperationBody,
    TransactionOperationKind, WatchMeta, WatchPut,
};
use serde::{Deserialize, Serialize, Serializer};

/// The type of a field `content`.
trait ContentField {
    fn document(&self) -> Option<&Document>;
    fn document_mut(&mut self) -> Option<&mut Document>;
}

impl ContentField for Document {
    fn document(&self) -> Option<&Document> {
        Some(self)
    }

    fn document_mut(&mut self) -> Option<&mut Document> {
        Some(self)
    }
}

impl ContentField for Option<Document> {
    fn document(&self) -> Option<&Document> {
        self.as_ref()
    }

    fn document_mut(&mut self) -> Option<&mut Document> {
        self.as_mut()
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
fn is_false(flag: &bool) -> bool {
    !flag
}

/// Declares the struct that a body is read from, and implements `Serialize` for the body.
macro_rules! wire_forms {
    ($(
        $(#[$rules:meta])* $body:ident as $wire:ident [$($list:ident $with:ident),*] {
            $($(#[$attribute:meta])* $field:ident: $type:ty,)*
        }
    )*) => {$(
        #[derive(Deserialize)]
        $(#[$rules])*
        pub(crate) struct $wire {
            $($(#[$attribute])* $field: $type,)*
            $(#[serde(default)] $list: Vec<String>,)*
        }

        impl TryFrom<$wire> for $body {
            type Error = &'static str;

            fn try_from(mut wire: $wire) -> Result<Self, Self::Error> {
                $(if !wire.$list.is_empty() {
                    let document = wire.content.document_mut().ok_or(concat!(stringify!($list), " needs content"))?;
                    *document = document.clone().$with(wire.$list);
                })*
                Ok(Self { $($field: wire.$field,)* })
            }
        }

        impl Serialize for $body {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                #[derive(Serialize)]
                struct Members<'a> {
                    $($(#[$attribute])* $field: &'a $type,)*
                    $(#[serde(skip_serializing_if = "<[_]>::is_empty")] $list: &'a [String],)*
                }
                $(let $list = self.content.document().map_or(&[][..], Document::$list);)*
                Members { $($field: &self.$field,)* $($list,)* }.serialize(serializer)
            }
        }
    )*};
}

wire_forms! {
    #[serde(deny_unknown_fields)]
    ConfigPut as ConfigPutWire [secrets with_secrets, unseal with_unseal] {
        content: Document,
        #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
        mode: Option<LayerModeBody>,
        #[serde(default, skip_serializing_if = "BindingField::is_missing")]
        schema: BindingField,
        #[serde(default, skip_serializing_if = "is_false")]
        inherit_schema: bool,
        message: Option<String>,
    }
    ConfigBody as ConfigBodyWire [secrets with_secrets] {
        #[serde(flatten)]
        meta: ConfigMeta,
        content: Document,
        #[serde(skip_serializing_if = "Option::is_none")]
        unchanged: Option<bool>,
    }
    ConfigItem as ConfigItemWire [secrets with_secrets] {
        #[serde(flatten)]
        meta: ConfigMeta,
        #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
        content: Option<Document>,
        #[serde(skip_serializing_if = "Option::is_none")]
        deleted: Option<bool>,
    }
    WatchPut as WatchPutWire [secrets with_secrets] {
        #[serde(flatten)]
        meta: WatchMeta,
        content: Document,
    }
    HistoryVersion as HistoryVersionWire [secrets with_secrets] {
        #[serde(flatten)]
        item: HistoryItem,
        content: Option<Document>,
    }
    #[serde(deny_unknown_fields)]
    TransactionOperationBody as TransactionOperationBodyWire [secrets with_secrets, unseal with_unseal] {
        op: TransactionOperationKind,
        environment: String,
        key: String,
        expected_version: ExpectedVersion,
        #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
        expected_etag: Option<String>,
        #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
        content: Option<Document>,
        #[serde(default, skip_serializing_if = "BindingField::is_missing")]
        schema: BindingField,
        #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
        mode: Option<LayerModeBody>,
        #[serde(default, skip_serializing_if = "is_false")]
        inherit_schema: bool,
    }
    #[serde(deny_unknown_fields)]
    ConfigLine as ConfigLineWire [secrets with_secrets] {
        environment: String,
        key: String,
        #[serde(default)]
        schema: Option<BindingLine>,
        #[serde(default, skip_serializing_if = "is_false")]
        inherit_schema: bool,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        mode: Option<LayerModeBody>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        seals: Vec<String>,
        content: Document,
    }
}
