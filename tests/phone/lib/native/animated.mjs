// Animations with the native driver. Each one ends in the next frame, except that an endless loop never does.
const IGNORED = [
  'addAnimatedEventToView',
  'connectAnimatedNodeToShadowNodeFamily',
  'connectAnimatedNodeToView',
  'connectAnimatedNodes',
  'disconnectAnimatedNodeFromView',
  'disconnectAnimatedNodes',
  'extractAnimatedNodeOffset',
  'finishOperationBatch',
  'flattenAnimatedNodeOffset',
  'removeAnimatedEventFromView',
  'restoreDefaultValues',
  'setAnimatedNodeOffset',
  'startListeningToAnimatedNodeValue',
  'startOperationBatch',
  'stopListeningToAnimatedNodeValue',
  'updateAnimatedNodeConfig',
];

export default function animated({ engine }) {
  const values = new Map();
  const running = new Map();

  function end(id, finished) {
    const { tag, config, onEnd } = running.get(id) ?? {};
    if (!running.delete(id)) return;
    if (finished) values.set(tag, config.toValue ?? values.get(tag));
    engine.post(() => onEnd({ finished, value: values.get(tag), offset: 0 }));
  }

  const NativeAnimatedModule = {
    ...Object.fromEntries(IGNORED.map((name) => [name, () => {}])),
    queueAndExecuteBatchedOperations: undefined, // optional, and off by default
    createAnimatedNode: (tag, { value }) => void values.set(tag, value),
    dropAnimatedNode: (tag) => void values.delete(tag),
    setAnimatedNodeValue: (tag, value) => void values.set(tag, value),
    getValue: (tag, done) => engine.post(() => done(values.get(tag))),
    startAnimatingNode(id, tag, config, onEnd) {
      running.set(id, { tag, config, onEnd });
      if (config.iterations !== -1) engine.global.requestAnimationFrame(() => end(id, true));
    },
    stopAnimation: (id) => end(id, false),
  };
  return { modules: { NativeAnimatedModule, NativeAnimatedTurboModule: null } };
}
