package io.lumeo.accounts.oidc;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/// A failed OpenID Connect login.
public abstract sealed class ProviderException extends IOException {
  private static final long serialVersionUID = 1;

  private ProviderException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  private ProviderException(String message) {
    super(message);
  }

  /// Thrown when the provider is unreachable or violates the protocol.
  public static final class Unavailable extends ProviderException {
    private static final long serialVersionUID = 1;

    Unavailable(String message, @Nullable Throwable cause) {
      super(message, cause);
    }

    Unavailable(String message) {
      super(message);
    }
  }

  /// The reply is invalid, or the provider has rejected the user.
  public static final class Refused extends ProviderException {
    private static final long serialVersionUID = 1;

    Refused(String message, Throwable cause) {
      super(message, cause);
    }

    Refused(String message) {
      super(message);
    }
  }
}
