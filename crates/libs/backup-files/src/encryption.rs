//! Encryption of files in the format of the program `age`, version 1 (<https://c2sp.org/age>), with X25519 keys.
//!
//! The content is encrypted in numbered chunks, and the last one is marked. So a file of any size needs little memory,
//! and removal, reordering and truncation are detected.

use crate::keys::{Keys, fingerprint, invalid};
use age::DecryptError;
use age::stream::{StreamReader, StreamWriter};
use age::x25519::Identity;
use parking_lot::Mutex;
use std::io::{self, BufRead, ErrorKind, Read as _, Write};
use std::sync::Arc;
use std::{fmt, mem, slice};

/// The first line of an encrypted file.
const FIRST_LINE: &str = "age-encryption.org/v1\n";
/// Size of a chunk without its authentication tag, in bytes.
const PIECE_BYTES: usize = 64 * 1024;

/// Whether a file that begins with these bytes is encrypted.
pub(crate) fn is_encrypted(beginning: &[u8]) -> bool {
    beginning.starts_with(FIRST_LINE.as_bytes())
}

/// The fingerprints of the secret keys that open a file with this beginning.
pub(crate) fn opening_keys(beginning: &[u8], keys: &Keys) -> Vec<String> {
    let opening = keys.secret.iter().filter(|key| Decryptor::new(beginning, slice::from_ref(key)).is_ok());
    opening.map(|key| fingerprint(&key.to_public())).collect()
}

/// Encrypts a file chunk by chunk.
pub struct Encryptor {
    writer: StreamWriter<CipherBuffer>,
    output: CipherBuffer,
}

impl fmt::Debug for Encryptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Encryptor")
    }
}

impl Encryptor {
    /// Begins a file that any of the keys can decrypt.
    pub fn new(keys: &Keys) -> io::Result<Self> {
        let recipients = keys.public.iter().map(|key| key as &dyn age::Recipient);
        let encryptor = age::Encryptor::with_recipients(recipients).map_err(io::Error::other)?;
        let output = CipherBuffer::default();
        Ok(Self { writer: encryptor.wrap_output(output.clone())?, output })
    }

    /// Adds plaintext. Returns the encrypted output that is ready so far, which may be empty.
    pub fn add(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        self.writer.write_all(bytes)?;
        Ok(self.output.take())
    }

    /// Ends the file. Returns its last bytes.
    pub fn finish(self) -> io::Result<Vec<u8>> {
        Ok(self.writer.finish()?.take())
    }
}

/// The encrypted bytes that the caller has not received yet. They are shared, because a [`StreamWriter`] gives no access
/// to its output before the end.
#[derive(Clone, Default)]
struct CipherBuffer(Arc<Mutex<Vec<u8>>>);

impl CipherBuffer {
    fn take(&self) -> Vec<u8> {
        mem::take(&mut self.0.lock())
    }
}

impl Write for CipherBuffer {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Decrypts a file chunk by chunk. A fault of the file, unlike one of the disk, has the kind `InvalidData`.
pub(crate) struct Decryptor<R> {
    reader: StreamReader<R>,
    decrypted_bytes: u64,
}

impl<R: BufRead> Decryptor<R> {
    /// Reads the header. Fails if none of the keys decrypts the file.
    pub(crate) fn new(input: R, keys: &[Identity]) -> io::Result<Self> {
        let identities = keys.iter().map(|key| key as &dyn age::Identity);
        match age::Decryptor::new_buffered(input).and_then(|header| header.decrypt(identities)) {
            Ok(reader) => Ok(Self { reader, decrypted_bytes: 0 }),
            Err(DecryptError::NoMatchingKeys) => Err(invalid("the file is encrypted for another key")),
            Err(DecryptError::Io(error)) if !is_damage(&error) => Err(error),
            Err(_) => Err(invalid("the header is damaged or cut off")),
        }
    }

    /// The next chunk; `None` at the end. Fails if the file was modified or truncated.
    pub(crate) fn next_piece(&mut self) -> io::Result<Option<Vec<u8>>> {
        let mut piece = Vec::with_capacity(PIECE_BYTES);
        match self.reader.by_ref().take(PIECE_BYTES as u64).read_to_end(&mut piece) {
            Ok(length) => {
                self.decrypted_bytes += length as u64;
                Ok((length > 0).then_some(piece))
            }
            Err(error) if is_damage(&error) => Err(invalid(&format!(
                "the encrypted file is damaged or cut off after {} bytes of its content",
                self.decrypted_bytes
            ))),
            Err(error) => Err(error),
        }
    }
}

fn is_damage(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::InvalidData | ErrorKind::UnexpectedEof)
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::Engine as _;
    use base64::engine::general_purpose::STANDARD;

    const TAG_BYTES: usize = 16;

    /// A file that rage (through pyrage 1.4) encrypted for [`KEY`]. Its second stanza has an unknown type.
    const FROM_RAGE: &str = "YWdlLWVuY3J5cHRpb24ub3JnL3YxCi0+IFgyNTUxOSA2QjlZeGdQWDlJa0hMUU5JeXRjaHVFWElkeFk2Ujhs\
        OXJ1QUNCOUp2cWlZCmtnZUZnUGhEMnUyS3RvcC9kVFBvUkVRK3QrVStHeHliclNvaWkxNmVkWVUKLT4gTC1ncmVhc2UgRwo0alk2dmRz\
        bUZCZXNtYUVVVDBNVFp3OSsKLS0tIFBJYzg5K0d6WlBIdWNIRTNxNzVTK1Nwa09hRGlnS1Q3ODROZnh5Zkw5bWMKw8eBPvZHA6MKL1p9\
        PZD42eJ+iPd+DZe6SLnTOtO6klAC4yPdbGHgNUfpvjSBjdGT7J8LEuI=";
    const KEY: &str = "AGE-SECRET-KEY-1H5MGEAHJFLYG0W6U0GA3CDQWHZCPKUYAUMVVUDG4QMKSJ3RA2NNSQCSCEL";
    const PUBLIC_KEY: &str = "age15c6n0xfzrktzt67w33vatwjctrp3z60yauwt2uldel22zvxlgcdqaj5yp9";

    fn keys(text: &str) -> Keys {
        Keys::parse(text).expect("a key file")
    }

    fn encrypted(content: &[u8], keys: &Keys) -> Vec<u8> {
        let mut encryptor = Encryptor::new(keys).expect("begun");
        let mut out = Vec::new();
        for bytes in content.chunks(50_000) {
            out.extend(encryptor.add(bytes).expect("encrypted"));
        }
        out.extend(encryptor.finish().expect("ended"));
        out
    }

    fn opened(file: &[u8], keys: &Keys) -> io::Result<Vec<u8>> {
        let mut decryptor = Decryptor::new(file, &keys.secret)?;
        let mut content = Vec::new();
        while let Some(piece) = decryptor.next_piece()? {
            content.extend(piece);
        }
        Ok(content)
    }

    #[test]
    fn files_of_another_program_are_decrypted() {
        let file = STANDARD.decode(FROM_RAGE).expect("base64");
        assert!(is_encrypted(&file));
        assert_eq!(opened(&file, &keys(KEY)).expect("the key"), b"GDNBACK1 made by rage");
        for text in [KEY, &KEY.to_lowercase(), &PUBLIC_KEY.to_uppercase()] {
            assert_eq!(keys(text).public, keys(PUBLIC_KEY).public);
        }
    }

    #[test]
    fn every_key_decrypts_files_of_any_size() {
        let one = Keys::new_file();
        let two = Keys::new_file();
        let both = keys(&format!("{one}\n{two}"));
        for size in [0, 1, PIECE_BYTES - 1, PIECE_BYTES, PIECE_BYTES + 1, 3 * PIECE_BYTES, 200_000] {
            let content: Vec<u8> = (0..=u8::MAX).cycle().take(size).collect();
            let file = encrypted(&content, &both);
            for key in [&one, &two] {
                assert!(opened(&file, &keys(key)).expect("the key") == content, "{size} bytes");
            }
            let other = opened(&file, &keys(KEY)).expect_err("another key").to_string();
            assert!(other.contains("another key"), "{other}");
            assert!(opened(&file, &keys(PUBLIC_KEY)).is_err(), "a public key does not decrypt");
        }
    }

    #[test]
    fn changed_and_shortened_files_are_refused() {
        let key = keys(KEY);
        let file = encrypted(&vec![7; 2 * PIECE_BYTES], &key);
        let content = file.len() - 2 * (PIECE_BYTES + TAG_BYTES);
        for at in (0..content).chain([content + 5, file.len() - 1]).filter(|at| *at >= FIRST_LINE.len()) {
            let mut changed = file.clone();
            changed[at] ^= 1;
            assert!(opened(&changed, &key).is_err(), "a changed byte {at} went unnoticed");
        }
        // Truncate inside the salt, after the salt, after a whole chunk, and inside a chunk.
        for length in [content - 1, content, content + PIECE_BYTES + TAG_BYTES, file.len() - 1] {
            let error = opened(&file[..length], &key).expect_err("it is cut off");
            assert_eq!(error.kind(), ErrorKind::InvalidData, "a file cut to {length} bytes: {error}");
        }
        assert!(opened(&[file.as_slice(), b"x"].concat(), &key).is_err(), "a byte after the end");
        // Reorder the chunks.
        let (first, second) = file[content..].split_at(PIECE_BYTES + TAG_BYTES);
        assert!(opened(&[&file[..content], second, first].concat(), &key).is_err());
    }

    #[test]
    fn key_files_contain_only_keys_and_comments() {
        let text = format!("# created: today\n\n{PUBLIC_KEY}\n {KEY} \n");
        let found = keys(&text);
        assert_eq!((found.public.len(), found.can_decrypt()), (2, true));
        assert!(!keys(PUBLIC_KEY).can_decrypt());
        for (text, why) in [("# nothing", "no key"), (&KEY[..70], "line 1"), ("\nage1x", "line 2")] {
            let error = Keys::parse(text).expect_err("refused").to_string();
            assert!(error.contains(why) && !error.contains("SECRET-KEY-1H5M"), "{error}");
        }
    }
}
