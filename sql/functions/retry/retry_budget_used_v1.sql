-- retry_budget_used_v1: the retries that count against the failing message at p_offset, under the
-- group's retryScope.
create or replace function queen.retry_budget_used_v1(
    p_queue queen.queues, p_cursor queen.log_consumers, p_offset bigint
)
returns int
language sql stable
as $$
    select case
        when coalesce(
                (queen.options_in_force_v1(p_queue, p_cursor.consumer_group)).retry_scope,
                queen.host_default_v1('retry_scope')) = 'message'
            and p_cursor.failed_offset is distinct from p_offset
            then 0
        else p_cursor.batch_retry_count
    end;
$$;
