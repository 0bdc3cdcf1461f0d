//! The names of routes, and the numbers that stand for them.

const NAME_BYTES_MAX: usize = 160;
const VARIANT_BYTES_MAX: usize = 64;
const SEGMENT_BYTES_MAX: usize = 20;
const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];
pub(super) const PROBE_PREFIX: &str = "probe ";

/// A name in pieces, so that a call of a known route allocates nothing.
#[derive(Clone, Copy)]
pub(super) struct NameParts<'a>([&'a str; 5]);

impl<'a> NameParts<'a> {
    pub(super) fn of_pattern(method: &'a str, pattern: &'a str) -> Self {
        Self([method, " ", pattern, "", ""])
    }

    pub(super) fn of_segments(method: &'a str, path: &'a str) -> Self {
        let path = path.strip_prefix('/').unwrap_or(path);
        let mut segments = path.split('/');
        let first = segments.next().filter(|_| !path.is_empty()).map_or("", masked);
        match segments.next() {
            None | Some("") => Self([method, " /", first, "", ""]),
            Some(second) => Self([method, " /", first, "/", masked(second)]),
        }
    }

    pub(super) fn of_probe(path: &'a str) -> Self {
        Self([PROBE_PREFIX, path, "", "", ""])
    }

    pub(super) fn of_grpc(path: &'a str) -> Self {
        Self(["gRPC ", path.strip_prefix('/').unwrap_or(path), "", "", ""])
    }

    pub(super) fn of_job(name: &'a str) -> Self {
        Self([if name.is_empty() { "job" } else { "job " }, name, "", "", ""])
    }

    pub(super) fn of_backend(name: &'a str) -> Self {
        Self(["backend ", name, "", "", ""])
    }

    pub(super) fn text(self) -> String {
        short_line(&self.0.concat(), NAME_BYTES_MAX)
    }

    /// The hash of [`Self::text`].
    pub(super) fn key(self) -> u64 {
        let is_unchanged = self.0.iter().map(|part| part.len()).sum::<usize>() <= NAME_BYTES_MAX
            && self.0.iter().all(|part| part.bytes().all(|byte| matches!(byte, b' '..=b'~')));
        if is_unchanged { key_of(&self.0) } else { key_of(&[&self.text()]) }
    }
}

/// The 64-bit FNV-1a hash, which is the same in the next process.
pub(super) fn key_of(parts: &[&str]) -> u64 {
    let mut key = 0xcbf2_9ce4_8422_2325;
    for part in parts {
        for byte in part.as_bytes() {
            key = (key ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01b3);
        }
    }
    key
}

/// The 32-bit FNV-1a hash, by which a node asks for a route.
pub(super) fn number_of(parts: &[&str]) -> u32 {
    let bytes = parts.iter().flat_map(|part| part.bytes());
    bytes.fold(0x811c_9dc5, |hash, byte| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193))
}

pub(super) fn has_routes(method: &str) -> bool {
    METHODS.contains(&method)
}

pub(super) fn variant_name(variant: &str) -> String {
    short_line(variant, VARIANT_BYTES_MAX)
}

fn short_line(text: &str, bytes_max: usize) -> String {
    let line = text.replace(char::is_control, " ");
    line[..line.floor_char_boundary(bytes_max)].to_owned()
}

/// Hides a segment that may be an id or a token.
fn masked(segment: &str) -> &str {
    let is_word = (1..=SEGMENT_BYTES_MAX).contains(&segment.len())
        && segment.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'.' | b'-'));
    if is_word { segment } else { "{}" }
}
