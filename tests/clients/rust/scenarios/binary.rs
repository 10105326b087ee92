//! The opt-in binary push and transaction bodies, and pops that ask for frames.
use crate::broker::*;
use queen_mq::push_binary::{CONTENT_TYPE, PushBatch, PushCounts, encode_push_binary, encode_push_frames, encode_transaction_frames};
use queen_mq::{AckStatus, Expiry, PushItem, PushResult, PushStatus, Queen, QueueOptions, TransactionResponse, TxnPushItem};
use serde_json::json;

/// A client for each combination of the three options, with a queue name of its own.
fn clients(prefix: &str) -> impl Iterator<Item = (Queen, String)> + '_ {
    (0..8).map(move |bits| {
        let [binary, zstd, frames] = [1, 2, 4].map(|bit| bits & bit != 0);
        let queen = Queen::connect(config().binary_push(binary).push_compression(zstd).framed_pop(frames)).unwrap();
        (queen, format!("{prefix}-binary={binary}-zstd={zstd}-frames={frames}"))
    })
}

#[tokio::test]
async fn every_setting_pushes_and_pops_the_same_messages() -> Outcome {
    for (queen, name) in clients("push") {
        let queue = queen.queue(&name).batch(10).wait(false);
        queue.configure(QueueOptions { encryption_enabled: Some(true), ..Default::default() }).await?;
        let large = json!({"text": "ü\u{0}".repeat(50_000)});
        let mut sent = items(&name, "p/ü", &["a", "b", "a"]);
        sent.insert(1, PushItem::new(&name, large.clone()));
        sent.push(PushItem::new(&name, json!(null)));
        let results = queue.push_items(sent).await?;
        let duplicates: Vec<_> = results.iter().map(|r| (r.index, r.status == PushStatus::Duplicate)).collect();
        assert_eq!(duplicates, [(0, false), (1, false), (2, false), (3, true), (4, false)], "{name}");

        let named = queue.clone().partition("p/ü").pop().await?;
        assert_eq!((ids(&named), payloads(&named)), (vec!["a", "b"], json!([{"id": "a"}, {"id": "b"}])), "{name}");
        let unnamed = queue.pop().await?;
        assert!(payloads(&unnamed) == json!([large, null]) && unnamed[0].partition == "Default", "{name}");
        for (m, index) in named.iter().chain(&unnamed).zip([0, 2, 1, 4]) {
            assert_eq!((&m.id, &m.transaction_id), (&results[index].message_id, &results[index].transaction_id), "{name}");
            assert_eq!(m.producer_sub.as_deref(), Some(PRODUCER), "{name}");
        }
        assert!(queen.ack_all(&[named, unnamed].concat()).await?.iter().all(|r| r.success), "{name}");
        assert_eq!(queue.pop().await?, [], "{name}");
    }
    Ok(())
}

#[tokio::test]
async fn every_setting_commits_and_rolls_back_the_same_transaction() -> Outcome {
    for (queen, name) in clients("step") {
        let out = format!("{name}-out");
        let item = |id: &str| TxnPushItem::new(&out, json!(id)).partition("p").transaction_id(id);
        let batch = filled(&queen, &name, &["a", "b"]).await?.pop().await?;
        // A binary body moves the pushes behind the acks, and the library sorts the results back by their position.
        let step = queen.transaction().push_item(item("x"))?.ack(&batch[0]).push_item(item("y"))?.ack_with(&batch[1], AckStatus::Dlq);
        let done = step.kv_put("binary", &name, json!(1), Expiry::Forever)?.schedule(&out, "k", HOUR, "1").commit().await?;
        let results: Vec<_> = done.results.iter().map(|r| (r.index, r.op_type.as_str(), r.transaction_id.as_str())).collect();
        assert_eq!(
            results,
            [(0, "push", "x"), (1, "ack", "a"), (2, "push", "y"), (3, "ack", "b"), (4, "kv", ""), (5, "timer", "")],
            "{name}"
        );

        let repeated = queen.transaction().push_item(item("z"))?.push_item(item("x"))?.commit().await.unwrap_err().to_string();
        assert!(repeated.starts_with("transaction rolled back"), "{name}: {repeated}");
        let once = queen.transaction().push_item(item("z"))?.kv_put_if_absent("binary", &name, json!(2), Expiry::Forever)?;
        assert_eq!(once.commit().await?.lost_precondition().and_then(|lost| lost.failed_index), Some(1), "{name}");

        let stored = queen.queue(&out).batch(10).pop().await?;
        assert_eq!((payloads(&stored), Some(&stored[1].id)), (json!(["x", "y"]), done.results[2].message_id.as_ref()), "{name}");
    }
    Ok(())
}

fn batch(queue: &str, with_ids: bool) -> [PushBatch<'_>; 1] {
    [PushBatch { queue, partition: "p", payloads: vec![b"1", b"[2]", b"3"], transaction_ids: with_ids.then(|| vec!["a", "", "a"]) }]
}

/// The library exports its encoders, which also set flags that its own calls never send.
#[tokio::test]
async fn the_push_encoders_are_understood_with_every_flag() -> Outcome {
    for form in ["plain", "zstd", "frames"] {
        for (with_ids, counts) in [(false, false), (false, true), (true, false), (true, true)] {
            let name = format!("encoded-{form}-ids={with_ids}-counts={counts}");
            let batches = batch(&name, with_ids);
            let body =
                if form == "frames" { encode_push_frames(&batches, counts) } else { encode_push_binary(&batches, form == "zstd", counts) };
            let (status, answer) = post("/api/v1/push", CONTENT_TYPE, body?).await?;
            assert_eq!(status, 201, "{name}: {answer}");
            let (stored, last) = if with_ids { (json!([1, [2]]), PushStatus::Duplicate) } else { (json!([1, [2], 3]), PushStatus::Queued) };
            if counts {
                let total: PushCounts = serde_json::from_value(answer)?;
                let duplicates = u64::from(with_ids);
                assert_eq!((total.count, total.queued, total.duplicate, total.error), (3, 3 - duplicates, duplicates, 0), "{name}");
            } else {
                let results: Vec<PushResult> = serde_json::from_value(answer)?;
                assert_eq!(results.iter().map(|r| r.status).collect::<Vec<_>>(), [PushStatus::Queued, PushStatus::Queued, last], "{name}");
            }
            assert_eq!(payloads(&connect().queue(&name).batch(10).pop().await?), stored, "{name}");
        }
    }
    Ok(())
}

#[tokio::test]
async fn the_transaction_encoder_is_understood_with_and_without_counts() -> Outcome {
    for counts in [false, true] {
        let name = format!("encoded-step-counts={counts}");
        let body = encode_transaction_frames(br#"{"operations":[]}"#, &batch(&name, false), counts)?;
        let (status, answer) = post("/api/v1/transaction", CONTENT_TYPE, body).await?;
        let done: TransactionResponse = serde_json::from_value(answer)?;
        assert_eq!((status, done.success, done.results.len()), (200, true, if counts { 0 } else { 3 }), "{name}");
        assert_eq!(payloads(&connect().queue(&name).batch(10).pop().await?), json!([1, [2], 3]), "{name}");
    }
    Ok(())
}
