//! The headers of requests.

use crate::operation::parameter::{header, parameters};

parameters! {
    /// What a change of a project leaves as it is.
    KEEP_OF_PROJECT {
        /// The members of `quotas` and `retention` that keep their stored values, separated by commas
        header("Guardian-Keep").pattern("project bounds").example("documents"),
    }

    /// The version that an environment must have.
    ENVIRONMENT_MUST_MATCH {
        /// The expected version in quotes, or `*` for any version
        header("If-Match").required().pattern("entity tag").example("*"),
    }

    /// The precondition of a read.
    IF_CHANGED {
        /// The client's `ETag`. If it is current, the response is 304
        header("If-None-Match"),
    }

    /// The newest version that a schema must have.
    IF_SCHEMA_MATCHES {
        /// The expected newest version in quotes, or `*` for any version
        header("If-Match").pattern("entity tag").example("*"),
    }

    /// The instance that reads.
    INSTANCE {
        /// The id and the labels of an instance that takes part in rollouts
        header("Guardian-Instance").pattern("instance").example("\"web-1\";zone=\"a\""),
    }

    /// The version that a config must have, if another precondition is possible.
    IF_CONFIG_MATCHES {
        /// The expected version in quotes, or `*` for any version
        header("If-Match").pattern("layered entity tag").example("*"),
    }

    /// The precondition of a put that only creates.
    IF_CONFIG_ABSENT {
        /// `*`: the config must not exist
        header("If-None-Match").pattern("^[*]$").example("*"),
    }

    /// The version that a config must have.
    CONFIG_MUST_MATCH {
        /// The expected version in quotes, or `*` for any version
        header("If-Match").required().pattern("layered entity tag").example("*"),
    }

    /// The precondition of a rollback that restores.
    IF_CONFIG_DELETED {
        /// `*`: restore a deleted config
        header("If-None-Match").pattern("^[*]$"),
    }

    /// Where a watch resumes.
    LAST_EVENT {
        /// Resume after the event with this id
        header("Last-Event-ID").example("1"),
    }

    /// Where a stream of the events of a project resumes.
    LAST_REVISION {
        /// Resume after this revision
        header("Last-Event-ID").pattern("^[0-9]{1,19}$").example("1"),
    }

    /// The version that a policy must have before it is put.
    IF_POLICY_MATCHES_OR_ABSENT {
        /// The expected version in quotes; `"0"` if there must be no policy, or only one by name
        header("If-Match").pattern("entity tag").example("*"),
    }

    /// The version that a policy must have before it is deleted.
    IF_POLICY_MATCHES {
        /// The expected version in quotes
        header("If-Match").pattern("entity tag").example("*"),
    }

    /// The precondition of a put that only creates something without versions.
    IF_NAME_FREE {
        /// `*`: the name must not be in use
        header("If-None-Match").pattern("^[*]$").example("*"),
    }

    /// What a put of a group leaves as it is.
    KEEP_OF_GROUP {
        /// The members of the body that keep their stored values, separated by commas
        header("Guardian-Keep").pattern("^((display_name|parent)(, ?|$))*$").example("display_name"),
    }

    /// What a put of an organisation leaves as it is.
    KEEP_OF_ORGANISATION {
        /// The members of the body that keep their stored values, separated by commas
        header("Guardian-Keep")
            .pattern("^((display_name|second_factor_required)(, ?|$))*$")
            .example("display_name"),
    }

    /// What a put of a role leaves as it is.
    KEEP_OF_ROLE {
        /// The members of the body that keep their stored values, separated by commas
        header("Guardian-Keep").pattern("^((description)(, ?|$))*$").example("description"),
    }

    /// Makes a change safe to repeat.
    IDEMPOTENCY_KEY {
        #[doc = "The client's name for the change. A retry with the same key gets the first response and changes \
            nothing. A key expires after 24 hours, or earlier if there are 10,000 newer keys in the project or \
            100,000 in the cluster."]
        header("Idempotency-Key").pattern("^[!-~]+$").min_length(1).max_length(255),
    }
}
