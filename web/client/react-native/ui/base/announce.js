import { useEffect } from 'react';
import { AccessibilityInfo } from 'react-native';

/**
 * Has a screen reader speak a text when it appears or changes. iOS has no live regions. In a browser, this does
 * nothing, so also give the text's view the role `alert` or `status`.
 * @param {string} text '' announces nothing.
 */
export function useAnnouncement(text) {
  useEffect(() => {
    if (text) AccessibilityInfo.announceForAccessibility(text);
  }, [text]);
}
