// Reading queues that no keeper serves.
import { earlier, partitionsOf } from './partitions.mjs';
import { BODY_BEGIN, patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';

/* The keepers see no reader. Resolves to a function that ends this. */
export const stopCopying = (instance) => patchFunction(instance, 'readers_due_v1', BODY_BEGIN, () => 'begin return;');

/* Moves back the registration of the source's groups, and the last change of maintenance. */
export const ageReaders = (instance, source, interval) => instance.psql(`
    update queen.consumer_groups_metadata set ${earlier(interval, 'created_at')} where queue_id = (select id from queen.queues where name = ${literal(source)});
    update queen.system_state set ${earlier(interval, 'updated_at')} where key = 'maintenance_mode'`);

/* SQL that leases the source's first message, as a keeper does. */
const claim = (source, group, seconds) => `perform from queen.reader_claim_v1(
    queen.log_group_id_v1((select id from queen.queues where name = ${literal(source)}), ${literal(group)}), gen_random_uuid()::text, ${seconds}, 1, 1, 100000, 0)`;

/* Leaves the lease of a keeper that is frozen. */
export const freezeKeeper = (instance, source, group) => instance.psql(`do $$ begin ${claim(source, group, 3600)}; end $$`);

/* Leaves what keepers leave that died three times with a lease on the source's first message. */
export const crashKeepers = (instance, source, group) => instance.psql(`
    do $$ begin
        for attempt in 1 .. 3 loop
            ${claim(source, group, 10)};
            update queen.log_consumers set lease_expires_at = now() - interval '2 hours', lease_acquired_at = now() - interval '3 hours'
            where partition_id in ${partitionsOf(source)} and consumer_group = ${literal(group)};
            update queen.log_work set shelved_until = '-infinity' where partition_id in ${partitionsOf(source)} and shelved_until > now();
        end loop;
    end $$`);
