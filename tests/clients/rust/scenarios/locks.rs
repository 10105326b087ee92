//! Locks, semaphores and guarded transactions.
use crate::broker::*;
use queen_mq::{LockOperation, LockReason};
use serde_json::json;

#[tokio::test]
async fn a_lock_has_one_holder() -> Outcome {
    let queen = connect();
    let (mine, theirs) = (queen.lock("one", HOUR), queen.lock("one", HOUR));
    assert!(mine.acquire().await? && mine.renew().await? && !theirs.acquire().await?);
    assert_eq!(queen.locks().send(LockOperation::acquire("one", 60)).await?.reason, Some(LockReason::Held));

    let state = queen.locks().get("one").await?;
    let holder = &state.holders[0];
    assert_eq!((state.held(), holder.owner.as_deref(), holder.token), (true, Some(mine.owner()), mine.token()));
    for time in [&holder.since, &holder.expires_at, &holder.renewed_at] {
        assert_time(time.as_deref());
    }
    assert_eq!(queen.locks().send(LockOperation::acquire("one", 60).owner(mine.owner())).await?.already, Some(true));

    let token = mine.token();
    assert!(mine.renew().await? && mine.release().await? && theirs.acquire().await?);
    assert!(theirs.token() > token);
    assert_eq!(queen.locks().send(LockOperation::renew("one", token.unwrap(), 60)).await?.reason, Some(LockReason::Lost));
    Ok(())
}

#[tokio::test]
async fn a_semaphore_gives_out_each_slot_once() -> Outcome {
    let queen = connect();
    let [a, b, c] = [(); 3].map(|()| queen.semaphore("two", 2, HOUR));
    assert!(a.acquire().await? && b.acquire().await? && !c.acquire().await?);
    let freed = b.slot();
    assert_ne!(a.slot(), freed);
    assert!(b.release().await? && c.acquire().await?);
    assert_eq!(c.slot(), freed);
    Ok(())
}

#[tokio::test]
async fn a_guard_stops_the_transaction_of_a_former_holder() -> Outcome {
    let queen = connect();
    let lock = queen.lock("guard", HOUR);
    assert!(lock.acquire().await?);
    assert!(queen.transaction().guard(&lock).push("guarded", "held")?.commit().await?.success);
    assert!(queen.locks().send(LockOperation::release("guard", lock.token().unwrap())).await?.released());
    assert!(!queen.transaction().guard(&lock).push("guarded", "lost")?.commit().await?.success);
    assert!(lock.is_lost());
    assert_eq!(payloads(&queen.queue("guarded").batch(10).pop().await?), json!(["held"]));
    Ok(())
}
