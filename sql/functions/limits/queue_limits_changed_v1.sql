-- queue_limits_changed_v1: the trigger that keeps capped_at and reopened_at of a queue.
--
-- Tables:     group_usage (read)
-- Locks:      none
create or replace function queen.queue_limits_changed_v1()
returns trigger
language plpgsql
as $$
begin
    if new.max_concurrency > 0 and coalesce(old.max_concurrency, 0) = 0 then
        -- Every count under an earlier cap is outdated, even if the clock was set back since.
        new.capped_at := greatest(
            clock_timestamp(),
            (
                select max(u.counted_at)
                from queen.group_usage u
                where u.queue_id = new.id
            ));
    end if;
    if (old.paused and new.paused is not true)
        or not old.paused_groups <@ coalesce(new.paused_groups, '{}')
        or (old.max_concurrency > 0
            and coalesce(new.max_concurrency, 0) not between 1 and old.max_concurrency)
        or (old.rate_limit is not null and new.rate_limit is distinct from old.rate_limit)
    then
        new.reopened_at := clock_timestamp();
    end if;
    return new;
end
$$;

create or replace trigger queue_limits_changed before update on queen.queues for each row
when ((old.paused, old.paused_groups, old.max_concurrency, old.rate_limit)
      is distinct from (new.paused, new.paused_groups, new.max_concurrency, new.rate_limit))
execute function queen.queue_limits_changed_v1();
