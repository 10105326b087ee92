-- log_unreadable_v1: log_unreadable_v2 for hosts of 0.1.0 and 0.2.0. Returns whether the lease was released.
create or replace function queen.log_unreadable_v1(p_partition_id uuid, p_group text, p_worker text,
                                                   p_from bigint[], p_to bigint[], p_whole boolean)
returns boolean
language sql
as $$
    select released from queen.log_unreadable_v2(p_partition_id, p_group, p_worker, p_from, p_to, p_whole,
                                                 'the message cannot be read');
$$;
