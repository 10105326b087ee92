-- queue_limits_changed_v1: the trigger that keeps capped_at and reopened_at of a queue.
--
-- Algorithm:  its groups share both times. So a new cap of one group makes the others count their
--             leases again, which changes no count.
-- Tables:     group_usage (read)
-- Locks:      none
create or replace function queen.queue_limits_changed_v1()
returns trigger
language plpgsql
as $$
declare
    v_is_capped boolean;
    v_is_lifted boolean;
begin
    select bool_or(later.max_concurrency > 0 and coalesce(earlier.max_concurrency, 0) = 0),
           bool_or(
               earlier.max_concurrency > 0
               and coalesce(later.max_concurrency, 0) not between 1 and earlier.max_concurrency
               or earlier.rate_limit is not null
               and later.rate_limit is distinct from earlier.rate_limit)
    into v_is_capped, v_is_lifted
    from (
        select null -- the groups without options
        union
        select jsonb_object_keys(old.group_overrides)
        union
        select jsonb_object_keys(new.group_overrides)
    ) as groups (name)
    cross join lateral queen.options_in_force_v1(old, groups.name) as earlier
    cross join lateral queen.options_in_force_v1(new, groups.name) as later;
    if v_is_capped then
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
        or v_is_lifted
    then
        new.reopened_at := clock_timestamp();
    end if;
    return new;
end
$$;

create or replace trigger queue_limits_changed before update on queen.queues for each row
when ((old.paused, old.paused_groups, old.max_concurrency, old.rate_limit, old.group_overrides)
      is distinct from
          (new.paused, new.paused_groups, new.max_concurrency, new.rate_limit, new.group_overrides))
execute function queen.queue_limits_changed_v1();
