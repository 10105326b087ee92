//! The library's stream runner.
use crate::broker::*;
use queen_mq::streams::{RunOptions, Stream, StreamHandle};
use serde_json::json;
use std::time::Duration;

/// A short poll, because stopping a runner waits for it.
fn options(name: &str) -> RunOptions {
    RunOptions::new(name).max_wait(Duration::from_millis(100))
}

/// Waits until the runner has committed `count` messages. A runner only counts its errors, so they are checked here.
async fn committed(runner: &StreamHandle, count: u64) -> Outcome {
    until("the runner has committed", async || {
        let metrics = runner.metrics();
        assert_eq!(metrics.errors, 0);
        Ok((metrics.messages >= count).then_some(()))
    })
    .await
}

async fn finish(runner: StreamHandle, count: u64) -> Outcome {
    committed(&runner, count).await?;
    Ok(runner.stop().await?)
}

#[tokio::test]
async fn a_stateless_stream_fills_its_sink_and_refuses_another_chain() -> Outcome {
    let queen = connect();
    let (source, sink) = (queen.queue("numbers"), queen.queue("evens"));
    source.clone().partition("p").push_many((1..=4).map(|n| json!({ "n": n }))).await?;
    let evens = Stream::from(source.clone()).filter(|r| r.number("n").is_some_and(|n| n % 2.0 == 0.0)).to(sink.clone());
    finish(evens.run(&queen, options("evens")).await?, 4).await?;
    assert_eq!(payloads(&collect(&sink.clone().partition("p"), 2).await?), json!([{"n": 2}, {"n": 4}]));
    assert_has(&queen.admin().queue_depth("numbers", Some("streams.evens")).await?, json!({"pending": 0}));

    let other = || Stream::from(source.clone()).map(|r| r.data.clone()).to(sink.clone());
    let error = other().run(&queen, options("evens")).await.unwrap_err().to_string();
    assert!(error.contains("HTTP 409"), "{error}");
    finish(other().run(&queen, options("evens").reset(true)).await?, 0).await
}

#[tokio::test]
async fn a_window_keeps_its_state_between_runners() -> Outcome {
    let queen = connect();
    let (source, sink) = (queen.queue("sales"), queen.queue("totals"));
    let sale = |minute: i64, amount: i64| json!({"at": 1_700_000_040_000 + minute * 60_000, "amount": amount});
    for sales in [[sale(0, 1), sale(0, 2)], [sale(0, 4), sale(5, 100)]] {
        source.push_many(sales).await?;
        let window = Stream::from(source.clone()).window_tumbling(60).event_time(|m| m.data["at"].as_i64());
        let totals = window.reduce(json!(0), |sum, r| json!(sum.as_i64().unwrap() + r.data["amount"].as_i64().unwrap()));
        finish(totals.to(sink.clone()).run(&queen, options("totals")).await?, 2).await?;
    }
    assert_eq!(payloads(&collect(&sink, 1).await?), json!([{"value": 7}]));
    Ok(())
}

#[tokio::test]
async fn a_new_runner_claims_a_quiet_partition_and_closes_its_window() -> Outcome {
    let queen = connect();
    let (source, sink) = (queen.queue("visits"), queen.queue("sessions"));
    source.clone().partition("p").push_many([1, 2, 3]).await?;
    // A runner looks for open windows when it starts, and with this interval never again.
    let sessions = || Stream::from(source.clone()).window_session(1).idle_flush_ms(3_600_000).aggregate_count("n").to(sink.clone());
    let first = sessions().run(&queen, options("sessions")).await?;
    committed(&first, 3).await?;
    // The session must have ended before the second runner looks.
    tokio::time::sleep(Duration::from_millis(1100)).await;
    let second = sessions().run(&queen, options("sessions")).await?;
    let closed = collect(&sink, 1).await?;
    assert_eq!((closed.len(), closed[0].partition.as_str(), closed[0].data["n"].as_f64()), (1, "p", Some(3.0)));
    finish(first, 3).await?;
    finish(second, 0).await
}

#[tokio::test]
async fn a_gate_commits_only_the_messages_that_it_allows() -> Outcome {
    let queen = connect();
    let source = filled(&queen, "requests", &["a", "b", "c"]).await?;
    let gate = Stream::from(source).gate(|_, context| {
        let passed = context.num("passed", 0.0);
        context.set_num("passed", passed + 1.0);
        passed < 2.0
    });
    finish(gate.to(queen.queue("allowed")).run(&queen, options("gate")).await?, 3).await?;
    assert_eq!(payloads(&collect(&queen.queue("allowed"), 2).await?), json!([{"id": "a"}, {"id": "b"}]));
    assert_has(&queen.admin().queue_depth("requests", Some("streams.gate")).await?, json!({"pending": 1, "processing": 1}));
    Ok(())
}
