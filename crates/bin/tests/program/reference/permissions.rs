//! The section on the permissions.

use super::markdown::{code, table};
use super::source::{body, read};
use domain::Permission;

pub const SOURCE: &str = "crates/domain/src/access.rs";
const INTRODUCTION: &str = "\
A role or an API key has a set of these permissions; [access](access.md) explains how to grant them. The table begins
with the weakest built-in role, and each built-in role also has all permissions of those before it. `guardian can` lists
your own permissions.";

pub fn page() -> Vec<String> {
    let declared = body(&read(SOURCE), "\npermissions!");
    let mut permissions = Permission::ALL.to_vec();
    permissions.sort_by_key(|permission| (permission.least_role(), permission.as_str()));
    let rows = permissions.into_iter().map(|permission| {
        let name = permission.as_str();
        let declaration =
            declared.iter().find(|declaration| declaration.line.contains(&format!("\"{name}\"")));
        let meaning = declaration.unwrap_or_else(|| panic!("{name} is not in {SOURCE}")).meaning();
        [code(name), meaning, code(permission.least_role().as_str())]
    });
    vec![INTRODUCTION.to_owned(), table(["Permission", "Meaning", "Weakest built-in role"], rows)]
}
