//! A lock that may be held across an `await`.

/// The lock of a value.
pub trait Mutex<T: Send + 'static>: Send + Sync + 'static {
    type Guard<'a>: std::ops::DerefMut<Target = T> + Send
    where
        Self: 'a;

    fn new(value: T) -> Self;
    fn lock(&self) -> impl Future<Output = Self::Guard<'_>> + Send;
}
