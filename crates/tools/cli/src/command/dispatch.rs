//! Runs a parsed command: prepares its invocation, calls its module, and adds advice to a failure.

use super::tree::CommandTree;
use crate::invocation::Invocation;
use crate::noun::enrolment::{host, join_token, trust_rule};
use crate::noun::{
    access, account, alert, api, api_key, audit, change_request, cluster, context, contract, environment,
    group, instance, invitation, login, member, organisation, policy, project, role, rollout, schema,
    session, transfer, user, webhook,
};
use crate::output::Output;
use crate::{assumed_environment, complete, config, flag, folder, misspelt, process, segment};
use guardian_toolkit::context::Options;
use guardian_toolkit::exit;
use guardian_toolkit::failure::Result;
use std::io::{self, IsTerminal as _};

pub(super) async fn run(options: Options, command: CommandTree) -> Result<u8> {
    match command {
        CommandTree::Context(args) => {
            return context::run(args, &options, &Output::new(options.output)).map(|()| 0);
        }
        CommandTree::Completion { shell } => {
            let script = complete::completion_script(&shell, "guardian")?;
            return Output::new(options.output).data(&script).map(|()| 0);
        }
        _ => {}
    }

    let mut invocation = Invocation::new(&options).map_err(|mut failure| {
        // Any other status could be taken for that of the command that `guardian run` starts.
        if matches!(command, CommandTree::Run(_)) {
            failure.status = exit::RUN_FAILED;
        }
        failure
    })?;
    if command.serves_program() {
        invocation.target.serve_program();
    }
    if command.is_urgent() {
        invocation.target.hurry();
    }
    let invocation = &invocation;

    // Scripts call `get` often, and should not pay for a request whose note nobody reads.
    let may_have_reader = !matches!(command, CommandTree::Get(_)) || io::stderr().is_terminal();
    let is_process = matches!(command, CommandTree::Watch(_) | CommandTree::Run(_));
    let is_offline = command.is_offline();
    match Box::pin(execute(invocation, &options, command)).await {
        // Both remarks ask the server.
        done if is_offline => done,
        Ok(status) => {
            if may_have_reader && !is_process {
                assumed_environment::remark(invocation).await;
            }
            Ok(status)
        }
        Err(failure) => Err(misspelt::suggest(invocation, failure)
            .await
            .map_advice(|advice| invocation.hints.complete(advice))),
    }
}

async fn execute(invocation: &Invocation, options: &Options, command: CommandTree) -> Result<u8> {
    let done = match command {
        CommandTree::Watch(args) => return process::watch(invocation, args).await,
        CommandTree::Run(args) => return process::run(invocation, args).await,
        CommandTree::Get(args) => config::get(invocation, args).await,
        CommandTree::Set(args) => config::set(invocation, args).await,
        CommandTree::Edit(args) => config::edit(invocation, args).await,
        CommandTree::Patch(args) => config::patch(invocation, args).await,
        CommandTree::Delete(args) => config::delete(invocation, args).await,
        CommandTree::Undelete(args) => config::undelete(invocation, args).await,
        CommandTree::List(args) => config::list(invocation, args).await,
        CommandTree::Search(args) => config::search(invocation, args).await,
        CommandTree::Matrix(args) => config::matrix(invocation, args).await,
        CommandTree::Log(args) => config::log(invocation, args).await,
        CommandTree::Blame(args) => config::blame(invocation, args).await,
        CommandTree::Events(args) => config::events(invocation, args).await,
        CommandTree::Can(args) => login::can(invocation, args).await,
        CommandTree::History(args) => config::history(invocation, args).await,
        CommandTree::Diff(args) => config::diff(invocation, args).await,
        CommandTree::Rollback(args) => config::rollback(invocation, args).await,
        CommandTree::Promote(args) => config::promote(invocation, args).await,
        CommandTree::Copy(args) => config::copy(invocation, args).await,
        CommandTree::Move(args) => config::move_config(invocation, args).await,
        CommandTree::Flag(command) => flag::run(invocation, command).await,
        CommandTree::Segment(command) => segment::run(invocation, command).await,
        CommandTree::Check(args) => folder::check(invocation, args).await,
        CommandTree::Render(args) => folder::render(invocation, args).await,
        CommandTree::Plan(args) => folder::plan(invocation, args).await,
        CommandTree::Apply(args) => folder::apply(invocation, args).await,
        CommandTree::Pull(args) => folder::pull(invocation, args).await,
        CommandTree::Policy(command) => policy::run(invocation, command).await,
        CommandTree::Change(command) => Box::pin(change_request::run(invocation, command)).await,
        CommandTree::Rollout(command) => rollout::run(invocation, command).await,
        CommandTree::Alert(command) => alert::run(invocation, command).await,
        CommandTree::Webhook(command) => webhook::run(invocation, command).await,
        CommandTree::Instance(command) => instance::run(invocation, command).await,
        CommandTree::Contract(command) => contract::run(invocation, command).await,
        CommandTree::JoinToken(command) => join_token::run(invocation, command).await,
        CommandTree::TrustRule(command) => trust_rule::run(invocation, command).await,
        CommandTree::Enrolment(command) => host::run(invocation, command).await,
        CommandTree::Project(command) => project::run(invocation, command).await,
        CommandTree::Environment(command) => environment::run(invocation, command).await,
        CommandTree::Schema(command) => schema::run(invocation, command).await,
        CommandTree::ApiKey(command) => api_key::run(invocation, command).await,
        CommandTree::Member(command) => member::run(invocation, command).await,
        CommandTree::Export(args) => transfer::export(invocation, args).await,
        CommandTree::Import(args) => transfer::import(invocation, args).await,
        CommandTree::User(command) => user::run(invocation, command).await,
        CommandTree::Group(command) => group::run(invocation, command).await,
        CommandTree::Role(command) => role::run(invocation, command).await,
        CommandTree::Organisation(command) => organisation::run(invocation, command).await,
        CommandTree::Invitation(command) => invitation::run(invocation, command).await,
        CommandTree::Session(command) => session::run(invocation, command).await,
        CommandTree::Access(command) => access::run(invocation, command).await,
        CommandTree::Audit(command) => audit::run(invocation, command).await,
        CommandTree::Login(args) => login::login(invocation, args, options).await,
        CommandTree::Logout => login::logout(invocation).await,
        CommandTree::Whoami => login::whoami(invocation).await,
        CommandTree::Account(command) => account::run(invocation, command).await,
        CommandTree::Cluster(command) => cluster::run(invocation, command).await,
        CommandTree::Api(args) => api::run(invocation, args).await,
        // Handled by `run`, because these commands need no context.
        CommandTree::Context(_) | CommandTree::Completion { .. } => Ok(()),
    };
    done.map(|()| 0)
}
