//! A parameter is declared in `guardian_api`, and read by a struct of this crate. If their names differed, the server
//! would accept the parameter and ignore it.

use crate::extract::*;
use crate::v1::instances::GoodbyeQuery;
use crate::v1::rollback::RollbackQuery;
use guardian_api::operation::parameter::{Parameter, Place};
use guardian_api::operations::{self, parameters::*};
use serde::de::value::Error;
use serde::de::{DeserializeOwned, Deserializer, Error as _, Visitor};
use std::collections::BTreeSet;

/// Notes the fields that a struct asks for.
struct FieldNames<'a>(&'a mut BTreeSet<&'static str>);

impl<'de> Deserializer<'de> for FieldNames<'_> {
    type Error = Error;

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom("there is no data"))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &'static str,
        fields: &'static [&'static str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.0.extend(fields);
        self.deserialize_any(visitor)
    }

    serde::forward_to_deserialize_any! {
        bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
        newtype_struct seq tuple tuple_struct map enum identifier ignored_any
    }
}

fn names(group: &[Parameter]) -> BTreeSet<&'static str> {
    group.iter().map(|parameter| parameter.name).collect()
}

fn read_by<T: DeserializeOwned>(group: &[Parameter]) -> BTreeSet<&'static str> {
    let mut fields = BTreeSet::new();
    drop(T::deserialize(FieldNames(&mut fields)));
    assert_eq!(fields, names(group), "{}", std::any::type_name::<T>());
    fields
}

#[test]
fn each_group_of_query_parameters_is_read_by_a_struct_with_its_names() {
    // A batch cannot be proposed, so its struct also looks at that parameter of the route.
    read_by::<BatchQuery>(&[BATCH_QUERY, &ROUTE_QUERY[..1]].concat());
    let checked = [
        names(BATCH_QUERY),
        read_by::<AbortQuery>(ABORT_QUERY),
        read_by::<AccessQuery>(ACCESS_QUERY),
        read_by::<ActionsQuery>(ACTIONS_QUERY),
        read_by::<ActivityQuery>(ACTIVITY_QUERY),
        read_by::<AlertListQuery>(ALERT_LIST_QUERY),
        read_by::<AuditSearch>(AUDIT_SEARCH),
        read_by::<AuditStart>(AUDIT_START),
        read_by::<BlameQuery>(BLAME_QUERY),
        read_by::<BriefQuery>(BRIEF_QUERY),
        read_by::<CallbackQuery>(CALLBACK_QUERY),
        read_by::<ChangeListQuery>(CHANGE_LIST_QUERY),
        read_by::<CompareQuery>(COMPARE_QUERY),
        read_by::<ConfigListQuery>(CONFIG_LIST_QUERY),
        read_by::<ContractListQuery>(CONTRACT_LIST_QUERY),
        read_by::<CreatedByQuery>(CREATED_BY_QUERY),
        read_by::<DeregisterQuery>(DEREGISTER_QUERY),
        read_by::<DiffQuery>(DIFF_QUERY),
        read_by::<DryRunQuery>(DRY_RUN_QUERY),
        read_by::<EventsQuery>(EVENTS_QUERY),
        read_by::<ExceptCurrentQuery>(EXCEPT_CURRENT_QUERY),
        read_by::<GoodbyeQuery>(GOODBYE_QUERY),
        read_by::<HistoryQuery>(HISTORY_QUERY),
        read_by::<ImportQuery>(IMPORT_QUERY),
        read_by::<InboxQuery>(INBOX_QUERY),
        read_by::<InheritedQuery>(INHERITED_QUERY),
        read_by::<InstanceListQuery>(INSTANCE_LIST_QUERY),
        read_by::<KeyQuery>(KEY_QUERY),
        read_by::<LastUseQuery>(LAST_USE_QUERY),
        read_by::<MatrixQuery>(MATRIX_QUERY),
        read_by::<MessageQuery>(MESSAGE_QUERY),
        read_by::<ModeQuery>(MODE_QUERY),
        read_by::<MomentQuery>(MOMENT_QUERY),
        read_by::<OverlapQuery>(OVERLAP_QUERY),
        read_by::<OverwriteQuery>(OVERWRITE_QUERY),
        read_by::<OwnLayerQuery>(OWN_LAYER_QUERY),
        read_by::<PageQuery>(PAGE_QUERY),
        read_by::<PruneQuery>(PRUNE_QUERY),
        read_by::<ReadQuery>(READ_QUERY),
        read_by::<ReadyQuery>(READY_QUERY),
        read_by::<RedirectQuery>(REDIRECT_QUERY),
        read_by::<RetryQuery>(RETRY_QUERY),
        read_by::<RevealQuery>(REVEAL_QUERY),
        read_by::<RevokeKeysQuery>(REVOKE_KEYS_QUERY),
        read_by::<RollbackQuery>(ROLLBACK_QUERY),
        read_by::<RouteQuery>(ROUTE_QUERY),
        read_by::<SealQuery>(SEAL_QUERY),
        read_by::<SearchQuery>(SEARCH_QUERY),
        read_by::<SetsQuery>(SETS_QUERY),
        read_by::<StateQuery>(STATE_QUERY),
        read_by::<UserIdQuery>(USER_ID_QUERY),
        read_by::<WaitQuery>(WAIT_QUERY),
        read_by::<WatchQuery>(WATCH_QUERY),
    ];

    for operation in operations::all() {
        for group in operation.parameters.iter().filter(|group| group[0].place == Place::Query) {
            assert!(
                checked.contains(&names(group)),
                "{}: add {:?} to the list above",
                operation.id,
                names(group)
            );
        }
    }
}
