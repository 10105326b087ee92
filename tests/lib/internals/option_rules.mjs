// The database's definition of the queue options.
import { literal } from './sql.mjs';

/* Those of the form that any queue can have, by the option's name. */
export const optionRules = async (instance) => JSON.parse(await instance.psql(`select json_object_agg(o.option, o) from (
    select option, type, low, high, choices, fields, default_value as "defaultValue", unset_value as "unsetValue", is_unused as "isUnused"
    from queen.queue_options_v1() where type <> 'object' and section <> 'Reading') o`));

/* The pause before a retry, in a queue that has no other options than these. */
export async function retryPauseMs(instance, { retryDelay, retryBackoff }, retry) {
    const row = JSON.stringify({ retry_delay: retryDelay, retry_backoff: retryBackoff });
    return Number(await instance.psql(`select 1000 * extract(epoch from queen.retry_pause_v1(jsonb_populate_record(null::queen.queues, ${literal(row)}),
        null, 'failed', ${retry - 1}, null, false))`));
}

/* The list of options that a host with these settings gets. */
export const optionsOfHost = async (instance, { retryScope, maxDeliveries }) => JSON.parse(await instance.psql(`select queen.queue_options_list_v1()
    from set_config('queen.retry_scope', '${retryScope}', true) a, set_config('queen.max_deliveries', '${maxDeliveries}', true) b`)).options;
