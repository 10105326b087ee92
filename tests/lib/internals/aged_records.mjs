// Dead letters and traces of a chosen age, which belong to no queue.

/* Adds one of both for each age in days. */
export function addAgedRecords(instance, ages) {
    const rest = `days, now() - days * interval '1 day' from unnest(array[${ages}]) as days`;
    return instance.psql(`insert into queen.log_dlq (partition_id, consumer_group, "offset", error, failed_at)
        select gen_random_uuid(), 'aged', 0, ${rest};
        insert into queen.message_traces (id, partition_id, transaction_id, consumer_group, event_type, data, created_at)
        select gen_random_uuid(), gen_random_uuid(), 't', 'aged', 'info', ${rest}`);
}

/* The ages of those that are left, as {deadLetters, traces}. */
export const agedRecords = async (instance) => JSON.parse(await instance.psql(`select json_build_object(
    'deadLetters', array(select error::int from queen.log_dlq where consumer_group = 'aged' order by 1),
    'traces', array(select data::int from queen.message_traces where consumer_group = 'aged' order by 1))`));
