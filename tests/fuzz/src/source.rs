//! Interprets an input as a sequence of choices, for properties of structured values.
//!
//! Once the bytes are used up, every choice is the first option. Short inputs are therefore small cases, and truncating
//! an input makes its case smaller.

/// The choices of one input.
#[derive(Clone, Debug)]
pub struct Source<'a> {
    rest: &'a [u8],
}

impl<'a> Source<'a> {
    /// The choices of these bytes.
    pub fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Whether the bytes are used up, so that every further choice is the first one.
    pub fn is_empty(&self) -> bool {
        self.rest.is_empty()
    }

    /// The next byte.
    pub fn byte(&mut self) -> u8 {
        let Some((first, rest)) = self.rest.split_first() else { return 0 };
        self.rest = rest;
        *first
    }

    /// A number below `limit`, which must not be 0.
    pub fn below(&mut self, limit: usize) -> usize {
        let mut number = usize::from(self.byte());
        if limit > 256 {
            number = number << 8 | usize::from(self.byte());
        }
        number % limit
    }

    /// True with a probability of about 1 in `times`. Always false once the bytes are used up.
    pub fn once_in(&mut self, times: u8) -> bool {
        self.byte() % times == times - 1
    }

    /// Chooses one item of `all`, which must not be empty.
    pub fn one_of<T: Copy>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())]
    }

    /// Any 64-bit number.
    pub fn number(&mut self) -> u64 {
        let mut bytes = [0; 8];
        bytes.fill_with(|| self.byte());
        u64::from_le_bytes(bytes)
    }

    /// A boundary value: a small number or one around a power of two.
    pub fn edge(&mut self) -> u64 {
        match self.below(4) {
            0 => self.below(4) as u64,
            1 => u64::from(self.byte()),
            2 => (1_u64 << self.below(64)).wrapping_sub(self.below(2) as u64),
            _ => u64::MAX - self.below(3) as u64,
        }
    }

    /// At most `most` of the next bytes.
    pub fn bytes(&mut self, most: usize) -> &'a [u8] {
        let length = self.below(most + 1).min(self.rest.len());
        let (taken, rest) = self.rest.split_at(length);
        self.rest = rest;
        taken
    }

    /// A short text of any characters.
    pub fn text(&mut self, most: usize) -> String {
        String::from_utf8_lossy(self.bytes(most)).into_owned()
    }

    /// The remaining bytes.
    pub fn rest(&mut self) -> &'a [u8] {
        std::mem::take(&mut self.rest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_the_last_byte_every_choice_is_the_first() {
        let mut source = Source::new(&[]);
        assert_eq!((source.below(7), source.once_in(2), source.number()), (0, false, 0));
        assert_eq!((source.one_of(&["a", "b"]), source.bytes(9), source.edge()), ("a", &[][..], 0));
    }

    #[test]
    fn bytes_determine_the_choices() {
        let mut source = Source::new(&[9, 1, 2, 0xff, 3, b'x', b'y', b'z']);
        assert_eq!((source.below(7), source.below(1000)), (2, 258));
        assert!(source.once_in(2));
        assert_eq!(source.text(4), "xyz");
        assert!(source.is_empty());
    }
}
