// Completes the colors that a page has set with --parley-* variables. It selects the light or dark palette that suits
// them, tints it with the accent, and gives each background text colors with enough contrast. CSS cannot compare two
// colors. Without variables, the palettes of theme.css apply unchanged.
import {
  BLACK,
  CONTRAST,
  contrast,
  css,
  FULL_CONTRAST,
  mix,
  opposite,
  readable,
  WHITE,
} from '../../client/view/colors.js';

/** @typedef {import('../../client/view/colors.js').Color} Color */

/** Each background's variable, the nodes that are on it, and the page's variable for its text. */
const BACKGROUNDS = [
  ['paper', '.embedded>*,.day,.hover-bar,.reaction,.thread .wide', 'text'],
  ['wall', '.messages,.nothing,.empty>slot,.typing-line', 'text'],
  ['theirs', '.bubble,.feed .bubble.mine', 'bubble-text'],
  ['mine', '.bubble.mine', 'own-bubble-text'],
];
/** The page's variable for each text color. */
const TEXTS = { ink: 'text', soft: 'muted', link: 'link', bad: 'danger', strong: '', read: '' };

/** Returns a variable's color, unless it is unset, transparent or an image. @param {Element} frame @param {string} name */
function colorOf(frame, name) {
  const probe = frame.appendChild(document.createElement('i'));
  // Mixing converts any notation to sRGB.
  probe.style.cssText = `forced-color-adjust:none;background:color-mix(in srgb,var(--${name}) 100%,red)`;
  const numbers = getComputedStyle(probe).backgroundColor.match(/-?\d[\d.e-]*/g) ?? [];
  probe.remove();
  const color = [...numbers, 1].map((number) => Math.max(0, Math.min(1, Number(number))));
  return color[3] ? color : undefined;
}

/** Returns the defaults that follow from the accent. @param {Color} accent @param {boolean} isDark */
function palette(accent, isDark) {
  const tint = (/** @type {number} */ gray, share = 0.04) => css(mix([gray, gray, gray], accent, share));
  const [surface, background, bubble, own, border, text, muted] = isDark
    ? [tint(0.1), tint(0.05), tint(0.15), tint(0.2, 0.3), tint(0.2), tint(0.95), tint(0.73)]
    : [css(WHITE), tint(0.98), css(WHITE), tint(1, 0.18), tint(0.9), tint(0.11), tint(0.36)];
  return `#frame{--paper:var(--parley-surface,${surface});--wall:var(--parley-background,${background});
--theirs:var(--parley-bubble,${bubble});--mine:var(--parley-own-bubble,${own});--line:var(--parley-border,${border});
--ink:var(--parley-text,${text});--soft:var(--parley-muted,${muted});--link:var(--parley-link,var(--accent));
--read:var(--accent);--accent-ink:var(--parley-accent-text,${css(opposite(accent))})}`;
}

/** Returns a rule with the text colors for each background. @param {Element} frame @param {boolean} isDark */
function textRules(frame, isDark) {
  const over = (/** @type {Color} */ below, /** @type {string} */ name) => {
    const color = colorOf(frame, name);
    return color ? mix(below, color, color[3]) : below;
  };
  const wall = over(isDark ? BLACK : WHITE, 'wall');
  return BACKGROUNDS.map(([name, selector, ownText]) => {
    const background = name === 'wall' ? wall : over(wall, name);
    const pole = opposite(background);
    const best = contrast(background, pole);
    const texts = Object.entries(TEXTS).map(([text, variable]) => {
      const color = over(background, text);
      const isKept = colorOf(frame, `parley-${variable}`) && (name !== 'mine' || contrast(color, background) >= 4.5);
      const value = css(isKept ? color : readable(color, background, text === 'ink' ? FULL_CONTRAST : CONTRAST));
      return `--${text}:${text === 'ink' ? `var(--parley-${ownText},${value})` : value};`;
    });
    // On a midtone, tints lead away from the text's color, and the names of senders lose their hue.
    const isMidtone = best < FULL_CONTRAST;
    const wash = isMidtone ? css(opposite(pole)) : 'initial';
    const deep = isMidtone ? 0 : pole === BLACK && best > 18 ? 100 : 45;
    const shade = css(mix(background, isMidtone ? opposite(pole) : pole, 0.05));
    return `${selector}{${texts.join('')}--wash:${wash};--deep:${deep}%;--pole:${css(pole)};--shade:${shade}}
@layer{${selector}{color:var(--ink)}}`;
  });
}

/** @param {HTMLElement} frame @param {CSSStyleSheet} sheet @param {string | null} theme */
function update(frame, sheet, theme) {
  sheet.replaceSync('');
  frame.dataset.theme = theme ?? '';
  const given = (/** @type {string} */ name) => colorOf(frame, `parley-${name}`);
  const [accent, text] = ['accent', 'text'].map(given);
  const backgrounds = ['surface', 'background', 'bubble'].map(given);
  if (![accent, text, ...backgrounds, ...['own-bubble', 'bubble-text', 'own-bubble-text'].map(given)].some(Boolean))
    return;
  const base = backgrounds.find((color) => color && color[3] > 0.5) ?? (text && opposite(text));
  if (base && !theme) frame.dataset.theme = opposite(base) === WHITE ? 'dark' : 'light';
  const isDark = getComputedStyle(frame).colorScheme === 'dark';
  const defaults = accent ? palette(accent, isDark) : '';
  sheet.replaceSync(defaults);
  sheet.replaceSync(defaults + textRules(frame, isDark).join(''));
}

/**
 * Keeps an element's colors up to date. Returns a function to call after each rendering.
 * @param {ShadowRoot} root
 */
export function watchColors(root) {
  const sheet = new CSSStyleSheet();
  root.adoptedStyleSheets.push(sheet);
  /** @type {unknown[]} */
  let last = [];
  const apply = () => {
    const frame = root.getElementById('frame');
    const theme = root.host.getAttribute('theme');
    if (frame && (frame !== last[0] || theme !== last[1])) update(frame, sheet, theme);
    last = [frame, theme];
  };
  // The frame's ::before (elements.css) causes these events when a variable changes, and when the element is shown.
  for (const type of ['transitionrun', 'animationstart'])
    root.addEventListener(type, ({ target }) => {
      if (target !== last[0]) return;
      last = [];
      requestAnimationFrame(apply);
    });
  return apply;
}
