-- batch_seconds_v1: how long a batch of several partitions should keep its consumer busy, under a
-- lease of p_seconds.
--
-- The last partition of the batch waits so long, even if another consumer is free.
create or replace function queen.batch_seconds_v1(p_seconds int)
returns numeric
language sql immutable
as $$
    select least(p_seconds / 4.0, 1);
$$;
