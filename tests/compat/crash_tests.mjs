// The released files that SHORT=1 leaves out. They are about crashes and freezes, which their current copies cover, and not about an interface.
import path from 'node:path';

const NAMES = ['frozen_host', 'frozen_primary', 'next_faults', 'patience', 'piggyback', 'queue_model', 'ready_board', 'slow_link', 'spool_order', 'stall',
    'standby', 'stuck', 'transaction_failures'];

/** The first releases had no folders. @type {(name: string) => boolean} */
export const isCrashTest = (name) => NAMES.includes(path.basename(name));
