// Entry point of @parley/client/react-native/hooks. Only its types differ from those of @parley/client/react. It is
// separate from index.js, which must load without React.
export * from '../react/index.js';
