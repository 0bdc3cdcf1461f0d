//! Serves the explanation of a problem code as JSON, plain text or HTML. The `type` of every problem points here, to
//! `/problems/<code>`.

use super::page::page;
use crate::problem::{Code, Problem};
use axum::extract::Path;
use axum::response::Response;
use guardian_api::{ProblemCode, ProblemType};
use http::HeaderMap;
use http::header::ACCEPT;

/// Returns the explanation of a code, without authentication.
pub(super) async fn problem_type(Path(name): Path<String>, headers: HeaderMap) -> Result<Response, Problem> {
    let Some(code) = Code::parse(&name) else {
        return Err(Problem::new(Code::RouteNotFound, "this problem code does not exist"));
    };
    let accepted = headers.get(ACCEPT).and_then(|value| value.to_str().ok()).unwrap_or_default();
    let status = code.status();
    let title = code.title();
    let explanation = code.explanation();
    // Browsers ask for text/html; other clients get JSON unless they request text.
    Ok(if accepted.contains("text/html") {
        let title = escaped(title);
        let explanation = escaped(explanation);
        let heading = format!("<h1>{title}</h1>\n<p><code>{name}</code>, status {status}</p>");
        let head =
            format!("<!DOCTYPE html>\n<html lang=\"en\"><meta charset=\"utf-8\"><title>{title}</title>");
        page("text/html; charset=utf-8", format!("{head}\n{heading}\n<p>{explanation}</p>\n</html>\n"))
    } else if accepted.contains("text/plain") {
        page("text/plain; charset=utf-8", format!("{title} ({name}, status {status})\n\n{explanation}\n"))
    } else {
        let body = ProblemType {
            r#type: format!("/problems/{name}"),
            code: ProblemCode::Known(code),
            status,
            title: title.to_owned(),
            explanation: explanation.to_owned(),
        };
        page("application/json", serde_json::to_vec(&body).map_err(Problem::internal)?)
    })
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}
