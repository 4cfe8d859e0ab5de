package io.lumeo.service;

import java.io.IOException;

/// Thrown when the user declines a confirmation prompt.
public final class ConfirmationDeclinedException extends IOException {
  private static final long serialVersionUID = 1;

  public ConfirmationDeclinedException() {
    super("nothing was changed");
  }
}
