//! The statement of an audit search: its conditions, and the index that it reads.
//!
//! The planners cannot choose the index alone. SQLite has no statistics here. PostgreSQL assumes that matches are spread
//! evenly, so it would read the whole log from its end to find a few old records. Each filter is therefore counted
//! first, up to a limit. The text of a statement has only constant parts; all input is bound.

use crate::connection::PooledConnection;
use crate::error::SqlError;
use crate::statement::{Value, int};
use application::ports::identity::{AuditCursor, AuditQuery};

/// A filter with fewer matches than this is rare: all its matches are read, and then sorted.
const RARE_BELOW: u64 = 2000;

/// The conditions on one column. The index of the column is `audit_<column>`.
struct ColumnFilter {
    column: &'static str,
    /// Comparisons: their operators and values.
    tests: Vec<(&'static str, Value)>,
}

impl ColumnFilter {
    fn equal(column: &'static str, text: &str) -> Self {
        Self { column, tests: vec![("=", text.into())] }
    }

    /// A trailing `*` makes the text a prefix. A prefix is a range, because `LIKE` has wildcards and ignores case in
    /// SQLite.
    fn pattern(column: &'static str, text: &str) -> Self {
        let Some(prefix) = text.strip_suffix('*') else { return Self::equal(column, text) };
        let end = after_prefix(prefix).map(|end| ("<", end.into()));
        Self { column, tests: [(">=", prefix.into())].into_iter().chain(end).collect() }
    }

    /// Whether the index has the matches in the order of their numbers.
    fn is_ordered(&self) -> bool {
        matches!(self.tests.as_slice(), [("=", _)])
    }
}

/// The lowest text above all texts with this prefix; `None` if there is none.
fn after_prefix(prefix: &str) -> Option<String> {
    let mut end = prefix.to_owned();
    while let Some(last) = end.pop() {
        if let Some(next) = (last..=char::MAX).nth(1) {
            end.push(next);
            return Some(end);
        }
    }
    None
}

/// The filters of a query, those that usually match the fewest records first.
fn filters(query: &AuditQuery) -> Vec<ColumnFilter> {
    let times = [(">=", query.from), ("<", query.until)].into_iter();
    let times: Vec<_> = times.filter_map(|(operator, time)| Some((operator, time?.into()))).collect();
    let all = [
        query.resource.as_deref().map(|text| ColumnFilter::pattern("resource", text)),
        query.actor.as_deref().map(|text| ColumnFilter::equal("actor", text)),
        query.project.as_deref().map(|text| ColumnFilter::equal("project", text)),
        query.action.as_deref().map(|text| ColumnFilter::pattern("action", text)),
        query.outcome.map(|outcome| ColumnFilter::equal("outcome", outcome.as_str())),
        (!times.is_empty()).then_some(ColumnFilter { column: "at", tests: times }),
    ];
    all.into_iter().flatten().collect()
}

/// The part of a statement from `FROM` to the end of its conditions, and its values.
fn source(
    connection: &PooledConnection,
    index: Option<&ColumnFilter>,
    filters: &[ColumnFilter],
    before: Option<AuditCursor>,
) -> (String, Vec<Value>) {
    let table = match (connection.is_sqlite(), index) {
        (false, _) => "audit".to_owned(),
        (true, Some(filter)) => format!("audit INDEXED BY audit_{}", filter.column),
        (true, None) => "audit INDEXED BY sqlite_autoindex_audit_1".to_owned(),
    };
    let mut conditions = vec!["number < $1".to_owned()];
    let mut values = vec![Value::from(before.map_or(i64::MAX, int))];
    for filter in filters {
        for (operator, value) in &filter.tests {
            values.push(value.clone());
            conditions.push(format!("{} {operator} ${}", filter.column, values.len()));
        }
    }
    (format!("FROM {table} WHERE {}", conditions.join(" AND ")), values)
}

/// The rare filter with the fewest matches.
async fn rarest<'a>(
    connection: &mut PooledConnection,
    filters: &'a [ColumnFilter],
    before: Option<AuditCursor>,
) -> Result<Option<&'a ColumnFilter>, SqlError> {
    let mut found = None;
    let mut fewest = RARE_BELOW;
    for filter in filters {
        let (source, values) = source(connection, Some(filter), std::slice::from_ref(filter), before);
        let order = if filter.is_ordered() { "number" } else { filter.column };
        let count =
            format!("SELECT count(*) AS n FROM (SELECT 1 {source} ORDER BY {order} LIMIT {fewest}) matches");
        let rows = connection.select(&count, &values).await?;
        let matches = rows.first().map_or(Ok(0), |row| row.count("n"))?;
        if matches < fewest {
            found = Some(filter);
            fewest = matches;
        }
    }
    Ok(found)
}

/// The part of the search statement from `FROM` on, and its values.
pub(crate) async fn search_statement(
    connection: &mut PooledConnection,
    query: &AuditQuery,
    before: Option<AuditCursor>,
    limit: u32,
) -> Result<(String, Vec<Value>), SqlError> {
    let filters = filters(query);
    let (index, order) = match rarest(connection, &filters, before).await? {
        // No index has the order of this expression, so the planner takes the one that finds the fewest rows.
        Some(rare) => (Some(rare), "number + 0"),
        None => (filters.iter().find(|filter| filter.is_ordered()), "number"),
    };
    let (source, values) = source(connection, index, &filters, before);
    Ok((format!("{source} ORDER BY {order} DESC LIMIT {limit}"), values))
}

#[cfg(test)]
mod tests;
