//! Locks that outlast a panic, because each change under them is one step.

use parking_lot::{Mutex, MutexGuard};

pub(super) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock()
}
