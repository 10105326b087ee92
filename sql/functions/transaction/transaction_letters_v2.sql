-- transaction_letters_v2: files the dead letters that the acks of one lease and cursor have left as
-- rows.
--
-- Parameters: p_place    of the cursor among the transaction's
--             p_letters  of job_dying_v1, where a job has a "place" of its own
-- Returns:    the letters whose snapshot was not given, for QT003. Unless there is none, nothing is
--             filed.
-- Tables, Locks: those of job_dead_letters_v1
create or replace function queen.transaction_letters_v2(
    p_place int,
    p_partition_id uuid,
    p_group text,
    p_worker text,
    p_letters jsonb,
    p_snapshots queen.letter_snapshot[]
)
returns jsonb
language plpgsql
as $$
declare
    v_found record;
begin
    with matched as materialized (
        select coalesce(l.place, p_place) as place, l.off, l.hash, n
        from jsonb_to_recordset(p_letters) as l (place int, off bigint, hash text)
        -- unnest would copy every payload
        full join generate_series(1, cardinality(p_snapshots)) as n
            on p_snapshots[n].place = coalesce(l.place, p_place)
            and p_snapshots[n].offset = l.off -- never a nested loop
        order by l.off
    )
    select jsonb_agg(jsonb_build_object('ack', m.place - 1, 'off', m.off, 'hash', m.hash))
               filter (where m.n is null) as missing,
           array_agg(m.off) as offsets,
           array_agg(p_snapshots[m.n].message_id) as ids,
           array_agg(p_snapshots[m.n].txn) as txns,
           array_agg(p_snapshots[m.n].payload) as payloads,
           array_agg(p_snapshots[m.n].error) as errors
    into v_found
    from matched m
    where m.off is not null;
    if v_found.missing is null then
        perform
        from queen.job_dead_letters_v1(
            p_partition_id, p_group, p_worker, v_found.offsets, v_found.ids, v_found.txns,
            v_found.payloads, v_found.errors);
    end if;
    return coalesce(v_found.missing, '[]');
end
$$;
