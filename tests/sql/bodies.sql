-- PostgreSQL accepts the body of every function, which queenctl migrate does not check.
-- It resolves the names and types in an SQL body, but checks only the syntax and the variables of PL/pgSQL.
begin;
select plan(2);

create function pg_temp.refused() returns table (name text, error text) language plpgsql
set check_function_bodies = on as $$
declare
    v_function oid;
    v_validator regproc;
begin
    for name, v_function, v_validator in
        select p.proname, p.oid, l.lanvalidator from pg_proc p join pg_language l on l.oid = p.prolang
        where p.pronamespace = 'queen'::regnamespace order by p.proname
    loop
        begin
            execute format('select %s($1)', v_validator) using v_function;
        exception when others then
            error := sqlerrm;
            return next;
        end;
    end loop;
end $$;

select is_empty('select * from pg_temp.refused()', 'every body compiles');

set local check_function_bodies = off;
create function queen.broken_plpgsql() returns int language plpgsql as $$ begin return length('a' 'b'); end $$;
create function queen.broken_sql() returns int language sql as 'select missing from queen.queues';
select results_eq($$select name from pg_temp.refused() where starts_with(name, 'broken_')$$, array['broken_plpgsql', 'broken_sql'],
    'a broken body is found in either language');

select * from finish();
rollback;
