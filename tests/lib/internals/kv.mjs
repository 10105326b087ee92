// The stored rows of the key-value store, which also holds the locks.
import { literal } from './sql.mjs';

const inNamespace = (namespace) => (namespace === undefined ? 'true' : `namespace = ${literal(namespace)} or namespace like ${literal(`%/${namespace}`)}`);

/* Every row, expired or not, as {namespace, key, value, commit}. The value is JSON text. Without a namespace, those of all; a tenant's prefix is ignored. */
export async function storedKeys(instance, namespace) {
    return JSON.parse(await instance.psql(`select coalesce(json_agg(json_build_object('namespace', namespace, 'key', key, 'value', value::text, 'commit', xmin::text)), '[]')
        from queen.kv where ${inNamespace(namespace)}`));
}

/* The JSON text of a key's value, or undefined. */
export const storedValue = async (instance, namespace, key) => (await storedKeys(instance, namespace)).find((row) => row.key === key)?.value;

export const expireKey = (instance, namespace, key) =>
    instance.psql(`update queen.kv set expires_at = now() - interval '1 s' where namespace = ${literal(namespace)} and key = ${literal(key)}`);

export const expireLock = (instance, name) => instance.psql(`update queen.kv set expires_at = now() where key = ${literal(`${name}#0`)}`);

/* SQL that runs the operation `check`. */
export const checkKeySql = (ns, key, expect) => `select queen.kv_call_v2(${literal(JSON.stringify([{ op: 'check', ns, key, expect }]))}, '{null}')`;

/* SQL that applies operations at a Unix time, and gives a row of JSON for each. */
export function applyKvSql(ops, now) {
    const values = ops.map((op) => literal(JSON.stringify(op.value) ?? null));
    return `select unnest(queen.kv_apply_v1(${literal(JSON.stringify(ops))}, array[${values}]::text[], to_timestamp(${now}), false))`;
}

export const lockNamespaceSql = (namespace) => `select from queen.kv where ${inNamespace(namespace)} for update`;
export const lockKeysSql = (...keys) => `select from queen.kv where key in (${keys.map(literal)}) for update`;
