package io.lumeo.accounts.oidc;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A failed OpenID Connect login.
public abstract sealed class OidcException extends IOException {
  private static final long serialVersionUID = 1;

  private OidcException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  private OidcException(String message) {
    super(message);
  }

  /// Thrown when the provider is unreachable or violates the protocol.
  public static final class ProviderUnavailableException extends OidcException {
    private static final long serialVersionUID = 1;

    ProviderUnavailableException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }

    ProviderUnavailableException(String message) {
      super(message);
    }
  }

  /// The reply is invalid, or the provider has rejected the user.
  public static final class LoginRejectedException extends OidcException {
    private static final long serialVersionUID = 1;

    LoginRejectedException(String message, Throwable cause) {
      super(message, cause);
    }

    LoginRejectedException(String message) {
      super(message);
    }
  }
}
