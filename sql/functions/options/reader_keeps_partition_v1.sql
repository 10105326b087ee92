-- reader_keeps_partition_v1: whether a copy goes to the partition of the same name as its message.
create or replace function queen.reader_keeps_partition_v1(p_reader queen.queues)
returns boolean
language sql immutable
as $$
    select coalesce(
        p_reader.reads_partition_by = 'same',
        queen.spread_in_effect_v1(p_reader.spread, p_reader.lease_scope) = 0
            or (p_reader.spread > 0) is true and p_reader.profile is distinct from 'jobs');
$$;
