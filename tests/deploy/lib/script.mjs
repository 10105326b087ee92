// Runs deploy/queen.sh with the settings of an instance.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { checkout } from '../../lib/instance.mjs';

/**
 * Asserts the exit code, and returns all that the script has printed.
 * @param {{env: NodeJS.ProcessEnv}} instance @param {number} code @param {string[]} args @param {NodeJS.ProcessEnv} [env]
 */
export function runScript(instance, code, args, env) {
    const { status, stdout, stderr } = spawnSync(`${checkout}/deploy/queen.sh`, args, { env: { ...instance.env, ...env }, encoding: 'utf8' });
    assert.equal(status, code, stdout + stderr);
    return stdout + stderr;
}
