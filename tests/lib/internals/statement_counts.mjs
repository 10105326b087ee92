// What the data plane asks of PostgreSQL, from pg_stat_statements.

export const KINDS = {
    pushes: /log_(allocate|push_lease)_v/,
    slowPushes: /log_push_multi_v/,
    claims: /log_pop_(one|batch|serve)_v/, // of partitions that the ready board names
    searches: /log_pop_(multi|list|discover)_v/, // a claim of jobs is one of these
    labels: /pop_labelled_queues_v/,
    looks: /log_pop_ready_v/,
    acks: /log_ack_|job_(complete|ack)_v|log_transaction_/,
};

/* For startPostgres(). */
export const COUNTING = {
    shared_preload_libraries: 'pg_stat_statements,auto_explain',
    autovacuum: 'off',
    max_connections: 200,
    // For load_counts.mjs, which turns the logging on.
    log_line_prefix: '<%Q %a> ',
    'auto_explain.log_analyze': 'on',
    'auto_explain.log_timing': 'off',
    'auto_explain.log_nested_statements': 'on',
    'auto_explain.log_format': 'json',
};

export const startCounting = (server) => server.psql('create extension pg_stat_statements');

/* Resolves to the statements of each kind that ran during work(), and the buffers that they used. */
export async function countStatements(server, work) {
    await server.psql('select pg_stat_statements_reset()');
    await work();
    const rows = JSON.parse(await server.psql(`select json_agg(json_build_array(query, calls, shared_blks_hit + shared_blks_read))
        from pg_stat_statements`));
    const counts = { buffers: 0 };
    for (const [kind, pattern] of Object.entries(KINDS)) {
        counts[kind] = 0;
        for (const [, calls, buffers] of rows.filter(([text]) => pattern.test(text))) {
            counts[kind] += calls;
            counts.buffers += buffers;
        }
    }
    return counts;
}

/* Resolves to the statements of one kind, or 'sweeps', in the next `ms`. The server times them, so a slow client does not widen the window. */
export async function countWithin(server, kind, ms) {
    const { source } = { ...KINDS, sweeps: /log_sweep_v/ }[kind];
    const output = await server.psql(`select pg_stat_statements_reset(); select pg_sleep(${ms / 1000});
        select coalesce(sum(calls), 0) from pg_stat_statements where query ~ '${source}'`);
    return Number(output.split('\n').at(-1));
}
