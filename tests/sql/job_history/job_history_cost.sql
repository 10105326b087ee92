-- What the history costs an ack of many jobs.
\ir ../helpers.psql
select no_plan();

create table public.inserts (n int);
create function public.count_insert() returns trigger language plpgsql as $$ begin insert into public.inserts values (1); return null; end $$;
create trigger count_insert after insert on queen.job_attempts for each statement execute function public.count_insert();

-- Acks a new lease of so many jobs. Returns what that has added: entries, insert statements, and numbers of the sequence.
create function pg_temp.ack(p_count int, p_status text, p_result bytea, out entries bigint, out statements bigint, out numbers bigint)
language plpgsql as $$
declare
    c_name constant text := gen_random_uuid();
    c_number constant bigint := nextval('queen.job_attempts_seq');
begin
    perform pg_temp.configure(c_name, '{"profile": "jobs"}');
    perform pg_temp.push(c_name, queen.job_partition_name_v1(), array(select n::text from generate_series(1, p_count) as n));
    perform from queen.log_pop_multi_v1(array[c_name], array[null::text], '{g}', array[p_count], array[p_count], '{600}', array[c_name],
                                        '{f}', '{all}', '{""}');
    delete from public.inserts;
    perform from (select array_agg(j."offset") as offsets, array_agg(j.hash) as hashes from queen.jobs_leased_v1(c_name) as j) as l,
                 queen.job_ack_v1(pg_temp.pid(c_name, queen.job_partition_name_v1()), 'g', c_name, l.offsets, l.hashes,
                                  array_fill(p_status, array[p_count]), null, null, array_fill(p_result, array[p_count]));
    entries := (select count(*) from queen.job_attempts a where a.seq > c_number);
    statements := (select count(*) from public.inserts);
    numbers := nextval('queen.job_attempts_seq') - c_number - 1;
end $$;

select is(array[a.entries, a.statements], array[n, 1]::bigint[], format('one statement records %s %s', n, k.what))
from unnest('{2,100}'::int[]) as n,
     (values ('failures', 'failed', null::bytea), ('postponements', 'retry', null), ('results', 'completed', '1'), ('completions', 'completed', null))
         as k (what, status, result),
     pg_temp.ack(n, k.status, k.result) as a;

select is((pg_temp.ack(100, 'completed', null)).numbers, 1::bigint, 'completions share one number of the sequence');

select * from finish();
