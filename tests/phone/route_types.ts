// Compiled by `scripts/lint.sh tsc-phone`: the parameters of the screens pass through toRouteParams().
import { type ChatParams, type SearchParams, type ThreadParams, toRouteParams } from '@parley/client/react-native/ui';

export const search = (params: SearchParams): { chat?: string } => toRouteParams(params);
export const chat = (params: ChatParams): { chat: string } | { to: string } => toRouteParams(params);
export const thread = (params: ThreadParams): { chat: string; thread: string } => toRouteParams(params);
