//! The library's consumer loops.
use crate::broker::*;
use queen_mq::{QueueOptions, StopReason, SupervisionConfig};
use serde_json::json;
use std::sync::{Arc, Mutex};
use std::time::Duration;

#[tokio::test]
async fn a_failing_message_is_retried_and_then_dead_lettered() -> Outcome {
    let queue = filled(&connect(), "consume", &["a", "poison", "b"]).await?.group("g");
    queue.configure(QueueOptions { retry_limit: Some(1), ..Default::default() }).await?;
    let seen = Arc::new(Mutex::new(Vec::new()));
    let log = seen.clone();
    let consumer = queue.clone().wait(true).limit(4);
    let summary = consumer
        .consume(move |m| {
            log.lock().unwrap().push(m.transaction_id.clone());
            std::future::ready(if m.transaction_id == "poison" { Err("cannot parse") } else { Ok(()) })
        })
        .await?;
    assert_eq!(*seen.lock().unwrap(), ["a", "poison", "poison", "b"]);
    assert_eq!((summary.acked, summary.nacked, summary.stopped_by), (2, 2, StopReason::Limit));
    assert_eq!(queue.dlq(None, None).await?.messages[0].error.as_deref(), Some("cannot parse"));
    assert_eq!(queue.pop().await?, []);
    Ok(())
}

#[tokio::test]
async fn supervised_workers_drain_all_partitions_and_publish_their_status() -> Outcome {
    let queen = connect();
    for partition in 0..6 {
        queen.queue("workers").partition(partition.to_string()).push_many(0..5).await?;
    }
    let workers = queen.queue("workers").group("g").concurrency(3).limit(30).poll_timeout(Duration::from_millis(200));
    let summary = workers.supervision(Some(SupervisionConfig::new("app"))).consume_batch(async |_| Ok::<(), String>(())).await?;
    assert_eq!((summary.processed, summary.acked), (30, 30));
    assert_has(&queen.admin().queue_depth("workers", Some("g")).await?, json!({"pending": 0}));
    assert_eq!(queen.kv().get_prefix("queen-supervisor", "app/").send().await?.rows().len(), 2);
    Ok(())
}
