// SQL from a test, without the cost of starting psql for every statement.

// As in Node.js 21. Without it, pg loads all of fetch() to find out where it runs.
globalThis.navigator ??= { userAgent: 'Node.js' };

const AS_TEXT = { getTypeParser: () => String };

/* server: {host, port, user, database}; the host may be the directory of a socket. */
async function connect(server) {
    const { Client } = (await import('pg')).default;
    const session = new Client({ ...server, ssl: false, types: AS_TEXT, application_name: 'psql', options: '-c jit=off' });
    session.on('error', () => {}); // the statement fails with it
    await session.connect();
    return session;
}

/* Resolves to what `psql -qAt` would print. */
async function execute(sql, open, close) {
    let session;
    try {
        session = await open();
        const results = [await session.query({ text: sql, rowMode: 'array' })].flat();
        return results.flatMap(({ rows }) => rows).filter((row) => row.length > 0).map((row) => row.join('|')).join('\n');
    } catch (error) {
        throw new Error(`${sql}: ${[error.message, error.detail, error.where].filter(Boolean).join('\n')}`, { cause: error });
    } finally {
        if (session) await close(session);
    }
}

/* Runs SQL in a session of its own, which has ended by the time this resolves. */
export const query = (server, sql) => execute(sql, () => connect(server), (session) => session.end());

/* Runs SQL as query() does, but resets each session and uses it again, which costs far less. */
export class Sessions {
    #idle = [];

    constructor(server) {
        this.server = server;
    }

    query(sql) {
        return execute(sql, () => this.#take(), (session) => this.#putBack(session));
    }

    async #take() {
        for (let session; (session = this.#idle.pop());) {
            session.ref();
            // The test may have ended it, or its server.
            if (await session.query('').catch(() => false)) return session;
            await session.end();
        }
        return connect(this.server);
    }

    /* Like the end of a session, this releases its locks and publishes its statistics. An idle one does not keep the process alive. */
    async #putBack(session) {
        try {
            await session.query('discard all');
            await session.query('select pg_stat_force_next_flush()');
            session.unref();
            this.#idle.push(session);
        } catch {
            await session.end();
        }
    }
}
