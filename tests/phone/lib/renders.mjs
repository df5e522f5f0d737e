// Counts renders through the hook of React's developer tools, which the release build of React also calls.
const PERFORMED_WORK = 1;
// The fiber tags of function, class, forwardRef and simple memo components. Any other memo has one of these inside.
const COMPONENTS = [0, 1, 11, 15];

const nameOf = ({ elementType, type }) =>
  elementType?.displayName || type.displayName || (type.render ?? type).name || 'Anonymous';

function visit(fiber, onRender) {
  const before = fiber.alternate;
  if (COMPONENTS.includes(fiber.tag) && (!before || fiber.flags & PERFORMED_WORK)) onRender(nameOf(fiber));
  if (before && fiber.child === before.child) return; // React skipped this subtree, whose flags are old
  for (let child = fiber.child; child; child = child.sibling) visit(child, onRender);
}

/** Returns a function that starts a count. A count is an object with the committed renders by component name. */
export function installRenderCounter(engine) {
  const counts = [];
  const onRender = (name) => counts.forEach((count) => (count[name] = (count[name] ?? 0) + 1));
  engine.global.__REACT_DEVTOOLS_GLOBAL_HOOK__ = {
    supportsFiber: true,
    inject: () => 1,
    onCommitFiberRoot: (_renderer, root) => counts.length > 0 && visit(root.current, onRender),
  };
  return () => {
    counts.push({});
    return counts.at(-1);
  };
}
