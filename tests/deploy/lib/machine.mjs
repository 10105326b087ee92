// Makes the real programs see another machine; see machine.c.
import fs from 'node:fs';
import path from 'node:path';
import { checkout, run } from '../../lib/instance.mjs';

/* groups: the text of /proc/self/cgroup. mounts: [root, directory, type, options] each.
 * files: their texts by path. Directories and paths are relative to a new directory, which is returned. */
function layOutGroups(dir, { groups = '0::/', mounts = [['/', 'fs', 'cgroup2', 'rw']], files = {} }) {
    const proc = fs.mkdtempSync(`${dir}/proc-`);
    fs.chmodSync(proc, 0o755);
    const mountinfo = mounts.map(([root, point, type, options]) => `36 27 0:32 ${root} ${proc}/${point} rw shared:9 - ${type} cgroup ${options}`).join('\n');
    for (const [name, text] of Object.entries({ cgroup: groups, mountinfo, ...files })) {
        fs.mkdirSync(path.dirname(`${proc}/${name}`), { recursive: true });
        fs.writeFileSync(`${proc}/${name}`, `${text}\n`);
    }
    return proc;
}

/* Resolves to the variables to add to their environment. The library is built in dir. */
export async function machineEnvironment(dir, { cores, files = 'unlimited', shmMb = 'unlimited', cgroup = {} }) {
    const library = `${dir}/machine.so`;
    if (!fs.existsSync(library)) await run('cc', ['-D_GNU_SOURCE', '-shared', '-fPIC', '-o', library, `${checkout}/tests/deploy/lib/machine.c`]);
    return { LD_PRELOAD: library, MACHINE_CORES: cores, MACHINE_OPEN_FILES: files, MACHINE_SHM_MB: shmMb, MACHINE_PROC: layOutGroups(dir, cgroup), OMP_NUM_THREADS: '', OMP_THREAD_LIMIT: '' };
}
