//! Administration of consumer groups.
use crate::broker::*;
use queen_mq::SeekRequest;
use serde_json::json;

#[tokio::test]
async fn a_lagging_group_is_listed() -> Outcome {
    let queen = connect();
    let (admin, group) = (queen.admin(), "slow /ü");
    filled(&queen, "lag", &["a", "b"]).await?.group(group).batch(1).pop().await?;
    assert_has(row(&admin.list_consumer_groups().await?, "name", group).unwrap(), json!({"queueName": "lag", "totalLag": 2}));
    assert_has(&admin.consumer_group(group).await?, json!({"lag": {"partitions": [{"offsetLag": 2, "leaseActive": true}]}}));
    until("the group lags", async || Ok(row(&admin.lagging_consumers(0).await?, "consumer_group", group).map(|_| ()))).await
}

#[tokio::test]
async fn a_group_is_moved_and_deleted() -> Outcome {
    let queen = connect();
    let admin = queen.admin();
    let queue = filled(&queen, "seek", &["a", "b"]).await?.group("mover").commit_on_delivery(true);
    assert_eq!(ids(&queue.pop().await?), ["a", "b"]);
    assert_has(&admin.set_subscription_timestamp("mover", LONG_AGO).await?, json!({"success": true, "rowsUpdated": 1}));
    assert_eq!(queue.pop().await?, []);

    let back = SeekRequest { timestamp: Some(LONG_AGO.into()), position: None };
    assert_has(&admin.seek_consumer_group("mover", "seek", &back).await?, json!({"success": true, "partitionsUpdated": 1}));
    assert_eq!(ids(&queue.pop().await?), ["a", "b"]);
    assert_has(&admin.delete_consumer_group_for_queue("mover", "seek", false).await?, json!({"deletedPartitions": 1}));
    assert_eq!(ids(&queue.pop().await?), ["a", "b"]);
    assert_has(&admin.delete_consumer_group("mover", true).await?, json!({"deletedPartitions": 1, "metadataDeleted": true}));
    assert_eq!(admin.consumer_group("mover").await?, json!({}));
    Ok(())
}
