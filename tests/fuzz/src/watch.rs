//! Ends the process if one input takes too long: an endless loop cannot be interrupted, only reported.

use crate::files::save;
use crate::{print, settings};
use parking_lot::Mutex;
use std::process;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

/// Time limit for one input, even on a slow machine without optimisation.
const INPUT_TIME_MAX: Duration = Duration::from_mins(1);
const PAUSE: Duration = Duration::from_millis(500);

type CurrentInput = Arc<Mutex<Option<(Instant, Vec<u8>)>>>;

/// Watches one target until dropped.
pub(crate) struct Watch {
    current: CurrentInput,
    over: Arc<AtomicBool>,
}

impl Watch {
    pub(crate) fn new(target: &'static str) -> Self {
        let watch = Self { current: Arc::default(), over: Arc::default() };
        let current = watch.current.clone();
        let over = watch.over.clone();
        thread::spawn(move || {
            while !over.load(Ordering::Relaxed) {
                thread::sleep(PAUSE);
                let held = current.lock();
                if let Some((since, input)) = &*held
                    && since.elapsed() > INPUT_TIME_MAX
                {
                    let again = settings::again(target, &save(target, input));
                    print(format_args!(
                        "fuzz {target}: an input took more than {INPUT_TIME_MAX:?}:\n  {again}"
                    ));
                    process::exit(101);
                }
            }
        });
        watch
    }

    /// Starts the time limit of this input.
    pub(crate) fn begins(&self, input: &[u8]) {
        *self.current.lock() = Some((Instant::now(), input.to_vec()));
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.over.store(true, Ordering::Relaxed);
    }
}
