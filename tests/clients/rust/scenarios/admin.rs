//! Administration of queues, messages, dead letters and traces, and the status reports.
use crate::broker::*;
use queen_mq::{AckStatus, DlqParams, QueueOptions, TraceRequest};
use serde_json::{Value, json};

#[tokio::test]
async fn a_queue_keeps_its_options_until_it_is_deleted() -> Outcome {
    let queen = connect();
    let options = json!({
        "priority": 3, "leaseTime": 45, "retryLimit": 7, "retryDelay": 250, "maxSize": 900, "ttl": 800, "deadLetterQueue": true,
        "dlqAfterMaxRetries": true, "delayedProcessing": 2, "windowBuffer": 1, "retentionSeconds": 7200, "completedRetentionSeconds": 600,
        "retentionEnabled": true, "encryptionEnabled": true, "maxWaitTimeSeconds": 500, "minPopWaitTime": 5, "dedupWindowSeconds": 120,
        "retentionSinkHold": "", "retentionSinkHoldMaxSeconds": 3600,
    });
    let queue = queen.queue("options").namespace("ns").task("tk");
    let typed: QueueOptions = serde_json::from_value(options.clone())?;
    assert_has(&queue.configure(typed).await?, json!({"configured": true, "options": options}));
    queue.create().await?;
    assert_has(&queen.admin().queue("options").await?, json!({"namespace": "ns", "task": "tk", "options": options}));
    assert_has(&queue.delete().await?, json!({"existed": true}));
    let error = queen.admin().queue("options").await.unwrap_err();
    assert!(error.status() == Some(404) && error.to_string().contains("Queue not found"), "{error}");
    Ok(())
}

#[tokio::test]
async fn resources_count_a_queue_and_its_messages() -> Outcome {
    let queen = connect();
    let (admin, name) = (queen.admin(), "farm.feed.hens");
    filled(&queen, name, &["a", "b", "c"]).await?.group("g").batch(2).pop().await?;
    assert_has(&admin.list_queues(&[("search", "farm".into())]).await?, json!({"queues": [{"name": name, "messages": {"total": 3}}]}));
    assert_has(&admin.queue_depth(name, Some("g")).await?, json!({"pending": 3, "processing": 2, "ready": 1}));
    assert_has(&admin.partitions(&[("queue", name.into())]).await?, json!({"partitions": [{"name": "p", "queue": name}]}));
    assert_has(row(&admin.namespaces().await?["namespaces"], "namespace", "farm").unwrap(), json!({"queues": 1}));
    assert_has(row(&admin.tasks().await?["tasks"], "task", "feed").unwrap(), json!({"queues": 1}));
    assert!(admin.overview().await?["messages"]["total"].as_u64() >= Some(3));
    Ok(())
}

#[tokio::test]
async fn dead_letters_are_listed_retried_and_deleted() -> Outcome {
    let queen = connect();
    let admin = queen.admin();
    let queue = filled(&queen, "dead", &["a/1", "b/2"]).await?.group("g");
    let listed = admin.list_messages(&[("queue", "dead".into())]).await?;
    assert_has(row(&listed["messages"], "transactionId", "a/1").unwrap(), json!({"data": {"id": "a/1"}}));
    let partition = listed["messages"][0]["partitionId"].as_str().unwrap();
    assert_has(&admin.message(partition, "b/2").await?, json!({"queue": "dead", "partition": "p", "data": {"id": "b/2"}}));
    for reason in [Some("unreadable".into()), None] {
        assert!(queen.ack_with(&queue.pop().await?[0], AckStatus::Dlq, reason).await?.dlq);
    }

    let dead = admin.dlq(DlqParams { queue: Some("dead".into()), ..Default::default() }).await?;
    assert_eq!((dead.total, dead.messages.len()), (2, 2));
    let a = dead.messages.iter().find(|m| m.transaction_id.as_deref() == Some("a/1")).unwrap();
    assert_eq!((a.queue.as_deref(), a.partition.as_deref(), a.partition_id.as_deref()), (Some("dead"), Some("p"), Some(partition)));
    assert_eq!((a.error.as_deref(), &a.data, a.id.is_some()), (Some("unreadable"), &json!({"id": "a/1"}), true));
    assert_eq!(queue.dlq(Some(5), Some(1)).await?.messages, dead.messages[1..]);

    assert_has(&admin.retry_message(partition, "a/1").await?, json!({"success": true}));
    assert_has(&admin.delete_message(partition, "b/2").await?, json!({"success": true}));
    assert_eq!(queue.dlq(None, None).await?.total, 0);
    assert_eq!(payloads(&queue.pop().await?), json!([{"id": "a/1"}]));
    Ok(())
}

#[tokio::test]
async fn a_trace_is_found_by_message_and_by_name() -> Outcome {
    let queen = connect();
    let (admin, name) = (queen.admin(), "order/7");
    let m = filled(&queen, "traced", &["a"]).await?.pop().await?.remove(0);
    let trace = TraceRequest {
        transaction_id: m.transaction_id,
        partition_id: m.partition_id.clone(),
        consumer_group: m.consumer_group,
        trace_names: Some(vec![name.into()]),
        event_type: "step".into(),
        data: json!({"n": 1}),
    };
    assert!(admin.record_trace(&trace).await?.success);
    let expected = json!({"traces": [{"event_type": "step", "data": {"n": 1}}]});
    assert_has(&admin.traces_for_message(&m.partition_id, "a").await?, expected.clone());
    assert_has(&admin.traces_by_name(name, &[("limit", "5".into())]).await?, expected);
    until("the name is listed", async || Ok(row(&admin.trace_names(&[]).await?["trace_names"], "trace_name", name).map(|_| ()))).await
}

#[tokio::test]
async fn status_reports_show_the_broker_and_a_queue() -> Outcome {
    let queen = connect();
    let admin = queen.admin();
    filled(&queen, "status", &["a", "b"]).await?;
    let only = [("queue", "status".to_string())];
    assert_has(&admin.health().await?, json!({"status": "healthy", "database": "connected"}));
    assert_time(admin.refresh_consumer_stats().await?["refreshedAt"].as_str());
    assert_has(&admin.status(&only).await?, json!({"messages": {"pending": 2}}));
    assert_has(&admin.queue_stats(&only).await?, json!({"queues": [{"name": "status", "messages": {"total": 2}}]}));
    assert_has(&admin.queue_detail("status", &[]).await?, json!({"partitions": [{"name": "p", "messages": {"total": 2}}]}));
    let analytics = admin.analytics(&only).await?;
    assert_eq!(analytics["dataPoints"].as_array().unwrap().iter().filter_map(|point| point["messages"].as_u64()).sum::<u64>(), 2);
    assert!(serde_json::from_str::<Value>(&admin.metrics().await?)?["requests"]["total"].as_u64() > Some(0));
    // These series gain a point each minute, and the library passes them on undecoded.
    assert!(admin.system_metrics(&[]).await?["replicas"].is_array());
    assert!(admin.worker_metrics(&[]).await?["timeSeries"].is_array());
    Ok(())
}
