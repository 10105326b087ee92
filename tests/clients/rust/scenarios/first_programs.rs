//! First programs: the consumer loops with their default settings, and handlers that are slow or fail.
use crate::broker::*;
use queen_mq::{Cancel, ConsumeSummary, Message, QueueBuilder, QueueOptions};
use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Barrier;
use tokio::time::{sleep, timeout};

/// The jobs in the order in which they started.
#[derive(Clone, Default)]
pub struct Runs(Arc<Mutex<Vec<u64>>>);

impl Runs {
    /// Returns how often the job has run.
    pub fn add(&self, message: &Message) -> usize {
        let job = message.data.as_u64().expect("a number");
        let mut runs = self.0.lock().unwrap();
        runs.push(job);
        runs.iter().filter(|run| **run == job).count()
    }

    pub fn list(&self) -> Vec<u64> {
        self.0.lock().unwrap().clone()
    }

    pub fn sorted(&self) -> Vec<u64> {
        let mut runs = self.list();
        runs.sort();
        runs
    }
}

/// Runs the consumers of the group `g` until the queue is drained. Returns its dead letters.
pub async fn drain<F>(name: &str, consumers: usize, consume: impl FnOnce(QueueBuilder) -> F) -> Outcome<Vec<u64>>
where
    F: Future<Output = queen_mq::Result<ConsumeSummary>>,
{
    let (queen, cancel) = (connect(), Cancel::new());
    let queue = queen.queue(name).group("g").concurrency(consumers).poll_timeout(Duration::from_millis(500)).cancel(cancel.clone());
    let watch = async {
        let drained =
            until("the queue is drained", async || Ok((queen.admin().queue_depth(name, Some("g")).await?["pending"] == 0).then_some(())))
                .await;
        cancel.cancel();
        drained
    };
    let (consumed, drained) = tokio::join!(consume(queue.clone()), watch);
    consumed?;
    drained?;
    Ok(queue.dlq(None, None).await?.messages.iter().filter_map(|letter| letter.data.as_u64()).collect())
}

#[tokio::test]
async fn ten_consumers_do_slow_jobs_ten_at_a_time() -> Outcome {
    let queen = connect();
    for job in 0..50 {
        queen.queue("parallel").partition(job.to_string()).push_many([job]).await?;
    }
    let (runs, ten) = (Runs::default(), Arc::new(Barrier::new(10)));
    let log = runs.clone();
    let handle = move |message: Message| {
        log.add(&message);
        let ten = ten.clone();
        async move {
            timeout(Duration::from_secs(20), ten.wait()).await.expect("ten jobs run at once");
            sleep(Duration::from_millis(1100)).await;
            Ok::<(), String>(())
        }
    };
    drain("parallel", 10, async |queue| queue.consume(handle).await).await?;
    assert_eq!(runs.sorted(), Vec::from_iter(0..50));
    Ok(())
}

#[tokio::test]
async fn jobs_that_together_outlast_the_lease_run_once_and_in_order() -> Outcome {
    let queue = connect().queue("outlast");
    queue.configure(QueueOptions { lease_time: Some(3), ..Default::default() }).await?;
    queue.push_many(0..20).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |message: Message| {
        log.add(&message);
        async {
            sleep(Duration::from_millis(200)).await;
            Ok::<(), String>(())
        }
    };
    drain("outlast", 2, async |queue| queue.consume(handle).await).await?;
    assert_eq!(runs.list(), Vec::from_iter(0..20));
    Ok(())
}

#[tokio::test]
async fn a_batch_handler_loses_only_the_mail_that_always_fails() -> Outcome {
    connect().queue("mails").push_many(1..=20).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let send = move |mails: Vec<Message>| {
        let sent = mails.iter().take_while(|mail| mail.data != 11).map(|mail| log.add(mail)).count();
        std::future::ready(if sent < mails.len() { Err("no such address") } else { Ok(()) })
    };
    assert_eq!(drain("mails", 2, async |queue| queue.consume_batch(send).await).await?, [11]);
    assert_eq!(runs.list(), Vec::from_iter((1..=10).chain(1..=10).chain(12..=20)));
    Ok(())
}

#[tokio::test]
async fn jobs_that_each_fail_once_all_succeed() -> Outcome {
    connect().queue("flaky").push_many(0..10).await?;
    let runs = Runs::default();
    let log = runs.clone();
    let handle = move |message: Message| std::future::ready(if log.add(&message) == 1 { Err("try again") } else { Ok(()) });
    assert_eq!(drain("flaky", 2, async |queue| queue.consume(handle).await).await?, [0u64; 0]);
    assert_eq!(runs.list(), Vec::from_iter((0..10).flat_map(|job| [job, job])));
    Ok(())
}
