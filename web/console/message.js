// The form that explains a message. The server responds with the text of `parley message why`.
import { requireCode } from './code.js';
import { $, setText } from './dom.js';
import { explain, request } from './server.js';
import { t } from './texts.js';

/** @param {string} name */
const field = (name) => /** @type {HTMLInputElement} */ ($(`message-${name}`)).value.trim();

let lookups = 0; // identifies the latest lookup, so that the response to an earlier one is ignored

$('message-form').addEventListener('submit', async (event) => {
  event.preventDefault();
  const lookup = ++lookups;
  const query = new URLSearchParams(['from', 'at', 'to', 'chat', 'seq'].map((name) => [name, field(name)]));
  setText($('message-state'), t.loading);
  setText($('message-result'), '');
  try {
    const text = await request(`/message?${query}`, { code: await requireCode() });
    if (lookup !== lookups) return;
    setText($('message-state'), '');
    setText($('message-result'), text);
  } catch (error) {
    if (lookup === lookups) setText($('message-state'), explain(error));
  }
});
