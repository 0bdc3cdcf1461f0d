//! `MurmurHash3` in its variant for x86 with 32 bits and the seed 0. It takes its input in parts, and allocates nothing.

#[derive(Default)]
pub(crate) struct Murmur3 {
    hash: u32,
    /// The last `length % 4` bytes, which fill no word yet, the first one lowest.
    tail: u32,
    length: u32,
}

impl Murmur3 {
    pub(crate) fn write(&mut self, bytes: &[u8]) {
        let (words, rest) = bytes.as_chunks::<4>();
        let tail_bits = self.length % 4 * 8;
        for word in words {
            let word = u32::from_le_bytes(*word);
            self.mix(self.tail | (word << tail_bits));
            self.tail = word.unbounded_shr(32 - tail_bits);
            self.length = self.length.wrapping_add(4);
        }
        for byte in rest {
            self.push(*byte);
        }
    }

    pub(crate) fn push(&mut self, byte: u8) {
        self.tail |= u32::from(byte) << (self.length % 4 * 8);
        self.length = self.length.wrapping_add(1);
        if self.length.is_multiple_of(4) {
            self.mix(self.tail);
            self.tail = 0;
        }
    }

    pub(crate) fn finish(&self) -> u32 {
        let mut hash = self.hash ^ scramble(self.tail) ^ self.length;
        for (shift, factor) in [(16, 0x85eb_ca6b), (13, 0xc2b2_ae35)] {
            hash = (hash ^ (hash >> shift)).wrapping_mul(factor);
        }
        hash ^ (hash >> 16)
    }

    fn mix(&mut self, word: u32) {
        self.hash = (self.hash ^ scramble(word)).rotate_left(13).wrapping_mul(5).wrapping_add(0xe654_6b64);
    }
}

fn scramble(word: u32) -> u32 {
    word.wrapping_mul(0xcc9e_2d51).rotate_left(15).wrapping_mul(0x1b87_3593)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hash_is_the_published_one_wherever_the_input_is_cut() {
        let text = b"The quick brown fox jumps over the lazy dog";
        for cut in 0..text.len() {
            let mut hash = Murmur3::default();
            hash.write(&text[..cut]);
            hash.write(&text[cut..]);
            assert_eq!(hash.finish(), 0x2e4f_f723, "{cut}");
        }
    }
}
