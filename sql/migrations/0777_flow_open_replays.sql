-- Apart from the column, so that flows go on while the table is scanned.
update queen.flow_jobs set replays = jsonb_build_object(replayed_for, replayed_at)
where state = 'open' and replayed_at is not null;
