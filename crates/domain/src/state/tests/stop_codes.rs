//! A member of an earlier release would drop the code of a stop, so no command carries one before format version 5.

use super::{config, project};
use crate::{
    ChangeCommand, ChangeRequestId, Command, GuardUndo, Message, Operation, Precondition, RolloutAction,
    RolloutCommand, StageFindings, StopCode,
};

fn request_id() -> ChangeRequestId {
    ChangeRequestId { project: project("p"), number: 1 }
}

fn step(action: RolloutAction) -> Command {
    Command::Rollout(RolloutCommand { id: request_id(), action })
}

fn undo(findings: StageFindings) -> Command {
    let operations =
        vec![Operation::Delete { id: config("p", "default", "k"), expected: Precondition::Present }];
    Command::Change(ChangeCommand::Undo {
        undo: Box::new(GuardUndo { id: request_id(), reason: Message::default(), findings }),
        command: Box::new(Command::Transact { operations, message: Message::default() }),
    })
}

#[track_caller]
fn check(version_without_code: u32, command: fn(StageFindings) -> Command) {
    let findings = StageFindings { stop_code: Some(StopCode::ErrorRate), ..StageFindings::default() };

    assert_eq!(command(findings.clone().in_format(5)).properties().format_version, 5);
    assert_eq!(command(findings.in_format(4)).properties().format_version, version_without_code);
}

#[test]
fn a_stop_needs_format_5_only_with_a_code() {
    check(3, |findings| step(RolloutAction::Abort { reason: Message::default(), findings }));
    check(4, |findings| step(RolloutAction::AbortAtOnce { reason: Message::default(), findings }));
    check(4, |findings| step(RolloutAction::FailGuard { reason: Message::default(), findings }));
    check(4, undo);
}
