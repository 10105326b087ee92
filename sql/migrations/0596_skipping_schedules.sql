-- schema.sql describes this.
create index schedules_skipping on queen.schedules (last_tick_at) where skipped_at > last_tick_at and not paused;
