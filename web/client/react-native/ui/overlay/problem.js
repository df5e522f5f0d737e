import { errorMessage } from '../../../view/format.js';

/** Returns the text to show for anything that was thrown, including by an app's service. @param {unknown} error */
export function problemOf(error) {
  const { name = '', message = String(error), code, restriction } = Object(error);
  return errorMessage({ name, message, code, restriction });
}
