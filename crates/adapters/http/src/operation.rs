//! What the HTTP middleware (the edge) needs to know of an operation, prepared from its declaration.

use guardian_api::operation::ApiOperation;
use guardian_api::operation::parameter::{Parameter, Place};
use http::Method;
use std::collections::{BTreeSet, HashMap};

pub(crate) use guardian_api::operation::Handling;

/// Properties of an operation.
#[derive(Debug)]
pub(crate) struct OperationInfo {
    /// The operation id.
    pub(crate) id: &'static str,
    /// Whether the operation authenticates the caller.
    pub(crate) identifies: bool,
    /// The media types of its successful responses; none if one of these responses is empty.
    pub(crate) produces: Vec<&'static str>,
    /// Its query parameters and headers.
    pub(crate) parameters: Vec<&'static Parameter>,
    /// How the edge handles the operation.
    pub(crate) handling: Handling,
}

impl OperationInfo {
    fn of(declared: &ApiOperation) -> Self {
        let may_be_empty = declared.responses.iter().any(|response| response.status == 204);
        let forms = declared.responses.iter().flat_map(|response| response.content);
        let produces: BTreeSet<_> = forms.filter(|_| !may_be_empty).map(|form| form.media_type).collect();
        Self {
            id: declared.id,
            identifies: !declared.is_anonymous,
            produces: produces.into_iter().collect(),
            parameters: declared.all_parameters().collect(),
            handling: declared.handling,
        }
    }

    pub(crate) fn parameter(&self, place: Place, name: &str) -> Option<&'static Parameter> {
        self.parameters.iter().copied().find(|known| known.place == place && known.name == name)
    }
}

/// The properties of all operations, by route template and method.
pub(crate) struct Operations(HashMap<&'static str, Vec<(&'static str, OperationInfo)>>);

impl Operations {
    /// An alias has the properties of its route.
    pub(crate) fn declared(aliases: &[(&'static str, &str)]) -> Self {
        let mut all: HashMap<_, Vec<_>> = HashMap::new();
        for declared in guardian_api::operations::all() {
            let others = aliases.iter().filter(|(_, route)| *route == declared.path).map(|(alias, _)| *alias);
            for path in others.chain([declared.path]) {
                all.entry(path).or_default().push((declared.method.as_str(), OperationInfo::of(declared)));
            }
        }
        Self(all)
    }

    /// The operation of a method on a route; `HEAD` is the same as `GET`.
    pub(crate) fn find(&self, method: &Method, route: &str) -> Option<&OperationInfo> {
        let method = if method == Method::HEAD { &Method::GET } else { method };
        self.0.get(route)?.iter().find(|(known, _)| known == method).map(|(_, operation)| operation)
    }
}
