package io.lumeo.nbd.client;

import java.io.IOException;

/// The server has rejected an export with `NBD_REP_ERR_POLICY`.
public final class NbdRefusalException extends IOException {
  private static final long serialVersionUID = 1;

  private final String reason;

  NbdRefusalException(String message, String reason) {
    super(message);
    this.reason = reason;
  }

  /// The server's own message, which is untrusted.
  public String reason() {
    return reason;
  }
}
