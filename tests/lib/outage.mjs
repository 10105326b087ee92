import { once } from 'node:events';
import { until } from './wait.mjs';

/* Runs `action` while a host of useFarHost() cannot reach PostgreSQL. */
export async function duringOutage({ relay, queen }, action) {
    const healthIs = (status) => async () => (await queen.get('/health')).status === status;
    await relay.close();
    try {
        await until(healthIs(503), 'the host has lost its database');
        return await action();
    } finally {
        await once(relay.server.listen(relay.port, '127.0.0.1'), 'listening');
        await until(healthIs(200), 'the host has its database again');
    }
}
