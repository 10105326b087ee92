// Rollbacks that the broker does not expect.
import { patchFunction } from './patches.mjs';
import { literal } from './sql.mjs';

/* Gives the table of keys a constraint that this namespace violates. Resolves to a function that drops it. */
export async function forbidNamespace(instance, namespace) {
    await instance.psql(`alter table queen.kv add constraint test_namespace check (namespace <> ${literal(namespace)}) not valid`);
    return () => instance.psql('alter table queen.kv drop constraint test_namespace');
}

/* Lets a transaction return this condition as a refusal, instead of raising it. Resolves to a function that undoes that. */
export const returnAsRefusal = (instance, condition) =>
    patchFunction(instance, 'log_transaction_call_v3', /exception when /, (start) => `${start}${condition} or `);
