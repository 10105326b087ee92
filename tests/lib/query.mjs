// SQL from a test, without the cost of starting psql for every statement.

// As in Node.js 21. Without it, pg loads all of fetch() to find out where it runs.
globalThis.navigator ??= { userAgent: 'Node.js' };

const AS_TEXT = { getTypeParser: () => String };

/* Runs SQL in a session of its own, which has ended by the time this resolves to what `psql -qAt` would print.
 * server: {host, port, user, database}; the host may be the directory of a socket. */
export async function query(server, sql) {
    const { Client } = (await import('pg')).default;
    const session = new Client({ ...server, ssl: false, types: AS_TEXT, application_name: 'psql' });
    session.on('error', () => {}); // the statement fails with it
    try {
        await session.connect();
        const results = [await session.query({ text: sql, rowMode: 'array' })].flat();
        return results.flatMap(({ rows }) => rows).filter((row) => row.length > 0).map((row) => row.join('|')).join('\n');
    } catch (error) {
        throw new Error(`${sql}: ${[error.message, error.detail, error.where].filter(Boolean).join('\n')}`, { cause: error });
    } finally {
        await session.end();
    }
}
