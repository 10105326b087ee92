-- An upgrade notes that the broker has tenants, if one of them has a queue. The packages read the table's size.
begin;
select plan(3);

create function pg_temp.is_noted() returns boolean language plpgsql as $$
begin
    return pg_relation_size(to_regclass('queen.tenancy')) > 0;
end $$;

select queen.job_queue_create_v1(repeat('q', 512));
drop table queen.tenancy;
\ir ../../../sql/migrations/1070_tenancy.sql
select ok(not pg_temp.is_noted(), 'not for a queue of the default tenant');

select queen.job_queue_create_v1(queen.name_stored_v1(gen_random_uuid()::text, 'q'));
drop table queen.tenancy;
\ir ../../../sql/migrations/1070_tenancy.sql
select ok(pg_temp.is_noted(), 'for a queue of another tenant');
select lives_ok('select queen.tenancy_note_v1()', 'a host may repeat the note');

select * from finish();
rollback;
