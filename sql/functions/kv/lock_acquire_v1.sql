-- lock_acquire_v1: takes a free permit of a lock, or finds the one that the owner already holds.
--
-- Parameters: p_owner  JSON text; 'null' matches no holder
--             p_now    from lock_owner_wait_v1
-- Returns:    slot and token, or the reason: held, or contended when others took the free permits
--             first
-- Algorithm:  an owner's own permit keeps its token and lasts for at least p_ttl from now, so a
--             client that repeats an acquire can count the lifetime from its last request.
-- Tables:     kv (read, insert, update)
-- Locks, in order: the permits that it tries, ascending by key
create or replace function queen.lock_acquire_v1(
    p_ns text,
    p_name text,
    p_owner text,
    p_limit int,
    p_ttl bigint,
    p_now timestamptz,
    out slot int,
    out token bigint,
    out already boolean,
    out reason text
)
language plpgsql
as $$
declare
    c_value constant text := '{"owner":' || p_owner || '}';
    v_taken int[];
    v_write record;
    v_place tid;
    v_fresh bigint;
begin
    select coalesce(array_agg(p.slot), '{}'),
           min(p.slot) filter (where p.owner = nullif(p_owner, 'null'))
    into v_taken, slot
    from queen.lock_permits_v1(p_ns, p_name, p_now) as p;
    already := slot is not null;
    if not already then
        if cardinality(v_taken) >= p_limit then
            reason := 'held';
            return;
        end if;
        for slot in
            select s
            from generate_series(0, p_limit - 1) as s
            where s <> all (v_taken)
            order by s::text collate "C"
        loop
            v_write := queen.kv_write_v1(
                jsonb_build_object(
                    'op', 'putIfAbsent',
                    'ns', p_ns,
                    'key', p_name || '#' || slot,
                    'ttlSeconds', p_ttl),
                c_value, p_now);
            if v_write.applied then
                token := v_write.version;
                return;
            end if;
        end loop;
    end if;
    if already then
        select k.ctid
        into v_place
        from queen.kv k
        where k.namespace = p_ns and k.key = p_name || '#' || slot
        order by k.generation desc
        limit 1
        for update;
        v_fresh := nextval('queen.kv_version_seq');
        update queen.kv k
        set expires_at = greatest(k.expires_at, p_now + make_interval(secs => p_ttl)),
            (generation, rewrites) = (
                select * from queen.kv_rewritten_v1(k.generation, k.rewrites, v_fresh)
            )
        where k.ctid = v_place and k.value = c_value
        returning k.version
        into token;
    end if;
    reason := case when token is null then 'contended' end;
end
$$;
