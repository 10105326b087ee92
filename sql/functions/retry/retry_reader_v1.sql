-- retry_reader_v1: the id of the only group that reads a retry partition; NULL for any other name.
create or replace function queen.retry_reader_v1(p_partition text)
returns bigint
language sql immutable
as $$
    select case when starts_with(p_partition, '__RETRY_') then substring(p_partition from '^__RETRY_([0-9]{1,18})__')::bigint end;
$$;
