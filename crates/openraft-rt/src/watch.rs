//! Channels that keep only their newest value.

pub use crate::mpsc::SendError;
use crate::{OptionalSend, OptionalSync};

/// A runtime's kind of channel that keeps only its newest value.
pub trait Watch: Sized {
    type Sender<T: OptionalSend + OptionalSync>: WatchSender<Self, T>;
    type Receiver<T: OptionalSend + OptionalSync>: WatchReceiver<Self, T>;
    /// Blocks the senders while it exists.
    type Ref<'a, T: OptionalSend + 'a>: std::ops::Deref<Target = T> + 'a;

    fn channel<T: OptionalSend + OptionalSync>(first: T) -> (Self::Sender<T>, Self::Receiver<T>);
}

pub trait WatchSender<Kind: Watch, T: OptionalSend + OptionalSync>: Clone + Send {
    fn send(&self, value: T) -> Result<(), SendError<T>>;
    /// Notifies the receivers if `modify` returns true, and returns the same.
    fn send_if_modified<F: FnOnce(&mut T) -> bool>(&self, modify: F) -> bool;
    fn borrow_watched(&self) -> Kind::Ref<'_, T>;
    fn subscribe(&self) -> Kind::Receiver<T>;

    fn send_if_different(&self, value: T) -> bool
    where
        T: PartialEq,
    {
        self.send_if_modified(replace_if(value, T::ne))
    }

    fn send_if_greater(&self, value: T) -> bool
    where
        T: PartialOrd,
    {
        self.send_if_modified(replace_if(value, T::gt))
    }
}

/// A modification that stores `new` if `replaces(new, old)`.
fn replace_if<T>(new: T, replaces: fn(&T, &T) -> bool) -> impl FnOnce(&mut T) -> bool {
    move |old| replaces(&new, old).then(|| *old = new).is_some()
}

pub trait WatchReceiver<Kind: Watch, T: OptionalSend + OptionalSync>: Clone + Send + Sync {
    /// Waits for a value that this receiver has not seen, and marks it as seen.
    fn changed(&mut self) -> impl Future<Output = Result<(), RecvError>> + Send;
    /// Does not mark the value as seen.
    fn borrow_watched(&self) -> Kind::Ref<'_, T>;
    fn borrow_and_update(&mut self) -> Kind::Ref<'_, T>;

    /// The first value, beginning with the current one, that is `wanted`.
    fn wait_until<F: Fn(&T) -> bool + Send>(
        &mut self,
        wanted: F,
    ) -> impl Future<Output = Result<T, RecvError>> + Send
    where
        T: Clone,
    {
        async move {
            loop {
                let found = Some(self.borrow_watched()).filter(|now| wanted(now)).map(|now| T::clone(&now));
                match found {
                    Some(value) => return Ok(value),
                    None => self.changed().await?,
                }
            }
        }
    }

    fn wait_until_ge(&mut self, least: &T) -> impl Future<Output = Result<T, RecvError>> + Send
    where
        T: Clone + PartialOrd,
    {
        self.wait_until(move |now| now >= least)
    }
}

/// No further value can arrive.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the channel has no sender")]
pub struct RecvError(pub ());
