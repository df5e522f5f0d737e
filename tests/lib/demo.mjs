import { startServer } from './server.mjs';

/** Starts `parley serve --demo`, and resolves once it has printed its greeting, which follows the content. */
export const startDemo = (options) =>
  startServer({ args: ['--demo'], ready: ({ output }) => output.includes('cluster status'), ...options });
