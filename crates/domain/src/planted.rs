//! Deliberate bugs, which show that the simulation finds them. Without the feature `simulation` there are none.

/// Whether the named fault is planted.
macro_rules! planted {
    ($fault:ident) => {{
        #[cfg(feature = "simulation")]
        let is_planted = ::planted::is(::planted::Fault::$fault);
        #[cfg(not(feature = "simulation"))]
        let is_planted = false;
        is_planted
    }};
}
pub(crate) use planted;

/// Whether the simulation has planted the fault that serves candidates outside their cohort.
#[doc(hidden)]
pub fn is_cohort_ignored() -> bool {
    planted!(CandidateOutsideCohort)
}

/// Whether the simulation has planted the fault that lets a retry miss its receipt.
#[doc(hidden)]
pub fn is_receipt_missed() -> bool {
    planted!(ReceiptMissed)
}

/// Whether the simulation has planted the fault that takes silence for success.
#[doc(hidden)]
pub fn is_silence_success() -> bool {
    planted!(SilencePasses)
}

/// Whether the simulation has planted the fault that writes the whole document of a request in place of its edit.
#[doc(hidden)]
pub fn is_edit_ignored() -> bool {
    planted!(WholeDocumentWritten)
}

/// Whether the simulation has planted the fault that slips a value into the merge of a request.
#[doc(hidden)]
pub fn is_value_slipped_in() -> bool {
    planted!(UnapprovedValue)
}

/// Whether the simulation has planted the fault that keeps the leader from starting the requests of the queue.
#[doc(hidden)]
pub fn is_queue_left_to_clients() -> bool {
    planted!(QueueLeftToClients)
}
