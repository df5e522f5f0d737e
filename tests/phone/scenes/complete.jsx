// One screen with all the services and features of the reference app.
import { features, services } from '../../../examples/phone/src/features.js';
import OneScreen from './screens.jsx';

/** `hides` is the ID of an action. */
export default function Complete({ hides, ...props }) {
  const actions = (all) => all.filter(({ id }) => id !== hides);
  return <OneScreen screen="Chat" {...{ features, services, actions }} {...props} />;
}
