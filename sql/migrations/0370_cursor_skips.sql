-- The offsets that seeks and clears have moved a cursor over; see cursor_skips_v1. NULL = none.
alter table queen.log_consumers add column skips int8multirange;
