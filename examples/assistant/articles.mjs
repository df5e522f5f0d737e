// The help center of Nimbus, a fictional hosting service.
import { setTimeout as sleep } from 'node:timers/promises';

const SEARCH_MS = 600; // imitates a remote search, so that its status is visible

export const ARTICLES = [
  {
    path: '/help/plans',
    title: 'Plans and pricing',
    keywords: /plan|pric|cost|free|upgrad/i,
    text: `Every plan includes HTTPS. **Pro** suits most small teams.

| Plan | Sites | Traffic | Monthly |
|---|--:|--:|--:|
| Hobby | 1 | 10 GB | Free |
| Pro | 10 | 500 GB | $12 |
| Business | 100 | 5 TB | $79 |

\`\`\`sh
nimbus plan set pro
\`\`\`

A change takes effect at once.`,
  },
  {
    path: '/help/deploy',
    title: 'Deploying a site',
    keywords: /deploy|publish|roll ?back/i,
    text: `Build your site, and upload its folder:

\`\`\`sh
nimbus login
nimbus deploy ./dist --production
\`\`\`

- Without \`--production\`, you get a **private preview**.
- \`nimbus rollback\` restores the previous version.

Nimbus keeps your last 20 versions.`,
  },
  {
    path: '/help/domains',
    title: 'Custom domains',
    keywords: /domain|dns|certificate/i,
    text: `1. Run \`nimbus domain add shop.example\`.
2. At your DNS provider, point a **CNAME** record to \`sites.nimbus.example\`.
3. Wait a few minutes for the certificate.

Certificates renew automatically.`,
  },
];

/** @param {string} query */
export async function search(query) {
  await sleep(SEARCH_MS);
  return ARTICLES.filter(({ keywords }) => keywords.test(query));
}
