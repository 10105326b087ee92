// Changes the settings of an instance by a reload, which costs less than a restart.
import fs from 'node:fs';
import { until } from '../../lib/wait.mjs';

export function writeSettings(file, settings) {
    fs.writeFileSync(file, Object.entries(settings).map(([key, value]) => `${key}=${value}\n`).join(''), { mode: 0o644 });
    return file;
}

/* For the result of startInstance({ up: false }), which has a copy of the migrated cluster by then. */
export function upWithSettingsFile(instance, settings) {
    const file = writeSettings(`${instance.runDir}.env`, settings);
    process.once('exit', () => fs.rmSync(file));
    instance.env.QUEEN_CONFIG = file;
    return instance.up();
}

/* Replaces the content of the settings file. Resolves when only workers that have read it are left. */
export async function reload(instance, settings) {
    const old = instance.pids().worker;
    writeSettings(instance.env.QUEEN_CONFIG, settings);
    await instance.queenctl('reload');
    await until(() => !instance.pids().worker.some((pid) => old.includes(pid)), 'the old workers have left');
}
