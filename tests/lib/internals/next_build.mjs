// A later build: this one with one more migration, one more function and the next revision. It reuses the checkout's objects.
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { checkout, run } from '../instance.mjs';

const MIGRATION = '-- commits with the functions\ncreate table queen.added_later as select;\n';
const FUNCTION = "create or replace function queen.added_later_v1() returns integer language sql as 'select 1';\n";

/**
 * @typedef {{ directory: string, revision: number, remove: () => void }} NextBuild
 * @param {{ compatible: boolean }} options whether its schema serves the hosts of this build
 * @returns {Promise<NextBuild>} `directory` is for QUEEN_BUILD_DIR.
 */
export async function buildNext({ compatible }) {
  const tree = fs.mkdtempSync(path.join(os.tmpdir(), 'queen-next-'));
  const remove = () => fs.rmSync(tree, { recursive: true });
  const revision = Number.parseInt(fs.readFileSync(`${checkout}/sql/revision`, 'utf8'), 10) + 1;
  try {
    await run('cp', ['-a', '--parents', 'Makefile', 'app', 'sql', 'deploy/schema-version.mk', 'build/app', tree], { cwd: checkout });
    fs.writeFileSync(`${tree}/sql/migrations/900000_added_later.sql`, MIGRATION);
    fs.writeFileSync(`${tree}/sql/functions/status/added_later_v1.sql`, FUNCTION);
    fs.writeFileSync(`${tree}/sql/revision`, `${revision} next\n`);
    if (!compatible) {
      const file = `${tree}/sql/functions/status/oldest_revision_v1.sql`;
      fs.writeFileSync(file, fs.readFileSync(file, 'utf8').replace(/^return \d+;$/m, `return ${revision};`));
    }
    await run('make', ['-C', tree, 'all', 'BUILD=build', 'CFLAGS=-O0', 'WERROR='], { env: { ...process.env, MAKEFLAGS: '' } });
  } catch (error) {
    remove();
    throw error;
  }
  return { directory: `${tree}/build`, revision, remove };
}

/**
 * Runs `make reload` as in a checkout of that build, and resolves to its output.
 * @param {import('../instance.mjs').Instance} instance
 * @param {NextBuild} build
 */
export function reloadWith(instance, build) {
  return run(`${checkout}/deploy/queen.sh`, ['reload'], { env: { ...instance.env, QUEEN_BUILD_DIR: build.directory } });
}
