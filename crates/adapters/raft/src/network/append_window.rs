//! The bounds on the appends that are on their way to one member. The leader and the member both rely on them.

/// Maximum number of appends without a reply. While the window is full, new entries gather for one larger append.
///
/// The follower polls as many appends in one task, and relies on their reaching openraft in order. tokio wakes futures in
/// reverse order once a task has used its budget of 128 operations, of which an append takes about two. So a much larger
/// window, or a runtime with several threads, needs `Raft::stream_append` in `append_serve.rs`.
pub(super) const WINDOW_REQUESTS: usize = 32;
/// No further append is sent while the commands without a reply have this size, in bytes.
pub(super) const WINDOW_BYTES: u64 = 2 * 1024 * 1024;
