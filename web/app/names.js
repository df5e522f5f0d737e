// Who is called what. People write their names themselves, so a name must not pass for another or disturb the text around it:
// characters that nobody sees, and those that turn the direction of text, are left out. Pure.

const HIDDEN = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}\u034f\u115f\u1160\u17b4\u17b5\u2800\u3164\uffa0]/gu;
const PICTURE = /[\p{Extended_Pictographic}\p{Emoji_Modifier}\ufe0f]/u;
const LETTER = /[\p{L}\p{M}]/u;
const UNJOINED = /[\p{Script=Latin}\p{Script=Greek}\p{Script=Cyrillic}]/u; // scripts without joiners

// Some pictures and scripts need a joiner between two characters.
/** @param {string} before @param {string} after */
function areJoined(before, after) {
  if (PICTURE.test(before) && PICTURE.test(after)) return true;
  return LETTER.test(before) && LETTER.test(after) && !UNJOINED.test(before + after);
}

/** A name as it may stand beside others; '' if nothing of it can be seen. @param {string} text */
export function clean(text) {
  const visible = text.replace(HIDDEN, (found, at) => {
    if (found === '\n' || found === '\t') return ' ';
    const isJoiner = found === '\u200c' || found === '\u200d';
    return isJoiner && areJoined([...text.slice(0, at)].at(-1) ?? '', [...text.slice(at + 1)][0] ?? '') ? found : '';
  });
  return visible.replace(/\s+/gu, ' ').trim();
}

export class Names {
  /** Grows with each change: who shows names compares it. */
  version = 0;
  /** @type {Map<string, string>} user -> what they call themselves */
  #own = new Map();
  /** @type {Map<string, string>} user -> address of their picture */
  #faces = new Map();
  /** @type {Record<string, string>} user -> what one calls them, may be empty */
  #contacts = {};

  /** @param {string} [user] @param {string} [name] */
  learn(user, name) {
    const now = clean(name ?? '');
    if (!user || !now || this.#own.get(user) === now) return;
    this.#own.set(user, now);
    this.version++;
  }
  /** @param {string} user @param {string} address of their picture; '': they have none */
  learnFace(user, address) {
    if (this.faceOf(user) === address) return;
    this.#faces.set(user, address);
    this.version++;
  }
  /** @param {Record<string, string>} contacts */
  takeContacts(contacts) {
    this.#contacts = contacts;
    this.version++;
  }

  /** @param {string} user */
  faceOf(user) {
    return this.#faces.get(user) ?? '';
  }
  /** @param {string} user */
  isKnown(user) {
    return this.#own.has(user);
  }
  /** As they call themselves: for what others read, too. @param {string} user */
  publicOf(user) {
    return this.#own.get(user) || user;
  }
  /** @param {string} user */
  of(user) {
    return clean(this.#contacts[user] ?? '') || this.publicOf(user);
  }
  /** Everybody who has a name here. @returns {string[]} */
  get users() {
    return [...new Set([...Object.keys(this.#contacts), ...this.#own.keys()])];
  }
}

/**
 * People whose name, or a word of it, or id begins like this; those whose id it is first.
 * @param {Names} names @param {string} text @returns {string[]}
 */
export function findPeople(names, text) {
  const begin = text.replace(/^@/, '').toLowerCase();
  const place = (/** @type {string} */ user) => {
    if (user.toLowerCase() === begin) return 0;
    const all = [user, names.of(user), names.publicOf(user)].map((name) => name.toLowerCase());
    if (all.some((name) => name.startsWith(begin))) return 1;
    return all.some((name) => name.split(' ').some((word) => word.startsWith(begin))) ? 2 : 3;
  };
  const found = names.users.map((user) => ({ user, at: place(user), name: names.of(user) })).filter(({ at }) => at < 3);
  return found.sort((a, b) => a.at - b.at || a.name.localeCompare(b.name)).map(({ user }) => user);
}

// ---- who was meant by an id that nobody has ----

const SLIPS = 2; // letters left out, added, exchanged or wrong; in a short id only one
const SHORT = 4;

/** How many slips make one word of the other, up to a few. @param {string} a @param {string} b */
export function slips(a, b) {
  let before = /** @type {number[]} */ ([]);
  let row = Array.from({ length: b.length + 1 }, (_, i) => i);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      next[j] = Math.min(row[j] + 1, next[j - 1] + 1, row[j - 1] + Number(a[i - 1] !== b[j - 1]));
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1])
        next[j] = Math.min(next[j], before[j - 2] + 1);
    }
    [before, row] = [row, next];
  }
  return row[b.length];
}

/** People whose id or name, or a word of it, is nearly this, the nearest first. @param {Names} names @param {string} text @returns {string[]} */
export function nearPeople(names, text) {
  const word = text.toLowerCase();
  const max = word.length <= SHORT ? 1 : SLIPS;
  const place = (/** @type {string} */ user) => {
    const all = [user, names.of(user), names.publicOf(user)].flatMap((name) => [name, ...name.split(' ')]);
    return Math.min(
      ...all.filter((one) => Math.abs(one.length - word.length) <= max).map((one) => slips(one.toLowerCase(), word)),
      max + 1,
    );
  };
  const found = names.users.map((user) => ({ user, at: place(user) })).filter(({ at }) => at <= max);
  return found.sort((a, b) => a.at - b.at).map(({ user }) => user);
}
