// Replace these functions with your own login. Both the app and its extension need them.

// The logged-in user, or nil.
func currentUser() -> String? { nil }

// Fetches a JWT for that user from your backend.
func fetchChatToken() async throws -> String { "eyJ…" }
