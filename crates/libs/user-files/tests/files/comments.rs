//! Comments follow their values into a new version of a file, or are named as lost.

use user_files::Syntax::{self, Json, Yaml};
use user_files::comments::carry;

#[track_caller]
fn check(syntax: Syntax, old: &str, new: &str, expected: &str, lost: &[usize]) {
    let carried = carry(old, new, syntax);
    assert_eq!((carried.text.as_str(), carried.lost_lines.as_slice()), (expected, lost));
    assert_eq!(carry(expected, new, syntax).text, expected, "a second time changes nothing");
}

#[test]
fn comments_follow_their_members() {
    check(Yaml, "# why\npool: 5 # max\n# end", "a: 1\npool: 6\n", "a: 1\n# why\npool: 6 # max\n# end\n", &[]);
    check(Yaml, "# file\r\n---\r\na: 1\r\n", "b: 1\n", "# file\n\nb: 1\n", &[]);
    check(Yaml, "a:\n    # é # b\n    b: 1", "a:\n  b: 2\n", "a:\n  # é # b\n  b: 2\n", &[]);
    check(Yaml, "# why\n5", "6\n", "# why\n6\n", &[]);
    check(Yaml, "a: &x\n  n: 1 # one\nb: *x", "a:\n  n: 1\nb: 2\n", "a:\n  n: 1 # one\nb: 2\n", &[]);
    let commented = "/// top\n{\n  /* a\n  // b */\n  \"a\": 2 // c\n}\n";
    check(Json, &commented.replace('2', "1,"), "{\n  \"a\": 2\n}\n", commented, &[]);
}

#[test]
fn a_comment_never_moves_to_another_item() {
    check(Yaml, "- ann # boss\n- bob # new", "- bob\n- eve\n", "- bob # new\n- eve\n", &[1]);
    check(Yaml, "- id: a\n  n: 1 # x", "- id: b\n- id: a\n  n: 2\n", "- id: b\n- id: a\n  n: 2 # x\n", &[]);
    check(Yaml, "- {t: a, n: 1} # x\n- {t: a, n: 2}", "- t: a\n  n: 2\n", "- t: a\n  n: 2\n", &[1]);
}

#[test]
fn a_sign_in_a_string_is_no_comment() {
    check(Yaml, "a: 'x # y' # z\nb: |\n  # text\nc: d#e", "a: 1\nb: 2\n", "a: 1 # z\nb: 2\n", &[]);
    check(Json, r#"["a://b", "/*"]"#, "[]\n", "[]\n", &[]);
}

#[test]
fn comments_without_a_place_are_named() {
    check(Yaml, "a: 1 # stays\n# gone\nb: 2 # too", "a: 1\n", "a: 1 # stays\n", &[2, 3]);
    check(Yaml, "# invalid\na: [", "a: 1\n", "a: 1\n", &[1]);
    check(Yaml, "a: 1 # would be text", "a: 'x\n  y'\n", "a: 'x\n  y'\n", &[1]);
}
