-- follows the functions
-- Subscribes the groups that only a seek has made. A group's id is the epoch of its first seek.
-- A first pop through the earlier functions would keep the mode `all`, and leave sought_from set.
insert into queen.consumer_groups_metadata (queue_id, consumer_group, subscription_mode,
                                            subscription_timestamp, conflation, epoch, sought_from)
select sought.queue_id, sought.consumer_group, 'all', 'epoch', null, sought.id,
       coalesce(sought.sought_at, now())
from queen.log_groups sought
where not exists (select from queen.consumer_groups_metadata known
                  where known.queue_id = sought.queue_id
                    and known.consumer_group = sought.consumer_group)
for key share skip locked -- a group that is being deleted stays deleted
on conflict do nothing;
