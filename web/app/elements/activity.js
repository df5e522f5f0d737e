// Tracks whether the user is active. While the user is inactive, no read receipts are sent, and the server sends push
// notifications. After a delay, the user's presence also changes to away.

const IDLE_MS = 5 * 60000; // the user counts as idle after this long without input

/** @param {import('../view_model.js').Model} model */
export function startActivity(model) {
  const options = { signal: model.signal, passive: true };
  let idle = 0;
  const setActive = (/** @type {boolean} */ now) => {
    if (model.isActive !== now) model.client.setActivity(now ? 'active' : 'away');
    model.isActive = now;
    model.changed();
  };
  const noteUse = () => {
    clearTimeout(idle);
    idle = window.setTimeout(setActive, IDLE_MS, false);
    if (!model.isActive && !document.hidden) setActive(true);
  };
  const noteVisibility = () => {
    setActive(!document.hidden);
    noteUse();
  };
  noteUse();
  for (const type of ['pointerdown', 'pointermove', 'keydown', 'wheel'])
    addEventListener(type, noteUse, { ...options, capture: true });
  for (const type of ['focus', 'blur']) addEventListener(type, () => model.changed(), options);
  document.addEventListener('visibilitychange', noteVisibility, options);
  model.onClose(() => {
    clearTimeout(idle);
    // Without elements, the client follows only the page's visibility, so it would never leave the idle state.
    if (model.siblings.size === 0) setActive(!document.hidden);
  });
}
