//! `guardian matrix`: the keys of a project by its environments.

use crate::invocation::Invocation;
use clap::Args;
use guardian_client::PAGE_SIZE_MAX;
use guardian_client::api::{MatrixBody, MatrixRowBody, operations};
use guardian_toolkit::failure::Result;
use std::iter::once;

/// `guardian matrix`.
#[derive(Args, Debug)]
pub struct MatrixArgs {
    /// Only keys with this prefix
    prefix: Option<String>,
    /// Only keys for which environments get different documents
    #[arg(long)]
    differences: bool,
    /// Only this environment. May be repeated
    #[arg(long, value_name = "ENVIRONMENT")]
    only: Vec<String>,
}

/// Runs the command.
pub async fn run(invocation: &Invocation, args: MatrixArgs) -> Result {
    invocation.target.refuse_environment("--only")?;
    let call = invocation.project()?.request(operations::get_matrix()).query("page_size", PAGE_SIZE_MAX);
    let call = call.query_if("prefix", args.prefix).query("differences", args.differences);
    let call = args.only.iter().fold(call, |call, name| call.query("environment", name));
    let mut matrix: MatrixBody = call.clone().json().await?;
    while !matrix.next_page_token.is_empty() {
        let next: MatrixBody = call.clone().query("page_token", &matrix.next_page_token).json().await?;
        matrix.items.extend(next.items);
        matrix.next_page_token = next.next_page_token;
    }
    let keys: Vec<&str> = matrix.items.iter().map(|row| row.key.as_str()).collect();
    invocation.out.value(&matrix, &keys.join("\n"), || table(&matrix))
}

fn table(matrix: &MatrixBody) -> String {
    if matrix.items.is_empty() {
        return "No configs.".to_owned();
    }
    let head =
        once("KEY".to_owned()).chain(matrix.environments.iter().map(|column| column.name.to_uppercase()));
    let row = |row: &MatrixRowBody| {
        once(row.key.clone())
            .chain(row.cells.iter().map(|cell| cell.state.replace('_', " ")))
            .collect::<Vec<_>>()
    };
    let rows: Vec<Vec<String>> = once(head.collect()).chain(matrix.items.iter().map(row)).collect();
    let width = |at: usize| rows.iter().filter_map(|row| row.get(at)).map(String::len).max().unwrap_or(0);
    let widths: Vec<usize> = (0..=matrix.environments.len()).map(width).collect();
    let line = |row: &Vec<String>| {
        let cells: Vec<String> =
            row.iter().zip(&widths).map(|(cell, width)| format!("{cell:width$}")).collect();
        cells.join("  ").trim_end().to_owned()
    };
    rows.iter().map(line).collect::<Vec<_>>().join("\n")
}
