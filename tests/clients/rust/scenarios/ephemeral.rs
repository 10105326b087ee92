//! Ephemeral queues.
use crate::broker::*;
use queen_mq::{BufferOptions, EphemeralAck, EphemeralBatch, EphemeralOptions, EphemeralOutcome, EphemeralPolicy, EphemeralWindowBuffer};
use serde_json::{Value, json};

fn contents(batch: &EphemeralBatch) -> Value {
    batch.messages.iter().map(|m| m.payload.clone()).collect()
}

#[tokio::test]
async fn a_message_returns_until_it_is_acked() -> Outcome {
    let ephemeral = connect().ephemeral();
    assert_eq!(ephemeral.push_many("volatile", [1, 2]).partition("p").send().await?.pushed, 2);
    let pop = || ephemeral.pop("volatile").partition("p").group("g").batch(10);
    let first = pop().wait(true).send().await?;
    assert_eq!((contents(&first), first.messages[0].partition.as_str()), (json!([1, 2]), "p"));
    assert_eq!(ephemeral.nack(&first, "later").await?.iter().map(|r| r.outcome).collect::<Vec<_>>(), [EphemeralOutcome::Redelivered; 2]);
    let second = pop().wait(true).send().await?;
    assert_eq!((contents(&second), second.messages[0].attempts), (json!([1, 2]), first.messages[0].attempts + 1));
    assert_eq!(ephemeral.ack(&second).await?.iter().map(|r| r.outcome).collect::<Vec<_>>(), [EphemeralOutcome::Acked; 2]);
    assert_eq!(ephemeral.ack_ids("volatile", vec![EphemeralAck::new("no id")]).send().await?[0].outcome, EphemeralOutcome::Unknown);
    assert!(pop().send().await?.is_empty());
    Ok(())
}

#[tokio::test]
async fn a_declared_queue_is_bounded_listed_reset_and_deleted() -> Outcome {
    let ephemeral = connect().ephemeral();
    let options = EphemeralOptions {
        max_bytes: Some(1 << 20),
        max_length: Some(3),
        policy: Some(EphemeralPolicy::DropOldest),
        ttl_seconds: Some(3600),
        lease_seconds: Some(60),
        retry_limit: Some(2),
        window_buffer: Some(EphemeralWindowBuffer { ms: 1, count: 1 }),
    };
    assert_has(&ephemeral.configure("ring", options).await?, json!({"queue": "ring", "options": {"maxLength": 3, "policy": "dropOldest"}}));
    ephemeral.push_many("ring", 1..=3).send().await?;
    ephemeral.push("ring", 4).buffered(BufferOptions { time: HOUR, ..Default::default() }).send().await?;
    ephemeral.flush_buffer("ring", None).await?;
    assert_has(&ephemeral.depth("ring").await?, json!({"queue": "ring", "pending": 3}));
    assert!(row(&ephemeral.queues().await?["queues"], "queue", "ring").is_some());
    assert_eq!(contents(&ephemeral.pop("ring").batch(1).wait(true).commit_on_delivery(true).send().await?), json!([2]));
    assert_eq!(ephemeral.reset("ring").await?, 2);
    let deleted = ephemeral.delete("ring").await?;
    assert!(deleted.deleted && deleted.declared);
    // With any other code, the library reports a broker that lacks ephemeral queues.
    assert_eq!(ephemeral.depth("ring").await.unwrap_err().code().map(|code| code.as_str()), Some("ephemeral_queue_not_found"));
    Ok(())
}
