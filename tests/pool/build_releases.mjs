// Builds the old releases that the history has, before several tests would each do so.
import { buildRelease, BUILT_RELEASES, hasCommit } from '../lib/release.mjs';

for (const commit of BUILT_RELEASES.filter(hasCommit)) await buildRelease(commit);
