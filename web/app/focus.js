// The focus moves only after the user's own action. Code that finishes such an action later, after a request or a
// download, calls offerFocus(), because the user may have turned to something else in the meantime.

/** @typedef {import('./view_model.js').Model} Model */

class State {
  /** The user's last input was to fill in a text field, or was outside this model's part of the page. */
  isBusy = false;
}

/** @param {Model} model */
export function startFocus(model) {
  const state = model.state(State);
  const note = (/** @type {Event} */ e) => {
    const path = e.composedPath();
    const isOutside = !model.dom.roots.some((root) => path.includes(root));
    const isInField = path[0] instanceof Element && path[0].matches(':read-write');
    if (e.type === 'focusin') state.isBusy ||= isOutside;
    else state.isBusy = isOutside || (isInField && e.type !== 'keydown' && e.type !== 'drop');
  };
  for (const type of ['pointerdown', 'click', 'keydown', 'input', 'drop', 'focusin'])
    addEventListener(type, note, { signal: model.signal, capture: true });
}

/** Returns true if moving the focus would interrupt the user. @param {Model} model */
export const isUserBusy = (model) => model.state(State).isBusy && document.activeElement !== document.body;

/** @param {Model} model @param {HTMLElement | null} [target] */
export function offerFocus(model, target) {
  if (!isUserBusy(model)) target?.focus();
}
