-- The old queen.push and queen.push_as that migration 0448 kept for a user's objects now call the new ones with the
-- caller's rights. So the grants on those two decide who may push.
do $migration$
begin
    if to_regprocedure('queen.push_without_delay(text, text, anycompatible, text)') is not null then
        create or replace function queen.push_without_delay(queue text, partition text, payload anycompatible,
                                                            transaction_id text default null)
        returns uuid language plpgsql security invoker set search_path = pg_catalog, pg_temp
        as $$ begin return queen.push(queue, partition, payload, transaction_id); end $$;
        grant execute on function queen.push_without_delay(text, text, anycompatible, text) to public;
    end if;
    if to_regprocedure('queen.push_as_without_delay(uuid, text, text, anycompatible, text)') is not null then
        create or replace function queen.push_as_without_delay(tenant uuid, queue text, partition text, payload anycompatible,
                                                               transaction_id text default null)
        returns uuid language plpgsql security invoker set search_path = pg_catalog, pg_temp
        as $$ begin return queen.push_as(tenant, queue, partition, payload, transaction_id); end $$;
        grant execute on function queen.push_as_without_delay(uuid, text, text, anycompatible, text) to public;
    end if;
end
$migration$;
