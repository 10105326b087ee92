-- suspect_cursors_admit_v1: p_partition_ids, with NULL for each that suspect_cursor_admit_v1 holds
-- back.
--
-- Parameters: as of log_pop_serve_v1
-- Tables:     log_consumers (read), those of suspect_cursor_admit_v1
-- Locks:      those of suspect_cursor_admit_v1
create or replace function queen.suspect_cursors_admit_v1(
    p_claims int[],
    p_partition_ids uuid[],
    p_groups text[],
    p_budgets int[],
    p_auto_ack boolean[],
    p_now timestamptz
)
returns uuid[]
language plpgsql
as $$
declare
    v_rank int;
begin
    for v_rank in
        select request.rank
        from unnest(p_claims, p_partition_ids, p_groups)
            with ordinality as request (claim, id, name, rank)
        cross join lateral queen.log_cursor_v1(request.id, request.name) as consumer
        where (consumer.expiries).head is not null and not p_auto_ack[request.claim]
        order by request.rank
    loop
        if not queen.suspect_cursor_admit_v1(
            p_partition_ids[v_rank], p_groups[v_rank], p_budgets[p_claims[v_rank]], p_now)
        then
            p_partition_ids[v_rank] := null;
        end if;
    end loop;
    return p_partition_ids;
end
$$;
