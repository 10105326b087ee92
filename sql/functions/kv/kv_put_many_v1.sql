-- kv_put_many_v1: many unconditional puts in one statement, with the effect of kv_write_v1 on each.
--
-- Parameters: p_ops, p_values, p_now  as of kv_apply_v1, checked by kv_check_v1
--             p_in_transaction        as of kv_apply_v1
--             p_prefix                the tenant's prefix of namespaces
-- Returns:    as kv_apply_v1
-- Raises:     QK001 if a key changed its generation meanwhile, and so got a second row. The caller
--             must roll back.
-- Algorithm:  a new key takes its version just before it is held. If anybody else took a version
--             meanwhile, all are taken again, so that the versions of a key also grow across its
--             deletion.
-- Tables:     kv (insert, update)
-- Locks, in order: the keys, ascending by (namespace, key) bytes
create or replace function queen.kv_put_many_v1(
    p_ops jsonb, p_values text[], p_now timestamptz, p_prefix text,
    p_in_transaction boolean default false
)
returns text[]
language plpgsql
set enable_sort = off
as $$
declare
    v_before constant bigint := nextval('queen.kv_version_seq');
    v_taken bigint;
    v_inserted tid[];
    v_versions bigint[]; -- in key order
begin
    with written as (
        insert into queen.kv as k (
            namespace, key, value, version, expires_at, created_at, updated_at, generation)
        select p_prefix || (e.op ->> 'ns'), e.op ->> 'key', p_values[e.ord],
               nextval('queen.kv_version_seq'),
               p_now + make_interval(secs => (e.op ->> 'ttlSeconds')::float8),
               p_now, p_now,
               coalesce(
                   (
                       select r.generation
                       from queen.kv_row_v1(p_prefix || (e.op ->> 'ns'), e.op ->> 'key') as r
                   ),
                   queen.kv_first_generation_v1())
        from jsonb_array_elements(p_ops) with ordinality as e (op, ord)
        order by (e.op ->> 'ns') collate "C", (e.op ->> 'key') collate "C"
        on conflict (namespace, key, generation)
        do update
        set (generation, rewrites) = (
                select * from queen.kv_rewritten_v1(k.generation, k.rewrites, excluded.version)
            ),
            version = nextval('queen.kv_version_seq'),
            value = excluded.value,
            expires_at = excluded.expires_at,
            deleted = false,
            updated_at = p_now,
            created_at = case
                when queen.kv_is_live_v1(k.deleted, k.expires_at, p_now) then k.created_at
                else p_now
            end
        returning k.ctid as place, k.namespace, k.key, k.version, k.xmax = 0 as inserted
    )
    select array_agg(w.version order by w.namespace, w.key),
           sum(case when w.inserted then 1 else 2 end),
           array_agg(w.place) filter (where w.inserted)
    into v_versions, v_taken, v_inserted
    from written w;

    if exists (
            select
            from queen.kv k
            cross join lateral queen.kv_moved_v1(k.namespace, k.key)
            where k.ctid = any (v_inserted)
        )
    then
        raise exception 'a key changed its generation' using errcode = 'QK001';
    end if;

    if (select s.last_value from queen.kv_version_seq s) <> v_before + v_taken then
        with written as (
            update queen.kv k
            set version = nextval('queen.kv_version_seq')
            from jsonb_array_elements(p_ops) as e (op)
            cross join lateral queen.kv_row_v1(p_prefix || (e.op ->> 'ns'), e.op ->> 'key') as held
            where k.ctid = held.place
            returning k.namespace, k.key, k.version
        )
        select array_agg(w.version order by w.namespace, w.key)
        into v_versions
        from written w;
    end if;

    return array(
        select '{"op":"put","applied":true,"key":' || (e.op -> 'key')::text || ',"value":'
            || p_values[e.ord] || ',"version":'
            || v_versions[row_number()
                over (order by (e.op ->> 'ns') collate "C", (e.op ->> 'key') collate "C")]::text
            || queen.kv_expiry_text_v1(e.op, p_now, p_in_transaction) || '}'
        from jsonb_array_elements(p_ops) with ordinality as e (op, ord)
        order by e.ord
    );
end
$$;
