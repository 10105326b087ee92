// Makes the real programs see another machine; see machine.c.
import fs from 'node:fs';
import { checkout, run } from '../../lib/instance.mjs';

/* Resolves to the variables to add to their environment. The library is built in dir. */
export async function machineEnvironment(dir, { cores, files = 'unlimited', shmMb = 'unlimited' }) {
    const library = `${dir}/machine.so`;
    if (!fs.existsSync(library)) await run('cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, `${checkout}/tests/deploy/lib/machine.c`]);
    return { LD_PRELOAD: library, MACHINE_CORES: cores, MACHINE_OPEN_FILES: files, MACHINE_SHM_MB: shmMb, OMP_NUM_THREADS: '', OMP_THREAD_LIMIT: '' };
}
