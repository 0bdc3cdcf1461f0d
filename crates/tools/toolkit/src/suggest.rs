//! Suggestions for misspelt names.

/// Names that are less similar are not suggested (Jaro-Winkler, 0 to 1).
const SIMILARITY_MIN: f64 = 0.8;

/// The most similar name; `None` if none is similar.
pub fn similar<'a>(name: &str, names: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let rated = names.into_iter().map(|other| (strsim::jaro_winkler(name, other), other));
    let best = rated.filter(|(rate, _)| *rate > SIMILARITY_MIN).max_by(|a, b| a.0.total_cmp(&b.0));
    best.map(|(_, other)| other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_similar_names_are_suggested() {
        let names = ["checkout.limits", "checkout.flags", "web"];
        assert_eq!(similar("checkout.limit", names), Some("checkout.limits"));
        assert_eq!(similar("checkout.flag", names), Some("checkout.flags"));
        assert_eq!(similar("database", names), None);
    }
}
