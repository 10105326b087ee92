//! Reads without a lease.
use crate::broker::*;
use queen_mq::{FetchOptions, Since};
use serde_json::json;

#[tokio::test]
async fn fetch_pages_through_partitions_and_consumes_nothing() -> Outcome {
    let queue = filled(&connect(), "fetch", &["a"]).await?;
    queue.push_items(items("fetch", "p", &["b", "c"])).await?;
    let read = queue.fetch_with(["p", "unknown"], FetchOptions::new().max_bytes(1)).await?;
    let p = &read["p"];
    assert_eq!(p.records.iter().map(|r| (r.offset, r.transaction_id.as_str())).collect::<Vec<_>>(), [(0, "a"), (1, "b"), (2, "c")]);
    assert_eq!((p.log_start_offset, p.high_watermark, p.next_offset, &p.records[0].payload), (0, 3, 3, &json!({"id": "a"})));
    assert_time(Some(&p.records[0].ts));
    assert_eq!(read["unknown"].records, []);
    for (offset, count) in [(2, 1), (3, 0), (99, 0)] {
        assert_eq!(queue.fetch_with(["p"], FetchOptions::new().offset("p", offset)).await?["p"].records.len(), count);
    }
    assert_eq!(ids(&queue.pop().await?), ["a", "b", "c"]);
    Ok(())
}

#[tokio::test]
async fn changed_partitions_are_listed_over_several_pages() -> Outcome {
    let queen = connect();
    let queue = queen.queue("changed");
    // The library asks for 1,000 partitions at a time.
    let names: Vec<_> = (0..1001).map(|n| format!("{n:04}")).collect();
    queue.push_items(names.iter().flat_map(|name| items("changed", name, &["a", "b"])).collect()).await?;
    for since in [Since::All, LONG_AGO.into()] {
        let mut changed = queue.changed_since(since).await?;
        changed.partitions.sort_by(|a, b| a.name.cmp(&b.name));
        assert!(changed.partitions.iter().map(|p| &p.name).eq(&names));
        assert!(changed.partitions.iter().all(|p| (p.log_start, p.last_offset) == (0, 1)));
        assert_time(Some(&changed.partitions[0].last_write_at));
        assert_time(Some(&changed.safe_time));
    }
    assert_eq!(queue.changed_since(std::time::SystemTime::now() + HOUR).await?.partitions, []);
    assert_eq!(queen.queue("changed-unknown").changed_since(Since::All).await?.partitions, []);
    queue.delete().await?;
    Ok(())
}
