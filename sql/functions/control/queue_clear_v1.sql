-- queue_clear_v1: queue_clear_v2 in one transaction, for hosts of 0.1.0 and 0.2.0.
create or replace function queen.queue_clear_v1(p_queue text, p_partition text)
returns bigint
language sql
as $$
    select cleared from queen.queue_clear_v2(p_queue, p_partition, '', null);
$$;
