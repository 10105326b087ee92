// node tests/lib/run_files.mjs FILE...: runs test files in parallel lanes and prints their results.
import { runInLanes } from './lanes.mjs';

const failed = [];
let passed = 0;

const notRun = await runInLanes(process.argv.slice(2), 'spec', ({ file, code, output, seconds }) => {
    if (code === 0) passed++;
    else failed.push(file);
    console.log(`== ${file}: ${code === 0 ? 'passed' : 'FAILED'} after ${seconds} s\n${output}`);
});
failed.push(...notRun);
for (const file of failed) console.log(`FAILED: ${file}`);
console.log(`files: ${passed} passed, ${failed.length} failed`);
process.exitCode = failed.length === 0 && passed > 0 ? 0 : 1;
