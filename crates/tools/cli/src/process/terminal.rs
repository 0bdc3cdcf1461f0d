//! The controlling terminal. A command shares it with the supervisor, and may leave it unusable when it is killed.

use nix::errno::Errno;
use nix::sys::signal::killpg;
use nix::sys::termios::{SetArg, Termios, tcgetattr, tcsetattr};
use nix::unistd::{getpgrp, tcgetpgrp, tcsetpgrp};
use std::fs::File;
use std::io::{self, IsTerminal as _};

/// The terminal before a command starts.
#[derive(Debug)]
pub struct ControllingTerminal {
    device: File,
    /// The modes, such as echo; `None` if they belong to another program: the shell, or a pager after a pipe.
    modes: Option<Termios>,
}

impl ControllingTerminal {
    /// `None` if this process has no controlling terminal.
    pub fn open() -> Option<Self> {
        let device = File::open("/dev/tty").ok()?;
        let is_own = tcgetpgrp(&device) == Ok(getpgrp()) && io::stdout().is_terminal();
        Some(Self { modes: tcgetattr(&device).ok().filter(|_| is_own), device })
    }

    /// Undoes what a command could not undo: takes the foreground back from a process group that no longer exists and,
    /// with `restores_modes`, sets the earlier modes. Errors are ignored, because the terminal may have been closed.
    pub fn take_back(&self, restores_modes: bool) {
        let Ok(foreground) = tcgetpgrp(&self.device) else { return };
        if foreground.as_raw() > 0 && killpg(foreground, None) == Err(Errno::ESRCH) {
            let _ = tcsetpgrp(&self.device, getpgrp());
        }
        if let Some(modes) = self.modes.as_ref().filter(|_| restores_modes)
            && tcgetpgrp(&self.device) == Ok(getpgrp())
        {
            let _ = tcsetattr(&self.device, SetArg::TCSANOW, modes);
        }
    }
}
