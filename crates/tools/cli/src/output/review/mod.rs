//! Change requests and the demands of policies as text for users.

mod demands;
mod page;
mod status;

pub use demands::impact_lines;
pub use page::{comment_text, request_page, rollout_page};
pub use status::{actor_name, needs_confirmation, request_status};
