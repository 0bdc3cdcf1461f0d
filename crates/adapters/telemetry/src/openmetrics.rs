//! Converts the Prometheus text format to `OpenMetrics` 1.0. Two differences matter here: the family name of a counter
//! has no `_total` suffix, and the text ends with `# EOF`.

use std::fmt::Write as _;

/// Converts a metrics page. Its help texts must not contain quotation marks.
pub(crate) fn openmetrics(text: &str) -> String {
    let mut converted = String::with_capacity(text.len());
    for line in text.lines() {
        let family = line.strip_prefix("# ").and_then(|comment| {
            let (kind, rest) = comment.split_once(' ')?;
            let (name, rest) = rest.split_once(' ')?;
            Some((kind, name.strip_suffix("_total").unwrap_or(name), rest))
        });
        // Writing to a string cannot fail.
        let _ = match family {
            Some((kind, name, rest)) => writeln!(converted, "# {kind} {name} {rest}"),
            None => writeln!(converted, "{line}"),
        };
    }
    converted + "# EOF\n"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_lose_their_suffix_in_comments_only() {
        let text =
            "# HELP a_total Some a.\n# TYPE a_total counter\na_total{b=\"c d\"} 1\n# TYPE e gauge\ne 2\n";
        let expected =
            "# HELP a Some a.\n# TYPE a counter\na_total{b=\"c d\"} 1\n# TYPE e gauge\ne 2\n# EOF\n";
        assert_eq!(openmetrics(text), expected);
    }
}
