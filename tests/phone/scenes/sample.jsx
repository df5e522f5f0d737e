// Shows the default export of a CommonJS module, such as a compiled sample of the manual.
import { useState } from 'react';

function load(source) {
  const loaded = { exports: {} };
  new Function('module', 'require', 'React', source)(loaded, bench.require, bench.require('react'));
  return loaded.exports.default;
}

export default function Sample({ source }) {
  const [App] = useState(() => load(source));
  return <App />;
}
