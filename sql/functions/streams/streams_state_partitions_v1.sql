-- streams_state_partitions_v1: answers POST /streams/v1/state/partitions: a page of the partitions
-- where a query has state, in the order of their ids.
--
-- Parameters: p_after         the last id of the previous page, or the nil UUID
--             p_untouched_ms  only those whose newest state is this old; 0 = all
-- Tables:     stream_cycles, stream_state, log_catalog (read)
-- Locks:      none
create or replace function queen.streams_state_partitions_v1(
    p_query_id uuid, p_after uuid, p_untouched_ms bigint, p_limit int
)
returns text
language sql stable
as $$
    select format(
        '{"success":true,"partitions":[%s],"next":%s}',
        string_agg(
            format('{"partition_id":"%s","partition":%s}', x.id, to_json(x.name)), ',' order by x.n)
            filter (where x.n <= p_limit),
        case
            when count(*) > p_limit then to_json(min(x.id::text) filter (where x.n = p_limit))
            else 'null'
        end)
    from (
        select p.id,
               queen.partition_label_v1(p.name) as name,
               row_number() over (order by c.partition_id) as n
        from queen.stream_cycles c
        cross join lateral queen.log_catalog_v1(queen.scope_partition_v1(c.partition_id)) as p
        where c.query_id = p_query_id
          and c.partition_id > p_after
          and (
              select extract(epoch from clock_timestamp() - max(s.updated_at)) * 1000
              from queen.stream_state s
              where s.query_id = c.query_id and s.partition_id = c.partition_id
          ) >= p_untouched_ms
        order by c.partition_id
        limit p_limit + 1
    ) as x;
$$;
