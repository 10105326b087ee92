// Builds the old releases that the history has, before several tests would each do so.
import { buildRelease, hasCommit, RELEASES } from '../lib/release.mjs';

for (const commit of RELEASES.filter(hasCommit)) await buildRelease(commit);
