// Builds the documentation site in build/docs: the manual with MkDocs, and the JavaScript reference with TypeDoc.
import { execFileSync } from 'node:child_process';
import { cpSync, rmSync, writeFileSync } from 'node:fs';
import { linkProblems } from './links.mjs';
import { navigation, stagePages } from './pages.mjs';

const SITE = 'build/docs';
const STAGE = 'build/docs-source';

/** @param {string} program @param {string[]} args */
function run(program, ...args) {
  try {
    execFileSync(program, args, { stdio: 'inherit' });
  } catch (error) {
    console.error(error.code === 'ENOENT' ? `${program} is missing; run scripts/deps.sh docs` : error.message);
    process.exit(1);
  }
}

rmSync(STAGE, { recursive: true, force: true });
stagePages(`${STAGE}/pages`);
cpSync('web/app/icon.svg', `${STAGE}/pages/icon.svg`);
for (const name of ['site.css', 'tabs.js']) cpSync(`scripts/docs/${name}`, `${STAGE}/pages/${name}`);
const nav = [...navigation(), { 'JavaScript reference': 'javascript/index.html' }];
const config = { INHERIT: '../../scripts/docs/mkdocs.yml', docs_dir: 'pages', site_dir: `../../${SITE}`, nav };
writeFileSync(`${STAGE}/mkdocs.yml`, JSON.stringify(config));

run('mkdocs', 'build', '--quiet', '--config-file', `${STAGE}/mkdocs.yml`);
run('scripts/docs/node_modules/.bin/typedoc', '--options', 'scripts/docs/typedoc.json', '--out', `${SITE}/javascript`);

const problems = linkProblems(SITE);
for (const problem of problems) console.error(problem);
if (problems.length > 0) process.exitCode = 1;
else console.log(`Serve the site with: python3 -m http.server --bind 127.0.0.1 --directory ${SITE}`);
