//! Reads that a command can do without, because the caller may lack the permission or the item may be gone.

use guardian_client::Error;
use guardian_toolkit::advice::is_outage;
use guardian_toolkit::failure::Result;

/// `None` if the server has refused the read. Any other failure is an error, because it does not show that nothing is there.
pub fn unless_refused<T>(read: std::result::Result<T, Error>) -> Result<Option<T>> {
    match read {
        Ok(found) => Ok(Some(found)),
        Err(error) if !is_outage(&error) && error.problem().is_some_and(|problem| problem.status < 500) => {
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}
