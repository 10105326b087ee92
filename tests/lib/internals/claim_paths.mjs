// Which statement serves the partitions that the ready board names.

/** Resolves to how often the short statement for batches and the general one ran during work(), also within other functions.
 * @param {{psql: (sql: string) => Promise<string>}} server with pg_stat_statements.track = all @param {() => Promise<unknown>} work
 * @returns {Promise<{short: number, general: number}>} */
export async function countClaimPaths(server, work) {
    await server.psql('select pg_stat_statements_reset()');
    await work();
    const calls = async (/** @type {string} */ where) => Number(await server.psql(`select coalesce(sum(calls), 0) from pg_stat_statements where ${where}`));
    return {
        short: await calls("toplevel and query ~ 'log_pop_batch_v'"),
        general: await calls("not toplevel and query ~ 'cursors as materialized'"),
    };
}
