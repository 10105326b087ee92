-- The names of holders are bounded, belong to a tenant, and never stand for another consumer.
\ir ../helpers.psql
select no_plan();

create function pg_temp.add(p_tag text, p_name text, p_tenant text default null)
returns void language sql as $$
    select queen.lease_holders_add_v1(
        array[coalesce(p_tenant, queen.tenant_default_v1())::uuid], array[p_tag], array[p_name]);
$$;

create function pg_temp.lease(p_tag text) returns text language sql as $$
    select format('000000%s-%s-7%s-8000-000000000000', left(p_tag, 2), substr(p_tag, 3, 4),
                  right(p_tag, 3));
$$;

create function pg_temp.holder(p_tag text) returns text language sql as $$
    select queen.lease_holder_v1(pg_temp.lease(p_tag));
$$;

\set other '\'11111111-1111-1111-1111-111111111111\''
select pg_temp.add('abcdef012', 'one'), pg_temp.add('abcdef012', 'foreign', :other) \g /dev/null
select is(pg_temp.holder('abcdef012'), 'one', 'another tenant has tags of its own');
select pg_temp.add('abcdef012', 'two'), pg_temp.add('abcdef012', 'one') \g /dev/null
select is(pg_temp.holder('abcdef012'), null, 'a tag of two names names nobody');

select pg_temp.add('aaaaaaaaa', 'busy'), pg_temp.add('bbbbbbbbb', 'gone') \g /dev/null
update queen.lease_holders set seen_at = now() - interval '1 day';
select pg_temp.push('q', 'p', '{a}') \g /dev/null
select pg_temp.pop('q', pg_temp.lease('aaaaaaaaa')) \g /dev/null
select count(pg_temp.add(lpad(n::text, 9, '0'), 'new')) from generate_series(1, 10000) as n
\g /dev/null
select queen.lease_holders_trim_v1() \g /dev/null
select is(array[pg_temp.holder('aaaaaaaaa'), pg_temp.holder('bbbbbbbbb')], '{busy,NULL}',
          'an old name stays only for a live lease');
select is(array(select count(*) from queen.lease_holders group by tenant order by tenant),
          '{10001,1}', 'each tenant keeps its newest names');

select queen.tenant_delete_step_v2(:other) \g /dev/null
select is((select count(*) from queen.lease_holders where tenant = :other), 0::bigint,
          'they are deleted with their tenant');

select finish();
