// Asks once for the code that `parley console` has printed, and keeps it only in memory.
import { $, setText } from './dom.js';
import { explain, Rejection, request } from './server.js';
import { t } from './texts.js';

const dialog = /** @type {HTMLDialogElement} */ ($('code-dialog'));
const input = /** @type {HTMLInputElement} */ ($('code'));

let code = '';

/** Returns the code, or '' if the operator has not entered it. */
export const knownCode = () => code;

/** Returns the code, and asks for it if necessary. Throws if the operator cancels. */
export async function requireCode() {
  if (!code) {
    setText($('code-state'), '');
    dialog.showModal();
    await new Promise((resolve) => dialog.addEventListener('close', resolve, { once: true }));
  }
  if (!code) throw new Rejection(t.needsCode);
  return code;
}

$('code-cancel').addEventListener('click', () => dialog.close());
$('unlock').addEventListener('submit', async (event) => {
  event.preventDefault();
  const entered = /[0-9a-f]{32}/.exec(input.value)?.[0] ?? ''; // the whole line may have been pasted
  input.value = '';
  setText($('code-state'), t.loading);
  try {
    await request('/code', { code: entered });
    code = entered;
    dialog.close();
  } catch (error) {
    setText($('code-state'), explain(error));
  }
});
