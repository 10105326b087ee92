// Django 6, in a folder of its own. The system's Python may be too old to have it in an environment.
import { checkout, run } from '../lib/instance.mjs';

/* Installs it with the pip of the given Python. Resolves to the folder, for a PYTHONPATH. */
export async function installDjango6(python) {
    const target = `${checkout}/build/clients/django-6`;
    const script = `
        cmp -s "$2" "$1/installed" && exit
        rm -rf "$1"
        "$0" -m pip install --quiet --no-compile --no-deps --ignore-requires-python --target "$1" -r "$2"
        cp "$2" "$1/installed"`;
    // Test files run in parallel.
    await run('flock', [`${target}.lock`, 'sh', '-ec', script, python, target, `${checkout}/tests/clients/requirements/django-6.txt`]);
    return target;
}
