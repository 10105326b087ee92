//! The key/value store.
use crate::broker::*;
use queen_mq::{Expiry, KvOperation, KvReason};
use serde_json::json;

#[tokio::test]
async fn a_key_is_written_read_and_deleted_by_version() -> Outcome {
    let (kv, key) = (connect().kv(), "a/b ü");
    let written = kv.put("single", key, json!({"a": null}), Expiry::seconds(3600)).send().await?;
    assert!(written.applied());
    let version = written.version.unwrap();
    let read = kv.get("single", key).await?;
    assert_eq!((read.found(), read.key.as_deref(), read.version, read.value), (true, Some(key), Some(version), Some(json!({"a": null}))));
    assert_time(read.expires_at.as_deref());
    assert_time(read.updated_at.as_deref());
    assert!(kv.check("single", key, version).await?.applied());

    let stale = kv.put("single", key, json!(2), Expiry::Forever).expect(version + 1);
    assert_eq!(stale.required().send().await?.reason, Some(KvReason::Version));
    assert_eq!(kv.put_if_absent("single", key, json!(2), Expiry::Forever).send().await?.reason, Some(KvReason::Exists));
    assert_eq!(kv.delete("single", key).expect(version + 1).send().await?.reason, Some(KvReason::Version));
    assert!(kv.delete("single", key).expect(version).send().await?.applied());
    assert_eq!(kv.delete("single", key).expect(version).required().send().await?.reason, Some(KvReason::Absent));
    assert!(!kv.delete("single", key).send().await?.applied());
    assert!(!kv.get("single", key).await?.found());
    Ok(())
}

#[tokio::test]
async fn keys_are_listed_in_pages() -> Outcome {
    let kv = connect().kv();
    for (key, value) in [("k/1", json!(null)), ("k/2", json!(2)), ("other", json!(3))] {
        kv.put("pages", key, value, Expiry::seconds(3600)).send().await?;
    }
    let many = kv.get_many("pages", vec!["k/1".into(), "none".into()]).await?;
    assert_eq!((many.rows().len(), &many.rows()[0].value), (1, &Some(json!(null))));
    assert_eq!(many.missing(), ["none"]);
    assert_time(many.rows()[0].expires_at.as_deref());
    let first = kv.get_prefix("pages", "k/").limit(1).send().await?;
    assert_eq!((first.truncated(), first.next_after.as_deref()), (true, Some("k/1")));
    let rest = kv.get_prefix("pages", "k/").after("k/1").keys_only().send().await?;
    assert_eq!(rest.rows().iter().map(|r| (r.key.as_str(), r.value.is_some())).collect::<Vec<_>>(), [("k/2", false)]);
    assert!(!rest.truncated());
    Ok(())
}

#[tokio::test]
async fn a_counter_keeps_its_limits_and_its_precision() -> Outcome {
    let kv = connect().kv();
    let add = |key, delta| kv.incr("counters", key, delta, Expiry::Forever);
    assert_eq!(add("n", 2).max(3).send().await?.counter()?, 2);
    let refused = add("n", 2).max(3).send().await?;
    assert_eq!((refused.reason, refused.counter()?), (Some(KvReason::Limit), 2));
    assert_eq!(add("n", -3).min(0).required().send().await?.reason, Some(KvReason::Limit));
    assert_eq!(add("n", i64::MAX - 2).send().await?.counter()?, i64::MAX);
    kv.put("counters", "text", json!("x"), Expiry::Forever).send().await?;
    assert_eq!(add("text", 1).send().await?.reason, Some(KvReason::Type));
    Ok(())
}

#[tokio::test]
async fn a_required_operation_rolls_its_batch_back() -> Outcome {
    let kv = connect().kv();
    let put = KvOperation::put("batch", "k", json!(1), Expiry::Forever)?;
    let outcome = kv.batch(vec![put, KvOperation::check("batch", "none", 1).required()]).await?;
    assert_eq!(outcome.precondition().map(|p| (p.failed_index, p.reason)), Some((Some(1), Some(KvReason::Absent))));
    assert_eq!(kv.batch(vec![KvOperation::get("batch", "k")]).await?.results()[0].found, Some(false));
    Ok(())
}
