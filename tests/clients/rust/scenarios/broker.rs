//! The broker under test, and steps that several scenarios share.
use queen_mq::{Config, Message, PushItem, Queen, QueueBuilder};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

pub type Outcome<T = ()> = Result<T, Box<dyn std::error::Error>>;

pub const HOUR: Duration = Duration::from_secs(3600);
pub const LONG_AGO: &str = "2020-01-01T00:00:00.000Z";
/// The subject of the token in QUEEN_TEST_TOKEN.
pub const PRODUCER: &str = "rust-scenarios";
pub const TRACE_ID: &str = "0198f2c1-7a00-7000-8000-00000000abcd";
pub const ZERO_UUID: &str = "00000000-0000-0000-0000-000000000000";

fn setting(name: &str) -> String {
    std::env::var(name).unwrap_or_else(|_| panic!("{name} is not set; run make test-clients"))
}

/// One attempt for each call, so that a retry cannot hide a 5xx.
pub fn config() -> Config {
    Config::new(setting("QUEEN_TEST_URL")).bearer_token(setting("QUEEN_TEST_TOKEN")).retry_attempts(1)
}

pub fn connect() -> Queen {
    Queen::connect(config()).expect("a valid configuration")
}

/// Sends a POST for which the library has no call. Returns the status and the JSON answer.
pub async fn post(path: &str, content_type: &str, body: Vec<u8>) -> Outcome<(u16, Value)> {
    let request = reqwest::Client::new().post(setting("QUEEN_TEST_URL") + path).bearer_auth(setting("QUEEN_TEST_TOKEN"));
    let answer = request.header("Content-Type", content_type).body(body).send().await?;
    Ok((answer.status().as_u16(), serde_json::from_slice(&answer.bytes().await?)?))
}

/// Repeats `attempt` until it gives a value. Fails after 30 seconds.
pub async fn until<T>(what: &str, mut attempt: impl AsyncFnMut() -> Outcome<Option<T>>) -> Outcome<T> {
    let deadline = Instant::now() + Duration::from_secs(30);
    while Instant::now() < deadline {
        if let Some(value) = attempt().await? {
            return Ok(value);
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    Err(format!("timed out waiting until {what}").into())
}

/// Items whose payload is `{"id": transactionId}`.
pub fn items(queue: &str, partition: &str, ids: &[&str]) -> Vec<PushItem> {
    ids.iter().map(|id| PushItem::new(queue, json!({ "id": id })).partition(partition).transaction_id(*id)).collect()
}

/// Pushes `ids` to the partition `p`. The returned builder pops up to 100 messages without waiting.
pub async fn filled(queen: &Queen, name: &str, ids: &[&str]) -> Outcome<QueueBuilder> {
    let queue = queen.queue(name).batch(100).wait(false);
    queue.push_items(items(name, "p", ids)).await?;
    Ok(queue)
}

/// Takes messages that arrive in the background, until there are `count`.
pub async fn collect(queue: &QueueBuilder, count: usize) -> Outcome<Vec<Message>> {
    let poll = queue.clone().batch(100).wait(true).poll_timeout(Duration::from_secs(1)).commit_on_delivery(true);
    let mut messages = Vec::new();
    until("the messages arrive", async || {
        messages.extend(poll.pop().await?);
        Ok((messages.len() >= count).then_some(()))
    })
    .await?;
    Ok(messages)
}

pub fn ids(messages: &[Message]) -> Vec<&str> {
    messages.iter().map(|m| m.transaction_id.as_str()).collect()
}

pub fn payloads(messages: &[Message]) -> Value {
    messages.iter().map(|m| m.data.clone()).collect()
}

/// The first object of an array whose `key` has this text.
pub fn row<'a>(list: &'a Value, key: &str, text: &str) -> Option<&'a Value> {
    list.as_array()?.iter().find(|row| row[key] == text)
}

/// Asserts that `actual` has every field of `expected`. Arrays must have the same length.
#[track_caller]
pub fn assert_has(actual: &Value, expected: Value) {
    assert!(has(actual, &expected), "expected {expected}\nin {actual}");
}

fn has(actual: &Value, expected: &Value) -> bool {
    match (actual, expected) {
        (Value::Object(a), Value::Object(e)) => e.iter().all(|(key, value)| a.get(key).is_some_and(|found| has(found, value))),
        (Value::Array(a), Value::Array(e)) => a.len() == e.len() && a.iter().zip(e).all(|(found, value)| has(found, value)),
        _ => actual == expected,
    }
}

/// Asserts that the library's own parser reads the text as a time after 2020.
#[track_caller]
pub fn assert_time(text: Option<&str>) {
    let parse = queen_mq::streams::ops::parse_iso_ms;
    assert!(text.and_then(parse) > parse(LONG_AGO), "not a time: {text:?}");
}
