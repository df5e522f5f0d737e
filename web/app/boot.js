// The first script to run. It has no dependencies, and applies the chosen theme before the first paint. If another
// script or a stylesheet fails to load, this script shows an error and reloads the page once.
(() => {
  /** @param {string} key */
  function stored(key) {
    try {
      return localStorage.getItem(key) ?? '';
    } catch {
      return ''; // the browser blocks storage
    }
  }

  /** @param {string | null} theme Anything but 'light' and 'dark' follows the system. */
  function applyTheme(theme) {
    const isChosen = theme === 'light' || theme === 'dark';
    if (isChosen) document.documentElement.dataset.theme = theme;
    else delete document.documentElement.dataset.theme;
    for (const meta of document.querySelectorAll('meta[data-scheme]')) {
      const scheme = meta.getAttribute('data-scheme');
      const chosen = scheme === theme ? 'all' : 'not all';
      meta.setAttribute('media', isChosen ? chosen : `(prefers-color-scheme: ${scheme})`);
    }
  }
  applyTheme(stored('theme'));
  addEventListener('storage', ({ key, newValue }) => key === 'theme' && applyTheme(newValue));

  const PAUSE_MS = 1000; // delay before the reload, in case the network has just changed
  const LATE_MS = 20000; // show the error if the page is still empty after this time
  /** @type {Record<string, string[]>} */
  const TEXTS = {
    en: ['Couldn’t load the app. Check your connection.', 'Reload'],
    ar: ['تعذّر تحميل التطبيق. تحقّق من اتصالك.', 'إعادة التحميل'],
    de: ['Die App konnte nicht geladen werden. Prüfe deine Verbindung.', 'Neu laden'],
    es: ['No se pudo cargar la aplicación. Comprueba tu conexión.', 'Recargar'],
    fr: ['Impossible de charger l’application. Vérifiez votre connexion.', 'Recharger'],
    ja: ['アプリを読み込めませんでした。接続を確認してください。', '再読み込み'],
    pt: ['Não foi possível carregar o app. Verifique sua conexão.', 'Recarregar'],
    'zh-Hans': ['无法加载应用。请检查网络连接。', '重新加载'],
  };
  /** Follows selectLanguage() in client/view/texts.js. */
  function selectLanguage() {
    let isTraditional = false;
    for (const tag of [stored('language'), ...navigator.languages].map((one) => one.toLowerCase())) {
      if (tag.startsWith('zh-')) isTraditional = /^zh-(hant|tw|hk|mo)/.test(tag);
      const [name] = tag.split('-');
      const table = name === 'zh' && !isTraditional ? 'zh-Hans' : name;
      if (table in TEXTS) return table;
    }
    return 'en';
  }
  const language = selectLanguage();
  const isDrawn = () => document.querySelector('#root > *, #login:not([hidden])') !== null;
  const load = () => location.reload();

  function say() {
    if (document.getElementById('late')) return;
    const box = Object.assign(document.createElement('div'), {
      id: 'late',
      className: 'late',
      lang: language,
      dir: 'auto',
    });
    const [words, label] = TEXTS[language];
    const button = Object.assign(document.createElement('button'), {
      type: 'button',
      textContent: label,
      onclick: load,
    });
    box.append(Object.assign(document.createElement('p'), { textContent: words, role: 'alert' }), button);
    document.getElementById('loading')?.remove();
    document.body.append(box);
  }

  function fail() {
    say();
    const [how] = /** @type {PerformanceNavigationTiming[]} */ (performance.getEntriesByType('navigation'));
    if (!navigator.onLine) addEventListener('online', load);
    else if (how?.type !== 'reload') setTimeout(load, PAUSE_MS);
  }

  addEventListener(
    'error',
    ({ target }) => {
      const isPart =
        target instanceof HTMLScriptElement || (target instanceof HTMLLinkElement && target.rel === 'stylesheet');
      if (isPart) fail();
    },
    true, // capture, because resource errors do not bubble
  );
  addEventListener('unhandledrejection', () => isDrawn() || fail()); // a failed dynamic import
  setTimeout(() => isDrawn() || say(), LATE_MS);
})();
