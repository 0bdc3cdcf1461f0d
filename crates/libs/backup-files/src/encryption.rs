//! Encryption of files in the format of the program `age`, version 1 (<https://c2sp.org/age>), with X25519 keys.
//!
//! - A random key encrypts the file. The header contains this key, encrypted for each public key.
//! - The content is encrypted in chunks of 64 KiB. Chunks are numbered and the last chunk is marked, so that removal,
//!   reordering and truncation are detected.

use crate::keys::{KEY_BYTES, Keys, PublicKey, SecretKey, fingerprint, invalid};
use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, NONCE_LEN, Nonce, UnboundKey};
use aws_lc_rs::agreement::{PrivateKey, UnparsedPublicKey, X25519, agree};
use aws_lc_rs::error::Unspecified;
use aws_lc_rs::{hkdf, hmac, rand};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use std::fmt;
use std::io::{self, BufRead, ErrorKind, Read as _};

/// The first line of an encrypted file.
const FIRST_LINE: &str = "age-encryption.org/v1\n";
/// The HKDF `info` label for the keys that wrap the file key.
const FILE_KEY_INFO: &[u8] = b"age-encryption.org/v1/X25519";
/// Size of a chunk without its authentication tag, in bytes.
const PIECE_BYTES: usize = 64 * 1024;
const TAG_BYTES: usize = 16;
/// Maximum size of a header, in bytes. Enough for hundreds of keys.
const HEADER_BYTES_MAX: u64 = 64 * 1024;

/// 16 random bytes. Used for the file key, and for the salt with which the content's key is derived from it.
type FileKey = [u8; 16];

/// Whether a file that begins with these bytes is encrypted.
pub(crate) fn is_encrypted(beginning: &[u8]) -> bool {
    beginning.starts_with(FIRST_LINE.as_bytes())
}

/// The fingerprints of the secret keys that open a file with this beginning.
pub(crate) fn opening_keys(beginning: &[u8], keys: &Keys) -> io::Result<Vec<String>> {
    let opens =
        |key: &SecretKey| open_header(&mut io::Cursor::new(beginning), std::slice::from_ref(key)).is_ok();
    keys.secret.iter().filter(|key| opens(key)).map(|key| fingerprint(&key.public)).collect()
}

/// Encrypts a file chunk by chunk.
pub struct Encryptor {
    cipher: Cipher,
    /// The header; empty once it has been returned to the caller.
    header: Vec<u8>,
    /// Bytes that do not fill a chunk yet.
    rest: Vec<u8>,
}

impl fmt::Debug for Encryptor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Encryptor")
    }
}

impl Encryptor {
    /// Begins a file that any of the keys can decrypt.
    pub fn new(keys: &Keys) -> io::Result<Self> {
        let mut file_key = FileKey::default();
        let mut salt = FileKey::default();
        rand::fill(&mut file_key).and_then(|()| rand::fill(&mut salt)).map_err(failed)?;
        let mut header = header(&file_key, &keys.public)?;
        header.extend_from_slice(&salt);
        Ok(Self { cipher: Cipher::new(&file_key, &salt)?, header, rest: Vec::new() })
    }

    /// Adds plaintext. Returns the encrypted output that is ready so far, which may be empty.
    pub fn add(&mut self, bytes: &[u8]) -> io::Result<Vec<u8>> {
        let mut out = std::mem::take(&mut self.header);
        self.rest.extend_from_slice(bytes);
        // The last chunk must be marked, so a full chunk is held back until more bytes arrive.
        while self.rest.len() > PIECE_BYTES {
            let piece = self.rest.drain(..PIECE_BYTES).collect();
            out.extend(self.cipher.seal(piece, false)?);
        }
        Ok(out)
    }

    /// Ends the file. Returns its last bytes.
    pub fn finish(mut self) -> io::Result<Vec<u8>> {
        let mut out = std::mem::take(&mut self.header);
        out.extend(self.cipher.seal(self.rest, true)?);
        Ok(out)
    }
}

/// Decrypts a file chunk by chunk.
pub(crate) struct Decryptor<R> {
    input: R,
    cipher: Cipher,
    is_done: bool,
}

impl<R: BufRead> Decryptor<R> {
    /// Reads the header. Fails if no secret key decrypts the file.
    pub(crate) fn new(mut input: R, keys: &Keys) -> io::Result<Self> {
        let file_key = open_header(&mut input, &keys.secret)?;
        let mut salt = FileKey::default();
        input.read_exact(&mut salt).map_err(|error| match error.kind() {
            ErrorKind::UnexpectedEof => invalid("the encrypted file is cut off after its header"),
            _ => error,
        })?;
        Ok(Self { input, cipher: Cipher::new(&file_key, &salt)?, is_done: false })
    }

    /// The next chunk; `None` at the end. Fails if the file was modified or truncated.
    pub(crate) fn next_piece(&mut self) -> io::Result<Option<Vec<u8>>> {
        if self.is_done {
            return Ok(None);
        }
        let mut piece = Vec::with_capacity(PIECE_BYTES + TAG_BYTES);
        let limit = (PIECE_BYTES + TAG_BYTES) as u64;
        self.input.by_ref().take(limit).read_to_end(&mut piece)?;
        self.is_done = self.input.fill_buf()?.is_empty();
        let is_first = self.cipher.pieces == 0;
        let piece = self.cipher.open(piece, self.is_done)?;
        if piece.is_empty() && !is_first {
            return Err(invalid("the encrypted file ends with an empty chunk"));
        }
        Ok(Some(piece))
    }
}

/// Encrypts or decrypts the chunks of a file, in order.
struct Cipher {
    key: LessSafeKey,
    pieces: u64,
}

impl Cipher {
    fn new(file_key: &FileKey, salt: &FileKey) -> io::Result<Self> {
        Ok(Self { key: aead_key(&derive(file_key, salt, b"payload")?)?, pieces: 0 })
    }

    fn nonce(&mut self, is_last: bool) -> Nonce {
        let mut nonce = [0; NONCE_LEN];
        nonce[3..11].copy_from_slice(&self.pieces.to_be_bytes());
        nonce[11] = u8::from(is_last);
        self.pieces += 1;
        Nonce::assume_unique_for_key(nonce)
    }

    fn seal(&mut self, mut piece: Vec<u8>, is_last: bool) -> io::Result<Vec<u8>> {
        let nonce = self.nonce(is_last);
        self.key.seal_in_place_append_tag(nonce, Aad::empty(), &mut piece).map_err(failed)?;
        Ok(piece)
    }

    fn open(&mut self, mut piece: Vec<u8>, is_last: bool) -> io::Result<Vec<u8>> {
        let number = self.pieces;
        let nonce = self.nonce(is_last);
        let opened = self.key.open_in_place(nonce, Aad::empty(), &mut piece).map(|opened| opened.len());
        let length = opened.map_err(|_| {
            let offset = number * PIECE_BYTES as u64;
            invalid(&format!("the encrypted file is damaged or cut off after {offset} bytes of its content"))
        })?;
        piece.truncate(length);
        Ok(piece)
    }
}

fn aead_key(key: &[u8; KEY_BYTES]) -> io::Result<LessSafeKey> {
    UnboundKey::new(&CHACHA20_POLY1305, key).map(LessSafeKey::new).map_err(failed)
}

/// HKDF with SHA-256.
fn derive(secret: &[u8], salt: &[u8], info: &[u8]) -> io::Result<[u8; KEY_BYTES]> {
    let mut key = [0; KEY_BYTES];
    let extracted = hkdf::Salt::new(hkdf::HKDF_SHA256, salt).extract(secret);
    let expanded = extracted.expand(&[info], hkdf::HKDF_SHA256).and_then(|long| long.fill(&mut key));
    expanded.map_err(failed)?;
    Ok(key)
}

/// Derives the key that encrypts the file key for a recipient. `own` and `other` are the two keys of the X25519
/// exchange. `share` is the ephemeral public key in the header.
fn wrap_key(
    own: &PrivateKey,
    other: &PublicKey,
    share: &PublicKey,
    recipient: &PublicKey,
) -> io::Result<LessSafeKey> {
    let salt = [*share, *recipient].concat();
    let other = UnparsedPublicKey::new(&X25519, other);
    let key = agree(own, other, failed(Unspecified), |secret| derive(secret, &salt, FILE_KEY_INFO))?;
    aead_key(&key)
}

/// The nonce for the file key. A zero nonce is safe, because each wrapping key encrypts only one file key.
fn no_nonce() -> Nonce {
    Nonce::assume_unique_for_key([0; NONCE_LEN])
}

fn header_key(file_key: &FileKey) -> io::Result<hmac::Key> {
    Ok(hmac::Key::new(hmac::HMAC_SHA256, &derive(file_key, &[], b"header")?))
}

/// The header of a file for these keys.
fn header(file_key: &FileKey, keys: &[PublicKey]) -> io::Result<Vec<u8>> {
    let mut text = FIRST_LINE.to_owned();
    for key in keys {
        let mut secret = [0; KEY_BYTES];
        rand::fill(&mut secret).map_err(failed)?;
        let once = SecretKey::new(&secret)?;
        let mut wrapped = file_key.to_vec();
        let wrapping = wrap_key(&once.private, key, &once.public, key)?;
        wrapping.seal_in_place_append_tag(no_nonce(), Aad::empty(), &mut wrapped).map_err(failed)?;
        let [share, wrapped] = [once.public.as_slice(), &wrapped].map(|bytes| STANDARD_NO_PAD.encode(bytes));
        text.extend(["-> X25519 ", share.as_str(), "\n", wrapped.as_str(), "\n"]);
    }
    text += "---";
    let tag = hmac::sign(&header_key(file_key)?, text.as_bytes());
    text.extend([" ", STANDARD_NO_PAD.encode(tag).as_str(), "\n"]);
    Ok(text.into_bytes())
}

/// Reads a header and decrypts the file key.
fn open_header(input: &mut impl BufRead, keys: &[SecretKey]) -> io::Result<FileKey> {
    let mut input = input.take(HEADER_BYTES_MAX);
    // The arguments and the body of each stanza.
    let mut parts: Vec<(String, String)> = Vec::new();
    let mut text = String::new();
    let tag = loop {
        let begin = text.len();
        input.read_line(&mut text)?;
        let line = text[begin..].strip_suffix('\n').ok_or_else(|| invalid("the header is cut off"))?;
        if let Some(tag) = line.strip_prefix("--- ") {
            let tag = STANDARD_NO_PAD.decode(tag).map_err(|_| invalid("the header is damaged"))?;
            // The authentication tag covers the header up to here.
            text.truncate(begin + 3);
            break tag;
        }
        if let Some(arguments) = line.strip_prefix("-> ") {
            parts.push((arguments.to_owned(), String::new()));
        } else if let Some((_, body)) = parts.last_mut() {
            body.push_str(line);
        }
    };
    let file_key = parts.iter().find_map(|(arguments, body)| open_part(arguments, body, keys));
    let file_key = file_key.ok_or_else(|| invalid("the file is encrypted for another key"))?;
    let is_whole = hmac::verify(&header_key(&file_key)?, text.as_bytes(), &tag).is_ok();
    if is_whole { Ok(file_key) } else { Err(invalid("the header is damaged")) }
}

/// The file key in a header stanza; `None` if the stanza is for another recipient.
fn open_part(arguments: &str, body: &str, keys: &[SecretKey]) -> Option<FileKey> {
    let share = STANDARD_NO_PAD.decode(arguments.strip_prefix("X25519 ")?).ok()?;
    let share: PublicKey = share.try_into().ok()?;
    let wrapped = STANDARD_NO_PAD.decode(body).ok()?;
    keys.iter().find_map(|key| {
        let wrapping = wrap_key(&key.private, &share, &share, &key.public).ok()?;
        let mut wrapped = wrapped.clone();
        let opened = wrapping.open_in_place(no_nonce(), Aad::empty(), &mut wrapped).ok()?;
        FileKey::try_from(&*opened).ok()
    })
}

fn failed(_: Unspecified) -> io::Error {
    io::Error::other("the encryption failed")
}

#[cfg(test)]
mod tests {
    use super::*;
    use base64::engine::general_purpose::STANDARD;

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
        let mut decryptor = Decryptor::new(file, keys)?;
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
        assert_eq!(keys(KEY).public, keys(PUBLIC_KEY).public);
    }

    #[test]
    fn every_key_decrypts_files_of_any_size() {
        let one = Keys::new_file().expect("a key");
        let two = Keys::new_file().expect("a key");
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
        // Reorder the chunks.
        let (first, second) = file[content..].split_at(PIECE_BYTES + TAG_BYTES);
        assert!(opened(&[&file[..content], second, first].concat(), &key).is_err());
    }

    /// The format permits an empty chunk only in an empty file.
    #[test]
    fn an_empty_piece_after_others_is_refused() {
        let key = keys(KEY);
        let mut encryptor = Encryptor::new(&key).expect("begun");
        let mut file = std::mem::take(&mut encryptor.header);
        file.extend(encryptor.cipher.seal(vec![7; PIECE_BYTES], false).expect("encrypted"));
        file.extend(encryptor.cipher.seal(Vec::new(), true).expect("encrypted"));
        let error = opened(&file, &key).expect_err("it ends with an empty chunk");
        assert!(error.to_string().contains("empty chunk"), "{error}");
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
