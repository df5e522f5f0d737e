// Returns a user ID of the maximum length, 255 bytes, with the punctuation that identity providers use. Two IDs differ
// only at the end, so code that truncates them confuses the users.
export const longId = (name) => name.padStart(255, 'auth0|a+b@example.org/q83v==');
