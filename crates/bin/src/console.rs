//! The web console that is part of the program.

use adapter_http::ConsoleBundle;
use adapter_security::random_text;

pub(crate) const BUNDLE: ConsoleBundle = ConsoleBundle {
    page: include_str!("../../../console/dist/index.html"),
    files: include!(concat!(env!("OUT_DIR"), "/console_files.rs")),
    nonce: random_text,
};
