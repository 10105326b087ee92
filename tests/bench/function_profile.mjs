// Where PostgreSQL spends its time, by track_functions. A busy session reports once a second, so short runs are approximate.
import { line, round } from './report.mjs';

const ROWS = 20;

/** Resolves to a function that prints the costliest functions since this call.
 * @param {import('../lib/instance.mjs').Instance} instance @returns {Promise<(load: string, messages: number) => Promise<void>>} */
export async function startProfile(instance) {
  await instance.psql('select pg_stat_reset_single_function_counters(funcid) from pg_stat_user_functions');
  return async (load, messages) => {
    const rows = await instance.psql(`select funcname, calls, self_time, total_time from pg_stat_user_functions where calls > 0 order by self_time desc limit ${ROWS}`);
    for (const [name, ...totals] of rows.split('\n').map((row) => row.split('|'))) {
      line(`Profile of ${load}`, ['function', 'calls/msg', 'self ms/msg', 'total ms/msg'], [name, ...totals.map((total) => round(Number(total) / messages))]);
    }
  };
}
