-- A publication of all tables forbids updates and deletes in a table without a replica identity.
begin;
select plan(1);

select is_empty($$
    select c.relname from pg_class c
    where c.relnamespace = 'queen'::regnamespace and c.relkind = 'r' and c.relreplident <> 'f'
      and not exists (select from pg_index i where i.indrelid = c.oid and i.indimmediate
                      and (i.indisreplident or i.indisprimary and c.relreplident = 'd'))
$$, 'every table has a replica identity');

select * from finish();
rollback;
