-- suspect_cursor_admit_v1: whether a claim may go on with a cursor that has expiries on record. If
-- its head has used up its deliveries, this stores the verdict of suspect_judge_v1.
--
-- Parameters: p_budget  messages that the claim asks for
-- Returns:    false if the cursor is held, waits for a turn, or cannot be judged now
-- Algorithm:  the expired lease stays on the cursor, and log_pop_serve_v1 counts it. A second call
--             gives the same answer.
-- Tables:     queues, log_partitions, log_segments (read), log_consumers (update), those of
--             suspect_judge_v1
-- Locks, in order: log_consumers FOR UPDATE SKIP LOCKED, that of suspect_judge_v1: never waits.
create or replace function queen.suspect_cursor_admit_v1(
    p_partition_id uuid, p_group text, p_budget int, p_now timestamptz
)
returns boolean
language plpgsql
as $$
declare
    v_cursor queen.log_consumers;
    v_queue queen.queues;
    v_head bigint;
    v_next queen.lease_expiries;
    v_judged record;
begin
    -- 1. Lock the cursor. One whose head is being filed has had its verdict.
    select consumer.*
    into v_cursor
    from queen.log_consumers consumer, queen.claim_hold_v1(consumer, p_now) as hold
    where consumer.ctid = (
              select newest.place from queen.log_cursor_row_v1(p_partition_id, p_group) as newest
          )
      and hold.reason is null
    for update of consumer skip locked;
    if not found then
        return false;
    elsif (v_cursor.expiries).exhausted and (v_cursor.expiries).head > v_cursor.committed then
        return true;
    end if;

    -- 2. Count its expiries as the claim will.
    select queues.* into v_queue from queen.log_queue_of_v1(p_partition_id) as queues;
    select greatest(v_cursor.committed + 1, segment.base_offset)
    into v_head
    from queen.log_partition_v1(p_partition_id) as part,
         queen.log_head_v1(part.id, greatest(v_cursor.committed + 1, part.log_start)) as segment;
    v_next := queen.lease_expiries_v1(
        v_cursor.expiries, coalesce(queen.delivery_limit_v1(v_queue, p_group), 0), v_head,
        v_cursor.attempt_offset, v_cursor.batch_end,
        case when (v_cursor.sizing).alone_upto is null then p_budget else 1 end);
    if v_next.exhausted is not true and (v_next.reprieve).deadline is null then
        return true;
    end if;

    -- 3. Judge the head.
    v_judged := queen.suspect_judge_v1(
        v_queue, p_group, p_partition_id, null, v_next.alone, v_cursor.lease_acquired_at,
        v_cursor.lease_expires_at - greatest(v_cursor.lease_acquired_at, v_cursor.renewed_at),
        v_next.reprieve, p_now);
    if v_judged.verdict in ('deliver', 'wait') then
        update queen.log_consumers consumer
        set expiries.reprieve = v_judged.reprieve, shelved = queen.log_unshelve_v1(row(consumer.*))
        where consumer.partition_id = p_partition_id
          and consumer.consumer_group = p_group
          and consumer.generation = v_cursor.generation;
    end if;
    return (v_judged.verdict <> 'wait') is true;
end
$$;
