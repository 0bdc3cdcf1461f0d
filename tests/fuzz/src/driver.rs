//! Runs one target: first its corpus, then new inputs. Their number does not depend on the machine, unless a
//! duration is set.

use crate::files::{save, trace};
use crate::inputs::inputs;
use crate::settings::{Settings, again};
use crate::watch::Watch;
use crate::{corpus, print};
use proptest::strategy::{Just, Strategy as _};
use proptest::test_runner::{Config, RngSeed, TestError, TestRunner};
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Default maximum size of an input, in bytes.
const BYTES_MAX: usize = 4096;
/// Default number of new inputs.
const ROUNDS: u64 = 15_000;
/// Time limit for shrinking a failing input, in milliseconds.
const SHRINK_MS_MAX: u32 = 10_000;

/// A fuzz target and its inputs.
#[derive(Clone, Debug)]
pub struct Target {
    name: &'static str,
    bytes_max: usize,
    rounds: u64,
    folders: Vec<PathBuf>,
}

/// The folder with the corpus of a target.
fn corpus_folder(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target)
}

impl Target {
    /// A target; its test and its folder in `corpus/` have the same name.
    pub fn new(name: &'static str) -> Self {
        Self { name, bytes_max: BYTES_MAX, rounds: ROUNDS, folders: vec![corpus_folder(name)] }
    }

    /// Sets the maximum size of an input.
    #[must_use]
    pub fn bytes_max(self, bytes_max: usize) -> Self {
        Self { bytes_max, ..self }
    }

    /// Sets the number of new inputs. They should take a second or two.
    #[must_use]
    pub fn rounds(self, rounds: u64) -> Self {
        Self { rounds, ..self }
    }

    /// Adds the files of another folder to the corpus.
    #[must_use]
    pub fn with_folder(mut self, folder: &Path) -> Self {
        self.folders.push(folder.to_owned());
        self
    }

    /// Panics if the property fails for an input, with the command to reproduce the failure.
    pub fn check(&self, property: impl Fn(&[u8])) {
        self.check_with(&Settings::read(), &property);
    }

    fn check_with(&self, settings: &Settings, property: &dyn Fn(&[u8])) {
        if let Some(file) = &settings.replay {
            let input = std::fs::read(file).unwrap_or_else(|error| panic!("{}: {error}", file.display()));
            return property(&input);
        }
        let watch = Watch::new(self.name);
        let test = |input: Vec<u8>| {
            watch.begins(&input);
            if settings.trace {
                trace(self.name, &input);
            }
            property(&input);
            Ok(())
        };
        let mut runner = TestRunner::new(Config {
            rng_seed: RngSeed::Fixed(settings.seed),
            max_shrink_time: SHRINK_MS_MAX,
            max_shrink_iters: u32::MAX - 1,
            failure_persistence: None,
            ..Config::default()
        });
        let files = corpus::read(&self.folders);
        for (path, input) in &files {
            if let Err(TestError::Fail(why, _)) = runner.run_one(Just(input.clone()), test) {
                panic!(
                    "fuzz {}: {why}
  repeat with: {}",
                    self.name,
                    again(self.name, path)
                );
            }
        }
        let inputs = inputs(files.iter().map(|(_, input)| input.as_slice().into()).collect(), self.bytes_max);
        let began = Instant::now();
        let mut round = 0;
        while settings.time.map_or(round < self.rounds, |time| began.elapsed() < time) {
            let case = inputs.new_tree(&mut runner).expect("the strategy rejects no input");
            if let Err(TestError::Fail(why, input)) = runner.run_one(case, test) {
                panic!(
                    "fuzz {}: {why}
  {} bytes, from seed {} round {round}; repeat with: {}",
                    self.name,
                    input.len(),
                    settings.seed,
                    again(self.name, &save(self.name, &input))
                );
            }
            round += 1;
        }
        print(format_args!(
            "fuzz {}: {} inputs of the corpus and {round} new inputs passed, seed {}",
            self.name,
            files.len(),
            settings.seed
        ));
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::panic::catch_unwind;

    /// The message of a run that finds a bug. Only a mutation of the corpus file can trigger the bug.
    fn failure(seed: u64) -> String {
        let folder = tempfile::tempdir().expect("a folder");
        std::fs::write(folder.path().join("valid"), "header length=7 body").expect("a file");
        let target = Target {
            name: "driver",
            bytes_max: 64,
            rounds: 10_000_000,
            folders: vec![folder.path().to_owned()],
        };
        let settings = Settings { time: None, seed, replay: None, trace: false };
        let property = |input: &[u8]| assert!(!input.starts_with(b"header length=0"), "the bug");
        let panic = catch_unwind(|| target.check_with(&settings, &property)).expect_err("the bug is found");
        *panic.downcast().expect("a message")
    }

    #[test]
    fn a_failing_input_is_saved_and_a_seed_finds_it_again() {
        let message = failure(17);
        assert_eq!(message, failure(17));
        let (_, command) = message.split_once("REPLAY=").expect("a command");
        let file = crate::settings::workspace().join(command.split(' ').next().expect("a path"));
        assert!(std::fs::read(file).expect("the input is saved").starts_with(b"header length=0"));
    }
}
