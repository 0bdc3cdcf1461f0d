//! Channels for one value.

use crate::OptionalSend;

/// A runtime's kind of channel for one value.
pub trait Oneshot {
    type Sender<T: OptionalSend>: OneshotSender<T>;
    type Receiver<T: OptionalSend>: Future<Output = Result<T, Self::ReceiverError>> + Send + Unpin;
    /// The sender was dropped.
    type ReceiverError: std::error::Error + Send;

    fn channel<T: OptionalSend>() -> (Self::Sender<T>, Self::Receiver<T>);
}

pub trait OneshotSender<T: Send>: Send + Sized {
    /// Returns the value if the receiver was dropped.
    fn send(self, value: T) -> Result<(), T>;
}
