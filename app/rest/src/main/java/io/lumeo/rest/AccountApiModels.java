package io.lumeo.rest;

import io.lumeo.accounts.ApiToken;
import io.lumeo.accounts.oidc.OidcCallback;
import io.lumeo.http.TokenScope;
import io.lumeo.http.UserRole;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The request and response bodies of sessions, users and API tokens.
public final class AccountApiModels {
  private AccountApiModels() {}

  /// A login request: a user and password, a one-time link code, or an OIDC callback.
  public record LoginRequest(
      @Nullable String user,
      @Nullable String password,
      @Nullable String link,
      @Nullable OidcCallback provider) {
    public LoginRequest {
      var ways = Stream.of(user != null && password != null, link != null, provider != null);
      if (ways.filter(isGiven -> isGiven).count() != 1) {
        throw new IllegalArgumentException(
            "specify exactly one of these login methods: a user and password, a login"
                + " link, or an OIDC provider");
      }
    }

    /// Formats the record. Omits the password, since records may be logged.
    @Override
    public String toString() {
      return "LoginRequest[%s]".formatted(user == null ? "no user" : user);
    }
  }

  /// A user of the server's machine.
  ///
  /// @param actor the name in the audit log, such as `uid:0`
  /// @param name the login name
  public record LocalUserView(String actor, String name) {}

  /// The current session.
  ///
  /// @param csrf the `X-CSRF-Token` value that changes require; empty for token authentication
  /// @param instance identifies the server process
  /// @param expiresAt when the session expires; null for token authentication
  /// @param owner the user who runs the server, and whom the name `owner` stands for
  public record SessionView(
      String user,
      UserRole role,
      String csrf,
      String version,
      String instance,
      @Nullable Instant expiresAt,
      LocalUserView owner) {}

  /// The response to a logout.
  ///
  /// @param address the OIDC provider's logout URL; null if no redirect is needed
  public record LogoutResponse(@Nullable String address) {}

  /// The body of a password change; it needs the old password.
  public record PasswordChangeRequest(String currentPassword, String password) {
    /// Formats the record. Omits the passwords, since records may be logged.
    @Override
    public String toString() {
      return "PasswordChangeRequest[]";
    }
  }

  /// The OIDC provider that users can log in with.
  ///
  /// @param name its display name; null if none is configured
  public record OidcProviderView(@Nullable String name) {}

  /// The start of an OIDC login.
  ///
  /// @param address the URL to redirect the browser to
  public record OidcLoginRedirect(String address) {}

  /// A new user.
  public record UserRequest(String name, UserRole role, String password) {
    /// Formats the record. Omits the password, since records may be logged.
    @Override
    public String toString() {
      return "UserRequest[%s, %s]".formatted(name, role);
    }
  }

  /// A request to update a user; null fields are unchanged.
  ///
  /// @param disabled whether the account is disabled
  public record UserUpdateRequest(
      @Nullable UserRole role, @Nullable String password, @Nullable Boolean disabled) {
    /// Formats the record. Omits the password, since records may be logged.
    @Override
    public String toString() {
      return "UserUpdateRequest[%s]".formatted(role);
    }
  }

  /// A request to create an API token.
  ///
  /// @param name identifies the client
  /// @param scopes the permitted path prefixes, without `/api/v1/`; empty for everything that the
  ///   role allows
  /// @param expiresAt null for no expiry
  public record TokenRequest(
      String name, UserRole role, List<String> scopes, @Nullable Instant expiresAt) {}

  /// An API token in responses.
  ///
  /// @param scopes the permitted path prefixes; empty for everything that the role allows
  /// @param createdBy the creator, or empty if unknown; the token outlives that account
  /// @param secret the bearer secret, returned only on creation; otherwise null
  public record TokenView(
      String id,
      String name,
      UserRole role,
      List<String> scopes,
      Instant createdAt,
      String createdBy,
      @Nullable Instant expiresAt,
      @Nullable Instant lastUsedAt,
      @Nullable String secret) {
    static TokenView of(ApiToken token, @Nullable String secret) {
      return new TokenView(
          token.id(),
          token.name(),
          token.role(),
          token.scopes().stream().map(TokenScope::path).toList(),
          token.createdAt(),
          token.createdBy(),
          token.expiresAt(),
          token.lastUsedAt(),
          secret);
    }

    /// Formats the record. Omits the secret, since records may be logged.
    @Override
    public String toString() {
      return "TokenView[%s, %s]".formatted(id, name);
    }
  }
}
