// The instructions that single pushes, pops, acks and transactions cost, against the build in QUEEN_BENCH_PREVIOUS.
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../lib/instance.mjs';
import { countBuild } from './instructions/count.mjs';
import { comparedCosts, typicalCosts } from './instructions/typical.mjs';
import { buildDirectory } from './measure.mjs';
import { previousBuild } from './previous_build.mjs';
import { line, note } from './report.mjs';

/** @typedef {import('./instructions/typical.mjs').Cost} Cost */

const HEADING = 'Instructions for each request, relative to the previous build';
const PROFILES = path.join(buildDirectory, 'instructions');

/** @param {string} name of the build @param {Cost[]} costs */
function keepProfiles(name, costs) {
  const directory = path.join(PROFILES, name);
  fs.rmSync(directory, { recursive: true, force: true });
  fs.mkdirSync(directory, { recursive: true });
  for (const { request, clients, part, profile } of costs) fs.writeFileSync(path.join(directory, `${request}-${clients}.${part}`), profile);
}

/** Counts the builds side by side. @param {Parameters<typeof countBuild>[0][]} builds @returns {Promise<Cost[][]>} */
export async function costsOf(...builds) {
  await run(path.join(checkout, 'deploy/install-dependencies.sh'), ['instructions']);
  const counts = builds.map((build) => countBuild(build));
  await Promise.allSettled(counts); // each removes its instance
  return (await Promise.all(counts)).map(typicalCosts);
}

export async function instructions() {
  const [now, before] = await costsOf({}, await previousBuild());
  keepProfiles('current', now);
  keepProfiles('previous', before);
  note(HEADING, `The profiles for callgrind_annotate are in ${PROFILES}.`);
  for (const { load, parts } of comparedCosts(now, before)) {
    const cells = parts.map((part) => (part.now > 0 ? `${part.ratio.toFixed(3)} (${Math.round(part.now)} / ${Math.round(part.before)})` : '–'));
    line(HEADING, ['load', ...parts.map(({ name }) => name)], [load, ...cells]);
  }
}
