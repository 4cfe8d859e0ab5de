package io.lumeo.rest;

import io.lumeo.accounts.ApiToken;
import io.lumeo.accounts.oidc.ProviderReply;
import io.lumeo.http.Role;
import io.lumeo.http.Scope;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// The request and response bodies of sessions, users and API tokens.
public final class AccountBodies {
  private AccountBodies() {}

  /// The body of a log-in: user and password, a one-time link's code, or a provider's callback.
  public record LogInRequest(
      @Nullable String user,
      @Nullable String password,
      @Nullable String link,
      @Nullable ProviderReply provider) {
    public LogInRequest {
      var ways = Stream.of(user != null && password != null, link != null, provider != null);
      if (ways.filter(isGiven -> isGiven).count() != 1) {
        throw new IllegalArgumentException("give either user and password, or link, or provider");
      }
    }

    /// Never the password: records end up in logs.
    @Override
    public String toString() {
      return "LogInRequest[%s]".formatted(user == null ? "without a name" : user);
    }
  }

  /// The current session: the caller and the server.
  ///
  /// @param csrf what changes must show in `X-CSRF-Token`; empty for who shows a token
  /// @param instance names this run of the server
  /// @param expiresAt when the session ends, or null for who shows a token
  public record SessionView(
      String user,
      Role role,
      String csrf,
      String version,
      String instance,
      @Nullable Instant expiresAt) {}

  /// The response to a log-out: what the client still has to do.
  ///
  /// @param address where the browser goes on to log out at the provider too; null if it need not
  public record SessionEnd(@Nullable String address) {}

  /// The body of a password change; it needs the old password.
  public record PasswordChange(String currentPassword, String password) {
    /// Never the passwords: records end up in logs.
    @Override
    public String toString() {
      return "PasswordChange[]";
    }
  }

  /// An OpenID provider that users can log in with.
  ///
  /// @param name of the provider, as people know it; null when there is none
  public record ProviderView(@Nullable String name) {}

  /// A started OpenID log-in.
  ///
  /// @param address where the browser goes on
  public record ProviderStart(String address) {}

  /// A new user.
  public record UserRequest(String name, Role role, String password) {
    /// Never the password: records end up in logs.
    @Override
    public String toString() {
      return "UserRequest[%s, %s]".formatted(name, role);
    }
  }

  /// An update of a user; null fields stay.
  ///
  /// @param disabled whether it is shut out
  public record UserChange(
      @Nullable Role role, @Nullable String password, @Nullable Boolean disabled) {
    /// Never the password: records end up in logs.
    @Override
    public String toString() {
      return "UserChange[%s]".formatted(role);
    }
  }

  /// A new API token.
  ///
  /// @param name which program will have it
  /// @param scopes the paths that it is for, without `/api/v1/`, each with all that lies below it;
  ///   all that the role may if there are none
  /// @param expiresAt when it ends, or null when it shall not
  public record TokenRequest(
      String name, Role role, List<String> scopes, @Nullable Instant expiresAt) {}

  /// An API token as REST shows it.
  ///
  /// @param scopes the paths that it is for, each with all below it; all that the role may if there
  ///   are none
  /// @param createdBy who made it: it goes on when they have left. Empty if that is not known
  /// @param secret what to send after `Bearer`, told once, when it is made; null afterwards
  public record TokenView(
      String id,
      String name,
      Role role,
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
          token.scopes().stream().map(Scope::path).toList(),
          token.createdAt(),
          token.createdBy(),
          token.expiresAt(),
          token.lastUsedAt(),
          secret);
    }

    /// Never the secret: records end up in logs.
    @Override
    public String toString() {
      return "TokenView[%s, %s]".formatted(id, name);
    }
  }
}
