//! Runs one target: first its corpus, then new inputs until the time is up.

use crate::failure::{keep, run, shrunk, trace};
use crate::settings::{Settings, again};
use crate::watch::Watch;
use crate::{corpus, mutated, print};
use rand::rngs::StdRng;
use rand::{Rng as _, RngCore as _, SeedableRng as _};
use std::path::{Path, PathBuf};
use std::time::Instant;

/// Default maximum size of an input, in bytes.
const BYTES_MAX: usize = 4096;
/// The fraction of inputs that are random instead of mutations of the corpus.
const NEW_SHARE: f64 = 0.3;

/// A fuzz target and its inputs.
#[derive(Clone, Debug)]
pub struct Target {
    name: &'static str,
    bytes_max: usize,
    folders: Vec<PathBuf>,
}

/// The folder with the corpus of a target.
pub fn corpus_folder(target: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus").join(target)
}

impl Target {
    /// A target; its test and its folder in `corpus/` have the same name.
    pub fn new(name: &'static str) -> Self {
        Self { name, bytes_max: BYTES_MAX, folders: vec![corpus_folder(name)] }
    }

    /// Sets the maximum size of an input.
    #[must_use]
    pub fn bytes_max(self, bytes_max: usize) -> Self {
        Self { bytes_max, ..self }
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
        let one = |input: &[u8]| {
            watch.begins(input);
            if settings.trace {
                trace(self.name, input);
            }
            run(property, input)
        };
        let kept = corpus::read(&self.folders);
        for (path, input) in &kept {
            if let Err(why) = one(input) {
                panic!("fuzz {}: {why}\n  repeat with: {}", self.name, again(self.name, path));
            }
        }
        let (deadline, mut round) = (Instant::now() + settings.time, 0);
        while Instant::now() < deadline {
            let input = self.input(settings.seed, round, &kept);
            if let Err(why) = one(&input) {
                let (input, why) = shrunk(property, &input, why);
                let file = keep(self.name, &input);
                panic!(
                    "fuzz {}: {why}\n  {} bytes, from seed {} round {round}; repeat with: {}",
                    self.name,
                    input.len(),
                    settings.seed,
                    again(self.name, &file)
                );
            }
            round += 1;
        }
        print(format_args!(
            "fuzz {}: {} inputs of the corpus and {round} new inputs hold, seed {}",
            self.name,
            kept.len(),
            settings.seed
        ));
    }

    /// The input of one round. Depends only on the seed and the round.
    fn input(&self, seed: u64, round: u64, kept: &[(PathBuf, Vec<u8>)]) -> Vec<u8> {
        let mut rng = StdRng::seed_from_u64(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) ^ round);
        if kept.is_empty() || rng.random_bool(NEW_SHARE) {
            // The length is distributed logarithmically, so that short inputs are as likely as long ones.
            let length = rng.random_range(0..=self.bytes_max.ilog2());
            let mut bytes = vec![0; rng.random_range(0..=1_usize << length)];
            rng.fill_bytes(&mut bytes);
            return bytes;
        }
        let mut pick = || kept[rng.random_range(0..kept.len())].1.as_slice();
        let (input, other) = (pick(), pick());
        mutated(&mut rng, input, other, self.bytes_max)
    }
}
