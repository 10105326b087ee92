-- follows the functions
-- A cancel used to choose an absent group if the queue had no other. That ends the group's absence,
-- as a cancel that names it does now. Otherwise its cancelled jobs would show as ready.
update queen.consumer_groups_metadata subscription
set by_labels = null, sought_from = null
from queen.log_groups member
where (subscription.by_labels or subscription.sought_from is not null)
  and member.queue_id = subscription.queue_id
  and member.consumer_group = subscription.consumer_group
  and not exists (select from queen.log_groups other
                  where other.queue_id = member.queue_id and other.id <> member.id)
  and exists (select from queen.log_jobs job
              where job.group_id = member.id
                and (subscription.by_labels -- else it counts already, unless the partition is newer
                     or member.sought_at < (select min(part.created_at) from queen.log_partitions part
                                            where part.id = job.partition_id))
                and not exists (select from queen.log_jobs inherited
                                where inherited.group_id = 0
                                  and inherited.partition_id = job.partition_id
                                  and inherited."offset" = job."offset"));
