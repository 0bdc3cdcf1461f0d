//! The refusals of an operation in the document. Each status gets one entry that lists its codes.

use guardian_api::Code;
use std::collections::BTreeMap;
use utoipa::openapi::content::ContentBuilder;
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::{Ref, RefOr, Response};

/// One response for each status of these codes.
pub(crate) fn problems(sets: &[&[Code]]) -> BTreeMap<String, RefOr<Response>> {
    let mut codes: BTreeMap<u16, Vec<Code>> = BTreeMap::new();
    for code in sets.iter().copied().flatten() {
        let same = codes.entry(code.status()).or_default();
        if !same.contains(code) {
            same.push(*code);
        }
    }
    let entry = |(status, codes): (u16, Vec<Code>)| (status.to_string(), RefOr::T(response(&codes)));
    codes.into_iter().map(entry).collect()
}

fn response(codes: &[Code]) -> Response {
    let lines: Vec<String> =
        codes.iter().map(|code| format!("`{}`: {}.", code.as_str(), code.title())).collect();
    let schema = Ref::from_schema_name("Problem");
    ResponseBuilder::new()
        .description(lines.join(" "))
        .content("application/problem+json", ContentBuilder::new().schema(Some(schema)).build())
        .build()
}
