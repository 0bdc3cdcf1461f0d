//! The handle that stops a future of [`AsyncRuntime::cancellable`].

use crate::{AsyncRuntime, Oneshot};
use std::fmt;

/// Cancels its future when it is dropped.
pub struct CancelHandle<Runtime: AsyncRuntime + ?Sized>(
    /// Never sends: the end of the channel is the signal.
    pub(crate) Option<<Runtime::Oneshot as Oneshot>::Sender<()>>,
);

impl<Runtime: AsyncRuntime + ?Sized> CancelHandle<Runtime> {
    /// Idempotent.
    pub fn cancel(&mut self) {
        self.0 = None;
    }
}

impl<Runtime: AsyncRuntime + ?Sized> fmt::Debug for CancelHandle<Runtime> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("CancelHandle").field("cancelled", &self.0.is_none()).finish()
    }
}
