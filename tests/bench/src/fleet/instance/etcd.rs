//! An instance of etcd: reads the range, and watches it from the next revision. It resumes after its last event, and
//! has no time limits, as etcd's own client does.

use std::convert::Infallible;
use std::rc::Rc;

use anyhow::{Context, Result};

use super::member::Member;
use crate::etcd::{KeyValue, RANGE, RangeResponse};
use crate::fleet::configs::{Delivery, PREFIX, PREFIX_END};
use crate::watch::{EtcdWatch, KeyRange};
use crate::wire::GrpcConnection;

pub async fn follow(member: Rc<Member>) {
    let mut keys = KeyRange { key: PREFIX.into(), end: PREFIX_END.into(), start_revision: 0 };
    let mut unwatched = None;
    loop {
        let Err(error) = connect(&member, &mut keys, &mut unwatched).await;
        member.back_off(error).await;
    }
}

/// `unwatched` keeps the result of the read until the first watch is created.
async fn connect(
    member: &Member,
    keys: &mut KeyRange,
    unwatched: &mut Option<Delivery>,
) -> Result<Infallible> {
    let mut connection = GrpcConnection::new(member.dial(member.node.get()).await?)?;
    if keys.start_revision == 0 {
        let RangeResponse { header, kvs } = connection.unary(RANGE, keys).await?;
        *unwatched = Some(member.verify(delivery(&kvs))?);
        keys.start_revision = header.context("a range without a header")?.revision + 1;
    }
    let mut watch = EtcdWatch::open(connection, keys.clone()).await?;
    if let Some(all) = unwatched.take() {
        member.verify(member.take(all, true))?;
    }
    loop {
        let changes = watch.next().await?;
        member.verify(delivery(&changes).and_then(|changed| member.take(changed, false)))?;
        keys.start_revision = changes.last().map_or(keys.start_revision, |last| last.mod_revision + 1);
    }
}

fn delivery(pairs: &[KeyValue]) -> Result<Delivery> {
    let mut delivery = Delivery::default();
    for KeyValue { key, value, .. } in pairs {
        delivery.add(key, value)?;
    }
    Ok(delivery)
}
