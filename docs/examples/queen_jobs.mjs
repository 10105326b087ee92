// Forwards to the package queen-jobs, for programs that import this path. Do not copy it: see ../jobs.md.
export * from '../../app/clients/node/index.mjs';
