//! Timers.
use crate::broker::*;
use queen_mq::TimerStatus;
use serde_json::json;
use std::time::Duration;

#[tokio::test]
async fn a_timer_is_read_listed_moved_and_cancelled() -> Outcome {
    let (timers, key) = (connect().timers(), "a/b ü");
    let planned = timers.schedule("planned", key, HOUR).partition("p").txn("t").payload("[1]").send().await?;
    assert_eq!((planned.ok, planned.status, planned.timer_key.as_str()), (true, TimerStatus::Scheduled, key));
    assert_time(planned.deliver_at.as_deref());
    let read = timers.peek("planned", key).await?;
    assert_eq!((read.found, read.payload_bytes()?, &read.message_id), (true, Some(b"[1]".to_vec()), &planned.message_id));
    assert_eq!((read.partition.as_deref(), read.txn.as_deref(), read.producer_sub.as_deref()), (Some("p"), Some("t"), Some(PRODUCER)));

    timers.schedule("planned", "z", HOUR).payload("2").send().await?;
    let first = timers.list("planned").limit(1).send().await?;
    assert_eq!((first.truncated, first.next_after.as_deref(), &first.rows[0].deliver_at), (true, Some(key), &planned.deliver_at));
    let rest = timers.list("planned").after(key).send().await?;
    assert_eq!((rest.truncated, rest.rows.len(), rest.rows[0].timer_key.as_str()), (false, 1, "z"));

    let moved = timers.schedule("planned", key, 2 * HOUR).txn("u").payload("3").reschedule().send().await?;
    assert!(moved.status == TimerStatus::Rescheduled && moved.deliver_at > planned.deliver_at);
    assert_eq!(timers.cancel_expecting("planned", key, "u").await?.status, TimerStatus::Cancelled);
    assert_eq!(timers.cancel("planned", key).await?.status, TimerStatus::Absent);
    assert!(!timers.peek("planned", key).await?.found);
    Ok(())
}

#[tokio::test]
async fn a_due_timer_delivers_the_promised_message() -> Outcome {
    let queen = connect();
    let planned = queen.timers().schedule("due", "k", Duration::ZERO).payload_json(&json!({"due": true}))?.send().await?;
    let m = collect(&queen.queue("due"), 1).await?.remove(0);
    assert_eq!((Some(m.id), Some(m.transaction_id), m.data), (planned.message_id, planned.txn, json!({"due": true})));
    Ok(())
}
