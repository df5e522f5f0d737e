import { ParleyUi, useTexts } from '@parley/client/react-native/ui';
import { reloadAppAsync } from 'expo';
import { getCalendars, useLocales } from 'expo-localization';
import { StatusBar } from 'expo-status-bar';
import { useSyncExternalStore } from 'react';
import { SafeAreaProvider } from 'react-native-safe-area-context';
import { features, services } from './features.js';
import { Button, Form, Problem } from './form.jsx';
import { Login } from './login.jsx';
import { Navigator } from './navigator.jsx';
import { session } from './session.js';

const uses24HourClock = () => getCalendars()[0].uses24hourClock;

/** @param {import('./session.js').State} state */
function Content({ isLoading, client, failure, previous, endReason }) {
  const t = useTexts();
  if (isLoading) return null;
  if (client) return <Navigator />;
  if (!failure) return <Login previous={previous} endReason={endReason} />;
  return (
    <Form>
      <Problem text={failure.message} />
      <Button label={t.retry} onPress={() => reloadAppAsync()} />
    </Form>
  );
}

export function App() {
  const state = useSyncExternalStore(session.subscribe, () => session.state);
  const languages = useLocales().map(({ languageTag }) => languageTag);
  return (
    <SafeAreaProvider>
      <ParleyUi
        client={state.client ?? null}
        services={{ ...services, uses24HourClock }}
        features={features}
        language={languages}
      >
        <StatusBar style="auto" />
        <Content {...state} />
      </ParleyUi>
    </SafeAreaProvider>
  );
}
