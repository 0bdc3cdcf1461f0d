//! The macros with which [the list of entities](super) declares its enums. They contain no rules.

/// Declares an enum whose variants belong to entities, and the method `rules`, which finds the entity of a value.
///
/// - Each group in `flat` adds its variants to the enum, and becomes an enum of references to their fields. The
///   entity implements the trait for that enum, so its matches are exhaustive without naming other entities.
/// - Each line in `nested` adds one variant that wraps the entity's own enum. New entities use this form.
macro_rules! entity_enum {
    (
        $(#[$meta:meta])*
        $name:ident: $rules:ident,
        nested { $($(#[$nested_meta:meta])* $nested:ident($nested_type:ty),)* }
        $($group:ident {
            $(
                $(#[$variant_meta:meta])*
                $variant:ident
                $({ $($(#[$field_meta:meta])* $field:ident: $field_type:ty),* $(,)? })?
                $(($payload:ident: $payload_type:ty))?,
            )*
        })*
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, serde::Deserialize, Eq, PartialEq, serde::Serialize)]
        #[serde(rename_all = "snake_case")]
        pub enum $name {
            $($(
                $(#[$variant_meta])*
                $variant $({ $($(#[$field_meta])* $field: $field_type),* })? $(($payload_type))?,
            )*)*
            $($(#[$nested_meta])* $nested($nested_type),)*
        }

        $(
            #[derive(Clone, Copy)]
            pub(crate) enum $group<'a> {
                $($variant $({ $($field: &'a $field_type),* })? $((&'a $payload_type))?,)*
            }
        )*

        impl $name {
            /// Calls `with` with the rules of this value.
            pub(crate) fn rules<'a, T>(&'a self, with: impl FnOnce(&dyn $rules<'a>) -> T) -> T {
                match self {
                    $($(
                        Self::$variant $({ $($field),* })? $(($payload))? => {
                            with(&$group::$variant $({ $($field),* })? $(($payload))?)
                        }
                    )*)*
                    $(Self::$nested(inner) => with(&inner),)*
                }
            }
        }
    };
}

/// Declares the actions, sorted by their string form.
macro_rules! change_actions {
    ($($name:ident = $text:literal,)*) => {
        /// The action of a change, as recorded in the audit chain.
        #[derive(Clone, Copy, Debug, Eq, PartialEq, Serialize)]
        pub enum ChangeAction {
            $(#[serde(rename = $text)] $name,)*
        }

        impl ChangeAction {
            /// All actions.
            pub const ALL: &'static [Self] = &[$(Self::$name,)*];

            /// The stable string form of the action.
            pub fn as_str(self) -> &'static str {
                match self { $(Self::$name => $text,)* }
            }

            /// Parses the string form; `None` if there is no such action.
            pub fn parse(text: &str) -> Option<Self> {
                Self::ALL.iter().copied().find(|action| action.as_str() == text)
            }
        }
    };
}

/// Declares the kinds, each with its name in the API and its name in messages.
macro_rules! resource_kinds {
    ($($(#[$meta:meta])* $kind:ident = $name:literal $words:literal,)*) => {
        /// The kind of a thing that an error or a dry run names.
        #[derive(Clone, Copy, Debug, Eq, PartialEq)]
        pub enum ResourceKind {
            $($(#[$meta])* $kind,)*
        }

        impl ResourceKind {
            /// The name of the kind in the API.
            pub fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }
        }

        impl std::fmt::Display for ResourceKind {
            fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                f.write_str(match self {
                    $(Self::$kind => $words,)*
                })
            }
        }
    };
}

pub(crate) use {change_actions, entity_enum, resource_kinds};
