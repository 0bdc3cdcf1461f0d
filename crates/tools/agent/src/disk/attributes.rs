//! Mode and owner of files.

use nix::unistd::{Group, User};
use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, chown, fchown};
use std::path::Path;

#[derive(Clone, Copy, Debug, Default, Eq, PartialEq)]
pub struct Attributes {
    mode: u32,
    user: Option<u32>,
    group: Option<u32>,
}

impl Attributes {
    /// Parses a mode in octal digits, and an owner as `user`, `user:group` or `:group`.
    pub fn parse(mode: Option<&str>, default: u32, owner: Option<&str>) -> Result<Self, String> {
        let mode = match mode {
            None => default,
            Some(text) => u32::from_str_radix(text, 8)
                .ok()
                .filter(|mode| *mode <= 0o777)
                .ok_or_else(|| format!("`{text}` is not a mode such as 0640"))?,
        };
        let (user, group) = owner.map_or(("", ""), |owner| owner.split_once(':').unwrap_or((owner, "")));
        let user = id(user, "user", |name| Ok(User::from_name(name)?.map(|user| user.uid.as_raw())))?;
        let group = id(group, "group", |name| Ok(Group::from_name(name)?.map(|group| group.gid.as_raw())))?;
        Ok(Self { mode, user, group })
    }

    /// Sets the mode and the owner of a file.
    pub fn set(self, file: &File) -> io::Result<()> {
        if self.user.is_some() || self.group.is_some() {
            fchown(file, self.user, self.group)?;
        }
        file.set_permissions(Permissions::from_mode(self.mode))
    }

    /// Sets the mode and the owner of a socket or a folder. A folder also gets an execute bit for each read bit, and
    /// full access for its owner.
    pub fn set_at(self, path: &Path) -> io::Result<()> {
        if self.user.is_some() || self.group.is_some() {
            chown(path, self.user, self.group)?;
        }
        let more = if path.is_dir() { ((self.mode & 0o444) >> 2) | 0o700 } else { 0 };
        fs::set_permissions(path, Permissions::from_mode(self.mode | more))
    }

    /// Creates the missing folders above a file. Whatever the umask is, every user may pass through them, because other
    /// targets may share them, and the readers of the file may list them.
    pub fn create_parents(self, path: &Path) -> io::Result<()> {
        let missing = |folder: &&Path| !folder.as_os_str().is_empty() && !folder.exists();
        let folders: Vec<&Path> = path.ancestors().skip(1).take_while(missing).collect();
        for folder in folders.into_iter().rev() {
            match fs::create_dir(folder) {
                // Another target was faster.
                Err(_) if folder.is_dir() => {}
                created => created?,
            }
            let mode = fs::metadata(folder)?.mode() & 0o7777;
            let needed = mode | 0o711 | (self.mode & 0o044);
            if needed != mode {
                fs::set_permissions(folder, Permissions::from_mode(needed))?;
            }
        }
        Ok(())
    }

    /// Whether a file has this mode and owner.
    pub fn are_of(self, file: &Metadata) -> bool {
        file.mode() & 0o777 == self.mode
            && self.user.is_none_or(|user| user == file.uid())
            && self.group.is_none_or(|group| group == file.gid())
    }
}

/// Resolves a user or group, given by name or number, to its id; `None` for an empty string.
fn id(
    name: &str,
    kind: &str,
    find: impl Fn(&str) -> nix::Result<Option<u32>>,
) -> Result<Option<u32>, String> {
    if name.is_empty() {
        return Ok(None);
    }
    if let Ok(id) = name.parse() {
        return Ok(Some(id));
    }
    let found = find(name).map_err(|error| format!("cannot look up the {kind} `{name}`: {error}"))?;
    found.map(Some).ok_or_else(|| format!("there is no {kind} `{name}`"))
}
