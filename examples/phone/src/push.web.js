// expo-notifications has no push in a browser. For Web Push, use parley's own web app.

export async function clearNotifications() {}

export async function deletePushToken() {}

export function usePush() {}

export function handleNotifications() {}
