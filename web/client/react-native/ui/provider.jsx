import MarkdownIt from 'markdown-it';
import { useMemo } from 'react';
import { useColorScheme, useWindowDimensions } from 'react-native';
import { ParleyProvider } from '../../react/index.js';
import { setLocalTime } from '../../view/runtime.js';
import { installParsers } from '../../view/text/install.js';
import {
  ActionsContext,
  FeaturesContext,
  PalettesContext,
  PartsContext,
  RenderMessageContext,
  ScreensContext,
  ServicesContext,
  TextsContext,
  WithoutContext,
} from './contexts.js';
import { applyLanguage, buildLanguage } from './language.js';
import { useLocalTime } from './local_time.js';
import * as defaultParts from './parts.js';
import * as screens from './screens.js';
import { useStable } from './stable.js';
import { TABLES } from './texts/index.js';
import { palettesOf } from './theme.js';

/**
 * @typedef {import('./index.js').ParleyUiProps} ParleyUiProps
 * @typedef {import('./internal.js').AllTexts} AllTexts
 */

installParsers(/** @type {any} */ (MarkdownIt));

/** @param {ParleyUiProps} props */
function usePalettes({ theme = {} }) {
  const given = useStable(theme);
  const isDark = useColorScheme() === 'dark';
  const { fontScale } = useWindowDimensions();
  return useMemo(() => palettesOf(given, { isDark, fontScale }), [given, isDark, fontScale]);
}

/** New texts also render each date and time again. @param {ParleyUiProps} props */
function useLanguage({ client, language = 'en', texts, services }) {
  const localTime = useLocalTime(services?.uses24HourClock);
  const given = useStable({ language, overrides: texts });
  const canUnlock = client?.encryption.enabled;
  return useMemo(() => {
    const built = buildLanguage({ ...given, additions: TABLES });
    if (!canUnlock) built.texts.undecryptable.locked = built.texts.encryptionUnavailable;
    setLocalTime(localTime);
    applyLanguage(built); // an effect would be too late, because the children format dates while they render
    return /** @type {AllTexts} */ (built.texts);
  }, [given, canUnlock, localTime]);
}

/** @param {ParleyUiProps} props */
function useComponents({ components = {} }) {
  const given = useStable(components);
  return useMemo(() => {
    const replacements = Object.entries(given).filter(([, part]) => part);
    return { ...defaultParts, ...Object.fromEntries(replacements) };
  }, [given]);
}

/** @param {ParleyUiProps} props */
export function ParleyUi(props) {
  const { client, actions, renderMessage, children } = props;
  const palettes = usePalettes(props);
  const texts = useLanguage(props);
  const parts = useComponents(props);
  const services = useStable(props.services ?? {});
  const without = useStable(props.without ?? []);
  const features = useStable(props.features ?? []);
  return (
    <ParleyProvider client={/** @type {NonNullable<typeof client>} */ (client)}>
      <PalettesContext.Provider value={palettes}>
        <TextsContext.Provider value={texts}>
          <PartsContext.Provider value={parts}>
            <ScreensContext.Provider value={screens}>
              <ServicesContext.Provider value={services}>
                <WithoutContext.Provider value={without}>
                  <ActionsContext.Provider value={actions}>
                    <RenderMessageContext.Provider value={renderMessage}>
                      <FeaturesContext.Provider value={features}>{children}</FeaturesContext.Provider>
                    </RenderMessageContext.Provider>
                  </ActionsContext.Provider>
                </WithoutContext.Provider>
              </ServicesContext.Provider>
            </ScreensContext.Provider>
          </PartsContext.Provider>
        </TextsContext.Provider>
      </PalettesContext.Provider>
    </ParleyProvider>
  );
}
