//! Files that the server streams: backups and exports. A clean end of the response proves nothing, because a proxy may
//! end a cut-off body like a whole one. So each file is verified by its own content while it arrives.

mod backup_frames;
mod body;
mod check;
mod destination;
mod export_lines;

pub use body::{DownloadBody, save};
pub use check::{ContentCheck, verify_response};
pub use destination::{Destination, STANDARD_OUTPUT};
