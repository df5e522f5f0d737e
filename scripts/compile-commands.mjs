// `make compile_commands.json`: converts the output of `make -n` to a compilation database for clangd and other tools.
import { text } from 'node:stream/consumers';

const compilations = (await text(process.stdin)).matchAll(/\S.* -c -o (\S+) (\S+\.c)$/gm);
const entries = [...compilations].map(([command, output, file]) => ({
  directory: process.cwd(),
  file,
  output,
  command,
}));
if (entries.length === 0) throw new Error('make printed no compiler commands');
console.log(JSON.stringify(entries, null, 2));
