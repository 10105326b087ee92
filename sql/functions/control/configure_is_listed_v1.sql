-- configure_is_listed_v1: whether workers must learn of a change of options before its caller gets
-- an answer.
--
-- Parameters: p_is_new  the queue did not exist, so workers have assumed spread_default_v1
-- Algorithm:  a worker that still knows a removed maxSize does no harm, because the database
--             decides.
-- Tables:     none
-- Locks:      none
create or replace function queen.configure_is_listed_v1(
    p_old queen.queues, p_new queen.queues, p_is_new boolean
)
returns boolean
language sql stable
as $$
    select queen.spread_in_effect_v1(p_new.spread, p_new.lease_scope)
        <> case
            when p_is_new then queen.spread_default_v1()
            else queen.spread_in_effect_v1(p_old.spread, p_old.lease_scope)
        end
    or (p_new.max_size > 0 and p_new.max_size <> p_old.max_size)
    or queen.queue_byte_limit_v1(p_new) <> queen.queue_byte_limit_v1(p_old)
    or p_new.encryption_enabled <> p_old.encryption_enabled;
$$;
