//! Transactions with acks, pushes, key/value operations and timers.
use crate::broker::*;
use queen_mq::{AckStatus, Expiry, KvReason, Message, TimerStatus, TxnPushItem};
use serde_json::json;

#[tokio::test]
async fn a_step_commits_all_its_parts() -> Outcome {
    let queen = connect();
    let source = filled(&queen, "step", &["a", "b"]).await?;
    let batch = source.pop().await?;
    let done = queen
        .transaction()
        .ack(&batch[0])
        .push_item(TxnPushItem::new("step-out", json!(1)).partition("p").transaction_id("out").trace_id(TRACE_ID))?
        .ack_with_reason(&batch[1], AckStatus::Dlq, "unreadable")
        .kv_put("step", "k", json!({"n": 1}), Expiry::Forever)?
        .schedule("step-out", "reminder", HOUR, "2")
        .cancel_timer("step-out", "unknown")
        .commit()
        .await?;
    let kinds: Vec<_> = done.results.iter().map(|r| (r.index, r.op_type.as_str())).collect();
    assert_eq!(kinds, [(0, "ack"), (1, "push"), (2, "ack"), (3, "kv"), (4, "timer"), (5, "timer")]);
    assert!(done.success && done.results[..3].iter().all(|r| r.success) && done.results[2].is_dlq());
    // These two accessors silently drop a result that does not decode.
    assert_eq!(done.kv_results().iter().map(|r| (r.applied(), r.value.clone())).collect::<Vec<_>>(), [(true, Some(json!({"n": 1})))]);
    assert_eq!(done.timer_results().iter().map(|r| r.status).collect::<Vec<_>>(), [TimerStatus::Scheduled, TimerStatus::Absent]);

    let out = queen.queue("step-out").pop().await?.remove(0);
    assert_eq!((Some(&out.id), out.trace_id.as_deref()), (done.results[1].message_id.as_ref(), Some(TRACE_ID)));
    assert_eq!(done.results[1].queue_name.as_deref(), Some("step-out"));
    assert_eq!(source.dlq(None, None).await?.messages[0].error.as_deref(), Some("unreadable"));
    assert_eq!(source.pop().await?, []);
    Ok(())
}

#[tokio::test]
async fn a_stale_lease_or_a_duplicate_rolls_back() -> Outcome {
    let queen = connect();
    let source = filled(&queen, "rollback", &["a"]).await?;
    let message = source.pop().await?.remove(0);
    let stale = Message { lease_id: ZERO_UUID.into(), ..message.clone() };
    let error = queen.transaction().ack(&stale).push("rollback-out", "stale")?.commit().await.unwrap_err().to_string();
    assert!(error.starts_with("transaction rolled back") && error.contains("invalid or expired lease"), "{error}");

    let repeat = TxnPushItem::new("rollback", json!(0)).partition("p").transaction_id("a");
    let error = queen.transaction().ack(&message).push("rollback-out", "duplicate")?.push_item(repeat)?.commit().await.unwrap_err();
    assert!(error.to_string().starts_with("transaction rolled back") && error.to_string().contains("duplicate"), "{error}");

    assert!(queen.transaction().nack(&message, "later").push("rollback-out", "kept")?.commit().await?.success);
    assert_eq!(payloads(&queen.queue("rollback-out").batch(10).pop().await?), json!(["kept"]));
    assert_eq!(ids(&source.pop().await?), ["a"]);
    Ok(())
}

#[tokio::test]
async fn a_lost_precondition_names_the_operation_and_the_stored_value() -> Outcome {
    let queen = connect();
    let once = async |n: i32| queen.transaction().push("once", n)?.kv_put_if_absent("once", "k", json!(n), Expiry::Forever)?.commit().await;
    let won = once(1).await?.kv_results().remove(0);
    let lost = once(2).await?.lost_precondition().expect("a lost precondition");
    assert_eq!((lost.failed_index, lost.reason, lost.version, lost.value), (Some(1), Some(KvReason::Exists), won.version, Some(json!(1))));
    assert!(queen.transaction().kv_check("once", "k", won.version.unwrap()).kv_delete("once", "other").commit().await?.success);
    assert_eq!(payloads(&queen.queue("once").batch(10).pop().await?), json!([1]));
    Ok(())
}
