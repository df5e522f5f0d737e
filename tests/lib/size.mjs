// Selects the number of seeds, messages or seconds of a test that repeats its work. `make check` uses `quick`.
// `make long-tests` runs each test file that imports this module again, with FULL_SIZE set.
export const sized = (quick, full) => (process.env.FULL_SIZE ? full : quick);
