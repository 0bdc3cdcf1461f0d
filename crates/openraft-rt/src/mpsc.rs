//! Bounded channels with many senders and one receiver.

use crate::OptionalSend;
use std::convert::Infallible;
use std::fmt;
use std::marker::PhantomData;
use std::ops::RangeInclusive;

/// A runtime's kind of bounded channel.
pub trait Mpsc: Sized {
    type Sender<T: OptionalSend>: MpscSender<Self, T>;
    type WeakSender<T: OptionalSend>: MpscWeakSender<Self, T>;
    type Receiver<T: OptionalSend>: MpscReceiver<T>;

    fn channel<T: OptionalSend>(capacity: usize) -> (Self::Sender<T>, Self::Receiver<T>);

    /// The capacities that `channel` accepts: those of Tokio.
    fn buffer_size_range() -> RangeInclusive<usize> {
        1..=tokio::sync::Semaphore::MAX_PERMITS
    }
}

pub trait MpscSender<Kind: Mpsc, T: OptionalSend>: Clone + Send + Sync {
    /// Waits while the channel is full.
    fn send(&self, message: T) -> impl Future<Output = Result<(), SendError<T>>> + Send;
    fn downgrade(&self) -> Kind::WeakSender<T>;
}

/// A sender that does not keep the channel open.
pub trait MpscWeakSender<Kind: Mpsc, T: OptionalSend>: Clone + Send + Sync {
    fn upgrade(&self) -> Option<Kind::Sender<T>>;
}

pub trait MpscReceiver<T>: Send {
    /// `None` when the channel is empty and has no senders.
    fn recv(&mut self) -> impl Future<Output = Option<T>> + Send;
    fn try_recv(&mut self) -> Result<T, TryRecvError>;

    fn peekable(self) -> PeekableReceiver<Self, T>
    where
        Self: Sized,
    {
        PeekableReceiver { head: None, rest: self }
    }

    /// Panics. openraft calls this only with `enable_unbounded_state_machine_buffer`, and Guardian has no unbounded
    /// queues.
    fn with_unbounded_buffer<Runtime>(self) -> BufferedReceiver<Runtime, T>
    where
        Self: Sized,
    {
        panic!("this runtime has no unbounded buffers: turn off enable_unbounded_state_machine_buffer")
    }
}

/// The result of [`MpscReceiver::with_unbounded_buffer`]. It has no values.
#[derive(Debug)]
pub struct BufferedReceiver<Runtime, T>(Infallible, PhantomData<fn() -> (Runtime, T)>);

impl<Runtime, T> MpscReceiver<T> for BufferedReceiver<Runtime, T> {
    async fn recv(&mut self) -> Option<T> {
        match self.0 {}
    }

    fn try_recv(&mut self) -> Result<T, TryRecvError> {
        match self.0 {}
    }
}

/// A receiver that can show its next message without consuming it.
#[derive(Debug)]
pub struct PeekableReceiver<Receiver, T> {
    head: Option<T>,
    rest: Receiver,
}

impl<Receiver: MpscReceiver<T>, T: Send> PeekableReceiver<Receiver, T> {
    /// Does not wait.
    pub fn try_peek(&mut self) -> Result<&T, TryRecvError> {
        let next = self.try_recv()?;
        Ok(self.head.insert(next))
    }
}

impl<Receiver: MpscReceiver<T>, T: Send> MpscReceiver<T> for PeekableReceiver<Receiver, T> {
    async fn recv(&mut self) -> Option<T> {
        match self.head.take() {
            None => self.rest.recv().await,
            head => head,
        }
    }

    fn try_recv(&mut self) -> Result<T, TryRecvError> {
        self.head.take().map_or_else(|| self.rest.try_recv(), Ok)
    }
}

/// A message that was not sent, because nothing receives it.
#[derive(Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the channel has no receiver")]
pub struct SendError<T>(pub T);

// Not derived, because messages need not implement `Debug`.
impl<T> fmt::Debug for SendError<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

/// The reason why no message is available now.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TryRecvError {
    #[error("the channel is empty")]
    Empty,
    #[error("the channel has no sender")]
    Disconnected,
}
