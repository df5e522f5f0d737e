// The first script of the page, and the only one that needs no other. If a part of the page does not arrive, this one says so and
// loads the page again, once by itself.
(() => {
  const PAUSE_MS = 1000; // the network may have changed a moment ago
  const LATE_MS = 20000; // then a part that is on its way may never come
  /** @type {Record<string, string[]>} */
  const TEXTS = {
    en: ['A part of this page has not arrived. Is there a connection?', 'Load the page again'],
    ar: ['لم يصل جزء من هذه الصفحة. هل يوجد اتصال؟', 'تحميل الصفحة من جديد'],
  };
  const language =
    navigator.languages.map((tag) => tag.toLowerCase().split('-')[0]).find((tag) => tag in TEXTS) ?? 'en';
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
    true,
  ); // such an event does not bubble
  addEventListener('unhandledrejection', () => isDrawn() || fail()); // a part that another one asks for
  setTimeout(() => isDrawn() || say(), LATE_MS);
})();
