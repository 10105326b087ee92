-- Lets partitions/changed find the writes that follow a step back of the clock (sql/README.md, "Changed partitions").

-- The safe time mark, in microseconds since 1970. Every safeTime of an earlier release lies before this migration.
create sequence queen.safe_time_mark;
do $$ begin perform setval('queen.safe_time_mark', (extract(epoch from clock_timestamp()) * 1000000)::bigint); end $$;

-- Writes were stamped from fell_to on, after the clock had shown reached. Without a key, no push waits for another's row.
create table queen.clock_steps (
    reached timestamptz not null,
    fell_to timestamptz not null
);
alter table queen.clock_steps replica identity full;
