import ar from './ar.js';
import de from './de.js';
import en from './en.js';
import es from './es.js';
import fr from './fr.js';
import ja from './ja.js';
import pt from './pt.js';
import zhHans from './zh-Hans.js';

/** The strings of the phone screens, by the names of the shared tables. A missing string is English. */
export const TABLES = { en, ar, de, es, fr, ja, pt, 'zh-Hans': zhHans };
