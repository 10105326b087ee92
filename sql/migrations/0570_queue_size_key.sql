-- schema.sql describes this.
alter table queen.queue_sizes drop constraint queue_sizes_pkey, add primary key (queue_id, counted_at);
