//! The parts that several sentences share.

use domain::limits::MESSAGE_BYTES_MAX;
use domain::{ChangeRequest, InstanceName, Message, Sickness};
use rollout_rules::{NameSample, StatusCause};
use std::fmt::Display;

/// A command about the request. The command line adds the options that it needs, such as the project.
pub(super) fn command(request: &ChangeRequest, words: &str) -> String {
    format!("`guardian {words} {}`", request.id.number)
}

pub(super) fn listed<T: Display>(names: &NameSample<T>) -> String {
    let more = (names.count > names.first.len()).then(|| "…".to_owned());
    names.first.iter().map(T::to_string).chain(more).collect::<Vec<_>>().join(", ")
}

/// Such as "2 instances went silent: a, b".
pub(super) fn instances(names: &NameSample<InstanceName>, predicate: &str) -> String {
    format!("{}: {}", counted(names.count, predicate, predicate), listed(names))
}

/// Such as "1 instance runs" or "2 instances run".
pub(super) fn counted(count: usize, singular: &str, plural: &str) -> String {
    if count == 1 { format!("1 instance {singular}") } else { format!("{count} instances {plural}") }
}

/// It is shown only to those who may read the instance's configs.
pub(crate) fn status_cause(cause: StatusCause<'_>) -> &str {
    match cause {
        StatusCause::OwnWords(words) => words,
        StatusCause::Symptom(Sickness::Failing) => {
            "it failed its health check or its work, or rejected a config, before the change"
        }
        StatusCause::Symptom(Sickness::Restarting) => "it kept restarting before the change",
        StatusCause::Symptom(Sickness::Duplicate) => "two processes report with this id",
        StatusCause::Symptom(Sickness::Stuck) => "it is stuck, and takes no changes",
        StatusCause::Symptom(Sickness::Silent) => "it has stopped reporting",
    }
}

pub(crate) fn as_message(reason: &str) -> Message {
    let plain: String = reason.chars().filter(|character| !character.is_control()).collect();
    Message::parse(&cut(&plain, MESSAGE_BYTES_MAX)).unwrap_or_default()
}

/// The start of a text, at most `bytes_max` long.
pub(crate) fn cut(text: &str, bytes_max: usize) -> String {
    text[..text.floor_char_boundary(bytes_max)].to_owned()
}
