// The build that the benchmark compares with. QUEEN_BENCH_PREVIOUS names it; by default it is the latest release.
import fs from 'node:fs';
import path from 'node:path';
import { buildRelease, hasCommit, instanceModule, RELEASES, skipWithout } from '../lib/release.mjs';

/** @typedef {{start?: Function, env: {QUEEN_BUILD_DIR: string}}} Build the options of its instances */

/** A source tree brings its own scripts and nginx files. @param {string} tree @returns {Promise<Build>} */
async function ofTree(tree) {
  const { startInstance } = await import(instanceModule(tree));
  return { start: startInstance, env: { QUEEN_BUILD_DIR: path.join(tree, 'build') } };
}

/** @param {string} build a directory */
const hasPrograms = (build) => fs.existsSync(path.join(build, 'bin', 'queen-worker'));

/** @param {string} [name] a commit, a source tree that has been built, or a build directory @returns {Promise<Build>} */
export async function previousBuild(name = process.env.QUEEN_BENCH_PREVIOUS) {
  if (!name) {
    const reason = skipWithout(RELEASES.at(-1), 'without QUEEN_BENCH_PREVIOUS, the comparison');
    if (reason) throw new Error(reason);
    return previousBuild(RELEASES.at(-1));
  }
  const directory = path.resolve(name);
  if (hasPrograms(directory)) return { env: { QUEEN_BUILD_DIR: directory } };
  if (hasPrograms(path.join(directory, 'build')) && instanceModule(directory)) return ofTree(directory);
  // A build is kept under the commit's name, so that must not be one that moves.
  if (/^[0-9a-f]{7,40}$/.test(name) && hasCommit(name)) return ofTree(await buildRelease(name, '-O2'));
  throw new Error(`QUEEN_BENCH_PREVIOUS=${name} is neither a commit's hash, nor a source tree that has been built, nor a build directory`);
}
