-- group_usage_is_complete_v1: whether a row of group_usage names every partition that its group has
-- leased. Never NULL.
--
-- Claims record their partitions only under maxConcurrency. Those that were under way when it was
-- set get two seconds to commit.
create or replace function queen.group_usage_is_complete_v1(
    p_queue queen.queues, p_usage queen.group_usage
)
returns boolean
language sql stable
as $$
    select (p_usage.counted_at
                > coalesce(p_queue.capped_at + interval '2 seconds', '-infinity')) is true;
$$;
