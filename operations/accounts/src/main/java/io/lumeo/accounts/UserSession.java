package io.lumeo.accounts;

import io.lumeo.http.UserRole;
import java.time.Instant;

/// A logged-in user's session.
///
/// @param csrf the CSRF token that every change must send with the cookie: another site can trigger
///   the cookie, but cannot know this
/// @param expiresAt when it ends, whatever is done with it
public record UserSession(String user, UserRole role, String csrf, Instant expiresAt) {}
