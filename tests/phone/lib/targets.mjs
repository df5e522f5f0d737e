// Checks that a finger and a screen reader can use everything on the screen.
import assert from 'node:assert/strict';
import { describeView } from './queries.mjs';

const MINIMUM = 48;

const isInput = (view) => view.type === 'AndroidTextInput';

// Pressable sets `focusable`, which is how Android tells a control from a view that is only read aloud.
const isTarget = (view) => isInput(view) || (view.props.focusable && view.props.accessible !== false);

/** Returns the size of a view's touch area. */
function areaOf({ box, props: { hitSlop = 0 } }) {
  const slop = (side) => (typeof hitSlop === 'number' ? hitSlop : (hitSlop[side] ?? 0));
  return { width: box.width + slop('left') + slop('right'), height: box.height + slop('top') + slop('bottom') };
}

function faultsOf(view) {
  const { width, height } = areaOf(view);
  const faults = [
    !view.label && 'has no label',
    !view.role && !isInput(view) && 'has no role',
    Math.min(width, height) < MINIMUM && `is smaller than ${MINIMUM} dp`,
  ];
  return faults.filter(Boolean).map((fault) => `${describeView(view)} ${fault}`);
}

/** Fails unless each visible touch target has a label, a role and 48 by 48 dp. Links inside a text are exempt. */
export async function checkTargets(phone) {
  await phone.settle();
  const targets = phone.findAll({ where: isTarget });
  assert.ok(targets.length > 0, `the screen has no touch target\n${phone.dump()}`);
  assert.deepEqual(targets.flatMap(faultsOf), []);
}
