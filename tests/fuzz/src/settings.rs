//! The settings from the environment: the duration, the seed, or a single input to replay.

use rand::TryRng as _;
use rand::rngs::SysRng;
use std::env;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long each target gets new inputs, in seconds. Without it, each target gets a fixed number of them.
const SECONDS: &str = "GUARDIAN_FUZZ_SECONDS";
/// The seed of the random inputs, a whole number.
const SEED: &str = "GUARDIAN_FUZZ_SEED";
/// A file with the only input to run.
const REPLAY: &str = "GUARDIAN_FUZZ_REPLAY";
/// If set, each input is written to a file before it runs, for failures that end the process.
const TRACE: &str = "GUARDIAN_FUZZ_TRACE";

/// The settings of a run.
#[derive(Clone, Debug)]
pub(crate) struct Settings {
    pub(crate) time: Option<Duration>,
    pub(crate) seed: u64,
    pub(crate) replay: Option<PathBuf>,
    pub(crate) trace: bool,
}

impl Settings {
    pub(crate) fn read() -> Self {
        let number = |name: &str| {
            let text = env::var(name).ok()?;
            Some(text.parse::<f64>().unwrap_or_else(|_| panic!("{name} must be a number, not {text:?}")))
        };
        let seed = env::var(SEED).ok().map(|text| {
            text.parse().unwrap_or_else(|_| panic!("{SEED} must be a whole number, not {text:?}"))
        });
        Self {
            time: number(SECONDS).map(Duration::from_secs_f64),
            seed: seed.unwrap_or_else(|| {
                // Short enough to type.
                u64::from(SysRng.try_next_u32().expect("the operating system provides random numbers"))
            }),
            replay: env::var_os(REPLAY).map(|path| workspace().join(path)),
            trace: env::var_os(TRACE).is_some(),
        }
    }
}

/// The folder of the whole workspace; paths are shown relative to it.
pub(crate) fn workspace() -> &'static Path {
    let package = Path::new(env!("CARGO_MANIFEST_DIR"));
    package.ancestors().nth(2).expect("the package is two folders inside the workspace")
}

/// The command that runs a file again.
pub(crate) fn again(target: &str, file: &Path) -> String {
    let file = file.strip_prefix(workspace()).unwrap_or(file);
    format!("{REPLAY}={} scripts/test -p fuzz {target}", file.display())
}
