-- label_lock_key_v1: the advisory lock that orders a tenant's new subscriptions to labels and its
-- newly labelled queues (README.md).
create or replace function queen.label_lock_key_v1(p_tenant text)
returns bigint
language sql immutable
as $$
    select hashtextextended('labels/' || p_tenant, 42);
$$;
