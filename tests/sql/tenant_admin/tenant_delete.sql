-- Deleting a tenant removes its messages that wait in the outbox, and nobody else's.
begin;
\ir ../helpers.psql
select no_plan();

\set gone 11111111-1111-4111-8111-111111111111
\set other 22222222-2222-4222-8222-222222222222
select queen.push_as(:'gone', 'q', null, '1'::text, 'gone'), queen.push_as(:'other', 'q', null, '1'::text, 'other'),
       queen.push('q', null, '1'::text, 'default'), queen.push(:'gone' || '/q', null, '1'::text, 'similar name') \g /dev/null
select is(array(select (queen.tenant_delete_step_v2(:'gone')).deleted > 0 from generate_series(1, 2)), '{t,f}', 'one step empties its outbox');
select is(array(select o.transaction_id from queen.outbox o order by o.id), '{other,default,similar name}',
          'the messages of other tenants stay in the outbox');

select * from finish();
rollback;
