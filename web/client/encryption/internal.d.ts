export type Provider = object;
