// The contexts that ParleyUi fills, and the hooks that read them. Each setting has its own context, so that a change
// renders only the components that use it. This module imports no component.
import { createContext, useContext } from 'react';

/**
 * @typedef {import('./index.js').Components} Components
 * @typedef {import('./index.js').Feature} Feature
 * @typedef {import('./index.js').ParleyUiProps} ParleyUiProps
 * @typedef {import('./index.js').SelectActions} SelectActions
 * @typedef {import('./index.js').OptionalFeature | 'moderation'} OptionalFeature
 * @typedef {NonNullable<ParleyUiProps['services']>} Services
 * @typedef {import('./internal.js').AllTexts} AllTexts
 * @typedef {import('./internal.js').BackdropName} BackdropName
 * @typedef {import('./internal.js').ModalScreens} ModalScreens
 * @typedef {import('./internal.js').Palettes} Palettes
 */

export const PalettesContext = createContext(/** @type {Palettes | null} */ (null));
export const BackdropContext = createContext(/** @type {BackdropName} */ ('surface'));
export const TextsContext = createContext(/** @type {AllTexts | null} */ (null));
export const PartsContext = createContext(/** @type {Components | null} */ (null));
export const ScreensContext = createContext(/** @type {ModalScreens | null} */ (null));
export const ServicesContext = createContext(/** @type {Services} */ ({}));
export const WithoutContext = createContext(/** @type {readonly Feature[]} */ ([]));
export const FeaturesContext = createContext(/** @type {readonly OptionalFeature[]} */ ([]));
export const ActionsContext = createContext(/** @type {SelectActions | undefined} */ (undefined));
export const RenderMessageContext = createContext(/** @type {ParleyUiProps['renderMessage']} */ (undefined));

/** @template T @param {import('react').Context<T | null>} context */
function useProvided(context) {
  const value = useContext(context);
  if (!value) throw new Error('parley screens must be used inside <ParleyUi client={…}>');
  return value;
}

/** Returns the theme for the nearest `Backdrop`. */
export const useTheme = () => useProvided(PalettesContext)[useContext(BackdropContext)];

/**
 * Returns the strings. Its result changes with the language, so call it in each component that uses the shared
 * formatters, and list it among the dependencies of a memoized text.
 */
export const useTexts = () => useProvided(TextsContext);

export const useParts = () => useProvided(PartsContext);

export const useModalScreens = () => useProvided(ScreensContext);

export const useServices = () => useContext(ServicesContext);

export const useRenderMessage = () => useContext(RenderMessageContext);

/** Returns true unless the app has turned the feature off. @param {Feature} feature */
export const useFeature = (feature) => !useContext(WithoutContext).includes(feature);

/** Returns true if the app has turned the feature on. @param {OptionalFeature} feature */
export const useOptionalFeature = (feature) => useContext(FeaturesContext).includes(feature);
