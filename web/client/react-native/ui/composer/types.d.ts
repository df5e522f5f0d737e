// The composer's state. None of this is public.
import type { Message, Pending } from '../../../index.js';
import type { OutgoingFile } from '../../../offline/index.js';
import type { Voice } from '../../../view/media/metadata.js';
import type { OutgoingUri } from '../../index.js';
import type { Store } from './store.js';

/** The server's limits for one file. */
export interface FileLimits {
  bytes: number;
  /** Such as `image/*` or `application/pdf`. `*` accepts all types. */
  types: string[];
}

/** A file that is ready for the outbox. */
export interface ChosenFile {
  id: string;
  outgoing: (OutgoingFile | OutgoingUri) & { name: string };
  size: number;
  thumbnailSize?: number;
  /** Set for a recording from the microphone. */
  voice?: Voice;
  /** The image to show in the tray. */
  previewUri?: string;
  /** True for a photo or video that is sent unchanged. */
  mayHaveLocation?: boolean;
}

/** What a message has besides its text and its quote. */
export interface Extras {
  files: ChosenFile[];
  /** The number of selections whose files are still being read. */
  preparing: number;
  /** In a thread: the reply is also shown in the chat. */
  alsoToChat: boolean;
}

export interface Words {
  text: string;
  /** The `seq` of the quoted message, or 0. */
  replyTo: number;
}

/** The edit of a sent message, or the correction of a rejected one. It hides the draft, which returns afterwards. */
export interface Revision extends Words {
  message?: Message;
  /** It stays in the outbox until its replacement is there. */
  rejected?: Pending;
  /** `rejected` has no error, and may be sent at any time. */
  isWaiting?: boolean;
  /** Lets the client delete the files of `rejected`. */
  releaseFiles?: () => void;
  extras: Store<Extras>;
}

/** The unsent work in one chat or thread, apart from the words of its draft. */
export interface Composition {
  /** The content of the poll form, until it is sent. */
  poll?: PollFields;
  extras: Store<Extras>;
  revision?: Revision;
  /** When the user last submitted a revision, on the clock of `performance.now()`. */
  revisedMs?: number;
  /** The composer has shown a pending conversion. One that the app cancels leaves no trace in the outbox. */
  expectsEncryption?: boolean;
}

export interface PollFields {
  question: string;
  options: string[];
  choices: number;
  /** The duration, or 0 for no limit. */
  seconds: number;
}
