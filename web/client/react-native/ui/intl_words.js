// The plural rules and words behind intl.js, as in Unicode's CLDR.

/** @typedef {{[Form in Intl.LDMLPluralRule]?: string} & {other: string}} Forms Patterns, with # for the number. */
/** @typedef {'second' | 'minute' | 'hour' | 'day' | 'byte' | 'kilobyte' | 'megabyte' | 'gigabyte'} Unit */
/**
 * @typedef {object} Words
 * @property {(count: number) => Intl.LDMLPluralRule} plural
 * @property {(last: string) => string} [and] Joins the last item of a list. Only tables that use ListFormat need it.
 * @property {Forms} minutesAgo
 * @property {Record<Unit, Forms>} units
 */

/** @type {(one: string, other?: string) => Forms} */
const noun = (one, other = `${one}s`) => ({ one: `# ${one}`, other: `# ${other}` });
/** @type {(pattern: string) => Forms} */
const fixed = (pattern) => ({ other: pattern });

const SIZES = { kilobyte: fixed('# kB'), megabyte: fixed('# MB'), gigabyte: fixed('# GB') };

// The Romance languages have a further form for whole millions, which none of the strings distinguishes.
/** @type {Words['plural']} */
const singularForOne = (count) => (count === 1 ? 'one' : 'other');
/** @type {Words['plural']} */
const singularBelowTwo = (count) => (count < 2 ? 'one' : 'other');

/** @type {Words['plural']} */
function arabicPlural(count) {
  if (!Number.isInteger(count)) return 'other';
  if (count <= 2) return /** @type {const} */ (['zero', 'one', 'two'])[count];
  const lastDigits = count % 100;
  if (lastDigits >= 11) return 'many';
  return lastDigits >= 3 ? 'few' : 'other';
}

/** @type {Record<string, Words>} */
export const WORDS = {
  en: {
    plural: singularForOne,
    minutesAgo: noun('minute ago', 'minutes ago'),
    units: {
      ...SIZES,
      second: noun('second'),
      minute: noun('minute'),
      hour: noun('hour'),
      day: noun('day'),
      byte: noun('byte'),
    },
  },
  ar: {
    plural: arabicPlural,
    minutesAgo: { one: 'قبل دقيقة واحدة', two: 'قبل دقيقتين', few: 'قبل # دقائق', other: 'قبل # دقيقة' },
    units: {
      second: { one: 'ثانية', two: 'ثانيتان', few: '# ثوان', other: '# ثانية' },
      minute: { one: 'دقيقة', two: 'دقيقتان', few: '# دقائق', other: '# دقيقة' },
      hour: { one: 'ساعة', two: 'ساعتان', few: '# ساعات', other: '# ساعة' },
      day: { one: 'يوم', two: 'يومان', few: '# أيام', many: '# يومًا', other: '# يوم' },
      byte: fixed('# بايت'),
      kilobyte: fixed('# كيلوبايت'),
      megabyte: fixed('# م.ب'),
      gigabyte: fixed('# غ.ب'),
    },
  },
  de: {
    plural: singularForOne,
    and: () => 'und',
    minutesAgo: { one: 'vor # Minute', other: 'vor # Minuten' },
    units: {
      ...SIZES,
      second: noun('Sekunde', 'Sekunden'),
      minute: noun('Minute', 'Minuten'),
      hour: noun('Stunde', 'Stunden'),
      day: noun('Tag', 'Tage'),
      byte: fixed('# Byte'),
    },
  },
  es: {
    plural: singularForOne,
    and: (last) => (/^(i|hi(?![ae]))/i.test(last) ? 'e' : 'y'), // "y" changes before the sound of an i
    minutesAgo: { one: 'hace # minuto', other: 'hace # minutos' },
    units: {
      ...SIZES,
      second: noun('segundo'),
      minute: noun('minuto'),
      hour: noun('hora'),
      day: noun('día'),
      byte: noun('byte'),
    },
  },
  fr: {
    plural: singularBelowTwo,
    and: () => 'et',
    minutesAgo: { one: 'il y a # minute', other: 'il y a # minutes' },
    units: {
      second: noun('seconde'),
      minute: noun('minute'),
      hour: noun('heure'),
      day: noun('jour'),
      byte: noun('octet'),
      kilobyte: fixed('# ko'),
      megabyte: fixed('# Mo'),
      gigabyte: fixed('# Go'),
    },
  },
  ja: {
    plural: () => 'other',
    minutesAgo: fixed('# 分前'),
    units: {
      ...SIZES,
      second: fixed('# 秒'),
      minute: fixed('# 分'),
      hour: fixed('# 時間'),
      day: fixed('# 日'),
      byte: fixed('# バイト'),
      kilobyte: fixed('# KB'),
    },
  },
  pt: {
    plural: singularBelowTwo,
    and: () => 'e',
    minutesAgo: { one: 'há # minuto', other: 'há # minutos' },
    units: {
      ...SIZES,
      second: noun('segundo'),
      minute: noun('minuto'),
      hour: noun('hora'),
      day: noun('dia'),
      byte: noun('byte'),
    },
  },
  'zh-Hans': {
    plural: () => 'other',
    minutesAgo: fixed('#分钟前'),
    units: {
      ...SIZES,
      second: fixed('#秒钟'),
      minute: fixed('#分钟'),
      hour: fixed('#小时'),
      day: fixed('#天'),
      byte: fixed('#字节'),
    },
  },
};
