// Forwards to the package queen-jobs, for programs that import this file. New programs import the package.
const { FakeJobs, Jobs, PermanentError, QueenError } = await import('../../app/clients/node/index.mjs').catch(() => import('queen-jobs')).catch((cause) => {
    throw new Error("queen_jobs.mjs needs the package queen-jobs: run `npm install --install-links QUEEN/app/clients/node`, where QUEEN is Queen's clone or /usr/share/doc/queen", { cause });
});
export { FakeJobs, Jobs, PermanentError, QueenError };

/**
 * @typedef {import('queen-jobs').AddOptions} AddOptions
 * @typedef {import('queen-jobs').Job} Job
 * @typedef {import('queen-jobs').RunningJob} RunningJob
 */
