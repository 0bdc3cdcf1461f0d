//! Evaluates flags for `scripts/sdks flags`, with the protocol in `sdks/conformance/README.md`.

mod contenders;

use contenders::Contenders;
use rustix::time::{ClockId, clock_gettime};
use std::error::Error;
use std::path::PathBuf;
use std::time::Duration;

type Fallible<T> = Result<T, Box<dyn Error>>;

fn main() -> Fallible<()> {
    let folder = PathBuf::from(std::env::args_os().nth(1).ok_or("name the folder of the inputs")?);
    let runtime = tokio::runtime::Runtime::new()?;
    let contenders = runtime.block_on(Contenders::open(&folder))?;
    println!("direct openfeature no-op launchdarkly unleash threads");

    for line in std::io::stdin().lines() {
        let line = line?;
        let [contender, key, passes, threads] = line.split(' ').collect::<Vec<_>>()[..] else {
            return Err(format!("{line:?} is no request").into());
        };
        let passes = passes.parse()?;
        let threads = threads.parse()?;

        let (cpu, wall) = (now(ClockId::ProcessCPUTime), now(ClockId::Monotonic));
        let checksum: usize = std::thread::scope(|scope| {
            let run = || runtime.block_on(contenders.run(contender, key, passes));
            let running: Vec<_> = (0..threads).map(|_| scope.spawn(run)).collect();
            running.into_iter().map(|thread| thread.join().expect("no contender panics")).sum()
        });
        let since = |clock, began| now(clock).saturating_sub(began).as_nanos();
        println!("{} {} {checksum}", since(ClockId::ProcessCPUTime, cpu), since(ClockId::Monotonic, wall));
    }
    runtime.block_on(contenders.close());
    Ok(())
}

fn now(clock: ClockId) -> Duration {
    clock_gettime(clock).try_into().expect("the clock is not negative")
}
