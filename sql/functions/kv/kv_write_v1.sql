-- kv_write_v1: decides and does one put, putIfAbsent, delete, incr or check.
--
-- Parameters: p_op     the operation, checked by kv_check_v1
--             p_value  the JSON to store (put, putIfAbsent)
--             p_now    the call's instant: expiry is judged by it
-- Returns:    applied; value and version of the key: what was written or deleted, else what is there
--             (NULL and 0 for nothing; a refused incr without a number to add to has the value 0);
--             reason when not applied: exists, absent, version, limit, type, or
--             header if ifMatch or ifNoneMatch does not hold
-- Algorithm:  lock the row, decide, write. A missing row is inserted; whoever finds that another one
--             was faster decides again. A version is taken while the key is held, so that versions of a
--             key grow also across its deletion: after an insert, which takes the key and a version in
--             one step, a number that is no longer the sequence's last is replaced.
--             The delete of a permit or an often written key leaves a tombstone for a minute, because a look-up
--             that finds no row reads all old versions of the key. Other keys leave none: a page reads them all.
-- Tables:     kv (read, insert, update, delete)
-- Locks:      the key's row, or its unique index entry
create or replace function queen.kv_write_v1(p_op jsonb, p_value text, p_now timestamptz,
                                             out applied boolean, out value text, out version bigint,
                                             out reason text)
language plpgsql
as $$
#variable_conflict use_column
declare
    v_name text := p_op ->> 'op';
    v_ns text := p_op ->> 'ns';
    v_key text := p_op ->> 'key';
    v_expect bigint := case when v_name = 'putIfAbsent' then 0 else (p_op -> 'expect')::numeric end;
    v_expires timestamptz :=
        p_now + make_interval(secs => case when jsonb_typeof(p_op -> 'ttlSeconds') = 'number'
                                           then (p_op -> 'ttlSeconds')::float8 end);
    v_new text;
    v_number numeric;
    v_row record;
    v_place tid;
    v_there boolean;
    v_live boolean;
    v_moved boolean;
    v_version bigint;
    v_last bigint;
begin
    perform queen.kv_versions_keep_up_v1();
    loop
        select k.ctid as place, k.* into v_row from queen.kv k
        where k.namespace = v_ns and k.key = v_key
        order by k.generation desc limit 1 for update;
        v_there := found;
        v_live := v_there and queen.kv_is_live_v1(v_row.deleted, v_row.expires_at, p_now);

        reason := case
            when p_op ? 'ifMatch'
                 and not queen.kv_tags_match_v1(p_op -> 'ifMatch', case when v_live then v_row.version end) then 'header'
            when p_op ? 'ifNoneMatch'
                 and queen.kv_tags_match_v1(p_op -> 'ifNoneMatch', case when v_live then v_row.version end) then 'header'
            when v_expect = 0 and v_live then 'exists'
            when v_expect > 0 and not v_live then 'absent'
            when v_expect > 0 and v_row.version <> v_expect then 'version'
            when v_name = 'delete' and v_expect is null and not v_live then 'absent'
            when v_name = 'incr' and v_live and not queen.kv_is_number_v1(v_row.value) then 'type'
        end;
        v_new := p_value;
        if v_name = 'incr' and reason is null then
            v_number := (p_op -> 'delta')::numeric + case when v_live then v_row.value::numeric else 0 end;
            v_new := trim_scale(v_number)::text;
            if jsonb_typeof(p_op -> 'min') = 'number' and v_number < (p_op -> 'min')::numeric
               or jsonb_typeof(p_op -> 'max') = 'number' and v_number > (p_op -> 'max')::numeric then
                reason := 'limit';
            end if;
        end if;

        applied := reason is null;
        if applied and not v_there and v_name <> 'delete' then
            insert into queen.kv as k (namespace, key, value, version, expires_at, created_at, updated_at)
            values (v_ns, v_key, coalesce(v_new, 'null'),
                    case when v_name = 'check' then 0 else nextval('queen.kv_version_seq') end, v_expires, p_now, p_now)
            on conflict do nothing
            returning k.ctid, k.version into v_place, v_version;
            continue when not found;
            select exists (select from queen.kv_moved_v1(v_ns, v_key)), s.last_value into v_moved, v_last
            from queen.kv_version_seq s;
            -- After a check, other writers wait for this row's index entry until the commit, although it is deleted.
            if v_moved or v_name = 'check' then
                delete from queen.kv k where k.ctid = v_place;
                continue when v_moved;
            elsif v_version <> v_last then
                update queen.kv k set version = nextval('queen.kv_version_seq') where k.ctid = v_place
                returning k.version into v_version;
            end if;
        end if;

        if not applied or v_name in ('delete', 'check') then
            perform queen.await_standby_v1();
            value := case when v_live then v_row.value end;
            if reason = 'type' or reason = 'limit' and not v_live then
                value := '0';
            end if;
            version := case when v_live then v_row.version else 0 end;
            if not (applied and v_live and v_name = 'delete') then
                return;
            elsif v_row.generation = queen.kv_first_generation_v1() and split_part(split_part(v_ns, '/', -1), '.', 1) <> 'queen-locks' then
                delete from queen.kv k where k.ctid = v_row.place;
                return;
            end if;
            v_new := 'null';
            v_expires := clock_timestamp() + interval '1 minute';
        end if;

        if v_there then
            v_version := nextval('queen.kv_version_seq');
            update queen.kv k
            set (generation, rewrites) = (select * from queen.kv_rewritten_v1(k.generation, k.rewrites, v_version)),
                value = v_new,
                version = v_version,
                deleted = v_name = 'delete',
                expires_at = case when v_name = 'incr' and v_live then k.expires_at else v_expires end,
                created_at = case when v_live then k.created_at else p_now end,
                updated_at = p_now
            where k.ctid = v_row.place;
        end if;
        if v_name <> 'delete' then
            value := v_new;
            version := v_version;
        end if;
        return;
    end loop;
end
$$;
