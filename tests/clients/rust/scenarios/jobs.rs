//! A job queue through the consumer loops with their default settings.
use crate::broker::*;
use crate::first_programs::{Runs, drain};
use queen_mq::Message;
use serde_json::json;
use std::time::Duration;
use tokio::time::sleep;

/// Makes a job queue with the jobs from 0 to `count`.
async fn job_queue(name: &str, count: u64) -> Outcome {
    let body = json!({ "queue": name, "options": { "profile": "jobs", "retryDelay": 20, "retryBackoff": 2 } });
    assert_eq!(post("/api/v1/configure", "application/json", body.to_string().into()).await?.0, 200);
    connect().queue(name).push_many(0..count).await?;
    Ok(())
}

#[tokio::test]
async fn only_the_jobs_that_failed_run_again() -> Outcome {
    job_queue("jobs-flaky", 400).await?;
    let fails_once = |job: u64| job % 20 == 7;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |job: Message| {
        std::future::ready(if log.add(&job) == 1 && fails_once(job.data.as_u64().unwrap()) { Err("again") } else { Ok(()) })
    };
    assert_eq!(drain("jobs-flaky", 4, async |queue| queue.consume(handle).await).await?, [0u64; 0]);
    assert_eq!(runs.sorted(), Vec::from_iter((0..400).flat_map(|job| vec![job; 1 + usize::from(fails_once(job))])));
    Ok(())
}

#[tokio::test]
async fn a_batch_handler_gets_jobs_in_push_order() -> Outcome {
    job_queue("jobs-order", 1000).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |jobs: Vec<Message>| {
        assert!(jobs.iter().all(|job| log.add(job) == 1));
        std::future::ready(Ok::<(), String>(()))
    };
    drain("jobs-order", 1, async |queue| queue.consume_batch(handle).await).await?;
    assert_eq!(runs.list(), Vec::from_iter(0..1000));
    Ok(())
}

#[tokio::test]
async fn a_batch_handler_loses_only_the_job_that_always_fails() -> Outcome {
    job_queue("jobs-poison", 200).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |jobs: Vec<Message>| {
        let fails = jobs.iter().any(|job| job.data == 111);
        assert!(fails || jobs.iter().all(|job| log.add(job) == 1));
        std::future::ready(if fails { Err("no such address") } else { Ok(()) })
    };
    assert_eq!(drain("jobs-poison", 2, async |queue| queue.consume_batch(handle).await).await?, [111]);
    assert_eq!(runs.sorted(), Vec::from_iter((0..200).filter(|job| *job != 111)));
    Ok(())
}

#[tokio::test]
async fn no_quick_job_waits_behind_the_long_jobs_of_three_consumers_in_ten() -> Outcome {
    job_queue("jobs-long", 300).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |job: Message| {
        let log = log.clone();
        async move {
            while [20, 60, 100].iter().any(|long| job.data == *long) && log.list().len() < 297 {
                sleep(Duration::from_millis(50)).await;
            }
            log.add(&job);
            Ok::<(), String>(())
        }
    };
    drain("jobs-long", 10, async |queue| queue.batch(1).consume(handle).await).await?;
    assert_eq!(runs.sorted(), Vec::from_iter(0..300));
    assert_eq!(runs.list()[297..].iter().sum::<u64>(), 180);
    Ok(())
}
