// Stopping keepers at chosen moments of their work for reading queues.
import { hold } from './hold.mjs';
import { signal } from './instance.mjs';
import { HOLD_CLAIMS_SQL, waitingClaims } from './internals/reader_claims.mjs';
import { until } from './wait.mjs';

export const keeperOf = (instance) => until(() => instance.pids().keeper[0], 'a keeper runs');

/** Freezes a host's keeper, and the supervisors that would replace it. Resolves to the function that continues them. */
export async function suspendKeeper(instance) {
    const pids = [await keeperOf(instance), ...instance.pids().supervisor];
    signal(pids, 'SIGSTOP');
    return () => signal(pids, 'SIGCONT');
}

/**
 * Calls stop() while so many keepers are inside a claim, and resolves to its result once those claims have committed.
 * So a keeper that stop() freezes has leases, and has not begun to commit. supply() gives the keepers something to claim.
 * `database` is the instance with the cluster, after gateClaims().
 */
export async function duringClaims(database, { keepers = 1, supply, stop }) {
    const release = await hold(database, HOLD_CLAIMS_SQL);
    try {
        await supply?.();
        await until(async () => await waitingClaims(database) >= keepers, `${keepers} keepers are inside a claim`);
        return await stop();
    } finally {
        await release();
        await database.psql(HOLD_CLAIMS_SQL);
    }
}
