// What the workers of a process share, because a crash ends them all.
import { processWide } from '../execution/process_wide.mjs';
import { Suspects } from './suspects.mjs';
import { Changes } from './waiting.mjs';

/** Is notified of each change that any worker may be waiting for. */
export const changes = processWide('changes', () => new Changes());

export const suspects = processWide('suspects', () => new Suspects(changes.notify));
