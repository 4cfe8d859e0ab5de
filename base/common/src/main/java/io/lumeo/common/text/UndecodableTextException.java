package io.lumeo.common.text;

import java.io.Serial;

/// An argument, an environment variable or the working directory is not UTF-8. The message is for
/// the user, and never contains a variable's value.
public final class UndecodableTextException extends RuntimeException {
  @Serial private static final long serialVersionUID = 1;

  UndecodableTextException(String message) {
    super(message);
  }
}
