// Runs quick tests of the API that both clients share again, against @parley/client/offline.
process.env.CLIENT = 'offline';

await Promise.all(['channel_engine', 'drafts', 'engine', 'pipelining'].map((name) => import(`./${name}.test.mjs`)));
