// The types of people.js, which index.d.ts exports.
import type { Message, Metadata, ParleyError, Role } from '../index.js';

/**
 * The names of users, without invisible or bidirectional control characters. An unknown user's name is the ID. So is a
 * blocked user's, who also has no photo.
 */
export interface Names {
  /** Returns the name that the current user gave this contact, or else the user's own. */
  of(user: string): string;
  /** Returns that name, followed by the ID if another known user has the same name. */
  labelOf(user: string): string;
  /** Like `labelOf`, but a user without a name gets the alias from a member list. */
  listLabelOf(user: string): string;
  /** Returns the name that the user chose. Use it in text that others will read, such as a mention. */
  publicOf(user: string): string;
  /** Returns the URL of a photo that `useAvatar` has loaded, or ''. */
  avatarUrl(user: string): string;
  /** Returns true if the user's own name is known. */
  isKnown(user: string): boolean;
}

/** The result of `useNames`. */
export interface People extends Names {
  /** Like `of`, but does not hide a blocked user's name. Use it in a list of blocked users. */
  revealedOf(user: string): string;
  /** Takes a value of `Chat.authors`. Returns true if a blocked user has set that detail, or may have. */
  hides(author: string | undefined): boolean;
  /** For a group whose name is hidden, returns up to 10 other members, who can label it. */
  membersOf(chat: string): string[];
  /** Returns true if a loaded member list or profile marks the user as a guest. */
  isGuest(user: string): boolean;
}

/**
 * Returns the names from the client's chats, contacts, new messages and loaded members. The result is a new object
 * whenever one of them changes. Pass the `messages` of a history page to add their names.
 */
export declare function useNames<M extends Metadata = Metadata>(messages?: readonly Message<M>[]): People;
/** Returns `labelOf(user)`, and re-renders only when that label changes. */
export declare function useName(user: string | null | undefined): string;
/** Returns the URL of a user's photo, or ''. The first use for a user fetches the profile. */
export declare function useAvatar(user: string | null | undefined): string;

export interface MemberPages {
  /** The loaded members, sorted by user ID, followed by those who have joined since. */
  members: { user: string; role: Role }[];
  /** The number of members, including those that are not loaded. It is 0 if unknown. */
  count: number;
  /** True if `loadMore` can load more members. */
  hasMore: boolean;
  /** True while a page is loading. */
  loading: boolean;
  /** Why the last page failed to load. */
  error: ParleyError | null;
  /** Loads the next page, or retries after an error. It never rejects. */
  loadMore(): Promise<void>;
}
/** Loads the first page of a chat's members, and keeps the list current. `useNames` learns their names. */
export declare function useMembers(chat: string | null | undefined): MemberPages;
