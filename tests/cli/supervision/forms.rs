//! Runs a test twice: with the interfaces of Linux, and with the portable forms that macOS uses.

use super::supervisor::shell;
use crate::shell::Shell;
use testkit::{guardian, skip};

/// Which code of the crate `operating-system` the program uses.
#[derive(Clone, Copy, Debug, Eq, PartialEq)]
pub enum Form {
    Linux,
    Portable,
}

impl Form {
    /// A [`shell`] whose program uses this form.
    pub async fn shell(self) -> Shell {
        match self {
            Self::Linux => shell().await,
            Self::Portable => shell().await.with("GUARDIAN_PORTABLE", "1"),
        }
    }
}

/// Whether the program can be switched to the portable forms. If not, reports the skip.
pub fn has_portable_forms() -> bool {
    let is_quick_build = guardian().ends_with("debug/guardian");
    if !is_quick_build {
        skip("the portable forms", "only the quick build can be switched to them");
    }
    is_quick_build
}

/// Makes the tests `linux::NAME` and `portable::NAME` of each function that takes a [`Form`].
macro_rules! test_both_forms {
    ($($name:ident,)+) => {
        mod linux {
            $(
                #[tokio::test]
                async fn $name() {
                    super::$name(super::Form::Linux).await;
                }
            )+
        }

        mod portable {
            $(
                #[tokio::test]
                async fn $name() {
                    if $crate::supervision::forms::has_portable_forms() {
                        super::$name(super::Form::Portable).await;
                    }
                }
            )+
        }
    };
}
pub(super) use test_both_forms;
