-- kv_put_many_v1: many unconditional puts in one statement, with the effect of kv_write_v1 on each.
--
-- Parameters: p_ops, p_values, p_now  as of kv_apply_v1, checked by kv_check_v1
--             p_prefix                the tenant's prefix of namespaces
-- Returns:    as kv_apply_v1
-- Algorithm:  a new key takes its version just before it is held. If anybody else took a version meanwhile,
--             all are taken again, so that the versions of a key also grow across its deletion.
-- Tables:     kv (insert, update)
-- Locks, in order: the keys, ascending by (namespace, key) bytes
create or replace function queen.kv_put_many_v1(p_ops jsonb, p_values text[], p_now timestamptz, p_prefix text)
returns text[]
language plpgsql
set enable_seqscan = off
set enable_hashjoin = off
set enable_mergejoin = off
set plan_cache_mode = force_generic_plan
set jit = off
as $$
declare
    v_before constant bigint := nextval('queen.kv_version_seq');
    v_taken bigint;
    v_versions bigint[];    -- in key order
begin
    with written as (
        insert into queen.kv as k (namespace, key, value, version, expires_at, created_at, updated_at)
        select p_prefix || (e.op ->> 'ns'), e.op ->> 'key', p_values[e.ord], nextval('queen.kv_version_seq'),
               p_now + make_interval(secs => (e.op ->> 'ttlSeconds')::float8), p_now, p_now
        from jsonb_array_elements(p_ops) with ordinality as e (op, ord)
        order by (e.op ->> 'ns') collate "C", (e.op ->> 'key') collate "C"
        on conflict (namespace, key) do update
        set value = excluded.value, version = nextval('queen.kv_version_seq'), expires_at = excluded.expires_at,
            created_at = case when k.expires_at <= p_now then p_now else k.created_at end, updated_at = p_now
        returning k.namespace, k.key, k.version, k.xmax = 0 as inserted
    )
    select array_agg(w.version order by w.namespace, w.key), sum(case when w.inserted then 1 else 2 end)
    into v_versions, v_taken
    from written w;

    if (select s.last_value from queen.kv_version_seq s) <> v_before + v_taken then
        with written as (
            update queen.kv k set version = nextval('queen.kv_version_seq')
            from jsonb_array_elements(p_ops) as e (op)
            cross join lateral (select x.ctid as place from queen.kv x
                                where x.namespace = p_prefix || (e.op ->> 'ns') and x.key = e.op ->> 'key'
                                limit 1) as held
            where k.ctid = held.place
            returning k.namespace, k.key, k.version
        )
        select array_agg(w.version order by w.namespace, w.key) into v_versions from written w;
    end if;

    return array(
        select '{"op":"put","applied":true,"key":' || (e.op -> 'key')::text || ',"value":' || p_values[e.ord]
               || ',"version":'
               || v_versions[row_number() over (order by (e.op ->> 'ns') collate "C", (e.op ->> 'key') collate "C")]::text
               || '}'
        from jsonb_array_elements(p_ops) with ordinality as e (op, ord)
        order by e.ord);
end
$$;
