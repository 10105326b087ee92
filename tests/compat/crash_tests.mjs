// The released files that SHORT=1 leaves out. They are mainly about crashes, freezes and races, and their current copies cover those cases.
// A file that is mainly about an interface stays, even if it also kills a process.
import path from 'node:path';

const NAMES = ['failures', 'frozen_host', 'frozen_primary', 'next_faults', 'patience', 'piggyback', 'queue_model', 'ready_board', 'slow_link', 'spool_order', 'stall',
    'standby', 'stuck', 'transaction_failures'];

/** The first releases had no folders. @type {(name: string) => boolean} */
export const isCrashTest = (name) => NAMES.includes(path.basename(name));
