//! Races between futures. If several are ready, the one that is named first wins.

use std::pin::Pin;
use std::task::{Context, Poll};

macro_rules! race {
    ($race:ident -> $winner:ident { $($future:ident: $type:ident => $variant:ident),+ }) => {
        /// The output of the future that won.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum $winner<$($type),+> {
            $($variant($type)),+
        }

        // Not an async block, which would reserve the memory of each future twice.
        pin_project_lite::pin_project! {
            pub(crate) struct $race<$($type),+> {
                $(#[pin] pub(crate) $future: $type),+
            }
        }

        impl<$($type: Future),+> Future for $race<$($type),+> {
            type Output = $winner<$($type::Output),+>;

            fn poll(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
                let futures = self.project();
                $(if let Poll::Ready(output) = futures.$future.poll(context) {
                    return Poll::Ready($winner::$variant(output));
                })+
                Poll::Pending
            }
        }
    };
}

race!(Race2 -> Select2 { a: A => First, b: B => Second });
race!(Race3 -> Select3 { a: A => First, b: B => Second, c: C => Third });
race!(Race4 -> Select4 { a: A => First, b: B => Second, c: C => Third, d: D => Fourth });
