// Turns parts of the broker off in the database, without telling any host.
import { replaceFunction } from './patches.mjs';

const KEYS = {
    pushMaintenance: 'maintenance_mode', popMaintenance: 'pop_maintenance_mode', kv: 'kv_enabled', timersSchedule: 'timers_schedule_enabled', timersFire: 'timers_fire_enabled',
};

/* name: a key of KEYS. */
export const storeSwitch = (instance, name, enabled) => instance.psql(
    `insert into queen.system_state (key, value) values ('${KEYS[name]}', '{"enabled":${enabled}}') on conflict (key) do update set value = excluded.value`);

/* As the route of another host does. */
export const beginMaintenance = (instance, name) => instance.psql(`select from queen.maintenance_set_v1('${KEYS[name]}', true)`);

export const forgetSwitch = (instance, name) => instance.psql(`delete from queen.system_state where key = '${KEYS[name]}'`);

/* No keeper sweeps this database again. */
export const stopSweeps = (instance) => replaceFunction(instance, 'log_sweep_turn_v1()',
    "create or replace function queen.log_sweep_turn_v1() returns boolean language sql as 'select false'");
