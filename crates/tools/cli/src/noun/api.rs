//! `guardian api`: any operation of the API.

use crate::download::verify_response;
use crate::invocation::Invocation;
use crate::output::json_text;
use clap::Args;
use guardian_client::api::{Code, Document};
use guardian_client::{Error, Method};
use guardian_toolkit::document;
use guardian_toolkit::failure::{Failure, Result};
use std::path::Path;

const BASE: &str = "/api/v1/";

/// `guardian api`.
#[derive(Args, Debug)]
pub struct ApiArgs {
    /// GET, POST, PUT, PATCH or DELETE
    method: Method,
    /// Path, such as /api/v1/projects, or projects
    path: String,
    /// File with the body, or - for standard input
    #[arg(short = 'f', long = "body", value_name = "FILE")]
    body: Option<String>,
    /// Header, such as 'If-Match: "3"'. May be repeated
    #[arg(short = 'H', long = "header", value_name = "NAME: VALUE", value_parser = header)]
    headers: Vec<(String, String)>,
}

fn header(text: &str) -> std::result::Result<(String, String), String> {
    let (name, value) = text.split_once(':').ok_or("expected NAME: VALUE")?;
    Ok((name.trim().to_owned(), value.trim().to_owned()))
}

pub async fn run(invocation: &Invocation, args: ApiArgs) -> Result {
    let path = if args.path.starts_with('/') { args.path } else { format!("{BASE}{}", args.path) };
    if path.chars().any(|c| c.is_whitespace() || c.is_control()) {
        return Err(Failure::usage(format!("`{path}` is not a path: encode special characters")));
    }

    let is_get = args.method == Method::GET;
    let mut call = invocation.client()?.call_path(args.method, &path);
    if let Some(file) = &args.body {
        let text = if file == "-" { document::standard_input()? } else { document::read(Path::new(file))? };
        call = call.bytes("application/json", text.into_bytes());
    }
    for (name, value) in args.headers {
        call = call.header(&name, value);
    }

    let answer = match call.send().await {
        Ok(answer) => answer,
        // The client reports a change that became a change request as an error, but it is the answer to print.
        Err(Error::Proposed(request)) => {
            return invocation.out.document(&Document::from_checked(json_text(&request)?.into()));
        }
        Err(error) if matches!(error.code(), Some(Code::ApprovalRequired | Code::Frozen)) => {
            let advice = "a change takes the query parameter propose=true, or emergency=REASON";
            return Err(Failure::from(error).advise(advice));
        }
        Err(error) => return Err(error.into()),
    };

    if is_get {
        verify_response(&path, &answer)?;
    }
    let is_json = answer.header("content-type").is_some_and(|kind| kind.starts_with("application/json"));
    match String::from_utf8(answer.body) {
        Ok(text) if text.is_empty() => Ok(()),
        Ok(text) if is_json => invocation.out.document(&Document::from_checked(text.into())),
        Ok(text) => invocation.out.exact(&text),
        Err(error) => invocation.out.bytes(error.as_bytes()),
    }
}
