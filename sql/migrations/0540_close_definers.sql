-- Closes the security definer functions that earlier releases left open to PUBLIC. 0.6.0 left push_unique and
-- push_unique_as open wherever the schema had default privileges, as after queenctl grant.
--
-- PUBLIC's default entry comes first in a list of privileges. A later one is an operator's grant, and stays.
do $$
declare
    c_push constant text := 'text, text, anycompatible, text, float8, timestamptz';
    -- A role that was set up without queenctl grant has called the broker's functions as PUBLIC.
    c_brokers constant oid[] := array(
        select a.grantee from pg_class c, aclexplode(c.relacl) as a
        where c.oid = 'queen.log_segments'::regclass and a.privilege_type = 'INSERT'
        union select member from pg_auth_members where roleid = 'pg_write_all_data'::regrole);
    v record;
    v_keepers oid[];
    v_roles text;
begin
    for v in
        select p.oid::regprocedure as signature, p.proname as name, p.proowner as owner, p.proacl as acl, to_regprocedure(f.sibling) as sibling
        from (values ('queen.push_unique(' || c_push || ')', 'queen.push(' || c_push || ')'),
                     ('queen.push_unique_as(uuid, ' || c_push || ')', 'queen.push_as(uuid, ' || c_push || ')'),
                     ('queen.safe_time_mark_raise_v1()', null),
                     ('queen.sequences_repair_v1()', null)) as f (signature, sibling)
        join pg_proc p on p.oid = to_regprocedure(f.signature)
        where p.proacl is null or starts_with(p.proacl[1]::text, '=')
        order by p.proname
    loop
        v_keepers := case when v.sibling is null then c_brokers else array(
            select a.grantee from pg_proc p, aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) as a where p.oid = v.sibling) end;
        continue when 0 = any (v_keepers); -- PUBLIC

        select string_agg(quote_ident(r.rolname), ', ' order by r.rolname) into v_roles from pg_roles r
        where r.oid = any (v_keepers) and r.oid <> v.owner and r.oid not in (select grantee from aclexplode(v.acl));
        execute format('revoke execute on function %s from public', v.signature);
        if v_roles is not null then
            execute format('grant execute on function %s to %s', v.signature, v_roles);
        end if;
        raise warning 'revoked the right of PUBLIC to call queen.%. For a role that needs it, run: %',
            v.name || coalesce(', and granted it to ' || v_roles, ''),
            case when v.sibling is null then 'queenctl grant ROLE' else format('grant execute on function queen.%s to ROLE', v.name) end;
    end loop;
end
$$;
