//! Push, pop, ack and lease renewal.
use crate::broker::*;
use queen_mq::{AckStatus, BufferOptions, Message, PushStatus, Queen, QueueOptions, SubscriptionMode};
use serde_json::json;

#[tokio::test]
async fn push_reports_queued_and_duplicate_items() -> Outcome {
    let queue = connect().queue("push");
    let first = queue.push_items(items("push", "p", &["a", "b", "a"])).await?;
    let seen: Vec<_> = first.iter().map(|r| (r.index, r.transaction_id.as_str(), r.status)).collect();
    assert_eq!(seen, [(0, "a", PushStatus::Queued), (1, "b", PushStatus::Queued), (2, "a", PushStatus::Duplicate)]);
    let again = queue.push_items(items("push", "p", &["b"])).await?.remove(0);
    assert_eq!((again.status, again.queue_name.as_str(), &again.message_id), (PushStatus::Duplicate, "push", &first[1].message_id));
    Ok(())
}

#[tokio::test]
async fn pop_returns_every_field_under_names_that_need_encoding() -> Outcome {
    let queue = connect().queue("a/b ü?").partition("c/d #%").group("e&f=g").batch(10);
    let sent = json!([{"text": "ü\u{0}\n\"", "big": u64::MAX}, null, [1.5], "text"]);
    let pushed = queue.push_many(sent.as_array().unwrap()).await?;
    let messages = queue.pop().await?;
    assert_eq!(payloads(&messages), sent);
    for (m, result) in messages.iter().zip(&pushed) {
        assert_eq!((&m.id, &m.transaction_id), (&result.message_id, &result.transaction_id));
        assert_eq!((m.partition.as_str(), m.consumer_group.as_str(), m.producer_sub.as_deref()), ("c/d #%", "e&f=g", Some(PRODUCER)));
        assert!(m.is_leased());
        assert_time(Some(&m.created_at));
    }
    Ok(())
}

#[tokio::test]
async fn pop_spans_partitions_with_one_lease_or_none() -> Outcome {
    let queue = filled(&connect(), "span", &["a"]).await?.partitions(2);
    queue.push_items(items("span", "other", &["b"])).await?;
    let leased = queue.clone().group("leased").pop().await?;
    assert_eq!(leased.len(), 2);
    assert!(leased[0].is_leased() && leased[0].lease_id == leased[1].lease_id && leased[0].partition_id != leased[1].partition_id);
    let committing = queue.commit_on_delivery(true);
    assert_eq!(committing.pop().await?.iter().map(Message::is_leased).collect::<Vec<_>>(), [false, false]);
    assert_eq!(committing.pop().await?, []);
    assert_eq!(committing.wait(true).poll_timeout(std::time::Duration::from_millis(50)).pop_result().await?.messages, []);
    Ok(())
}

#[tokio::test]
async fn pop_discovers_queues_by_namespace_and_task() -> Outcome {
    let queen = connect();
    filled(&queen, "shop.mail.welcome", &["wanted"]).await?;
    filled(&queen, "shop.print.label", &["other"]).await?;
    let found = queen.queue_opt(None).namespace("shop").task("mail").pop().await?;
    assert_eq!(ids(&found), ["wanted"]);
    assert!(queen.ack(&found[0]).await?.success);
    Ok(())
}

#[tokio::test]
async fn a_group_starts_where_it_subscribes() -> Outcome {
    let queue = filled(&connect(), "subscribe", &["old"]).await?;
    let recent = queue.clone().group("recent").subscription_mode(SubscriptionMode::New);
    assert_eq!(recent.pop().await?, []);
    queue.push_items(items("subscribe", "p", &["new"])).await?;
    assert_eq!(ids(&recent.pop().await?), ["new"]);
    assert_eq!(ids(&queue.group("dated").subscription_from(LONG_AGO).pop().await?), ["old", "new"]);
    Ok(())
}

#[tokio::test]
async fn conflation_is_confirmed_with_and_without_messages() -> Outcome {
    let queen = connect();
    let queue = filled(&queen, "conflate", &["a", "b", "c"]).await?;
    let latest = queue.clone().group("latest").conflation(true);
    let messages = latest.pop().await?;
    assert_eq!(ids(&messages), ["c"]);
    assert_eq!(queen.ack(&messages[0]).await?.conflated, Some(2));
    // The library fails a conflating pop unless the answer confirms the policy or reports a conflict.
    assert_eq!(latest.pop().await?, []);
    assert_eq!(queen.queue("conflate-unknown").group("g").conflation(true).wait(false).pop().await?, []);
    let every = queue.group("every").batch(1).commit_on_delivery(true);
    assert_eq!(ids(&every.pop().await?), ["a"]);
    assert_eq!(ids(&every.commit_on_delivery(false).conflation(true).pop().await?), ["b"]);
    Ok(())
}

#[tokio::test]
async fn acks_report_every_outcome() -> Outcome {
    let queen = connect();
    let queue = filled(&queen, "acks", &["a", "b", "c", "d"]).await?.group("g");
    let batch = queue.pop().await?;
    let done = queen.ack(&batch[0]).await?;
    assert_eq!((done.success, done.error, done.lease_released, done.noop, done.dlq), (true, None, false, false, false));
    let repeated = queen.ack(&batch[0]).await?;
    assert!(repeated.success && repeated.noop);
    let dead = queen.ack_with(&batch[1], AckStatus::Dlq, Some("unreadable".into())).await?;
    assert!(dead.success && dead.dlq);

    let rest = queue.pop().await?;
    assert_eq!(ids(&rest), ["c", "d"]);
    let failed = queen.nack_all(&rest, "later").await?;
    assert_eq!(failed.iter().map(|r| (r.index, r.success, r.dlq)).collect::<Vec<_>>(), [(0, true, false), (1, true, false)]);
    assert!(queen.ack_with(&queue.pop().await?[0], AckStatus::Retry, None).await?.success);
    let last = queen.ack_all(&queue.pop().await?).await?;
    assert_eq!(last.iter().map(|r| (r.transaction_id.as_str(), r.success)).collect::<Vec<_>>(), [("c", true), ("d", true)]);
    assert!(last[1].lease_released);
    assert_eq!(queue.pop().await?, []);
    Ok(())
}

#[tokio::test]
async fn refused_acks_have_a_reason() -> Outcome {
    let queen = connect();
    let m = filled(&queen, "refused", &["a"]).await?.pop().await?.remove(0);
    let wrong = [
        Message { partition_id: ZERO_UUID.into(), lease_id: String::new(), ..m.clone() },
        Message { transaction_id: "never pushed".into(), lease_id: String::new(), ..m.clone() },
        Message { lease_id: ZERO_UUID.into(), ..m.clone() },
        Message { partition_id: "not a uuid".into(), ..m.clone() },
    ];
    for result in queen.ack_all(&wrong).await? {
        assert!(!result.success && result.error.is_some(), "{result:?}");
    }
    assert!(queen.ack(&m).await?.success);
    Ok(())
}

#[tokio::test]
async fn a_lease_is_renewed_until_it_expires() -> Outcome {
    let queen = connect();
    let queue = filled(&queen, "renew", &["a"]).await?;
    let held = queue.clone().group("held").pop().await?.remove(0);
    let renewed = queen.admin().renew_lease(&held.lease_id, Some(600)).await?;
    assert_eq!((renewed.success, renewed.renewed, &renewed.lease_id), (true, 1, &held.lease_id));
    assert_time(renewed.expires_at());

    let slow = queue.group("slow");
    let late = slow.clone().lease_seconds(1).pop().await?.remove(0);
    assert_eq!(ids(&slow.wait(true).pop().await?), ["a"]);
    assert!(!queen.renew(&late, None).await?);
    assert_eq!(queen.ack(&late).await?.error.as_deref(), Some("invalid or expired lease"));
    Ok(())
}

#[tokio::test]
async fn buffered_pushes_arrive_in_order_on_close() -> Outcome {
    let producer = connect();
    let buffer = BufferOptions { message_count: 4, time: HOUR, ..Default::default() };
    producer.queue("buffer").buffer(buffer).push_many(0..10).await?;
    producer.close().await?;
    assert_eq!(payloads(&collect(&connect().queue("buffer"), 10).await?), json!((0..10).collect::<Vec<_>>()));
    Ok(())
}

#[tokio::test]
async fn an_encrypted_queue_returns_plain_payloads() -> Outcome {
    let queue = connect().queue("encrypted");
    queue.configure(QueueOptions { encryption_enabled: Some(true), ..Default::default() }).await?;
    queue.push(json!({"card": 4111})).await?;
    assert_eq!(payloads(&queue.pop().await?), json!([{"card": 4111}]));
    Ok(())
}

async fn set_maintenance(path: &str, enabled: bool) -> Outcome {
    let (status, _) = post(path, "application/json", serde_json::to_vec(&json!({ "enabled": enabled }))?).await?;
    assert_eq!(status, 200);
    Ok(())
}

#[tokio::test]
async fn maintenance_buffers_pushes_and_pauses_pops() -> Outcome {
    let queue = filled(&connect(), "maintenance", &["stored"]).await?;
    set_maintenance("/api/v1/system/maintenance/pop", true).await?;
    let paused = (queue.pop().await, queue.clone().group("g").conflation(true).pop().await);
    set_maintenance("/api/v1/system/maintenance/pop", false).await?;
    assert_eq!((paused.0?, paused.1?), (vec![], vec![]));

    set_maintenance("/api/v1/system/maintenance", true).await?;
    let pushed = queue.push_items(items("maintenance", "p", &["spooled"])).await;
    set_maintenance("/api/v1/system/maintenance", false).await?;
    assert_eq!(pushed?[0].status, PushStatus::Buffered);
    assert_eq!(ids(&collect(&queue, 2).await?), ["stored", "spooled"]);
    Ok(())
}

#[tokio::test]
async fn a_wrong_token_is_a_final_error() -> Outcome {
    let error = Queen::connect(config().bearer_token("wrong"))?.queue("denied").push(1).await.unwrap_err();
    assert_eq!((error.status(), error.is_retryable()), (Some(401), false));
    Ok(())
}
